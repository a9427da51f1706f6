// Sends traces to an OTLP collector, and serves metrics to Prometheus on localhost:9464 while it runs.
import { context, metrics, propagation, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { W3CTraceContextPropagator } from "@opentelemetry/core";
import { PrometheusExporter } from "@opentelemetry/exporter-prometheus";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-proto";
import { MeterProvider } from "@opentelemetry/sdk-metrics";
import { BatchSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import { actorSystem } from "tardigrade/actors";
import { instrument } from "tardigrade/opentelemetry";
import { circuitBreaker } from "tardigrade/policy";
import { rateSampler } from "tardigrade/trace";

// This is an ordinary setup of the SDK. If your program has one, keep it.
const port = Number(process.env.METRICS_PORT ?? 9464);
const prometheus = new PrometheusExporter({ host: "127.0.0.1", port });
const traces = new TracerProvider({
  sampler: rateSampler({ limit: 100 }),
  spanProcessors: [new BatchSpanProcessor({ exporter: new OTLPTraceExporter() })],
});
context.setGlobalContextManager(new AsyncLocalStorageContextManager());
propagation.setGlobalPropagator(new W3CTraceContextPropagator());
trace.setGlobalTracerProvider(traces);
metrics.setGlobalMeterProvider(new MeterProvider({ readers: [prometheus] }));

instrument();

const stock = actorSystem().spawn(() => ({ count: () => 12 }), undefined, { name: "stock" });
const breaker = circuitBreaker({ name: "warehouse" });
await breaker.execute(() => stock.ask("count"));

await prometheus.startServer();
console.log(await (await fetch(`http://127.0.0.1:${port}/metrics`)).text());
await traces.shutdown();
