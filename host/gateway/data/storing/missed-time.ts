/**
 * Knows since when this node has missed the messages of an external broker, and which events other nodes have stored
 * since. The broker delivers those messages late (devices/plain/missed-messages.ts).
 *
 * The time is stored while the broker is away, because the log's last record is later if the node restarts then.
 */
import { DISK_FAILURES, ignoring } from "../../../../protocols/dropped-errors.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { StateStore } from "../../../store/state-store.ts";
import type { Applied } from "../state/apply-message.ts";

const KEY = "gateway/missed-since";
/** A device's older events count as new, because losing one is worse than doubling it. */
const DEVICE_EVENTS_MAX = 1_000;
/** While no message is missed, this many cover the time that a node needs to notice a lost broker. */
const RECENT_EVENTS_MAX = 16;
/** The late messages are over when the broker has been back for this long. */
export const LATE_MS = 600_000;

interface CopiedEvent {
  readonly name: string;
  readonly value: Value | undefined;
  readonly timeMs: number;
}

export class MissedTime {
  readonly #state: StateStore;
  /** The events of third-party devices that other nodes have stored, the oldest first. */
  readonly #events = new Map<string, CopiedEvent[]>();
  #sinceMs: number | undefined;
  #storedMs: number | undefined;
  /** When the broker came back. It is undefined while the broker is away. */
  #returnedMs: number | undefined;

  constructor(state: StateStore) {
    this.#state = state;
  }

  get sinceMs(): number | undefined {
    return this.#sinceMs;
  }

  /** Takes the time of the log's last record from before the start. */
  started(stoppedMs: number | undefined): void {
    const stored = this.#state.get(KEY);
    this.#storedMs = stored && Number(new TextDecoder().decode(stored));
    this.#sinceMs = this.#storedMs ?? stoppedMs;
  }

  brokerLost(sinceMs: number): void {
    this.#sinceMs = sinceMs;
    this.#returnedMs = undefined;
  }

  brokerReturned(nowMs: number): void {
    this.#returnedMs = nowMs;
  }

  /** Takes the records of other nodes. */
  copied(applied: readonly Applied[]): void {
    for (const one of applied) {
      if (one.type !== "event" || one.row.model === undefined) continue;
      const events = this.#events.getOrInsert(one.row.id, []);
      const isOver = one.timeMs - (this.#returnedMs ?? one.timeMs) > LATE_MS;
      events.push({ name: one.name, value: one.value, timeMs: one.timeMs });
      events.splice(0, events.length - (isOver ? RECENT_EVENTS_MAX : DEVICE_EVENTS_MAX));
    }
  }

  /** Returns whether another node has stored such an event while this one was away. Each stored event counts once. */
  takeEvent(device: string, { name, value }: Omit<CopiedEvent, "timeMs">): boolean {
    const events = this.#events.get(device) ?? [];
    const at = events.findIndex(
      (one) => one.timeMs > (this.#sinceMs ?? one.timeMs) && one.name === name && one.value === value,
    );
    if (at >= 0) events.splice(at, 1);
    return at >= 0;
  }

  /** Stores the time while the broker is away, and removes it afterwards. */
  save(): void {
    const wantedMs = this.#returnedMs === undefined ? this.#sinceMs : undefined;
    if (wantedMs === this.#storedMs) return;
    this.#storedMs = wantedMs;
    const value = wantedMs === undefined ? undefined : new TextEncoder().encode(String(wantedMs));
    this.#state
      .transaction((transaction) => (value ? transaction.put(KEY, value) : transaction.delete(KEY)))
      .then(() => this.#state.flush())
      .catch(ignoring(DISK_FAILURES));
  }
}
