// @module-tag slow
/** Traces in simulated time, where each hop's length is known. */
import { expect, test } from "vitest";
import { openCore } from "../../../../host/core/core.ts";
import { readCoreBytes } from "../../../../host/core/core-bytes.ts";
import { createRateSampler, createRatioSampler } from "../../../../host/core/samplers.ts";
import { KEPT_MAX, OPEN_MAX } from "../../../../host/gateway/data/tracing/tracer.ts";
import { LINES_MAX, ownLog } from "../../../../host/gateway/services/own-log/own-log.ts";
import type { PacketStore } from "../../../../host/io/seams.ts";
import type { Span } from "../../../../host/model/service/traces.ts";
import { createLogger } from "../../../../host/observe/logger.ts";
import { ERRORS } from "../../../../protocols/table.ts";
import { traceIdOf } from "../../../../protocols/trace.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";
import { plainSources } from "../../../support/gateway/plain-world.ts";

const core = openCore(readCoreBytes());

async function traced({ ratio = 0, syncMs = 8, forwardMs = 20, tailMax = 1000, isPlain = false } = {}) {
  const world = new GatewayWorld(1, { syncMs });
  const spans: Span[] = [];
  const other = { contexts: [] as (string | undefined)[], setUp: (_isUp: boolean) => {}, refuses: false };
  const link = (store: PacketStore) => ({
    publish: (topic: string, payload: Uint8Array, offset: number, traceparent?: string) => {
      const messageId = other.contexts.push(traceparent);
      store.put({ state: "publish", messageId, topic, payload }, offset, () => undefined);
      world.clock.alarm(forwardMs, () =>
        other.refuses ? store.refuse(messageId, { why: "not authorized" }) : store.remove(messageId),
      );
    },
    onState: (listener: (isUp: boolean) => void) => {
      other.setUp = listener;
      listener(true);
      return () => undefined;
    },
    close: async () => undefined,
  });
  const gateway = await world.open({
    ...(isPlain && { sources: plainSources() }),
    forwarder: { link, target: "cloud" },
    tracing: {
      sampler: createRatioSampler(core, { ratio }),
      tailSampler: createRateSampler(core, world.clock, { limit: 1, periodMs: 3_600_000, burst: tailMax }),
      slowMs: 1000,
      onSpans: (more) => spans.push(...more),
    },
  });
  const pump = await world.device("pump");
  pump.connect();
  await world.clock.advance(500);
  const measure = async (count: number, everyMs = 100) => {
    for (let value = 0; value < count; value += 1) {
      pump.telemetry([value]);
      await world.clock.advance(everyMs);
    }
  };
  return { world, gateway, pump, spans, other, measure };
}

test("each hop has its time, and they follow each other without a gap", async () => {
  const { gateway, spans, other, measure } = await traced({ ratio: 1 });
  await measure(1);
  const id = traceIdOf({ site: "lab", device: "pump", boot: 1, seq: 1 });
  const trace = gateway.trace(id);
  expect(trace.spans.map(({ hop }) => hop)).toEqual(["link", "store", "apply", "queue", "forward"]);
  expect(trace.spans.filter(({ hop }) => hop === "store" || hop === "forward")).toMatchObject([
    { durationMs: 8, isCritical: true },
    { durationMs: 20, isCritical: true },
  ]);
  expect(trace.spans.reduce((sum, { durationMs }) => sum + durationMs, 0)).toBe(trace.durationMs);
  expect(spans.map(({ parentId }) => parentId)).toEqual([
    undefined,
    ...spans.slice(0, -1).map((one) => one.spanId),
  ]);
  expect(other.contexts).toEqual([`00-${id}-${spans.at(-1)?.spanId}-01`]);
});

test("a trace that a third-party device has begun goes on to the upstream broker", async () => {
  const { world, gateway, spans, other } = await traced({ isPlain: true });
  const [id, parentId] = ["4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"];
  const client = world.broker.connect({ clientId: "bridge" });
  const say = (payload: object) => client.publish("zigbee2mqtt/hall", JSON.stringify(payload), { qos: 0 });
  const traceparent = `00-${id}-${parentId}-01`;
  // They come so fast that all would share one batch.
  say({ temperature: 1 });
  say({ temperature: 2, action: "single", traceparent });
  say({ temperature: 3, traceparent: `00-${"a".repeat(32)}-${parentId}-00` });
  say({ temperature: 4, traceparent: `00-${"0".repeat(32)}-${parentId}-01` });
  say({ temperature: 5, traceparent: [traceparent] });
  await world.clock.advance(900);
  expect(
    gateway
      .traces()
      .traces.map(({ kind }) => kind)
      .sort(),
  ).toEqual(["event", "telemetry"]);
  expect(new Set(spans.map(({ traceId }) => traceId))).toEqual(new Set([id]));
  expect(new Set(spans.map(({ spanId }) => spanId)).size).toBe(10);
  expect(spans.filter((span) => span.parentId === parentId).map(({ hop }) => hop)).toEqual(["link", "link"]);
  expect(other.contexts.filter(Boolean)).toEqual(
    spans.filter(({ hop }) => hop === "forward").map(({ spanId }) => `00-${id}-${spanId}-01`),
  );
  expect(gateway.device(gateway.trace(id).device)?.counts.readings).toBe(5);
  expect(gateway.logs({ text: id, limit: 10 }).entries).toMatchObject([{ type: "event", trace: id }]);
});

