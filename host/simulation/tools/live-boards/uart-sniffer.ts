/**
 * Listens in on a board's UART: what a board that cannot be asked (native code has no figures to read) has
 * produced, and what of it is acknowledged. It counts on the wire, before the gateway, so that a reading the
 * gateway loses is missed.
 */
import { FrameReader } from "../../../../protocols/frame.ts";
import { decodeMessage } from "../../../../protocols/message.ts";
import type { DurableAck, Message } from "../../../../protocols/messages.generated.ts";
import { ERRORS } from "../../../../protocols/table.ts";

type Position = Pick<DurableAck, "boot" | "seq">;

export class UartSniffer {
  readonly #up = new FrameReader();
  readonly #down = new FrameReader();
  /** Sequence numbers seen, by boot; a resend counts once. */
  readonly #seen = new Map<number, Set<number>>();
  #highest: Position = { boot: 0, seq: 0 };
  #acknowledged: Position = { boot: 0, seq: 0 };
  #produced = 0;
  #dropped = 0;
  #open = false;
  #traps = 0;

  /** Readings in messages that have a number, dropped ones included. */
  get produced(): number {
    return this.#produced;
  }
  get dropped(): number {
    return this.#dropped;
  }
  /** The gateway has welcomed the board. */
  get isOpen(): boolean {
    return this.#open;
  }
  /** Messages said and not yet acknowledged, of the newest boot. */
  get held(): number {
    const { boot, seq } = this.#acknowledged;
    return this.#highest.boot > boot ? this.#highest.seq : Math.max(0, this.#highest.seq - seq);
  }
  get traps(): number {
    return this.#traps;
  }

  up(bytes: Uint8Array): void {
    this.#up.push(bytes, (result) => {
      const decoded = result.ok ? decodeMessage(result.frame.payload) : undefined;
      if (decoded?.ok) this.#said(decoded.message);
    });
  }
  down(bytes: Uint8Array): void {
    this.#down.push(bytes, (result) => {
      const decoded = result.ok ? decodeMessage(result.frame.payload) : undefined;
      if (!decoded?.ok) return;
      const { message } = decoded;
      if (message.kind === "welcome") this.#open = message.code === 0;
      if (message.kind === "durableAck" || message.kind === "welcome")
        this.#acknowledged = laterOf(this.#acknowledged, message);
    });
  }

  #said(message: Message): void {
    if (message.kind === "hello") this.#open = false;
    if (message.kind === "backlog" && message.message) {
      const kept = decodeMessage(message.message);
      if (kept.ok) this.#said(kept.message);
    }
    if (!("seq" in message && "uptimeUs" in message)) return;
    const known = this.#seen.get(message.boot) ?? new Set<number>();
    this.#seen.set(message.boot, known);
    if (known.has(message.seq)) {
      // Sent before and dropped since: it was counted when it was sent.
      if (message.kind === "drop" && !known.has(-message.seq)) this.#dropped += message.readings;
      if (message.kind === "drop") known.add(-message.seq);
      return;
    }
    known.add(message.seq);
    this.#highest = laterOf(this.#highest, message);
    if (message.kind === "telemetry") this.#produced += message.readings.length;
    if (message.kind === "drop") {
      known.add(-message.seq);
      this.#produced += message.readings;
      this.#dropped += message.readings;
    }
    if (message.kind === "error" && message.code === ERRORS.APP_TRAP.number) this.#traps += 1;
  }
}

function laterOf(a: Position, b: Position): Position {
  return b.boot > a.boot || (b.boot === a.boot && b.seq > a.seq) ? b : a;
}
