/** The ledger of what a board sent and was told, and its verdict on a gateway's log. */
import { expect, test } from "vitest";
import type { LogRecord } from "../../../../../host/gateway/data/ingest/record.ts";
import { BoardLedger } from "../../../../../host/simulation/workloads/delivery/board-ledger.ts";
import { DeliveryRecord } from "../../../../../host/simulation/workloads/delivery/delivery-record.ts";
import { encodeFrame } from "../../../../../protocols/frame.ts";
import { encodeMessage } from "../../../../../protocols/message.ts";
import type { Message } from "../../../../../protocols/messages.generated.ts";
import { standIn } from "../../../../support/stand-in.ts";

const reading = (seq: number, boot = 2, count = 1): Message => ({
  kind: "telemetry",
  boot,
  seq,
  uptimeUs: 0,
  readings: Array(count).fill({ metric: 0, offsetUs: 0, value: 1 }),
});
const drop = (from: number, seq: number): Message => ({
  kind: "drop",
  boot: 2,
  from,
  seq,
  uptimeUs: 0,
  readings: 1,
});
const error = (seq: number): Message => ({
  kind: "error",
  boot: 2,
  seq,
  uptimeUs: 0,
  code: 9,
  severity: 1,
  component: "app",
  count: 1,
});
const hello = (session: number, oldestSeq = 1): Message => ({
  kind: "hello",
  major: 1,
  minor: 0,
  boot: 2,
  session,
  uptimeUs: 0,
  oldestBoot: 2,
  oldestSeq,
  board: "b",
  app: "a",
  version: "1",
  reason: 0,
  capabilities: 0,
  metrics: [],
  commands: [],
});
const welcome = (session: number, seq = 0, code = 0): Message => ({
  kind: "welcome",
  session,
  code,
  boot: 2,
  seq,
  window: 8,
  wallMs: 0,
});
const ack = (seq: number, boot = 2): Message => ({ kind: "durableAck", boot, seq });
const backlog = (index: number, message: Message): Message => ({
  kind: "backlog",
  session: 5,
  index,
  message: encodeMessage(message),
});
const stored = (message: Message, device = "b1") =>
  standIn<LogRecord>({ device, body: { type: "message", message } });

/** The board has been welcomed in session 5. */
function board() {
  const durable: string[] = [];
  const ledger = new BoardLedger("b1", ({ boot, seq }) => durable.push(`${boot}.${seq}`));
  const send = (...all: Message[]) => all.forEach((one) => void ledger.sent(encodeMessage(one)));
  const tell = (...all: Message[]) => all.forEach((one) => void ledger.received(encodeMessage(one)));
  const judge = (log: Message[], isCopied = false) =>
    ledger.judge(
      new DeliveryRecord(
        log.map((one) => stored(one)),
        "b1",
      ),
      { isCopied },
    );
  expect(ledger.isAcknowledged).toBe(false);
  send(hello(5));
  tell(welcome(5));
  return { ledger, durable, send, tell, judge };
}

test("an acknowledgement covers the messages up to it, also of earlier boots, and each once", () => {
  const { ledger, durable, send, tell } = board();
  send(reading(9, 1), reading(1), reading(1), error(2), reading(1, 3));
  tell(ack(1), ack(1));
  expect([durable, ledger.isAcknowledged]).toEqual([["1.9", "2.1"], false]);
  tell(ack(1, 3));
  expect([durable.slice(2), ledger.isAcknowledged, ledger.acknowledgedCount, ledger.errors]).toEqual([
    ["2.2", "3.1"],
    true,
    4,
    [9],
  ]);
});

test("only a welcome of the present session opens it", () => {
  const { ledger, durable, send, tell } = board();
  send(reading(1), reading(2), hello(6));
  tell(ack(2), welcome(5, 2), welcome(6, 2, 1));
  expect(durable).toEqual([]);
  tell(welcome(6, 1));
  expect(durable).toEqual(["2.1"]);
  ledger.restarted();
  tell(ack(2), welcome(6, 2));
  expect(durable).toEqual(["2.1"]);
});

test("what a board has dropped, or no longer holds at its hello, needs no acknowledgement", () => {
  const { durable, send, tell } = board();
  send(reading(1), reading(2), reading(3), reading(4), drop(1, 1));
  tell(ack(1));
  send(hello(6, 3));
  tell(welcome(6, 4));
  expect(durable).toEqual(["2.3", "2.4"]);
});

