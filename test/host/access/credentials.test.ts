/** An open session or connection lasts only while its log-in is in force. */
import { expect, test } from "vitest";
import { EMPTY_ACCESS, type Token } from "../../../host/access/access-file.ts";
import { asToken, credentialsOf, isInForce } from "../../../host/access/credentials.ts";

const DAY_MS = 86_400_000;
const [createdMs, expiresMs] = [100 * DAY_MS, 130 * DAY_MS];
const TOKEN: Token = { id: "0123abcd", name: "ci", role: "admin", hash: "ab", createdMs, expiresMs };

test.each([
  ["until it expires", [TOKEN], expiresMs - 1, true],
  ["not once it has expired", [TOKEN], expiresMs, false],
  ["not while the clock says 1970", [TOKEN], 0, false],
  ["not once it has another role", [{ ...TOKEN, role: "viewer" as const }], createdMs, false],
  ["not once it is removed", [], createdMs, false],
])("a token is in force %s", (_, tokens, nowMs, wanted) => {
  expect(isInForce(asToken(TOKEN), credentialsOf({ ...EMPTY_ACCESS, tokens }), nowMs)).toBe(wanted);
});
