/**
 * Unless they are stored where they enter (stored-states.ts), only the node that attends to a device stores
 * its states. For a few seconds after an owner has died, and while the nodes start, no node does. A leak
 * sensor may not repeat what it sends then for an hour.
 *
 * So each node keeps the messages with states that it has left to another node. If the stored states do not
 * show them soon, the first node that attends to the device stores them.
 */

import { guarded } from "../../../io/boundary.ts";
import type { Delivery, Dispose } from "../../../io/seams.ts";
import type { ProxyHost } from "../links/proxy-port.ts";
import type { Decoded } from "./decoder.ts";
import { DeviceValues } from "./device-values.ts";

const LOOK_MS = 1000;
/** With an external broker, a node stands in for a dead owner after 15 s. Nothing takes longer. */
const KEEP_MS = 30_000;
/** A further message of a device replaces its oldest one. */
const MESSAGES_MAX = 16;
/** The messages of further devices are not kept. */
const DEVICES_MAX = 20_000;

export interface Unattended {
  readonly decoded: Decoded;
  readonly delivery: Delivery;
  /** Stores the message's states and presence, which arrived so long ago. */
  readonly store: (agoMs: number) => void;
}

interface Kept extends Unattended {
  /** It is monotonic. */
  readonly arrivedMs: number;
  /** It has been compared with the stored states. */
  readonly isMissing?: boolean;
}

export class UnattendedStates {
  readonly #host: ProxyHost;
  /** The oldest message comes first. */
  readonly #byDevice = new Map<string, Kept[]>();
  #stopAlarm: Dispose | undefined;

  constructor(host: ProxyHost) {
    this.#host = host;
  }

  add(device: string, message: Unattended, waitedMs: number): void {
    const { decoded } = message;
    const kept = this.#byDevice.get(device);
    // A last will is kept only behind states, which would make the device look alive.
    if (decoded.states.length === 0 && (kept === undefined || decoded.presence === undefined)) return;
    if (kept === undefined && this.#byDevice.size >= DEVICES_MAX) return;
    const arrivedMs = this.#host.clock.monotonicMs() - waitedMs;
    this.#byDevice.set(device, [...(kept ?? []).slice(1 - MESSAGES_MAX), { ...message, arrivedMs }]);
    this.#lookLater();
  }

  /** Stores what is missing of a device that this node attends to now. Call it before any newer message. */
  store(device: string): void {
    const kept = this.#byDevice.get(device);
    if (kept === undefined) return;
    this.#byDevice.delete(device);
    const { clock, monitor } = this.#host;
    const store = guarded((one: Kept) => one.store(clock.monotonicMs() - one.arrivedMs), {
      reports: monitor,
      component: "plain",
      senderOf: ({ delivery }) => `${device} on "${delivery.topic}"`,
    });
    for (const one of this.#missing(device, kept)) store(one);
  }

  close(): void {
    this.#stopAlarm?.();
    this.#byDevice.clear();
  }

  #lookLater(): void {
    this.#stopAlarm ??= this.#host.clock.alarm(LOOK_MS, () => this.#look(), { background: true });
  }

  #look(): void {
    const { clock, storing } = this.#host;
    const nowMs = clock.monotonicMs();
    this.#stopAlarm = undefined;
    for (const [device, kept] of this.#byDevice) {
      // The owner's record of the message may still be on its way to this node.
      if (nowMs - (kept[0] as Kept).arrivedMs < LOOK_MS) continue;
      const recent = kept.filter(({ arrivedMs }) => nowMs - arrivedMs < KEEP_MS);
      const missing = recent.at(-1)?.isMissing ? recent : this.#missing(device, recent);
      const last = missing.at(-1);
      if (last === undefined) {
        this.#byDevice.delete(device);
        continue;
      }
      this.#byDevice.set(device, missing);
      if (storing.attendsTo(device, last.delivery)) this.store(device);
    }
    if (this.#byDevice.size > 0) this.#lookLater();
  }

  /** Returns the messages that are newer than the stored states, unless they would change nothing. */
  #missing(device: string, kept: readonly Kept[]): Kept[] {
    const { clock } = this.#host;
    const known = this.#host.known(device);
    const storedAgoMs = clock.wallMs() - (known?.reportedMs ?? Number.NEGATIVE_INFINITY);
    const newer = kept.filter(({ arrivedMs }) => clock.monotonicMs() - arrivedMs <= storedAgoMs);
    if (newer.length === 0) return [];
    const values = new DeviceValues(known);
    const sent = newer.flatMap(({ decoded }) =>
      decoded.states.map((state) => [values.state(state)?.name ?? "", state.value] as const),
    );
    // The node that the device is connected to may have stored a whole burst before it arrived here.
    const mayBeStored = storedAgoMs - (clock.monotonicMs() - (newer[0] as Kept).arrivedMs) < LOOK_MS;
    const isNew = [...(mayBeStored ? new Map(sent) : sent)].some(
      ([name, value]) => known?.reported?.[name] !== value,
    );
    return isNew ? newer.map((one) => ({ ...one, isMissing: true })) : [];
  }
}
