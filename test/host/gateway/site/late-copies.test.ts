/** A new node copies the other nodes' logs in any order, and those logs may be copies themselves. */
import { expect, test } from "vitest";
import { LogPass } from "../../../../host/gateway/data/copies/log-pass.ts";
import { copyOf, encodeRecord, isCopiedIntroduction } from "../../../../host/gateway/data/ingest/record.ts";
import { applyReadings, newRow } from "../../../../host/gateway/data/state/device-row.ts";

const HOUR = 3_600_000;

test.each([
  { cause: "was copied late", wasStoredLater: false, shown: 2 },
  { cause: "came after the clock was set back", wasStoredLater: true, shown: 1 },
])("after an older reading that $cause, the device shows $shown", ({ wasStoredLater, shown }) => {
  const row = newRow("pump");
  for (const hour of [2, 1])
    applyReadings(row, [{ metric: "flow", unit: "", timeMs: hour * HOUR, value: hour }], {
      wallMs: hour * HOUR,
      isFixed: false,
      isBacklog: false,
      follows: () => wasStoredLater,
    });
  expect(row.values.flow?.value).toBe(shown);
});

test("the descriptions of a device do not pile up in a log that is copied from node to node", async () => {
  const own = encodeRecord({
    device: "pump",
    stamp: 1n,
    wallMs: 0,
    body: { type: "device", json: "{}" },
  });
  const origins = [
    { run: 1, place: 100 },
    { run: 2, place: 100 },
  ] as const;
  const records = [own, copyOf(own, origins[1])].map((payload, offset) => ({ payload, offset }));
  const pass = new LogPass(
    Object({
      log: { start: 0, read: async () => ({ records, next: records.length }) },
      runs: {
        get: () => ({ end: records.length, place: 100 }),
        offsetBehind: () => 0,
        originAt: (offset: number) => origins[offset],
      },
      placeOf: () => 0,
    }),
  );
  pass.add(2, 0);
  const { parts = [] } = (await pass.read(1000)) ?? {};
  expect(parts.flatMap((part) => part.records).filter(isCopiedIntroduction)).toHaveLength(1);
});
