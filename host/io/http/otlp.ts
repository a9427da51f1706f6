/**
 * Sends to an OTLP receiver over HTTP, by OpenTelemetry's exporters: protobuf, gzip, retries, and the headers
 * and certificates that the OTEL_EXPORTER_OTLP_ variables name. While the receiver is away, at most
 * WAITING_MAX of a signal wait; what does not fit or was not taken is dropped, and no device waits for it.
 */

import { OTLPLogExporter } from "@opentelemetry/exporter-logs-otlp-proto";
import { OTLPMetricExporter } from "@opentelemetry/exporter-metrics-otlp-proto";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-proto";
import type { ReadableLogRecord } from "@opentelemetry/sdk-logs";
import type { ResourceMetrics } from "@opentelemetry/sdk-metrics";
import type { ReadableSpan } from "@opentelemetry/sdk-trace";
import { withoutEnding } from "../../../protocols/trim.ts";

export const WAITING_MAX = 8192;
const REQUEST_ITEMS_MAX = 1024;
/** With its retries. Below the time that a gateway has to end. */
const TIMEOUT_MS = 4000;

export type Signal = "traces" | "logs" | "metrics";

interface Exporter<Items> {
  export(items: Items, done: (result: { readonly code: number; readonly error?: Error }) => void): void;
  shutdown(): Promise<void>;
}

export class OtlpSender {
  readonly #spans: ReadableSpan[] = [];
  readonly #logs: ReadableLogRecord[] = [];
  /** This item is sent again while its signal has no new ones, to learn when the receiver works again. */
  readonly #lastRefused = new Map<Signal, unknown>();
  readonly #exporters: {
    readonly traces: Exporter<ReadableSpan[]>;
    readonly logs: Exporter<ReadableLogRecord[]>;
    readonly metrics: Exporter<ResourceMetrics>;
  };
  readonly #onAnswer: (signal: Signal, problem: string | undefined) => void;

  constructor(url: string, onAnswer: (signal: Signal, problem: string | undefined) => void) {
    const base = withoutEnding(url, "/");
    const to = (signal: Signal) =>
      ({ url: `${base}/v1/${signal}`, timeoutMillis: TIMEOUT_MS, compression: "gzip" }) as NonNullable<
        ConstructorParameters<typeof OTLPTraceExporter>[0]
      >;
    this.#exporters = {
      traces: new OTLPTraceExporter(to("traces")),
      logs: new OTLPLogExporter(to("logs")),
      metrics: new OTLPMetricExporter(to("metrics")),
    };
    this.#onAnswer = onAnswer;
  }

  addSpan(span: ReadableSpan): void {
    if (this.#spans.length < WAITING_MAX) this.#spans.push(span);
  }

  addLog(record: ReadableLogRecord): void {
    if (this.#logs.length < WAITING_MAX) this.#logs.push(record);
  }

  /** Never rejects. */
  async flush(metrics: ResourceMetrics | undefined): Promise<void> {
    const exporters = this.#exporters;
    await Promise.all([
      this.#drain("traces", exporters.traces, this.#spans),
      this.#drain("logs", exporters.logs, this.#logs),
      metrics && this.#send("metrics", exporters.metrics, metrics),
    ]);
  }

  async close(): Promise<void> {
    await Promise.all(Object.values(this.#exporters).map((exporter) => exporter.shutdown()));
  }

  /** Only what waits now: a steady flow must not keep the other signals from their turn. */
  async #drain<Item>(signal: Signal, exporter: Exporter<Item[]>, waiting: Item[]): Promise<void> {
    const refused = this.#lastRefused.get(signal) as Item | undefined;
    this.#lastRefused.delete(signal);
    if (waiting.length === 0 && refused !== undefined) waiting.push(refused);
    for (let left = waiting.length; left > 0; left -= REQUEST_ITEMS_MAX) {
      const items = waiting.splice(0, REQUEST_ITEMS_MAX);
      if (await this.#send(signal, exporter, items)) continue;
      this.#lastRefused.set(signal, items.at(-1));
      return;
    }
  }

  #send<Items>(signal: Signal, exporter: Exporter<Items>, items: Items): Promise<boolean> {
    return new Promise((resolve) =>
      exporter.export(items, ({ code, error }) => {
        this.#onAnswer(signal, code === 0 ? undefined : problemOf(error));
        resolve(code === 0);
      }),
    );
  }
}

/** "401 Unauthorized", "ECONNREFUSED". */
function problemOf(error: (Error & { readonly code?: unknown }) | undefined): string {
  if (typeof error?.code === "string") return error.code;
  return [error?.code, error?.message ?? "no answer"].filter(Boolean).join(" ");
}
