/**
 * Messages on their way to the transport. Those that no proposal waits for are throttled: the first after a
 * pause leaves at once, and those that follow it closely leave together, with the next urgent one for their
 * peer or when the hold is over. They share a system call and a wake-up on either side. A peer's messages
 * keep their order.
 */
import type { Clock, Dispose } from "../../io/seams.ts";

/** None is held for longer. */
export const HELD_MS = 20;
/** Nothing is held for a peer that has read within this time. */
export const HURRIED_MS = 1000;

export interface OutboxOptions {
  readonly clock: Pick<Clock, "alarm" | "monotonicMs">;
  readonly heartbeatMs: number;
  readonly canWait: (to: number, message: Uint8Array) => boolean;
  readonly send: (to: number, message: Uint8Array) => void;
}

export class Outbox {
  readonly #options: OutboxOptions;
  readonly #heldMs: number;
  /** Of the peers that are being throttled. */
  readonly #held = new Map<number, Uint8Array[]>();
  readonly #hurriedUntilMs = new Map<number, number>();
  #alarm: Dispose | undefined;

  constructor(options: OutboxOptions) {
    this.#options = options;
    // A peer that is a heartbeat behind would fetch what it lacks.
    this.#heldMs = Math.min(HELD_MS, options.heartbeatMs / 2);
  }

  /** The caller may reuse its bytes. */
  readonly put = (to: number, message: Uint8Array): void => {
    const { canWait, send } = this.#options;
    if (canWait(to, message) && !this.#isHurried(to)) {
      const held = this.#held.get(to);
      if (held !== undefined) {
        held.push(message.slice());
        return;
      }
      this.#held.set(to, []);
      this.#arm();
    }
    this.#release(to);
    send(to, message);
  };

  /** The peer serves a read, which may wait for any of this node's messages. */
  hurry(peer: number): void {
    this.#hurriedUntilMs.set(peer, this.#options.clock.monotonicMs() + HURRIED_MS);
  }

  /** What is held is lost, as on any network. */
  close(): void {
    this.#alarm?.();
  }

  #isHurried(peer: number): boolean {
    const untilMs = this.#hurriedUntilMs.get(peer);
    return untilMs !== undefined && this.#options.clock.monotonicMs() < untilMs;
  }

  #arm(): void {
    this.#alarm ??= this.#options.clock.alarm(this.#heldMs, () => {
      this.#alarm = undefined;
      for (const [peer, held] of this.#held) {
        if (held.length === 0) this.#held.delete(peer);
        else this.#release(peer);
      }
      if (this.#held.size > 0) this.#arm();
    });
  }

  #release(to: number): void {
    const held = this.#held.get(to);
    if (held === undefined) return;
    for (const message of held.splice(0)) this.#options.send(to, message);
  }
}
