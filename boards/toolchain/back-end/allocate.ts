/**
 * Pass 5: gives every value a machine register, by optimistic graph colouring (Briggs, Cooper and Torczon,
 * 1994). Values that get none are spilled to the stack, and colouring begins again.
 */

import { TardigradeError } from "../../../protocols/error.ts";
import { type Graph, interference, separate, type Vertex, weightOf } from "./interference.ts";
import {
  type Code,
  type Instruction,
  isMachine,
  isRegister,
  MACHINE_REGISTERS,
  machine,
  type Operand,
  type Register,
} from "./ir.ts";
import type { RegisterSet } from "./select.ts";
import { Spiller } from "./spill.ts";
import type { Frame, Target } from "./target.ts";

/** Large functions take about ten. */
const ROUNDS_MAX = 100;
/** Partners of partners that are asked for their colour. */
const PARTNER_DEPTH = 2;
const PARTNERS_MAX = 8;

export function allocate(code: Code, target: Target): Frame {
  const { allocatable } = target.registers;
  coalesce(code, target);
  const spiller = new Spiller(code);
  for (let round = 0; round < ROUNDS_MAX; round += 1) {
    const graph = interference(code, target, spiller.onStack);
    const vertices = [...graph.values()].filter(({ colour, isOnStack }) => colour < 0 && !isOnStack);
    const order = colouringOrder(vertices, spiller, target.registers);
    for (const vertex of order) vertex.colour = bestColour(vertex, allocatable);
    const left = order.filter(({ colour }) => colour < 0);
    if (left.length === 0) {
      // Now that all partners have a colour, some have a better choice.
      for (const vertex of [...order.toReversed(), ...order]) vertex.colour = bestColour(vertex, allocatable);
      return assign(code, graph, target);
    }
    spiller.spill(left.map(({ register }) => register));
  }
  throw new TardigradeError(
    "INTERNAL",
    `The compiler could not allocate registers in ${ROUNDS_MAX} rounds. Split the function into smaller ones.`,
  );
}

/** Makes one register of the two ends of a move wherever they are not neighbours, in loops first. */
function coalesce(code: Code, target: Target): void {
  const graph = interference(code, target, new Set(code.incoming.keys()));
  const merged = new Map<Register, Register>();
  const find = (register: Register): Register => {
    let found = register;
    while (merged.has(found)) found = merged.get(found) as Register;
    return found;
  };
  for (const block of code.blocks.toSorted((a, b) => weightOf(b) - weightOf(a)))
    for (const { op, defs, uses } of block.instructions) {
      if (op !== "move" || !isRegister(uses[0])) continue;
      const ends = [defs[0] as Register, uses[0]].map(find);
      const [to, from] = ends.map((end) => graph.get(end)) as [Vertex, Vertex];
      if (ends.some(isMachine) || to === from || from.isOnStack || to.neighbours.has(from)) continue;
      merged.set(from.register, to.register);
      for (const neighbour of from.neighbours) separate(to, neighbour);
    }
  rename(code, find);
}

function rename(code: Code, renamed: (register: Register) => Register): void {
  for (const block of code.blocks)
    block.instructions = block.instructions.filter((one) => {
      one.defs = one.defs.map(renamed);
      one.uses = one.uses.map((use) => (isRegister(use) ? renamed(use) : use));
      return one.op !== "move" || one.defs[0] !== one.uses[0];
    });
}

/** One with fewer neighbours than colours can wait until last; when there is none, the cheapest must. */
function colouringOrder(vertices: readonly Vertex[], spiller: Spiller, registers: RegisterSet): Vertex[] {
  const colours = registers.allocatable.length;
  const degrees = new Map(vertices.map((vertex) => [vertex, vertex.neighbours.size]));
  const order: Vertex[] = [];
  const remove = (queue: Vertex[]) => {
    for (const vertex of queue) {
      if (!degrees.delete(vertex)) continue;
      order.push(vertex);
      for (const neighbour of vertex.neighbours) {
        const degree = degrees.get(neighbour);
        if (degree !== undefined) degrees.set(neighbour, degree - 1);
        if (degree === colours) queue.push(neighbour);
      }
    }
  };
  const easy = vertices.filter(({ neighbours }) => neighbours.size < colours);
  const density = ({ reads, writes, span }: Vertex) => (reads + writes) / (span + 1);
  remove(registers.favoursBusyValues ? easy.sort((a, b) => density(a) - density(b)) : easy);
  const crowded = [...degrees.keys()].map((vertex) => ({ vertex, cost: spiller.cost(vertex) }));
  for (const { vertex } of crowded.sort((a, b) => a.cost - b.cost)) remove([vertex]);
  return order.reverse();
}

/** The free colour that saves most moves and takes least from neighbours' wishes; -1 if none is free. */
function bestColour(vertex: Vertex, allocatable: readonly number[]): number {
  const scores = new Array<number>(MACHINE_REGISTERS).fill(0);
  const ask = (asked: Vertex, share: number, depth: number) => {
    if (asked !== vertex && asked.partners.length > PARTNERS_MAX) return;
    for (const { vertex: partner, weight } of asked.partners) {
      if (partner === vertex || asked.neighbours.has(partner)) continue;
      if (partner.colour >= 0) (scores[partner.colour] as number) += share * weight;
      else if (depth > 0) ask(partner, share / 2, depth - 1);
    }
  };
  ask(vertex, 1, PARTNER_DEPTH);
  for (const neighbour of vertex.neighbours) {
    if (neighbour.colour >= 0) scores[neighbour.colour] = Number.NEGATIVE_INFINITY;
    else ask(neighbour, -0.5, 0);
  }
  const best = allocatable.reduce((a, b) => ((scores[b] as number) > (scores[a] as number) ? b : a));
  return Number.isFinite(scores[best]) ? best : -1;
}

function assign(code: Code, graph: Graph, target: Target): Frame {
  const { sp } = target.registers;
  let spilledWords = 0;
  for (const vertex of graph.values()) {
    if (!vertex.isOnStack || vertex.reads === 0 || code.incoming.has(vertex.register)) continue;
    const taken = new Set([...vertex.neighbours].map(({ colour }) => colour));
    do vertex.colour += 1;
    while (taken.has(vertex.colour));
    spilledWords = Math.max(spilledWords, vertex.colour + 1);
  }
  rename(code, (register) => {
    const vertex = graph.get(register);
    return vertex === undefined || vertex.isOnStack ? register : machine(vertex.colour);
  });
  const frame = target.frameOf(code, code.outgoingWords + spilledWords);
  const offsetOf = (home: Register): number => {
    const word = code.incoming.get(home);
    return word === undefined
      ? 4 * (code.outgoingWords + (graph.get(home) as Vertex).colour)
      : frame.bytes + 4 * word;
  };
  for (const block of code.blocks)
    block.instructions = block.instructions.flatMap((one): Instruction | [] => {
      if (one.op !== "move") return one;
      const [to, from] = [one.defs[0] as Register, one.uses[0] as Operand];
      if (!isMachine(to))
        return graph.get(to)?.reads === 0
          ? []
          : { op: "store", bytes: 4, defs: [], uses: [sp, offsetOf(to), from] };
      return isRegister(from) && !isMachine(from)
        ? { op: "load", bytes: 4, defs: [to], uses: [sp, offsetOf(from)] }
        : one;
    });
  return frame;
}
