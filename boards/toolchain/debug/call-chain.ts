/**
 * Finds the callers of a crash among the words that a board has copied from its stack. Those are all words that point into
 * the app's code, so some are left over from earlier calls. A word is a caller only if the call before it goes to the
 * function that the chain has reached.
 */
import type { Site } from "../back-end/ir.ts";
import type { PlacedFunction } from "../back-end/units.ts";
import { ANY_FUNCTION } from "../wasm/source-map.ts";

export type MappedFunction = Omit<PlacedFunction, "name">;

export interface CodeMap {
  /** By return address. */
  readonly sites: ReadonlyMap<number, Site>;
  readonly functions: readonly MappedFunction[];
}

/** Returns the frames of a trap at `check`, innermost first. It is undefined if the board does not know that address. */
export function trapChain(code: CodeMap, check: number | undefined, words: readonly number[]): Site {
  const site = check === undefined ? undefined : code.sites.get(check);
  if (site !== undefined) return [...site, ...callersOf(code, check as number, words)];
  const first = words.find((word) => code.sites.has(word));
  return first === undefined ? [] : trapChain(code, first, words.slice(words.indexOf(first) + 1));
}

/** The first word is where an interrupt has found the app, which can be any instruction. */
export function hangChain(code: CodeMap, [at, ...words]: readonly number[]): Site {
  if (at === undefined) return [];
  const found = functionAt(code, at);
  // Stubs, and the instructions that functions share, belong to no function.
  if (found === undefined) return hangChain(code, words);
  const [, loop] = found.loops.toSorted(([a], [b]) => a - b).findLast(([address]) => address <= at) ?? [];
  const site = code.sites.get(at) ?? loop ?? found.site.slice(-1).map(({ name }) => ({ name }));
  return [...site, ...callersOf(code, at, words)];
}

function callersOf(code: CodeMap, from: number, words: readonly number[]): Site {
  const chain: number[] = [];
  /** For each word of the chain, the later words that call the same function. */
  const rivals: (readonly number[])[] = [];
  let reached = functionAt(code, from);
  const isCaller = (word: number): boolean => {
    const calls = code.sites.get(word)?.[0]?.calls;
    // The compiler's own routines have no source, and calls name them all alike.
    return calls === ANY_FUNCTION || calls === (reached?.site.at(-1)?.name ?? "");
  };
  for (const [at, word] of words.entries()) {
    if (!isCaller(word)) continue;
    chain.push(word);
    rivals.push(
      words.slice(at).filter((one) => isCaller(one) && code.sites.get(one)?.[0]?.calls !== ANY_FUNCTION),
    );
    reached = functionAt(code, word);
  }
  // If the chain has no use for a rival, nothing says which of the two is left over.
  const doubt = rivals.findIndex((some) => some.some((word) => !chain.includes(word)));
  return chain.slice(0, doubt < 0 ? undefined : doubt).flatMap((word) => code.sites.get(word) ?? []);
}

/** A function can end with a call, whose return address is then the function's end. */
function functionAt({ functions }: CodeMap, address: number): MappedFunction | undefined {
  return functions.find((one) => address > one.address && address <= one.end);
}
