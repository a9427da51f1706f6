// @module-tag slow
/** What the parts of a gateway's process do when a file is missing, or a step has to be repeated. */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { mapBinder } from "../../../host/config/modbus-maps.ts";
import { readBuilt } from "../../../host/core/core-bytes.ts";
import { embeddedBytes } from "../../../host/core/embedded-bytes.ts";
import { ErrorMonitor } from "../../../host/gateway/data/errors/error-monitor.ts";
import type { ModbusConfig } from "../../../host/gateway/devices/modbus/config.ts";
import { codeFile } from "../../../host/io/code-file.ts";
import { silentLogger as logger } from "../../../host/observe/logger.ts";
import { silentMeter as meter } from "../../../host/observe/silent-meter.ts";
import { openHttpToken } from "../../../host/server/access/http-token.ts";
import { scheduleBackups } from "../../../host/server/backup/scheduled-backups.ts";
import { codeVersion } from "../../../host/server/process/code-version.ts";
import { changed } from "../../../host/server/site/membership-change.ts";
import { ownName } from "../../../host/server/site/own-address.ts";
import { configuredAccess } from "../../../host/server/site/site-access.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { scratchFolder } from "../../support/command-line.ts";
import { until } from "../../support/until.ts";

const folder = scratchFolder();
const missing = join(folder, "missing");

test("a missing file is named, with the remedy", () => {
  expect(() => readBuilt("none")).toThrow("none.wasm is missing; run");
  expect(() => codeFile("none", import.meta.url)).toThrow("none.js is missing; install");
  const cluster = { endpoints: ["https://etcd.invalid"], gateway: "a", weight: 1, leaseSeconds: 10 };
  expect(() => configuredAccess({ ...cluster, tls: { ca: missing } })).toThrow(
    "cluster.tls.ca cannot be read",
  );
});

test("a register map that is missing or wrong is refused by its file's name", () => {
  const modbus: Pick<ModbusConfig, "maps"> = { maps: [] };
  const bind = mapBinder(modbus as ModbusConfig);
  const device = { map: `${missing}.yaml` } as Parameters<typeof bind>[0];
  expect(() => bind(device)).toThrow("A relative path starts at");
  writeFileSync(device.map, "registres: []");
  expect(() => bind(device)).toThrow(/missing.yaml:1:1: unknown key "registres"/);
});

test("a token file that disappears is logged at a reload, and refused at a start", () => {
  const tokenFile = join(folder, "token");
  writeFileSync(tokenFile, "t".repeat(40));
  const config = loadConfig(JSON.stringify({ http: { tokenFile } }), "test");
  const error = vi.fn();
  const token = openHttpToken(config, { ...logger, error });
  rmSync(tokenFile);
  token.reload();
  expect(error.mock.calls).toMatchObject([{ 0: expect.stringContaining("the previous one stays") }]);
  expect(() => openHttpToken(config, logger)).toThrow("cannot be read");
});

test.each([
  ["enrolment: { token: short }", "enrolment needs a token"],
  ["gossip: { token: short }", "gossip needs a token"],
  [`gossip: { token: ${"g".repeat(32)}, host: 0.0.0.0 }`, "set gossip.advertise"],
])("%s is refused", (text, message) => {
  expect(() => loadConfig(text, "test")).toThrow(message);
});

test("a scheduled backup that fails raises an alert with the reason, and leaves no partial file", async () => {
  const backups = join(folder, "backups");
  mkdirSync(join(backups, "tardigrade-2020-01-01T000000Z.tar.gz.partial-abcdef"), { recursive: true });
  const clock = new SimulatedClock();
  const monitor = new ErrorMonitor({ clock, meter, logger });
  const stop = scheduleBackups(
    { folder: backups, everyHours: 1, keep: 2 },
    { data: missing, clock, meter, monitor },
  );
  await clock.advance(600_000);
  await until("the alert", () => monitor.isRaised("backup"), { limitMs: 100_000 });
  stop();
  expect(monitor.raised().find(({ id }) => id === "backup")?.message).toMatch(
    /No backup was written.*missing/,
  );
  expect(readdirSync(backups).filter((name) => name.includes("tar.gz"))).toEqual([]);
});

test("a change of members is repeated only while another one is pending", async () => {
  const change = vi
    .fn<() => Promise<void>>()
    .mockRejectedValueOnce(new TardigradeError("RAFT_CHANGE_PENDING", "pending"))
    .mockRejectedValueOnce(new TardigradeError("TIMED_OUT", "no answer"));
  await expect(changed(change)).rejects.toThrow("no answer");
});

test("there are fallbacks without git, without Buffer and without a given name", () => {
  vi.stubEnv("PATH", missing);
  const version = codeVersion();
  vi.unstubAllEnvs().stubGlobal("Buffer", undefined);
  const bytes = embeddedBytes("AP+A");
  vi.unstubAllGlobals();
  expect([version, [...bytes]]).toEqual([
    JSON.parse(readFileSync("package.json", "utf8")).version,
    [0, 255, 128],
  ]);
  expect(ownName()).toMatch(/^[a-zA-Z0-9][\w-]{0,62}$/);
});
