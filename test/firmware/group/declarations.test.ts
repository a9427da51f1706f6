// @module-tag slow
/** What the build says about a group that cannot work. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { createAppFolder } from "../../support/boards/app-folder.ts";

function build(line: string, manifest: object = {}) {
  const source = `import { Group, Uart } from "tardigrade/app";\n${line}\nexport function setup() {}\n`;
  const folder = createAppFolder(source);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const capabilities = ["events", "shadow", "storage", "uart", "pins"];
  writeFileSync(join(folder, "app.ts"), source);
  writeFileSync(
    join(folder, "app.json"),
    JSON.stringify({ name: "pumps", version: "1.0.0", language: "typescript", capabilities, ...manifest }),
  );
  return buildApp({ path: join(folder, "app.ts"), board: "virtual", isDraft: true });
}

test("a Pico W, whose watchdog is too slow, cannot have the duty", async () => {
  const line = 'new Group("pumps", { size: 3, number: 1, line: new Uart(8, 9, 19_200) }).duty();';
  await expect(build(line, { board: "pico-w" })).rejects.toThrow(/app\.ts:2: .* duty of a group.* watchdog/);
});

test("a line that is too slow is refused with the app's line", async () => {
  const line = 'new Group("pumps", { size: 3, number: 1, line: new Uart(8, 9, 9600) });';
  await expect(build(line)).rejects.toThrow(/app\.ts:2.*19,200 baud or more/s);
});
