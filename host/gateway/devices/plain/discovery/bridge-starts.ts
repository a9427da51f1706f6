/**
 * Finds the stored states that a discovered bridge repeats when it starts, as Z-Wave JS UI does. Such a state does not
 * show that its device is there, and the bridge may have missed a change.
 *
 * Discovery does not say what a bridge is. But an availability topic that several devices share can only be a bridge's.
 * Its `online` is followed by one message on each state topic if the bridge has started, and by none if it has only
 * reconnected. No reading is dropped because of this, since messages without states are left alone.
 */
import type { Cached } from "../decoder.ts";
import type { DiscoveredDevice } from "./entities.ts";

/** A bridge has repeated its states within this time of its `online`. */
const ROUND_MS = 30_000;

interface Round {
  readonly untilMs: number;
  readonly origin: Cached;
  /** The topics that have had their message. */
  readonly taken: Set<string>;
}

/** All times are monotonic. */
export class BridgeStarts {
  readonly #rounds = new WeakMap<DiscoveredDevice, Round>();

  /** If the bridge was not seen offline, a new value is a report that has waited for the connection. */
  connected(devices: Iterable<DiscoveredDevice>, wasOffline: boolean, nowMs: number): void {
    const origin = { round: "reloaded", isHeard: false, isOnlyIfUnchanged: !wasOffline } as const;
    for (const device of devices)
      this.#rounds.set(device, { untilMs: nowMs + ROUND_MS, origin, taken: new Set() });
  }

  /** Takes a message with states, and returns undefined if it is a report. */
  originOf(device: DiscoveredDevice, topic: string, nowMs: number): Cached | undefined {
    const round = this.#rounds.get(device);
    if (round !== undefined && nowMs >= round.untilMs) this.#rounds.delete(device);
    else if (round !== undefined && !round.taken.has(topic)) {
      round.taken.add(topic);
      return round.origin;
    }
    return undefined;
  }
}
