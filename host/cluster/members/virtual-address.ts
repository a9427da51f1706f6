/**
 * One address for devices that know only one: the elected box holds it, by a hook of the user's.
 *
 * ```
 *   start ─► lose ─► elected ─► gain ─► renew, renew, … ─► lose ─► resign ─► stand again
 * ```
 * The first `lose` clears what a crash has left. A process that is killed or frozen runs no hook, so a hook
 * should let the address expire unless it is renewed.
 */
import type { Clock, Logger } from "../../io/seams.ts";
import type { Lease } from "../coordination/coordination.ts";

export const RENEW_MS = 2000;
/** After a failure: the other boxes come first. */
export const RETRY_MS = 5000;

export type AddressEvent = "gain" | "renew" | "lose";

export interface VirtualAddressOptions {
  readonly elect: (signal: AbortSignal) => Promise<Lease>;
  /** False while this node refuses devices, so that they should reach another. */
  readonly isAble?: () => boolean;
  /** Settles when the hook has ended; the signal ends it early. */
  readonly hook: (event: AddressEvent, signal?: AbortSignal) => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Returns what gives the address up. */
export function holdVirtualAddress(options: VirtualAddressOptions): () => Promise<void> {
  const closing = new AbortController();
  const ended = campaign(options, closing.signal);
  return () => {
    closing.abort();
    return ended;
  };
}

async function campaign(options: VirtualAddressOptions, closing: AbortSignal): Promise<void> {
  let isClear = false;
  while (!closing.aborted) {
    isClear ||= await succeeds(options, "lose");
    // It rejects while the site has no majority.
    const stands = isClear && options.isAble?.() !== false;
    const lease = stands ? await options.elect(closing).catch(() => undefined) : undefined;
    if (lease !== undefined) {
      await hold(options, lease, closing);
      // In this order, so that the next box gains it only when this one has let go.
      isClear = await succeeds(options, "lose");
      await lease.close();
    }
    await pause(options.clock, RETRY_MS, closing);
  }
}

async function hold(options: VirtualAddressOptions, lease: Lease, closing: AbortSignal): Promise<void> {
  const lost = new AbortController();
  const stop = lease.onLost(() => lost.abort());
  const over = AbortSignal.any([closing, lost.signal]);
  let event: AddressEvent = "gain";
  const mayHold = (): boolean => lease.isHeld && !over.aborted && options.isAble?.() !== false;
  while (mayHold() && (await succeeds(options, event, over))) {
    event = "renew";
    await pause(options.clock, RENEW_MS, over);
  }
  stop();
}

async function succeeds(
  { hook, logger }: VirtualAddressOptions,
  event: AddressEvent,
  signal?: AbortSignal,
): Promise<boolean> {
  try {
    await hook(event, signal);
    if (event !== "renew") logger.info("the hook of the virtual address has run", { event });
    return true;
  } catch (error) {
    if (signal?.aborted !== true)
      logger.error(
        "virtualAddress.hook failed, so this node does not hold the virtual IP address; run the hook by hand to see why it fails",
        {
          event,
          error: String(error),
        },
      );
    return false;
  }
}

function pause(clock: Clock, ms: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const end = (): void => {
      stop();
      signal.removeEventListener("abort", end);
      resolve();
    };
    const stop = clock.alarm(ms, end);
    signal.addEventListener("abort", end);
  });
}
