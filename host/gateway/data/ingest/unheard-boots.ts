/**
 * A board that is reset twice while it is offline has messages of a boot that never sent a hello. That boot
 * ended when the next one began, so its last message says when it started. The messages therefore wait here
 * for a moment, until the board has sent all that it can send without an acknowledgement.
 */
import { LIMITS } from "../../../../protocols/table.ts";
import type { Clock, Dispose } from "../../../io/seams.ts";
import type { DeviceBoots } from "./device-boots.ts";
import type { Numbered, Session } from "./session.ts";

/** After a pause of this length, the board has no more to send. */
const PAUSE_MS = 100;

interface Waiting {
  readonly boot: number;
  readonly messages: Numbered[];
  readonly payloads: Uint8Array[];
  stop?: Dispose;
}

export interface UnheardBootsParts {
  readonly clock: Clock;
  readonly boots: DeviceBoots;
  readonly isCurrent: (session: Session) => boolean;
  readonly receive: (device: string, payload: Uint8Array) => void;
}

export class UnheardBoots {
  readonly #parts: UnheardBootsParts;
  readonly #waiting = new Map<Session, Waiting>();

  constructor(parts: UnheardBootsParts) {
    this.#parts = parts;
  }

  /** Returns true if it has taken the message. It passes it to `receive` when the boot has been placed. */
  holds(session: Session, message: Numbered, payload: Uint8Array): boolean {
    const { boots, clock } = this.#parts;
    const { boot } = session;
    if (!session.open || boot >= session.helloBoot || message.boot < boot || boots.knows(session, boot))
      return false;
    const waiting: Waiting = this.#waiting.get(session) ?? { boot, messages: [], payloads: [] };
    if (waiting.messages.length === 0 && message.boot !== boot) return false;
    this.#waiting.set(session, waiting);
    waiting.messages.push(message);
    waiting.payloads.push(Uint8Array.from(payload));
    waiting.stop?.();
    if (message.boot === session.helloBoot || waiting.messages.length >= LIMITS.MESSAGE_WINDOW_MAX)
      this.#release(session, waiting);
    else waiting.stop = clock.alarm(PAUSE_MS, () => this.#release(session, waiting));
    return true;
  }

  close(): void {
    for (const { stop } of this.#waiting.values()) stop?.();
    this.#waiting.clear();
  }

  #release(session: Session, { boot, messages, payloads }: Waiting): void {
    const { boots, isCurrent, receive } = this.#parts;
    this.#waiting.delete(session);
    // The board repeats the messages in its next session.
    if (!isCurrent(session)) return;
    if (!boots.knows(session, boot)) boots.estimate(session, boot, messages);
    for (const payload of payloads) receive(session.device, payload);
  }
}
