/** A step of the wall clock moves the devices' newest times together with their history. */
import { expect, test } from "vitest";
import type { DeviceRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { RunClocks } from "../../../../../host/gateway/data/state/run-clocks.ts";
import { History } from "../../../../../host/store/history/history.ts";
import { HOUR_MS } from "../../../../../host/store/history/streams.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";
import { standIn } from "../../../../support/stand-in.ts";

const START_MS = Date.UTC(2026, 5, 1);

function rowSeenAt(timeMs: number): DeviceRow {
  return standIn({
    lastSeenMs: timeMs,
    boots: [{ originMs: timeMs - 500, mappedMs: timeMs }],
    values: { level: { timeMs, value: 1 }, stamped: { timeMs: START_MS, value: 2 } },
    fixedValues: ["stamped"],
  });
}

test.each([HOUR_MS, -HOUR_MS])(
  "two steps of %i ms move only what this run's clock has timed",
  async (stepMs) => {
    const history = new History();
    const clocks = new RunClocks();
    const earlierMs = START_MS - 5 * HOUR_MS;
    const rows = [rowSeenAt(START_MS + 1000), rowSeenAt(earlierMs)];
    await memoryState().transaction((transaction) => {
      clocks.begin(transaction, { history, rows: [], wallMs: START_MS });
      for (const steps of [1, 2])
        clocks.step(transaction, stepMs, { history, rows, wallMs: START_MS + 2000 + steps * stepMs });
    });
    expect(rows).toEqual([rowSeenAt(START_MS + 1000 + 2 * stepMs), rowSeenAt(earlierMs)]);
  },
);
