/**
 * What a node knows of its site's certificate authorities. Ranks and lists only grow, so nodes that merge
 * their knowledge in any order end with the same, and an old backup undoes nothing.
 */
import { requestError, TardigradeError } from "../../../protocols/error.ts";

export interface Authority {
  readonly id: string;
  /** Its private key and its certificate. */
  readonly pem: string;
  /** NEW_RANK, USED_RANK, or a higher number for each switch. */
  readonly rank: number;
}

export interface Authorities {
  /** The authorities that clients should trust. The first has the highest rank, and is the site's own. */
  readonly trusted: readonly Authority[];
  /** The ids from which a switch has moved the nodes away. Neither list counts for the first authority. */
  readonly replaced: readonly string[];
  readonly retired: readonly string[];
}

export const NEW_RANK = 0;
export const USED_RANK = 1;
export const NO_AUTHORITIES: Authorities = { trusted: [], replaced: [], retired: [] };

export function merge(one: Authorities, other: Partial<Authorities>): Authorities {
  const union = (list: "replaced" | "retired") => [...new Set([...one[list], ...(other[list] ?? [])])].sort();
  const retired = union("retired");
  const trusted = [...one.trusted, ...(other.trusted ?? [])]
    .sort((a, b) => b.rank - a.rank || Number(a.id > b.id) - Number(a.id < b.id))
    .filter(({ id }, at, all) => all.findIndex((first) => first.id === id) === at)
    // Two nodes may have retired each other's choice. The first must survive that.
    .filter(({ id }, at) => at === 0 || !retired.includes(id));
  return { trusted, replaced: union("replaced"), retired };
}

export function stateOf(all: Authorities, { id, rank }: Authority): "in use" | "new" | "replaced" {
  if (id === all.trusted[0]?.id) return "in use";
  if (all.replaced.includes(id)) return "replaced";
  return rank === NEW_RANK ? "new" : "in use";
}

export function inState(all: Authorities, state: ReturnType<typeof stateOf>): readonly Authority[] {
  return all.trusted.filter((one) => stateOf(all, one) === state);
}

/** Returns a node's authority. Its boards may trust only its own, so only a switch moves it. */
export function signerFor(all: Authorities, isOwn: (one: Authority) => boolean): Authority | undefined {
  return inState(all, "in use").find(isOwn) ?? all.trusted[0];
}

/** Throws NOT_FOUND. */
export function findAuthority({ trusted }: Authorities, id: string): Authority {
  const found = trusted.find((one) => one.id === id);
  if (found !== undefined) return found;
  throw new TardigradeError(
    "NOT_FOUND",
    "The site has no authority with this id. `tardi authority list` shows the ids.",
  );
}

/** Throws NOT_FOUND. */
export function switchTo(all: Authorities, id: string): Authorities {
  const rank = Math.max(USED_RANK, all.trusted[0]?.rank ?? 0) + 1;
  return merge(all, {
    trusted: [{ ...findAuthority(all, id), rank }],
    replaced: all.trusted.map((one) => one.id),
  });
}

/** Throws REQUEST_INVALID. */
export function retireReplaced(all: Authorities): Authorities {
  const retired = inState(all, "replaced").map(({ id }) => id);
  if (retired.length > 0) return merge(all, { retired });
  throw requestError(
    "No authority has been replaced, so none can be retired. Use `tardi authority switch` first.",
  );
}
