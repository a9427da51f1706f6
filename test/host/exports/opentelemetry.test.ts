// @module-tag slow
/** tardigrade/opentelemetry with OpenTelemetry's own SDK. */
import { EventEmitter, once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { context, metrics, propagation, SpanStatusCode, trace } from "@opentelemetry/api";
import { PrometheusExporter, PrometheusSerializer } from "@opentelemetry/exporter-prometheus";
import { MeterProvider } from "@opentelemetry/sdk-metrics";
import { NoopSpanProcessor, type ReadableSpan, type Sampler, TracerProvider } from "@opentelemetry/sdk-trace";
import { expect, onTestFinished, test } from "vitest";
import { actorSystem, actorThreads } from "../../../host/exports/actors.ts";
import { instrument } from "../../../host/exports/opentelemetry.ts";
import { bulkhead, circuitBreaker, rateLimit, retry, wrap } from "../../../host/exports/policy.ts";
import { taskPool } from "../../../host/exports/tasks.ts";
import { rateSampler, ratioSampler } from "../../../host/exports/trace.ts";
import * as tx from "../../../host/exports/transactions.ts";
import { freePorts } from "../../../host/io/free-ports.ts";
import { Locks } from "../../../host/library/locks/locks.ts";
import * as instrumented from "../../support/concurrency/instrumented.ts";
import { runExample } from "../../support/concurrency/rig.ts";
import { checkout } from "../../support/concurrency/traced.ts";
import { memoryStore } from "../../support/memory-store.ts";
import { openOtlpReceiver } from "../../support/otlp-receiver.ts";
import { standIn } from "../../support/stand-in.ts";

const LONG = { timeoutMs: 60_000 };
const supportFile = (name: string) => new URL(`../../support/concurrency/${name}.ts`, import.meta.url);

/** Instruments the library before the SDK starts, which is the harder order. */
function startSdk(sampler?: Sampler) {
  const connection = instrument();
  const spans: ReadableSpan[] = [];
  const keeper = Object.assign(new NoopSpanProcessor(), { onEnd: (span: ReadableSpan) => spans.push(span) });
  const reader = new PrometheusExporter({ preventServerStart: true });
  rateLimit({ limit: 1, name: "early" }).executeSync(() => undefined);
  instrumented.propagateContexts();
  trace.setGlobalTracerProvider(
    new TracerProvider({ spanProcessors: [keeper], ...(sampler && { sampler }) }),
  );
  metrics.setGlobalMeterProvider(new MeterProvider({ readers: [reader] }));
  onTestFinished(() => {
    connection[Symbol.dispose]();
    for (const api of [context, propagation, trace, metrics]) api.disable();
  });
  const pathOf = (span: ReadableSpan): string => {
    const parent = spans.find((one) => one.spanContext().spanId === span.parentSpanContext?.spanId);
    return parent === undefined ? span.name : `${pathOf(parent)} > ${span.name}`;
  };
  const scrape = async () =>
    new PrometheusSerializer()
      .serialize((await reader.collect()).resourceMetrics)
      .replaceAll(/,?otel_scope_name="tardigrade"/g, "")
      .split("\n");
  return { connection, spans, pathOf, scrape };
}

const request = <T>(name: string, work: () => Promise<T>): Promise<T> =>
  trace.getTracer("test").startActiveSpan(name, (span) => work().finally(() => span.end()));

async function listening(endpoint: tx.Endpoint) {
  const traceparents: unknown[] = [];
  const server = createServer(tx.httpListener(endpoint)).listen(0, "127.0.0.1");
  server.on("request", ({ headers }) => traceparents.push(headers.traceparent));
  onTestFinished(() => server[Symbol.asyncDispose]());
  await once(server, "listening");
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, traceparents };
}

function mqttClient() {
  const events = new EventEmitter();
  return Object.assign(events, {
    subscribeAsync: async () => undefined,
    publishAsync: async (topic: string, payload: string) =>
      events.emit("message", topic, Buffer.from(payload)),
  });
}

