/**
 * Pass 4: leaves only what Thumb-1 can say. A constant stays in an instruction that has room for it, and gets
 * a register otherwise; arguments and results move through r0 to r3 and the stack.
 *
 *   v2 = and v1, 255             v2 = uxtb v1
 *   v3 = mul v2, 1000     ──►    v9 = 1000;  v3 = mul v2, v9
 *   v4 = call f v3               r0 = v3;  call f;  v4 = r0
 *
 * r8 to r11 can only be moved, added and compared. That is just what the arena's address and limits need, so
 * they hold the four large constants that the program uses most.
 */
import {
  ARGUMENTS,
  type Block,
  type Code,
  type Instruction,
  isRegister,
  isSigned,
  LOW_REGISTERS,
  type Loop,
  machine,
  move,
  type Operand,
  type Pair,
  type Register,
  SP,
  WORD_MAX,
} from "./ir.ts";
import { isLowMask } from "./words.ts";

const PINNED_COUNT = 4;
/** Setting a register up on entry takes as much flash as so many uses save. */
const PINNED_USES_MIN = 3;
const IMMEDIATE_MAX = 255;
const SHORT_IMMEDIATE_MAX = 7;

export type Pinned = ReadonlyMap<number, Register>;

export function pinConstants(codes: readonly Code[]): Pinned {
  const counts = new Map<number, number>();
  for (const { uses, op } of codes.flatMap((code) => code.instructions()))
    for (const use of uses)
      if (!isRegister(use) && op !== "and" && Math.abs(use | 0) > IMMEDIATE_MAX)
        counts.set(use, (counts.get(use) ?? 0) + 1);
  const most = [...counts].filter(([, count]) => count >= PINNED_USES_MIN).sort((a, b) => b[1] - a[1]);
  return new Map(
    most.slice(0, PINNED_COUNT).map(([value], index) => [value, machine(LOW_REGISTERS + index)]),
  );
}

export function select(code: Code, pinned: Pinned): void {
  const hoisted = new Map<Loop, Map<number, Register>>();
  for (const block of code.blocks) {
    const { loop } = block;
    const constants = (loop && hoisted.get(loop)) ?? new Map<number, Register>();
    if (loop?.isTight) hoisted.set(loop, constants);
    const selection = new Selection(code, pinned, block, constants);
    for (const one of block.instructions.splice(0)) selection.add(one);
  }
}

class Selection {
  readonly #code: Code;
  readonly #pinned: Pinned;
  readonly #block: Block;
  /** Those that have a register: since the last call, or for the whole of a tight loop. */
  readonly #constants: Map<number, Register>;

  constructor(code: Code, pinned: Pinned, block: Block, constants: Map<number, Register>) {
    this.#code = code;
    this.#pinned = pinned;
    this.#block = block;
    this.#constants = constants;
  }

