/**
 * Every secret setting gets a marked value. A real gateway is then used, and the mark must appear nowhere.
 */

import { once } from "node:events";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { afterAll, expect, test, vi } from "vitest";
import { loadLayers } from "../../../host/config/load.ts";
import { overridden } from "../../../host/config/overrides.ts";
import { ConfigSchema } from "../../../host/config/schema.ts";
import { checkedChange, masked } from "../../../host/config/secrets.ts";
import { freePorts } from "../../../host/io/free-ports.ts";
import { scratchFolder } from "../../support/command-line.ts";
import { leavesOf, type Schema } from "../../support/schema-leaves.ts";
import { QuickSiteNode } from "../../support/site/quick-site-node.ts";

vi.setConfig({ testTimeout: 240_000 });
const MARK = "Zq7hidden";
const VALUE = `${MARK}-k3JdP0aXw9LmQe5RtYb2NcV8uHs`;
const URL_KEY = "alerts.receivers[0].url";

const LEAVES = leavesOf(ConfigSchema as Schema);
const SECRETS = LEAVES.filter(([, { secret }]) => secret).map(([key]) => key);

const [mqttPort, httpPort, hookPort, closedPort, nodePort] = (await freePorts(5)) as [
  number,
  number,
  number,
  number,
  number,
];
const markedValue = (key: string): string =>
  key === URL_KEY ? `http://127.0.0.1:${hookPort}/api/webhooks/1/${VALUE}` : VALUE;
const node = new QuickSiteNode(scratchFolder(), "gateway", [mqttPort, httpPort, nodePort]);
const received: string[] = [];
/** It refuses, and repeats the request as many servers do. */
const hook = createServer(({ url, headers }, response) => {
  received.push(JSON.stringify({ url, headers }));
  response.writeHead(400).end(received.at(-1));
}).listen(hookPort, "127.0.0.1");
await once(hook, "listening");
afterAll(async () => {
  await node.stop();
  hook.close();
});

async function request(line: string, body?: object): Promise<string> {
  const [method = "", path] = line.split(" ");
  const headers = { authorization: `Bearer ${VALUE}`, ...(body && { "content-type": "application/json" }) };
  const response = await fetch(`http://127.0.0.1:${httpPort}${path}`, {
    method,
    headers,
    ...(body && { body: JSON.stringify(body) }),
  });
  if (response.headers.get("content-type")?.includes("event-stream"))
    return `${await response.body?.cancel()}`;
  return `${response.status} ${await response.text()}`;
}

test("a setting whose name suggests a secret is marked as one", () => {
  const named = LEAVES.filter(
    ([key, { type }]) => type === "string" && /(pass(word|phrase)|token|secret|apiKey)$/i.test(key),
  );
  expect(SECRETS).toEqual(expect.arrayContaining([...named.map(([key]) => key), URL_KEY]));
});

test.each(SECRETS)("%s is hidden when it is shown, and when it is refused", (key) => {
  expect(JSON.stringify(masked("", overridden({}, { [key]: markedValue(key) })))).not.toContain(MARK);
  for (const wrong of [markedValue(key).repeat(99), [markedValue(key)]]) {
    const load = () => loadLayers("", "test", { environment: {}, overrides: { [key]: wrong } });
    expect(load).toThrow();
    expect(load).not.toThrow(MARK);
  }
});

