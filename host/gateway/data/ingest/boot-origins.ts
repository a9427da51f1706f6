/**
 * Decides when a board's boot began, in a site whose nodes copy their logs. A reading's time is this origin
 * plus the board's uptime.
 *
 * A board that moves sends its unacknowledged messages to a second node, and the first may have stored them
 * too. Both nodes must give them the same time. So the origin that the site knows stays, unless it is off by
 * more than clocks and networks explain. Even then, a node that has just taken the board over corrects it
 * only after the board has sent everything that the first node could have.
 */
import type { Hello } from "../../../../protocols/messages.generated.ts";
import type { Clock } from "../../../io/seams.ts";
import { SAME_READING_MS } from "../../../store/history/difference.ts";
import { LateHellos, SECOND_HELLO_MS } from "./late-hellos.ts";
import { isOtherBoard, type Numbered, originOf, type Session } from "./session.ts";

/** A hello that disagrees with the known origin by no more than this confirms it. */
export const SAME_ORIGIN_MS = 2_000;
/** A board whose boot seems to have begun later by more than this waits until a second hello confirms it. */
const UNCONFIRMED_MS_MAX = 300_000;

export interface HelloCase {
  /** What the site knows of the board. */
  readonly known: Session;
  /** The board was erased, or another board has its name. */
  readonly isReplaced: boolean;
  /** Another node, or an earlier run of this one, served the board until now. */
  readonly isTakeover: boolean;
}

/** A board that may still repeat messages which another node has stored. */
interface Takeover {
  readonly boot: number;
  /** The board's uptime at its hello. It made all such messages before that. */
  readonly uptimeUs: number;
  isCorrectionDue: boolean;
}

export class BootOrigins {
  readonly #clock: Clock;
  readonly #askHello: (device: string) => void;
  readonly #lateHellos: LateHellos;
  readonly #takeovers = new Map<string, Takeover>();

  constructor(clock: Clock, askHello: (device: string) => void) {
    this.#clock = clock;
    this.#askHello = askHello;
    this.#lateHellos = new LateHellos(clock);
  }

  /** Returns when the hello's boot began, or undefined if the hello must wait until another confirms it. */
  decide(hello: Hello, { known, isReplaced, isTakeover }: HelloCase): number | undefined {
    const { device } = known;
    const { boot, uptimeUs } = hello;
    const statedMs = originOf(hello, this.#clock.wallMs());
    if (isReplaced) {
      this.#takeovers.delete(device);
      const isTrue = isOtherBoard(known, hello) || this.#lateHellos.isConfirmed(device, hello);
      return isTrue ? this.#settle(device, statedMs) : undefined;
    }
    if (!known.known || known.originMs === 0 || boot !== known.helloBoot) {
      this.#takeovers.delete(device);
      return this.#settle(device, statedMs);
    }
    if (isTakeover) this.#takeovers.set(device, { boot, uptimeUs, isCorrectionDue: false });
    const laterMs = statedMs - known.originMs;
    if (Math.abs(laterMs) <= SAME_ORIGIN_MS) return this.#settle(device, known.originMs);
    const takeover = this.#takeovers.get(device);
    // A larger error is worse than a difference between the nodes, which their comparison reports.
    if (takeover !== undefined && Math.abs(laterMs) <= SAME_READING_MS) {
      takeover.isCorrectionDue = true;
      return known.originMs;
    }
    // A hello cannot arrive early, so an earlier origin needs no confirmation.
    if (laterMs < 0) return this.#settle(device, statedMs);
    const wasDoubted = this.#lateHellos.isDoubted(device);
    if (this.#lateHellos.isConfirmed(device, hello)) return statedMs;
    if (laterMs > UNCONFIRMED_MS_MAX) return undefined;
    // Every hello reaches a starved node late, so the board is served meanwhile, and asked only once.
    if (!wasDoubted) this.#askAgainSoon(device);
    return known.originMs;
  }

  /** Notes a message that this node has accepted. The first one that is newer than a takeover ends it. */
  accepted(device: string, { boot, uptimeUs }: Numbered): void {
    const takeover = this.#takeovers.get(device);
    if (takeover === undefined || boot !== takeover.boot || uptimeUs <= takeover.uptimeUs) return;
    this.#takeovers.delete(device);
    if (takeover.isCorrectionDue) this.#askHello(device);
  }

  #settle(device: string, originMs: number): number {
    this.#lateHellos.forget(device);
    return originMs;
  }

  #askAgainSoon(device: string): void {
    const ask = (): void => {
      if (this.#lateHellos.isDoubted(device)) this.#askHello(device);
    };
    this.#clock.alarm(2 * SECOND_HELLO_MS.min, ask, { background: true });
  }
}
