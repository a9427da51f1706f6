/**
 * Values that got no register live at a home: a word of the stack, or the constant that they are. It goes in
 * two steps, so that uses near each other share one load while there is room:
 *
 *   whole              pieces, up to a call or join     single uses
 *   v1 = add …         p1 = add …;  home = p1           t1 = add …;  home = t1
 *   call               call                             call
 *   use v1             p2 = home;  use p2               t2 = home;  use t2
 *   use v1             use p2                           t3 = home;  use t3
 */
import type { Vertex } from "./interference.ts";
import {
  type Block,
  type Code,
  type Instruction,
  isRegister,
  move,
  type Operand,
  predecessors,
  type Register,
} from "./ir.ts";

/** Above any count of uses: spilling what lives across no instruction frees nothing. */
const USELESS = 1e20;

export class Spiller {
  /** Registers that stand for words of the stack. Only moves touch them. */
  readonly onStack: Set<Operand>;
  readonly #code: Code;
  readonly #homes = new Map<Operand, Operand>();
  readonly #pieces = new Set<Register>();
  readonly #singles = new Set<Register>();

  constructor(code: Code) {
    this.#code = code;
    this.onStack = new Set(code.incoming.keys());
    const written = new Set<Register>();
    for (const { op, defs, uses } of code.instructions())
      for (const def of defs) {
        const from = uses[0] as Operand;
        if (!written.has(def) && op === "move" && this.#isHome(from)) this.#homes.set(def, from);
        else this.#homes.delete(def);
        written.add(def);
      }
  }

  /** Loads and stores that a spill would add, for the room that it would make. */
  cost({ register, reads, writes, span, neighbours }: Vertex): number {
    if (this.#singles.has(register)) return 2 * USELESS;
    if (span === 0) return USELESS;
    const home = this.#homes.get(register);
    const added = home === undefined ? reads + writes : (reads - writes + 0.1) * (isRegister(home) ? 1 : 0.6);
    return added / (neighbours.size + 1);
  }

  spill(registers: readonly Register[]): void {
    for (const register of registers) {
      if (this.#homes.has(register)) continue;
      const home = this.#code.register();
      this.#homes.set(register, home);
      this.onStack.add(home);
    }
    const spilled = new Set<Operand>(registers);
    const before = predecessors(this.#code);
    const atEnd = new Map<Block | undefined, Map<Operand, Register>>();
    for (const block of this.#code.blocks) {
      const [only, other] = before.get(block) ?? [];
      const loaded = new Map(other === undefined ? atEnd.get(only) : []);
      for (const one of block.instructions.splice(0)) {
        if (one.uses.some((use) => spilled.has(use)) || one.defs.some((def) => spilled.has(def)))
          block.instructions.push(...this.#rewrite(one, spilled, loaded));
        else block.instructions.push(one);
        if (one.op === "call") loaded.clear();
      }
      atEnd.set(block, loaded);
    }
  }

  #isHome(operand: Operand): boolean {
    return !isRegister(operand) || this.onStack.has(operand);
  }

  #rewrite(one: Instruction, spilled: ReadonlySet<Operand>, loaded: Map<Operand, Register>): Instruction[] {
    const homeOf = (operand: Operand) =>
      spilled.has(operand) ? (this.#homes.get(operand) as Operand) : operand;
    const [def] = one.defs as [Register];
    if (one.op === "move" && homeOf(def) === homeOf(one.uses[0] as Operand)) return [];
    const loads: Instruction[] = [];
    const stores: Instruction[] = [];
    one.uses = one.uses.map((use) => {
      if (!spilled.has(use)) return use;
      const known = loaded.get(use);
      if (known !== undefined) return known;
      if (one.op === "move" && !this.onStack.has(def)) return homeOf(use);
      const part = this.#partOf(use as Register, loaded);
      loads.push(move(part, homeOf(use)));
      return part;
    });
    one.defs = one.defs.map((result) => {
      if (!spilled.has(result)) return result;
      const home = homeOf(result) as Register;
      if (one.op === "move" && this.#pieces.has(result) && !this.#isHome(one.uses[0] as Operand)) return home;
      const part = this.#partOf(result, loaded);
      stores.push(move(home, part));
      return part;
    });
    // What a branch writes is scratch.
    return [...loads, one, ...(one.op === "branch" ? [] : stores)];
  }

  #partOf(whole: Register, loaded: Map<Operand, Register>): Register {
    const part = this.#code.register();
    this.#homes.set(part, this.#homes.get(whole) as Operand);
    if (this.#pieces.has(whole)) this.#singles.add(part);
    else {
      this.#pieces.add(part);
      loaded.set(whole, part);
    }
    return part;
  }
}
