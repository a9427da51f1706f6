/** Receivers and rules as people write them. */
import { expect, test } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";

const load = (line: string) => loadConfig(`alerts:\n  ${line}\n`, "t.yaml", { TOKEN: "tk_1" }).alerts;

test.each([
  ["rules: [{ name: a, metric: t }]", "needs above, below"],
  ["rules: [{ name: a, metric: t, above: 2, below: 8 }]", "swap the two limits"],
  ["rules:\n  - name: a\n    metric: t\n    above: 8,5", "must be a number"],
  [
    "rules: [{ name: a, metric: t, above: 1 }, { name: a, metric: u, above: 1 }]",
    "rules[1] has the same name as another",
  ],
  ["receivers: [{ name: a, type: e-mail }]", 'did you mean "email"'],
  ["receivers: [{ name: a, type: email, url: 'mail.example.com:587' }]", "begins with smtp://"],
  ["receivers: [{ name: a, type: email, url: 'smtp://mail.example.com' }]", "needs from and to"],
  ["receivers: [{ name: a, type: ntfy, url: 'https://ntfy.example.com' }]", "topic in its url"],
  ["receivers: [{ name: a, type: mqtt, url: 'mqtt://other' }]", "which does not take url"],
  ["receivers: [{ name: a, type: webhook, url: 'https://example.com', tokenEnv: NONE }]", "NONE is not set"],
  ["ignore: [{}]", "needs a code"],
])("%s", (line, says) => expect(() => load(line)).toThrow(says));

test("a token comes from the environment", () => {
  const { receivers } = load(
    "receivers: [{ name: a, type: webhook, url: 'https://example.com', tokenEnv: TOKEN }]",
  );
  expect(receivers).toMatchObject([{ token: "tk_1", severity: "warning" }]);
});
