/**
 * The Cortex-M0+, with code and memory at fixed addresses. Alignment is not checked, because the base
 * completes an access that faults (firmware/ports/bare/cortex-m0plus/unaligned.h).
 */

import type { Builder, Region } from "../builder.ts";
import {
  type Code,
  type Instruction,
  isCommutative,
  isMachine,
  isRegister,
  machine,
  type Operand,
  type Pair,
  type Register,
} from "../ir.ts";
import type { Constraints, Frame, Target } from "../target.ts";
import { binary } from "../words.ts";
import { LOW_REGISTERS, REACH_BYTES, SP } from "./instructions.ts";
import { GLOBALS, selectThumb } from "./select.ts";

const ARGUMENTS = [0, 1, 2, 3].map(machine);
/** A function of no more instructions needs no `bl` to jump within itself. */
const LEAF_INSTRUCTIONS_MAX = 60;
/** An instruction holds an offset of less than so many times its width. */
export const OFFSET_STEPS = 32;

export const THUMB: Target = {
  registers: {
    allocatable: [0, 1, 2, 3, 4, 5, 6, 7],
    arguments: ARGUMENTS,
    clobbered: ARGUMENTS,
    sp: machine(SP),
    favoursBusyValues: false,
  },
  origin: () => 0,
  places,
  builtins: new Map(),
  hasSlowDoubles: true,
  testsOverflow: true,
  keptBytes: 16,
  branchReach: 112,
  // See the Procedure Call Standard for the Arm Architecture, 6.5.
  alignsPairsFrom: 0,
  select: selectThumb,
  constrain,
  frameOf,
  frameBytesMax: REACH_BYTES,
  // A function pushes r3 to r7 and lr at most.
  pushedBytesMax: 24,
};

export const SHORT_THUMB: Target = {
  ...THUMB,
  registers: { ...THUMB.registers, allocatable: [0, 1, 2, 3, 4, 5, 6], globalsBase: GLOBALS },
};

function places(
  b: Builder,
  arena: Region,
  { bytes, offset }: { bytes: number; offset: number },
  address: Operand,
): Pair[] {
  const width = Math.min(bytes, 4);
  const halves = bytes === 8 ? [0, 4] : [0];
  const start = (arena.address + offset) >>> 0;
  if (!isRegister(address))
    return halves.map((half) => {
      // Neighbours share a base.
      const at = start + address + half;
      const near = at & ((OFFSET_STEPS - 1) * width);
      return [(at - near) >>> 0, near];
    });
  const isNear = offset % width === 0 && offset + bytes <= OFFSET_STEPS * width;
  const isField = isNear && (offset > 0 || start === 0 || b.computed("add", [address, start]) !== undefined);
  if (!isField && bytes <= 4) return [[start, address]];
  const base = binary(b, "add", address, isField ? arena.address : start);
  return halves.map((half) => [base, (isField ? offset : 0) + half]);
}

const isHigh = (register: Register): boolean => isMachine(register) && register.id >= LOW_REGISTERS;

/** encode.ts relies on this: a result that is written before an operand is read is kept apart from it. */
function constrain(one: Instruction, { pair, separate }: Constraints): void {
  const { defs, uses } = one;
  const overwrites = (def: Register | undefined, first: number) => {
    pair(def, uses[first]);
    (isCommutative(one.op) ? pair : separate)(def, uses[first + 1]);
  };
  const [def] = defs;
  const second = one.uses[1];
  switch (one.op) {
    case "add":
    case "sub":
      if (isRegister(second) ? isHigh(second) : (second as number) > 7) pair(def, uses[0]);
      return;
    case "mul":
    case "and":
    case "or":
    case "xor":
    case "bic":
    case "lsl":
    case "lsr":
    case "asr":
    case "ror":
      if (isRegister(second)) overwrites(def, 0);
      return;
    case "add64":
    case "sub64":
      separate(def, uses[2]);
      separate(def, uses[3]);
      return overwrites(defs[1], 2);
    case "set":
      for (const use of uses) separate(def, use);
      return overwrites(defs[1], 2);
    case "check":
    case "branch":
      return overwrites(def, 2);
    default:
      return;
  }
}

function frameOf(code: Code, localWords: number): Frame {
  const all = code.instructions();
  const saved = new Set(
    all.flatMap(({ defs }) => defs).filter((def) => isMachine(def) && !ARGUMENTS.includes(def)),
  );
  const isLeaf =
    all.length <= LEAF_INSTRUCTIONS_MAX && !all.some((one) => "site" in one || "mayBeMisaligned" in one);
  if (isLeaf && saved.size + localWords === 0) return { saved: 0, localBytes: 0, bytes: 0 };
  // C wants the stack at a multiple of eight. Pushing r3, which holds no result, takes no instruction.
  const padding = all.some(({ op }) => op === "call") ? (saved.size + 1 + localWords) % 2 : 0;
  if (padding > 0 && localWords === 0) saved.add(machine(3));
  const localBytes = localWords === 0 ? 0 : 4 * (localWords + padding);
  return {
    saved: [...saved].reduce((bits, { id }) => bits | (1 << id), 0),
    localBytes,
    bytes: localBytes + 4 * (saved.size + 1),
  };
}
