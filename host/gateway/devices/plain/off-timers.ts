/**
 * Starts and cancels the timers by which a third-party device switches its outputs off. No timer is used to
 * switch something on, so a lost cancellation can at worst leave an output off.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { MODEL_VALUES_MAX } from "../../../model/device-model.ts";
import type { ProxyHost, Write } from "../links/proxy-port.ts";
import type { OffTimer, Publish } from "./decoder.ts";

/** Tasmota counts milliseconds in 31 bits. The gateway alone ends a longer decision. */
const TIMER_MS_MAX = 24 * 86_400_000;

/** "stale" means that a timer may run, but the device has not yet announced how to cancel it. */
type Phase = "sent" | "running" | "stale";

export class OffTimers {
  readonly #broker: ProxyHost["broker"];
  readonly #timerOf: (state: string) => OffTimer | undefined;
  readonly #phases = new Map<string, Phase>();

  constructor(broker: ProxyHost["broker"], timerOf: (state: string) => OffTimer | undefined) {
    this.#broker = broker;
    this.#timerOf = timerOf;
  }

  /** Returns the messages that replace `packet`, or undefined if the device cannot time this write. */
  start({ state, value, next }: Write, packet: Publish): readonly Publish[] | undefined {
    if (value !== true || next?.value !== false || next.inMs > TIMER_MS_MAX) return undefined;
    const messages = this.#timerOf(state)?.start(Math.max(1, Math.ceil(next.inMs)), packet);
    if (messages !== undefined) this.#phases.set(state, "sent");
    return messages;
  }

  /** Returns the messages for a write that must leave no timer running. */
  withCancel({ state, value, mayHaveTimer }: Write, packet: Publish): readonly Publish[] {
    if (!this.#phases.delete(state) && !mayHaveTimer) return [packet];
    const timer = this.#timerOf(state);
    if (timer === undefined && this.#phases.size < MODEL_VALUES_MAX) this.#phases.set(state, "stale");
    if (timer?.cancel === undefined) return [packet];
    // If the connection breaks between the two, an output that should be off must still have its timer.
    return value === false ? [packet, timer.cancel] : [timer.cancel, packet];
  }

  /** Cancels the timer of an output that was switched off at the device, or it would end the next "on". */
  observed(states: Readonly<Record<string, Value>>): void {
    for (const [state, phase] of this.#phases) {
      if (phase === "sent" && states[state] === true) this.#phases.set(state, "running");
      else if (phase === "running" && states[state] === false) this.#cancel(state);
    }
  }

  /** Cancels the timers that could not be cancelled before the device announced itself. */
  redeclared(): void {
    for (const [state, phase] of this.#phases) if (phase === "stale") this.#cancel(state);
  }

  #cancel(state: string): void {
    this.#phases.delete(state);
    const cancel = this.#timerOf(state)?.cancel;
    if (cancel !== undefined) this.#broker.publish(cancel.topic, cancel.payload, { qos: 0 });
  }
}
