/**
 * Which registers hold a value at the same time, and so need different places; and which would save a move by
 * having the same.
 *
 *   v1 = load …        │v1
 *   v2 = load …        │v1 │v2          v1 ── v2   neighbours
 *   v3 = and v1, v2    │v1     │v3      v1 ── v3   neighbours
 *   store v1, 0, v3                     v2 ┄┄ v3   partners: Thumb's `ands` overwrites an operand
 */

import {
  type Block,
  type Code,
  hasEffect,
  type Instruction,
  isMachine,
  isRegister,
  type Operand,
  predecessors,
  type Register,
  successors,
} from "./ir.ts";
import type { Constraints, Target } from "./target.ts";

/** How often a loop is taken to turn. */
const LOOP_WEIGHT = 6;
const RARE_WEIGHT = 0.125;

export interface Vertex {
  readonly register: Register;
  readonly isOnStack: boolean;
  readonly neighbours: Set<Vertex>;
  readonly partners: { readonly vertex: Vertex; readonly weight: number }[];
  /** Reads and writes, those in loops counted more often. */
  reads: number;
  writes: number;
  /** Instructions that it lives across. */
  span: number;
  /** The machine's register, or the word of the stack; -1 while it has none. */
  colour: number;
}
export type Graph = ReadonlyMap<Register, Vertex>;

export const weightOf = (block: Block): number =>
  block.isRare ? RARE_WEIGHT : LOOP_WEIGHT ** (block.loop?.depth ?? 0);

/** Also drops instructions whose results nobody reads. */
export function interference(code: Code, target: Target, onStack: ReadonlySet<Operand>): Graph {
  const graph = new Map<Register, Vertex>();
  const vertexOf = (register: Register): Vertex => {
    let vertex = graph.get(register);
    if (vertex === undefined) {
      vertex = {
        register,
        isOnStack: onStack.has(register),
        neighbours: new Set(),
        partners: [],
        reads: 0,
        writes: 0,
        span: 0,
        colour: isMachine(register) ? register.id : -1,
      };
      graph.set(register, vertex);
    }
    return vertex;
  };
  const isAllocated = (operand: Operand | undefined): operand is Register =>
    isRegister(operand) && (!isMachine(operand) || target.registers.allocatable.includes(operand.id));
  const find = (operand: Operand | undefined) => (isAllocated(operand) ? vertexOf(operand) : undefined);
  const liveIn = liveness(code, isAllocated);
  for (const block of code.blocks) {
    const weight = weightOf(block);
    const constraints: Constraints = {
      pair: (one, other) => pair(find(one), find(other), weight),
      separate: (one, other) => separate(find(one), find(other)),
    };
    const live = new Set<Vertex>();
    for (const next of successors(block))
      for (const register of liveIn.get(next) ?? []) live.add(vertexOf(register));
    const kept: Instruction[] = [];
    for (const one of block.instructions.toReversed()) {
      const defs = one.defs.map(vertexOf);
      if (!hasEffect(one) && !defs.some((def) => live.has(def))) continue;
      kept.push(one);
      const uses = one.uses.map(find);
      for (const def of defs) live.add(def);
      for (const def of defs) {
        def.writes += weight;
        // A copy may share the place of its original.
        for (const other of live) if (one.op !== "move" || other !== uses[0]) separate(def, other);
        live.delete(def);
      }
      if (one.op === "move") pair(defs[0], uses[0], weight);
      else target.constrain(one, constraints);
      for (const other of live) other.span += 1;
      for (const use of uses) {
        if (use === undefined) continue;
        use.reads += weight;
        live.add(use);
      }
    }
    block.instructions = kept.reverse();
  }
  return graph;
}

export function separate(one: Vertex | undefined, other: Vertex | undefined): void {
  if (one === undefined || other === undefined || one === other || one.isOnStack !== other.isOnStack) return;
  const { size } = one.neighbours;
  if (one.neighbours.add(other).size > size) other.neighbours.add(one);
}

function pair(one: Vertex | undefined, other: Vertex | undefined, weight: number): void {
  if (one === undefined || other === undefined || one === other || one.isOnStack || other.isOnStack) return;
  one.partners.push({ vertex: other, weight });
  other.partners.push({ vertex: one, weight });
}

/** Registers that are live where each block begins: from each read back along all ways to a write. */
export function liveness(
  code: Code,
  isAllocated: (operand: Operand) => operand is Register,
): ReadonlyMap<Block, ReadonlySet<Register>> {
  const before = predecessors(code);
  const liveIn = new Map<Block, Set<Register>>();
  const written = new Map<Block, Set<Register>>();
  const work: [Block, Register][] = [];
  for (const block of code.blocks) {
    const own = new Set<Register>();
    for (const { defs, uses } of block.instructions) {
      for (const use of uses) if (isAllocated(use) && !own.has(use)) work.push([block, use]);
      for (const def of defs) own.add(def);
    }
    written.set(block, own);
    liveIn.set(block, new Set());
  }
  for (let next = work.pop(); next !== undefined; next = work.pop()) {
    const [block, register] = next;
    const live = liveIn.get(block) as Set<Register>;
    if (live.has(register)) continue;
    live.add(register);
    for (const earlier of before.get(block) ?? [])
      if (!written.get(earlier)?.has(register)) work.push([earlier, register]);
  }
  return liveIn;
}
