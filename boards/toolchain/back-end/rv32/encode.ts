/** Encodes the instructions of one function for RV32IMC. */
import type { TrapKind } from "../../../../protocols/table.ts";
import {
  CONDITIONS,
  type Condition,
  isRegister,
  type Label,
  type Operand,
  type Register,
  type Site,
  type Test,
} from "../ir.ts";
import type { Encoder, Straight, Surroundings } from "../relocatable/back-end.ts";
import { CONTEXT } from "../relocatable/context.ts";
import type { Item } from "../relocatable/link.ts";
import type { Frame } from "../target.ts";
import * as rv from "./instructions.ts";
import { arenaOf, IMPORTS, RA, SP, T0, T1, T2, ZERO } from "./instructions.ts";
import { accessStub, keepingRegisters, restoreAndReturn, saveRegisters, trapCall } from "./stubs.ts";

/** How 64-bit values compare: by their high words if those differ, and otherwise by their low words. */
const HALVES = {
  lt: ["lt", "lo"],
  le: ["lt", "ls"],
  gt: ["gt", "hi"],
  ge: ["gt", "hs"],
  lo: ["lo", "lo"],
  ls: ["lo", "ls"],
  hi: ["hi", "hi"],
  hs: ["hi", "hs"],
} as const;

const id = (operand: Operand | undefined): number => (operand as Register).id;

function branch(condition: Condition, x: number, y: number, to: Label): Item {
  if (condition in rv.BRANCHES) return rv.branch(condition as keyof typeof rv.BRANCHES, x, y, to);
  return branch(CONDITIONS[condition].swapped, y, x, to);
}

export class Rv32Encoder implements Encoder {
  readonly #frame: Frame;
  readonly #around: Surroundings;
  readonly #saved: readonly number[];

  constructor(frame: Frame, around: Surroundings) {
    this.#frame = frame;
    this.#around = around;
    this.#saved = [...new Array(32).keys()].filter((register) => (frame.saved >> register) & 1);
  }

  get savesReturnAddress(): boolean {
    return this.#saved.includes(RA);
  }

  prologue(neededBytes: number, site: Site): Item[] {
    const save = this.#saveRegisters();
    if (neededBytes === 0) return save;
    const enough = {};
    return [
      ...rv.load(T0, arenaOf(this.#around), CONTEXT.stackLimit),
      ...rv.withImmediate("add", T0, T0, neededBytes),
      branch("hs", SP, T0, enough),
      trapCall(this.#around, "stack"),
      { site },
      { label: enough },
      ...save,
    ];
  }

  epilogue(): Item[] {
    return restoreAndReturn(this.#saved, this.#frame.bytes);
  }

  jump(to: Label): Item {
    return rv.jump(to);
  }

  trap(kind: TrapKind): Item {
    return trapCall(this.#around, kind, this.savesReturnAddress ? this.#frame.bytes - 4 : undefined);
  }

  branchIf({ condition, uses }: Test, to: Label): Item[] {
    const [x, y, xHigh, yHigh] = uses.map(id) as [number, number, number, number];
    if (uses.length === 2) return [branch(condition, x, y, to)];
    if (condition === "ne") return [branch("ne", x, y, to), branch("ne", xHigh, yHigh, to)];
    const label = {};
    const [high, low] =
      condition === "eq" ? ([undefined, "eq"] as const) : HALVES[condition as keyof typeof HALVES];
    const rest = [branch("ne", xHigh, yHigh, label), branch(low, x, y, to), { label }];
    // Nothing is below zero, and whatever is not above zero equals it.
    const [lesser, greater] = high === "lo" ? [xHigh, yHigh] : high === "hi" ? [yHigh, xHigh] : [];
    if (high === undefined || greater === ZERO) return rest;
    return lesser === ZERO
      ? [branch("ne", xHigh, yHigh, to), ...rest.slice(1)]
      : [branch(high, xHigh, yHigh, to), ...rest];
  }

  straight(one: Straight): Item[] {
    const [to] = one.defs.map(id) as [number];
    const [x, y] = one.uses as [Operand, Operand];
    switch (one.op) {
      case "move":
        return isRegister(x) ? rv.move(to, x.id) : this.#constant(to, x);
      case "load":
      case "store":
        return this.#access(one, one.op === "load" ? to : id(one.uses[2]), id(x), y as number);
      case "set": {
        const label = {};
        return [...rv.constant(to, 1), ...this.branchIf(one, label), ...rv.constant(to, 0), { label }];
      }
      case "call":
        return this.#call(one);
      default: {
        const op = (one.op === "special" ? one.name : one.op) as rv.Operation;
        return isRegister(y) ? rv.withRegister(op, to, id(x), y.id) : rv.withImmediate(op, to, id(x), y);
      }
    }
  }

  tailCall({ callee, uses }: Straight & { op: "call" }): Item[] {
    if (callee.kind === "base")
      return [...rv.load(T1, IMPORTS, this.#around.importOffset(callee.name)), rv.jumpTo(T1)];
    return [callee.kind === "own" ? rv.jump(callee.function) : rv.jumpTo(id(uses.at(-1)))];
  }

  #saveRegisters(): Item[] {
    const save = saveRegisters(this.#saved, this.#frame.bytes);
    // The call of a stub takes two halfwords.
    if (!this.#around.isShortened || save.length <= 2) return save;
    return [
      rv.jump(
        this.#around.stub(`save ${save}`, () => [...save, rv.jumpTo(T0)]),
        T0,
      ),
    ];
  }

  /** The limits of checks lie close together, so most are one addition away from a pinned one. */
  #constant(to: number, value: number): number[] {
    const sums = [...this.#around.pinned]
      .filter(([pinned]) => rv.fitsBits(value - pinned, 12))
      .map(([pinned, register]) => rv.withImmediate("add", to, register.id, value - pinned));
    return [...sums, rv.constant(to, value)].reduce((a, b) => (b.length < a.length ? b : a));
  }

  #access(one: Straight & { op: "load" | "store" }, register: number, base: number, offset: number): Item[] {
    const { op, bytes, isSigned } = one;
    if (!one.mayBeMisaligned)
      return op === "load"
        ? rv.load(register, base, offset, bytes, isSigned)
        : rv.store(register, base, offset, bytes);
    const call = [
      ...rv.withImmediate("add", T1, base, offset),
      rv.jump(accessStub(this.#around, op, bytes, isSigned), T0),
    ];
    return op === "load" ? [...call, ...rv.move(register, T2)] : [...rv.move(T2, register), ...call];
  }

  #call(one: Straight & { op: "call" }): Item[] {
    const { callee, site, uses } = one;
    if (one.keepsRegisters)
      return keepingRegisters(this.#around, this.#call({ ...one, keepsRegisters: false }));
    if (callee.kind === "base")
      return [...rv.load(T1, IMPORTS, this.#around.importOffset(callee.name)), rv.callThrough(T1)];
    return [callee.kind === "own" ? rv.jump(callee.function, RA) : rv.callThrough(id(uses.at(-1))), { site }];
  }
}
