/**
 * One address for devices that know only one: the elected node holds it, by a hook of the user's.
 *
 * ```
 *   start ─► lose ─► elected ─► gain ─► renew, renew, … ─► lose ─► resign ─► stand again
 * ```
 * The first `lose` clears what a crash has left. A process that is killed or frozen runs no hook, so a hook
 * should let the address expire unless it is renewed.
 */
import type { Clock, Logger } from "../../io/seams.ts";
import type { Lease } from "../coordination/coordination.ts";
import { pause, runSingleton } from "../coordination/singleton.ts";

export const RENEW_MS = 2000;
/** After a failure: the other nodes come first. */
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
  const { clock, elect, isAble = () => true } = options;
  let isClear = false;
  return runSingleton({
    clock,
    elect,
    retryMs: RETRY_MS,
    restMs: RETRY_MS,
    mayStand: async () => {
      isClear ||= await succeeds(options, "lose");
      return isClear && isAble();
    },
    run: async (lease, over) => {
      let event: AddressEvent = "gain";
      while (lease.isHeld && !over.aborted && isAble() && (await succeeds(options, event, over))) {
        event = "renew";
        await pause(clock, RENEW_MS, over);
      }
      isClear = await succeeds(options, "lose");
    },
  }).close;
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
