/**
 * The steady flow to an OTLP receiver: a process's own lines and metrics, and what is added to the sender.
 */
import type { Resource } from "@opentelemetry/resources";
import type { Config } from "../../config/load.ts";
import { every } from "../../io/every.ts";
import { OtlpSender, type Signal } from "../../io/http/otlp.ts";
import type { Clock, Logger } from "../../io/seams.ts";
import type { LeveledLogger } from "../../observe/logger.ts";
import type { Metrics } from "../../observe/metrics.ts";
import { ownRecord } from "../../observe/otlp/logs.ts";
import { metricData } from "../../observe/otlp/metrics.ts";
import { SCOPE } from "../../observe/otlp/resources.ts";

const FLUSH_MS = 2000;

export type OtlpConfig = NonNullable<Config["otlp"]>;

export interface OtlpFlowParts {
  readonly clock: Clock;
  readonly logger: Logger & Partial<Pick<LeveledLogger, "onLine">>;
  readonly metrics: Metrics;
  readonly resource: Resource;
  /** After each request: the signal if it was refused, and what is wrong with the receiver now. */
  readonly onAnswer: (refused: Signal | undefined, problem: string | undefined) => void;
}

export interface OtlpFlow {
  readonly sender: Pick<OtlpSender, "addSpan" | "addLog">;
  close(): Promise<void>;
}

export function openOtlpFlow(
  { url, signals, metricsSeconds }: OtlpConfig,
  { clock, logger, metrics, resource, onAnswer }: OtlpFlowParts,
): OtlpFlow {
  const problems = new Map<Signal, string>();
  const sender = new OtlpSender(url, (signal, problem) => {
    if (problem === undefined) problems.delete(signal);
    else problems.set(signal, problem);
    onAnswer(
      problem === undefined ? undefined : signal,
      problems.size === 0 ? undefined : failureText(url, problems),
    );
  });
  const stopLines = signals.includes("logs")
    ? logger.onLine?.((line) => sender.addLog(ownRecord(line, resource)))
    : undefined;
  const fromMs = clock.wallMs();
  let metricsDueMs = signals.includes("metrics") ? 0 : Number.POSITIVE_INFINITY;
  const flush = async (): Promise<void> => {
    if (clock.monotonicMs() < metricsDueMs) return sender.flush(undefined);
    metricsDueMs = clock.monotonicMs() + metricsSeconds * 1000 - FLUSH_MS / 2;
    const data = metricData(await metrics.families(), { fromMs, toMs: clock.wallMs() });
    await sender.flush({ resource, scopeMetrics: [{ scope: SCOPE, metrics: data }] });
  };
  let flushing: Promise<void> | undefined;
  const stop = every(FLUSH_MS, clock, () => {
    flushing ??= flush()
      .catch((error: unknown) => logger.error("sending to the OTLP receiver failed", { error }))
      .finally(() => {
        flushing = undefined;
      });
  });
  const close = async (): Promise<void> => {
    stop();
    stopLines?.();
    // A receiver that does not answer is not waited for once more.
    await Promise.all([flushing, problems.size === 0 && sender.flush(undefined)]);
    await sender.close();
  };
  return { sender, close };
}

function failureText(url: string, problems: ReadonlyMap<Signal, string>): string {
  const why = [...new Set(problems.values())].join("; ");
  return (
    `The OTLP receiver ${new URL(url).host} does not accept ${[...problems.keys()].sort().join(", ")} ` +
    `(${why}), so they are dropped. Check that otlp.url has its HTTP port (usually 4318), that ` +
    "otlp.signals lists only what it accepts, and OTEL_EXPORTER_OTLP_HEADERS."
  );
}
