/**
 * Hybrid logical clock over the core's; assembly/clock/hlc.ts has the algorithm. Stamps are 48 bits of ms and
 * 16 logical.
 */
import { TardigradeError } from "../../protocols/error.ts";
import { type Core, checkHandle, codeOfStatus } from "./core.ts";
import { heldFor } from "./forgotten.ts";

const LOGICAL_BITS = 16n;

export interface HybridClockOptions {
  /**
   * Remote timestamps that are further ahead than this are refused. Default 60,000. Infinity accepts every
   * timestamp.
   */
  readonly driftMsMax?: number;
  /** The bound that the previous run persisted. Timestamps begin above it. */
  readonly floor?: bigint;
}

export interface HybridClock extends Disposable {
  /**
   * Returns a timestamp that is higher than all earlier ones. Throws CLOCK_DRIFT if the clock has reached its
   * persisted bound.
   */
  tick(): bigint;
  /**
   * Merges a remote timestamp, so that the next tick is higher. Throws CLOCK_DRIFT if it is too far ahead.
   */
  receive(remote: bigint): void;
  last(): bigint;
  /**
   * Returns a bound that is `aheadMs` in the future. Write it to disk, and then pass it to boundPersisted.
   */
  reserve(aheadMs: number): bigint;
  boundPersisted(bound: bigint): void;
}

export function createHybridClock(
  core: Core,
  clock: { wallMs(): number },
  options: HybridClockOptions = {},
): HybridClock {
  const { raw } = core;
  const { driftMsMax = 60_000, floor = 0n } = options;
  const isBounded = driftMsMax !== Number.POSITIVE_INFINITY;
  const handle = checkHandle(
    raw.clockCreate(isBounded ? driftMsMax : 0, floor),
    "The hybrid clock could not be created.",
  );
  const own = { handle };
  return {
    tick: () => {
      const stamp = BigInt.asUintN(64, raw.clockTick(own.handle, clock.wallMs()));
      if (stamp !== 0n) return stamp;
      throw new TardigradeError(
        "CLOCK_DRIFT",
        "The clock has reached its persisted bound; persist a new bound before you ask for more timestamps.",
      );
    },
    receive: (remote) => {
      // By its own wall clock no stamp is ahead.
      const status = raw.clockReceive(own.handle, isBounded ? clock.wallMs() : stampMs(remote), remote);
      if (status === 0) return;
      throw new TardigradeError(
        codeOfStatus(status),
        "A remote clock is further ahead than the drift bound; set that machine's clock.",
        { context: { component: "hybrid-clock", remoteMs: stampMs(remote), wallMs: clock.wallMs() } },
      );
    },
    last: () => BigInt.asUintN(64, raw.clockLast(own.handle)),
    reserve: (aheadMs) => BigInt.asUintN(64, raw.clockReserve(own.handle, clock.wallMs(), aheadMs)),
    boundPersisted: (bound) => {
      raw.clockBoundSet(own.handle, bound);
    },
    [Symbol.dispose]: heldFor(own, core, { handles: { clockFree: handle } }),
  };
}

/** Returns the wall-clock part of a timestamp, in milliseconds. */
export function stampMs(stamp: bigint): number {
  return Number(stamp >> LOGICAL_BITS);
}
