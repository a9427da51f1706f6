/** An alert in words, and what each kind of receiver is sent, up to its limits. */
import { describe, expect, test } from "vitest";
import { factsOf, localTime, messageOf } from "../../../host/observe/alert-text.ts";
import { discordMessage, teamsMessage, telegramMessage } from "../../../host/observe/chat-messages.ts";
import { countFitting, mergedMessageOf } from "../../../host/observe/merged-text.ts";
import { receiverOf } from "../../../host/observe/receivers.ts";
import { structured } from "../../../host/observe/webhook-template.ts";

const alertOf = (more: object = {}) =>
  Object({ id: "a", code: "HOT", severity: "warning", message: "Hot", raisedMs: 0, ...more });
const notification = (alert: object = {}, more: object = {}) =>
  Object({ id: "n", site: "s", timeZone: "UTC", status: "firing", alert: alertOf(alert), ...more });
const SINCE = "1970-01-01 00:00 UTC";

describe("an alert in words", () => {
  const facts = (more: object) => Object.fromEntries(factsOf(alertOf(more), "UTC"));
  const value = { device: "a", metric: "t", value: 9, unit: "" };

  test("names its devices only if there are several, and who has answered last", () => {
    const history = [
      { step: "silenced", by: "bob" },
      { step: "acknowledged", by: "ann", comment: "On\nit" },
      { step: "notified" },
    ];
    expect(
      facts({
        place: "barn",
        gateways: ["attic"],
        devices: ["a"],
        deviceCount: 1,
        values: [value],
        advice: "Look.",
        history,
      }),
    ).toEqual({
      Where: "barn, node attic",
      Since: SINCE,
      "Next step": "Look.",
      "Last values": "t 9",
      Answered: "acknowledged by ann: On it",
    });
    expect(facts({ devices: ["a", "b"], deviceCount: 2, values: [{ ...value, worst: 12 }] })).toEqual({
      Since: SINCE,
      "Last values": "a t 9 (worst 12)",
      Devices: "a, b",
    });
    expect(facts({ devices: ["a"], deviceCount: 3 }).Devices).toBe("a and 2 more");
  });

  test("that has ended has its length, and advice only for a past breach", () => {
    expect(facts({ sinceMs: 60_000, clearedMs: 90_000, advice: "Look." })).toEqual({
      Since: "1970-01-01 00:01 UTC",
      Ended: "1970-01-01 00:01 UTC, after 30 s",
    });
    expect(facts({ sinceMs: 9000, clearedMs: 0, isPast: true, advice: "Look." })).toMatchObject({
      Ended: `${SINCE}, after 0 s`,
      "Next step": "Look.",
    });
    expect(localTime(5000, { timeZone: "America/St_Johns", withSeconds: true })).toBe(
      "1969-12-31 20:30:05 -03:30",
    );
  });

  test.each([
    [{}, {}, "WARNING", false],
    [{}, { update: "got worse" }, "WARNING (update)", false],
    [{}, { status: "resolved" }, "Resolved", true],
    [{ isPast: true }, { status: "resolved" }, "Past breach", true],
  ])("with %j and %j is titled %s", (alert, more, level, isOver) => {
    expect(messageOf(notification(alert, more))).toMatchObject({
      title: `[s] ${level}: Hot`,
      text: `Since: ${SINCE}`,
      isOver,
    });
  });

  test("repeats its summary if the title has more than 200 characters", () => {
    const messages = [187, 188].map((length) => messageOf(notification({ message: "x".repeat(length) })));
    expect(messages.map(({ title, text }) => [title.length, text.startsWith("What: ")])).toEqual([
      [200, false],
      [200, true],
    ]);
  });

  test("is merged with others, and the first always fits", () => {
    const over = notification({ clearedMs: 60_000, advice: "Look.", place: "barn" }, { status: "resolved" });
    expect(mergedMessageOf([over])).toMatchObject({
      title: "[s] Resolved: 1 alert (HOT)",
      text: `Resolved: HOT\n[s] Hot, at barn; ${SINCE} to 1970-01-01 00:01 UTC`,
      isOver: true,
    });
    const all = Array.from({ length: 10 }, (_, at) => notification({ id: at, advice: "Look." }));
    expect(mergedMessageOf(all.slice(8))).toMatchObject({
      title: "[s] WARNING: 2 alerts (HOT)",
      text: `WARNING: HOT\n[s] Hot; 2 times, first at ${SINCE}\nNext step: Look.`,
      isOver: false,
    });
    expect([countFitting(all, () => false), countFitting(all, ({ title }) => !title.includes("10"))]).toEqual(
      [1, 8],
    );
  });
});

