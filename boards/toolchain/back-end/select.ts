/**
 * Pass 4: leaves only instructions that the processor has. A constant stays in an instruction that has room
 * for it, and gets a register otherwise. Arguments and results move through registers and the stack.
 *
 *   v3 = mul v2, 1000     ──►    v9 = 1000;  v3 = mul v2, v9
 *   v4 = call f v3               r0 = v3;  call f;  v4 = r0
 */
import {
  type Block,
  type Code,
  type Instruction,
  isRegister,
  type Loop,
  machine,
  move,
  type Operand,
  type Register,
  successors,
} from "./ir.ts";

/** Setting a register up on entry takes as much flash as so many uses save. */
const PINNED_USES_MIN = 3;

/** What a back end contributes to this pass. */
export interface Selecting {
  readonly registers: RegisterSet;
  /** The stack that a call with `keepsRegisters` takes, if the back end has such calls. */
  readonly keptBytes?: number;
  /** Rewrites an instruction into forms that the processor has. Calls and moves never come here. */
  select(one: Instruction, selection: Selection): void;
}

export interface RegisterSet {
  /** The numbers of the registers that hold values, with the cheapest first. */
  readonly allocatable: readonly number[];
  /** They carry arguments and results. */
  readonly arguments: readonly Register[];
  /** A call may change these. */
  readonly clobbered: readonly Register[];
  readonly sp: Register;
  /** This register is pinned to the address of the globals, and every instruction can name it. */
  readonly globalsBase?: number;
  /** Some registers have shorter instructions, so the values that are used most should choose first. */
  readonly favoursBusyValues: boolean;
}

/** Constants that have a register of their own throughout the program. */
export type Pinned = ReadonlyMap<number, Register>;

/** Gives the registers to the constants that occur most often in `uses`. */
export function pinConstants(uses: readonly number[], registers: readonly number[]): Pinned {
  const counts = new Map<number, number>();
  for (const use of uses) counts.set(use, (counts.get(use) ?? 0) + 1);
  const most = [...counts].filter(([, count]) => count >= PINNED_USES_MIN).sort((a, b) => b[1] - a[1]);
  return new Map(
    most.slice(0, registers.length).map(([value], index) => [value, machine(registers[index] as number)]),
  );
}

export function select(code: Code, target: Selecting, pinned: Pinned): void {
  const hoisted = new Map<Loop, Map<number, Register>>();
  for (const block of code.blocks) {
    const { loop } = block;
    const constants = (loop && hoisted.get(loop)) ?? new Map<number, Register>();
    if (loop?.isTight) hoisted.set(loop, constants);
    const selection = new Selection(code, target, pinned, block, constants);
    for (const one of block.instructions.splice(0)) selection.add(one);
  }
}

/** Collects the rewritten instructions of one block. */
export class Selection {
  readonly #target: Selecting;
  readonly #code: Code;
  readonly #pinned: Pinned;
  readonly #block: Block;
  /** The block is rare, and the function goes on after it. */
  readonly #rejoins: boolean;
  /** Those that have a register: since the last call, or for the whole of a tight loop. */
  readonly #constants: Map<number, Register>;

  constructor(code: Code, target: Selecting, pinned: Pinned, block: Block, constants: Map<number, Register>) {
    this.#code = code;
    this.#target = target;
    this.#pinned = pinned;
    this.#block = block;
    this.#rejoins =
      block.isRare === true && successors(block).some(({ instructions }) => instructions[0]?.op !== "return");
    this.#constants = constants;
  }

  get isShortened(): boolean {
    return this.#code.isShortened;
  }

  add(one: Instruction): void {
    switch (one.op) {
      case "parameters":
        return this.#parameters(one);
      case "call":
        if (one.keepsRegisters || this.#keepsRegisters(one))
          return this.emit({ ...one, keepsRegisters: true });
        return this.#call(one, one.callee.kind === "indirect");
      case "return":
        return this.emit({ ...one, uses: this.#pass(one.uses) });
      case "move":
        return this.emit(one);
      default:
        return this.#target.select(one, this);
    }
  }

  temporary(): Register {
    return this.#code.register();
  }

  emit(one: Instruction): void {
    this.#block.instructions.push(one);
  }

  /** Emits the instruction with its constants in allocated registers. */
  withRegisters(one: Instruction, keepsSecond = false): void {
    this.emit({
      ...one,
      uses: one.uses.map((use, index) => (keepsSecond && index === 1 ? use : this.ownRegister(use))),
    });
  }

  /** Returns a register with the operand, which may be a pinned one. */
  anyRegister(operand: Operand): Register {
    return isRegister(operand) ? operand : (this.#pinned.get(operand) ?? this.ownRegister(operand));
  }

  /** Returns a register with the operand. A constant gets one that the allocator chooses. */
  ownRegister(operand: Operand): Register {
    if (isRegister(operand)) return operand;
    const pinned = this.#pinned.get(operand);
    if (pinned !== undefined && pinned.id === this.#target.registers.globalsBase) return pinned;
    const known = this.#constants.get(operand);
    if (known !== undefined) return known;
    const register = this.#code.register();
    const { loop } = this.#block;
    if (loop?.isTight) loop.preheader.instructions.splice(-1, 0, move(register, operand));
    else this.emit(move(register, operand));
    this.#constants.set(operand, register);
    return register;
  }

  /** A rare call should not drive the values of the usual way out of their registers. */
  #keepsRegisters({ callee, uses }: Instruction & { op: "call" }): boolean {
    const { keptBytes, registers } = this.#target;
    return (
      this.#rejoins &&
      !this.isShortened &&
      keptBytes !== undefined &&
      callee.kind !== "indirect" &&
      uses.length <= registers.arguments.length
    );
  }

  #parameters(one: Instruction): void {
    const passed = this.#target.registers.arguments;
    this.emit({ ...one, defs: [...passed] });
    for (const [index, parameter] of one.defs.entries()) {
      const from = passed[index] ?? this.#code.register();
      if (index >= passed.length) this.#code.incoming.set(from, index - passed.length);
      this.emit(move(parameter, from));
    }
  }

  #call(one: Instruction & { op: "call" }, isIndirect: boolean): void {
    const { arguments: passed, clobbered, sp } = this.#target.registers;
    const words = [...one.uses];
    const target = isIndirect ? words.splice(-1) : [];
    const stacked = words.splice(passed.length);
    this.#code.outgoingWords = Math.max(this.#code.outgoingWords, stacked.length);
    for (const [index, word] of stacked.entries())
      this.add({ op: "store", bytes: 4, defs: [], uses: [sp, 4 * index, word] });
    const results = passed.slice(0, one.defs.length);
    const defs = clobbered.filter((each) => (one.changed?.has(each) ?? true) || results.includes(each));
    this.emit({ ...one, defs, uses: [...this.#pass(words), ...target] });
    for (const [index, result] of one.defs.entries()) this.emit(move(result, passed[index] as Register));
    this.#constants.clear();
  }

  /**
   * The youngest word goes first, since it is likeliest to be in a result's register still; constants go
   * last.
   */
  #pass(words: readonly Operand[]): Register[] {
    const passed = this.#target.registers.arguments;
    const age = (word: Operand) => (isRegister(word) ? word.id : 0);
    for (const [index, word] of [...words.entries()].sort((a, b) => age(b[1]) - age(a[1])))
      this.emit(move(passed[index] as Register, word));
    return passed.slice(0, words.length);
  }
}
