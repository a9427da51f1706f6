/** Which receivers of alerts are valid, which ends of notices they get, and what an alert matches. */
import { expect, test } from "vitest";
import { isIgnored, matches } from "../../../host/model/alerts/match.ts";
import { defaultsOf, noticeEndsOf, receiverProblem } from "../../../host/model/alerts/receiver-config.ts";
import { fake } from "../../support/small-fakes.ts";

const url = "https://example.org/x";
const MAIL = { url: "smtps://example.org", from: "a", to: "b" };

test.each<[string, object, string?]>([
  ["mqtt", { topic: "t" }],
  ["mqtt", { url }, "does not take url"],
  ["webhook", { url, username: "u", passwordEnv: "P", urlEnv: "U" }],
  ["webhook", { url, username: "u" }, "username and password"],
  ["webhook", { url, password: "p" }, "username and password"],
  ["alertmanager", { url, urlEnv: "U" }, "take urlEnv"],
  ["telegram", { chat: 1, tokenEnv: "T" }],
  ["telegram", { chat: 1 }, "bot's token"],
  ["telegram", { url }, "needs chat"],
  ["telegram", { url: `${url}?chat_id=1` }],
  ["webhook", {}, "http:// or https://"],
  ["webhook", { url: MAIL.url }, "http:// or https://"],
  ["webhook", { url: "http://u@example.org" }, "user in its url"],
  ["webhook", { url: "http://example.org" }],
  ["email", MAIL],
  ["email", { ...MAIL, url }, "smtp://"],
  ["email", { ...MAIL, to: undefined }, "from and to"],
  ["email", { ...MAIL, from: undefined }, "from and to"],
  ["ntfy", { url }],
  ["ntfy", { url: "https://example.org" }, "needs the topic"],
])("a receiver of type %s with %j", (...[type, keys, words]) => {
  expect(receiverProblem({ type: type as "mqtt", ...keys })).toEqual(words && expect.stringContaining(words));
});

test.each([
  [{ type: "email", noticeEnds: "all" }, "all"],
  [{ type: "alertmanager" }, "all"],
  [{ type: "webhook" }, "all"],
  [{ type: "mqtt" }, "all"],
  [{ type: "ntfy" }, "keyed"],
  [{ type: "email" }, "none"],
  [{ type: "webhook", template: "status {{ summary }} state" }, "none"],
  [{ type: "webhook", template: "{%\nstatus %}" }, "all"],
  [{ type: "webhook", template: "{{ chatText }}{{ status }}" }, "none"],
] as const)("%j gets the ends: %s", (receiver, ends) => {
  expect(noticeEndsOf(receiver)).toBe(ends);
});

test.each([
  ["https://hooks.slack.com/services/T0/B0/x", true],
  [`https://chat.example.org/hooks/${"a1".repeat(13)}`, true],
  ["https://example.org/hooks/alerts", false],
])("a webhook to %s is read by people: %s", (url, isForPeople) => {
  const expected = isForPeople
    ? { repeatMinutes: 30, noticeEnds: "none" }
    : { repeatMinutes: 0, noticeEnds: "all" };
  expect(defaultsOf({ type: "webhook", url })).toEqual({ ...expected, isForPeople });
});

test("a match needs each of its fields", () => {
  const subject = {
    code: "SMOKE",
    device: "d",
    tags: ["t"],
    place: "Hall",
    site: "s",
    gateway: "g",
  } as const;
  const whole = {
    code: "SMOKE",
    device: "d",
    tag: "t",
    place: " hALL",
    site: "s",
    sites: ["s"],
    gateway: "g",
  } as const;
  expect([matches(whole, subject), matches({}, subject), matches({ sites: ["x"] }, {})]).toEqual([
    true,
    true,
    true,
  ]);
  for (const key of Object.keys(whole))
    expect(matches({ ...whole, [key]: key === "sites" ? ["x"] : "x" }, subject)).toBe(false);
});

test("a device that is out of service is ignored, unless it is about safety", () => {
  const ignored = (condition: object, ignore: object[] = []) =>
    isIgnored(fake({ ignore }), fake({ code: "DEVICE_SILENT", ...condition }));
  expect([
    ignored({ isOutOfService: true }),
    ignored({}, [{}]),
    ignored({ isOutOfService: true, code: "SMOKE" }),
    ignored({}, [{ unless: "x" }]),
  ]).toEqual([true, true, false, false]);
});
