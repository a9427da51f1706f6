/** Answers the boards that ask for the time, and notes those whose own time stays different. */
import { encodeTimeAnswer, type TimeQuestion } from "../../../../protocols/app-data.ts";
import { isSetTime } from "../../../model/wall-clock.ts";
import { duration } from "../../../model/wording/amounts.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

/** This is the tolerance of firmware/typescript/app/time-keeper.ts. */
const TOLERANCE_MS = 120_000;
/** A board that keeps its own time asks each minute, and a new app may not ask at all. */
const QUIET_MS = 300_000;

export class BoardClocks {
  readonly #host: GatewayHost;
  /** The boards whose time differed at their last question. One difference is no news, since the answer may end it. */
  readonly #differing = new Set<string>();
  /** When each board connected, until it has asked or has stayed quiet. The oldest comes first. */
  readonly #greetedMs = new Map<string, number>();
  #news = new Map<string, number>();

  constructor(host: GatewayHost) {
    this.#host = host;
  }

  greeted(device: string): void {
    this.#greetedMs.delete(device);
    if (!this.#host.isProxied(device)) this.#greetedMs.set(device, this.#host.clock.monotonicMs());
  }

  async answer(device: string, { id, boardMs }: TimeQuestion): Promise<void> {
    const host = this.#host;
    const aheadMs = boardMs - host.clock.wallMs();
    this.#greetedMs.delete(device);
    if (!isSetTime(boardMs) || Math.abs(aheadMs) < TOLERANCE_MS) this.#agree(device);
    else if (this.#differing.has(device)) this.#news.set(device, aheadMs);
    else {
      this.#differing.add(device);
      host.logger.info(
        `The clock of ${device} differs from the gateway's by ${duration(Math.abs(aheadMs))}`,
        { device },
      );
    }
    const quality = (await host.clock.quality?.()) ?? "unknown";
    if (host.time.isSet && host.session(device) !== undefined)
      host.send(device, { kind: "appData", bytes: encodeTimeAnswer(id, quality, host.clock.wallMs()) });
  }

  /** Returns how far each board's clock is ahead, or 0 if it agrees, for the boards with news since the last call. */
  takeNews(): ReadonlyMap<string, number> {
    for (const [device, atMs] of this.#greetedMs) {
      if (this.#host.clock.monotonicMs() - atMs < QUIET_MS) break;
      this.#greetedMs.delete(device);
      if (!this.#host.isGone(device)) this.#agree(device);
    }
    const news = this.#news;
    this.#news = new Map();
    return news;
  }

  #agree(device: string): void {
    this.#differing.delete(device);
    this.#news.set(device, 0);
  }
}
