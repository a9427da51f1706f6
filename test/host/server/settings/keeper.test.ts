// @module-tag slow
/** Versions on trial, with a gateway whose health the test decides. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { openConfig } from "../../../../host/config/config-file.ts";
import { ANY_ENVIRONMENT, type Config } from "../../../../host/config/load.ts";
import type { Overrides } from "../../../../host/config/overrides.ts";
import { readVersions } from "../../../../host/config/versions-file.ts";
import { ErrorMonitor } from "../../../../host/gateway/data/errors/error-monitor.ts";
import { nodeDisk } from "../../../../host/io/disk.ts";
import { listService } from "../../../../host/server/admin/list-service.ts";
import { editSettings } from "../../../../host/server/settings/edit.ts";
import { type Followed, SettingsKeeper } from "../../../../host/server/settings/keeper.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { IDLE_GATEWAY } from "../../../support/gateway/idle-gateway.ts";
import { quietLogger, RecordingMeter } from "../../../support/quiet.ts";
import { until } from "../../../support/until.ts";

const TIMES = { settledMs: 20, decidedMs: 100, startedMs: 100 };
let folder = "";
let place = { config: "" };
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "tardigrade-keeper-"));
  place = { config: join(folder, "site.yaml") };
  writeFileSync(place.config, `data: ${folder}\nmqtt: { mode: external, url: "mqtt://a" }\n`);
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const set = (overrides: Overrides) =>
  editSettings(openConfig(place), { set: overrides }, { who: "anna", via: "cli", timeMs: 1 });
const states = () => readVersions(folder).versions.map(({ state }) => state);

/** Reaches what `reached` says of the configuration that it runs with. */
function gateway(reached: () => boolean = () => true) {
  const errorMonitor = new ErrorMonitor({
    clock: new SimulatedClock(),
    meter: new RecordingMeter(),
    logger: quietLogger,
  });
  const applied: Config[] = [];
  const running = {
    gateway: {
      errorMonitor,
      health: () => ({ checks: [{ name: "broker", ok: reached(), detail: "unreachable" }] }),
      info: () => ({}),
    },
    apply: (config: Config) => applied.push(config),
  } as unknown as Followed;
  const active = () => errorMonitor.alerts().filter(({ clearedMs }) => clearedMs === undefined);
  return { running, applied, alerts: () => active().map(({ code, message }) => `${code} ${message}`) };
}
const keeper = () => new SettingsKeeper(place, TIMES);

/** Until it has to begin anew. */
async function followed(one: SettingsKeeper, running: Followed): Promise<void> {
  const { promise, stop } = one.follow(running);
  await promise;
  stop();
}

test("a level of the log is taken up while the gateway runs", async () => {
  const one = keeper();
  expect((await one.begin()).config.log.level).toBe("info");
  const { running, applied } = gateway();
  const { stop } = one.follow(running);
  expect(await set({ "log.level": "debug" })).toMatchObject({ isLive: true });
  await until("it is confirmed", () => states()[0] === "confirmed");
  expect(applied.map(({ log }) => log.level)).toEqual(["debug"]);
  stop();
});

test("a receiver that is saved during the trial of a restart is in force when the save returns", async () => {
  await set({ "http.port": 81 });
  const one = keeper();
  await one.begin();
  const entry = { name: "hook", type: "webhook", url: "http://127.0.0.1:1/" };
  const lock = await nodeDisk(folder).lock("lock");
  const saved = listService(place, false, IDLE_GATEWAY)
    .editAlerts({ list: "receivers", entry }, "anna")
    .then(states);
  await until("it is written", () => states().length === 2);
  const { stop } = one.follow(gateway().running);
  expect(await saved.finally(stop)).toEqual(["confirmed", "confirmed"]);
  await lock.release();
});

test("another port needs a new start, and is confirmed once the gateway has run well with it", async () => {
  const one = keeper();
  await one.begin();
  expect(await set({ "http.port": 81 })).toMatchObject({ isLive: false });
  await followed(one, gateway().running);
  expect([(await one.begin()).config.http.port, states()]).toEqual([81, ["trial"]]);
  const { stop } = one.follow(gateway().running);
  await until("it is confirmed", () => states()[0] === "confirmed");
  stop();
  expect((await keeper().begin()).config.http.port).toBe(81);
});

