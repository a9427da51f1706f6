/** The back end for RV32IMC. It calls the host as the RISC-V ELF psABI's convention ILP32 says. */
import type { Builder, Builtin } from "../builder.ts";
import { type Code, type Instruction, isCommutative, machine, type Operand, type Value } from "../ir.ts";
import { alignUp } from "../layout.ts";
import type { BackEnd } from "../relocatable/back-end.ts";
import { originOf, placesOf } from "../relocatable/context.ts";
import type { Constraints, Frame } from "../target.ts";
import { binary } from "../words.ts";
import { Rv32Encoder } from "./encode.ts";
import { ARENA, lowPart, RA, SHORT_ARENA, SP } from "./instructions.ts";
import { markMisaligned, selectRv32 } from "./select.ts";
import { CLOBBERED, entry, SUBROUTINES } from "./stubs.ts";

/** a0 to a7. */
const ARGUMENTS = [10, 11, 12, 13, 14, 15, 16, 17];
/** s0 to s6. */
const PRESERVED = [8, 9, 18, 19, 20, 21, 22];
/** In short code, s1 and s11 change places. */
const SHORT_PRESERVED = [8, 18, 19, 20, 21, 22, 27];
/** A function with so many checks saves its return address, so that it can call subroutines. */
const SHARING_CHECKS_MIN = 2;
const STACK_ALIGNMENT = 16;

/** The allocator drops whichever of a quotient and a remainder nobody reads. */
const BUILTINS = new Map<string, Builtin>([
  ["__aeabi_idivmod", (b, words) => [b.special("div", words), b.special("rem", words)]],
  [
    "__aeabi_uidivmod",
    (b, words) => [
      b.special("divu", words, b.max(words[0] as Operand)),
      b.special("remu", words, Math.max(b.max(words[1] as Operand) - 1, 0)),
    ],
  ],
  ["__aeabi_ldivmod", (b, words) => divideLong(b, "__aeabi_ldivmod", words)],
  ["__aeabi_uldivmod", (b, words) => divideLong(b, "__aeabi_uldivmod", words)],
  ["multiply_long", multiplyLong],
]);

export function rv32BackEnd({ needsAlignment }: { readonly needsAlignment: boolean }): BackEnd {
  const registers = {
    allocatable: [...CLOBBERED, ...PRESERVED],
    arguments: ARGUMENTS.map(machine),
    clobbered: CLOBBERED.map(machine),
    sp: machine(SP),
    favoursBusyValues: true,
  };
  return {
    registers,
    whenShortened: {
      registers: { ...registers, allocatable: [...CLOBBERED, ...SHORT_PRESERVED] },
      origin: (b, part) => originOf(b, machine(SHORT_ARENA), part),
    },
    origin: (b, part) => originOf(b, machine(ARENA), part),
    places: (b, region, access, address) => placesOf(b, region, access, address, lowPart),
    builtins: BUILTINS,
    // gcc 12's library multiplies significands in halves of 16 bits, although the processor has mulhu.
    multipliesFloats: true,
    alignsPairsFrom: ARGUMENTS.length,
    // These are s7 to s9.
    limitRegisters: [23, 24, 25],
    prepare: needsAlignment ? markMisaligned : () => {},
    select: selectRv32,
    constrain,
    frameOf,
    // The stack check adds the frame and what its callees take unchecked in one immediate.
    frameBytesMax: 1536,
    pushedBytesMax: 0,
    pointerTag: 0,
    entry,
    subroutines: SUBROUTINES,
    encoder: (frame, around) => new Rv32Encoder(frame, around),
  };
}

/** Returns x * y + (high << 32). */
function multiplyLong(b: Builder, words: Value): [Operand, Operand] {
  const [x, y, high] = words as [Operand, Operand, Operand];
  return [binary(b, "mul", x, y), binary(b, "add", b.special("mulhu", [x, y]), high)];
}

/**
 * C returns two words at most, so the host's function gives the quotient, and the remainder follows from it.
 */
function divideLong(b: Builder, name: string, words: Value): Value {
  const [x, xHigh, y, yHigh] = words as [Operand, Operand, Operand, Operand];
  const [low, high] = b.call({ kind: "base", name }, words, 2) as Value as [Operand, Operand];
  const product = multiplyLong(b, [
    low,
    y,
    binary(b, "add", binary(b, "mul", low, yHigh), binary(b, "mul", high, y)),
  ]);
  const remainder = b.registers(2);
  b.emit({ op: "sub64", defs: remainder, uses: [x, product[0], xHigh, product[1]] });
  return [low, high, ...remainder];
}

function constrain({ op, defs: [def], uses }: Instruction, { pair, separate }: Constraints): void {
  if (op === "set") for (const use of uses) separate(def, use);
  // A compressed instruction overwrites its first operand.
  if (!["add", "sub", "and", "or", "xor", "lsl", "lsr", "asr"].includes(op)) return;
  pair(def, uses[0]);
  if (isCommutative(op)) pair(def, uses[1]);
}

function frameOf(code: Code, localWords: number): Frame {
  const all = code.instructions();
  const preserved = code.isShortened ? SHORT_PRESERVED : PRESERVED;
  const saved = new Set(
    all.flatMap(({ defs }) => defs.map(({ id }) => id)).filter((id) => preserved.includes(id)),
  );
  if (all.some(({ op }) => op === "call")) saved.add(RA);
  if (code.isShortened && all.filter(({ op }) => op === "check").length >= SHARING_CHECKS_MIN) saved.add(RA);
  const bytes = alignUp(4 * (localWords + saved.size), STACK_ALIGNMENT);
  // With further registers in their padding, more frames are alike and share their code.
  if (code.isShortened)
    for (const id of [RA, ...preserved]) if (4 * (localWords + saved.size) < bytes) saved.add(id);
  return {
    saved: [...saved].reduce((bits, id) => bits | (1 << id), 0),
    localBytes: bytes - 4 * saved.size,
    bytes,
  };
}
