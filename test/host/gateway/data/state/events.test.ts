/** The stream of events, live and for a listener that resumes. */
import { expect, test, vi } from "vitest";
import { encodeRecord, type RecordBody } from "../../../../../host/gateway/data/ingest/record.ts";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { EventHub } from "../../../../../host/gateway/data/state/events.ts";
import type { GatewayEvent } from "../../../../../host/model/service/service.ts";
import { settle } from "../../../../support/manual-clock.ts";
import { fake, range } from "../../../../support/small-fakes.ts";

const head = { boot: 1, seq: 1, uptimeUs: 2000 };
const READING: RecordBody = {
  type: "message",
  message: { kind: "telemetry", ...head, readings: [{ metric: 0, offsetUs: 0, value: 5 }] },
};

function open(records: [string, RecordBody][], syncedEnd = records.length) {
  const onError = vi.fn();
  const all = records.map(([device, body], offset) => ({
    offset,
    payload: encodeRecord({ device, stamp: 1n, wallMs: 0, body }),
  }));
  const read = vi.fn(async (from: number) => ({ records: all.slice(from, from + 3), next: from + 3 }));
  const hub = new EventHub(
    fake({
      onError,
      log: { start: 0, syncedEnd, read },
      row: (id) => (id === "pot" ? newRow(id) : undefined),
      runs: { sourceAt: () => undefined },
      interpreter: { bootOf: () => ({ originMs: 100, metrics: [{ name: "t", unit: "" }] }) },
    }),
  );
  const heard: GatewayEvent[] = [];
  return {
    hub,
    onError,
    read,
    heard,
    listen: (from?: number) => hub.listen((event) => heard.push(event), from),
    emit: (offset: number) => hub.emit(fake({ offset })),
  };
}

test("a listener that throws harms no other, and the 257th gets nothing", () => {
  const { hub, listen, emit, heard, onError } = open([]);
  listen()();
  expect(hub.isWatched).toBe(false);
  hub.listen(() => expect.fail("Broken."), undefined);
  expect(hub.isWatched).toBe(true);
  for (const _ of range(256)) listen();
  emit(1);
  expect([heard.length, onError.mock.calls.length]).toEqual([255, 2]);
});

test("a listener that resumes gets the log's events after its offset, and then each live one once", async () => {
  const { listen, emit, heard } = open(
    [
      ["pot", READING],
      ["pot", READING],
      ["gone", READING],
      ["pot", { type: "joined" }],
      ["pot", { type: "message", message: { kind: "drop", ...head, from: 1, readings: 1 } }],
      ["", { type: "alert", alert: fake({ id: "a" }) }],
      ["pot", { type: "message", message: { kind: "log", ...head, level: 2, text: "Hi." } }],
      ["pot", READING],
    ],
    7,
  );
  const stop = listen(0);
  for (const offset of [0, 6, 7, -1]) emit(offset);
  await settle();
  emit(8);
  stop();
  emit(9);
  expect(heard).toMatchObject([
    { type: "readings", offset: 1, device: "pot", readings: [{ metric: "t", timeMs: 102, value: 5 }] },
    { type: "alert", offset: 5 },
    { type: "log", offset: 6, text: "Hi.", timeMs: 102 },
    { offset: 7 },
    { offset: -1 },
    { offset: 8 },
  ]);
});

test("a listener that leaves during its replay gets nothing, and one whose replay fails goes on live", async () => {
  const { hub, listen, emit, heard, read, onError } = open([["pot", READING]]);
  listen(-1)();
  expect(hub.isWatched).toBe(false);
  read.mockRejectedValueOnce(new Error("Broken."));
  listen(-1);
  await settle();
  emit(4);
  expect([heard, onError.mock.calls.length]).toEqual([[{ offset: 4 }], 1]);
});
