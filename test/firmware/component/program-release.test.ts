/** What a release takes from the firmware of a C program, and what it refuses. */
import { expect, test } from "vitest";
import { readProgramImage } from "../../../boards/toolchain/release/program-image.ts";
import { type ProgramSymbols, programFrames } from "../../../boards/toolchain/release/program-symbols.ts";
import { MARKS, markedImage } from "../../support/component/signed-image.ts";

test("a firmware names its product and its version, and loses the padding that would confirm it", () => {
  const image = markedImage();
  const read = readProgramImage(Buffer.concat([image, Buffer.alloc(5000, 0xff)]), "a.bin");
  expect(read).toEqual({ name: "oven", version: "3.2.0", board: "oven@m4f", hasApp: false, bytes: image });
});

test.for([
  ["Export the component with --trust", markedImage({ label: "" })],
  ["TARDI_PRODUCT_NAME", markedImage({ product: "" })],
  ["exactly one product", markedImage({ product: `${MARKS.product}\0tardigrade product=fridge` })],
  ["1 to 18 characters", markedImage({ product: "tardigrade product=Oven 2" })],
  ["TARDI_FIRMWARE_VERSION", markedImage({ version: "" })],
  ["could not confirm itself", markedImage({ mcuboot: "" })],
  ["zephyr.signed.bin", markedImage().subarray(0x200)],
  ["cut short", markedImage().subarray(0, -1)],
] as const)("an unfit firmware is refused with the words: %s", ([advice, image]) => {
  expect(() => readProgramImage(image, "a.bin")).toThrow(advice);
});

/** main() is at 100, and calls copy() from 104 and scale() from 108. copy() is at 120, and scale() is at 130. */
const SYMBOLS: ProgramSymbols = {
  buildId: "01",
  texts: ["main", "main.c", "copy", "scale"],
  sites: [[], [0, 1, 5], [2, 1, 10], [3, 1, 20]],
  steps: [100, 20, 10, 10],
  runs: [1, 2, 3, 0],
  returns: { 2: [108], 3: [112] },
};

test.for([
  ["a caller whose call is certain", { pc: 122, lr: 109 }, ["copy()", "main()"]],
  ["no caller from a link register that is left over", { pc: 102, lr: 135 }, ["main()"]],
  ["no caller that has called another function", { pc: 122, lr: 113 }, ["copy()"]],
  ["only the caller of a bad pointer", { pc: 0, lr: 109 }, ["main()"]],
  ["nothing beyond the code", { pc: 140, lr: 0 }, []],
  ["the function of an assert", { pc: 122, lr: 0, place: "main.c:10" }, ["copy()"]],
  ["no function whose line is not the assert's", { pc: 122, lr: 0, place: "main.c:11" }, []],
] as const)("a fault has %s", ([, fault, names]) => {
  expect(programFrames(SYMBOLS, fault).map(({ name }) => name)).toEqual(names);
});
