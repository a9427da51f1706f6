/**
 * Passes on the readings of boards that the log does not take, so that a full disk hides no overheating from an
 * interlock or a rule. A held board sends each new batch once, out of turn. It keeps the batch, and sends it again in
 * its order when there is room.
 */
import type { WholeHello } from "../../../../protocols/large-tables.ts";
import type { Telemetry } from "../../../../protocols/messages.generated.ts";
import { isOld } from "../old-values.ts";
import type { IngestOptions } from "./ingest-options.ts";
import type { MetricNames } from "./record-context.ts";
import { originOf, type Session } from "./session.ts";

interface Boot {
  readonly boot: number;
  /** When it began, by the monotonic clock. */
  readonly startMs: number;
  readonly metrics: MetricNames;
}

export class HeldReadings {
  readonly #options: Pick<IngestOptions, "clock" | "stored" | "measured">;
  /** The boots whose hellos the log has refused. */
  readonly #unwelcomed = new Map<string, Boot>();

  constructor(options: Pick<IngestOptions, "clock" | "stored" | "measured">) {
    this.#options = options;
  }

  greeted(device: string, hello: WholeHello, isWelcomed: boolean): void {
    const startMs = originOf(hello, this.#options.clock.monotonicMs());
    if (isWelcomed) this.#unwelcomed.delete(device);
    else this.#unwelcomed.set(device, { boot: hello.boot, startMs, metrics: hello.metrics });
  }

  take(session: Session, { boot, uptimeUs, readings }: Telemetry): void {
    const { clock, measured } = this.#options;
    const known = this.#unwelcomed.get(session.device) ?? this.#bootOf(session);
    if (known?.boot !== boot) return;
    const present = readings.flatMap(({ metric: index, offsetUs, value }) => {
      const metric = known.metrics[index];
      const ageMs = Math.max(clock.monotonicMs() - known.startMs - (uptimeUs + offsetUs) / 1000, 0);
      return metric === undefined || isOld(ageMs) ? [] : { metric, value, timeMs: clock.wallMs() - ageMs };
    });
    measured?.(session.device, present);
  }

  #bootOf({ device, life, open, helloBoot: boot, originMs }: Session): Boot | undefined {
    const { clock, stored } = this.#options;
    const metrics = open ? stored(device, life)?.boot(boot)?.metrics : undefined;
    return metrics && { boot, metrics, startMs: originMs - clock.wallMs() + clock.monotonicMs() };
  }
}
