/** A module whose export `f` loads and stores at every alignment, in a memory of 1,024 bytes. */
import { wasmOf } from "./wat.ts";

const X = "(local.get 0)";
/** The compiler can prove some of these to be multiples of 2 or of 4, and others are just short of that. */
const ADDRESSES = [1, 2, 3, 4, 6].flatMap((n) => [
  `(i32.const ${n})`,
  ...["add", "mul", "and", "shl"].map((op) => `(i32.${op} ${X} (i32.const ${n}))`),
  ...["add", "or", "shr_u"].map((op) => `(i32.${op} (i32.shl ${X} (i32.const 3)) (i32.const ${n}))`),
]);
const steps = ADDRESSES.flatMap((address) =>
  [
    ["16_s", "16"],
    ["16_u", "32"],
    ["32_u", ""],
    ["", "16"],
  ].flatMap(([load, store]) =>
    [0, 1, 2].map(
      (
        offset,
      ) => `(local.set 1 (i64.add (i64.mul (local.get 1) (i64.const 31)) (i64.load${load} offset=${offset} ${address})))
        (i64.store${store} offset=${offset} ${address} (local.get 1))`,
    ),
  ),
);
export const MISALIGNED_WASM: Uint8Array<ArrayBuffer> =
  wasmOf(`(module (memory 1) (func (export "f") (result i32) (local i32 i64) (local.set 1 (i64.const -77))
  (loop ${steps.join("\n")} (br_if 0 (i32.ne (local.tee 0 (i32.add ${X} (i32.const 1))) (i32.const 8))))
  (i32.wrap_i64 (i64.shr_u (local.get 1) (i64.const 20)))))`);

const { f } = new WebAssembly.Instance(new WebAssembly.Module(MISALIGNED_WASM)).exports;
export const MISALIGNED_RESULT: number = (f as () => number)();
