/**
 * Finds functions of a compiled app that can reach the allocator once `setup` is over.
 *
 * After set-up nothing may allocate: a device that runs for years must not depend on what its heap looks like
 * by then. The call graph has the direct calls, and for an indirect call every function in the table that has
 * its type. That is more than can happen, but the table holds the app's callbacks, which are what we ask
 * about. An arrow function that is given to an array's method, such as map(), is the exception: the array
 * does not keep it, so it runs only when that call does.
 */
import { type Call, type Listing, type Place, readListing } from "./listing.ts";

/** Entry points after set-up. */
const CALLBACKS = ["on_timer", "on_command", "on_shadow"] as const;
const ALLOCATORS = /~lib\/rt\/(stub|itcms|tcms|tlsf)\/(__new|__alloc|__realloc|__renew)/;
const ARRAY_METHODS =
  /^\$"?~lib\/(static|typed)?array\/.*#(forEach|map|filter|some|every|reduce(Right)?|find(Last)?Index|sort)\b/;

/** Calls of the system that answer SETUP_ONLY once set-up is over. */
const SETUP_ONLY =
  /sdk\/tardi\/(every|metric|command|command_argument|command_text_argument|shadow_declare|stored_declare|pin_claim)$/;

/** The shortest way from a callback to the allocator, by function names; undefined when there is none. */
export function allocationPath(text: string): readonly string[] | undefined {
  return pathFromCallback(text, ALLOCATORS);
}

/** The shortest way from a callback to a call that works in setup() only. */
export function lateDeclarationPath(text: string): readonly string[] | undefined {
  return pathFromCallback(text, SETUP_ONLY);
}

/** Returns the last place in the app's own source on a path. */
export function lastOwnPlace(text: string, path: readonly string[]): Place | undefined {
  const { calls } = readListing(text);
  return path
    .map((name, at) => calls.get(name)?.find(({ callee }) => callee === path[at + 1])?.place)
    .findLast((place) => place !== undefined);
}

function pathFromCallback(text: string, end: RegExp): readonly string[] | undefined {
  const listing = readListing(text);
  const calleesOf = callees(listing);
  const from = new Map<string, string | undefined>();
  const queue: string[] = [];
  for (const name of CALLBACKS) {
    const start = listing.exports.get(name);
    if (start === undefined || from.has(start)) continue;
    from.set(start, undefined);
    queue.push(start);
  }
  for (let at = 0; at < queue.length; at += 1) {
    const name = queue[at] as string;
    if (end.test(name)) return pathTo(name, from);
    for (const callee of (listing.calls.get(name) ?? []).flatMap(calleesOf)) {
      if (from.has(callee)) continue;
      from.set(callee, name);
      queue.push(callee);
    }
  }
  return undefined;
}

function pathTo(end: string, from: ReadonlyMap<string, string | undefined>): readonly string[] {
  const path: string[] = [];
  for (let name: string | undefined = end; name !== undefined; name = from.get(name)) path.unshift(name);
  return path;
}

/** Returns a function that lists what a call can run. */
function callees({ calls, table }: Listing): (call: Call) => readonly string[] {
  // Only the function that contains an arrow function can name it.
  const lent = (call: Call, caller: string) =>
    ARRAY_METHODS.test(call.callee)
      ? table.filter(
          ({ name, address }) => isArrowOf(caller, name) && call.constants.includes(address ?? Number.NaN),
        )
      : [];
  const given = new Map([...calls].flatMap(([caller, all]) => all.map((call) => [call, lent(call, caller)])));
  const notKept = new Set([...given.values()].flat());
  const kept = Map.groupBy(
    table.filter((entry) => !notKept.has(entry)),
    ({ type }) => type,
  );
  return (call) => [
    ...(call.isIndirect ? [] : [call.callee]),
    ...((call.isIndirect ? kept.get(call.callee) : given.get(call)) ?? []).map(({ name }) => name),
  ];
}

function isArrowOf(caller: string, name: string): boolean {
  return name.replace(/~anonymous\|\d+$/, "") === caller && name !== caller;
}
