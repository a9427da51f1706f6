/**
 * The fleet's account of a rate limit: how far the tokens that were given out reach, by the generic cell rate
 * algorithm (ITU-T I.371, as a virtual schedule), in the fleet's own time (fleet-clock.ts). It stands under
 * one key of the replicated store, and is changed by compare-and-set.
 *
 *   +0 "TFL1" u32   +4 grants u32   +8 fleet's time u64
 *   +16 theoretical arrival time u64      microseconds, little-endian
 *   +24 for each grant: until u64, tokens u32      only for a limit without a burst (grant-log.ts)
 *
 * Tokens of grants at fleet times a to b are at most burst + (b - a) x rate, and one for the rounding.
 */
import { BEYOND_U53, putU32, putU53, u32At, u53At } from "../../cluster/bytes.ts";

export interface Quota {
  /** Fleet time of the last grant. */
  readonly fleetUs: number;
  /** Theoretical arrival time: the rate is given out until then. */
  readonly arrivalUs: number;
  readonly grants?: readonly LoggedGrant[];
}

export interface LoggedGrant {
  /** The fleet time after which none of its tokens is used. */
  readonly untilUs: number;
  readonly tokens: number;
}

export interface Ask {
  readonly nowUs: number;
  readonly wanted: number;
  readonly least: number;
}

export interface QuotaLimits {
  /** Tokens a period. */
  readonly limit: number;
  readonly periodUs: number;
  /** Tokens after a quiet time. */
  readonly burst: number;
  /** Whether no period may have more than the limit. The account is then a log of grants. */
  readonly isStrict?: boolean;
}

export interface Grant {
  readonly tokens: number;
  /** After it. */
  readonly quota: Quota;
  /** Without tokens: until `least` of them may be had. */
  readonly waitUs: number;
}

export const FIRST_QUOTA: Quota = { fleetUs: 0, arrivalUs: 0 };
const MAGIC = 0x314c_4654;
const BYTES = 24;
const GRANT_BYTES = 12;

/** Returns up to `wanted` tokens, and at least `least`. Beyond that, half is left for whoever asks next. */
export function shareOf(available: number, { wanted, least }: Ask): number {
  return Math.max(least, Math.min(wanted, Math.ceil(available / 2)));
}

/** Grants a share of the tokens that are there, or none if they are fewer than `least`. */
export function grantOf(before: Quota, { limit, periodUs, burst }: QuotaLimits, ask: Ask): Grant {
  const fleetUs = Math.max(before.fleetUs, ask.nowUs);
  const arrivalUs = Math.max(before.arrivalUs, fleetUs);
  const costUs = (tokens: number): number => Math.ceil((tokens * periodUs) / limit);
  const roomUs = costUs(burst) - (arrivalUs - fleetUs);
  const available = Math.min(burst, Math.floor((roomUs * limit) / periodUs));
  if (available < ask.least) return { tokens: 0, quota: before, waitUs: costUs(ask.least) - roomUs };
  const tokens = shareOf(available, ask);
  return { tokens, quota: { fleetUs, arrivalUs: arrivalUs + costUs(tokens) }, waitUs: 0 };
}

export function encodeQuota({ fleetUs, arrivalUs, grants = [] }: Quota): Uint8Array {
  const bytes = new Uint8Array(BYTES + grants.length * GRANT_BYTES);
  putU32(bytes, 0, MAGIC);
  putU32(bytes, 4, grants.length);
  putU53(bytes, 8, fleetUs);
  putU53(bytes, 16, arrivalUs);
  for (const [index, { untilUs, tokens }] of grants.entries()) {
    putU53(bytes, BYTES + index * GRANT_BYTES, untilUs);
    putU32(bytes, BYTES + index * GRANT_BYTES + 8, tokens);
  }
  return bytes;
}

/** Undefined for bytes that are none, or a later version's. */
export function decodeQuota(bytes: Uint8Array): Quota | undefined {
  if (bytes.length < BYTES || u32At(bytes, 0) !== MAGIC) return undefined;
  if (bytes.length !== BYTES + u32At(bytes, 4) * GRANT_BYTES) return undefined;
  const [fleetUs, arrivalUs] = [u53At(bytes, 8), u53At(bytes, 16)];
  const grants = Array.from({ length: u32At(bytes, 4) }, (_, index) => ({
    untilUs: u53At(bytes, BYTES + index * GRANT_BYTES),
    tokens: u32At(bytes, BYTES + index * GRANT_BYTES + 8),
  }));
  if ([fleetUs, arrivalUs, ...grants.map(({ untilUs }) => untilUs)].includes(BEYOND_U53)) return undefined;
  return { fleetUs, arrivalUs, ...(grants.length > 0 && { grants }) };
}
