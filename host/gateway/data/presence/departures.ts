/**
 * Answers the message `sleep`, with which a board asks whether it may leave.
 *
 *   request ──► all is on disk and in the state ──► no feature has anything for it ──► answer ──► offline
 *
 * An early answer loses nothing. The board ignores it if it has handled another message meanwhile, and then asks again.
 * So a feature needs to keep the board awake only while it cannot send at once, as when it waits for the disk.
 */
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import type { Message, Sleep } from "../../../../protocols/messages.generated.ts";
import { NamedAlarms } from "../../../io/named-alarms.ts";
import type { Clock } from "../../../io/seams.ts";
import { unlessFull } from "../../../model/ports.ts";
import type { LogAppender } from "../ingest/log-appender.ts";
import type { DeviceRow } from "../state/device-row.ts";
import { isSleeping } from "../state/stated-sleep.ts";
import type { PresenceBoard } from "./presence.ts";

/** A board leaves this long after the gateway's last message, with or without an answer. */
const LEAVE_MS = 3000;
/** Each request is answered within this time, which lets a command be repeated once. */
const ANSWER_MS = 2200;
/** Whatever still waits so long after a wake-up's first request waits for the next wake-up. */
export const KEPT_AWAKE_MS_MAX = 30_000;
const LOOK_MS = 50;
/** A request is not stored again if its time differs by less than this. */
const SAME_MS = 2000;

export interface DeparturesParts {
  readonly clock: Clock;
  readonly appender: Pick<LogAppender, "append" | "durable" | "lastOwnOffset" | "syncs">;
  readonly presence: Pick<PresenceBoard, "state" | "heard" | "hint">;
  row(device: string): DeviceRow | undefined;
  /** Resolves when the state has all records that are on disk. */
  applied(): Promise<void>;
  isWelcomed(device: string): boolean;
  /** Lets the features send what they have, and returns whether one of them needs more time. */
  keepsAwake(device: string): boolean;
  send(device: string, message: Message): void;
}

/** It lasts from a wake-up's first request until the next hello. The times are monotonic. */
interface Departure {
  readonly firstMs: number;
  request: Sleep;
  isStored: boolean;
  /** When the board will be back, by the last stored request. */
  storedUntilMs: number | undefined;
  phase: "asking" | "leaving" | "gone";
  /** The board's last message of any kind. */
  heardMs: number;
}

export class Departures {
  readonly #parts: DeparturesParts;
  readonly #departures = new Map<string, Departure>();
  readonly #alarms: NamedAlarms;

  constructor(parts: DeparturesParts) {
    this.#parts = parts;
    this.#alarms = new NamedAlarms(parts.clock);
  }

  /** Returns whether the board has left to sleep, or may leave at any moment. */
  isAsleep(device: string): boolean {
    const { row, presence, clock } = this.#parts;
    const [known, phase] = [row(device), this.#departures.get(device)?.phase];
    if (phase === "leaving") return true;
    // A board that is late may be there after all, and wait to be asked for its hello.
    return known !== undefined && presence.state(device) !== "online" && isSleeping(known, clock.wallMs());
  }

  ask(device: string, request: Sleep): void {
    const { clock, appender, applied } = this.#parts;
    const nowMs = clock.monotonicMs();
    const before = this.#departures.get(device);
    const departure: Departure = {
      firstMs: before?.firstMs ?? nowMs,
      storedUntilMs: before?.storedUntilMs,
      ...{ request, isStored: false, phase: "asking", heardMs: nowMs },
    };
    this.#departures.set(device, departure);
    this.#store(device, departure, before === undefined);
    // The board waits, so its readings must not wait for a shared sync.
    appender.syncs.now();
    this.#later(device, ANSWER_MS, () => this.#look(device, departure, nowMs));
    appender
      .durable(appender.lastOwnOffset)
      .then(applied)
      .then(() => {
        departure.isStored = true;
        if (departure.phase === "asking") this.#look(device, departure, nowMs);
      })
      .catch(ignoring(OUTAGES, DISK_FAILURES));
  }

  /** Takes any message of a board. */
  heard(device: string): void {
    const departure = this.#departures.get(device);
    if (departure === undefined) return;
    departure.heardMs = this.#parts.clock.monotonicMs();
    if (departure.phase !== "gone") return;
    this.#departures.delete(device);
    if (this.#parts.presence.state(device) !== "online") this.#parts.presence.heard(device);
  }

  /** The board has a new session. */
  forget(device: string): void {
    if (this.#departures.delete(device)) this.#alarms.cancel(device);
  }

  close(): void {
    this.#departures.clear();
    this.#alarms.close();
  }

  #store(device: string, departure: Departure, isFirst: boolean): void {
    const { appender, row } = this.#parts;
    const { request: message, heardMs, storedUntilMs } = departure;
    const untilMs = message.ms === undefined ? undefined : heardMs + message.ms;
    const isKnown =
      untilMs === undefined || storedUntilMs === undefined
        ? untilMs === storedUntilMs && !(isFirst && row(device)?.sleep)
        : Math.abs(untilMs - storedUntilMs) < SAME_MS;
    if (isKnown) return;
    const offset = unlessFull(() => appender.append({ type: "message", message }, { device }));
    if (offset !== undefined) departure.storedUntilMs = untilMs;
  }

  #look(device: string, departure: Departure, askedMs: number): void {
    if (this.#departures.get(device) !== departure) return;
    const { clock, isWelcomed, keepsAwake, send } = this.#parts;
    const nowMs = clock.monotonicMs();
    const mayAnswer = departure.isStored && isWelcomed(device);
    const hasTime = nowMs - askedMs < ANSWER_MS && nowMs - departure.firstMs < KEPT_AWAKE_MS_MAX;
    if (mayAnswer && keepsAwake(device) && hasTime)
      return this.#later(device, LOOK_MS, () => this.#look(device, departure, askedMs));
    departure.phase = "leaving";
    if (mayAnswer) send(device, { kind: "sleep", request: departure.request.request });
    this.#later(device, LEAVE_MS, () => this.#left(device, departure, nowMs));
  }

  /** A board on a cable has no last will. One that goes on sending has changed its mind. */
  #left(device: string, departure: Departure, answeredMs: number): void {
    const { clock, presence } = this.#parts;
    const leftMs = departure.heardMs + LEAVE_MS - clock.monotonicMs();
    if (departure.heardMs > answeredMs + LEAVE_MS) this.#departures.delete(device);
    else if (leftMs >= 1) this.#later(device, leftMs, () => this.#left(device, departure, answeredMs));
    else {
      departure.phase = "gone";
      presence.hint(device, "offline");
    }
  }

  #later(device: string, ms: number, call: () => void): void {
    this.#alarms.cancel(device);
    this.#alarms.once(device, ms, call);
  }
}
