// @module-tag slow
/** What the shared log-in `mqtt.username` may do at a real gateway, and what a refused user is told. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { expect, onTestFinished, test } from "vitest";
import { BridgeClient } from "../../../host/client/bridge-client.ts";
import { loadConfig } from "../../../host/config/load.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { runGateway } from "../../../host/server/run-gateway.ts";
import { runInProcess } from "../../support/command-line.ts";
import { connectDevice } from "../../support/mqtt/mqtt-device.ts";
import { until } from "../../support/until.ts";

const FLEET = { username: "fleet", password: "shared-password" };

async function open() {
  const folder = mkdtempSync(join(tmpdir(), "tardi-shared-login-"));
  const port = await freePort();
  const text = `
data: ${join(folder, "data")}
mqtt: { port: ${port}, username: ${FLEET.username}, password: ${FLEET.password} }
http: { port: 0 }
log: { level: error }
plain:
  rules: [{ family: meter, topic: "meter/{device}", fields: [{ path: n, metric: n }] }]
  controls: [{ family: meter, state: relay, topic: "meter/{device}/relay", on: "1", off: "0" }]
`;
  writeFileSync(join(folder, "tardigrade.yaml"), text);
  const tardi = async (...args: readonly string[]) =>
    JSON.parse((await runInProcess([...args, "--json"], folder)).stdout);
  const { token } = await tardi("token", "add", "watcher", "--role", "viewer");
  await tardi("device", "add", "valve");
  const { gateway, close } = await runGateway(loadConfig(text, "tardigrade.yaml"));
  onTestFinished(async () => {
    await close();
    rmSync(folder, { recursive: true });
  });
  return { gateway, port, url: `mqtt://127.0.0.1:${port}`, token };
}

const SILENCE = { match: {}, forMs: 60_000 };

test("a viewer is told which role is missing", async () => {
  const { url, token } = await open();
  const viewer = await BridgeClient.open({ url, site: "home", username: "watcher", password: token });
  await expect(viewer.request("silence/add", SILENCE)).rejects.toMatchObject({
    code: "FORBIDDEN",
    message: expect.stringContaining("needs the role operator, and the broker refused it for watcher"),
  });
  expect(JSON.stringify(await viewer.request("errors"))).toContain("watcher, whose role does not allow");
  await viewer.close();
});

test("the shared log-in reports, but neither commands nor reads the site", async () => {
  const { gateway, port, url } = await open();
  await expect(BridgeClient.open({ url, site: "home", ...FLEET })).rejects.toMatchObject({
    code: "FORBIDDEN",
  });
  const login = { ...FLEET, protocolVersion: 5, reconnectPeriod: 0 } as const;
  await expect(connectAsync(url, { ...login, clientId: "valve" })).rejects.toThrow("Connection refused");
  const client = await connectAsync(url, login);
  const heard: string[] = [];
  client.on("message", (topic) => heard.push(topic));
  await client.subscribeAsync("#");
  const board = await connectDevice({ port, site: "home", id: "pot", login: FLEET });
  await until("the board is welcomed", () => board.model.open);
  for (const topic of [
    ...["bridge/request/silence/add", "bridge/request/devices", "pot/set", "pot/up"].map(
      (end) => `tardi/home/${end}`,
    ),
    ...["cmnd/plug/POWER", "zigbee2mqtt/lamp/set", "zigbee2mqtt/bridge/request/restart", "shelly1/rpc"],
    "meter/a/relay",
  ])
    await expect(client.publishAsync(topic, JSON.stringify(SILENCE), { qos: 1 }), topic).rejects.toThrow(
      "Not authorized",
    );
  const reports = ["meter/a", "shelly1/events/rpc", "tardigrade-set/rpc"];
  for (const topic of reports) await client.publishAsync(topic, '{"n":1}', { qos: 1 });
  await until("the meter is known", () => gateway.device("meter-a") !== undefined && heard.length >= 3);
  expect([heard, gateway.silences()]).toEqual([reports, []]);
  await Promise.all([client.endAsync(), board.close()]);
});

test("the command line also reaches a broker that speaks only MQTT 3.1.1", async () => {
  const [CONNECT, SUBSCRIBE, LEVEL_AT] = [0x10, 0x82, 8];
  const levels: (number | undefined)[] = [];
  const broker = createServer((socket) =>
    socket.on("data", (packet: Buffer) => {
      for (let at = 0; packet[at] === SUBSCRIBE; at += 2 + (packet[at + 1] ?? 0))
        socket.write(Buffer.from([0x90, 3, ...packet.subarray(at + 2, at + 4), 1]));
      if (packet[0] !== CONNECT) return;
      levels.push(packet[LEVEL_AT]);
      // [MQTT-3.1.2-2]: return code 1 for an unknown protocol level, and then the end.
      if (packet[LEVEL_AT] === 4) socket.write(Buffer.from([0x20, 2, 0, 0]));
      else socket.end(Buffer.from([0x20, 2, 0, 1]));
    }),
  );
  const port = await freePort();
  await new Promise<void>((resolve) => broker.listen(port, "127.0.0.1", resolve));
  await (await BridgeClient.open({ url: `mqtt://127.0.0.1:${port}`, site: "home" })).close();
  broker.close();
  expect(levels).toEqual([5, 4]);
});
