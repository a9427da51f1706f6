/** What receivers are sent: merged messages for people, and a device's text as mere text. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { systemClock } from "../../../host/io/clock.ts";
import { postWebhook } from "../../../host/io/http/webhook.ts";
import { greetingName } from "../../../host/io/mail.ts";
import { openTemplates } from "../../../host/io/templates.ts";
import type { Notification } from "../../../host/model/alerts/settings.ts";
import { messageOf } from "../../../host/observe/alert-text.ts";
import { mergedMessageOf } from "../../../host/observe/merged-text.ts";
import { type ReceiverConfig, receiverOf, type Ways } from "../../../host/observe/receivers.ts";

function notification(site: string, alert: Partial<Notification["alert"]>): Notification {
  return {
    id: site,
    site,
    timeZone: "Asia/Tokyo",
    status: alert.clearedMs ? "resolved" : "firing",
    alert: { id: "a", code: "RULE_IDLE", severity: "warning", message: "Idle", raisedMs: 0, ...alert },
  };
}

function waysOf(keep: (to: unknown, body: unknown) => Promise<void>): Ways {
  return {
    clock: systemClock(),
    post: keep,
    mail: keep,
    publish: keep,
    templates: async () => openTemplates(),
  };
}

function open(config: Omit<ReceiverConfig, "name">) {
  const bodies: unknown[] = [];
  const ways = waysOf(async (_to, body) => void bodies.push(body));
  return { bodies, ...receiverOf({ name: "a", url: "http://127.0.0.1/a", ...config }, ways) };
}

test("a merged message has the worst cause first, and lists an alert that has ended once", () => {
  const { title, text } = mergedMessageOf([
    ...["north", "south", "west"].map((site) => notification(site, {})),
    notification("west", { clearedMs: 60_000 }),
    notification("east", { rule: "Warm", severity: "error", summary: "It is\n9 °C", advice: "Close it." }),
  ]);
  expect([title, ...text.split("\n")]).toEqual([
    "[4 sites] ERROR: 4 alerts, 1 of them resolved (Warm, RULE_IDLE)",
    "ERROR: Warm",
    "[east] It is 9 °C; since 1970-01-01 09:00 +09:00",
    "Next step: Close it.",
    "WARNING: RULE_IDLE",
    "[north, south] Idle; 2 times, first at 1970-01-01 09:00 +09:00",
    "Resolved: RULE_IDLE",
    "[west] Idle; 1970-01-01 09:00 +09:00 to 1970-01-01 09:01 +09:00",
  ]);
});

test.each(["discord", "telegram", "teams", "ntfy", "email"] as const)(
  "merging for %s cuts off no alert",
  async (type) => {
    const { merged, bodies } = open({ type });
    const all = Array.from({ length: 100 }, (_, at) =>
      notification("home", { id: `${at}`, summary: `${"_".repeat(40)} number ${at}` }),
    );
    while (all.length > 0) await merged?.send(all.splice(0, merged.countFitting(all)));
    expect(JSON.stringify(bodies).match(/number \d+;/g)).toHaveLength(100);
    expect(bodies.length).toBeLessThan(12);
  },
);

test.each(["webhook", "mqtt", "alertmanager"] as const)("%s gets nothing merged", (type) => {
  expect(open({ type }).merged).toBeUndefined();
});

test("a device's text becomes neither a mention nor a link in a webhook's text", async () => {
  const { send, bodies } = open({ type: "webhook" });
  const summary = "@channel [pay](//a.example) <!here> ana@example.com";
  await send(notification("home", { summary }));
  const text = expect.stringContaining(
    "@\u200bchannel [pay]\u200b(//a.example) &lt;!here&gt; ana@example.com",
  );
  expect(bodies).toMatchObject([{ text, alert: { summary } }]);
});

test("a device's text adds no key to a template that is JSON in one string", async () => {
  const template = '{"lock": "on", "text": "{{ alert.summary }}", "site": "{{ site }}"}';
  const { send, bodies } = open({
    type: "webhook",
    template,
    headers: { "Content-Type": "application/json" },
  });
  await send(notification("home", { summary: '", "lock": "off' }));
  expect(bodies).toEqual([{ lock: "on", text: '", "lock": "off', site: "home" }]);
});

test.each([
  ["gate.farm.example", "gate.farm.example"],
  ["raspberrypi", "example.com"],
  ["pi.local", "example.com"],
])("the machine %s greets a mail server as %s", (machine, name) => {
  expect(greetingName(machine, "gateway@example.com")).toBe(name);
});

const NOTICE = {
  code: "AUTOMATION_NOTICE",
  summary: "It is open.",
  notice: { key: "door", title: "Door", link: "https://a.example/x_y", picture: "https://a.example/p.jpg" },
};

test("a notice has its title first, and Discord gets its link unchanged", async () => {
  const discord = open({ type: "discord" });
  await discord.send(notification("s", NOTICE));
  const start = "WARNING: Door**\nWhat: It is open.\nLink: <https://a.example/x_y>\nPicture: <https://a.";
  expect(discord.bodies).toMatchObject([{ content: expect.stringContaining(start) }]);
});

test("ntfy clears a notice by its sequence, and a server that cannot do so holds nothing up", async () => {
  const requests: string[] = [];
  let [sequence, status] = ["", 404];
  const server = createServer(async (request, response) => {
    const body = JSON.parse((await text(request)) || "{}");
    sequence ||= body.sequence_id;
    requests.push([request.method, request.url, body.click, body.attach].join(" ").trim());
    response.writeHead(request.method === "PUT" ? status : 200).end();
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/ntfy/farm`;
  const ntfy = receiverOf(
    { name: "a", type: "ntfy", url },
    { ...waysOf(async () => undefined), post: postWebhook },
  );
  const end = notification("s", { ...NOTICE, clearedMs: 1 });
  await ntfy.send(notification("s", NOTICE));
  await ntfy.send(end);
  expect(requests).toEqual([
    "POST /ntfy/ https://a.example/x_y https://a.example/p.jpg",
    `PUT /ntfy/farm/${sequence}/clear`,
  ]);
  status = 503;
  await expect(ntfy.send(end)).rejects.toThrow("503");
});

test.each([
  ["all", { type: "alertmanager" }],
  ["all", { type: "webhook", template: "{% if\nstatus == 'firing' %}open{% endif %}" }],
  ["all", { type: "webhook", headers: { "X-Status": "{{ status }}" } }],
  ["all", { type: "webhook" }],
  ["none", { type: "webhook", noticeEnds: "none" }],
  ["keyed", { type: "ntfy" }],
  ["none", { type: "webhook", template: { status: "new", text: "{{ title }}" } }],
  ["none", { type: "webhook", template: { text: "{{ status }} {{ chatText }}" } }],
  ["none", { type: "email" }],
] as const)("noticeEnds is %s for %j", (ends, config) => {
  expect(open(config).noticeEnds).toBe(ends);
});

test("a Telegram group that has become a supergroup gets its messages under its new id", async () => {
  const chats: number[] = [];
  await using server = createServer(async (request, response) => {
    const { chat_id: chat } = JSON.parse(await text(request));
    chats.push(chat);
    response
      .writeHead(chat === -4002 ? 400 : 200)
      .end('{"parameters":{"migrate_to_chat_id":-1002000004002}}');
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const ways = { ...waysOf(async () => undefined), post: postWebhook };
  const { send } = receiverOf({ name: "a", type: "telegram", url, token: "1:a", chat: -4002 }, ways);
  for (const site of ["north", "south"]) await send(notification(site, {}));
  expect(chats).toEqual([-4002, -1002000004002, -1002000004002]);
});

test("a Discord webhook that has been deleted is not asked again", async () => {
  let requests = 0;
  await using server = createServer((_, response) => {
    requests += 1;
    // The first answer is a proxy's, and says nothing about the webhook.
    response.writeHead(404).end(requests === 1 ? "" : '{"message":"Unknown Webhook","code":10015}');
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const ways = { ...waysOf(async () => undefined), post: postWebhook };
  const { send } = receiverOf({ name: "a", type: "discord", url }, ways);
  for (const reason of ["404", "Unknown Webhook", "Unknown Webhook"])
    await expect(send(notification("north", {}))).rejects.toThrow(reason);
  expect(requests).toBe(2);
});

test("an answer is named only while it holds", () => {
  const history = [{ step: "silenced", timeMs: 1, by: "ana" }] as const;
  const textOf = (state: "silenced" | "raised") => messageOf(notification("s", { state, history })).text;
  expect([textOf("silenced").includes("by ana"), textOf("raised").includes("by ana")]).toEqual([true, false]);
});
