// @module-tag slow
/** The core in ordinary apps: the guide's policies, a timeout's memory, timestamps and anomalies. */
import { expect, test } from "vitest";
import { SPARE_STACK_SECTION } from "../../../boards/toolchain/back-end/tuning/hints.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { Sht4x } from "../../../host/exports/testing.ts";
import { firmwareOf } from "../../../host/simulation/tools/firmware/firmware.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { blocks } from "../../support/documents.ts";

const write = (source: string): string => appWriter()([source], { language: "typescript" });
const guidePath = write(blocks("docs/library/policies.md", "ts firmware").join());
const guide = await buildApp({ path: guidePath, board: "virtual", isDraft: true });

const path = write(`
import { command, detectAnomalies, HybridClock, metric, Storage, sleep, wallMs } from "tardigrade/app";
import { heapPeak } from "tardigrade/firmware";
import { rateLimit, timeout, wrap } from "tardigrade/policy";
const storage = new Storage();
const clock = new HybridClock(60_000, BigInt(storage.get("stamp") ?? 0));
const flow = metric("flow", "", {
  filters: [detectAnomalies((found) => console.log(JSON.stringify(found)), { resolution: 0.5, periodMs: 4000, slots: 4 })],
});
const limit = timeout({ ms: 5000 });
let filler = new Uint8Array(0);
export function setup() {
  command("move", {}, () => {
    filler = new Uint8Array(2000);
    const log = rateLimit({ algorithm: "sliding-log", limit: 1 });
    log.tryAcquire();
    filler = new Uint8Array(0);
    heapPeak();
    filler = new Uint8Array(8000).fill(1);
    return log.waitMs() + filler[0];
  });
  command("calls", {}, async () => {
    for (let count = 0; count < 600; count += 1) await wrap(limit).execute(() => sleep(10));
    return limit.state.underWay;
  });
  command("receive", { stamp: { type: "string" } }, ({ stamp }) => {
    clock.receive(wallMs(), BigInt(stamp));
    const next = clock.tick(wallMs());
    storage.set("stamp", \`\${next}\`);
    console.log(\`\${next}\`);
    return next > BigInt(stamp) && next > 0;
  });
  command("flow", { spike: { type: "number", min: 0, max: 99 } }, async ({ spike }) => {
    for (let count = 0; count < 100; count += 1) await sleep(200).then(() => flow.record(10));
    flow.record(spike);
  });
}`);
const built = await buildApp({ path, board: "virtual", isDraft: true });
const app = await firmwareOf(built, path);

test("the guide's app bridges a short outage, rests the bus, and warns twice a day", async () => {
  const sensor = new Sht4x({ sda: 16, scl: 17 });
  const { board, clock, gateway } = await (await firmwareOf(guide, guidePath)).start({ parts: { sensor } });
  const count = () => gateway.values("temperature").length;
  const outage = async () => {
    const before = count();
    const plugIn = board.unplug("sensor");
    await clock.advance("50s");
    plugIn();
    await clock.advance("20s");
    const bridged = count() - before;
    await clock.advance("20s");
    return [bridged, count() - before - bridged];
  };
  await clock.advance("15s");
  expect([await outage(), await outage(), await outage()]).toEqual([
    [2, 2],
    [2, 2],
    [2, 2],
  ]);
  expect(gateway.events().filter((name) => name === "sensor-lost")).toHaveLength(2);
});

test("an app that wraps policies asks for the spare stack, because each one nests further calls", () => {
  const sections = WebAssembly.Module.customSections(new WebAssembly.Module(built.wasm), SPARE_STACK_SECTION);
  expect(sections).toHaveLength(1);
});

test("100 calls a second under a timeout of 5 s leave nothing on the heap", async () => {
  const { board, gateway } = await app.start();
  const before = board.heap().liveBytes;
  expect(await gateway.command("calls")).toBe(0);
  expect(board.heap().liveBytes - before).toBeLessThan(200);
  expect(gateway.errors()).toEqual([]);
});

test("a sliding log still finds its entries after the collector has moved it", async () => {
  const { gateway } = await app.start();
  expect(await gateway.command("move")).toBe(1001);
});

test("a timestamp is received and compared with all its bits, and rises across a power cut", async () => {
  const { board, clock, gateway } = await app.start();
  const ahead = (BigInt(Math.round(clock.nowMs) + 50_000) << 16n) + 1n;
  expect(await gateway.command("receive", { stamp: `${ahead}` })).toBe(true);
  await clock.advance("1s");
  await board.powerCut("1s");
  await gateway.command("receive", { stamp: "1" });
  await clock.advance("1s");
  expect(gateway.logs().map((stamp) => BigInt(stamp) - ahead)).toEqual([1n, 2n]);
});

test("the filter for anomalies passes all readings, and reports the one that is far off", async () => {
  const { clock, gateway } = await app.start();
  await gateway.command("flow", { spike: 50 }, { timeoutMs: 30_000 });
  await clock.advance("2s");
  expect(gateway.values("flow").slice(-2)).toEqual([10, 50]);
  expect(gateway.logs().map((line) => JSON.parse(line))).toEqual([
    { kind: "spike", value: 50, expected: 10 },
  ]);
});
