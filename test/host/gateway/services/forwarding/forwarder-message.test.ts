/** The JSON messages of the uplink: those of the log's records, their pieces, and those about the present. */
import { expect, test } from "vitest";
import {
  encodeRecord,
  type LogRecord,
  type RecordBody,
} from "../../../../../host/gateway/data/ingest/record.ts";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import type { GatewayHost } from "../../../../../host/gateway/feature-api/feature.ts";
import {
  forwardedMessage,
  type MessageParts,
  splitMessage,
} from "../../../../../host/gateway/services/forwarding/forwarder-message.ts";
import {
  alertMessage,
  deviceStatus,
  siteHealth,
} from "../../../../../host/gateway/services/forwarding/status-messages.ts";
import type { AlertView } from "../../../../../host/model/service/alerts.ts";
import { bytesOf, FakeClock, fake, range, textOf } from "../../../../support/small-fakes.ts";

const CLOCK = { id: 1, revision: 2, correctionMs: 50 };
const telemetry = (value: number, more = {}) =>
  ({
    type: "message",
    message: {
      kind: "telemetry",
      boot: 1,
      seq: 2,
      uptimeUs: 3000,
      readings: [{ metric: 0, offsetUs: 1000, value }],
      ...more,
    },
  }) as const;

function forwarded(body: object, options: Partial<MessageParts> = {}, more: Partial<LogRecord> = {}) {
  const plain = { device: "pot", stamp: 9n, wallMs: 1000.5, body: body as RecordBody };
  const parts = fake<MessageParts>({
    row: (id) => (id === "pot" ? { ...newRow(id), edited: [] } : undefined),
    interpreter: {
      correctionOf: () => CLOCK,
      bootOf: () => ({ originMs: 100, metrics: [{ name: "t", unit: "Cel" }] }),
      moves: { at: () => ({ stepMs: 5, clocks: [] }) },
    },
    ...options,
  });
  const bytes = "message" in body ? encodeRecord(plain) : new Uint8Array();
  return JSON.parse(
    forwardedMessage(parts, { offset: 7, record: { ...plain, ...more }, bytes })?.json ?? "null",
  );
}

test("readings have their names and times, and only a receiver that takes corrections learns their clock", () => {
  const plain = {
    type: "telemetry",
    device: "pot",
    boot: 1,
    seq: 2,
    offset: 7,
    id: expect.stringMatching(/^pot\/1\/2\/\w+$/),
    readings: [{ metric: "t", unit: "Cel", timeMs: 104, value: 5 }],
  };
  expect(forwarded(telemetry(5))).toEqual(plain);
  expect(
    forwarded(telemetry(5), { takesCorrections: true }, { context: fake({ isEstimated: true }) }),
  ).toEqual({ ...plain, clock: CLOCK, storedMs: 1000, isTimeEstimated: true });
  expect(forwarded(telemetry(5, { histogram: Uint8Array.of(1, 171), histogramMetric: 0 })).histogram).toEqual(
    { metric: "t", unit: "Cel", timeMs: 103, bytes: "01ab" },
  );
});

test("a change of a state from an outage has its own time, unless states stay at the site", () => {
  const change = telemetry(0, { readings: [], state: "door", stateValue: true });
  const late: Partial<LogRecord> = { context: fake({ isBacklog: true }) };
  expect(forwarded(change, {}, late).change).toEqual({ state: "door", value: true, timeMs: 103 });
  expect(forwarded(change, { withoutStates: true }, late).change).toBeUndefined();
  expect(forwarded(change).change).toBeUndefined();
});

test("an id depends on the readings and the life, and not on how they were carried", () => {
  const idOf = (body: object, life = 0) => forwarded(body, {}, { context: fake({ life }) }).id;
  const reading = (metric: number, offsetUs: number) => ({ readings: [{ metric, offsetUs, value: 5 }] });
  expect(idOf(telemetry(5, { uptimeUs: 4000, ...reading(0, 0) }))).toBe(idOf(telemetry(5)));
  expect(
    new Set(
      [telemetry(5), telemetry(6), telemetry(5, reading(1, 1000)), telemetry(5, reading(0, 0))].map((one) =>
        idOf(one),
      ),
    ).size,
  ).toBe(4);
  expect(idOf(telemetry(5), 36)).toBe(`${idOf(telemetry(5))}.10`);
  expect(forwarded(telemetry(5), { isResent: true }, { context: fake({ life: 0 }) }).otherId).toBe(
    forwarded(telemetry(5)).id,
  );
});

test.each<[object, Partial<MessageParts>, string, object | null]>([
  [{ type: "gap", gap: { from: 3 } }, {}, "pot", { type: "gap", from: 3, id: "pot/gap/9" }],
  [{ type: "gap", gap: {} }, {}, "unknown", null],
  [{ type: "hello", gaps: [] }, {}, "pot", null],
  [{ type: "hello", gaps: [{ from: 3 }] }, {}, "pot", { type: "gap", gaps: [{ from: 3 }] }],
  [{ type: "clock" }, {}, "", null],
  [{ type: "clock" }, { takesCorrections: true }, "", { type: "clock", device: "bridge", stepMs: 5 }],
  [{ type: "desired" }, {}, "pot", null],
  [
    {
      type: "message",
      message: { kind: "shadow", role: 1, version: 1, entries: [{ key: "on", value: true }] },
    },
    {},
    "pot",
    { type: "state", timeMs: 1051, reported: { on: true } },
  ],
  [
    { type: "message", message: { kind: "drop", boot: 1, seq: 4, uptimeUs: 0, from: 2, readings: 6 } },
    {},
    "pot",
    { type: "drop", seq: 4, from: 2, readings: 6 },
  ],
])("the record %j becomes its message", (body, options, device, wanted) => {
  expect([forwarded(body, options, { device })]).toMatchObject([wanted]);
});