test("a chat's message is cut at the service's limit, and keeps the link to the page", () => {
  const message = (length: number) => Object({ title: "T", text: "x".repeat(length) });
  const ends = (text: string) => [text.length, text.slice(-6)];
  expect([1990, 1991].map((length) => ends(Object(discordMessage(message(length), "p")).content))).toEqual([
    [2000, "xx\n<p>"],
    [2000, "x…\n<p>"],
  ]);
  expect(telegramMessage(message(4095), undefined)).toEqual({
    text: `T\n${"x".repeat(4093)}…`,
    link_preview_options: { is_disabled: true },
  });
  const { body, actions } = Object(teamsMessage(message(6001), "p")).attachments[0].content;
  expect([body[0].inlines[0].color, ends(body[1].inlines[0].text), actions[0].url]).toEqual([
    "Attention",
    [6000, "xxxxx…"],
    "p",
  ]);
});

describe("a receiver", () => {
  function open(config: object) {
    const sent: unknown[][] = [];
    const keep = async (...args: unknown[]) =>
      void sent.push(args.map((one) => (one instanceof URL ? one.href : one)));
    const ways = { clock: { wallMs: () => 60_000 }, post: keep, mail: keep, publish: keep };
    return {
      sent,
      receiver: receiverOf(Object({ name: "r", url: "https://push.test/x/topic/", ...config }), Object(ways)),
    };
  }
  async function sentBy(config: object, one = notification()) {
    const { sent, receiver } = open(config);
    await receiver.send(one);
    return sent[0];
  }

  test.each([
    ["info", 2],
    ["warning", 3],
    ["error", 4],
    ["critical", 5],
    ["fatal", 5],
  ])("of ntfy gives %s the priority %i", async (severity, priority) => {
    const [url, body] =
      (await sentBy({ type: "ntfy" }, notification({ severity, cause: "x".repeat(2000) }))) ?? [];
    expect([url, body, Object(body).message.length]).toMatchObject([
      "https://push.test/x/",
      { topic: "topic", priority, tags: ["warning"] },
      1300,
    ]);
  });

  test.each([
    [{}, undefined],
    [{ token: "t" }, "Bearer t"],
    [{ username: "Aladdin", password: "open sesame" }, "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ=="],
  ])("of a webhook logs in with %j", async (login, authorization) => {
    expect((await sentBy({ type: "webhook", ...login }))?.[2]).toEqual({
      headers: { authorization, "idempotency-key": "n" },
    });
  });

  test("of Alertmanager keeps an alert for 15 minutes, and ends one whose severity has changed", async () => {
    const replacing = notification(
      { raisedMs: 90_000 },
      { replaces: { severity: "info" }, labels: { tags: ["a", "b"] } },
    );
    const at = (minutes: string) => `1970-01-01T00:${minutes}:00.000Z`;
    expect(
      (await sentBy({ type: "alertmanager", url: "https://am.test/api/v1/alerts" }, replacing))?.slice(0, 2),
    ).toMatchObject([
      "https://am.test/api/v2/alerts",
      [
        {
          labels: { severity: "warning", tags: ",a,b,", notice: undefined },
          startsAt: at("01"),
          endsAt: at("16"),
        },
        { labels: { severity: "info" }, endsAt: at("01") },
      ],
    ]);
    expect(
      (
        await sentBy(
          { type: "alertmanager" },
          notification({ raisedMs: 60_000, clearedMs: 0 }, { status: "resolved" }),
        )
      )?.[1],
    ).toMatchObject([{ endsAt: at("01") }]);
  });

  test("of Discord, Telegram, MQTT or e-mail has its own address", async () => {
    expect((await sentBy({ type: "discord" }))?.[0]).toBe("https://push.test/x/topic/?wait=true");
    expect(await sentBy({ type: "telegram", token: "bot1:a", chat: 5 })).toMatchObject([
      "https://push.test/x/topic/bot1:a/sendMessage",
      { chat_id: 5 },
      {},
    ]);
    expect((await sentBy({ type: "mqtt" }))?.[0]).toBe("tardi/s/bridge/notifications");
    expect((await sentBy({ type: "email", from: "me@here.test", to: ["you"] }))?.[1]).toMatchObject({
      recipients: ["you"],
      messageId: "<n@here.test>",
      references: expect.stringMatching(/^<s-0-\d+@here.test>$/),
    });
  });

  test.each([
    ["discord", 1750 - 34],
    ["telegram", 3500],
    ["teams", 5000],
    ["email", 50_000],
    ["ntfy", 1300],
  ])("of %s merges up to %i characters", (type, most) => {
    const pair = (length: number) =>
      ["x".repeat(length), ""].map((message, id) => notification({ id, message }));
    const length = most - mergedMessageOf(pair(1)).text.length + 1 - (type === "discord" ? 4 : 0);
    const { merged } = open({ type }).receiver;
    expect([length, length + 1].map((one) => merged?.countFitting(pair(one)))).toEqual([2, 1]);
  });

  test("takes a template as a structure only if it is plain JSON", () => {
    const JSON_TYPE = { "Content-Type": "application/json" };
    expect(structured('{"a":"{{ b }}"}', JSON_TYPE)).toEqual({ a: "{{ b }}" });
    for (const template of ["null", "5", "{", '{"a":"{{ b | tojson }}"}'])
      expect(structured(template, JSON_TYPE)).toBe(template);
    expect(structured("{}")).toBe("{}");
  });
});
