/**
 * Pass 6: a function's instructions to halfwords, and to items for what depends on addresses (link.ts). A
 * check that passes costs a branch not taken; the call that traps lies out of the way:
 *
 *       push {r4, lr}
 *       cmp  r0, r9
 *       bhi  1f ────────╮
 *       …               │
 *       pop  {r4, pc}   │
 *   1:  bl   trap  ◄────╯    its return address tells the line
 */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { TrapKind } from "../../../../protocols/table.ts";
import {
  type Block,
  CONDITIONS,
  type Code,
  type Condition,
  type Instruction,
  isRegister,
  isSigned,
  type Label,
  type Operand,
  type Register,
  type Site,
} from "../ir.ts";
import type { Pinned } from "../select.ts";
import type { Frame } from "../target.ts";
import { log2 } from "../words.ts";
import * as thumb from "./instructions.ts";
import type { Item, TrapCall } from "./link.ts";
import type { TrapHandlers } from "./stubs.ts";

export interface Surroundings {
  readonly pinned: Pinned;
  readonly baseAddress: (name: string) => Label | number;
  readonly trapHandlers: TrapHandlers;
  /** Returns the routine that makes an access which is marked `mayBeMisaligned`. It may change ip. */
  readonly accessStub?: (access: IndexedAccess) => Label;
}
/** A load or store of `register`, at the place in the arena that the register `index` holds. */
export interface IndexedAccess {
  readonly op: "load" | "store";
  readonly bytes: number;
  readonly register: number;
  readonly index: number;
}
export interface StackCheck {
  /** The least that sp may be once registers are saved, or the code that puts this into r0. */
  readonly floor: number | readonly Item[];
  readonly site: Site;
}

/** No argument is passed in these. */
const SAVED_BY_CALLEE = [4, 5, 6, 7];

export function encode(code: Code, frame: Frame, around: Surroundings, check?: StackCheck): readonly Item[] {
  const encoder = new Encoder(frame, around);
  encoder.prologue(check);
  const blocks = code.blocks.filter((block, index) => index === 0 || trapOf(block) === undefined);
  for (const [index, block] of blocks.entries()) {
    encoder.items.push({ is: "label", label: block });
    for (const [at, one] of block.instructions.entries())
      encoder.add(one, blocks[index + 1], code.isTuned && leavesFlags(block.instructions[at - 1], one));
  }
  return encoder.items;
}

/** Whether an instruction has already set the flags that the branch after it tests. */
function leavesFlags(before: Instruction | undefined, one: Instruction): boolean {
  if (before === undefined || one.op !== "branch" || one.uses.length !== 2) return false;
  const [[result], [left, right], [x, y]] = [before.defs, before.uses, one.uses];
  if (isRegister(right) && right.id >= thumb.LOW_REGISTERS) return false;
  if (one.condition === "eq" || one.condition === "ne")
    return (
      y === 0 &&
      x === result &&
      ["add", "sub", "mul", "and", "or", "xor", "lsl", "lsr", "asr"].includes(before.op)
    );
  if ((one.condition !== "vs" && one.condition !== "vc") || y !== right || y === result) return false;
  return before.op === "add" ? x === result : before.op === "sub" && x === left && x !== result;
}

const trapOf = ({ instructions: [first] }: Block) => (first?.op === "trap" ? first : undefined);
const id = (operand: Operand | undefined): number => (operand as Register).id;

class Encoder {
  readonly items: Item[] = [];
  readonly #frame: Frame;
  readonly #around: Surroundings;
  /** By kind and line: those that wait for a place where nothing runs into them. */
  readonly #traps = new Map<string, TrapCall>();

  constructor(frame: Frame, around: Surroundings) {
    this.#frame = frame;
    this.#around = around;
  }

  prologue(check: StackCheck | undefined): void {
    const { bytes, saved, localBytes } = this.#frame;
    if (bytes > 0) this.items.push(thumb.pushWithLr(saved));
    if (check !== undefined) {
      // A register that was just saved is free. Otherwise r0 lends itself, and its argument waits in ip.
      const free =
        typeof check.floor === "number" ? SAVED_BY_CALLEE.find((one) => saved & (1 << one)) : undefined;
      if (free === undefined) this.#move(thumb.IP, 0);
      if (typeof check.floor === "number") this.#constant(free ?? 0, check.floor);
      else this.items.push(...check.floor);
      this.items.push(thumb.anyRegisters("cmp", thumb.SP, free ?? 0));
      if (free === undefined) this.#move(0, thumb.IP);
      this.#trapIf("lo", { kind: "stack", site: check.site }, bytes - localBytes);
    }
    this.#moveStack("sub");
  }

