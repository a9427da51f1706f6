// @needs aiosmtpd alertmanager python
/**
 * Alertmanager and aiosmtpd from Debian, a webhook, and two gateway processes. The one that sends is killed
 * while the second of three alerts is on its way.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { json } from "node:stream/consumers";
import { connectAsync } from "mqtt";
import { expect, onTestFinished, test } from "vitest";
import { openPlainBroker } from "../../host/broker/plain-broker.ts";
import { freePorts } from "../../host/io/free-ports.ts";
import { runInProcess } from "../support/command-line.ts";
import { ended, running } from "../support/processes.ts";
import { until } from "../support/until.ts";

const SMTP = `
import asyncio, email, email.policy, json, sys
from aiosmtpd.smtp import SMTP
class Handler:
    count = 0
    async def handle_RCPT(self, server, session, envelope, address, options):
        Handler.count += 1
        if Handler.count == 2:
            print('"held"', flush=True)
            await asyncio.sleep(600)
        envelope.rcpt_tos.append(address)
        return "250 OK"
    async def handle_DATA(self, server, session, envelope):
        mail = email.message_from_bytes(envelope.content, policy=email.policy.default)
        print(json.dumps([mail["subject"].strip(), mail.get_content()]), flush=True)
        return "250 OK"
loop = asyncio.new_event_loop()
loop.run_until_complete(loop.create_server(lambda: SMTP(Handler(), hostname="test", loop=loop), "127.0.0.1", int(sys.argv[1])))
loop.run_forever()`;
const RULES = ["a", "b", "c"];
const LONG = { limitMs: 90_000 };

test("each receiver gets each alert once and in order, though the sender dies", {
  timeout: 300_000,
}, async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-alerts-"));
  const [mqtt = 0, hook, smtp, manager, peer, store, ...pages] = await freePorts(8);
  const children: ChildProcess[] = [];
  const broker = await openPlainBroker(mqtt);
  const url = `mqtt://127.0.0.1:${mqtt}`;
  const client = await connectAsync(url);
  const bodies: Record<string, ReturnType<typeof JSON.parse>[]> = {
    "/hook": [],
    "/manager": [],
    "/ntfy/": [],
    mqtt: [],
    mail: [],
  };
  let [hooks, held] = [0, 0];
  const server = createServer(async (request, response) => {
    if (request.url === "/hook" && ++hooks === 2) return void held++;
    bodies[request.url ?? ""]?.push({ ...Object(await json(request)), headers: request.headers });
    response.end();
  }).listen(hook, "127.0.0.1");
  onTestFinished(async () => {
    for (const child of children) child.kill("SIGKILL");
    await Promise.all([...children.map(ended), client.endAsync(true)]);
    await broker.close();
    server.close();
    rmSync(folder, { recursive: true });
  });
  await once(server, "listening");
  client.on("message", (_, payload) => bodies.mqtt?.push(JSON.parse(payload.toString())));
  await client.subscribeAsync("tardi/home/bridge/notifications", { qos: 1 });

  const mailServer = spawn("/usr/bin/python3", ["-c", SMTP, String(smtp)]);
  createInterface(mailServer.stdout).on("line", (line) =>
    line === '"held"' ? held++ : bodies.mail?.push(JSON.parse(line)),
  );
  const route = "route: { receiver: hook, group_by: ['...'], group_wait: 0s, group_interval: 1s }";
  writeFileSync(
    join(folder, "am.yml"),
    `${route}\nreceivers: [{ name: hook, webhook_configs: [{ url: 'http://127.0.0.1:${hook}/manager' }] }]\n`,
  );
  const flags = [
    "--config.file=am.yml",
    "--storage.path=am",
    "--cluster.listen-address=",
    `--web.listen-address=127.0.0.1:${manager}`,
  ];
  children.push(
    mailServer,
    spawn("/usr/bin/prometheus-alertmanager", flags, { cwd: folder, stdio: "ignore" }),
  );
  const node = [
    "--id",
    "1",
    "--node",
    `1=127.0.0.1:${peer}/127.0.0.1:${store}`,
    "--data",
    "node",
    "--log-level",
    "error",
  ];
  children.push(await running(["cluster", "run", ...node, "--announce"], /ready/, folder));
  const receivers = [
    { name: "hook", type: "webhook", url: `http://127.0.0.1:${hook}/hook`, username: "ana", password: "pä" },
    {
      name: "mail",
      type: "email",
      url: `smtp://127.0.0.1:${smtp}`,
      from: "box@example.com",
      to: ["ana@example.com"],
    },
    { name: "manager", type: "alertmanager", url: `http://127.0.0.1:${manager}` },
    { name: "phone", type: "ntfy", url: `http://127.0.0.1:${hook}/ntfy/farm`, token: "tk_1" },
    { name: "bus", type: "mqtt" },
  ];
  const boxes = await Promise.all(
    pages.map(async (port, at) => {
      const config = {
        ...{ data: `box-${at}`, http: { port }, mqtt: { mode: "external", url }, log: { level: "error" } },
        // With replicas, the sender's death would rightly raise ONE_COPY as well.
        cluster: {
          gateway: `box-${at}`,
          endpoints: [`127.0.0.1:${store}`],
          leaseSeconds: 5,
          copies: { enabled: false },
        },
        plain: {
          rules: [{ family: "cold", topic: "cold/{device}", fields: [{ metric: "heat", unit: "Cel" }] }],
        },
        alerts: {
          ...{
            receivers,
            waitSeconds: 0,
            ignore: ["BROKER_UNREACHABLE", "DISK_LOW"].map((code) => ({ code })),
          },
          rules: RULES.map((name) => ({
            name,
            metric: "heat",
            above: 8,
            forSeconds: 0,
            advice: "<!channel> close it",
          })),
        },
      };
      writeFileSync(join(folder, `${at}.yaml`), JSON.stringify(config));
      const child = await running(
        ["gateway", "run", "--config", `${at}.yaml`, "--announce"],
        /ready/,
        folder,
      );
      children.push(child);
      return { child, page: `http://127.0.0.1:${port}` };
    }),
  );
  const speaking = setInterval(() => client.publish("cold/room", "12"), 500);
  onTestFinished(() => clearInterval(speaking));
  await until("the second alert is on its way", () => held === 2, LONG);
  const metrics = await Promise.all(boxes.map(async ({ page }) => (await fetch(`${page}/metrics`)).text()));
  const sender = metrics.findIndex((text) => /^tardigrade_notifications_total\{/m.test(text));
  boxes[sender]?.child.kill("SIGKILL");
  const have = (count: number) => () =>
    ["/hook", "/manager", "mail"].every((name) => (bodies[name]?.length ?? 0) >= count);
  await until("the other box has sent the rest", have(3), LONG);

  const ask = (method: string, path: string, body: object = {}) =>
    fetch(`${boxes[1 - sender]?.page}/api/${path}`, {
      method,
      headers: { "content-type": "application/json" },
      body: JSON.stringify(body),
    });
  await until(
    "it serves the device",
    async () => (await ask("PATCH", "devices/cold-room/shadow", { desired: {} })).status < 404,
    LONG,
  );
  const tardi = async (...args: string[]) => (await runInProcess(["alerts", ...args, "--url", url])).stdout;
  expect(
    await (await ask("POST", "alerts/acknowledge", { id: "rule a cold-room heat" })).json(),
  ).toMatchObject({ state: "acknowledged" });
  expect(await tardi("silence", "rule", "b", "cold-room", "heat", "--for", "2d")).toContain(
    "alerts unshelve",
  );
  const list = await tardi();
  for (const line of [
    /acknowledged .* \(a\)/,
    /shelved .* \(b\)/,
    /error .* \(c\)/,
    /Last values +heat 12 °C/,
  ])
    expect(list).toMatch(line);
  expect((await ask("PATCH", "config", { set: { "alerts.rules": [] } })).status).toBe(200);
  await until("their ends are told", have(6), LONG);

  const told = ["firing", "resolved"].flatMap((status) =>
    RULES.map((name) => `${status} rule ${name} cold-room heat`),
  );
  const titles = ["ERROR", "Resolved"].flatMap((how) =>
    RULES.map((name) => `[home] ${how}: ${name}: heat of cold-room is 12 °C, above 8 °C`),
  );
  expect(bodies["/hook"]?.map(({ status, alert }) => `${status} ${alert.id}`)).toEqual(told);
  expect(
    bodies["/manager"]?.map(({ status, commonLabels }) => `${status} ${commonLabels.alert}`).sort(),
  ).toEqual(told);
  expect(new Set(bodies["/manager"]?.map(({ commonLabels }) => commonLabels.device))).toEqual(
    new Set(["cold-room"]),
  );
  expect(bodies.mail?.map(([subject]) => subject)).toEqual(titles);
  expect(bodies.mail?.[0][1]).toMatch(/Since: .*\s+Next step: <!channel> close it/);
  const [first] = bodies["/hook"] ?? [];
  expect(first).toMatchObject({
    text: expect.stringContaining("&lt;!channel&gt;"),
    headers: { "idempotency-key": first.id, authorization: "Basic YW5hOnDDpA==" },
  });
  expect(bodies["/ntfy/"]?.[0]).toMatchObject({
    topic: "farm",
    title: titles[0],
    priority: 4,
    headers: { authorization: "Bearer tk_1" },
  });
  expect(bodies.mqtt?.[0].id).toBe(first.id);
  mailServer.kill();
  await ended(mailServer);
  expect(await tardi("test")).toMatch(/hook: sent\nmail: .*ECONNREFUSED.*\nmanager: sent/);
});
