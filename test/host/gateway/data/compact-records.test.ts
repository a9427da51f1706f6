// @module-tag slow
/** The log's compact format gives back exactly what it was given. */
import { crc32 } from "node:zlib";
import { expect, test } from "vitest";
import {
  copyOf,
  decodeRecord,
  encodeRecord,
  type LogRecord,
  rawMessage,
} from "../../../../host/gateway/data/ingest/record.ts";
import { checksumOfNames } from "../../../../host/gateway/data/ingest/record-context.ts";
import { ClockMoves } from "../../../../host/gateway/data/state/clock-moves.ts";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";
import { Interpreter } from "../../../../host/gateway/data/state/interpreter.ts";
import { NameLists } from "../../../../host/gateway/data/state/name-lists.ts";
import { forwardedMessage } from "../../../../host/gateway/services/forwarding/forwarder-message.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { encodeMessage } from "../../../../protocols/message.ts";
import type { Telemetry } from "../../../../protocols/messages.generated.ts";
import { seedOr } from "../../../support/tier.ts";

const WALL_MS = Date.UTC(2026, 5, 1);
const TEN: Telemetry = {
  kind: "telemetry",
  boot: 2 ** 26,
  seq: 10_000,
  uptimeUs: 3e12,
  readings: Array.from({ length: 10 }, (_, metric) => ({
    metric,
    offsetUs: 0,
    value: (211 + 70 * metric) / 10,
  })),
};
const CONTEXT = { life: 0, clock: 77, names: 88, originUs: WALL_MS * 1000 - 3e12 - 400 };

function recordOf(message: Telemetry, context?: LogRecord["context"]): LogRecord {
  return { device: "meter-0001", stamp: 5n, wallMs: WALL_MS, body: { type: "message", message }, context };
}

test("random records and their copies are read back exactly, with the bytes that the device sent", () => {
  const random = seededRandom(seedOr(1));
  const pick = <T>(...choices: T[]): T => choices[random.below(choices.length)] as T;
  const value = (): number =>
    pick(
      pick(0, -0, Number.NaN, Number.NEGATIVE_INFINITY, 5e-324, 2 ** 48 - 1, -(2 ** 48), 2 ** 53, 0.1 + 0.2),
      (random.u32() - 2 ** 31) / 10 ** random.below(5),
      Math.fround(random.unit()),
      (random.unit() - 0.5) * 10 ** (random.below(600) - 300),
    );
  for (let turn = 0; turn < 500; turn += 1) {
    const message: Telemetry = {
      ...TEN,
      seq: random.u32(),
      uptimeUs: pick(0, random.u32(), 1e15),
      readings: Array.from({ length: pick(0, 1, 2, 32) }, (_, at) => ({
        metric: pick(at % 16, 3),
        offsetUs: pick(0, random.u32()),
        value: value(),
      })),
      ...pick({}, { hlc: 0n }, { hlc: 2n ** 64n - 1n }, { hlc: BigInt(WALL_MS) << 16n }, { batchUs: 7 }),
    };
    const context = {
      life: pick(0, random.u32()),
      clock: pick(0, random.u32()),
      originUs: pick(undefined, -random.u32(), WALL_MS * 1000 - random.u32()),
      names: pick(undefined, random.u32()) ?? pick(undefined, [], [{ name: "ü".repeat(600), unit: "" }]),
      isEstimated: random.chance(0.5),
      isBacklog: random.chance(0.5),
    };
    const record = { ...recordOf(message, context), wallMs: pick(0, WALL_MS, WALL_MS + random.unit()) };
    const [raw, origin] = [encodeMessage(message), { run: random.u32(), place: turn }];
    const bytes = encodeRecord(record, pick(raw, undefined));
    expect(decodeRecord(bytes)).toEqual(record);
    expect(decodeRecord(copyOf(bytes, origin))).toEqual({ ...record, origin });
    expect(Buffer.compare(rawMessage(copyOf(bytes, origin)), raw)).toBe(0);
  }
});

test("ten values with one decimal take a third of the bytes, and a truncated record is refused", () => {
  const bytes = encodeRecord(recordOf(TEN, CONTEXT));
  expect([bytes.length, encodeRecord(recordOf(TEN)).length]).toEqual([72, 205]);
  for (let length = 1; length < bytes.length; length += 1)
    expect(() => decodeRecord(bytes.subarray(0, length))).toThrow(/cannot be read/);
});

test("an id depends on the life and the readings, and an old record keeps the id of 0.3.0", () => {
  const parts = { row: newRow, interpreter: new Interpreter(memoryState()) };
  const idOf = (message: Telemetry, life?: number): string => {
    const record = recordOf(message, life === undefined ? undefined : { ...CONTEXT, life });
    return JSON.parse(forwardedMessage(parts, { offset: 0, record, bytes: encodeRecord(record) })?.json ?? "")
      .id;
  };
  expect(idOf(TEN)).toBe(`meter-0001/67108864/10000/${crc32(encodeMessage(TEN)).toString(36)}`);
  const readings = TEN.readings.map((one) => ({ ...one, offsetUs: 5 }));
  expect(idOf({ ...TEN, readings, uptimeUs: TEN.uptimeUs - 5, hlc: 9n, batchUs: 7 }, 1)).toBe(idOf(TEN, 1));
  expect(idOf({ ...TEN, readings }, 1)).not.toBe(idOf(TEN, 1));
  expect(idOf(TEN, 1)).not.toBe(idOf(TEN, 2));
});

test("names and corrections are kept while the log needs them, and do not pile up", async () => {
  const [state, stride] = [memoryState(), 2 ** 30];
  const namesAt = (turn: number) => [{ name: `m${turn}`, unit: "" }];
  for (let turn = 0; turn < 200; turn += 1) {
    const oldest = Math.max(0, turn - 3);
    const [lists, moves] = [
      new NameLists(state, () => oldest * stride),
      new ClockMoves(state, () => oldest * stride),
    ];
    moves.load();
    await state.transaction((transaction) => {
      lists.keep(transaction, "pump", namesAt(turn), turn * stride);
      moves.add(transaction, turn * stride, {
        stepMs: 5,
        wallMs: 0,
        isOwn: true,
        clocks: [{ id: turn, correctionMs: 5, revision: 1 }],
      });
    });
    expect(lists.find("pump", checksumOfNames(namesAt(oldest)))).toEqual(namesAt(oldest));
    expect(moves.correctionOf(oldest).correctionMs).toBe(5);
  }
  expect([...state.range({ from: "gateway/", to: "gateway0" })].length).toBeLessThan(25);
});

test("a record that cannot be encoded does not spoil the next one", () => {
  const expected = encodeRecord(recordOf(TEN, CONTEXT));
  expect(() => encodeRecord(recordOf({ ...TEN, hlc: 1 as never }, CONTEXT))).toThrow(TypeError);
  expect(encodeRecord(recordOf(TEN, CONTEXT))).toEqual(expected);
});
