/**
 * A node that is cut off from its site cannot command its boards. So it disconnects them, and they try the
 * next node. It cannot tell whether the others are dead, so a board that returns is served for a while.
 */
import { parseDeviceTopic } from "../../../../protocols/topic.ts";
import { growingDelayMs } from "../../../core/policy/growing-delay.ts";
import type { Broker, Clock } from "../../../io/seams.ts";

/** An election is over sooner. */
const CUT_OFF_MS = 5000;
const STAY_MS = { first: 120_000, most: 1_800_000 };
/** Before this version of the protocol, an ESP32 could get stuck on a dead node and never return. */
const ESP_RETURNS_SINCE = 18;

export interface SendAwayParts {
  readonly broker: Broker;
  readonly clock: Clock;
  /** Returns the type of a known board. */
  readonly boardOf: (device: string) => string | undefined;
  /** Returns the minor version of the protocol that a board speaks, or 0 if that is not known. */
  readonly minorOf: (device: string) => number;
}

export class SendAway {
  readonly #parts: SendAwayParts;
  readonly #sent = new Map<string, { readonly count: number; readonly stayUntilMs: number }>();
  #sinceMs: number | undefined;

  constructor(parts: SendAwayParts) {
    this.#parts = parts;
  }

  tick(isCutOff: boolean): void {
    const nowMs = this.#parts.clock.monotonicMs();
    this.#sinceMs = isCutOff ? (this.#sinceMs ?? nowMs) : undefined;
    if (this.#sinceMs === undefined) this.#sent.clear();
    else if (nowMs - this.#sinceMs >= CUT_OFF_MS)
      this.#parts.broker.disconnectSubscribers?.((filter) => this.#takeTurn(filter, nowMs));
  }

  #takeTurn(filter: string, nowMs: number): boolean {
    const topic = parseDeviceTopic(filter);
    if (topic?.channel !== "down") return false;
    const board = this.#parts.boardOf(topic.device);
    if (board === undefined) return false;
    if (board.startsWith("esp") && this.#parts.minorOf(topic.device) < ESP_RETURNS_SINCE) return false;
    const { count = 0, stayUntilMs = nowMs } = this.#sent.get(topic.device) ?? {};
    if (nowMs < stayUntilMs) return false;
    this.#sent.set(topic.device, { count: count + 1, stayUntilMs: nowMs + growingDelayMs(STAY_MS, count) });
    return true;
  }
}
