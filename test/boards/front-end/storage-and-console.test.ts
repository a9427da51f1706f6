// @module-tag slow
// @module-tag checked
/** Storage and `console` as an app in TypeScript uses them. They share one app, to save a build. */

import { expect, test } from "vitest";
import { ERRORS } from "../../../protocols/table.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { collectingDraft } from "../../support/typescript/drafts.ts";

const APP = `import { onCommand, Storage, Text } from "tardigrade/firmware";
const storage = new Storage();
const key = new Text(32), value = new Text(8), short = new Text(3);
const values: unknown[] = ["%d apples", [1], [1].values()];
export function setup() {
  onCommand("fill", () => {
    for (const name of ["b", "é", "ab", "gone", "a", "Z"]) storage.setText(name, name + "!?");
    storage.setText("b", "");
    console.log(storage.remove("gone"), storage.remove("gone"), storage.has("gone"), storage.has("b"));
    console.log(storage.getText("a", short), storage.getText("ab", short), short.length);
    console.log(storage.setBytes("a", new Uint8Array(2), 3));
  });
  onCommand("list", () => {
    while (storage.nextKey(key) > 0) console.log(key.toString(), storage.getText(key, value), value.toString());
  });
  onCommand("levels", () => {
    for (const write of [console.debug, console.info, console.warn, console.error])
      write("5 %", -0, new RangeError("far"));
  });
  onCommand("print", (args) => console.log(values[args.number("index", 0)], 3));
  onCommand("join", (args) => console.log("it is " + values[args.number("index", 0)]));
}`;
const firmware = await collectingDraft(appWriter()([APP], { language: "typescript" }));

test("entries outlast a power cut, and are listed in the order of their keys' bytes", async () => {
  const { gateway, board, clock } = await firmware.start();
  await gateway.command("fill");
  await clock.advance(200);
  const [missing, argument] = [-ERRORS.KEY_MISSING.number, -ERRORS.ARGUMENT.number];
  expect(gateway.logs()).toEqual([`0 ${missing} false true`, `3 ${argument} 0`, `${argument}`]);
  await board.powerCut();
  await gateway.command("list");
  await clock.advance(200);
  expect(gateway.logs().slice(3)).toEqual(["Z 3 Z!?", "a 3 a!?", "ab 4 ab!?", "b 0 ", "é 4 é!?"]);
});

test("a method of console keeps its level when it is passed as a value", async () => {
  const { gateway, clock } = await firmware.start();
  await gateway.command("levels");
  await clock.advance(200);
  expect(gateway.records.filter(({ type }) => type === "log")).toMatchObject(
    ["debug", "info", "warn", "error"].map((severity) => ({ severity, text: "5 % -0 RangeError: far" })),
  );
});

test.each([
  ["print", 0, "The placeholders of console.log"],
  ["join", 2, "An iterator cannot be converted to a string"],
])("what Node would show differently throws: %s value %i", async (name, index, message) => {
  const { gateway } = await firmware.start();
  await expect(gateway.command(name, { index })).rejects.toThrow(message);
});
