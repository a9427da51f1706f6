/**
 * The device's wall clock and its stamps. A board has no clock that outlives a power cut: the gateway tells
 * the time with each welcome and, now and then, with a durable acknowledgement; in between uptime counts on,
 * some 4 s a day off (50 ppm). Until the first welcome of a boot nothing is stamped: the gateway's stamp of
 * the record stands for it. Stamps begin anew with each boot; the stamp in the welcome puts them above all
 * that the gateway has seen.
 *
 * The hybrid logical clock (assembly/clock/hlc.ts) keeps stamps rising when the wall clock is set back, and
 * above what the gateway stamped before it told us.
 */

import { HLC_BYTES, hlcInit, hlcLast, hlcReceive, hlcTick } from "../../assembly/clock/hlc";
import { CommonKey, WelcomeKey } from "../../assembly/codec/keys.generated";
import { ARGUMENT } from "../../assembly/errors/codes.generated";
import { buildU64 } from "./build";
import { isSumming } from "./checksum";
import { hal_now_us } from "./hal";
import { reserve } from "./memory";
import { parseStamp, parseUint } from "./parse";

const DRIFT_MS_MAX: u32 = 60_000;
/** Latest time that is accepted, in some 4,000 years, so that there is room to count on. */
const GATEWAY_MS_MAX: u64 = 1 << 47;
/** 2020-01-01. A clock chip that has lost its battery starts in 2000. */
const APP_MS_MIN: f64 = 1_577_836_800_000;
const MS_BITS: u64 = 16;

const hlc: usize = reserve(HLC_BYTES);
hlcInit(hlc, DRIFT_MS_MAX, 0);
/** Wall clock at uptime 0 in microseconds since 1970, 0 until it is told. */
let originUs: u64 = 0;

/** The same by the app's own clock. It counts until a gateway tells the time, and never makes stamps. */
let appOriginUs: u64 = 0;

function wallMs(): u64 {
  return (originUs + hal_now_us()) / 1000;
}

/** Milliseconds since 1970 at an uptime, 0 until the time is told. */
export function clockWallMs(uptimeUs: u64): u64 {
  const origin = originUs == 0 ? appOriginUs : originUs;
  return origin == 0 ? 0 : (origin + uptimeUs) / 1000;
}

/** Returns the time now, or 0. A port that keeps it through a power-down gives it back to clock_set(). */
export function clock_ms(): f64 {
  return <f64>clockWallMs(hal_now_us());
}

/** The app's import: it has read the time from a clock chip or a GPS receiver. */
export function clock_set(ms: f64): i32 {
  if (!(ms >= APP_MS_MIN && ms < <f64>GATEWAY_MS_MAX)) return -ARGUMENT;
  appOriginUs = <u64>ms * 1000 - hal_now_us();
  return 0;
}

/**
 * Takes the gateway's wall clock from the parsed welcome or durableAck, if it is told. Only of a session that
 * is ours: an old one tells an old time.
 */
export function clockSet(): void {
  // The message `durableAck` has it under the same key.
  const gatewayMs = parseUint(WelcomeKey.wallMs);
  if (gatewayMs != 0 && gatewayMs < GATEWAY_MS_MAX) originUs = gatewayMs * 1000 - hal_now_us();
}

/**
 * Takes over the stamp of a welcome, however far ahead: it is the gateway's own, and later stamps exceed it.
 */
export function clockWelcome(): void {
  clockSet();
  const ms = parseStamp() >> MS_BITS;
  if (originUs != 0 && ms < GATEWAY_MS_MAX) hlcReceive(hlc, ms, parseStamp());
}

/**
 * Takes in the stamp of the parsed command or shadow, once we know the time. 0, or -CLOCK_DRIFT when it is
 * too far ahead. One whose milliseconds are not above ours drags nothing along: after a wall clock that was
 * set back, we and the gateway lead and count on alike.
 */
export function clockHear(): i32 {
  if (originUs == 0) return 0;
  const stamp = parseStamp();
  const ms = stamp >> MS_BITS;
  return hlcReceive(hlc, ms > hlcLast(hlc) >> MS_BITS ? wallMs() : ms, stamp);
}

/**
 * Adds the stamp to the message that is being built. Keys must ascend, so the stamp may not follow a higher one. An error that tells of the
 * boot before (key 12) is built before any welcome, and gets no stamp.
 */
export function clockStamp(): void {
  if (originUs != 0 && !isSumming()) buildU64(CommonKey.hlc, hlcTick(hlc, wallMs()));
}