test("each of many concurrent requests is one trace through a retry, an actor in another thread and a saga", async () => {
  const { spans, pathOf } = startSdk();
  const store = memoryStore();
  const service = (name: string) =>
    tx.participant({
      store,
      name,
      prepare: ({ data }) => void trace.getActiveSpan()?.setAttribute("order", String(data)),
    });
  await using stock = service("stock");
  await using payment = service("payment");
  await using shipping = service("shipping");
  const { url, traceparents } = await listening(payment);
  const client = mqttClient();
  await tx.serveMqtt(client, "shipping", shipping);
  const [http, mqtt] = [tx.overHttp(), await tx.overMqtt(client)];
  const send = tx.inProcess({ stock }, (to, message) => (to === url ? http : mqtt)(to, message));
  using coordinator = await tx.openCoordinator({ store, send });
  const steps = ["stock", url, "shipping"].map((participant) => ({ participant }));
  await using on = actorThreads(supportFile("traced"), { threads: 1 });
  await using system = actorSystem();
  // The answer does not wait for the saga, so that sagas overlap and share their POST requests.
  const sagas: Promise<unknown>[] = [];
  const gate = Promise.withResolvers<void>();
  const place = async (data: string): Promise<string> => {
    sagas.push(gate.promise.then(() => coordinator.saga(steps, { data })));
    return data;
  };
  const orders = system.spawn(() => ({ place }), undefined, { name: "orders" });
  const there = system.spawn(checkout, orders, { on });
  using again = retry({ backoff: "none", budget: false, failWhen: (answer) => answer === undefined });
  const order = (name: string) => request(name, () => again.execute(() => there.ask("submit", name, LONG)));
  // The first POST shows that the server takes several requests in one.
  await request("alone", () => coordinator.saga(steps));
  const traceId = spans.splice(0)[0]?.spanContext().traceId;
  expect(traceparents.splice(0)[0]).toContain(`00-${traceId}-`);

  const names = Array.from({ length: 20 }, (_, n) => `order-${n}`);
  expect(await Promise.all(names.map(order))).toEqual(names);
  gate.resolve();
  await Promise.all(sagas);

  expect(traceparents.length).toBeLessThan(names.length);
  const traces = Map.groupBy(spans, (span) => span.spanContext().traceId);
  expect(traces.size).toBe(names.length);
  for (const own of traces.values()) {
    const name = own.find((span) => span.parentSpanContext === undefined)?.name;
    const submit = `${name} > policy retry > actor checkout submit`;
    const saga = `${submit} > actor orders place > transaction saga`;
    expect(own.map(pathOf).sort()).toEqual([
      name,
      `${name} > policy retry`,
      submit,
      submit,
      `${submit} > actor orders place`,
      saga,
      ...["payment", "shipping", "stock"].map((one) => `${saga} > participant ${one} prepare`),
    ]);
    expect(own.flatMap(({ attributes }) => attributes.order ?? [])).toEqual([name, name, name]);
  }
});

test("a thread with its own SDK runs actors, tasks and forks in the sender's trace, with its baggage", async () => {
  const { spans } = startSdk();
  await using pool = taskPool<typeof instrumented>(supportFile("instrumented"), { threads: 1 });
  await using on = actorThreads(supportFile("instrumented"), { threads: 1 });
  await using system = actorSystem();
  const ref = system.spawn(instrumented.looker, undefined, { on });
  // The long baggage does not fit a task's slot.
  for (const tenant of [undefined, "t".repeat(200)]) {
    const baggage = propagation.createBaggage(tenant === undefined ? {} : { tenant: { value: tenant } });
    const seen = await context.with(propagation.setBaggage(context.active(), baggage), () =>
      Promise.all([pool.run("forkLook", 7), ref.ask("look", 7, LONG)]),
    );
    const idOf = (name: string) => spans.findLast((span) => span.name === name)?.spanContext().spanId;
    expect(seen).toEqual(
      ["task forkLook", "actor looker look"].map((name) => ({ input: 7, spanId: idOf(name), tenant })),
    );
  }
});

