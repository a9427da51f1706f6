/**
 * Minimum on and off times protect a machine, such as a compressor that must rest before it starts again. So they
 * count from the relay's own last change, whether a decision, an interlock, a button or a power cut has made it.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { Decision } from "../../../model/arbiter/decisions.ts";
import { isNearAnswer } from "../../../model/value-answers.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { changesBefore } from "../../data/state/state-history.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { SiteTime } from "../site-time.ts";

export interface MinimumTimes {
  /** The value with which the machine runs. */
  readonly on: Value;
  readonly onMs: number;
  readonly offMs: number;
}

interface Position {
  readonly isOn: boolean;
  /** It is a site time. */
  readonly atMs: number;
}

interface Relay {
  /** The last change that a report has shown. */
  last?: Position | undefined;
  /** What a write or a restart may have done since the last report. */
  assumed?: Position | undefined;
}

interface Device {
  readonly row: DeviceRow;
  reported(state: string): Value | undefined;
  /** Returns undefined unless the state has minimum times, and this node drives it. */
  minimumsOf(state: string): MinimumTimes | undefined;
}

const NEVER = Number.POSITIVE_INFINITY;

/** Follows the changes of those relays of one device that have minimum times. */
export class Relays {
  readonly #host: GatewayHost;
  readonly #time: SiteTime;
  readonly #device: Device;
  readonly #relays = new Map<string, Relay>();

  constructor(host: GatewayHost, time: SiteTime, device: Device) {
    this.#host = host;
    this.#time = time;
    this.#device = device;
  }

  reported(state: string, value: Value | undefined): void {
    const relay = this.#relayOf(state);
    if (relay === undefined) return;
    const isOn = this.#runs(state, value);
    // Nobody knows since when a device has had the value that it is first found with.
    if (relay.last === undefined) relay.last = { isOn, atMs: -NEVER };
    else if (isOn !== relay.last.isOn || isOn === relay.assumed?.isOn)
      relay.last = { isOn, atMs: this.#time.nowMs() };
    relay.assumed = undefined;
  }

  /** The relay may have moved, although its report is lost or still on its way. A restart leaves it without a value. */
  mayHave(state: string, value: Value | undefined): void {
    const relay = this.#relayOf(state);
    const isOn = value === this.#device.minimumsOf(state)?.on;
    if (relay?.assumed !== undefined || relay?.last?.isOn === !isOn)
      relay.assumed = { isOn, atMs: this.#time.nowMs() };
  }

  /** Returns how much longer the decision must wait. Only a followed condition waits with a stop. */
  restMs(state: string, rank: Decision["rank"] | undefined, value: Value | undefined): number {
    const relay = this.#relayOf(state);
    const last = relay?.assumed ?? relay?.last;
    if (last === undefined || value === undefined || (rank !== "ordinary" && rank !== "condition")) return 0;
    const { on, onMs, offMs } = this.#device.minimumsOf(state) as MinimumTimes;
    const starts = value === on;
    const minimumMs = last.isOn === starts ? 0 : starts ? offMs : rank === "condition" ? onMs : 0;
    return minimumMs === 0 ? 0 : Math.max(last.atMs + minimumMs - this.#time.nowMs(), 0);
  }

  forget(): void {
    this.#relays.clear();
  }

  /** The history has the change from before this node has looked. */
  #relayOf(state: string): Relay | undefined {
    if (this.#device.minimumsOf(state) === undefined) this.#relays.delete(state);
    else if (!this.#relays.has(state)) {
      const [last, earlier] = changesBefore(this.#host, this.#device.row, state, Number.MAX_SAFE_INTEGER);
      const ageMs = last && earlier ? this.#time.recall(last.timeMs).ageMs() : NEVER;
      const value = this.#device.reported(state);
      const atMs = this.#time.nowMs() - (last === undefined || last.value === value ? ageMs : 0);
      this.#relays.set(state, value === undefined ? {} : { last: { isOn: this.#runs(state, value), atMs } });
    }
    return this.#relays.get(state);
  }

  #runs(state: string, value: Value | undefined): boolean {
    const { on } = this.#device.minimumsOf(state) as MinimumTimes;
    return isNearAnswer(on, value, this.#host.meanings.ofState(this.#device.row, state).accepts);
  }
}
