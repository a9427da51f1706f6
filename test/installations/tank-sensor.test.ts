// @module-tag hunt
// @module-tag release
/**
 * The example for a battery proves its two years, and its test finds a line that costs them. The long form
 * measures the example's own month with its outage, and the short one a day without any.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { scratchFolder, tardi } from "../support/command-line.ts";
import { IS_HUNT } from "../support/tier.ts";

const folder = join(scratchFolder(), "sensor");
const app = join(folder, "app.ts");
const scenario = join(folder, "battery-life.test.yaml");
const lifeTest = () => tardi(`test ${scenario} --app ${app}`);

test("the project passes its test, which fails at the line of a planted wait", {
  timeout: 600_000,
}, async () => {
  expect(await tardi(`init ${folder} --example tank-sensor`)).toContain("flash app.ts --board esp32-c3");
  if (!IS_HUNT) writeFileSync(scenario, "steps: [delay: 1h, measure: [delay: 1d]]");
  expect(await lifeTest()).toMatch(/days on 2,500 mAh.*0 failed.\n$/s);
  const lines = readFileSync(app, "utf8").split("\n");
  const at = lines.findIndex((line) => line.includes("level.record("));
  writeFileSync(app, lines.toSpliced(at, 0, "await sleep(500);").join("\n"));
  expect(await lifeTest()).toMatch(RegExp(`The battery lasts.*\n.*\n.*\n +app waits at app.ts:${at + 1} `));
});
