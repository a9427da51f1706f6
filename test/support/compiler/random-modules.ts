/**
 * Random WebAssembly that no optimizer has tidied, aimed at what a compiler gets wrong: many live values,
 * branches out of expressions, swaps in loops, constants at the edges, addresses at the end of memory.
 */
import { trapKindOf } from "../../../boards/simulators/virtual/traps.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import type { LoadModule } from "./loaded.ts";
import { wasmOf } from "./wat.ts";

type Type = "i32" | "i64";
const TYPES: readonly Type[] = ["i32", "i64"];
const PAGE_BYTES = 65_536;
const FUNCTIONS = 4;
const CALLS = 12;
/** Turns of all loops in one call. */
const FUEL = 60;
const EDGES = [
  0,
  1,
  2,
  3,
  7,
  8,
  15,
  31,
  32,
  33,
  63,
  255,
  256,
  2047,
  2048,
  4095,
  4096,
  0xab00_ab00,
  0x0101_0101,
  65_535,
  2 ** 31 - 1,
  2 ** 31,
  2 ** 32 - 1,
  2 ** 32,
  2 ** 40,
  2 ** 63,
];
const TESTS = "eq ne lt_s lt_u gt_s gt_u le_s le_u ge_s ge_u".split(" ");
const BINARY = "add add sub mul and and or xor shl shr_s shr_u rotl rotr".split(" ");
const PARAMETERS = ["i32_0", "i64_0", "i64_1", "i32_1"];
const VARIABLES = TYPES.flatMap((type) => [0, 1, 2, 3].map((index) => `${type}_${index}`));

/** The first call that V8 and our code answer differently, with its module; and how many returned. */
export function compareRandomModule(
  loadModule: LoadModule,
  seed: number,
  ourWasmOf?: (wat: string) => Uint8Array<ArrayBuffer>,
): {
  readonly difference?: string;
  readonly returned: number;
} {
  const generator = new Generator(seed);
  const wat = generator.module();
  const wasm = wasmOf(wat);
  const ours = loadModule(ourWasmOf?.(wat) ?? wasm, PAGE_BYTES);
  const v8 = new WebAssembly.Instance(new WebAssembly.Module(wasm)).exports;
  const memory = new Uint8Array((v8.memory as WebAssembly.Memory).buffer);
  let returned = 0;
  for (let call = 0; call < CALLS; call += 1) {
    const words = [call % FUNCTIONS, ...[0, 1, 2].map(() => Number(generator.number("i32")))];
    let wanted: unknown;
    try {
      const result = (v8.run as (...words: number[]) => bigint)(...words);
      wanted = [result, result >> 32n].map((word) => BigInt.asUintN(32, word));
      returned += 1;
    } catch (error) {
      wanted = trapKindOf(error);
    }
    const got = ours.call("run", words);
    // A board discards the memory of an app that has trapped.
    if (typeof got === "string") ours.writeArena(memory);
    if (`${got}` !== `${wanted}` || Buffer.compare(memory, ours.readArena()) !== 0)
      return {
        returned,
        difference: `seed ${seed}: run(${words}) gave ${got} for ${wanted}, or other memory\n${wat}`,
      };
  }
  return { returned };
}

