/** Sends decisions to a device that an adapter speaks for: an MQTT, Modbus or Firmata device. */

import { TardigradeError } from "../../../../protocols/error.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import {
  amend,
  decisionIn,
  deliveryName,
  isHeld,
  presentValue,
  winnerOf,
} from "../../../model/arbiter/arbiter.ts";
import { type Decision, type Output, SLOTS } from "../../../model/arbiter/decisions.ts";
import { codeOf } from "../../../model/ports.ts";
import type { WriteOutcome } from "../../data/adapter-writes.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { TIMER_MARGIN_MS, type Unsent } from "./channel.ts";
import { type Delivery, REPEAT_MS } from "./delivery.ts";
import type { DesiredStore } from "./desired-store.ts";
import { timerOf } from "./device-timer.ts";
import { givenUp, withoutGivenUp } from "./given-up.ts";
import { decisionRefusalOf } from "./refusals.ts";
import type { Moment } from "./reports.ts";

/** These families report a state after each write, even if it has not changed. Many others stay silent. */
const ALWAYS_ANSWERING: ReadonlySet<string> = new Set(["tasmota", "zigbee2mqtt", "modbus", "firmata"]);
/** These failures judge the request. Any other may pass, so the write is repeated soon. */
const LASTING_FAILURES = /^(ARGUMENT|NOT_FOUND|MODBUS_REFUSED|SHADOW_INVALID|COMMAND_UNKNOWN)$/;
/** After these passing failures, the device may have carried the write out. */
const UNSURE_FAILURES = /^(COMMAND_FAILED|COMMAND_OUTCOME_UNKNOWN)$/;
const WITH_TIMERS: ReadonlySet<string> = new Set(["tasmota", "shelly"]);

export function alwaysAnswers({ app, board }: DeviceRow): boolean {
  return ALWAYS_ANSWERING.has(app) || ALWAYS_ANSWERING.has(board);
}

/** "untimed" means that the device's timer could be neither set nor cancelled, so another write must follow. */
type Written = WriteOutcome | "untimed";

/** What the channel needs of the device's reconciler. */
interface Device {
  readonly id: string;
  readonly row: DeviceRow;
  readonly now: Moment;
  reported(state: string): Value | undefined;
  deliveryOf(state: string): Delivery;
  change(state: string, edit: (output: Output, nowMs: number) => Output): Output;
  passSoon(): void;
}

export class AdapterChannel {
  /** Present if the device is polled. */
  pollNow: (() => void) | undefined;
  readonly #host: GatewayHost;
  readonly #store: DesiredStore;
  readonly #device: Device;
  /** The desired version that the adapter has been told to report. */
  #version = 0;
  /** For each state, the last decision that has caused a poll. */
  readonly #polledFor = new Map<string, string>();

  constructor(host: GatewayHost, store: DesiredStore, device: Device) {
    this.#host = host;
    this.#store = store;
    this.#device = device;
  }

  greeted(): void {
    this.#version = 0;
  }

