/** Encodes the instructions of one function for Thumb-2. The allocator leaves ip to this file. */
import { TRAP_KINDS, type TrapKind } from "../../../../protocols/table.ts";
import {
  isRegister,
  isSigned,
  type Label,
  type Operand,
  type Register,
  type Site,
  type Test,
} from "../ir.ts";
import type { Encoder, Straight, Subroutines, Surroundings } from "../relocatable/back-end.ts";
import { CONTEXT } from "../relocatable/context.ts";
import type { Item } from "../relocatable/link.ts";
import type { Frame } from "../target.ts";
import { accessIndexed, blx, bx, IP, LOW_REGISTERS, LR, pop, push, SP } from "../thumb/instructions.ts";
import * as arm from "./instructions.ts";

/** The entry changes r10 and r11. It saves r9 too, which keeps the stack at a multiple of eight. */
const SAVED_AT_ENTRY = 0b1110_0000_0000;
const SAVED_AT_SHORT_ENTRY = 0b1100_1000_0000;

/** A call may change r0 to r3. */
const CLOBBERED = 0b1111;

const arenaOf = ({ isShortened }: Surroundings): number => (isShortened ? arm.SHORT_ARENA : arm.ARENA);
const id = (operand: Operand | undefined): number => (operand as Register).id;

/** After a trap, the host's longjmp restores the registers that this has saved. */
export function entry(around: Surroundings): Item[] {
  const { pinned, isShortened } = around;
  const saved = isShortened ? SAVED_AT_SHORT_ENTRY : SAVED_AT_ENTRY;
  return [
    ...arm.pushWithLr(saved),
    ...arm.move(arenaOf(around), 2),
    ...(isShortened ? arm.accessAt(arm.LOAD_WORD, arm.SHORT_IMPORTS, 2, CONTEXT.imports) : []),
    ...[...pinned].flatMap(([value, register]) => arm.constant(register.id, value)),
    blx(3),
    ...arm.popWithPc(saved),
  ];
}

export const SUBROUTINES: Subroutines = {
  nearBytes: 230,
  returnFromCall: bx(LR),
  call: arm.call,
  jump: arm.jump,
  outOfBounds: (around) => [
    // The host expects a stack at a multiple of eight.
    ...arm.move(0, SP),
    ...arm.withImmediate("bic", 0, 0, 7),
    ...arm.move(SP, 0),
    ...arm.constant(0, TRAP_KINDS.indexOf("memory")),
    ...arm.accessAt(arm.LOAD_WORD, 1, arm.SHORT_ARENA, CONTEXT.code),
    ...arm.move(2, 1),
    arm.jump(importStub(around, "app_trap")),
  ],
};

function importStub(around: Surroundings, name: string): Label {
  if (around.isShortened)
    return around.stub(name, () =>
      arm.accessAt(arm.LOAD_WORD, arm.PC, arm.SHORT_IMPORTS, around.importOffset(name)),
    );
  return around.stub(name, () => [
    ...arm.accessAt(arm.LOAD_WORD, IP, arm.ARENA, CONTEXT.imports),
    ...arm.accessAt(arm.LOAD_WORD, arm.PC, IP, around.importOffset(name)),
  ]);
}

export class Thumb2Encoder implements Encoder {
  readonly #frame: Frame;
  readonly #around: Surroundings;

  constructor(frame: Frame, around: Surroundings) {
    this.#frame = frame;
    this.#around = around;
  }

  get savesReturnAddress(): boolean {
    return this.#frame.bytes > 0;
  }

