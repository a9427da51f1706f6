// @module-tag slow
/** `buildFunctions()`: the functions of an AssemblyScript file, called by themselves. */
import { expect, test } from "vitest";
import { buildFunctions } from "../../../../host/exports/testing.ts";
import { appWriter } from "../../../support/boards/written-app.ts";

const write = appWriter();
const functions = await buildFunctions<{
  minutes(seconds: number): number;
  checksum(bytes: number[]): number;
  isCommand(text: string): boolean;
  doubled(values: Float64Array): Float64Array;
  later(us: bigint): bigint;
  greeting(name: string, times?: number): string;
  gain(index: number): number;
  spin(): void;
  light(): void;
}>(
  write([
    'import { now, Output } from "tardigrade/firmware";',
    "const lamp = new Output(25); const began = now(); const GAINS: StaticArray<f64> = [1, 2, 4];",
    "export function minutes(seconds: i32): i32 { return seconds / 60; }",
    "export function checksum(bytes: StaticArray<u8>): u8 {",
    "  let sum: u8 = 0; for (let i = 0; i < bytes.length; i += 1) sum += bytes[i]; return sum; }",
    'export function isCommand(text: string): bool { return text.startsWith("ü:"); }',
    "export function doubled(values: Float64Array): Float64Array { return values.map((value) => 2 * value); }",
    "export function later(us: u64): u64 { return began + us + 1; }",
    'export function greeting(name: string, times: i32 = 1): string { return "hi ".repeat(times) + name; }',
    "export function gain(index: i32): f64 { return GAINS[index]; }",
    "export function spin(): void { while (true) {} }",
    "export function light(): void { lamp.write(true); }",
  ]),
);

test("functions compute as on a board, with numbers, booleans, strings, arrays and bigints", () => {
  expect(functions.minutes(119)).toBe(1);
  expect(functions.checksum([200, 100])).toBe(44);
  expect([functions.isCommand("ü:on"), functions.isCommand("on")]).toEqual([true, false]);
  expect(functions.doubled(Float64Array.of(0.1, -3))).toEqual(Float64Array.of(0.2, -6));
  expect(functions.later(2n ** 63n)).toBe(2n ** 63n + 1n);
  expect([functions.greeting("you"), functions.greeting("all", 2)]).toEqual(["hi you", "hi hi all"]);
});

test("a test can pass more than a board's memory holds", () => {
  const bytes = new Array<number>(1000).fill(1);
  for (let call = 0; call < 200; call += 1) expect(functions.checksum(bytes)).toBe(1000 % 256);
});

test("a trap throws with its line, and the next call works", () => {
  expect(() => functions.gain(3)).toThrow("gain() trapped: app.ts:10, index 3 of 3, in gain()");
  expect(functions.gain(2)).toBe(4);
});

test("a function that hangs, or that uses the board, throws", () => {
  expect(() => functions.spin()).toThrow("spin() does not return within the four seconds");
  expect(() => functions.light()).toThrow(/light\(\) uses the board.*buildFirmware\(\)/);
});

test("a compile error has its line, and a file of a TypeScript app is not read as AssemblyScript", async () => {
  await expect(buildFunctions(write(["", "export function f(): i32 { return ; ; x }"]))).rejects.toThrow(
    /app\.ts:2:/,
  );
  const source = ["export function half(n: number): number { return n * (1 / 2); }"];
  await expect(buildFunctions(write(source, { language: "typescript" }))).rejects.toThrow(
    /Import its functions/,
  );
  await expect(buildFunctions("none.ts")).rejects.toThrow("There is no file none.ts");
});