test("a told message and a saga without a coordinator stay in their trace, and a wrong context is ignored", async () => {
  const { spans, pathOf } = startSdk();
  const [store, client, ended] = [memoryStore(), mqttClient(), Promise.withResolvers<void>()];
  const options = { store, send: await tx.overMqtt(client), prepare: () => undefined };
  await using first = tx.sagaService({ ...options, name: "first", commit: () => ended.resolve() });
  await using second = tx.sagaService({ ...options, name: "second" });
  await tx.serveMqtt(client, "first", first);
  await tx.serveMqtt(client, "second", second);
  await using system = actorSystem();
  const starter = () => ({ go: () => first.start([{ participant: "first" }, { participant: "second" }]) });
  const ref = system.spawn(starter);
  await request("request", async () => ref.tell("go") && ended.promise);
  await expect
    .poll(() => spans.map(pathOf).sort(), { interval: 1 })
    .toEqual([
      "request",
      "request > actor starter go",
      ...["first commit", "first prepare", "second prepare"].map(
        (one) => `request > actor starter go > participant ${one}`,
      ),
    ]);
  for (const [branch, wrong] of [
    null,
    "text",
    [1],
    { traceparent: 1, baggage: {} },
    { traceparent: "00-x" },
  ].entries()) {
    const message = {
      type: "prepare",
      protocol: "saga",
      id: "wrong",
      branch,
      deadlineMs: Date.now(),
      trace: wrong,
    };
    expect(await second.handle(message as tx.Request)).toMatchObject({ state: "prepared" });
  }
});

test("policies that were made earlier report results, events and states, until the connection ends", async () => {
  using breaker = circuitBreaker({ name: "db", consecutiveFailures: 2, openMs: 600_000 });
  using call = wrap(retry({ name: "db", attempts: 3, backoff: "none", budget: false }), breaker);
  // From its second call on, a breaker takes a shorter path.
  await breaker.execute(async () => undefined);
  const { connection, spans, pathOf, scrape } = startSdk();
  await breaker.execute(async () => undefined);
  await expect(call.execute(() => Promise.reject(new RangeError("no row")))).rejects.toThrow("is open");
  const inner = "policy db retry > policy db circuit-breaker";
  expect(
    spans.map((span) => [pathOf(span), span.attributes["error.type"], span.events.map(({ name }) => name)]),
  ).toEqual([
    ["policy db circuit-breaker", undefined, []],
    [inner, "RangeError", []],
    [inner, "RangeError", ["stateChange"]],
    [inner, "BREAKER_OPEN", []],
    ["policy db retry", "BREAKER_OPEN", ["retry", "retry"]],
  ]);
  expect(spans[1]?.status).toEqual({ code: SpanStatusCode.ERROR, message: "no row" });
  rateLimit({ name: "api", limit: 5, periodMs: 3_600_000 }).executeSync(() => undefined);
  expect(await scrape()).toEqual(
    expect.arrayContaining([
      'tardigrade_policy_duration_count{name="db",operation="circuit-breaker",result="RangeError"} 2',
      'tardigrade_policy_duration_count{name="api",operation="rate-limit",result="ok"} 1',
      'tardigrade_policy_active{name="db",operation="retry"} 0',
      'tardigrade_policy_events_total{name="db",event="retry"} 2',
      'tardigrade_breaker_state{name="db",state="open"} 1',
      'tardigrade_breaker_state{name="db",state="closed"} 0',
    ]),
  );
  connection[Symbol.dispose]();
  spans.length = 0;
  await expect(breaker.execute(() => undefined)).rejects.toThrow("is open");
  expect(spans).toEqual([]);
});

