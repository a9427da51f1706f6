// @module-tag long
// @needs mosquitto
/** A site of two gateway processes, boards that run firmware, mosquitto behind it, and an OTLP receiver. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { afterAll, expect, test } from "vitest";
import { VirtualBoard } from "../../boards/simulators/virtual/board.ts";
import { MqttLink } from "../../boards/simulators/virtual/mqtt-link.ts";
import { systemClock } from "../../host/io/clock.ts";
import { freePorts } from "../../host/io/free-ports.ts";
import { systemRandom } from "../../host/io/random.ts";
import { builtApp, systemModule } from "../support/boards/board-rig.ts";
import { runInProcess } from "../support/command-line.ts";
import { startMosquitto } from "../support/mqtt/brokers.ts";
import { openOtlpReceiver } from "../support/otlp-receiver.ts";
import { ended, running } from "../support/processes.ts";

const POLL = { timeout: 60_000, interval: 100 };
/** So many that each node serves some. */
const BOARDS = 8;
const [app, system, random] = [
  await builtApp("test/fixtures/apps/traced/app.ts"),
  await systemModule(),
  systemRandom(),
];
const image = { ...app.manifest, capabilities: app.capabilities, app: await WebAssembly.compile(app.wasm) };
const folder = mkdtempSync(join(tmpdir(), "tardigrade-otlp-"));
const [receiver, broker, downstream] = await Promise.all([
  openOtlpReceiver(),
  startMosquitto(),
  startMosquitto(),
]);
const [peer, client, ...http] = await freePorts(4);
const url = `mqtt://127.0.0.1:${broker.port}`;

const env = { ...process.env, OTEL_EXPORTER_OTLP_HEADERS: "x-api-key=sesame" };
const node = ["cluster", "run", "--id", "1", "--node", `1=127.0.0.1:${peer}/127.0.0.1:${client}`];
const children = await Promise.all([
  running([...node, "--data", "node", "--log-level", "error", "--announce"], /ready/, folder),
  ...["attic", "barn"].map((gateway, index) => {
    mkdirSync(join(folder, gateway));
    const config = {
      ...{ mqtt: { mode: "external", url }, http: { port: http[index] }, log: { level: "warn" } },
      cluster: { gateway, endpoints: [`127.0.0.1:${client}`], copies: {} },
      forward: { url: `mqtt://127.0.0.1:${downstream.port}` },
      tracing: { ratio: 1 },
      otlp: { url: `${receiver.url}/`, metricsSeconds: 2 },
    };
    writeFileSync(join(folder, gateway, "tardigrade.yaml"), JSON.stringify(config));
    return running(["gateway", "run", "--announce"], /ready/, join(folder, gateway), env);
  }),
]);

/** By the test's own clock: from when a reading's callback was due until the subscriber had it. */
const arrivals: { traceparent: string; device: string; wallMs: number }[] = [];
const bootedMs = new Map<string, number>();
const subscriber = await connectAsync(`mqtt://127.0.0.1:${downstream.port}`, { protocolVersion: 5 });
subscriber.on("message", (_topic, payload, { properties }) => {
  const { device, readings } = JSON.parse(payload.toString());
  if (readings === undefined) return;
  const dueMs = (bootedMs.get(device) ?? 0) + 1000 * readings[0].value;
  arrivals.push({
    traceparent: `${properties?.userProperties?.traceparent}`,
    device,
    wallMs: Date.now() - dueMs,
  });
});
await subscriber.subscribeAsync("tardi/#");

const boards = Array.from({ length: BOARDS }, (_, index) => {
  const id = `valve-${index}`;
  const link = new MqttLink({ url, site: "home", device: id, unit: () => random.unit() });
  const board = new VirtualBoard({
    id,
    system,
    image,
    link,
    clock: systemClock(),
    random: () => random.u32(),
  });
  bootedMs.set(id, Date.now());
  board.powerOn();
  link.open(board);
  return { board, link };
});

afterAll(async () => {
  for (const { board } of boards) board.powerCut();
  for (const child of children) child.kill();
  await Promise.all([
    ...children.map(ended),
    subscriber.endAsync(true),
    ...boards.map(({ link }) => link.close()),
  ]);
  await Promise.all([broker.close(), downstream.close(), receiver.close()]);
  rmSync(folder, { recursive: true, force: true });
});

/** From the span that the subscriber was told, up to the root. */
function wayTo(traceparent: string) {
  const [, traceId, spanId] = traceparent.split("-");
  const spans = receiver.spans.filter((span) => span.traceId === traceId);
  const way = [];
  for (let id = spanId; id !== undefined; id = way[0]?.parentSpanId) {
    const span = spans.find((one) => one.spanId === id);
    if (span === undefined) break;
    way.unshift(span);
  }
  const sumMs = way.reduce((sum, span) => sum + span.endTimeUnixNano - span.startTimeUnixNano, 0);
  return { spans, way, sumMs };
}

