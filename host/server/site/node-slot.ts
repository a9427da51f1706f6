/**
 * Gives each node of a site a slot number that no other node has; the boot numbers of third-party devices are
 * made from it (gateway/data/ingest/adapter-boots.ts). The node claims the slot in the replicated store and notes
 * it in its data folder, because it must know its slot when it starts without a majority.
 */
import { join } from "node:path";
import type { Coordination } from "../../cluster/coordination/coordination.ts";
import { untilDone } from "../../cluster/coordination/followed.ts";
import { SLOTS } from "../../gateway/data/ingest/adapter-boots.ts";
import { changeText, readText } from "../../io/access-store.ts";
import type { Clock, Dispose, Random } from "../../io/seams.ts";

const PREFIX = "slots/";
const FILE = "slot";
const utf8 = new TextEncoder();

export interface SlotParts {
  readonly coordination: Pick<Coordination, "list" | "compareAndSet">;
  readonly clock: Clock;
  readonly random: Random;
  readonly gateway: string;
  /** The data folder. */
  readonly data: string;
  /** Lists the nodes of the site. */
  readonly names: () => Promise<readonly string[]>;
}

/**
 * The slot belongs to the data folder: a node with a new disk does not know which boots its predecessor used,
 * so it takes another slot. Until its first claim is answered, it uses the slot that it asks for first.
 */
export function claimSlot({ coordination, clock, random, gateway, data, names }: SlotParts): {
  readonly get: () => number;
  readonly close: Dispose;
} {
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
    const members = await names();
    // A removed node may still store behind a partition, so its slot is taken only when no other is left.
    const isAbandoned = (one: number): boolean =>
      !members.some((member) => member !== gateway && taken.get(one)?.startsWith(`${member} `));
    const wanted =
      all.find((one) => taken.get(one) === holder) ??
      all.find((one) => !taken.has(one)) ??
      all.find(isAbandoned);
    if (wanted === undefined) throw new Error(`A site has at most ${SLOTS - 1} nodes.`);
    const before = taken.get(wanted);
    const expected = before === undefined ? undefined : utf8.encode(before);
    if (
      before !== holder &&
      !(await coordination.compareAndSet(PREFIX + wanted, expected, utf8.encode(holder)))
    )
      throw new Error("Another node has just claimed the same node number, so this node tries another.");
    slot = wanted;
    if (noted !== `${slot} ${holder}`)
      await changeText(path, async () => ({ text: `${slot} ${holder}`, result: undefined }));
  });
  return { get: () => slot, close };
}

async function slotsOf(coordination: SlotParts["coordination"]): Promise<ReadonlyMap<number, string>> {
  const entries = await coordination.list(PREFIX);
  return new Map(
    entries.map(({ key, value }) => [Number(key.slice(PREFIX.length)), new TextDecoder().decode(value)]),
  );
}
