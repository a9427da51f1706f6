/**
 * The pass that shows the collector the references in local variables. A *safepoint* is a call that can lead
 * to a collection. A reference that is needed after one gets a slot in its function's frame on the root stack
 * (firmware/typescript-runtime/roots.ts). It is stored there when it is assigned, and loaded again before its next use,
 * because its object may have moved. A slot whose value is no longer needed is emptied before the next
 * safepoint, so that it keeps nothing alive. A function without such references stays as it is.
 */
import type ts from "typescript";
import { END_OF_RARE_WAY, flattened, type Statement, withChildren } from "../infer/code.ts";
import { backwards, forwards, type Local, Locals, type Sets } from "../infer/liveness.ts";
import type { Output, Unit } from "../infer/unit.ts";
import { MACHINE_TYPES } from "../infer/values.ts";

/** The local that holds the address of the frame. */
const ROOTS = "$roots";
/** A function with only so many rare safepoints, and no others, opens a frame around each. */
const BRIEF_FRAMES_MAX = 4;
const FRAME_HEADER_BYTES = 4;
/** Recursion runs out of a Pico's stack before its frames take this much. */
const RECURSION_BYTES_MAX = { classic: 1536, large: 8192 };

/** Locals share a slot if their values are never in it at the same time. */
interface RootSlot {
  readonly isBox: boolean;
  locals: bigint;
  offset: number;
}

type IsSafepoint = (statement: Statement) => boolean;
type CallGraph = ReadonlyMap<string, ReadonlySet<string>>;

/** Rewrites the functions that `begin` accepts, and returns the size of the root stack that all need. */
export function addRoots(
  units: readonly Unit[],
  heapBytes: number,
  { hasLargeStack, savesFlash }: { readonly hasLargeStack?: boolean; readonly savesFlash: boolean },
  begin: (unit: Unit, collecting: ReadonlySet<string>) => boolean,
): number {
  const graph = callGraphOf(units);
  const collecting = new Set(["allocator"]);
  for (const callee of collecting)
    for (const [caller, callees] of graph) if (callees.has(callee)) collecting.add(caller);
  for (const unit of units)
    if (begin(unit, collecting) && collecting.has(unit.name))
      addFrame(
        unit,
        savesFlash,
        (statement) => statement.kind === "line" && collecting.has(statement.callee ?? ""),
      );
  const frameBytes = new Map(units.map(({ name, output }) => [name, output.rootFrame?.bytes ?? 0]));
  const depths = new Map<string, number | undefined>();
  let isRecursive = false;
  const depthOf = (name: string): number => {
    if (!collecting.has(name)) return 0;
    if (!depths.has(name)) {
      depths.set(name, undefined);
      depths.set(
        name,
        (frameBytes.get(name) ?? 0) + Math.max(0, ...[...(graph.get(name) ?? [])].map(depthOf)),
      );
    }
    isRecursive ||= depths.get(name) === undefined;
    return depths.get(name) ?? 0;
  };
  const recursionBytes = RECURSION_BYTES_MAX[hasLargeStack ? "large" : "classic"];
  const deepest = Math.max(...[...collecting].map(depthOf));
  return 8 * Math.ceil((deepest + (isRecursive ? Math.min(recursionBytes, heapBytes / 4) : 0)) / 8);
}

function callGraphOf(units: readonly Unit[]): CallGraph {
  const calleesOf = ({ output }: Unit): Set<string> =>
    new Set(flattened(output.statements).flatMap((one) => (one.kind === "line" && one.callee) || []));
  const callbacks = units.filter(({ isCallback }) => isCallback).map(({ name }) => name);
  return new Map(units.map((unit) => [unit.name, calleesOf(unit)])).set("sdk", new Set(callbacks));
}

