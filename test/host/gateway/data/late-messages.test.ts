// @needs mosquitto
/**
 * What a broker kept while the gateway was away: stored at its own time where the payload tells it, else told
 * of as late. Nothing is lost.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync, type MqttClient } from "mqtt";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { loadConfig } from "../../../../host/config/load.ts";
import { payloadTimeOf } from "../../../../host/gateway/devices/plain/payload-time.ts";
import type { GatewayEvent } from "../../../../host/model/service/service.ts";
import { type RunningGateway, runGateway } from "../../../../host/server/run-gateway.ts";
import { type RealBroker, startMosquitto } from "../../../support/mqtt/brokers.ts";
import { until } from "../../../support/until.ts";

const HOUR_MS = 3_600_000;
let broker: RealBroker;
let client: MqttClient;
let folder = "";

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "tardigrade-late-"));
  broker = await startMosquitto();
  client = await connectAsync(`mqtt://127.0.0.1:${broker.port}`);
});
afterAll(async () => {
  await client?.endAsync();
  await broker?.close();
  rmSync(folder, { recursive: true, force: true });
});

const started = (): Promise<RunningGateway> =>
  runGateway(
    loadConfig(
      `data: ${folder}/data\nmqtt: { mode: external, url: "mqtt://127.0.0.1:${broker.port}" }\nhttp: { port: 0 }\nplain: { families: [tasmota, esphome, homeassistant] }\nlog: { level: error }\n`,
      "tardigrade.yaml",
    ),
  );

const pointsOf = ({ gateway }: RunningGateway, device: string, metric: string) =>
  gateway.device(device) === undefined
    ? []
    : gateway.history({
        ...{ device, metric, fromMs: 0, toMs: Date.now() + HOUR_MS, resolution: "raw", limit: 100 },
      });

/** As Tasmota writes it: the time on the wall, and no zone. */
function localTime(ms: number): string {
  const date = new Date(ms);
  return new Date(ms - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
}
const sensor = (ms: number, power: number) =>
  client.publishAsync("tele/plug/SENSOR", JSON.stringify({ Time: localTime(ms), ENERGY: { Power: power } }), {
    qos: 1,
  });

test("readings that waited stand at their own time, others are told of, and live ones come after", async () => {
  // This zone has no daylight saving time, which would make local times ambiguous on some days.
  vi.stubEnv("TZ", "Asia/Kolkata");
  onTestFinished(() => void vi.unstubAllEnvs());
  const first = await started();
  // Before its first subscription there is nothing that could wait for it.
  const retained = new Promise((resolve) => client.on("message", resolve));
  await client.subscribeAsync("tardi/home/bridge/state");
  await retained;
  await sensor(Date.now(), 1);
  await until("the live reading", () => pointsOf(first, "tasmota-plug", "power").length === 1);
  await first.close();
  const nowMs = Math.floor(Date.now() / 1000) * 1000;
  const agoMs = [3 * HOUR_MS, 2 * HOUR_MS, HOUR_MS];
  for (const [at, ms] of agoMs.entries()) await sensor(nowMs - ms, 10 + at);
  await client.publishAsync("tank/sensor/level/state", "7", { qos: 1 });
  const second = await started();
  const events: GatewayEvent[] = [];
  second.gateway.events((event) => events.push(event), { from: 0 });
  await until("all that waited", () => pointsOf(second, "tasmota-plug", "power").length === 4);
  const late = pointsOf(second, "tasmota-plug", "power").filter(({ value }) => value >= 10);
  expect(late.map(({ value, timeMs }) => [value, Math.round((timeMs - nowMs) / 10_000)])).toEqual(
    agoMs.map((ms, at) => [10 + at, Math.round(-ms / 10_000)]),
  );
  await until("the reading without a time", () => pointsOf(second, "esphome-tank", "level").length === 1);
  await until("the event that tells of it", () =>
    events.some(
      (event) => event.type === "event" && event.device === "esphome-tank" && event.name === "came-late",
    ),
  );
  await client.publishAsync("tank/sensor/level/state", "8", { qos: 1 });
  await until("the live one", () => pointsOf(second, "esphome-tank", "level").length === 2);
  expect(events.filter((event) => event.type === "event" && event.name === "came-late")).toHaveLength(1);
  await second.close();
});

test("a reading that waited on a discovered topic is stored, although it comes before its description", async () => {
  const config = { stat_t: "well/depth", name: "depth", unit_of_meas: "m", dev: { ids: "well" } };
  await client.publishAsync("homeassistant/sensor/well/depth/config", JSON.stringify(config), {
    qos: 1,
    retain: true,
  });
  await client.publishAsync("well/depth", "1", { qos: 1, retain: true });
  const first = await started();
  await until("the subscription", () => first.gateway.device("ha-well") !== undefined);
  await first.close();
  await client.publishAsync("well/depth", "2", { qos: 1 });
  const second = await started();
  await until("the reading", () => pointsOf(second, "ha-well", "depth").length > 0);
  expect(pointsOf(second, "ha-well", "depth").map(({ value }) => value)).toEqual([2]);
  await second.close();
});

describe("a payload's time", () => {
  test.each([
    ["2026-06-01T12:00:00Z", Date.UTC(2026, 5, 1, 12), true],
    ["2026-06-01T14:00:00+02:00", Date.UTC(2026, 5, 1, 12), true],
    ["2026-06-01T12:00:00", Date.UTC(2026, 5, 1, 12), false],
    ["2026-06-01 12:00", Date.UTC(2026, 5, 1, 12), false],
    [1_780_315_200, Date.UTC(2026, 5, 1, 12), true],
    [1_780_315_200_000, Date.UTC(2026, 5, 1, 12), true],
    ["1780315200", Date.UTC(2026, 5, 1, 12), true],
  ])("%s", (value, ms, hasZone) => {
    expect(payloadTimeOf(value)).toEqual({ ms, hasZone });
  });
  test.each(["", "noon", "12:00", "2026", 12, true, "2026-13-45T99:00:00", "N/A"])("%s is none", (value) => {
    expect(payloadTimeOf(value)).toBeUndefined();
  });
});
