/** docs/reference/drivers.md: each driver's calls, from its source, and one whole driver as an example. */
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { allOf, entryTable } from "./exported-names.ts";
import { page, prose } from "./markdown.ts";

const ROOT = join(import.meta.dirname, "../..");
const DRIVERS = "firmware/drivers";
const EXAMPLE = `${DRIVERS}/sht4x.ts`;
const INTRO =
  'This page shows the drivers of the SDK. [The app API](app.md#sensors) has them in a form without status codes, and has [more parts](parts.md). Import each driver by its name, as in `import { Bme280 } from "tardigrade/firmware/drivers/bme280"`, and create it at the top level of your app. `measure()` returns 0, or -PART_BUSY while the previous measurement is still running. The drivers were tested only against simulated parts, and they have [known limits](parts.md#known-limits). See also [the guide](../guides/firmware-sdk.md), [the buses](firmware.md#i2c) and [the error codes](errors.md).';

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
  const example = read(EXAMPLE).replaceAll(/^ *\/\*\* @internal \*\/$/gm, "");
  const lesson = [
    "[Write a sensor driver](../guides/write-a-driver.md) explains the rules that this driver follows.",
    `\`\`\`ts driver\n${example}\`\`\``,
  ];
  return page(DRIVERS, "Drivers", [INTRO, ...sections, "## An example to copy", ...lesson]);
}