  prologue(neededBytes: number, site: Site): Item[] {
    const { bytes, saved, localBytes } = this.#frame;
    if (bytes === 0) return [];
    const check = neededBytes === 0 ? [] : this.#checkStack(neededBytes, bytes - localBytes, site);
    return [...arm.pushWithLr(saved), ...check, ...this.#moveStack("sub")];
  }

  epilogue(): Item[] {
    return this.#frame.bytes === 0
      ? [bx(LR)]
      : [...this.#moveStack("add"), ...arm.popWithPc(this.#frame.saved)];
  }

  jump(to: Label): Item {
    return arm.jump(to);
  }

  /** The function's own return address is the highest word of the `pushedBytes` above sp. */
  trap(kind: TrapKind, pushedBytes = this.#frame.bytes): Item {
    const stub = this.#around.stub(`${kind} ${pushedBytes}`, () => [
      ...arm.constant(0, TRAP_KINDS.indexOf(kind)),
      ...arm.move(1, LR),
      ...arm.accessAt(arm.LOAD_WORD, 2, SP, pushedBytes - 4),
      ...(pushedBytes % 8 === 0 ? [] : arm.withImmediate("sub", SP, SP, 4)),
      arm.jump(importStub(this.#around, "app_trap")),
    ]);
    return arm.call(stub);
  }

  branchIf(test: Test, to: Label): Item[] {
    const { condition, uses } = test;
    const isWithZero = uses.length === 2 && uses[1] === 0 && id(uses[0]) < LOW_REGISTERS;
    if (isWithZero && (condition === "eq" || condition === "ne"))
      return [arm.branchOnZero(condition, id(uses[0]), to)];
    return [...this.#compare(test), arm.branchIf(condition, to)];
  }

  straight(one: Straight): Item[] {
    const [to, high] = one.defs.map(id) as [number, number];
    const [x, y, third, fourth] = one.uses as [Operand, Operand, Operand, Operand];
    const shorter = this.#around.isShortened ? shorterForm(one) : undefined;
    if (shorter !== undefined) return shorter;
    switch (one.op) {
      case "move": {
        const from = this.#pinnedOr(x);
        return isRegister(from) ? arm.move(to, from.id) : arm.constant(to, from);
      }
      case "load":
      case "store": {
        const register = one.op === "load" ? to : id(third);
        return isRegister(y)
          ? arm.accessIndexed(one, register, id(x), y.id)
          : arm.accessAt(one, register, id(x), y | 0);
      }
      case "lsl":
      case "lsr":
      case "asr":
      case "ror":
        return isRegister(y)
          ? arm.shiftByRegister(one.op, to, id(x), y.id)
          : arm.shiftByConstant(one.op, to, id(x), y);
      case "sxtb":
      case "sxth":
        return arm.extend("s", to, id(x), one.op === "sxtb" ? 8 : 16);
      case "add64":
        return [...operate("add", to, x, y, true), ...operate("adc", high, third, fourth)];
      case "sub64":
        return [...operate("sub", to, x, y, true), ...operate("sbc", high, third, fourth)];
      case "set":
        return (
          comparedWithZero(to, one) ?? [
            ...this.#compare(one),
            arm.eitherOr(one.condition),
            ...arm.constant(to, 1),
            ...arm.constant(to, 0),
          ]
        );
      case "call":
        // Only a call without arguments and results keeps the registers.
        return one.keepsRegisters ? [push(CLOBBERED), ...this.#call(one), pop(CLOBBERED)] : this.#call(one);
      default:
        return byName(one.op === "special" ? one.name : one.op, one);
    }
  }

  tailCall({ callee, uses }: Straight & { op: "call" }): Item[] {
    if (callee.kind === "base") return [arm.jump(importStub(this.#around, callee.name))];
    return [callee.kind === "own" ? arm.jump(callee.function) : bx(id(uses.at(-1)))];
  }

  #pinnedOr(operand: Operand): Operand {
    return isRegister(operand) ? operand : (this.#around.pinned.get(operand) ?? operand);
  }

  #compare({ condition, uses }: Test): number[] {
    const [x, y, xHigh, yHigh] = uses.map((use) => this.#pinnedOr(use)) as [
      Operand,
      Operand,
      Operand,
      Operand,
    ];
    if (uses.length === 2) return compareWords(x, y);
    // A signed comparison of 64 bits is always "less" or "not less" (words.ts).
    if (isSigned(condition)) return [...compareWords(x, y), ...operate("sbc", IP, xHigh, yHigh, true)];
    return [...compareWords(xHigh, yHigh), arm.onlyIf("eq"), ...compareWords(x, y)];
  }

  #call({ callee, site, uses }: Straight & { op: "call" }): Item[] {
    if (callee.kind === "base") return [arm.call(importStub(this.#around, callee.name))];
    return [callee.kind === "own" ? arm.call(callee.function) : blx(id(uses.at(-1))), { site }];
  }

  #checkStack(neededBytes: number, pushedBytes: number, site: Site): Item[] {
    const enough = {};
    return [
      ...arm.accessAt(arm.LOAD_WORD, IP, arenaOf(this.#around), CONTEXT.stackLimit),
      ...arm.withImmediate("add", IP, IP, neededBytes - pushedBytes),
      ...arm.compareRegisters(SP, IP),
      arm.branchIf("hs", enough),
      this.trap("stack", pushedBytes),
      { site },
      { label: enough },
    ];
  }

  #moveStack(op: "add" | "sub"): number[] {
    return this.#frame.localBytes === 0 ? [] : arm.withImmediate(op, SP, SP, this.#frame.localBytes);
  }
}

/** Returns an encoding that only short code uses, if the instruction has one. */
function shorterForm(one: Straight): number[] | undefined {
  const [to] = one.defs.map(id) as [number];
  const [x, y, stored] = one.uses as [Operand, Operand, Operand];
  if ((one.op === "load" || one.op === "store") && isRegister(y) && !one.isSigned) {
    const register = one.op === "load" ? to : id(stored);
    if (arm.areLow(register, id(x), y.id)) return [accessIndexed(one.op, one.bytes, register, id(x), y.id)];
  }
  if (one.op !== "move" || isRegister(x) || !arm.areLow(to) || (x & 0xff00) !== 0) return undefined;
  const whole = arm.constant(to, x);
  // A lower half of one byte needs no movw before the movt.
  return whole.length === 4 ? [...arm.constant(to, x & 0xff), ...whole.slice(2)] : undefined;
}

/** Returns code that sets `to` to 1 or 0 in fewer than the usual four instructions, if there is any. */
function comparedWithZero(to: number, { condition, uses }: Test): number[] | undefined {
  if (uses.length !== 2 || uses[1] !== 0) return undefined;
  const x = id(uses[0]);
  if (condition === "lt") return arm.shiftByConstant("lsr", to, x, 31);
  // Only zero has 32 leading zeros.
  if (condition === "eq")
    return [...arm.threeRegisters("clz", to, [x]), ...arm.shiftByConstant("lsr", to, to, 5)];
  if (condition !== "ne") return undefined;
  return [...arm.withImmediate("sub", to, x, 0, true), arm.onlyIf("ne"), ...arm.constant(to, 1)];
}

const compareWords = (x: Operand, y: Operand): number[] =>
  isRegister(y) ? arm.compareRegisters(id(x), y.id) : arm.compareConstant(id(x), y);

const operate = (op: arm.Operation, to: number, x: Operand, y: Operand, setsFlags = false): number[] =>
  isRegister(y)
    ? arm.withRegister(op, to, id(x), y.id, setsFlags)
    : arm.withImmediate(op, to, id(x), y, setsFlags);

function byName(name: string, { defs, uses }: Straight): number[] {
  const [to, high] = defs.map(id) as [number, number];
  const [x, y, ...shift] = uses as [Operand, Operand, number, number];
  if (name in arm.FLOATING) return arm.floating(name as keyof typeof arm.FLOATING, to, uses.map(id));
  if (name in arm.THREE_REGISTERS)
    return arm.threeRegisters(name as keyof typeof arm.THREE_REGISTERS, to, uses.map(id));
  if (name === "umull") return arm.multiplyLong(to, high, id(x), id(y));
  if (name === "ubfx") return arm.extend("u", to, id(x), y as number);
  const op = name as arm.Operation;
  return uses.length === 2 ? operate(op, to, x, y) : arm.withShifted(op, to, id(x), id(y), shift);
}
