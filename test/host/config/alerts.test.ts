/** Receivers and rules as people write them. */
import { expect, test } from "vitest";
import { ANY_ENVIRONMENT, loadConfig } from "../../../host/config/load.ts";

const load = (line: string) => loadConfig(`alerts:\n  ${line}\n`, "t.yaml", { TOKEN: "tk_1" }).alerts;

test.each([
  ["rules: [{ name: a, metric: t }]", "needs above, below"],
  ["rules: [{ name: a, metric: t, above: 2, below: 8 }]", "swap the two limits"],
  ["rules:\n  - name: a\n    metric: t\n    above: 8,5", "must be a number"],
  [
    "rules: [{ name: a, metric: t, above: 1 }, { name: a, metric: u, above: 1 }]",
    "rules[1] has the same name as another",
  ],
  ["rules: [{ name: a, above: 1 }]", "needs exactly one of metric, state and event"],
  ["rules: [{ name: a, state: door, event: ring }]", "needs exactly one of metric, state and event"],
  ["rules: [{ name: a, state: door }]", "needs equals, notEquals, above or below"],
  ["rules: [{ name: a, state: door, equals: [open] }]", "must be a string, not a list"],
  ["rules: [{ name: a, state: door, equals: open, notEquals: shut }]", "can have only one of"],
  [
    "rules: [{ name: a, metric: door, equals: true }]",
    "has equals, which a rule takes only with state or event",
  ],
  ["rules: [{ name: a, state: door, equals: true, staleSeconds: 9 }]", "takes only with metric"],
  ["rules: [{ name: a, event: ring, count: 3 }]", "needs both withinSeconds and a count above 1"],
  ["rules: [{ name: a, event: ring, forSeconds: 10 }]", "an event does not last"],
  ["receivers: [{ name: a, type: e-mail }]", 'did you mean "email"'],
  ["receivers: [{ name: a, type: email, url: 'mail.example.com:587' }]", "begins with smtp://"],
  ["receivers: [{ name: a, type: email, url: 'smtp://mail.example.com' }]", "needs from and to"],
  ["receivers: [{ name: a, type: ntfy, url: 'https://ntfy.example.com' }]", "topic in its url"],
  ["receivers: [{ name: a, type: mqtt, url: 'mqtt://other' }]", "which does not take url"],
  ["receivers: [{ name: a, type: webhook, url: 'https://example.com', tokenEnv: NONE }]", "NONE is not set"],
  ["receivers: [{ name: a, type: telegram, tokenEnv: TOKEN }]", "needs chat"],
  ["receivers: [{ name: a, type: telegram, chat: -100123 }]", "needs the bot's token"],
  ["receivers: [{ name: a, type: teams, urlEnv: TOKEN }]", "needs a url that begins with http"],
  ["receivers: [{ name: Büro, type: mqtt }]", "must be 1 to 31 characters from a-z"],
  ["maintenance: [{ name: a, from: 10pm, to: 2:00 }]", "from must be a time from 00:00 to 24:00"],
  ["maintenance: [{ name: a, from: 1:00, to: 2:00, timeZone: Berlin }]", "such as Europe/Berlin"],
  ["ignore: [{}]", "needs a code"],
])("%s", (line, says) => expect(() => load(line)).toThrow(says));

test("a rule's name is any line of text", () => {
  expect(load("rules: [{ name: Kühlhaus zu warm, metric: t, above: 8 }]").rules[0]?.name).toBe(
    "Kühlhaus zu warm",
  );
});

test("an ntfy topic comes from the environment, and a check needs no real one", () => {
  const text = "alerts: { receivers: [{ name: a, type: ntfy, urlEnv: PHONE }] }";
  const url = "https://ntfy.example.com/secret";
  expect(loadConfig(text, "t.yaml", { PHONE: url }).alerts.receivers).toMatchObject([{ url }]);
  expect(() => loadConfig(text, "t.yaml", ANY_ENVIRONMENT)).not.toThrow();
});

test("a token comes from the environment", () => {
  const { receivers } = load(
    "receivers: [{ name: a, type: webhook, url: 'https://example.com', tokenEnv: TOKEN }]",
  );
  expect(receivers).toMatchObject([{ token: "tk_1", severity: "warning" }]);
});

test.each([
  ["{ kind: counter }", "needs either a metric or a state"],
  ["{ metric: m }", "needs a kind or a class"],
  ["{ metric: m, class: watter }", 'did you mean "water"'],
  ["{ state: s, class: water }", 'has the unknown class "water"'],
  ["{ state: s, kind: counter }", "which has no kind"],
  ["{ metric: m, kind: total, wrapsAt: 256 }", "needs kind: counter"],
])("the meaning %s is refused", (entry, says) =>
  expect(() => loadConfig(`meanings: [${entry}]\n`, "t.yaml", {})).toThrow(says),
);

test("a report can be mailed only to a receiver of the type email", () => {
  const report = "{ id: a, title: A, on: last-week, mail: { receiver: bus } }";
  expect(() => load(`receivers: [{ name: bus, type: mqtt }]\nreports: [${report}]`)).toThrow(
    /t.yaml:3:.*reports\[0].mail.receiver bus must be .* of the type email/,
  );
});