const split = (message: object, payloadBytesMax: number, isKnown = true) =>
  splitMessage(bytesOf(JSON.stringify({ type: "telemetry", id: "a", ...message })), {
    payloadBytesMax,
    isKnown,
  })?.map((piece) => {
    const { type, ...rest } = JSON.parse(textOf(piece));
    return rest;
  });
const piece = (first: number, of: number, readings: number[]) => ({
  id: `a+${first}`,
  part: { first, of },
  readings,
});

test("telemetry is split into the fewest pieces that fit", () => {
  // A piece without readings has 71 bytes, and each reading adds its digit and a comma.
  expect(split({ readings: range(5) }, 75)).toEqual([
    piece(0, 5, [0, 1]),
    piece(2, 5, [2, 3]),
    piece(4, 5, [4]),
  ]);
  expect(split(piece(2, 5, [2, 3]), 74)).toEqual([piece(2, 5, [2]), piece(3, 5, [3])]);
  expect(split({ readings: [1], histogram: "h" }, 99)).toEqual([
    piece(0, 1, [1]),
    { ...piece(1, 1, []), histogram: "h" },
  ]);
  expect(split({ readings: [1, 2] }, 72)).toHaveLength(2);
});

test("if no piece fits, only a guessed limit halves the message", () => {
  expect([
    split({ readings: range(3) }, 9),
    split({ readings: [1] }, 9, false),
    split({ type: "state", readings: range(9) }, 75),
  ]).toEqual([undefined, undefined, undefined]);
  expect(split({ readings: range(3) }, 9, false)).toEqual([piece(0, 3, [0, 1]), piece(2, 3, [2])]);
  expect(split({ readings: [1], histogram: "h" }, 9, false)).toHaveLength(2);
});

test("an edit's hours are parted from its readings, or halved", () => {
  const edit = (id: string, readings: number[], hours: number[]) => ({ id, readings, edit: { hours } });
  expect(split(edit("a", [1], [2]), 9)).toEqual([edit("aa", [1], []), edit("ab", [], [2])]);
  expect(split(edit("a", [], [1, 2, 3]), 9)).toEqual([edit("aa", [], [1, 2]), edit("ab", [], [3])]);
  expect(split(edit("a", [], [1]), 9)).toBeUndefined();
});

const host = fake<GatewayHost>({
  site: "lab",
  clock: new FakeClock(4.6),
  row: newRow,
  queries: {
    device: (id) =>
      id === "gone"
        ? undefined
        : {
            id,
            state: "online",
            lastSeenMs: 1.2,
            tags: [],
            metrics: [
              { name: "t", unit: "Cel" },
              { name: "e", kind: "counter" },
            ],
          },
    rules: () => ({ rules: [] }),
    corrections: (id) => [{ id: "1", by: "ann", metric: "e", ...(id === "pan" && { undone: {} }) }],
    info: () => ({ version: "1", totals: { devices: 3, online: 2 } }),
    health: () => ({
      state: "ok",
      checks: [{ ok: true }],
      cluster: { checks: [{ name: "lease", ok: false, detail: "lost" }] },
    }),
  },
});

test("only a fleet server gets a device's meanings and corrections", () => {
  const status = (id: string, isForFleet: boolean) => JSON.parse(deviceStatus(host, id, isForFleet).json);
  expect(status("gone", true)).toEqual({ type: "status", device: "gone", timeMs: 5, presence: "removed" });
  expect(status("pot", true)).toMatchObject({
    presence: "online",
    lastSeenMs: 1,
    meanings: [{ name: "e", kind: "counter" }],
    corrections: [{ metric: "e" }],
    firmware: null,
  });
  expect([status("pot", false).meanings, status("pan", true).corrections]).toEqual([undefined, undefined]);
});

test("a site is degraded if its cluster has a problem", () => {
  expect(JSON.parse(siteHealth(host, fake({ requests: "off" })).json)).toEqual({
    type: "site",
    site: "lab",
    timeMs: 5,
    state: "degraded",
    problems: ["lease: lost"],
    version: "1",
    devices: 3,
    online: 2,
    openAlerts: 0,
    requests: "off",
  });
});

test.each<[object, boolean, boolean]>([
  [{}, true, true],
  [{}, false, false],
  [{ clearedMs: undefined }, true, false],
  [{ code: "FORWARD_BLOCKED" }, true, false],
  [{ history: [{ step: "raised" }, { step: "silenced", timeMs: 0 }] }, true, false],
  [{ history: [{ step: "notified", to: "ann" }, { step: "silenced" }] }, true, true],
  [{ history: [{ step: "unsilenced", timeMs: 10_000 }] }, true, false],
  [{ history: [{ step: "unsilenced", timeMs: 9999 }] }, true, true],
])("the ended alert %j, for a fleet server: %s, is news: %s", (change, isForFleet, isNews) => {
  const alert = fake<AlertView>({
    code: "DISK_FULL",
    clearedMs: 40_000,
    history: [{ step: "raised" }],
    ...change,
  });
  expect(JSON.parse(alertMessage(host, alert, isForFleet).json).alert.isNews === true).toBe(isNews);
});
