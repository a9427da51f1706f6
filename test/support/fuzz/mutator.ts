/**
 * Makes wrong messages from right ones: other types, odd texts, deep nesting, great size and broken bytes.
 */
import type { SeededRandom } from "../../../host/simulation/machine/random.ts";

const NUMBERS = [0, -1, 1, 0.5, 255, 65_536, 2 ** 31, 2 ** 32, 2 ** 53, -(2 ** 53), 9e15, 1e308, 5e-324];
const TEXTS = [
  "",
  " ",
  "\0",
  "\ud800",
  "__proto__",
  "constructor",
  "#",
  "+",
  "$SYS/x",
  "../..",
  "ü😀",
  "a\r\nb",
  "0000-00-00",
  "1e999",
  "{{ 1 // 0 }}",
];
const ODD = [
  null,
  true,
  false,
  [],
  {},
  [[]],
  [null],
  { toString: 1, valueOf: 1 },
  JSON.parse('{"__proto__":{"x":1}}'),
];
const REPEATED = ["a", " ", "/", "1", ".", "-", '\\"', "[", "~", "%topic%"];
/** JSON.stringify() cannot write deep nesting, so this stands for it until the text exists. */
const DEEP = "deeply nested";
/** A list of a billion items, a list that has itself 200 times, a huge integer, and deep nesting. */
const CBOR = [
  "9a3fffffff",
  `d81c98c8${"d81d00".repeat(200)}`,
  `c259ffff${"ff".repeat(0xffff)}`,
  "81".repeat(20_000),
];

export interface Schema {
  readonly type?: string;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema | Schema[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly pattern?: string;
}

export class Mutator {
  readonly random: SeededRandom;

  constructor(random: SeededRandom) {
    this.random = random;
  }

  pick<T>(all: readonly T[]): T {
    return all[this.random.below(all.length)] as T;
  }

  /** Returns a value that mostly fits the schema. Its texts are mostly "fuzz", which names a device. */
  generated(schema: Schema): unknown {
    const {
      type,
      anyOf,
      items = {},
      properties = {},
      required = [],
      minimum = 0,
      maximum = 2 ** 53 - 1,
      pattern = "",
    } = schema;
    if ("const" in schema || schema.enum) return this.pick(schema.enum ?? [schema.const]);
    if (anyOf) return this.generated(this.pick(anyOf));
    if (type === "array") return [items].flat().map((one) => this.generated(one));
    if (type === "number" || type === "integer") return this.pick([minimum, minimum + 1, maximum]);
    if (type === "boolean") return this.random.chance(0.5);
    if (type !== "object") {
      const texts = ["fuzz", "fuzz", "fuzz", "1", "2026-01-01", "9999-12-31", "0000-01-01", this.pick(TEXTS)];
      return this.pick(texts.filter((text) => new RegExp(pattern, "u").test(text))) ?? "fuzz";
    }
    const keys = Object.entries(properties).filter(
      ([key]) => required.includes(key) || this.random.chance(0.3),
    );
    return Object.fromEntries(keys.map(([key, inner]) => [key, this.generated(inner)]));
  }

  text(): string {
    return this.random.chance(0.9)
      ? this.pick(TEXTS)
      : this.pick(REPEATED).repeat(this.pick([40, 300, 3000, 30_000]));
  }

  /** Changes one place of a value. */
  value(given: unknown): unknown {
    const { random } = this;
    if (given instanceof Map)
      return new Map([...given].map(([key, one]) => [key, random.chance(0.2) ? this.value(one) : one]));
    if (given instanceof Uint8Array && random.chance(0.8)) return this.bytes(given);
    const entries =
      typeof given === "object" && !(given instanceof Uint8Array) ? Object.entries(given ?? {}) : [];
    if (entries.length === 0 || random.chance(0.1)) return this.#other(given);
    const at = random.below(entries.length);
    const [key, inner] = entries[at] as [string, unknown];
    if (random.chance(0.1)) entries.splice(at, 1);
    else entries[at] = random.chance(0.1) ? [this.text(), inner] : [key, this.value(inner)];
    return Array.isArray(given) ? entries.map(([, one]) => one) : Object.fromEntries(entries);
  }

  /** A fifth of the results is right, so that the wrong ones meet a receiver that has some state. */
  json(given: unknown): Buffer {
    const { random } = this;
    if (random.chance(0.003)) return Buffer.from(this.pick(CBOR), "hex");
    let value = given;
    for (let left = this.pick([0, 1, 1, 1, 2]); left > 0; left -= 1) value = this.value(value);
    const depth = this.pick([60, 2000, 7000]);
    const text = typeof value === "string" ? value : (JSON.stringify(value) ?? "");
    const bytes = Buffer.from(text.replace(`"${DEEP}"`, () => "[".repeat(depth) + "]".repeat(depth)));
    return random.chance(0.1) ? this.bytes(bytes) : bytes;
  }

  bytes(given: Uint8Array): Buffer {
    const { random } = this;
    const [bytes, at] = [Buffer.from(given), random.below(given.length + 1)];
    const inserted = (more: Uint8Array) => Buffer.concat([bytes.subarray(0, at), more, bytes.subarray(at)]);
    if (random.chance(0.003))
      return inserted(Buffer.alloc(this.pick([2e4, 2e4, 2e5, 2e5, 15e5]), this.pick(REPEATED)));
    if (random.chance(0.003)) return inserted(Buffer.from(this.pick(CBOR), "hex"));
    return this.pick([
      () => bytes.subarray(0, at),
      () => inserted(random.bytes(1 + random.below(8))),
      () => inserted(bytes.subarray(random.below(at), at)),
      () =>
        bytes.fill(this.pick([0, 0x7f, 0x80, 0xff]), at, Math.min(bytes.length, at + 1 + random.below(4))),
      () => bytes.fill((bytes[at] ?? 0) ^ (1 << random.below(8)), at, Math.min(bytes.length, at + 1)),
    ])();
  }

  #other(given: unknown): unknown {
    const { random } = this;
    if (random.chance(0.004)) return Array.from({ length: this.pick([100, 3000]) }, (_, at) => at);
    if (random.chance(0.002)) return { [this.text()]: Array(2000).fill(0) };
    if (random.chance(0.04)) return DEEP;
    const kind = random.chance(0.5) ? typeof given : this.pick(["number", "string", "object"]);
    return kind === "number" ? this.pick(NUMBERS) : kind === "string" ? this.text() : this.pick(ODD);
  }
}
