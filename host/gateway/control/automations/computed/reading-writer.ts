/**
 * Appends computed readings to the log, as messages of their device. They are numbered in a life of their
 * own, so they never collide with what the device sends. From there on they are ordinary readings.
 */
import { LIMITS } from "../../../../../protocols/table.ts";
import { nextAdapterBoot } from "../../../data/ingest/adapter-boots.ts";
import { COMPUTED_LIFE } from "../../../data/ingest/life.ts";
import type { MetricNames } from "../../../data/ingest/record-context.ts";
import { findLife } from "../../../data/state/lives.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";

export interface Point {
  readonly timeMs: number;
  /** NaN says that the value is unknown from then on. */
  readonly value: number;
}

/** The readings of a message have 32 bits for their microseconds. */
const MESSAGE_SPAN_MS = 3_600_000;

export class ReadingWriter {
  readonly #host: GatewayHost;
  readonly #numbers = new Map<string, { readonly boot: number; seq: number }>();

  constructor(host: GatewayHost) {
    this.#host = host;
  }

  /** The points are in the order of time. Returns the last record's offset, or throws QUEUE_FULL. */
  write(device: string, names: MetricNames, points: readonly Point[]): number {
    const numbers = this.#numbersOf(device);
    let offset = -1;
    for (let at = 0; at < points.length;) {
      const startMs = (points[at] as Point).timeMs;
      const readings = points
        .slice(at, at + LIMITS.READINGS_MAX)
        .filter(({ timeMs }) => timeMs - startMs < MESSAGE_SPAN_MS)
        .map(({ timeMs, value }) => ({ metric: 0, offsetUs: (timeMs - startMs) * 1000, value }));
      const { boot, seq } = numbers;
      const message = { kind: "telemetry", boot, seq: seq + 1, uptimeUs: 0, readings } as const;
      const origin = { life: COMPUTED_LIFE, originUs: startMs * 1000, names };
      offset = this.#host.appender.append(
        { type: "message", message },
        { device, mayWait: true, context: (clock) => ({ ...origin, clock }) },
      );
      numbers.seq += 1;
      at += readings.length;
    }
    return offset;
  }

  #numbersOf(device: string): { readonly boot: number; seq: number } {
    const known = this.#numbers.get(device);
    if (known !== undefined) return known;
    const { clock, random, row, slot } = this.#host;
    const highest = findLife(row(device), COMPUTED_LIFE)?.numbers.at(-1)?.boot ?? 0;
    const boot = nextAdapterBoot(highest, { slot: slot(), wallMs: clock.wallMs(), random });
    const numbers = { boot, seq: 0 };
    this.#numbers.set(device, numbers);
    return numbers;
  }
}