test("metrics show the queues, the locks and the outcomes of transactions", async () => {
  const { scrape } = startSdk();
  const gate = Promise.withResolvers<void>();
  const wait = () => gate.promise;
  using queue = bulkhead({ limit: 1, queue: 5 });
  using limit = rateLimit({ limit: 5, periodMs: 3_600_000 });
  limit.executeSync(() => undefined);
  await using system = actorSystem();
  const refs = [1, 2].map(() => system.spawn(() => ({ wait }), undefined, { name: "pump" }));
  const waiting = [1, 2, 3].flatMap(() => [
    queue.execute(wait),
    ...refs.map((ref) => ref.ask("wait", undefined, LONG)),
  ]);
  // Its thread never finishes loading, so its runs stay in the queue.
  await using pool = taskPool("data:text/javascript,setInterval(()=>{},1e3);await new Promise(()=>{})", {
    threads: 1,
  });
  for (const n of [1, 2]) pool.run("never", n).catch((error: unknown) => error);
  const losses: (() => void)[] = [];
  const granted = { token: 1, onLost: (call: () => void) => losses.push(call), close: async () => undefined };
  const locks = new Locks(standIn({ lock: async () => granted }));
  await locks.acquire("lost");
  await locks.acquire("held");
  await (await locks.tryAcquire("released"))?.release();
  losses[0]?.();
  const store = memoryStore();
  await using refusing = tx.participant({
    store,
    name: "no",
    prepare: () => Promise.reject(new tx.Refusal("No.")),
  });
  using coordinator = await tx.openCoordinator({ store, send: tx.inProcess({ refusing }) });
  await coordinator.saga([{ participant: "refusing" }]);
  const lines = await scrape();
  gate.resolve();
  await Promise.all(waiting);
  expect(lines).toEqual(
    expect.arrayContaining([
      'tardigrade_bulkhead_limit{name="bulkhead"} 1',
      'tardigrade_bulkhead_queued{name="bulkhead"} 2',
      'tardigrade_rate_limit_remaining{name="rate-limit"} 4',
      'tardigrade_actor_queued{name="pump"} 4',
      'tardigrade_actor_active{name="pump",operation="wait"} 2',
      'tardigrade_task_queued{name="pool"} 2',
      'tardigrade_lock_duration_count{operation="acquire",result="ok"} 3',
      'tardigrade_lock_duration_count{operation="hold",result="ok"} 1',
      'tardigrade_lock_duration_count{operation="hold",result="LOCK_LOST"} 1',
      'tardigrade_lock_active{operation="hold"} 1',
      'tardigrade_transaction_duration_count{operation="saga",result="aborted"} 1',
      'tardigrade_participant_duration_count{name="no",operation="prepare",result="Refusal"} 1',
    ]),
  );
});

test("our samplers are samplers of the SDK, and keep or drop whole traces", async () => {
  using sampler = rateSampler({ limit: 2, periodMs: 3_600_000 });
  const { spans, pathOf } = startSdk(sampler);
  using again = retry();
  for (const name of ["a", "b", "c"]) await request(name, () => again.execute(() => undefined));
  expect(spans.map(pathOf)).toEqual(["a > policy retry", "a", "b > policy retry", "b"]);
  using none = ratioSampler({ ratio: 0 });
  expect(new TracerProvider({ sampler: none }).getTracer("test").startSpan("d").isRecording()).toBe(false);
});

test("a Meter of OpenTelemetry is refused as a policy's meter, with the way to connect it", () => {
  const meter = new MeterProvider().getMeter("test");
  expect(() => retry({ meter: meter as never })).toThrow(
    expect.objectContaining({ code: "ARGUMENT", message: expect.stringContaining("instrument()") }),
  );
});

test("the manual's example serves Prometheus and sends its trace", async () => {
  const collector = await openOtlpReceiver();
  onTestFinished(collector.close);
  const printed = await runExample("opentelemetry", {
    METRICS_PORT: String((await freePorts(1))[0]),
    OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: `${collector.url}/v1/traces`,
    OTEL_EXPORTER_OTLP_COMPRESSION: "gzip",
  });
  expect(printed).toMatch(/^tardigrade_breaker_state\{name="warehouse",state="closed".*\} 1$/m);
  expect(collector.spans.map(({ name }) => name)).toEqual([
    "actor stock count",
    "policy warehouse circuit-breaker",
  ]);
});
