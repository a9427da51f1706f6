/**
 * Where coordination keeps what it has in the replicated store. Names of sites, locks and elections are
 * percent-encoded, so that none reaches into another.
 *
 * ```
 *   coordination/<site>/keys/<key>                   a value
 *   coordination/<site>/turns/locks/<name>/<lease>       who holds or waits, under its lease; the lowest
 *   coordination/<site>/turns/elections/<name>/<lease>   create revision has the turn, and is its token
 * ```
 * Device ownership reads all of `sites/<site>/`: nothing of this may stand there.
 */
import { argument } from "../../core/policy/policy.ts";
import { wantedBytes } from "../../core/wanted-bytes.ts";
import { KEY_BYTES_MAX, VALUE_BYTES_MAX } from "../kv/limits.ts";

const ROOT = "coordination";
/** Room for a lease's id, which is a whole number below 2^53. */
const LEASE_BYTES = 16;
const CODE_POINT_MAX = 0x10_ffff;
const utf8 = new TextEncoder();

export type TurnKind = "locks" | "elections";

export function keysPrefix(site: string): string {
  return `${ROOT}/${encoded("A site's name", site)}/keys/`;
}
export function turnsPrefix(site: string): string {
  return `${ROOT}/${encoded("A site's name", site)}/turns/`;
}
/** `turns`: turnsPrefix(). */
export function turnPrefix(turns: string, kind: TurnKind, name: string): string {
  const prefix = `${turns}${kind}/${encoded("A name", name)}/`;
  return withinKey(prefix, KEY_BYTES_MAX - LEASE_BYTES);
}

/** The key of a value, or the beginning of some. Throws ARGUMENT. */
export function withinKey(key: string, bytesMax = KEY_BYTES_MAX): string {
  if (key.isWellFormed() && utf8.encode(key).length <= bytesMax) return key;
  throw argument(
    "coordination",
    `A key must be valid UTF-8 of at most ${bytesMax} bytes, including its prefix.`,
  );
}

/** Throws ARGUMENT. */
export function withinValue(value: Uint8Array): Uint8Array {
  if (wantedBytes("coordination", "A value", value).length <= VALUE_BYTES_MAX) return value;
  throw argument("coordination", `A value can have at most ${VALUE_BYTES_MAX} bytes.`);
}

/** All keys that begin with the prefix, in the order of their UTF-8. An empty `to` is the end. */
export function rangeOf(prefix: string): { readonly from: string; readonly to: string } {
  const points = [...prefix];
  for (let last = points.pop(); last !== undefined; last = points.pop()) {
    const point = last.codePointAt(0) as number;
    // The last one has none behind it: then the text before it decides.
    if (point < CODE_POINT_MAX)
      return {
        from: prefix,
        to: points.join("") + String.fromCodePoint(point === 0xd7ff ? 0xe000 : point + 1),
      };
  }
  return { from: prefix, to: "" };
}

function encoded(what: string, name: string): string {
  if (name === "" || !name.isWellFormed())
    throw argument("coordination", `${what} must be a non-empty string of valid Unicode.`);
  return encodeURIComponent(name);
}
