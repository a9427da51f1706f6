/**
 * Pass 5: r0 to r7 for all registers, by optimistic graph colouring (Briggs, Cooper and Torczon, 1994). What
 * gets none is spilled, and colouring begins again. The frame that results:
 *
 *   sp ─► │ arguments for calls │ spilled values │ saved r4 to r7, lr │ the caller's arguments for us │
 *         ╰───────────── localBytes ─────────────╯
 *         ╰──────────────────────── bytes ────────────────────────────╯
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { type Graph, interference, separate, type Vertex, weightOf } from "./interference.ts";
import {
  ARGUMENTS,
  type Code,
  type Instruction,
  isMachine,
  isRegister,
  LOW_REGISTERS,
  machine,
  type Operand,
  type Register,
  SP,
} from "./ir.ts";
import { Spiller } from "./spill.ts";

/** Large functions take about ten. */
const ROUNDS_MAX = 100;
/** A function of no more instructions needs no `bl` to jump within itself. */
const LEAF_INSTRUCTIONS_MAX = 60;
/** Partners of partners that are asked for their colour. */
const PARTNER_DEPTH = 2;
const PARTNERS_MAX = 8;

export interface Frame {
  /** Bit set of the low registers that are pushed, with lr; nothing is where `bytes` is 0. */
  readonly saved: number;
  readonly localBytes: number;
  readonly bytes: number;
}

export function allocate(code: Code): Frame {
  coalesce(code);
  const spiller = new Spiller(code);
  for (let round = 0; round < ROUNDS_MAX; round += 1) {
    const graph = interference(code, spiller.onStack);
    const vertices = [...graph.values()].filter(({ colour, isOnStack }) => colour < 0 && !isOnStack);
    const order = colouringOrder(vertices, spiller);
    for (const vertex of order) vertex.colour = bestColour(vertex);
    const left = order.filter(({ colour }) => colour < 0);
    if (left.length === 0) {
      // Now that all partners have a colour, some have a better choice.
      for (const vertex of [...order.toReversed(), ...order]) vertex.colour = bestColour(vertex);
      return assign(code, graph);
    }
    spiller.spill(left.map(({ register }) => register));
  }
  throw new TardigradeError(
    "INTERNAL",
    `The compiler could not allocate registers in ${ROUNDS_MAX} rounds. Split the function into smaller ones.`,
  );
}

/** Makes one register of the two ends of a move wherever they are not neighbours, in loops first. */
function coalesce(code: Code): void {
  const graph = interference(code, new Set(code.incoming.keys()));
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
function colouringOrder(vertices: readonly Vertex[], spiller: Spiller): Vertex[] {
  const degrees = new Map(vertices.map((vertex) => [vertex, vertex.neighbours.size]));
  const order: Vertex[] = [];
  const remove = (queue: Vertex[]) => {
    for (const vertex of queue) {
      if (!degrees.delete(vertex)) continue;
      order.push(vertex);
      for (const neighbour of vertex.neighbours) {
        const degree = degrees.get(neighbour);
        if (degree !== undefined) degrees.set(neighbour, degree - 1);
        if (degree === LOW_REGISTERS) queue.push(neighbour);
      }
    }
  };
  remove(vertices.filter(({ neighbours }) => neighbours.size < LOW_REGISTERS));
  const crowded = [...degrees.keys()].map((vertex) => ({ vertex, cost: spiller.cost(vertex) }));
  for (const { vertex } of crowded.sort((a, b) => a.cost - b.cost)) remove([vertex]);
  return order.reverse();
}

/** The free colour that saves most moves and takes least from neighbours' wishes; -1 if none is free. */
function bestColour(vertex: Vertex): number {
  const scores = new Array<number>(LOW_REGISTERS).fill(0);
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
  const best = Math.max(...scores);
  return Number.isFinite(best) ? scores.indexOf(best) : -1;
}

function assign(code: Code, graph: Graph): Frame {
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
  const frame = frameOf(code, code.outgoingWords + spilledWords);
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
          : { op: "store", bytes: 4, defs: [], uses: [SP, offsetOf(to), from] };
      return isRegister(from) && !isMachine(from)
        ? { op: "load", bytes: 4, defs: [to], uses: [SP, offsetOf(from)] }
        : one;
    });
  return frame;
}

function frameOf(code: Code, localWords: number): Frame {
  const all = code.instructions();
  const saved = new Set(
    all.flatMap(({ defs }) => defs).filter((def) => isMachine(def) && !ARGUMENTS.includes(def)),
  );
  const isLeaf = all.length <= LEAF_INSTRUCTIONS_MAX && !all.some((one) => "site" in one);
  if (isLeaf && saved.size + localWords === 0) return { saved: 0, localBytes: 0, bytes: 0 };
  // C wants the stack at a multiple of eight. Pushing r3, which holds no result, takes no instruction.
  const padding = all.some(({ op }) => op === "call") ? (saved.size + 1 + localWords) % 2 : 0;
  if (padding > 0 && localWords === 0) saved.add(machine(3));
  const localBytes = localWords === 0 ? 0 : 4 * (localWords + padding);
  return {
    saved: [...saved].reduce((bits, { id }) => bits | (1 << id), 0),
    localBytes,
    bytes: localBytes + 4 * (saved.size + 1),
  };
}
