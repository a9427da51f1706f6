/** The judge of the simulated fortnights notices when somebody is woken too often or too seldom. */
import { expect, test } from "vitest";
import type { Notification } from "../../host/exports/gateway.ts";
import { Ledger } from "../support/installations/ledger.ts";
import { MINUTE } from "../support/installations/time.ts";

type Sent = readonly [minute: number, code: string, update?: Notification["update"]];

/** The pump has these troubles from the start. Returns the kinds of the failures. */
function judge(troubles: readonly (readonly string[])[], sent: readonly Sent[], isCalm = false): string[] {
  let nowMs = 0;
  const ledger = new Ledger(
    () => nowMs,
    () => undefined,
    isCalm,
  );
  for (const allows of troubles) ledger.begin({ site: "farm", device: "pump", what: "fails", allows });
  for (const [minute, code, update] of sent) {
    nowMs = minute * MINUTE;
    const alert = {
      id: code,
      code,
      severity: "critical",
      message: code,
      raisedMs: 0,
      devices: ["pump"],
    } as const;
    ledger.notified("site", {
      id: `${minute}`,
      site: "farm",
      status: "firing",
      alert,
      ...(update && { update }),
    });
  }
  return ledger.failures.map((text) => String(/[A-Z][a-z ]+(?=:)/.exec(text)));
}

test("one cause may send one message and its reminders", () => {
  expect(
    judge(
      [["A"]],
      [
        [1, "A"],
        [31, "A", "reminder"],
      ],
    ),
  ).toEqual([]);
  expect(
    judge(
      [["A", "B"]],
      [
        [1, "A"],
        [2, "B"],
      ],
    ),
  ).toEqual(["Second message"]);
  expect(
    judge(
      [["A"]],
      [
        [1, "A"],
        [5, "A", "worsened"],
      ],
    ),
  ).toEqual(["Second message"]);
  expect(
    judge(
      [["A"]],
      [
        [1, "A"],
        [11, "A", "reminder"],
      ],
    ),
  ).toEqual(["Needless reminder"]);
  expect(
    judge(
      [["A"]],
      [
        [1, "A"],
        [61, "A", "reminder"],
      ],
    ),
  ).toEqual(["Missed reminder"]);
});

test("a message leaves the cause that only a later one can have", () => {
  expect(
    judge(
      [["A"], ["A", "B"]],
      [
        [1, "A"],
        [2, "B"],
      ],
    ),
  ).toEqual([]);
});

test("a calm life allows no message", () => {
  expect(judge([["A"]], [[1, "A"]], true)).toEqual(["Woken for nothing"]);
});
