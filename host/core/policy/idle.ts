/** Decides whether a new policy could take the place of one in use without letting a call pass that it holds back. */

/** The key under which a combination of wrap() lists its policies. */
export const PARTS: unique symbol = Symbol("parts");

/** Policies may be kept in objects, arrays and maps, which are searched this many levels deep. */
const DEPTH_MAX = 4;

/** The fields by which the policies show that they are in use. */
interface Signs {
  readonly [PARTS]?: readonly unknown[];
  readonly execute?: unknown;
  readonly waitMs?: unknown;
  readonly state?:
    | string
    | {
        readonly resetMs?: number;
        readonly inFlight?: number;
        readonly queued?: number;
        readonly waiting?: number;
      };
}

/**
 * A rate limit is idle when its whole limit is available, and a bulkhead when it has no calls. A breaker is
 * idle when it would let a call pass, unless it was disabled. All other policies hold no call back.
 */
export function isIdle(value: unknown, depth = 0): boolean {
  if (typeof value !== "object" || value === null) return true;
  const { [PARTS]: parts, execute, state, waitMs } = value as Signs;
  if (parts !== undefined) return parts.every((part) => isIdle(part));
  if (typeof execute !== "function")
    return depth === DEPTH_MAX || contentsOf(value).every((field) => isIdle(field, depth + 1));
  if (typeof state === "string") return state !== "disabled" && !waitMs;
  return !(state?.resetMs || state?.inFlight || state?.queued || state?.waiting);
}

/** A Map and a Keyed list their contents only when they are iterated. */
function contentsOf(value: object): readonly unknown[] {
  return "size" in value && Symbol.iterator in value
    ? [...(value as Iterable<unknown>)]
    : Object.values(value);
}
