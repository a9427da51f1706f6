/**
 * The account of a fleet's limit that has no burst: a log of the grants that still count. Tokens count until a
 * period after the last moment at which they can be used, so no period has more than the limit.
 *
 * That moment is the end of their batch at first. A member that has used a batch up sooner says so with its next
 * request. Otherwise a period of a second would last one and a half.
 */
import { type Ask, type Grant, type LoggedGrant, type Quota, type QuotaLimits, shareOf } from "./quota.ts";

/** Beyond this number of entries, two become one, which counts as long as the later. */
const ENTRIES_MAX = 32;

/** A grant whose tokens were all used by `spentUs`. */
export interface SpentGrant extends LoggedGrant {
  readonly spentUs: number;
}

/** `spent` must name no grant that was already reported. */
export function loggedGrantOf(
  before: Quota,
  limits: QuotaLimits,
  ask: Ask & { readonly batchUs: number; readonly spent: readonly SpentGrant[] },
): Grant {
  const { limit, periodUs } = limits;
  const fleetUs = Math.max(before.fleetUs, ask.nowUs);
  const grants = ask.spent
    .reduce(shortened, [...(before.grants ?? []), ...owedByRate(before, limits)])
    .filter(({ untilUs, tokens }) => tokens > 0 && untilUs + periodUs > fleetUs)
    .sort((a, b) => a.untilUs - b.untilUs);
  const available = grants.reduce((left, { tokens }) => left - tokens, limit);
  if (available < ask.least)
    return {
      tokens: 0,
      quota: before,
      waitUs: endOfOldest(grants, ask.least - available) + periodUs - fleetUs,
    };
  const tokens = shareOf(available, ask);
  grants.push({ untilUs: fleetUs + ask.batchUs, tokens });
  while (grants.length > ENTRIES_MAX) joinCheapest(grants);
  return { tokens, quota: { fleetUs, arrivalUs: 0, grants }, waitUs: 0 };
}

/** Returns the time until which the oldest `count` tokens can be used. */
function endOfOldest(grants: readonly LoggedGrant[], count: number): number {
  let left = count;
  for (const { untilUs, tokens } of grants) {
    left -= tokens;
    if (left <= 0) return untilUs;
  }
  return grants.at(-1)?.untilUs ?? 0;
}

/** Returns the tokens that were given out while the limit had a burst, and that its rate has not yet paid for. */
function owedByRate({ fleetUs, arrivalUs }: Quota, { limit, periodUs }: QuotaLimits): LoggedGrant[] {
  return [{ untilUs: fleetUs, tokens: Math.ceil(((arrivalUs - fleetUs) * limit) / periodUs) }];
}

/** A grant that was joined to a later one is not found, and counts longer. */
function shortened(grants: LoggedGrant[], { untilUs, tokens, spentUs }: SpentGrant): LoggedGrant[] {
  const at = grants.findIndex((grant) => grant.untilUs === untilUs && grant.tokens >= tokens);
  const found = grants[at];
  if (found === undefined || spentUs >= untilUs) return grants;
  return grants.toSpliced(at, 1, { untilUs: spentUs, tokens }, { untilUs, tokens: found.tokens - tokens });
}

/** Joins the two neighbours with which the fewest tokens lose the least time. */
function joinCheapest(grants: LoggedGrant[]): void {
  const pairs = grants.slice(1).map((later, at) => {
    const earlier = grants[at] as LoggedGrant;
    const untilUs = Math.max(earlier.untilUs, later.untilUs);
    const cost = earlier.tokens * Math.abs(later.untilUs - earlier.untilUs);
    return { at, cost, joined: { untilUs, tokens: earlier.tokens + later.tokens } };
  });
  const { at, joined } = pairs.reduce((best, pair) => (pair.cost < best.cost ? pair : best));
  grants.splice(at, 2, joined);
}