test("a reading's trace leads from its callback over two nodes to the other broker, and adds up", async () => {
  const crossing = () =>
    arrivals
      .map((arrival) => ({ ...arrival, ...wayTo(arrival.traceparent) }))
      .filter(
        ({ way, spans }) => way[0]?.name === "callback" && way[3]?.name === "copy" && spans.length === 10,
      );
  // Some are enough: this process is late to notice arrivals, where the machine is busy.
  const agreeing = () => crossing().filter(({ sumMs, wallMs }) => Math.abs(sumMs / wallMs - 1) < 0.05);
  await expect.poll(() => agreeing().length, POLL).toBeGreaterThanOrEqual(3);
  const [{ way, spans, device, traceparent }] = agreeing() as [ReturnType<typeof crossing>[0]];
  expect(traceparent).toMatch(/^00-[0-9a-f]{32}-[0-9a-f]{16}-01$/);
  const store = spans.find(({ name }) => name === "store");
  const heard = store.resource["service.instance.id"];
  const other = heard === "attic" ? "barn" : "attic";
  const where = (span: (typeof spans)[0]) => `${span.name} ${span.resource["service.instance.id"]}`;
  expect(way.map(where)).toEqual([
    ...["callback", "batch", "link"].map((hop) => `${hop} ${device}`),
    ...["copy", "apply", "queue", "forward"].map((hop) => `${hop} ${other}`),
  ]);
  expect(
    spans
      .filter((span) => !way.includes(span))
      .map(where)
      .sort(),
  ).toEqual(["apply", "replicate", "store"].map((hop) => `${hop} ${heard}`));
  expect(way[3].links).toMatchObject([{ traceId: store.traceId, spanId: store.spanId }]);
  expect(way[0].resource).toMatchObject({ "service.name": "traced", "service.namespace": "home" });
  expect(receiver.invalid).toEqual([]);
  expect(receiver.headers["x-api-key"]).toBe("sesame");

  const tardi = (...args: string[]) => runInProcess(["trace", "--url", url, ...args]);
  const { stdout } = await tardi("--device", device);
  expect(stdout).toMatch(/^The slowest hop is .*\n\nhop +median.*\ncallback .*\nbatch +[\d.]+ m?s/);
  // On a busy machine, any hop can be the one with the long bar.
  const [id = ""] = /^[0-9a-f]{32}(?=.* telemetry )/m.exec(stdout) ?? [];
  expect((await tardi(id.toUpperCase(), "--device", device)).stdout).toMatch(
    /took(?=.*█{5}).*\nbatch .*\nstore /s,
  );
});

test("a board's line arrives once, with the trace that failed for it", async () => {
  const lines = () => receiver.logs.filter(({ body }) => body.stringValue === "valve stuck");
  await expect.poll(() => lines().length, POLL).toBe(BOARDS);
  const [line] = lines();
  expect(line).toMatchObject({
    severityNumber: "SEVERITY_NUMBER_ERROR",
    resource: { "service.name": "traced" },
  });
  await expect
    .poll(() => receiver.spans.filter(({ spanId }) => spanId === line.spanId), POLL)
    .toMatchObject([
      { traceId: line.traceId, status: { code: "STATUS_CODE_ERROR", message: "valve stuck" } },
    ]);
});

test("metrics arrive as sums, gauges and histograms whose buckets add up", async () => {
  const newest = (name: string) => receiver.metrics.findLast((metric) => metric.name === name);
  await expect.poll(() => newest("tardigrade_hop_seconds")?.unit, POLL).toBe("s");
  for (const { bucketCounts, explicitBounds, count } of newest("tardigrade_hop_seconds").histogram
    .dataPoints) {
    expect(bucketCounts.reduce((sum: number, one: string) => sum + Number(one), 0)).toBe(Number(count));
    expect(bucketCounts.length).toBe(explicitBounds.length + 1);
  }
  expect(newest("tardigrade_readings_total").sum).toMatchObject({ isMonotonic: true });
  expect(newest("process_resident_memory_bytes").gauge.dataPoints[0].asDouble).toBeGreaterThan(1e7);
});

test("a receiver that refuses raises an alert that ends by itself, and the gateway's lines follow", async () => {
  const open = async () => {
    const { alerts } = await (await fetch(`http://127.0.0.1:${http[0]}/api/alerts`)).json();
    return alerts.filter(
      (one: { code: string; clearedMs?: number }) => one.code === "OTLP_FAILED" && !one.clearedMs,
    );
  };
  receiver.status = 401;
  // The line that reports the alert is refused too. The alert must end although no further line follows.
  await expect.poll(open, POLL).toMatchObject([{ message: expect.stringMatching(/logs.*401 Unauthorized/) }]);
  receiver.status = 200;
  await expect.poll(open, POLL).toEqual([]);
  await subscriber.endAsync(true);
  const stranger = await connectAsync(url);
  await stranger.publishAsync("tardi/home/valve-0/up", "no message");
  await stranger.endAsync();
  await expect
    .poll(
      () => receiver.logs.filter(({ resource }) => resource["service.name"] === "tardigrade-gateway"),
      POLL,
    )
    .toContainEqual(
      expect.objectContaining({ attributes: expect.objectContaining({ "device.id": "valve-0" }) }),
    );
});

test("each node finds the line of the node that heard a device, and a device's line by its trace", async () => {
  const search = async (port: number | undefined, query: string) =>
    (await (await fetch(`http://127.0.0.1:${port}/api/logs?${query}`)).json()).entries;
  const { traceId } = receiver.logs.find(({ body }) => body.stringValue === "valve stuck");
  for (const port of http) {
    await expect
      .poll(() => search(port, "type=gateway&level=warning&device=valve-0&text=cbor_type"), POLL)
      .toMatchObject([
        {
          name: expect.stringMatching(/^(attic|barn)$/),
          text: expect.stringContaining("is not a valid message"),
        },
      ]);
    expect(await search(port, `text=${traceId}`)).toMatchObject([{ text: "valve stuck", trace: traceId }]);
  }
});