  add(one: Instruction): void {
    const { defs, uses } = one;
    const [x, y] = uses as unknown as Pair;
    switch (one.op) {
      case "parameters":
        return this.#parameters(one);
      case "call":
        return this.#call(one, one.callee.kind === "indirect");
      case "return":
        return this.#emit({ ...one, uses: this.#pass(uses) });
      case "move":
        return this.#emit(one);
      case "set":
      case "check":
      case "branch":
        if (uses.length === 4 && isSigned(one.condition))
          return this.#withRegisters(
            { ...one, defs: [...defs, this.#code.register()] },
            fits(y, IMMEDIATE_MAX),
          );
        return this.#emit({
          ...one,
          uses: uses.map((use, index) =>
            index % 2 === 0
              ? this.#lowRegister(use)
              : fits(use, IMMEDIATE_MAX)
                ? use
                : this.#anyRegister(use),
          ),
        });
      case "add":
        if (!isRegister(y) && fits(-y >>> 0, IMMEDIATE_MAX))
          return this.#emit({ op: "sub", defs, uses: [x, -y >>> 0] });
        return this.#emit({ ...one, uses: [x, fits(y, IMMEDIATE_MAX) ? y : this.#anyRegister(y)] });
      case "sub":
        return this.#withRegisters(x === 0 ? { op: "neg", defs, uses: [y] } : one);
      case "xor":
        return this.#withRegisters(y === WORD_MAX ? { op: "not", defs, uses: [x] } : one);
      case "and":
        return isRegister(y) ? this.#emit(one) : this.#mask(one, x, y);
      case "add64":
      case "sub64":
        return this.#withRegisters(one, fits(y, SHORT_IMMEDIATE_MAX));
      case "lsl":
      case "lsr":
      case "asr":
      case "load":
      case "store":
        return this.#withRegisters(one, true);
      default:
        return this.#withRegisters(one);
    }
  }

  #emit(one: Instruction): void {
    this.#block.instructions.push(one);
  }

  #withRegisters(one: Instruction, keepsSecond = false): void {
    this.#emit({
      ...one,
      uses: one.uses.map((use, index) => (keepsSecond && index === 1 ? use : this.#lowRegister(use))),
    });
  }

  #anyRegister(operand: Operand): Register {
    return isRegister(operand) ? operand : (this.#pinned.get(operand) ?? this.#lowRegister(operand));
  }

  #lowRegister(operand: Operand): Register {
    if (isRegister(operand)) return operand;
    const known = this.#constants.get(operand);
    if (known !== undefined) return known;
    const register = this.#code.register();
    const { loop } = this.#block;
    if (loop?.isTight) loop.preheader.instructions.splice(-1, 0, move(register, operand));
    else this.#emit(move(register, operand));
    this.#constants.set(operand, register);
    return register;
  }

  #mask(one: Instruction, x: Operand, mask: number): void {
    const { defs } = one;
    const cleared = ~mask >>> 0;
    if (mask === 0xff || mask === 0xffff)
      return this.#emit({ op: mask === 0xff ? "uxtb" : "uxth", defs, uses: [x] });
    if (isLowMask(mask) || isLowMask(cleared)) {
      const [out, back, count] = isLowMask(mask)
        ? (["lsl", "lsr", Math.clz32(mask)] as const)
        : (["lsr", "lsl", 32 - Math.clz32(cleared)] as const);
      const shifted = this.#code.register();
      this.#emit({ op: out, defs: [shifted], uses: [x, count] });
      return this.#emit({ op: back, defs, uses: [shifted, count] });
    }
    this.#withRegisters(cleared <= IMMEDIATE_MAX ? { op: "bic", defs, uses: [x, cleared] } : one);
  }

  #parameters(one: Instruction): void {
    this.#emit({ ...one, defs: [...ARGUMENTS] });
    for (const [index, parameter] of one.defs.entries()) {
      const from = ARGUMENTS[index] ?? this.#code.register();
      if (index >= ARGUMENTS.length) this.#code.incoming.set(from, index - ARGUMENTS.length);
      this.#emit(move(parameter, from));
    }
  }

  #call(one: Instruction, isIndirect: boolean): void {
    const words = [...one.uses];
    const target = isIndirect ? words.splice(-1) : [];
    const stacked = words.splice(ARGUMENTS.length);
    this.#code.outgoingWords = Math.max(this.#code.outgoingWords, stacked.length);
    for (const [index, word] of stacked.entries())
      this.add({ op: "store", bytes: 4, defs: [], uses: [SP, 4 * index, word] });
    this.#emit({ ...one, defs: [...ARGUMENTS], uses: [...this.#pass(words), ...target] });
    for (const [index, result] of one.defs.entries()) this.#emit(move(result, machine(index)));
    this.#constants.clear();
  }

  /** The youngest word goes first, since it is likeliest to be in r0 or r1 still; constants go last. */
  #pass(words: readonly Operand[]): Register[] {
    const age = (word: Operand) => (isRegister(word) ? word.id : 0);
    for (const [index, word] of [...words.entries()].sort((a, b) => age(b[1]) - age(a[1])))
      this.#emit(move(machine(index), word));
    return ARGUMENTS.slice(0, words.length);
  }
}

const fits = (operand: Operand, max: number): boolean => !isRegister(operand) && operand <= max;
