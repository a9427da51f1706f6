/**
 * What `instrument()` costs: the same work with and without it, in turns, in the CPU time of all threads. The
 * SDK samples every trace and aggregates the metrics, but exports nothing.
 */
import { context, metrics, propagation, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { W3CTraceContextPropagator } from "@opentelemetry/core";
import { PrometheusExporter } from "@opentelemetry/exporter-prometheus";
import { MeterProvider } from "@opentelemetry/sdk-metrics";
import { TracerProvider } from "@opentelemetry/sdk-trace";
import { instrument } from "../../host/exports/opentelemetry.ts";
import {
  interleave,
  median,
  type SuiteOptions,
  sameChecksum,
  scaled,
  short,
  spread,
  versionOf,
} from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";

const OPERATIONS = 20_000;
const NS_PER_US = 1000;

/** Measure these rows last, because V8 compiles the library differently once it has been instrumented. */
export async function tracingRow(
  claim: string,
  work: (count: number) => number | Promise<number>,
  options: SuiteOptions,
): Promise<BenchRow> {
  options.say(`${claim}, traced`);
  const count = scaled(OPERATIONS, options.scale);
  const checksums: Record<string, number> = {};
  const timed = async (name: string): Promise<number> => {
    const before = process.cpuUsage();
    checksums[name] = await work(count);
    const { user, system } = process.cpuUsage(before);
    return (Math.max(user + system, 1) * NS_PER_US) / count;
  };
  using _sdk = startSdk();
  const results = await interleave(options.rounds, {
    traced: async () => {
      using _connection = instrument();
      return await timed("traced");
    },
    plain: () => timed("plain"),
  });
  const [traced = [], plain = []] = results.values();
  return benchRow({
    claim: `${claim}, traced, CPU time`,
    unit: "ns",
    better: "less",
    ours: median(traced),
    peer: { name: "ours, not instrumented", version: "", value: median(plain) },
    checksum: sameChecksum(checksums),
    note: `a span and two metrics each, in OpenTelemetry's SDK ${versionOf("@opentelemetry/sdk-trace")} without export; ${short(count)} a round, rounds traced ${spread(traced)}, not ${spread(plain)}`,
  });
}

function startSdk(): Disposable {
  const readers = [new PrometheusExporter({ preventServerStart: true })];
  context.setGlobalContextManager(new AsyncLocalStorageContextManager());
  propagation.setGlobalPropagator(new W3CTraceContextPropagator());
  trace.setGlobalTracerProvider(new TracerProvider());
  metrics.setGlobalMeterProvider(new MeterProvider({ readers }));
  return {
    [Symbol.dispose]: () => {
      for (const api of [context, propagation, trace, metrics]) api.disable();
    },
  };
}
