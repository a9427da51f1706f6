/** An optimized build widens a loaded integer with or without its sign, as the source says. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { compile } from "../../boards/toolchain/assemblyscript/compile.ts";
import { compileAssembly, HOST_FLAGS } from "../../scripts/build-wasm.ts";
import { scratchFolder } from "../support/command-line.ts";

const SOURCE = `@unmanaged class Cell { value: i32; }
export function field(cell: Cell): u64 { return u64(u32(cell.value)); }
export function word(at: usize): u64 { return u64(u32(load<i32>(at))); }
export function signedField(cell: Cell): i64 { return i64(cell.value); }
export function signedWord(at: usize): i64 { return i64.load32_s(at); }
export function byte(at: usize): u64 { return u64(u32(i32(load<i8>(at)))); }
`;

const root = scratchFolder();

async function asApp() {
  const entry = join(root, "loads.ts");
  return (await compile({ entry, root, virtual: new Map([[entry, SOURCE]]) })).wasm;
}

test.each([
  ["an app", asApp],
  ["the core", () => compileAssembly(["loads.ts"], HOST_FLAGS, new Map([["loads.ts", SOURCE]]))],
])("the compiler for %s widens a negative integer correctly", async (_, build) => {
  const { exports } = (await WebAssembly.instantiate(await build())).instance;
  new Int32Array((exports.memory as WebAssembly.Memory).buffer)[16] = -3;
  const call = (name: string) => (exports[name] as (at: number) => bigint)(64);
  expect(["field", "word", "byte"].map(call)).toEqual([0xffff_fffdn, 0xffff_fffdn, 0xffff_fffdn]);
  expect(["signedField", "signedWord"].map(call)).toEqual([-3n, -3n]);
});