test("of the others a share is kept, and all are counted", async () => {
  const { gateway, other, measure } = await traced({ ratio: 0.1 });
  await measure(600);
  const { traces, hops, verdict } = gateway.traces();
  const sampler = createRatioSampler(core, { ratio: 0.1 });
  const ids = Array.from({ length: 600 }, (_, at) =>
    traceIdOf({ site: "lab", device: "pump", boot: 1, seq: 600 - at }),
  );
  expect(traces.map(({ id }) => id)).toEqual(ids.filter((id) => sampler.sampleTrace(id)));
  expect(other.contexts.filter(Boolean).length).toBe(traces.length);
  expect(hops.at(-1)).toMatchObject({
    hop: "forward",
    count: 600,
    p99Ms: 20,
    busyShare: expect.closeTo(0.2),
  });
  expect(verdict).toBe(
    "The slowest hop is forward, at 20 ms on average. It depends on the upstream broker. Nothing is saturated.",
  );
});

test("a slow disk is named as saturated, until it is five minutes ago", async () => {
  const { world, gateway, measure } = await traced({ syncMs: 300 });
  await measure(100);
  expect(gateway.traces().verdict).toMatch(/^The slowest hop is store.*Saturated: the disk\.$/);
  await world.clock.advance(310_000);
  expect(gateway.traces()).toMatchObject({ hops: [], verdict: expect.stringMatching(/^No message/) });
});

test("what turns out slow at the last hop is kept whole; not more than the tail's bound", async () => {
  const { world, gateway, spans, measure } = await traced({ forwardMs: 1500, tailMax: 3 });
  await measure(8);
  expect(spans).toEqual([]);
  await world.clock.advance(2000);
  expect(gateway.traces().traces.map(({ reason }) => reason)).toEqual(["slow", "slow", "slow"]);
  expect(spans.length).toBe(3 * 5);
});

test("a device's error and the other broker's refusal are kept as failed, at their hop", async () => {
  const { gateway, pump, spans, other, measure } = await traced();
  pump.error(ERRORS.APP_TRAP.number);
  await measure(1);
  other.refuses = true;
  await measure(1);
  expect(spans.filter(({ error }) => error !== undefined)).toMatchObject([
    { hop: "link", error: "APP_TRAP" },
    { hop: "forward", error: "refused: not authorized" },
  ]);
  expect(gateway.traces().traces.map(({ reason }) => reason)).toEqual(["failed", "failed"]);
});

test("a backlog beyond what is followed has its queue's time, and no span is told twice", async () => {
  const { world, gateway, spans, other, measure } = await traced({ ratio: 0.5, syncMs: 1 });
  other.setUp(false);
  await measure(OPEN_MAX + 10, 2);
  other.setUp(true);
  await world.clock.advance(5000);
  const queued = spans.filter(({ hop }) => hop === "queue");
  expect(queued[0]?.durationMs).toBeGreaterThan(2 * OPEN_MAX - 100);
  const ids = new Set(spans.map(({ spanId }) => spanId));
  expect(ids.size).toBe(spans.length);
  expect(spans.filter(({ parentId }) => parentId !== undefined && !ids.has(parentId))).toEqual([]);
  expect(gateway.traces().traces.length).toBe(2 * KEPT_MAX);
  expect(() => gateway.trace(queued[0]?.traceId ?? "")).toThrow(/newer traces have replaced it/);
});

test("without tracing it says how to switch it on", async () => {
  const gateway = await new GatewayWorld().open();
  expect(gateway.traces()).toMatchObject({ isOn: false, verdict: expect.stringContaining("tracing.ratio") });
});

test("the gateway's own lines are searched without their secrets, and a flood of them is cut", async () => {
  const world = new GatewayWorld();
  const logger = createLogger({ clock: world.clock, level: "debug", sink: { write: () => undefined } });
  const gateway = await world.open({ features: [ownLog(logger.onLine)] });
  logger.debug("chatter");
  logger.error("The log has this error of a device already.", { device: "pump", component: "device system" });
  for (let count = 0; count < 1000; count += 1)
    logger.warn("refused", { device: "pump", password: "sesame" });
  await world.clock.advance(2000);
  const line = { type: "gateway", level: "warning", device: "pump", text: 'refused password="[redacted]"' };
  expect(gateway.logs({ limit: 100 }).entries).toMatchObject(Array(LINES_MAX).fill(line));
  expect((await world.crash("power")).logs({ device: "pump", limit: 100 }).entries.length).toBe(LINES_MAX);
});

test("a command joins its caller's trace, and one that fails is kept without being sampled", async () => {
  const { world, gateway, spans } = await traced();
  const valve = await world.device("valve", { commands: { open: () => ({ code: 0 }) } });
  valve.connect();
  await world.clock.advance(500);
  const [traceId, parentId] = ["0123456789abcdef".repeat(2), "fedcba9876543210"];
  for (const flags of ["00", "01", "invalid"])
    await world.settle(
      gateway.command("valve", { name: "open", traceparent: `00-${traceId}-${parentId}-${flags}` }),
    );
  expect(spans).toMatchObject([{ hop: "command", traceId, parentId }]);
  expect(gateway.trace(traceId)).toMatchObject({ device: "valve", kind: "command open", spans });
  valve.disconnect();
  await world.settle(gateway.command("valve", { name: "open", timeoutMs: 300 }).catch(() => undefined));
  expect(gateway.traces().traces[0]).toMatchObject({
    reason: "failed",
    error: "COMMAND_TIMEOUT",
    durationMs: 300,
  });
});
