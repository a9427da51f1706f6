/**
 * The back end for the Cortex-M3 and its successors. It calls the host as the base standard of Arm's
 * procedure call standard says. These processors complete misaligned accesses of one word, and it makes no
 * wider ones.
 */
import type { Builder, Builtin } from "../builder.ts";
import {
  type Condition,
  type Instruction,
  isCommutative,
  machine,
  type Operand,
  type Register,
  type Value,
} from "../ir.ts";
import type { BackEnd } from "../relocatable/back-end.ts";
import { originOf, placesOf } from "../relocatable/context.ts";
import type { Constraints } from "../target.ts";
import { THUMB } from "../thumb/target.ts";
import { binary, compare } from "../words.ts";
import { entry, SUBROUTINES, Thumb2Encoder } from "./encode.ts";
import { ARENA, OFFSET_MAX, OFFSET_MIN, SHORT_ARENA } from "./instructions.ts";
import { combine, selectThumb2 } from "./select.ts";

/** After a comparison of floats, FPSCR has its sign bit for "less" and this bit for "equal". */
const FPSCR_EQUAL = 0x4000_0000;

const INTEGER_BUILTINS: Readonly<Record<string, Builtin>> = {
  __aeabi_idivmod: (b, words) => withRemainder(b, words, b.special("sdiv", words)),
  __aeabi_uidivmod: (b, words) =>
    withRemainder(b, words, b.special("udiv", words, b.max(words[0] as Operand))),
  i32_clz: (b, words) => [b.special("clz", words, 32)],
  i32_ctz: (b, words) => [b.special("clz", [b.special("rbit", words)], 32)],
  multiply_long: (b, words) => {
    const [low, high] = b.registers(2) as [Register, Register];
    b.emit({ op: "special", name: "umull", defs: [low, high], uses: words.slice(0, 2) });
    return [low, binary(b, "add", high, words[2] as Operand)];
  },
};

const instruction =
  (name: string): Builtin =>
  (b, words) => [b.special(name, words)];
const comparison =
  (condition: Condition, flags: number): Builtin =>
  (b, words) => [compare(b, condition, [b.special("fcmp", words)], [flags])];

/** The FPU rounds as IEEE 754 says, and no product is fused with a sum, so the results are the same. */
const FPU_BUILTINS: Readonly<Record<string, Builtin>> = {
  ...Object.fromEntries(
    ["fadd", "fsub", "fmul", "fdiv", "i2f", "ui2f", "f2iz", "f2uiz"].map((name) => [
      `__aeabi_${name}`,
      instruction(name),
    ]),
  ),
  f32_sqrt: instruction("fsqrt"),
  f32_lt: comparison("lt", 0),
  f32_le: comparison("hs", FPSCR_EQUAL),
  f32_eq: comparison("ge", FPSCR_EQUAL),
};

export function thumb2BackEnd({ hasFpu }: { readonly hasFpu: boolean }): BackEnd {
  return {
    registers: { ...THUMB.registers, allocatable: [0, 1, 2, 3, 4, 5, 6, 7, 8, 9], favoursBusyValues: true },
    origin: (b, part) => originOf(b, machine(ARENA), part),
    whenShortened: {
      registers: { ...THUMB.registers, allocatable: [0, 1, 2, 3, 4, 5, 6, 8, 9], favoursBusyValues: true },
      origin: (b, part) => originOf(b, machine(SHORT_ARENA), part),
    },
    places: (b, region, access, address) => placesOf(b, region, access, address, nearPart),
    builtins: new Map(Object.entries({ ...INTEGER_BUILTINS, ...(hasFpu ? FPU_BUILTINS : {}) })),
    alignsPairsFrom: THUMB.alignsPairsFrom,
    limitRegisters: [10],
    prepare: combine,
    select: selectThumb2,
    constrain,
    frameOf: THUMB.frameOf,
    frameBytesMax: 1536,
    // A function pushes r3 to r9 and lr at most.
    pushedBytesMax: 32,
    pointerTag: 1,
    entry,
    subroutines: SUBROUTINES,
    encoder: (frame, around) => new Thumb2Encoder(frame, around),
  };
}

const nearPart = (offset: number): number =>
  offset >= OFFSET_MIN && offset < 0 ? offset : offset & OFFSET_MAX;

function withRemainder(b: Builder, words: Value, quotient: Register): Value {
  const [x, y] = words as [Operand, Operand];
  return [quotient, b.special("mls", [quotient, y, x])];
}

function constrain({ op, defs: [def], uses }: Instruction, { pair, separate }: Constraints): void {
  // The low word of a sum is written before the high words are read.
  if (op === "add64" || op === "sub64") for (const use of uses.slice(2)) separate(def, use);
  // Most 16-bit instructions overwrite their first operand.
  else if (isCommutative(op) && uses.length === 2) for (const use of uses) pair(def, use);
}
