// @module-tag slow
// @module-tag release
/** The build names the app's line for a wrong use of `tardigrade/app`, and the layer takes little flash. */
import { dirname } from "node:path";
import { expect, test } from "vitest";
import { boardNamed, type NativeDefinition } from "../../../boards/definitions/definition.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { buildNative } from "../../../boards/toolchain/image/image.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { apiAppWriter } from "../../support/typescript/app-api.ts";
import { collectingDraft, translation } from "../../support/typescript/drafts.ts";

const write = apiAppWriter();
const writeWithSdk = appWriter();
const SLOW = { timeout: 120_000 };
const appOf = (lines: readonly string[]) => write(["export function setup() {}", ...lines].join("\n"));

function expectEachRefused(lines: readonly string[]): void {
  const { diagnostics } = translation(dirname(appOf(lines)));
  const places = new Set(diagnostics.map(({ file, line }) => `${file}:${line}`));
  expect([...places]).toEqual(lines.map((_, at) => `app.ts:${at + 2}`));
}

test("the types catch a wrong choice, a wrong argument and an unchecked measurement", SLOW, () =>
  expectEachRefused([
    'setting("a", "on", { choices: ["off", "heat"] });',
    'setting("b", "off", { choices: ["off", "heat"] }).value === "haet";',
    'setting("c", 1).value = 2;',
    'command("d", { n: { type: "number", min: 0, max: 1, isOptional: true } }, ({ n }) => n + 1);',
    'command("e", { s: { type: "string", choices: ["x"] } }, ({ s }) => s === "y");',
    'command("f", {}, ({ missing }) => {});',
    'setting("g", { m: "a" }, { fields: { m: { type: "string", choices: ["a", "b"] } } }).set({ m: "c" });',
    "async () => (await new Dht22(2).measure()).celsius;",
  ]),
);

test("a declaration in a callback is refused", SLOW, () =>
  expectEachRefused(
    ['metric("a", "")', 'setting("b", 1)', 'command("c", {}, () => {})', "new Output(2)"].map(
      (call) => `every(1000, () => ${call});`,
    ),
  ),
);

test.each([
  ["new Output(99);", "has no pin 99"],
  ['stored("a", 1); setting("a", 1, { wasStoredAs: "a" });', "`wasStoredAs` or `wasNamed` counts too"],
  ['setting("a", "1", { parse: Number });', "no option `parse`. Keep it a string with `check`"],
  ['import { Relay as Old } from "tardigrade/app";', "Use a Switch"],
  ['import { settingGroup as old } from "tardigrade/app";', "Declare a record"],
  ['setting("a", 5, { min: 0, max: 1 });', "initial value must pass"],
])("the build names the app's line for %s", SLOW, (line, message) =>
  expect(collectingDraft(appOf([line]))).rejects.toThrow(new RegExp(`app.ts:2:.*${message}`)),
);

test("each wrong option throws a message that names the rule", SLOW, async () => {
  const control = 'input, load, { target: () => 1, effect: "raises"';
  const rows = Object.entries({
    'state("a", 1); state("a", 2)': "has this name",
    'state("b", 1, { min: 0 })': "both min and max",
    'state("c", "x", { choices: ["x", "y,z"] })': "comma",
    'command("d", { n: { type: "number", min: 0, max: 1, default: 2 } }, () => {})': "A default",
    'metric("e", "", { sendEveryMs: 0 })': "above 0",
    "calibrate([[1, 0], [1, 5]])": "ascend",
    'metric("f", "", { filters: [], maxDropped: -1 })': "maxDropped",
    'new LocalTime("Europe/Berlin")': "POSIX",
    'new Switch("g", 3, { offLevel: "low", minOnMs: 2000, maxOnMs: 1000 })': "at most maxOnMs",
    "median(0)": "1 to 255",
    "dropOutliers(2, 1)": "3 to 255",
    "dropOutside(2, 1)": "lower limit first",
    "round(0.5)": "0 to 9",
    [`twoPointControl(${control}, below: 0, above: 0, timeoutMs: 1 })`]: "add up",
    [`pidControl(${control}, kp: -1, timeoutMs: 1 })`]: "0 or more",
    [`pidControl(${control}, kp: 1, timeoutMs: Infinity })`]: "to a day",
  });
  const tried = rows.map(
    ([code]) => `try { ${code}; } catch (error) { console.log(String(error)); } // tardi-expect-refusal`,
  );
  const { gateway } = await (
    await collectingDraft(
      appOf(['const input = metric("m", ""), load = { write() {}, setDuty() {} };', ...tried]),
    )
  ).start();
  expect(gateway.logs()).toEqual(rows.map(([, message]) => expect.stringContaining(message)));
});

test.runIf(IS_HUNT)(
  "a sensor's app takes at most 2 KB more flash than with the SDK alone",
  SLOW,
  async () => {
    const flashOf = async (path: string) =>
      (await buildNative(boardNamed("pico") as NativeDefinition, await buildApp({ path, board: "pico" }))).app
        .flashBytes;
    const source = (body: string) => `const air = new Bme280(new I2c(16, 17));
    const temperature = metric("temperature", "Cel");
    export function setup() { every(5000, async () => { ${body} }); }`;
    const withSdk = [
      'import { every, I2c, metric, sendBatch } from "tardigrade/firmware";',
      'import { Bme280 } from "tardigrade/firmware/drivers/bme280";',
      source("if ((await air.measure()) < 0) return; temperature.record(air.celsius); sendBatch();"),
    ];
    const before = await flashOf(writeWithSdk(withSdk, { language: "typescript" }));
    const after = await flashOf(write(source("temperature.record((await air.measure())?.celsius);")));
    expect(after - before).toBeLessThanOrEqual(2048);
  },
);