function addFrame({ output, node }: Unit, savesFlash: boolean, isSafepoint: IsSafepoint): void {
  const { statements, parameters } = output;
  const locals = new Locals(
    [...parameters, ...output.locals].filter(([, type]) => type === "reference" || type === "box"),
  );
  const safepoints = flattened(statements).filter((one) => isSafepoint(one) || one.kind === "suspend");
  const live = locals.liveAfter(statements);
  const keptBy = (one: Statement): bigint =>
    isSafepoint(one) ? (live.get(one) ?? 0n) & ~locals.effectOf(one).writes : 0n;
  const keeping = safepoints.filter((one) => savesFlash || one.kind === "suspend" || keptBy(one) !== 0n);
  if (
    (keeping.length <= BRIEF_FRAMES_MAX && keeping.every(isRare)) ||
    (!savesFlash && isOneWay(statements, keeping))
  ) {
    addBriefFrames(output, locals, keptBy);
    return;
  }
  // An async function gets all its locals back from the heap when it continues.
  const writesOf = (one: Statement): bigint => (one.kind === "suspend" ? -1n : locals.effectOf(one).writes);
  const loads = findLoads(statements, locals, live, isSafepoint);
  const inSlot = backwards(statements, (one, set) => (set & ~writesOf(one)) | (loads.get(one) ?? 0n));
  const slots = assignSlots(locals, [inSlot.atStart, ...inSlot.after.values()]);
  if (slots.length === 0) return;
  const slotsOf = (set: bigint): readonly RootSlot[] => slots.filter((slot) => (slot.locals & set) !== 0n);
  const storesOf = (one: Statement): bigint => (inSlot.after.get(one) ?? 0n) & writesOf(one);
  const neededDuring = (one: Statement): bigint =>
    slotsOf((inSlot.after.get(one) ?? 0n) & ~writesOf(one)).reduce((all, slot) => all | slot.locals, 0n);
  const storedAtStart = inSlot.atStart & locals.setOf(parameters.keys());
  const filled = forwards(
    statements,
    storedAtStart,
    (one, set) =>
      (isSafepoint(one) || one.kind === "suspend" ? set & neededDuring(one) : set) | storesOf(one),
  );
  const { load, store } = accessTo(slots);
  const rewrite = (one: Statement): Statement[] => {
    const dead = isSafepoint(one) ? slotsOf((filled.get(one) ?? 0n) & ~neededDuring(one)) : [];
    return [
      ...linesOf([...locals.in(loads.get(one) ?? 0n).map(load), ...dead.map(empty)], one.node),
      withChildren(one, rewrite),
      ...linesOf(locals.in(storesOf(one)).map(store), one.node),
    ];
  };
  output.statements = [...linesOf(locals.in(storedAtStart).map(store), node), ...statements.flatMap(rewrite)];
  const { bytes, opening } = frameOf(slots);
  // A slot begins empty unless it is set before any safepoint. Continuing after an `await` skips such stores.
  const sharing = (set: bigint): bigint => slotsOf(set).reduce((all, slot) => all | slot.locals, 0n);
  const unwritten = forwards(
    statements,
    ~sharing(storedAtStart),
    (one, set) => set & ~sharing(storesOf(one)),
  );
  const unset = slotsOf(
    safepoints.reduce((all, one) => all | (one.kind === "suspend" ? -1n : (unwritten.get(one) ?? 0n)), 0n),
  );
  output.rootFrame = { bytes, opening: [opening, ...unset.map(empty)].join(" "), isBrief: false };
}

function isRare(statement: Statement): boolean {
  return statement.kind === "line" && statement.isRare === true;
}

/** Whether one call outside loops needs a frame, and at most one rare call. The other ways then need none. */
function isOneWay(statements: readonly Statement[], keeping: readonly Statement[]): boolean {
  const [only, ...others] = keeping.filter((one) => !isRare(one));
  if (only?.kind !== "line" || others.length > 0 || keeping.length > 2) return false;
  return !flattened(statements).some((one) => one.kind === "loop" && flattened(one.body).includes(only));
}

/** All references are loaded again here, so that the usual way need not load them. */
function endsRareWay(statement: Statement): boolean {
  return statement.kind === "line" && statement.text === END_OF_RARE_WAY;
}