test("a start that fails is taken back, with an alert until the next version is in force", async () => {
  await set({ "http.port": 81 });
  const one = keeper();
  await one.begin();
  expect(await one.failed(new TardigradeError("PORT_IN_USE", "Port 81 is taken."))).toBe(true);
  expect((await one.begin()).config.http.port).toBe(8080);
  const { running, alerts } = gateway();
  const { stop } = one.follow(running);
  expect(alerts()).toEqual([
    "CONFIG_TAKEN_BACK Version 1 of the settings (http.port) was rolled back, and version 0 is active: PORT_IN_USE Port 81 is taken.",
  ]);
  // Without a version on trial it is no setting's fault.
  expect(await one.failed(new Error("the disk"))).toBe(false);
  await set({ "log.level": "warn" });
  await until("the alert is cleared", () => alerts().length === 0);
  stop();
  expect(states()).toEqual(["taken back", "confirmed"]);
});

test("a process that was killed on trial leaves a mark, and the next one runs with the version before", async () => {
  await set({ "http.port": 81 });
  expect((await keeper().begin()).config.http.port).toBe(81);
  expect((await keeper().begin()).config.http.port).toBe(8080);
  expect(readVersions(folder).versions[0]).toMatchObject({
    state: "taken back",
    reason: { message: "the process ended before the version was confirmed" },
  });
});

test("a broker that was reached and is not any more takes back what changed it, and nothing else", async () => {
  const one = keeper();
  await one.begin();
  await set({ "mqtt.url": "mqtt://b" });
  await followed(one, gateway().running);
  await one.begin();
  await followed(one, gateway(() => false).running);
  expect(readVersions(folder).versions[0]).toMatchObject({
    state: "taken back",
    reason: { message: "the broker was reachable before the change, but is not now (unreachable)" },
  });
  expect((await one.begin()).config.mqtt.url).toBe("mqtt://a");
  // It is away by itself now, and neither its port nor another broker is to blame.
  for (const overrides of [{ "http.port": 81 }, { "mqtt.url": "mqtt://c" }]) {
    await set(overrides);
    await followed(one, gateway(() => false).running);
    await one.begin();
    const { stop } = one.follow(gateway(() => false).running);
    await until("it is confirmed", () => states().at(-1) === "confirmed");
    stop();
  }
});

test("told to end on trial, it tries again at the next start, and not for ever", async () => {
  await set({ "http.port": 81 });
  const ports: number[] = [];
  for (let start = 0; start < 4; start += 1) {
    const one = keeper();
    ports.push((await one.begin()).config.http.port);
    await one.interrupted();
  }
  expect([ports, states()]).toEqual([[81, 81, 81, 8080], ["taken back"]]);
});

test("a second gateway on the folder touches no version", async () => {
  await set({ "http.port": 81 });
  const lock = await nodeDisk(folder).lock("lock");
  await expect(keeper().begin()).rejects.toMatchObject({ code: "LOG_LOCKED" });
  await lock.release();
  expect(states()).toEqual(["waiting"]);
});

test("what only the gateway can see is refused without a new start: its environment, its file", async () => {
  const one = keeper();
  await one.begin();
  const { running, alerts } = gateway();
  const { stop } = one.follow(running);
  const elsewhere = openConfig(place, ANY_ENVIRONMENT);
  const change = { set: { "http.tokenEnv": "NOT_IN_THE_SERVICE" } };
  await editSettings(elsewhere, change, { who: "anna", via: "cli", timeMs: 1 });
  await until("there is an alert", () => alerts().length > 0);
  expect(alerts()[0]).toContain("the environment variable NOT_IN_THE_SERVICE is not set");
  stop();
  expect(states()).toEqual(["taken back"]);
});

test("a file that was spoilt meanwhile is left out as well, until the next start", async () => {
  const one = keeper();
  await one.begin();
  const { promise, stop } = one.follow(gateway().running);
  writeFileSync(place.config, `data: ${folder}\nhttp: { port: 82 }\n`);
  await set({ "log.level": "warn", "limits.devices": 7 });
  await promise;
  stop();
  expect((await one.begin()).config.http.port).toBe(82);
  await one.failed(new Error("port 82 is taken"));
  expect((await one.begin()).config.http.port).toBe(8080);
});
