import { tmpdir } from "node:os";
import { expect, test } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { systemRandom } from "../../../host/io/random.ts";
import { configuredAccess } from "../../../host/server/site/site-access.ts";
import { siteOptions } from "../../../host/server/site/site-options.ts";
import { openTestCore } from "../../support/core.ts";
import { quietLogger, RecordingMeter } from "../../support/quiet.ts";

test.each([
  ["limits: { catchUpKbPerSecond: 250 }", 250_000],
  ["", undefined],
])("the file's %j gives copies a budget of %s bytes a second", async (limits, expected) => {
  const file = `
mqtt: { mode: external, url: "mqtt://127.0.0.1:${await freePort()}" }
cluster: { endpoints: ["127.0.0.1:${await freePort()}"], gateway: attic, copies: { port: ${await freePort()} } }
${limits}`;
  const config = loadConfig(file, "tardigrade.yaml");
  const parts = {
    ...{ data: tmpdir(), core: openTestCore(), clock: systemClock() },
    random: systemRandom(),
    ...{ logger: quietLogger, meter: new RecordingMeter() },
  };
  const closers: (() => unknown)[] = [];
  const access = config.cluster && configuredAccess(config.cluster);
  const { copies } = await siteOptions(config, access, parts, closers);
  for (const close of closers) await close();
  expect([copies?.gateway, copies?.catchUpBytesPerSecond]).toEqual(["attic", expected]);
});

const HERE = { host: "127.0.0.1", port: 0 };
test.each([
  ['endpoints: ["127.0.0.1:7201", "localhost:7202"]', "broker", HERE],
  ['endpoints: ["http://[::1]:2379"]', "127.0.0.1", HERE],
  ['endpoints: ["http://[::1]:2379"]', "broker", { host: "", port: 0 }],
  ['endpoints: ["http://127.0.0.1:2379", "http://etcd.example:2379"]', "localhost", { host: "", port: 0 }],
  ['endpoints: ["http://etcd.example:2379"], copies: { port: 7301 }', "localhost", { host: "", port: 7301 }],
  ['endpoints: ["http://etcd.example:2379"], copies: { host: 127.0.0.1 }', "broker", HERE],
  ['endpoints: ["127.0.0.1:7201"], copies: { enabled: false }', "localhost", undefined],
])("a gateway with %s and the broker %s replicates its log at %j", (keys, broker, listen) => {
  const file = `mqtt: { mode: external, url: "mqtt://${broker}" }\ncluster: { gateway: attic, ${keys} }`;
  const { cluster, mqtt } = loadConfig(file, "tardigrade.yaml");
  const copies = cluster && configuredAccess(cluster, mqtt.url).copies;
  expect(copies?.listen).toEqual(listen);
  // Only loopback does without TLS.
  expect(copies?.network !== undefined).toBe(listen === HERE);
});
