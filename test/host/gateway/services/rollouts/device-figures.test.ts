/** A rollout judges a device by all of its errors, however much else it has logged. */
import { expect, test } from "vitest";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { indexLogs, SCANNED_MAX, searchLogs } from "../../../../../host/gateway/data/state/log-index.ts";
import { watched } from "../../../../../host/gateway/services/rollouts/device-figures.ts";
import type { Rollout } from "../../../../../host/gateway/services/rollouts/records.ts";
import type { Restart } from "../../../../../host/model/service/crashes.ts";
import type { LogQuery } from "../../../../../host/model/service/log-search.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";

const row = { ...newRow("pot"), app: "pump", version: "2.0.0" };
const rollout = { startedMs: 0, sinceMs: 0, firmware: "pump 2.0.0", policy: { watchMs: 600_000 } } as Rollout;

async function reportAfter(
  lines: readonly { name: string; severity: string }[],
  restarts: readonly Restart[] = [],
  more: Partial<Rollout> = {},
) {
  const state = memoryState();
  await state.transaction((transaction) => {
    for (const [offset, line] of lines.entries()) {
      const place = { offset, boot: 1, seq: offset, timeMs: offset };
      const applied = [{ type: "log", row, hlc: "0", hlcFrom: "gateway", ...place, ...line } as const];
      indexLogs(transaction, { offset, body: { type: "clock" } }, { applied, clocks: { first: 1 } });
    }
  });
  const queries = {
    logs: (query: LogQuery) => searchLogs(state, query),
    history: () => [],
    restarts: () => restarts,
  };
  return watched(queries, row, { ...rollout, ...more }, undefined);
}

test("an error is found behind more log lines than one search reads", async () => {
  const chatter = new Array(SCANNED_MAX + 1).fill({ name: "log", severity: "info" });
  const report = await reportAfter([{ name: "SENSOR_RANGE", severity: "error" }, ...chatter]);
  expect(report.after?.errors).toBe(1);
});

test("errors are counted beyond the first page", async () => {
  const report = await reportAfter(new Array(2500).fill({ name: "log", severity: "error" }));
  expect(report.after?.errors).toBe(2500);
});

test("a crash of the C firmware fails only a release that has brought that firmware", async () => {
  const lines = [{ name: "RESTARTED", severity: "critical" }];
  const crashes = [
    { reason: "program", app: "oven", version: "3.2.0", timeMs: 0, text: "It crashed." } as Restart,
  ];
  expect(await reportAfter(lines, crashes)).toEqual({ phase: "updated", after: { errors: 0, restarts: 0 } });
  expect(await reportAfter(lines, crashes, { bringsFirmware: true })).toEqual({
    phase: "failed",
    problem: "It crashed.",
  });
});