  add(one: Instruction, next: Block | undefined, hasFlags = false): void {
    const { items } = this;
    const [to, high] = one.defs.map(id) as [number, number];
    const [x, y, third, fourth] = one.uses as [Operand, Operand, Operand, Operand];
    switch (one.op) {
      case "parameters":
        return;
      case "special":
        throw new TardigradeError("INTERNAL", `A Cortex-M0+ has no instruction ${one.name}.`);
      case "move":
        return isRegister(x) ? this.#move(to, x.id) : this.#constant(to, x);
      case "add":
      case "sub":
        return this.#sum(one.op, to, id(x), y);
      case "add64":
      case "sub64":
        this.#sum(one.op === "add64" ? "add" : "sub", to, id(x), y);
        return this.#overwriting(one.op === "add64" ? "adc" : "sbc", high, id(third), id(fourth));
      case "lsl":
      case "lsr":
      case "asr":
        if (isRegister(y)) return this.#overwriting(one.op, to, id(x), y.id);
        return void items.push(thumb.shift(one.op, to, id(x), y));
      case "load":
      case "store": {
        const register = one.op === "load" ? to : id(third);
        const stub = one.mayBeMisaligned && this.#around.accessStub?.({ ...one, register, index: id(y) });
        if (stub) items.push({ is: "call", to: stub, site: [] });
        else if (isRegister(y)) items.push(thumb.accessIndexed(one.op, one.bytes, register, id(x), y.id));
        else if (id(x) === thumb.SP) items.push(thumb.accessStack(one.op, register, y));
        else items.push(thumb.accessAt(one.op, one.bytes, register, id(x), y));
        return;
      }
      case "set":
        this.#constant(to, 1);
        this.#compare(one);
        return this.#unless(one.condition, thumb.immediate("mov", to, 0));
      case "check":
        this.#compare(one);
        return this.#trapIf(one.condition, one);
      case "branch":
        if (!hasFlags) this.#compare(one);
        return this.#branch(one.condition, one.targets as [Block, Block], next);
      case "jump":
        return this.#jump(one.targets[0] as Block, next);
      case "call":
        return one.keepsRegisters ? this.#callKeepingRegisters(one) : this.#call(one);
      case "trap":
        items.push({
          is: "call",
          to: this.#around.trapHandlers.get(one.kind, this.#frame.bytes - 4),
          site: one.site,
        });
        return this.#gap();
      case "return":
        this.#moveStack("add");
        items.push(this.#frame.bytes > 0 ? thumb.popWithPc(this.#frame.saved) : thumb.bx(thumb.LR));
        return this.#gap();
      default:
        if (one.uses.length === 2) return this.#overwriting(one.op, to, id(x), id(y));
        items.push(thumb.twoRegisters(one.op, to, id(x)));
    }
  }

  #call({ callee, site, uses }: Instruction & { op: "call" }): void {
    if (callee.kind === "indirect") this.items.push({ is: "call-register", register: id(uses.at(-1)), site });
    else if (callee.kind === "own") this.items.push({ is: "call", to: callee.function, site });
    else this.items.push({ is: "call", to: this.#around.baseAddress(callee.name), site: [] });
  }

  #callKeepingRegisters(one: Instruction & { op: "call" }): void {
    const results = one.defs.map(id);
    const others = [0, 1, 2, 3, 4, 5, 6, 7].filter((register) => !results.includes(register));
    const count = others.filter((register) => register < 4).length;
    // C wants the stack at a multiple of eight.
    const saved = others.slice(0, count + (count % 2)).reduce((bits, register) => bits | (1 << register), 0);
    if (saved !== 0) this.items.push(thumb.push(saved));
    this.#moveAtOnce(
      new Map(one.uses.flatMap((use, to) => (isRegister(use) ? [[to, use.id] as const] : []))),
    );
    for (const [to, use] of one.uses.entries()) if (!isRegister(use)) this.#constant(to, use);
    this.#call(one);
    this.#moveAtOnce(new Map(results.map((to, from) => [to, from])));
    if (saved !== 0) this.items.push(thumb.pop(saved));
  }

