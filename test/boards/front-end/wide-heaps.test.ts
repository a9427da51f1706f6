// @module-tag hunt
/** An app computes the same, and the SDK calls the same closures, wherever in the heap its objects lie. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { Button, buildFirmware, SerialDevice } from "../../../host/exports/testing.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { drawVariants } from "../../support/tier.ts";
import { Comparison, FIXTURES } from "../../support/typescript/compare.ts";
import { collectingDraft } from "../../support/typescript/drafts.ts";

const write = appWriter();
const LONG = { timeout: 240_000 };
/** The SDK's objects lie at the heap's end. The app's own objects follow two arrays of `fillerBytes`. */
const HEAPS = [
  { heapBytes: 40_000, fillerBytes: 8 },
  { heapBytes: 110_000, fillerBytes: 33_000 },
  { heapBytes: 180_000, fillerBytes: 65_520 },
];
const filler = (bytes: number): string =>
  `export const filler = [new Uint8Array(${bytes}), new Uint8Array(${bytes})];`;

const CALLBACKS = [
  'import { after, cancel, onCommand, Text, Uart } from "tardigrade/firmware";',
  'import { Button } from "tardigrade/firmware/drivers/button";',
  "function wire(name: string, pin: number) {",
  "  const button = new Button(pin);",
  // The pool has 32 entries, so each closure must replace the one before it.
  "  for (let n = 1; n <= 40; n++) button.onClick(() => console.log(name, 'click', n));",
  "  button.onDoubleClick(() => console.log(name, 'double click'));",
  "  button.onLongPress(() => console.log(name, 'long press'));",
  "}",
  "export function setup() {",
  "  wire('door', 14);",
  "  wire('gate', 15);",
  "  const frame = new Uint8Array(4);",
  "  const text = new Text(20);",
  "  new Uart(8, 9, 9600).onFrame(frame, (count) => {",
  "    cancel(after(5, () => console.log('cancelled', count)));",
  "    after(5, () => console.log(text.text(frame.subarray(0, count).join()).toString()));",
  "  });",
  "  onCommand('count', (args) => args.answer(filler.length));",
  "}",
];

describe.each(HEAPS)("with a heap of $heapBytes bytes", ({ heapBytes, fillerBytes }) => {
  const manifest = { language: "typescript", layout: "large", heapBytes };

  test.each(["virtual", "pico"])("each event runs its own closure on the board %s", LONG, async (board) => {
    const path = write([filler(fillerBytes), ...CALLBACKS], manifest);
    const firmware = await (board === "pico" ? buildFirmware(path, { board }) : collectingDraft(path));
    const peer = new SerialDevice({ tx: 8, rx: 9, baud: 9600 });
    const run = await firmware.start({
      parts: { door: new Button({ pin: 14 }), gate: new Button({ pin: 15 }), peer },
    });
    for (const name of ["door", "gate"] as const) {
      await run.board.press(name);
      await run.clock.advance("1s");
    }
    await run.board.press("door");
    await run.board.press("door");
    await run.board.press("gate", "1s");
    peer.send([40, 50]);
    await run.clock.advance("1s");
    expect(run.gateway.logs()).toEqual([
      "door click 40",
      "gate click 40",
      "door double click",
      "gate long press",
      "40,50",
    ]);
  });

  // language.test.ts runs all suites in a small heap.
  const suites = ["arrays.ts", "classes.ts", "objects.ts", "promises.ts", "strings.ts", "typed-arrays.ts"];
  test.each(drawVariants(suites, 3))("%s shows what Node shows", LONG, async (name) => {
    const source = `${filler(fillerBytes)}\n${readFileSync(join(FIXTURES, name), "utf8")}`;
    using comparison = new Comparison(source, { isDraft: true, collectsAlways: true, manifest });
    expect(await comparison.onBoard("virtual")).toEqual(await comparison.inNode());
  });
});
