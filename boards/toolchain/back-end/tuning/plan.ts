/**
 * Decides where flash is spent for speed. It guesses how often each instruction runs from the loops around
 * it and around its callers, and inlines the busiest calls of small functions until its budget is used.
 */
import type { Module, Node, WasmFunction } from "../decode.ts";
import { isShort } from "../short/request.ts";
import { isRareMark, MAY_GROW, TUNING_SECTION } from "./hints.ts";

const LOOP_TURNS = 8;
const BRANCH_SHARE = 0.85;
/** What runs less often than this in one callback stays small. */
const BUSY_MIN = 3;
/** Chains of calls through loops would otherwise outweigh all other code. */
const CALLS_MAX = 64;
/** Sizes count the nodes that become instructions. Each takes about three bytes. */
const INLINED_SIZE_MAX = 70;
const GROWTH_MAX = 1500;
/** Even the library may grow by this much for a call that it makes often. */
const LIBRARY_GROWTH_MAX = 10;
const CALL_SIZE = 3;
/** The quick routines for these gain the most for their size, so even the library gets them. */
const SLOWEST = ["div", "convert_i32_s"];
const FREE_NODES = new Set([
  "local.get",
  "local.set",
  "local.tee",
  "const",
  "block",
  "nop",
  "drop",
  "return",
]);

export interface Plan {
  readonly rareMarks: ReadonlySet<Node>;
  readonly inlined: ReadonlySet<Node>;
  /** The operations on doubles that run often, such as "add". */
  readonly busyDoubles: ReadonlySet<string>;
}

/** `runs` counts for one call of the function, and is 0 on a rare way. */
interface Counted {
  readonly node: Node;
  readonly runs: number;
  readonly callee: WasmFunction | undefined;
}

interface Summary {
  readonly nodes: readonly Counted[];
  /** The size with all small callees inlined. A function that cannot be inlined has an infinite one. */
  size: number;
  isRecursive: boolean;
  calls: number;
  /** It is small, and a busy place calls it. */
  mayGrow: boolean;
}

/** Returns undefined unless the module is tuned. With `savesFlash`, nothing is allowed to grow. */
export function planOf(module: Module, savesFlash: boolean): Plan | undefined {
  const hints = module.customSections.get(TUNING_SECTION);
  if (hints === undefined) return undefined;
  const rareMarks = new Set<Node>();
  const summaries = summarize(module, rareMarks);
  const inlined = new Set<Node>();
  const busyDoubles = new Set<string>();
  const candidates: { node: Node; growth: number; worth: number }[] = [];
  for (const [{ index }, { nodes, calls, isRecursive, mayGrow }] of [...summaries].reverse())
    for (const { node, runs, callee } of nodes) {
      const isOwn = hints[index] === MAY_GROW;
      const total = isOwn
        ? runs * Math.min(calls * (isRecursive ? LOOP_TURNS : 1), CALLS_MAX)
        : Math.min(runs, 1) * calls;
      const isOften = total >= BUSY_MIN && !savesFlash && !isShort(module);
      const isBusy = isOften && (isOwn || mayGrow);
      if (node.op === "numeric" && node.type === "f64" && (SLOWEST.includes(node.name) ? isOften : isBusy))
        busyDoubles.add(node.name);
      const called = callee && summaries.get(callee);
      if (called === undefined) continue;
      called.calls = Math.max(called.calls, total);
      called.mayGrow ||= isBusy && called.size <= INLINED_SIZE_MAX;
      const growth = called.size - CALL_SIZE - (callee?.signature.parameters.slice(1).length ?? 0);
      if (growth <= 0) inlined.add(node);
      else if (isBusy ? called.size <= INLINED_SIZE_MAX : isOften && growth <= LIBRARY_GROWTH_MAX)
        candidates.push({ node, growth, worth: total / growth });
    }
  // An integer that overflows in a busy place is converted there again and again.
  if (candidates.length > 0) busyDoubles.add("convert_i32_s");
  let budget = GROWTH_MAX;
  for (const { node, growth } of candidates.sort((a, b) => b.worth - a.worth)) {
    budget -= growth;
    if (budget >= 0) inlined.add(node);
  }
  return { rareMarks, inlined, busyDoubles };
}

/** The result has callees before their callers. */
function summarize(module: Module, rareMarks: Set<Node>): ReadonlyMap<WasmFunction, Summary> {
  const begun = new Map<WasmFunction, Summary>();
  const finished = new Map<WasmFunction, Summary>();
  const visit = (one: WasmFunction): Summary => {
    const known = begun.get(one);
    if (known !== undefined) {
      known.isRecursive ||= !finished.has(one);
      return known;
    }
    const nodes = counted(module, one.body, 1, rareMarks);
    const summary = { nodes, size: Infinity, isRecursive: false, calls: 1, mayGrow: false };
    begun.set(one, summary);
    let size = 0;
    for (const { node, runs, callee } of nodes) {
      const inner = callee ? visit(callee).size : Infinity;
      size += inner <= (runs > 0 ? INLINED_SIZE_MAX : CALL_SIZE) ? Math.max(inner, 1) : sizeOf(node);
    }
    if (!summary.isRecursive) summary.size = size;
    finished.set(one, summary);
    return summary;
  };
  for (const one of [...module.exports.values(), ...module.table.values()]) visit(one);
  return finished;
}

function counted(module: Module, nodes: readonly Node[], entries: number, rareMarks: Set<Node>): Counted[] {
  let runs = entries;
  return nodes.flatMap((node, at) => {
    if (isRareMark(module, nodes, at)) {
      rareMarks.add(node);
      runs = 0;
      return [];
    }
    const callee = node.op === "call" ? module.functions[node.index] : undefined;
    if (callee && nodes[at + 1]?.op === "unreachable") runs = 0;
    const own = { node, runs, callee: callee?.imported ? undefined : callee };
    if (!("body" in node)) return own;
    const inner = runs * (node.op === "loop" ? LOOP_TURNS : node.op === "if" ? BRANCH_SHARE : 1);
    return [own, ...[node.body, node.otherwise].flatMap((arm) => counted(module, arm, inner, rareMarks))];
  });
}

/** A loop needs the registers for itself, and the cost of its call hardly counts. */
function sizeOf(node: Node): number {
  if (node.op === "loop") return Infinity;
  if (node.op === "call" || node.op === "select" || node.op.startsWith("memory.")) return CALL_SIZE;
  if (node.op === "load" || node.op === "store") return 2;
  if (node.op !== "numeric") return FREE_NODES.has(node.op) ? 0 : 1;
  // These mostly choose one of the two words of a box.
  if (/^(wrap|extend_i32_u|reinterpret)/.test(node.name) || (node.type === "i64" && node.name === "shr_u"))
    return 0;
  return node.type.startsWith("f") ? CALL_SIZE : 1;
}