/** A store to an array can make it grow, but hardly ever does. The usual way then needs no frame. */
function addBriefFrames(output: Output, locals: Locals, keptBy: (statement: Statement) => bigint): void {
  const rewrite = (one: Statement): Statement[] => {
    const needed = keptBy(one);
    if (needed === 0n) return [withChildren(one, rewrite)];
    const slots = assignSlots(locals, [needed]);
    const { load, store } = accessTo(slots);
    const { bytes, opening } = frameOf(slots);
    if (bytes > (output.rootFrame?.bytes ?? 0)) output.rootFrame = { bytes, opening, isBrief: true };
    return [
      ...linesOf([`{ ${opening}`, ...locals.in(needed).map(store)], one.node),
      one,
      ...linesOf([...locals.in(needed).map(load), `$.popRoots(${bytes}); }`], one.node),
    ];
  };
  output.statements = output.statements.flatMap(rewrite);
}

function frameOf(slots: readonly RootSlot[]): { readonly bytes: number; readonly opening: string } {
  const boxCount = slots.filter(({ isBox }) => isBox).length;
  const boxesAt = FRAME_HEADER_BYTES + 4 * (slots.length - boxCount);
  const bytes = boxesAt + 8 * boxCount;
  return { bytes, opening: `const ${ROOTS} = $.pushRoots(${bytes}, ${boxesAt}) & $.rootsMask();` };
}

function accessTo(slots: readonly RootSlot[]): Record<"load" | "store", (local: Local) => string> {
  const offsetOf = ({ bit }: Local): number | undefined => slots.find((slot) => slot.locals & bit)?.offset;
  return {
    load: (local) =>
      `${local.name} = load<${MACHINE_TYPES[local.representation]}>(${ROOTS}, ${offsetOf(local)});`,
    store: (local) =>
      `store<${MACHINE_TYPES[local.representation]}>(${ROOTS}, ${local.name}, ${offsetOf(local)});`,
  };
}

function empty({ offset }: RootSlot): string {
  return `store<u32>(${ROOTS}, 0, ${offset});`;
}

/** Returns for each statement the locals that it needs, and that a safepoint may have made stale. */
function findLoads(
  statements: readonly Statement[],
  locals: Locals,
  live: Sets,
  isSafepoint: IsSafepoint,
): Sets {
  const needsOf = (one: Statement): bigint => {
    const [{ reads }, liveAfter] = [locals.effectOf(one), live.get(one) ?? 0n];
    if (one.kind === "suspend" || endsRareWay(one)) return reads | liveAfter;
    // A loop without a safepoint gets its references once, before its first turn.
    const inner = one.kind === "loop" ? flattened(one.body) : [];
    const restores = inner.some(endsRareWay);
    if (inner.some((each) => isSafepoint(each) && !(restores && isRare(each)))) return reads;
    return inner.reduce((all, each) => all | (locals.effectOf(each).reads & liveAfter), reads);
  };
  const needs = new Map(flattened(statements).map((one) => [one, needsOf(one)]));
  const stale = forwards(
    statements,
    0n,
    (one, set) => (isSafepoint(one) ? -1n : set & ~(needs.get(one) ?? 0n)) & ~locals.effectOf(one).writes,
  );
  return new Map([...needs].map(([one, set]) => [one, set & (stale.get(one) ?? 0n)]));
}

/** Each of `sets` has locals that are in their slots at the same time. The boxes come last in the result. */
function assignSlots(locals: Locals, sets: readonly bigint[]): readonly RootSlot[] {
  const distinct = [...new Set(sets)];
  const slots: RootSlot[] = [];
  for (const { bit, representation } of locals.in(distinct.reduce((all, set) => all | set, 0n))) {
    const isBox = representation === "box";
    const rivals = distinct.reduce((all, set) => (set & bit ? all | set : all), 0n);
    const free = slots.find((slot) => slot.isBox === isBox && (slot.locals & rivals) === 0n);
    if (free === undefined) slots.push({ isBox, locals: bit, offset: 0 });
    else free.locals |= bit;
  }
  const ordered = [...slots.filter(({ isBox }) => !isBox), ...slots.filter(({ isBox }) => isBox)];
  let offset = FRAME_HEADER_BYTES;
  for (const slot of ordered) {
    slot.offset = offset;
    offset += slot.isBox ? 8 : 4;
  }
  return ordered;
}

function linesOf(texts: readonly string[], node: ts.Node): Statement[] {
  return texts.map((text) => ({ kind: "line", text, node }));
}
