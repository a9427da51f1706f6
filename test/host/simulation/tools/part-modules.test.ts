// @module-tag slow
// @module-tag release
/** Parts from packages and files. test/peers/pack.test.ts installs a driver package. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createProject } from "../../../../host/develop/create-project.ts";
import { assemble } from "../../../../host/simulation/tools/firmware/wiring.ts";
import { wiringBeside } from "../../../../host/simulation/tools/firmware/wiring-file.ts";
import { IS_HUNT } from "../../../support/tier.ts";
import { watchedCommand } from "../../../support/watched-command.ts";

function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), "Küche #2 "));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return folder;
}

function partsOf(entry: string, source = "") {
  const folder = folderWith({ "wiring.yaml": `parts: { one: { ${entry} } }`, "part.mjs": source });
  // As it reaches the boards of other threads and processes.
  return assemble(JSON.parse(JSON.stringify(wiringBeside(join(folder, "app.ts"))))).parts;
}

const definition = (rest: string) => `export default ({ Lead }) => ({ needs: { pin: "pin" },
  Class: class { level = 0; constructor({ pin }) { this.leads = { out: new Lead(pin) }; } }, ${rest} });`;

test("an analog part needs no lead", () => {
  const source = definition("Class: class { leads = {}; analog = { channel: 1, share: () => 0.5 }; }");
  expect(partsOf("type: ./part.mjs, pin: 7", source).one?.analog?.channel).toBe(1);
});

test("a part of one's own has keys and controls like the included ones", () => {
  const source = definition("controls: { level: { low: 0, high: 9 } }");
  expect(partsOf("type: ./part.mjs, pin: GP7, level: 3", source).one).toMatchObject({
    level: 3,
    leads: { out: { pin: 7 } },
  });
  expect(() => partsOf("type: ./part.mjs, pin: 7, level: 10", source)).toThrow(/wiring.yaml:1.*9/);
});

test.each([
  ["export const part = 1;", "default export must be a function"],
  ["export default () => {};", "returns { Class, needs }"],
  ["export default (", "part.mjs cannot be used"],
  [definition('takes: { speed: "fast" }'), "the key speed must be"],
  [definition("controls: { level: {} }"), "the control level needs"],
  [definition("controls: { levle: { low: 0, high: 1 } }"), "no property for its control levle"],
  [definition("Class: class {}"), "a part needs `leads`"],
])("a faulty module is refused with its fault: %#", (source, message) => {
  expect(() => partsOf("type: ./part.mjs, pin: 7", source)).toThrow(message);
});

test("a missing file or package is named", () => {
  expect(() => partsOf("type: ./prat.mjs")).toThrow("there is no file ./prat.mjs");
  expect(() => partsOf("type: tmp102")).toThrow(/"tmp102" is not a known type.*driver package/);
});

test.runIf(IS_HUNT)(
  "a new driver package keeps the name in its package.json, and runs under tardi dev",
  async () => {
    const folder = folderWith({ "package.json": '{ "name": "@mine/sensor" }' });
    createProject(folder, { isDriver: true });
    expect(JSON.parse(readFileSync(join(folder, "package.json"), "utf8"))).toMatchObject({
      name: "@mine/sensor",
      exports: { "./part": "./part.mjs" },
    });
    const dev = watchedCommand(["dev"], folder);
    await dev.says("temperature 21");
    expect(await dev.interrupt()).toBe(0);
  },
);
