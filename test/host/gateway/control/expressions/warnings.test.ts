// @module-tag slow
/** Each way to save or examine rules names the same mismatch, against a real gateway. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { expect, onTestFinished, test } from "vitest";
import { configOf } from "../../../../../host/config/config-file.ts";
import { freePorts } from "../../../../../host/io/free-ports.ts";
import { examine } from "../../../../../host/server/doctor/doctor.ts";
import { runGateway } from "../../../../../host/server/run-gateway.ts";
import { scratchFolder, tardi } from "../../../../support/command-line.ts";
import { until } from "../../../../support/until.ts";

const folder = scratchFolder();

test("the doctor, the API and the command line warn, and the rule is saved all the same", async () => {
  const config = join(folder, "t.yaml");
  const [port, httpPort] = await freePorts(2);
  writeFileSync(
    config,
    `data: ${join(folder, "data")}
log: { level: silent }
mqtt: { port: ${port} }
http: { port: ${httpPort} }
plain: { families: [zigbee2mqtt] }
alerts: { rules: [{ name: a, device: zigbee2mqtt-x, when: water_leak == "wett" }] }`,
  );
  const gateway = await runGateway(configOf(config).config, { config });
  onTestFinished(() => gateway.close());
  const request = async (path: string, body?: object): Promise<string> => {
    const patch = {
      method: "PATCH",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(body),
    };
    return (await fetch(`http://127.0.0.1:${httpPort}/api/${path}`, body && patch)).text();
  };
  const client = await connectAsync(`mqtt://127.0.0.1:${port}`);
  await client.publishAsync("zigbee2mqtt/x", '{"water_leak":false}', { qos: 1 });
  await client.endAsync();
  await until("the sensor has reported", async () =>
    (await request("devices/zigbee2mqtt-x")).includes('"water-leak":false'),
  );

  const findings = await examine(configOf(config).config, config);
  expect(findings.find(({ check }) => check === "alert rule a")?.detail).toMatch(
    /t.yaml:6: .*did you mean "wet"/,
  );
  const entry = { name: "b", device: "zigbee2mqtt-x", when: 'water_leak == "drry"' };
  expect(await request("config", { set: { "alerts.rules[1]": entry } })).toMatch(
    /"warnings":\["alerts.rules\[1]/,
  );
  expect(await request("config/alerts", { list: "rules", replaces: "b", entry })).toContain("is never true");
  const set = await tardi(`config set alerts.rules[1].name b --config ${config}`);
  expect(JSON.stringify(set)).toContain("Warning: alerts.rules[1].when");
});
