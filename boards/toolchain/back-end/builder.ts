/**
 * Builds a function's blocks in static single assignment: a register is set once, or, where ways join, once
 * on each way. So what is known about a register holds in every block that can be reached only through the
 * place where it was learnt, and is looked up along the dominators:
 *
 *          A   v1 ≤ 2476, v2 = v1 + arena
 *         ╱ ╲
 *        B   C   v1 ≤ 2440       D knows what A knows, and nothing of C
 *         ╲ ╱
 *          D   v5, set by a move at the end of B and of C
 */

import type { TrapKind } from "../../../protocols/table.ts";
import {
  type Binary,
  type Block,
  type Callee,
  CONDITIONS,
  Code,
  type Instruction,
  isRegister,
  jump,
  type Loop,
  move,
  type Operand,
  type Pair,
  type Register,
  type Site,
  type Test,
  type Unary,
  type Value,
  WORD_MAX,
} from "./ir.ts";

/** Dominators that are asked; what lies further up is computed or checked again. */
const LOOKUPS_MAX = 48;

/** What a back end contributes while a function is built. */
export interface Lowering {
  /** Returns the address from which a part of the program is counted. It is 0 where addresses are fixed. */
  origin(b: Builder, part: Part): Operand;
  /** Returns a base and an offset for each word of an access, which has been checked already. */
  places(b: Builder, region: Region, access: { bytes: number; offset: number }, address: Operand): Pair[];
  /** Instructions that replace a call, by the name of the base's or the runtime's function. */
  readonly builtins: ReadonlyMap<string, Builtin>;
  /** The runtime multiplies floats, because the host's library does that slowly. */
  readonly multipliesFloats?: boolean;
  /** Tuned code brings its own routines for the operations on doubles that it does often. */
  readonly hasSlowDoubles?: boolean;
  /** The back end knows the conditions `vs` and `vc`. */
  readonly testsOverflow?: boolean;
  /** From this word of a C function's arguments on, a 64-bit value begins at an even word. */
  readonly alignsPairsFrom: number;
}
export type Part = "ram" | "constants" | "code";
export type Builtin = (b: Builder, words: Value) => Value;

/** A range of memory whose address counts from `origin`. */
export interface Region {
  readonly origin: Operand;
  readonly address: number;
  readonly bytes: number;
  /** Accesses are kept inside a window instead of being checked (tuning/window.ts). */
  readonly hasWindow?: boolean | undefined;
  /** An access to so many bytes at the end may trap (short/request.ts). */
  readonly unusedBytes?: number;
}

export interface Scope extends Block {
  readonly dominator: Scope | undefined;
  readonly depth: number;
  readonly bounds: Map<Register, number>;
  readonly expressions: Map<string, Register>;
  /** Words of globals that are at hand, by address. */
  readonly globals: Map<number, Operand>;
  isPlaced: boolean;
}
/** A block that waits for its jump, and what it takes along. */
export interface Edge {
  readonly from: Scope;
  readonly values: readonly Value[];
}

/** The test for "not zero": the comparison itself where the word came from one. */
export function testOf(word: Register): Test {
  const { definition } = word;
  return definition?.op === "set"
    ? { condition: definition.condition, uses: [...definition.uses] }
    : { condition: "ne", uses: [word, 0] };
}

export class Builder {
  readonly target: Lowering;
  readonly code = new Code();
  current = scopeBelow(undefined);
  loop: Loop | undefined;
  site: () => Site = () => [];
  /** Checks of addresses since the last thing that the world outside could see (memory.ts). */
  readonly openChecks = new Map<Register, Instruction>();

  constructor(target: Lowering) {
    this.target = target;
    this.enter(this.current);
  }

  enter(block: Scope): void {
    if (!block.isPlaced) {
      this.code.blocks.push(block);
      block.loop = this.loop;
      block.isPlaced = true;
    }
    this.current = block;
    this.openChecks.clear();
  }

  emit(instruction: Instruction): Instruction {
    this.current.instructions.push(instruction);
    return instruction;
  }

  registers(count: number): Register[] {
    return Array.from({ length: count }, () => this.code.register());
  }

