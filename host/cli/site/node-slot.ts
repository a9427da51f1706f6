/**
 * Gives each node of a site a slot number that no other node has; the boot numbers of third-party devices are
 * made from it (gateway/ingest/adapter-boots.ts). The node claims the slot in the replicated store and notes
 * it in its data folder, because it must know its slot when it starts without a majority.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Coordination } from "../../cluster/coordination/coordination.ts";
import { untilDone } from "../../cluster/coordination/followed.ts";
import { SLOTS } from "../../gateway/ingest/adapter-boots.ts";
import { readText } from "../../io/access-store.ts";
import type { Clock, Dispose, Random } from "../../io/seams.ts";

const PREFIX = "slots/";
const FILE = "slot";

/**
 * The slot belongs to the data folder: a node with a new disk does not know which boots its predecessor used,
 * so it takes another slot. Until its first claim is answered, it uses the slot that it asks for first.
 */
export function claimSlot(
  {
    coordination,
    clock,
    random,
  }: { readonly coordination: Coordination; readonly clock: Clock; readonly random: Random },
  { gateway, data }: { readonly gateway: string; readonly data: string },
): { readonly get: () => number; readonly close: Dispose } {
  const path = join(data, FILE);
  const noted = readText(path);
  const [number, name, folder] = noted?.split(" ") ?? [];
  const isOwn = name === gateway && Number(number) >= 1 && Number(number) < SLOTS;
  const holder = `${gateway} ${isOwn ? folder : random.u32()}`;
  // Slot 0 belongs to a gateway that runs alone.
  let slot = isOwn ? Number(number) : 1 + (random.u32() % (SLOTS - 1));
  const close = untilDone(clock, async () => {
    const taken = await slotsOf(coordination);
    const all = Array.from({ length: SLOTS - 1 }, (_, step) => 1 + ((slot - 1 + step) % (SLOTS - 1)));
    const wanted = all.find((one) => taken.get(one) === holder) ?? all.find((one) => !taken.has(one));
    if (wanted === undefined) throw new Error(`A site has at most ${SLOTS - 1} nodes.`);
    const value = new TextEncoder().encode(holder);
    if (!taken.has(wanted) && !(await coordination.compareAndSet(PREFIX + wanted, undefined, value)))
      throw new Error("Another node has just claimed the slot.");
    slot = wanted;
    if (noted !== `${slot} ${holder}`) writeFileSync(path, `${slot} ${holder}`, { flush: true });
    await releaseSlot(coordination, gateway, slot);
  });
  return { get: () => slot, close };
}

export async function releaseSlot(
  coordination: Coordination,
  gateway: string,
  except?: number,
): Promise<void> {
  for (const [slot, holder] of await slotsOf(coordination))
    if (holder.startsWith(`${gateway} `) && slot !== except) await coordination.delete(PREFIX + slot);
}

async function slotsOf(coordination: Coordination): Promise<ReadonlyMap<number, string>> {
  const entries = await coordination.list(PREFIX);
  return new Map(
    entries.map(({ key, value }) => [Number(key.slice(PREFIX.length)), new TextDecoder().decode(value)]),
  );
}
