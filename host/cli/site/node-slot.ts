/**
 * Gives each node of a site a slot number that no other node has; the boot numbers of third-party devices are
 * made from it (gateway/ingest/adapter-boots.ts). The node claims the slot in the replicated store and notes
 * it in its data folder, because it must know its slot when it starts without a majority.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { crc32 } from "../../../protocols/crc.ts";
import type { Coordination } from "../../cluster/coordination/coordination.ts";
import { untilDone } from "../../cluster/coordination/followed.ts";
import { SLOTS } from "../../gateway/ingest/adapter-boots.ts";
import { readText } from "../../io/access-store.ts";
import type { Clock, Dispose } from "../../io/seams.ts";

const PREFIX = "slots/";
const FILE = "slot";

/** Until its first claim is answered, a node uses the slot that it asks for first. */
export function claimSlot(
  { coordination, clock }: { readonly coordination: Coordination; readonly clock: Clock },
  { gateway, data }: { readonly gateway: string; readonly data: string },
): { readonly get: () => number; readonly close: Dispose } {
  const name = new TextEncoder().encode(gateway);
  const path = join(data, FILE);
  const [noted, notedFor] = readText(path)?.split(" ") ?? [];
  // Slot 0 belongs to a gateway that runs alone.
  let slot = notedFor === gateway ? Number(noted) : 1 + (crc32(name) % (SLOTS - 1));
  const close = untilDone(clock, async () => {
    const taken = await slotsOf(coordination);
    const free = Array.from({ length: SLOTS - 1 }, (_, step) => 1 + ((slot - 1 + step) % (SLOTS - 1)));
    const wanted = free.find((one) => taken.get(one) === gateway) ?? free.find((one) => !taken.has(one));
    if (wanted === undefined) throw new Error(`A site has at most ${SLOTS - 1} nodes.`);
    if (!taken.has(wanted) && !(await coordination.compareAndSet(PREFIX + wanted, undefined, name)))
      throw new Error("Another node has just claimed the slot.");
    slot = wanted;
    if (notedFor !== gateway || Number(noted) !== slot)
      writeFileSync(path, `${slot} ${gateway}`, { flush: true });
  });
  return { get: () => slot, close };
}

export async function releaseSlot(coordination: Coordination, gateway: string): Promise<void> {
  for (const [slot, holder] of await slotsOf(coordination))
    if (holder === gateway) await coordination.delete(PREFIX + slot);
}

async function slotsOf(coordination: Coordination): Promise<ReadonlyMap<number, string>> {
  const entries = await coordination.list(PREFIX);
  return new Map(
    entries.map(({ key, value }) => [Number(key.slice(PREFIX.length)), new TextDecoder().decode(value)]),
  );
}