test("messages from flash are confirmed by their index in the session", () => {
  const { ledger, durable, send, tell, judge } = board();
  send(backlog(1, reading(1, 2, 3)), backlog(2, error(2)), backlog(0, drop(7, 7)));
  tell({ kind: "backlog", session: 4, index: 2 }, { kind: "backlog", session: 5, index: 1 });
  expect([durable, ledger.isAcknowledged]).toEqual([["2.1"], false]);
  expect(judge([reading(1, 2, 3), error(2), drop(1, 2)])).toBeUndefined();
  expect(judge([reading(1, 2, 3)])).toContain("message 2 of boot 2 is lost");
  send(hello(6));
  tell(welcome(6));
  expect(ledger.isAcknowledged).toBe(true);
});

test("a board keeps the desired values that a shadow leaves out, until it restarts", () => {
  const { ledger, tell } = board();
  const shadow = (version: number, values: Record<string, number>): Message => ({
    kind: "shadow",
    role: 1,
    version,
    entries: Object.entries(values).map(([key, value]) => ({ key, value })),
  });
  tell(shadow(1, { a: 1, b: 1 }), shadow(2, { b: 2, c: 2 }));
  expect(ledger.desired).toEqual(shadow(2, { a: 1, b: 2, c: 2 }));
  ledger.restarted();
  expect(ledger.desired).toBeUndefined();
});

test("a serial stream is read frame by frame, and a restart forgets half a frame", () => {
  const { ledger, durable } = board();
  const frame = (message: Message) =>
    encodeFrame({ type: "data", session: 1, number: 1, payload: encodeMessage(message) });
  ledger.stream("received", frame(ack(1)).subarray(0, 5));
  ledger.restarted();
  for (const message of [hello(6), reading(1)]) ledger.stream("sent", frame(message));
  ledger.stream("received", frame(welcome(6, 1)));
  expect(durable).toEqual(["2.1"]);
});

test.each([
  ["everything", [reading(1), reading(2)], false, undefined],
  ["a reported loss", [reading(1), drop(2, 2)], false, undefined],
  ["a repeat", [reading(1), reading(1), reading(2)], false, "message 1 of boot 2 is stored 2 times"],
  ["a repeat from another gateway", [reading(1), reading(1), reading(2)], true, undefined],
  [
    "no acknowledged message",
    [drop(1, 1), reading(2)],
    true,
    "message 1 of boot 2 was acknowledged, and is lost",
  ],
  ["a silent loss", [reading(1)], true, "message 2 of boot 2 is lost, and the loss was not reported"],
  [
    "a false loss",
    [reading(1), reading(2), drop(2, 2)],
    false,
    "message 2 of boot 2 is stored, but was reported as missing",
  ],
  ["a loss that another gateway filled", [reading(1), reading(2), drop(2, 2)], true, undefined],
  [
    "other readings",
    [reading(1), reading(2, 2, 3)],
    false,
    "message 2 of boot 2 was sent with 1 readings and is stored with 3",
  ],
])("the verdict on a log with %s", (_, log, isCopied, verdict) => {
  const { send, tell, judge } = board();
  send(reading(2), reading(1));
  tell(ack(1));
  expect(judge(log, isCopied)).toBe(verdict && `b1: ${verdict}`);
});

test("numbers that were used without being sent must be accounted for", () => {
  const { ledger, judge } = board();
  ledger.numbered({ boot: 0, seq: 5 });
  expect(judge([])).toBeUndefined();
  ledger.numbered({ boot: 1, seq: 1 });
  expect(judge([])).toContain("message 1 of boot 1 is lost");
});

test("a delivery record counts one device's messages, and knows the ends of its gaps", () => {
  const gaps = [{ boot: 3, from: 5, toBoot: 5, to: 2 }];
  const record = new DeliveryRecord(
    [
      ...[reading(1, 2, 3), reading(1, 2, 3), reading(2), error(3)].map((one) => stored(one)),
      stored(reading(9), "other"),
      standIn({ device: "b1", body: { type: "hello", gaps } }),
      standIn({ device: "b1", body: { type: "gap", gap: { boot: 7, from: 1, toBoot: 7, to: 1 } } }),
    ],
    "b1",
  );
  expect(record).toMatchObject({ keys: ["2 1", "2 2", "2 3"], messages: 3, readingsOnce: 4, readings: 7 });
  const places = [
    [2, 9],
    [3, 4],
    [3, 5],
    [4, 1],
    [4, 9],
    [5, 2],
    [5, 3],
    [6, 1],
    [7, 1],
  ] as const;
  expect(places.filter(([boot, seq]) => record.isStated(boot, seq)).join(" ")).toBe("3,5 4,1 4,9 5,2 7,1");
});
