/**
 * The form that a function has between the passes: blocks of instructions on 32-bit words. A value of 64 bits
 * is two words, low first; a float is its bits.
 *
 *   block 0:  v1 = parameters                      defs = op uses
 *             check hi v1, 2476  (memory)          traps if the condition holds
 *             v2 = load v1, 0x20010028
 *             branch eq v2, 0 ─► block 1, block 2  the last one ends the block
 *
 * The processor's flags never live from one instruction to the next: what sets and reads them (compare and
 * branch, add and add with carry) is one instruction here. So any pass may put anything anywhere between.
 */
import type { TrapKind } from "../../../protocols/table.ts";
import type { SourceFrame } from "../wasm/source-map.ts";
import type { WasmFunction } from "./decode.ts";

export const WORD_MAX = 0xffff_ffff;
export const SIGN = 0x8000_0000;

export interface Register {
  /** Below 32 it is the machine's own. */
  readonly id: number;
  /** The value is at most this, taken as unsigned. */
  max: number;
  /** The arithmetic that made it, if any did. */
  definition: Instruction | undefined;
}
/** A number is a constant, unsigned. */
export type Operand = Register | number;
export type Value = readonly Operand[];
export type Pair = readonly [Operand, Operand];

/** Arm's names, each with its encoding, its opposite, and itself for exchanged operands. */
export const CONDITIONS = {
  eq: { code: 0, not: "ne", swapped: "eq" },
  ne: { code: 1, not: "eq", swapped: "ne" },
  hs: { code: 2, not: "lo", swapped: "ls" },
  lo: { code: 3, not: "hs", swapped: "hi" },
  // These say whether the signed difference overflows. Their operands are never exchanged.
  vs: { code: 6, not: "vc", swapped: "vs" },
  vc: { code: 7, not: "vs", swapped: "vc" },
  hi: { code: 8, not: "ls", swapped: "lo" },
  ls: { code: 9, not: "hi", swapped: "hs" },
  ge: { code: 10, not: "lt", swapped: "le" },
  lt: { code: 11, not: "ge", swapped: "gt" },
  gt: { code: 12, not: "le", swapped: "lt" },
  le: { code: 13, not: "gt", swapped: "ge" },
} as const;
export type Condition = keyof typeof CONDITIONS;
export const isSigned = (condition: Condition): boolean =>
  CONDITIONS[condition].code >= CONDITIONS.ge.code || condition === "vs" || condition === "vc";

/** A comparison. Like add64 and sub64 it uses [a, b], or [a low, b low, a high, b high]. */
export interface Test {
  readonly condition: Condition;
  uses: Operand[];
}

export type Binary = "add" | "sub" | "mul" | "and" | "or" | "xor" | "lsl" | "lsr" | "asr" | "ror";
export type Unary = "sxtb" | "sxth" | "uxtb" | "uxth" | "not" | "neg";
/** Where in the source, innermost first: more than one where a function was inlined. */
export type Site = readonly (SourceFrame & {
  /** The first frame of a call names the function that it calls. The compiler's own routines have the empty name. */
  readonly calls?: string;
})[];

export type Callee =
  | { readonly kind: "own"; readonly function: WasmFunction }
  | { readonly kind: "base"; readonly name: string }
  /** The address is the last of the uses. */
  | { readonly kind: "indirect"; readonly candidates: readonly WasmFunction[] };

export type Instruction = { defs: Register[]; uses: Operand[] } & (
  | { readonly op: Binary | Unary | "bic" | "move" | "add64" | "sub64" | "parameters" | "return" }
  /** Uses a base, an offset and, to store it, a value. */
  | {
      readonly op: "load" | "store";
      readonly bytes: number;
      readonly isSigned?: boolean;
      readonly mayBeMisaligned?: boolean;
    }
  /** An instruction that only one back end knows. It has no effect besides its results. */
  | { readonly op: "special"; readonly name: string }
  | { readonly op: "set"; readonly condition: Condition }
  | { readonly op: "check"; readonly condition: Condition; readonly kind: TrapKind; readonly site: Site }
  | { readonly op: "trap"; readonly kind: TrapKind; readonly site: Site }
  /** With `keepsRegisters`, its operands are in any registers, and it saves all others itself. */
  | {
      readonly op: "call";
      readonly callee: Callee;
      readonly site: Site;
      readonly keepsRegisters?: boolean;
      /** The registers that the callee writes, if they are known. */
      changed?: ReadonlySet<Register> | undefined;
    }
  | { readonly op: "jump"; targets: Block[] }
  /** To the first target if the condition holds. */
  | { readonly op: "branch"; readonly condition: Condition; targets: Block[] }
);

export interface Loop {
  /** The block before it, which ends in the only jump into it. */
  readonly preheader: Block;
  readonly depth: number;
  /** No call and no other loop is in it. */
  isTight: boolean;
}
export interface Block {
  instructions: Instruction[];
  loop: Loop | undefined;
  /** It seldom runs. Only tuned code knows this. */
  isRare?: boolean;
  /** Only the first block of a loop has this, so that a hang can name its line. */
  site?: Site;
}

export const MACHINE_REGISTERS = 32;
const MACHINE: readonly Register[] = Array.from({ length: MACHINE_REGISTERS }, (_, id) => ({
  id,
  max: WORD_MAX,
  definition: undefined,
}));
export const machine = (id: number): Register => MACHINE[id] as Register;
export const isMachine = ({ id }: Register): boolean => id < MACHINE.length;
export const isRegister = (operand: Operand | undefined): operand is Register => typeof operand === "object";
/** Any object can name a place in the code. */
export type Label = object;

export class Code {
  /** In the order that they have in flash. */
  blocks: Block[] = [];
  /** Registers that stand for the caller's stack, by the word of it. */
  readonly incoming = new Map<Register, number>();
  /** Words of the stack for arguments of its own calls. */
  outgoingWords = 0;
  /** Its module has asked for the passes of the folder `tuning`. */
  isTuned = false;
  /** Whether size matters more than speed (short/request.ts). */
  isShortened = false;
  #registers = MACHINE.length;

  register(max = WORD_MAX): Register {
    return { id: this.#registers++, max, definition: undefined };
  }
  instructions(): Instruction[] {
    // Every pass calls this, and flatMap() takes several times as long.
    const all: Instruction[] = [];
    for (const block of this.blocks) for (const one of block.instructions) all.push(one);
    return all;
  }
}

export const move = (to: Register, from: Operand): Instruction => ({ op: "move", defs: [to], uses: [from] });
export const jump = (to: Block): Instruction => ({ op: "jump", defs: [], uses: [], targets: [to] });

export function successors(block: Block): readonly Block[] {
  const last = block.instructions.at(-1);
  return last !== undefined && "targets" in last ? last.targets : [];
}

export function predecessors({ blocks }: Code): ReadonlyMap<Block, readonly Block[]> {
  const found = new Map<Block, Block[]>(blocks.map((block) => [block, []]));
  for (const block of blocks) for (const next of successors(block)) found.get(next)?.push(block);
  return found;
}

const EFFECTS = new Set(["store", "check", "trap", "call", "jump", "branch", "return", "parameters"]);
/** A load has none: its check is an instruction of its own. */
export const hasEffect = ({ op }: Instruction): boolean => EFFECTS.has(op);
export const isCommutative = (op: string): boolean =>
  ["add", "mul", "and", "or", "xor", "add64"].includes(op);
