/**
 * Keeps a returning node from storing again what other nodes have stored while it was down or without its broker.
 *
 * An external broker keeps the messages that a node misses, and delivers them late. Other nodes have stored some of
 * them meanwhile, as owners or stand-ins, but the last ones may have reached nobody else. Such a message has neither an
 * identity nor a reliable time. So each point that the history has from the node's absence stands for one late reading
 * with the same value, and likewise each event.
 */
import type { Delivery, Dispose } from "../../../io/seams.ts";
import { LATE_MS } from "../../data/storing/missed-time.ts";
import type { ProxyHost } from "../links/proxy-port.ts";
import type { Decoded } from "./decoder.ts";
import type { PlainDevice } from "./plain-device.ts";

const PAGE_POINTS = 1_000;
/** Beyond this many pages of one series, a reading counts as new, because losing it is worse than doubling it. */
const PAGES_MAX = 100;

type Host = Pick<ProxyHost, "clock" | "history"> & {
  readonly storing: Pick<ProxyHost["storing"], "missed">;
};

/** The points of one series from the absence that stand for no reading yet. */
interface Unmatched {
  /** How many have each value. */
  readonly counts: Map<number, number>;
  /** This range has not been read yet. It ends before the first reading that this process stores. */
  fromMs: number;
  readonly toMs: number;
  pages: number;
}

export class MissedMessages {
  readonly #host: Host;
  readonly #series = new Map<string, Unmatched>();
  #sinceMs: number | undefined;
  #stopForgetting: Dispose | undefined;

  constructor(host: Host) {
    this.#host = host;
  }

  /** Returns the message without what another node has stored. Call it once, just before the message is stored. */
  withoutStored(
    { id, values }: Pick<PlainDevice, "id" | "values">,
    decoded: Decoded,
    { isLate, storeAt }: Pick<Delivery, "isLate" | "storeAt">,
  ): Decoded {
    // Linked brokers name the one node that stores a message.
    const missed = isLate && storeAt === undefined ? this.#host.storing.missed : undefined;
    const sinceMs = missed?.sinceMs;
    if (missed === undefined || sinceMs === undefined) return decoded;
    if (sinceMs !== this.#sinceMs) this.#series.clear();
    this.#sinceMs = sinceMs;
    this.#stopForgetting?.();
    this.#stopForgetting = this.#host.clock.alarm(LATE_MS, () => this.#series.clear(), {
      background: true,
    });
    const readings = decoded.readings.filter((reading) => {
      const placed = values.place(reading);
      return placed === undefined || !this.#match(id, placed.metric.name, placed.value, sinceMs);
    });
    const events = decoded.events?.filter((event) => {
      const name = values.event(event)?.name;
      return name === undefined || !missed.takeEvent(id, { name, value: event.value });
    });
    return { ...decoded, readings, ...(events && { events }) };
  }

  close(): void {
    this.#stopForgetting?.();
  }

  #match(device: string, metric: string, value: number, sinceMs: number): boolean {
    const series = this.#series.getOrInsertComputed(`${device} ${metric}`, () => ({
      counts: new Map(),
      fromMs: Math.floor(sinceMs) + 1,
      toMs: Math.floor(this.#host.clock.wallMs()),
      pages: 0,
    }));
    const { counts, toMs } = series;
    while (!counts.has(value) && series.fromMs < toMs && series.pages < PAGES_MAX) {
      const points = this.#host.history({ device, metric, fromMs: series.fromMs, toMs, limit: PAGE_POINTS });
      for (const point of points) counts.set(point.value, (counts.get(point.value) ?? 0) + 1);
      const last = points.length < PAGE_POINTS ? undefined : points.at(-1);
      series.fromMs = last === undefined ? toMs : last.timeMs + 1;
      series.pages += 1;
    }
    const count = counts.get(value) ?? 0;
    if (count > 1) counts.set(value, count - 1);
    else counts.delete(value);
    return count > 0;
  }
}
