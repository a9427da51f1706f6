/** What the log says when a device's numbers start again. */
import { expect, test } from "vitest";
import { replacedReport } from "../../../../host/gateway/data/ingest/device-reports.ts";
import { chipIdOf, newSession } from "../../../../host/gateway/data/ingest/session.ts";
import type { Hello } from "../../../../protocols/messages.generated.ts";

test.each([
  [1n, 2n, 8, "BOARD_REPLACED"],
  [0n, 0n, 8, "BOARD_REPLACED"],
  [0n, 2n, 8, "BOARD_REPLACED"],
  [1n, 0n, 8, "BOARD_REPLACED"],
  [1n, 1n, 8, "BOOT_STALE"],
  [0n, 0n, 0, "BOOT_STALE"],
])("after chip %s with journal 7, chip %s with journal %i gives %s", (old, chipId, journalId, code) => {
  const session = { ...newSession("pump"), known: true, chipId: chipIdOf({ chipId: old }), journalId: 7 };
  const [given, , message] = replacedReport(session, { boot: 1, chipId, journalId } as Hello);
  expect([given, message]).toEqual([code, expect.stringContaining("the same history")]);
});