  /**
   * A step under an override is not written, and neither is the end of a run while another run goes on. Only
   * a poll can show whether a change at the device came before such a decision or after it.
   */
  pollIfOverruled(state: string, output: Output): void {
    const winner = this.pollNow && winnerOf(output);
    if (winner === undefined || isHeld(winner)) return;
    const overruled = output.decisions.find(
      ({ order, outcome, hasYielded }) => order > winner.order && outcome !== "withdrawn" && !hasYielded,
    );
    if (overruled === undefined || this.#polledFor.get(state) === deliveryName(overruled)) return;
    this.#polledFor.set(state, deliveryName(overruled));
    this.pollNow?.();
  }

  /** Returns when to call it again. `isComplete` says that nothing is held back. */
  send(unsent: readonly Unsent[], isComplete: boolean, now: Moment): number {
    const host = this.#host;
    let nextMs = Number.POSITIVE_INFINITY;
    for (const one of unsent.toSorted((a, b) => a.decision.order - b.decision.order)) {
      // A broker keeps a desired value for a device that sleeps. Any other would arrive out of date, which
      // is no reason to hold back what makes something safe: the device may be there after all.
      const isWorthTrying =
        one.delivery.isPatient(one.decision) || (one.isSafe && one.decision.source !== "device");
      if (host.isGone(this.#device.id) && !isWorthTrying) continue;
      if (one.dueMs <= now.monotonicMs) this.#write(one, now);
      nextMs = Math.min(nextMs, one.dueMs > now.monotonicMs ? one.dueMs : now.monotonicMs + REPEAT_MS);
    }
    const { version, entries } = this.#store.current(this.#device.row);
    const hasStates = Object.keys(this.#device.row.reported.entries).length > 0;
    const isReached = Object.keys(entries).every(
      (state) =>
        this.#device.deliveryOf(state).differsSinceMs === undefined ||
        (hasStates && this.#device.reported(state) === undefined),
    );
    if (isComplete && isReached && version !== this.#version && host.isProxied(this.#device.id)) {
      this.#version = version;
      host.send(this.#device.id, { kind: "shadow", role: 0, version, entries: [] });
    }
    return nextMs;
  }

  #write(unsent: Unsent, now: Moment): void {
    const host = this.#host;
    const { state, value, decision, delivery } = unsent;
    const { target } = delivery;
    const sent = { outcome: "withdrawn", giveUpMs: undefined, wasApplied: true } as const;
    const markSent = (): void =>
      void this.#device.change(state, (output, nowMs) =>
        amend(output, decisionIn(output, decision.id) ?? decision, sent, nowMs),
      );
    if (delivery.hasMoved || this.#isUnchanged(unsent)) {
      this.#device.change(state, (output) => delivery.assumed(output, this.#device.reported(state), now));
      return this.#device.passSoon();
    }
    const isAction = decision.delivery === "action";
    if (isAction && !host.isProxied(this.#device.id)) return;
    if (delivery.mayHideStop(unsent.output, now)) {
      delivery.unseen.hasWrittenBlind = true;
      host.ask(this.#device.id, [state]);
    }
    if (isAction) markSent();
    else delivery.sent(value, now);
    delivery.isWriting = true;
    if (typeof value !== "boolean") this.#repeatLaterOff(decision, now);
    const written = (outcome: Written): void => {
      delivery.failure = undefined;
      delivery.timer = outcome === "timed" ? "set" : outcome === "untimed" ? "unknown" : undefined;
      if (outcome === "unreported") markSent();
      if (isAction) this.#device.change(state, withoutGivenUp);
    };
    const failed = (error: Error): void => {
      const code = codeOf(error);
      delivery.failure = error.message;
      if (isAction)
        this.#device.change(state, (output, nowMs) => givenUp(output, value, error.message, nowMs));
      else if (!LASTING_FAILURES.test(code)) delivery.missed(!UNSURE_FAILURES.test(code));
      else
        this.#device.change(state, (output) =>
          delivery.answered(output, this.#device.reported(state), true, this.#device.now),
        );
      if (code !== "NOT_FOUND" && code !== "LINK_DOWN")
        host.monitor.report(code, { component: "outputs", device: this.#device.id, message: error.message });
    };
    const ifCurrent =
      <Result>(handle: (result: Result) => void) =>
      (result: Result): void => {
        if (delivery.target !== target) return;
        delivery.isWriting = false;
        handle(result);
        // After a write that has simply gone out, the pass that made it has planned the next.
        if (result !== "sent" || host.clock.monotonicMs() - now.monotonicMs >= REPEAT_MS / 2)
          this.#device.passSoon();
      };
    writeThroughAdapter(host, this.#device.row, unsent, now).then(ifCurrent(written), ifCurrent(failed));
  }

  /** A level that is delivered late can switch a lamp on, although a later decision has switched it off. */
  #repeatLaterOff({ order }: Decision, now: Moment): void {
    for (const { state } of this.#device.row.model?.switches ?? [])
      this.#device.change(state, (output) => {
        const winner = winnerOf(output);
        const delivery = this.#device.deliveryOf(state);
        return winner && winner.order > order && delivery.isSafe(presentValue(winner))
          ? delivery.unconfirmed(output, now)
          : output;
      });
  }

  /** Returns whether the device has the value already, and is of a kind that would not say so again. */
  #isUnchanged({ state, value, decision, output, delivery }: Unsent): boolean {
    const { row, id } = this.#device;
    if (alwaysAnswers(row) || this.#host.presence(id) !== "online" || delivery.failure) return false;
    // A setting is spared a needless write. A switch gets one, because the report of a change may be lost.
    const isSetting = decision.id === SLOTS.desired && typeof value !== "boolean";
    const isTried = delivery.sends > 0 || isSetting;
    return isTried && this.#device.reported(state) === value && !delivery.mayHaveChanged(output, value);
  }
}

async function writeThroughAdapter(
  host: GatewayHost,
  row: DeviceRow,
  { state, value, decision, output, delivery }: Unsent,
  now: Moment,
): Promise<Written> {
  const refusal = decisionRefusalOf(host.meanings, row, { state, value, decision });
  if (refusal !== undefined)
    throw new TardigradeError("SHADOW_INVALID", `${row.id} was not changed: ${refusal}`);
  const { target } = delivery;
  const timer = decision.delivery === "action" ? undefined : timerOf(output, now.wallMs);
  const mayHaveTimer =
    output.seen?.timer !== undefined || output.decisions.some(({ forMs }) => forMs !== undefined);
  const written = host.write(row.id, {
    state,
    value,
    next: timer && { value: timer.value, inMs: timer.atMs - now.wallMs + TIMER_MARGIN_MS },
    mayHaveTimer,
    isDesired: decision.id === SLOTS.desired,
    isWanted: () => delivery.target === target,
  });
  if (written !== undefined) return written;
  // The device has no adapter until its first message to this node, but its switches are stored.
  const found = row.model?.switches?.find((one) => one.state === state);
  if (found === undefined || typeof value !== "boolean")
    throw new TardigradeError("LINK_DOWN", `${row.id} has sent nothing since this node began to serve it.`);
  host.broker.publish(found.topic, value ? found.on : found.off);
  return value && mayHaveTimer && WITH_TIMERS.has(row.app) ? "untimed" : "sent";
}
