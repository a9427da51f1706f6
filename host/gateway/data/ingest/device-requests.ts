/**
 * What the gateway asks of devices, not too often: to greet, since without a session nothing of theirs is
 * taken; and to hold what they have while the log takes nothing.
 */
import type { Hello, Message, Welcome } from "../../../../protocols/messages.generated.ts";
import { ERRORS, type ErrorCode, LIMITS, PROTOCOL_MINOR } from "../../../../protocols/table.ts";
import type { Clock } from "../../../io/seams.ts";
import { HELLO_ASK_MS, mayAskHello, type Session } from "./session.ts";
import { SHORT_HELLO_SINCE } from "./short-hellos.ts";

/** Devices without a session whose last request is remembered. */
const STRANGERS_MAX = 4096;
/** A device is quiet for so long before it looks whether there is room. */
export const HOLD_MS = 5000;
/** Protocol 1.x that brought `hold`. */
const HOLD_SINCE = 8;
/** From this version on, a board that is held reports its states. */
const HELD_STATES_SINCE = 18;
/** From this version on, it also sends its new readings. */
const HELD_READINGS_SINCE = 20;

export class DeviceRequests {
  readonly #clock: Clock;
  readonly #send: (device: string, message: Message) => void;
  readonly #strangers = new Map<string, number>();

  constructor(options: {
    readonly clock: Clock;
    readonly send: (device: string, message: Message) => void;
  }) {
    this.#clock = options.clock;
    this.#send = options.send;
  }

  hello(session: Session, code?: ErrorCode): void {
    if (!mayAskHello(session, this.#clock.monotonicMs())) return;
    this.#send(session.device, { kind: "helloRequest", code: code ? ERRORS[code].number : 0 });
  }

  signOfLife(session: Session): void {
    if (!mayAskHello(session, this.#clock.monotonicMs())) return;
    const form = session.minor >= SHORT_HELLO_SINCE && { short: 1 };
    this.#send(session.device, { kind: "helloRequest", code: 0, ...form });
  }

  /** One that never greeted this gateway. */
  helloOfStranger(device: string): void {
    const nowMs = this.#clock.monotonicMs();
    const askedMs = this.#strangers.get(device);
    if (askedMs !== undefined && nowMs - askedMs < HELLO_ASK_MS) return;
    if (this.#strangers.size >= STRANGERS_MAX) this.#strangers.clear();
    this.#strangers.set(device, nowMs);
    this.#send(device, { kind: "helloRequest", code: ERRORS.SESSION_UNKNOWN.number });
  }

  hold(session: Session): void {
    const nowMs = this.#clock.monotonicMs();
    if (session.minor < HOLD_SINCE || nowMs < session.heldUntilMs) return;
    session.heldUntilMs = nowMs + HOLD_MS;
    this.#send(session.device, holdFor(session.minor));
  }

  /** Answers a hello that the log has refused, so that the board reports its states without a session. */
  holdHello(device: string, { minor }: Hello): void {
    if (minor >= HELD_STATES_SINCE) this.#send(device, holdFor(minor));
  }

  met(device: string): void {
    this.#strangers.delete(device);
  }
}

function holdFor(minor: number): Message {
  return { kind: "hold", ms: HOLD_MS, ...(minor >= HELD_READINGS_SINCE && { readings: 1 }) };
}

/** What a hello is answered with: from where the device goes on, and what time it is. */
export function welcomeTo(
  { durableBoot: boot, durableSeq: seq }: Session,
  { session }: Hello,
  now: { readonly refused: ErrorCode | undefined; readonly wallMs: number; readonly hlc: bigint },
): Welcome {
  const { refused, wallMs, hlc } = now;
  const code = refused === undefined ? 0 : ERRORS[refused].number;
  const window = LIMITS.MESSAGE_WINDOW_MAX;
  return { kind: "welcome", session, code, boot, seq, window, wallMs, minor: PROTOCOL_MINOR, hlc };
}
