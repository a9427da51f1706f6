/** Rewrites instructions into the forms that RV32IMC has. It has no flags, so a carry is a comparison. */
import {
  type Binary,
  CONDITIONS,
  type Code,
  type Condition,
  type Instruction,
  isRegister,
  isSigned,
  machine,
  type Operand,
  type Register,
  SIGN,
  WORD_MAX,
} from "../ir.ts";
import { isAligned } from "../relocatable/alignment.ts";
import type { Selection } from "../select.ts";
import { isLowMask } from "../words.ts";
import { arenaOf, fitsBits, ZERO } from "./instructions.ts";

const registerOf = (s: Selection, operand: Operand): Register =>
  operand === 0 ? machine(ZERO) : s.anyRegister(operand);
const immediateOf = (s: Selection, operand: Operand): Operand =>
  !isRegister(operand) && fitsBits(operand, 12) ? operand : registerOf(s, operand);

function compute(s: Selection, op: Binary, x: Operand, y: Operand, to = s.temporary()): Register {
  s.add({ op, defs: [to], uses: [x, y] });
  return to;
}

function isLess(s: Selection, name: "slt" | "sltu", x: Operand, y: Operand, to = s.temporary()): Register {
  s.emit({ op: "special", name, defs: [to], uses: [registerOf(s, x), immediateOf(s, y)] });
  return to;
}

export function selectRv32(one: Instruction, s: Selection): void {
  const [to, high] = one.defs as [Register, Register];
  const [x, y, xHigh, yHigh] = one.uses as [Operand, Operand, Operand, Operand];
  switch (one.op) {
    case "and":
      if (isRegister(y) || fitsBits(y, 12) || !isLowMask(y)) return withImmediate(one, s);
      return void compute(s, "lsr", compute(s, "lsl", x, Math.clz32(y)), Math.clz32(y), to);
    case "add":
    case "or":
    case "xor":
    case "lsl":
    case "lsr":
    case "asr":
    case "load":
    case "store":
      return withImmediate(one, s);
    case "sub":
      return isRegister(y) ? withRegisters(one, s) : void compute(s, "add", x, -y >>> 0, to);
    case "ror": {
      const back = isRegister(y) ? compute(s, "sub", 0, y) : -y & 31;
      return void compute(s, "or", compute(s, "lsr", x, y), compute(s, "lsl", x, back), to);
    }
    case "sxtb":
    case "sxth": {
      const count = one.op === "sxtb" ? 24 : 16;
      return void compute(s, "asr", compute(s, "lsl", x, count), count, to);
    }
    case "add64": {
      const carry = isLess(s, "sltu", compute(s, "add", x, y, to), y);
      return void compute(s, "add", carry, yHigh === 0 ? xHigh : compute(s, "add", xHigh, yHigh), high);
    }
    case "sub64": {
      const borrow = isLess(s, "sltu", x, y);
      compute(s, "sub", x, y, to);
      return void compute(s, "sub", yHigh === 0 ? xHigh : compute(s, "sub", xHigh, yHigh), borrow, high);
    }
    case "set":
      return one.uses.length === 2 ? selectSet(s, one.condition, x, y, to) : withRegisters(one, s);
    default:
      return withRegisters(one, s);
  }
}

function withRegisters(one: Instruction, s: Selection): void {
  s.emit({ ...one, uses: one.uses.map((use) => registerOf(s, use)) });
}

function withImmediate(one: Instruction, s: Selection): void {
  s.emit({ ...one, uses: one.uses.map((use, index) => (index === 1 ? immediateOf : registerOf)(s, use)) });
}

function selectSet(s: Selection, condition: Condition, x: Operand, y: Operand, to: Register): void {
  const name = isSigned(condition) ? "slt" : "sltu";
  if (condition === "eq" || condition === "ne") {
    const difference = y === 0 ? x : compute(s, "sub", x, y);
    if (condition === "eq") isLess(s, name, difference, 1, to);
    else isLess(s, name, 0, difference, to);
  } else if (condition === "lt" || condition === "lo") isLess(s, name, x, y, to);
  else if (condition === "ge" || condition === "hs") compute(s, "xor", isLess(s, name, x, y), 1, to);
  else if (["le", "ls"].includes(condition) && !isRegister(y) && y !== WORD_MAX && y !== SIGN - 1)
    isLess(s, name, x, y + 1, to);
  else selectSet(s, CONDITIONS[condition].swapped, y, x, to);
}

/** Marks the accesses that may be misaligned. The encoder sends them through a stub. */
export function markMisaligned(code: Code): void {
  for (const block of code.blocks)
    block.instructions = block.instructions.map((one) =>
      "bytes" in one && !isAligned(one, arenaOf(code)) ? { ...one, mayBeMisaligned: true } : one,
    );
}
