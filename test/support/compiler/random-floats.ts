/** Compares floating point with V8's, on operands that are chosen to be hard to round. */
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import type { LoadModule } from "./loaded.ts";
import { wasmOf } from "./wat.ts";

const PAIRS = 256;
const PAIR_BYTES = 24;
const FORMATS = { f32: { fraction: 23, exponent: 8 }, f64: { fraction: 52, exponent: 11 } } as const;
type Type = keyof typeof FORMATS;

function operations(type: Type): string[] {
  const [x, y] = [0, 8].map((offset) => `(${type}.load offset=${offset} (local.get 0))`);
  return [
    ...["add", "sub", "mul", "div"].map((op) => `(${type}.${op} ${x} ${y})`),
    ...["i32_s", "i32_u", "i64_s", "i64_u"].map(
      (from) => `(${type}.convert_${from} (${from.slice(0, 3)}.load (local.get 0)))`,
    ),
    type === "f64" ? `(f64.promote_f32 (f32.demote_f64 ${x}))` : `(f32.demote_f64 (f64.promote_f32 ${x}))`,
  ];
}

/** Each export fills in the result of every pair. The bits of a NaN are not specified, so it becomes 7. */
function moduleOf(type: Type): Uint8Array<ArrayBuffer> {
  const functions = operations(type).map(
    (value, index) => `(func (export "${index}") (local i32 ${type}) (loop (local.set 1 ${value})
      (${type}.store offset=16 (local.get 0) (select (local.get 1) (${type}.const 7) (${type}.eq (local.get 1) (local.get 1))))
      (br_if 0 (i32.ne (local.tee 0 (i32.add (local.get 0) (i32.const ${PAIR_BYTES}))) (i32.const ${PAIRS * PAIR_BYTES})))))`,
  );
  return wasmOf(`(module (memory (export "memory") 1) ${functions.join("\n")})`);
}

function fillPairs(words: BigUint64Array, type: Type, seed: number): void {
  const random = seededRandom(seed);
  const below = (bound: number) => random.u32() % bound;
  const { fraction, exponent } = FORMATS[type];
  const number = (power: number) => {
    const any = (BigInt(random.u32()) << 32n) | BigInt(random.u32());
    const shift = BigInt(below(64));
    const bits = [any, any, 0n, any >> shift, ~(any >> shift), any << shift][below(6)] as bigint;
    return (
      (BigInt((below(2) << exponent) | (power & (2 ** exponent - 1))) << BigInt(fraction)) |
      BigInt.asUintN(fraction, bits)
    );
  };
  for (let pair = 0; pair < PAIRS; pair += 1) {
    const power = below(2) === 0 ? random.u32() : 2 ** (exponent - 1) + below(300) - 150;
    words.set(
      [number(power), number(below(8) === 0 ? random.u32() : power - below(fraction + 4)), 0n],
      3 * pair,
    );
  }
}

/** Each round tries one operation on 256 pairs of each type. Returns a line for each round that differs. */
export function floatDifferences(loadModule: LoadModule, rounds: number, firstSeed = 0): string[] {
  return (["f32", "f64"] as const).flatMap((type) => {
    const wasm = moduleOf(type);
    const ours = loadModule(wasm, PAIRS * PAIR_BYTES);
    const v8 = new WebAssembly.Instance(new WebAssembly.Module(wasm)).exports;
    const wanted = new BigUint64Array((v8.memory as WebAssembly.Memory).buffer, 0, 3 * PAIRS);
    const all = operations(type);
    return Array.from({ length: rounds }, (_, at) => firstSeed + at).flatMap((seed) => {
      const index = seed % all.length;
      fillPairs(wanted, type, seed);
      ours.writeArena(new Uint8Array(wanted.buffer, 0, wanted.byteLength));
      ours.call(`${index}`, []);
      (v8[index] as () => void)();
      const got = new BigUint64Array(ours.readArena().slice().buffer);
      const at = got.findIndex((word, place) => word !== wanted[place]);
      const hex = (words: BigUint64Array) => Array.from(words, (word) => word.toString(16)).join(" ");
      return at < 0
        ? []
        : `seed ${seed}, ${all[index]}: ${hex(got.subarray(at - 2, at + 1))}, but V8 has ${wanted[at]?.toString(16)}`;
    });
  });
}
