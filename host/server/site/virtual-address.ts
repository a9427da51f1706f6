/** Lets a gateway stand for its site's virtual address, with the hook of its tardigrade.yaml. */
import type { Lease } from "../../cluster/coordination/coordination.ts";
import { KvCoordination } from "../../cluster/coordination/kv-coordination.ts";
import { type AddressEvent, holdVirtualAddress } from "../../cluster/members/virtual-address.ts";
import type { Core } from "../../core/core.ts";
import { runHook } from "../../io/hook.ts";
import { systemRandom } from "../../io/random.ts";
import type { Clock, Logger } from "../../io/seams.ts";
import type { SiteAccess } from "./site-access.ts";

const HOOK_MS = 5000;
/** So devices keep their broker after `tardi cluster alone`. */
const UNOPPOSED: Lease = { isHeld: true, onLost: () => () => undefined, close: async () => undefined };

export interface VirtualAddressParts {
  readonly site: string;
  readonly shared: SiteAccess | undefined;
  /** False while this node refuses devices. */
  readonly isAble: () => boolean;
  readonly core: Core;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Returns what gives the address up. */
export function openVirtualAddress(
  command: readonly string[],
  { site, shared, isAble, core, clock, logger }: VirtualAddressParts,
): () => Promise<void> {
  const hook = (event: AddressEvent, signal?: AbortSignal): Promise<void> => {
    const over = new AbortController();
    const abort = (): void => over.abort();
    const stop = clock.alarm(HOOK_MS, abort);
    signal?.addEventListener("abort", abort);
    return runHook([...command, event], over.signal).finally(() => {
      stop();
      signal?.removeEventListener("abort", abort);
    });
  };
  if (shared === undefined) return holdVirtualAddress({ hook, clock, logger, elect: async () => UNOPPOSED });
  const kv = shared.openKv();
  const coordination = new KvCoordination({ core, clock, random: systemRandom() }, { kv, site });
  const name = new TextEncoder().encode(shared.gateway);
  const giveUp = holdVirtualAddress({
    hook,
    clock,
    logger,
    isAble,
    elect: (signal) => coordination.elect("virtual-address", name, { signal }),
  });
  return async () => {
    await giveUp();
    await coordination.close();
    kv.close();
  };
}