test("no secret appears in a response, a topic, the log, the audit log or a command's output", async () => {
  const upstream = { url: `mqtt://127.0.0.1:${closedPort}`, username: "site", password: VALUE };
  const receiver = {
    name: "hook",
    type: "webhook",
    url: markedValue(URL_KEY),
    token: VALUE,
    headers: { "x-key": VALUE },
  };
  const config = {
    mqtt: { port: mqttPort, username: "fleet", password: VALUE },
    http: { port: httpPort, token: VALUE, requestsPerSecond: 1000 },
    log: { level: "debug" },
    store: { segmentMb: 1 },
    forward: upstream,
    sparkplug: upstream,
    enrolment: { token: VALUE },
    alerts: { receivers: [receiver] },
  };
  writeFileSync(node.file, JSON.stringify(config));
  const { token } = JSON.parse((await node.tardi("token", "add", "ear", "--role", "admin", "--json")).stdout);
  await node.start();
  expect(node.child?.exitCode, node.said).toBeNull();
  // A site has a second history of settings.
  await node.cluster("invite");
  const seen: Record<string, string> = { topics: "" };
  const login = { username: "ear", password: token };
  const client = await vi.waitFor(() => connectAsync(`mqtt://127.0.0.1:${mqttPort}`, login), {
    timeout: 60_000,
    interval: 500,
  });
  client
    .on("error", () => undefined)
    .on("message", (topic, payload) => {
      seen.topics += `${topic} ${payload}\n`;
    });
  await client.subscribeAsync("#");
  await vi.waitFor(() => request("GET /healthz"), 60_000);
  const chat = { name: "chat", type: "discord", url: markedValue(URL_KEY) };
  expect(await request("PATCH /api/config/alerts", { list: "receivers", entry: chat })).toMatch(/^200/);
  const [shown] = masked("alerts.receivers", [receiver]) as [object];
  const moved = { ...shown, url: `http://localhost:${closedPort}/` };
  expect(
    await request("PATCH /api/config/alerts", { list: "receivers", replaces: "hook", entry: moved }),
  ).toMatch(/^400.*another server/);
  // Not all settings can be in use together. The port makes each change fail, so that the gateway keeps
  // running.
  for (const key of SECRETS)
    seen[key] = await request("PATCH /api/config", { set: { [key]: markedValue(key), "http.port": -1 } });
  seen.test = await request("POST /api/receivers/test", {});
  expect(received.join(), seen.test).toContain(MARK);
  const { paths } = JSON.parse((await request("GET /openapi.json")).slice(4));
  for (const path of [
    ...Object.keys(paths).filter((one) => paths[one].get && !one.includes("{")),
    "/metrics",
  ])
    seen[path] = await request(`GET ${path}`);
  expect([seen["/api/config/versions"], seen["/api/audit.csv"]]).toEqual([
    expect.stringContaining("discord"),
    expect.stringContaining("discord"),
  ]);
  for (const line of ["config get", "config history --json", "config history --site --json", "doctor"])
    seen[line] = JSON.stringify(await node.tardi(...line.split(" ")));
  await client.endAsync(true);
  await node.stop();
  for (const name of readdirSync(node.data).filter((one) => /^(audit|alerts)/.test(one)))
    seen[name] = readFileSync(join(node.data, name), "utf8");
  const leaks = Object.entries({ ...seen, log: node.said }).flatMap(([where, text]) =>
    text.includes(MARK) ? `${where}: ${text.split(MARK)[0]?.slice(-120)}` : [],
  );
  expect(leaks).toEqual([]);
});

test.each(["password", "passwordEnv"])("forward.%s does not follow a changed address", (name) => {
  const given = { forward: { url: "mqtts://one.example", [name]: "OLD" } };
  const move = { "forward.url": "mqtts://two.example" };
  expect(() => checkedChange(given, move)).toThrow(`forward.${name} to another server`);
  expect(() => checkedChange(given, { "forward.url": "mqtt://one.example" })).toThrow("to another server");
  for (const again of ["OLD", null])
    expect(checkedChange(given, { ...move, [`forward.${name}`]: again })).toMatchObject(move);
});

test("a password among a step's arguments is hidden, and stays with its step", () => {
  const steps = ["a", "b"].map((device) => ({ device, command: "open", args: { password: MARK + device } }));
  const automations = [{ name: "door", steps }];
  const [shown] = masked("automations", automations) as [{ steps: object[] }];
  expect(JSON.stringify(shown)).not.toContain(MARK);
  const saved = (step: unknown) =>
    checkedChange({ automations }, { automations: [{ ...shown, steps: [step] }] });
  expect(saved(shown.steps[1])).toEqual({ automations: [{ name: "door", steps: [steps[1]] }] });
  expect(() => saved({ ...shown.steps[0], device: "c" })).toThrow("enter the whole value again");
});

test("a program can read a list of receivers, change it, and write it back", () => {
  const receivers = ["a", "b"].map((name) => ({
    name,
    url: `https://${name}.example/hook/${name}`,
    token: name,
  }));
  const shown = masked("alerts.receivers", receivers) as object[];
  expect(checkedChange({ alerts: { receivers } }, { "alerts.receivers": shown.slice(1) })).toEqual({
    "alerts.receivers": receivers.slice(1),
  });
});

test("a foreign page cannot change a gateway that has no users yet", async () => {
  await node.stop();
  writeFileSync(
    node.file,
    JSON.stringify({
      data: "open",
      mqtt: { port: mqttPort },
      http: { port: httpPort },
      store: { segmentMb: 1 },
    }),
  );
  await node.start();
  const post = async (origin: string) =>
    (
      await fetch(`http://127.0.0.1:${httpPort}/api/receivers/test`, {
        method: "POST",
        headers: { origin, "content-type": "application/json" },
        body: "{}",
      })
    ).status !== 403;
  expect([await post("http://other.example"), await post(`http://127.0.0.1:${httpPort}`)]).toEqual([
    false,
    true,
  ]);
});