  /** The most that a word can be here, unsigned. */
  max(word: Operand): number {
    return isRegister(word) ? (this.#lookUp((scope) => scope.bounds.get(word)) ?? word.max) : word;
  }

  computed(op: Binary | Unary, uses: Value): Register | undefined {
    const key = keyOf(op, uses);
    return this.#lookUp((scope) => scope.expressions.get(key));
  }

  compute(op: Binary | Unary, uses: Operand[], max = WORD_MAX): Register {
    const known = this.computed(op, uses);
    if (known !== undefined) return known;
    const result = this.code.register(max);
    result.definition = this.emit({ op, defs: [result], uses });
    this.current.expressions.set(keyOf(op, uses), result);
    return result;
  }

  special(name: string, uses: Value, max = WORD_MAX): Register {
    const result = this.code.register(max);
    this.emit({ op: "special", name, defs: [result], uses: [...uses] });
    return result;
  }

  /** 1 or 0. A branch on it takes the test itself, and this is left unused. */
  set(test: Test): Register {
    const result = this.code.register(1);
    result.definition = this.emit({ op: "set", defs: [result], ...test });
    return result;
  }

  /** `calls` names the callee for the chain of a crash (debug/call-chain.ts). */
  call(callee: Callee, words: Value, resultWords: number, calls = ""): Register[] {
    const defs = this.registers(resultWords);
    const site = this.site().map((frame, at) => (at === 0 ? { ...frame, calls } : frame));
    this.emit({ op: "call", callee, defs, uses: [...words], site });
    this.openChecks.clear();
    this.current.globals.clear();
    if (this.loop && !this.current.isRare) this.loop.isTight = false;
    return [...defs];
  }

  /** Calls a function of the base, unless the processor has instructions for it. */
  callBase(name: string, words: Value, resultWords: number): Value {
    return (
      this.target.builtins.get(name)?.(this, words) ?? this.call({ kind: "base", name }, words, resultWords)
    );
  }

  trapIf(word: Operand, kind: TrapKind): void {
    if (word === 0) return;
    const common = { defs: [], kind, site: this.site() };
    this.emit(
      isRegister(word) ? { op: "check", ...common, ...testOf(word) } : { op: "trap", ...common, uses: [] },
    );
    this.openChecks.clear();
  }

  /** Ends the block. Gives those for "not zero" and for "zero", yet to be entered. */
  branch(word: Register): [Scope, Scope] {
    const { definition } = word;
    const isOfTests = definition?.uses.every((use) => isRegister(use) && use.definition && use.max === 1);
    if (isOfTests && (definition?.op === "or" || definition?.op === "and")) {
      const [first, second] = definition.uses as [Register, Register];
      const [yes, no] = this.branch(first);
      this.enter(definition.op === "or" ? no : yes);
      const [thenYes, thenNo] = this.branch(second);
      return definition.op === "or"
        ? [this.#merge([yes, thenYes]), thenNo]
        : [thenYes, this.#merge([no, thenNo])];
    }
    const test = testOf(word);
    const [yes, no] = [scopeBelow(this.current), scopeBelow(this.current)];
    this.#learn(yes, test);
    this.#learn(no, { ...test, condition: CONDITIONS[test.condition].not });
    this.emit({ op: "branch", defs: [], ...test, targets: [yes, no] });
    return [yes, no];
  }

  /** Goes on where the edges meet, with a new register for each word in which they differ. */
  join(edges: readonly Edge[]): Value[] {
    const [first] = edges as [Edge];
    if (edges.length === 1 && first.from === this.current && first.from.loop === this.loop)
      return [...first.values];
    const values = first.values.map((value, index) => {
      if (edges.every((edge) => edge.values[index] === value)) return value;
      return value.map((word, half) => {
        const wordOf = (edge: Edge) => edge.values[index]?.[half] as Operand;
        if (edges.every((edge) => wordOf(edge) === word)) return word;
        const joined = this.code.register(0);
        for (const edge of edges) {
          this.enter(edge.from);
          joined.max = Math.max(joined.max, this.max(wordOf(edge)));
          this.emit(move(joined, wordOf(edge)));
        }
        return joined;
      });
    });
    this.enter(this.#merge(edges.map(({ from }) => from)));
    return values;
  }

  choose(word: Operand, [ifSet, ifZero]: readonly [Value, Value]): Value {
    if (!isRegister(word)) return word === 0 ? ifZero : ifSet;
    const [yes, no] = this.branch(word);
    return this.join([
      { from: yes, values: [ifSet] },
      { from: no, values: [ifZero] },
    ])[0] as Value;
  }

  /** Enters the first block of a loop. */
  beginLoop(): Scope {
    if (this.loop) this.loop.isTight = false;
    const preheader = this.current;
    const header = this.#merge([preheader]);
    this.loop = { preheader, depth: (this.loop?.depth ?? 0) + 1, isTight: !this.code.isShortened };
    header.globals.clear();
    this.enter(header);
    return header;
  }

  #merge(blocks: readonly Scope[]): Scope {
    const [first] = blocks as [Scope];
    const merged = scopeBelow(blocks.reduce(commonDominator));
    merged.globals.clear();
    for (const [address, word] of first.globals)
      if (blocks.every(({ globals }) => globals.get(address) === word)) merged.globals.set(address, word);
    for (const block of blocks) {
      this.enter(block);
      this.emit(jump(merged));
    }
    return merged;
  }

  #learn(scope: Scope, { condition, uses }: Test): void {
    if (uses.length !== 2 || (condition !== "lo" && condition !== "ls")) return;
    const [word, limit] = uses as unknown as Pair;
    const max = this.max(limit) - (condition === "lo" ? 1 : 0);
    if (isRegister(word) && max >= 0 && max < this.max(word)) scope.bounds.set(word, max);
  }

  #lookUp<Found>(find: (scope: Scope) => Found | undefined): Found | undefined {
    let scope: Scope | undefined = this.current;
    for (let count = 0; scope !== undefined && count < LOOKUPS_MAX; count += 1, scope = scope.dominator) {
      const found = find(scope);
      if (found !== undefined) return found;
    }
    return undefined;
  }
}

const keyOf = (op: string, uses: Value) =>
  `${op} ${uses.map((use) => (isRegister(use) ? `v${use.id}` : use))}`;

function scopeBelow(dominator: Scope | undefined): Scope {
  return {
    instructions: [],
    loop: undefined,
    dominator,
    depth: (dominator?.depth ?? 0) + 1,
    bounds: new Map(),
    expressions: new Map(),
    globals: new Map(dominator?.globals),
    isPlaced: false,
  };
}

function commonDominator(one: Scope, other: Scope): Scope {
  let [a, b] = [one, other];
  while (a !== b) {
    if (a.depth > b.depth) a = a.dominator as Scope;
    else b = b.dominator as Scope;
  }
  return a;
}