  /** `sources` has the source of each register that is set. A cycle is broken through ip. */
  #moveAtOnce(sources: Map<number, number>): void {
    while (sources.size > 0) {
      const moves = [...sources];
      const ready = moves.find(([to, from]) => to === from || !moves.some(([, other]) => other === to));
      const [to, from] = ready ?? (moves[0] as [number, number]);
      this.#move(ready ? to : thumb.IP, from);
      if (ready) sources.delete(to);
      else sources.set(to, thumb.IP);
    }
  }

  #move(to: number, from: number): void {
    if (to !== from) this.items.push(thumb.anyRegisters("mov", to, from));
  }

  #constant(to: number, value: number): void {
    const pinned = this.#around.pinned.get(value);
    const zeros = log2(value & -value);
    const set = (byte: number, ...then: number[]) =>
      this.items.push(thumb.immediate("mov", to, byte), ...then);
    if (value <= 255) set(value);
    else if (pinned !== undefined) this.#move(to, pinned.id);
    else if (value >>> zeros <= 255) set(value >>> zeros, thumb.shift("lsl", to, to, zeros));
    else if (~value >>> 0 <= 255) set(~value, thumb.twoRegisters("not", to, to));
    else this.items.push({ is: "literal", register: to, value });
  }

  #sum(op: "add" | "sub", to: number, x: number, y: Operand): void {
    if (isRegister(y) && y.id < thumb.LOW_REGISTERS) this.items.push(thumb.sum(op, to, x, y.id));
    else if (!isRegister(y) && y <= 7) this.items.push(thumb.sumImmediate(op, to, x, y));
    else {
      this.#move(to, x);
      this.items.push(isRegister(y) ? thumb.anyRegisters("add", to, y.id) : thumb.immediate(op, to, y));
    }
  }

  /** The result shares the second operand's register only where the order does not matter. */
  #overwriting(op: thumb.TwoRegisters, to: number, x: number, y: number): void {
    if (to !== y) this.#move(to, x);
    this.items.push(thumb.twoRegisters(op, to, to === y ? x : y));
  }

  #compare({ condition, defs, uses }: Instruction & { condition: Condition }): void {
    const [x, y, xHigh, yHigh] = uses as [Register, Operand, Register, Operand];
    if (uses.length === 2) this.items.push(comparison(x, y));
    else if (isSigned(condition)) {
      this.items.push(comparison(x, y));
      this.#overwriting("sbc", id(defs.at(-1)), xHigh.id, id(yHigh));
    } else {
      this.items.push(comparison(xHigh, yHigh));
      this.#unless("ne", comparison(x, y));
    }
  }

  #unless(condition: Condition, halfword: number): void {
    const label = {};
    this.items.push({ is: "branch", condition, to: label }, halfword, { is: "label", label });
  }

  #branch(condition: Condition, [yes, no]: readonly [Block, Block], next: Block | undefined): void {
    const trap = trapOf(yes);
    if (trap !== undefined) this.#trapIf(condition, trap);
    else if (yes !== no) {
      if (yes === next || trapOf(no)) return this.#branch(CONDITIONS[condition].not, [no, yes], next);
      this.items.push({ is: "branch", condition, to: yes });
    }
    this.#jump(no, next);
  }

  #jump(to: Block, next: Block | undefined): void {
    if (to === next) return;
    const [first] = to.instructions;
    if (first?.op === "trap" || (first?.op === "return" && this.#frame.localBytes === 0))
      return this.add(first, next);
    this.items.push({ is: "branch", to });
    this.#gap();
  }

  #trapIf(
    condition: Condition,
    { kind, site }: { kind: TrapKind; site: Site },
    frameBytes = this.#frame.bytes,
  ): void {
    const key = JSON.stringify([kind, site]);
    const trap = this.#traps.get(key) ?? {
      is: "trap-call",
      to: this.#around.trapHandlers.get(kind, frameBytes - 4),
      site,
    };
    this.#traps.set(key, trap);
    this.items.push({ is: "trap-if", condition, trap });
  }

  #gap(): void {
    this.items.push(...this.#traps.values(), { is: "gap" });
    this.#traps.clear();
  }

  #moveStack(op: "add" | "sub"): void {
    for (let left = this.#frame.localBytes; left > 0; left -= thumb.STACK_STEP_BYTES_MAX)
      this.items.push(thumb.moveStack(op, Math.min(left, thumb.STACK_STEP_BYTES_MAX)));
  }
}

function comparison(x: Register, y: Operand): number {
  if (!isRegister(y)) return thumb.immediate("cmp", x.id, y);
  return (y.id < thumb.LOW_REGISTERS ? thumb.twoRegisters : thumb.anyRegisters)("cmp", x.id, y.id);
}
