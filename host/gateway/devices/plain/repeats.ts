/**
 * Recognises the copies of a radio frame, and readings that are sent again. This node must have taken the
 * original, or find it in the history, because what another node has merely heard may never be stored.
 */
import { crc32 } from "../../../../protocols/crc.ts";
import { isFailureMark } from "../../../model/impossible-values.ts";
import type { RawPoint } from "../../../store/history/history.ts";
import type { ProxyHost } from "../links/proxy-port.ts";
import type { Decoded } from "./decoder.ts";
import { LIVE_MS } from "./message-time.ts";
import type { PlainDevice } from "./plain-device.ts";

/** A batch has many points of each series, so the history is read in pages of this size. */
const PAGE_MS = 3_600_000;
const PAGE_POINTS_MAX = 256;
/** The pages of further series are not kept. */
const PAGES_MAX = 1024;

interface Page {
  readonly fromMs: number;
  readonly toMs: number;
  readonly points: readonly RawPoint[];
}

interface Taken {
  readonly digest: number;
  /** It is monotonic. */
  readonly arrivedMs: number;
  readonly statedMs: number;
}

export class Repeats {
  readonly #host: Pick<ProxyHost, "clock" | "known" | "history">;
  /** Only the last frame counts, because on, off and on again are three presses. */
  readonly #last = new WeakMap<PlainDevice, Taken>();
  /** They last for one turn of the event loop. */
  readonly #pages = new Map<string, Page>();

  constructor(host: Pick<ProxyHost, "clock" | "known" | "history">) {
    this.#host = host;
  }

  isCopy(device: PlainDevice, decoded: Decoded, waitedMs: number): boolean {
    if (decoded.frame === undefined) return false;
    const last = this.#last.get(device);
    const { digest, arrivedMs, statedMs } = this.#describe(decoded, waitedMs);
    // The frames of a backlog arrive together, so their own times must be close as well.
    const isLast =
      last?.digest === digest &&
      Math.max(arrivedMs - last.arrivedMs, Math.abs(statedMs - last.statedMs)) < decoded.frame.repeatMs;
    return isLast || this.#isInHistory(device, decoded);
  }

  remember(device: PlainDevice, decoded: Decoded, waitedMs: number): void {
    if (decoded.frame !== undefined) this.#last.set(device, this.#describe(decoded, waitedMs));
  }

  /** Returns the message without the readings that the history has with the same time and value. */
  withoutStored({ id, values }: PlainDevice, decoded: Decoded): Decoded {
    if (!decoded.mayBeResent) return decoded;
    const newest = this.#host.known(id)?.values ?? {};
    const readings = decoded.readings.filter((reading) => {
      const { timeMs = 0 } = reading;
      const placed = values.place(reading);
      if (!placed || timeMs <= 0 || timeMs > (newest[placed.metric.name]?.timeMs ?? 0) + 1) return true;
      const stored = this.#pointsFrom(id, placed.metric.name, timeMs);
      const { name, unit } = placed.metric;
      const isFailed = isFailureMark({ metric: name, unit, value: placed.value });
      return !stored.some(
        (point) =>
          Math.floor(point.timeMs) === timeMs &&
          (isFailed ? Number.isNaN(point.value) : point.value === placed.value),
      );
    });
    return { ...decoded, readings };
  }

  #describe({ frame, time }: Decoded, waitedMs: number): Taken {
    return {
      digest: crc32(new TextEncoder().encode(frame?.content)),
      arrivedMs: this.#host.clock.monotonicMs() - waitedMs,
      statedMs: time?.ms ?? 0,
    };
  }

  #isInHistory({ id, values }: PlainDevice, { frame, time, readings }: Decoded): boolean {
    const counter = frame?.counter && readings.find(({ field }) => field === frame.counter);
    const placed = counter && values.place(counter);
    if (!placed || time === undefined || time.ms < LIVE_MS) return false;
    const span = { fromMs: time.ms - LIVE_MS, toMs: time.ms + LIVE_MS + 1 };
    const points = this.#host.history({ device: id, metric: placed.metric.name, ...span });
    return points.some(({ value }) => value === placed.value);
  }

  #pointsFrom(device: string, metric: string, fromMs: number): readonly RawPoint[] {
    const key = `${device} ${metric}`;
    const page = this.#pages.get(key);
    if (page !== undefined && fromMs >= page.fromMs && fromMs < page.toMs) return page.points;
    const toMs = fromMs + PAGE_MS;
    const points = this.#host.history({ device, metric, fromMs, toMs, limit: PAGE_POINTS_MAX });
    if (this.#pages.size === 0) queueMicrotask(() => this.#pages.clear());
    if (this.#pages.size < PAGES_MAX)
      this.#pages.set(key, { fromMs, toMs: points[PAGE_POINTS_MAX - 1]?.timeMs ?? toMs, points });
    return points;
  }
}