export class Generator {
  readonly #random;
  /** A function calls those before it. */
  #function = 0;
  #labels = 0;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  module(): string {
    const indices = [...new Array(FUNCTIONS).keys()];
    const declared = (kind: string, names: readonly string[]) =>
      names.map((name) => `(${kind} $${name} ${name.slice(0, 3)})`).join(" ");
    const functions = indices.map((index) => {
      this.#function = index;
      const mixed = VARIABLES.filter(() => this.#below(4) > 0).map(
        (name) =>
          `i64.const 31 i64.mul local.get $${name} ${name.startsWith("i32") ? "i64.extend_i32_u" : ""} i64.add`,
      );
      return `(func ${declared("param", PARAMETERS)} (result i64)
        ${declared(
          "local",
          VARIABLES.filter((name) => !PARAMETERS.includes(name)),
        )} (local $at i32)
        (local.set $at ${this.#address(1)}) (block $l0 ${this.#statements(3)} ${this.#statements(2)})
        global.get $i64 ${mixed.join(" ")})`;
    });
    return `(module (memory (export "memory") 1) (table funcref (elem ${indices.join(" ")}))
      (global $fuel (mut i32) (i32.const 0)) ${TYPES.map((type) => `(global $${type} (mut ${type}) (${type}.const 0))`).join(" ")}
      (data (i32.const 3) "${"tardi\\00\\ff\\80".repeat(40)}")
      ${functions.join("\n")}
      (func (export "run") (param i32 i32 i32 i32) (result i64)
        (global.set $fuel (i32.const ${FUEL})) (global.set $i32 (local.get 3)) (global.set $i64 (i64.const 5))
        (call_indirect (type 0) (local.get 1) (i64.extend_i32_s (local.get 2))
          (i64.mul (i64.extend_i32_u (local.get 3)) (i64.const 0x100000001)) (local.get 2) (local.get 0))))`;
  }

  number(type: Type): bigint {
    const edge = BigInt(this.#pick(EDGES));
    const any = (BigInt(this.#random.u32()) << 32n) | BigInt(this.#random.u32());
    return BigInt.asUintN(type === "i32" ? 32 : 64, this.#pick([edge, edge, edge, -edge, any]));
  }

  #below(bound: number): number {
    return this.#random.u32() % bound;
  }
  #pick<One>(list: readonly One[]): One {
    return list[this.#below(list.length)] as One;
  }
  #variable(type: Type): string {
    return `$${type}_${this.#below(4)}`;
  }
  #label(): string {
    return `$l${this.#below(this.#labels + 1)}`;
  }

  #address(depth: number): string {
    const small = () => `(i32.and ${this.#value("i32", depth)} (i32.const ${this.#pick([15, 60, 252])}))`;
    if (this.#below(60) === 0) return this.#value("i32", depth);
    return this.#pick([
      small,
      () => `(i32.const ${this.#below(300)})`,
      () => `(i32.add ${small()} (i32.const ${this.#pick([4, 200, 200, -4, PAGE_BYTES - 72])}))`,
      () => `(i32.sub (i32.const ${this.#pick([256, 256, PAGE_BYTES - 12])}) ${small()})`,
    ])();
  }

  #access(type: Type, op: "load" | "store", depth: number): string {
    const bits = this.#pick(["", "", "8", "16", type === "i64" ? "32" : ""]);
    const sign = op === "load" && bits !== "" ? this.#pick(["_s", "_u"]) : "";
    const offset = this.#pick([0, 0, 0, 1, 2, 4, 4, 8, 8, 12, 32, 124, this.#pick([2044, 2048, 4092, 9000])]);
    return `${type}.${op}${bits}${sign} offset=${offset} ${this.#below(3) > 0 ? "(local.get $at)" : this.#address(depth)}`;
  }

  #test(depth: number): string {
    const type = this.#pick(TYPES);
    const inner = () => this.#test(depth - 1);
    if (depth <= 0 || this.#below(2) === 0)
      return `(${type}.${this.#pick(TESTS)} ${this.#value(type, depth)} ${this.#value(type, depth - 1)})`;
    return this.#pick([
      () => `(i32.${this.#pick(["and", "or"])} ${inner()} ${inner()})`,
      () => `(if (result i32) ${inner()} (then ${inner()}) (else (i32.const ${this.#below(2)})))`,
      () => `(i32.eqz ${inner()})`,
      () => `(${type}.eqz ${this.#value(type, depth)})`,
      () => this.#value("i32", depth - 1),
    ])();
  }

  #value(type: Type, depth: number): string {
    const constant = () => `(${type}.const ${this.number(type)})`;
    const get = () => `(local.get ${this.#variable(type)})`;
    if (depth <= 0) return this.#pick([get, get, get, constant, constant, () => `(global.get $${type})`])();
    const inner = (of = type) => this.#value(of, depth - 1 - this.#below(2));
    const binary = () => `(${type}.${this.#pick(BINARY)} ${inner()} ${inner()})`;
    const divisor = () => (this.#below(3) === 0 ? constant() : `(${type}.or ${inner()} (${type}.const 2))`);
    return this.#pick([
      ...[binary, binary, binary, binary, get],
      () => `(${type}.${this.#pick(["div_s", "div_u", "rem_s", "rem_u"])} ${inner()} ${divisor()})`,
      () => `(${type}.${this.#pick(["clz", "ctz", "popcnt", "extend8_s", "extend16_s"])} ${inner()})`,
      () => (type === "i32" ? `(i32.wrap_i64 ${inner("i64")})` : `(i64.extend_i32_s ${inner("i32")})`),
      () => (type === "i32" ? this.#test(depth - 1) : `(i64.extend_i32_u ${inner("i32")})`),
      () => `(${this.#access(type, "load", depth - 1)})`,
      () => `(local.tee ${this.#variable(type)} ${inner()})`,
      () => `(select ${inner()} ${inner()} ${this.#test(depth - 1)})`,
      () => `(block (result ${type}) (drop (br_if 0 ${inner()} ${this.#test(depth - 1)})) ${inner()})`,
    ])();
  }

  #statements(depth: number): string {
    return Array.from({ length: 1 + this.#below(4) }, () => this.#statement(depth)).join("\n");
  }

  #statement(depth: number): string {
    const type = this.#pick(TYPES);
    const [one, other, counter] = [this.#variable(type), this.#variable(type), this.#variable("i32")];
    const set = () => `(local.set ${one} ${this.#value(type, 3)})`;
    const inner = () => this.#statements(depth - 1);
    const bulk = () =>
      `(memory.${this.#pick(["copy", "fill"])} (local.get $at) ${this.#address(0)} (i32.const ${this.#below(20)}))`;
    const call = () =>
      `(global.set $i64 (call ${this.#below(this.#function)} ${PARAMETERS.map((name) => this.#value(name.slice(0, 3) as Type, 1)).join(" ")}))`;
    const burn =
      "(global.set $fuel (i32.sub (global.get $fuel) (i32.const 1))) (br_if $l0 (i32.lt_s (global.get $fuel) (i32.const 0)))";
    const plain = [
      ...[set, set, this.#function === 0 ? bulk : call],
      () => `local.get ${one} local.get ${other} local.set ${one} local.set ${other}`,
      () => `(global.set $${type} ${this.#value(type, 2)})`,
      () => `(${this.#access(type, "store", 1)} ${this.#value(type, 2)})`,
      () =>
        this.#below(2) === 0
          ? `(br_if ${this.#label()} ${this.#test(2)})`
          : `(local.set $at ${this.#address(1)})`,
    ];
    if (depth === 0 || this.#below(2) === 0) return this.#pick(plain)();
    this.#labels += 1;
    const label = `$l${this.#labels}`;
    const text = this.#pick([
      () => `(if ${label} ${this.#test(2)} (then ${inner()}) (else ${inner()}))`,
      () =>
        `(block ${label} ${inner()} (br_table ${this.#label()} ${this.#label()} ${label} ${this.#value("i32", 1)}))`,
      () => `(loop ${label} ${burn} ${inner()} (br_if 0 ${this.#test(1)}))`,
      () => `(local.set ${counter} ${this.#value("i32", 0)})
        (loop ${label} (if (i32.lt_s (local.get ${counter}) ${this.#value("i32", 0)}) (then ${burn} ${inner()}
          (local.set ${counter} (i32.add (local.get ${counter}) (i32.const 1))) (br 1))))`,
    ])();
    this.#labels -= 1;
    return text;
  }
}
