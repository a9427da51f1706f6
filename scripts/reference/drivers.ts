/** docs/reference/drivers.md: each driver's calls, and how to write one, from their sources. */
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { allOf, entryTable } from "./exported-names.ts";
import { page, prose } from "./markdown.ts";

const ROOT = join(import.meta.dirname, "../..");
const DRIVERS = "firmware/drivers";
const EXAMPLE = `${DRIVERS}/sht4x.ts`;
const INTRO = `Each is imported by its name, \`import { Bme280 } from "tardigrade/firmware/drivers/bme280"\`, and made at top level ([guide](../guides/firmware.md#sensors-displays-storage), [buses](firmware.md#i2c),
[error codes](errors.md)). \`measure()\` returns 0, or -PART_BUSY while the last one is under way. They were tried on simulated parts only. [Write your own](#write-a-driver).`;

const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

function moduleComment(path: string): string {
  const [, comment = ""] = /^\/\*\*(.*?)\*\//s.exec(read(path)) ?? [];
  return comment.replaceAll(/^ \* ?/gm, "").trim();
}

export function driverPage(): string {
  const sections = readdirSync(join(ROOT, DRIVERS))
    .sort()
    .map((name) => {
      const path = `${DRIVERS}/${name}`;
      return `## ${basename(name, ".ts")}\n\n${prose(moduleComment(path))}\n\n${entryTable(allOf(path))}`;
    });
  const lesson = [moduleComment("firmware/sdk/driver.ts"), `\`\`\`ts driver\n${read(EXAMPLE)}\`\`\``];
  return page(DRIVERS, "Drivers", [INTRO, ...sections, "## Write a driver", ...lesson]);
}
