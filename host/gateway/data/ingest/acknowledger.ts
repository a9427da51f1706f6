/**
 * Tells devices what is on the disk: every `durableAck` is sent from here.
 */
import type { Message } from "../../../../protocols/messages.generated.ts";
import type { Clock, Dispose } from "../../../io/seams.ts";
import type { Entry } from "./log-appender.ts";
import { type Numbered, type Session, synced, syncedHello, timeToTell } from "./session.ts";

/**
 * Least time between two acknowledgements that tell a device the wall clock; its crystal strays by 3 ms in
 * that time.
 */
export const WALL_TOLD_MS = 60_000;
/** Acknowledgements of duplicates are gathered for this long. */
const AGAIN_MS = 5;

export interface AcknowledgerOptions {
  readonly clock: Clock;
  readonly send: (device: string, message: Message) => void;
  readonly isCurrent: (session: Session) => boolean;
  readonly onSent: (session: Session) => void;
}

export class Acknowledger {
  readonly #options: AcknowledgerOptions;
  readonly #due = new Set<Session>();
  #timer: Dispose | undefined;

  constructor(options: AcknowledgerOptions) {
    this.#options = options;
  }

  /** A sync has covered these: one acknowledgement for each device. Returns how many messages they have. */
  durable(entries: readonly Entry[]): number {
    let messages = 0;
    for (const { session, body } of entries) {
      if (session === undefined) continue;
      let hasRisen = false;
      if (body.type === "message" || body.type === "later") {
        messages += 1;
        hasRisen = synced(session, body.message as Numbered);
      } else if (body.type === "hello") syncedHello(session, body);
      else if (body.type === "gap") hasRisen = synced(session, { boot: body.gap.toBoot, seq: body.gap.to });
      if (hasRisen) this.#due.add(session);
    }
    this.#flush();
    return messages;
  }

  /** The device has sent what is on the disk: it missed the last one. */
  again(session: Session): void {
    this.#due.add(session);
    this.#timer ??= this.#options.clock.alarm(AGAIN_MS, () => {
      this.#timer = undefined;
      this.#flush();
    });
  }

  /** Asks the device to send everything again that follows the messages on the disk. */
  askResend({ device, durableBoot: boot, durableSeq: seq }: Session): void {
    this.#options.send(device, { kind: "durableAck", boot, seq, resend: true });
  }

  close(): void {
    this.#timer?.();
    this.#timer = undefined;
  }

  #flush(): void {
    const { clock, send, isCurrent, onSent } = this.#options;
    const nowMs = clock.monotonicMs();
    for (const session of this.#due) {
      if (!isCurrent(session)) continue;
      const { device, durableBoot: boot, durableSeq: seq } = session;
      if (nowMs - session.wallToldMs < WALL_TOLD_MS) send(device, { kind: "durableAck", boot, seq });
      else {
        session.wallToldMs = nowMs;
        send(device, { kind: "durableAck", boot, seq, wallMs: timeToTell(session, clock.wallMs()) });
      }
      session.acknowledgedMs = nowMs;
      onSent(session);
    }
    this.#due.clear();
  }
}
