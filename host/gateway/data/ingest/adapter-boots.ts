/**
 * Boot numbers of third-party devices. Such a device does not number its messages, so the node that stores
 * them does (links/proxy-device.ts). Several nodes may do that at once without hearing each other, and their
 * logs merge as a set of (device, boot, seq). So no two nodes may ever choose the same boot:
 *
 *   boot = counter x 64 + slot
 *
 * Each node of a site has a slot of its own, and a gateway that runs alone has slot 0. The counter is above
 * every counter that the node knows for the device. It also follows the wall clock, so that a node whose data
 * was restored from a backup does not repeat the boots that it used after that backup.
 */
import type { Random } from "../../../io/seams.ts";

export const SLOTS = 64;
/** No board restarts this often, so a boot from here on belongs to a third-party device. */
const COUNTER_MIN = 2 ** 18;
const COUNTERS = 2 ** 32 / SLOTS;
/** The clock fills the counters until 2058. The rest is for counting on after a clock that was far ahead. */
const CLOCK_COUNTER_MAX = COUNTERS - 2 ** 22;
const EPOCH_MS = Date.UTC(2026, 0, 1);
const COUNTER_MS = 16_000;
/** Where the clock is behind the counter, a random step guards against a restored backup in its place. */
const STEP_MASK = 0x3f;

export function nextAdapterBoot(
  highestKnown: number,
  { slot, wallMs, random }: { readonly slot: number; readonly wallMs: number; readonly random: Random },
): number {
  const elapsed = Math.max(0, Math.floor((wallMs - EPOCH_MS) / COUNTER_MS));
  const byClock = Math.min(COUNTER_MIN + elapsed, CLOCK_COUNTER_MAX);
  const known = Math.floor(highestKnown / SLOTS);
  const counter = byClock > known ? byClock : known + 1 + (random.u32() & STEP_MASK);
  return (counter < COUNTERS ? counter : byClock) * SLOTS + slot;
}

export function isAdapterBoot(boot: number): boolean {
  return boot >= COUNTER_MIN * SLOTS;
}

/** Returns the newest boot of each slot. Its node may still be using it, however old it is. */
export function liveAdapterBoots<Boot extends { readonly boot: number }>(boots: readonly Boot[]): Boot[] {
  const newest = new Map<number, Boot>();
  for (const one of boots)
    if (isAdapterBoot(one.boot) && one.boot > (newest.get(one.boot % SLOTS)?.boot ?? 0))
      newest.set(one.boot % SLOTS, one);
  return [...newest.values()];
}
