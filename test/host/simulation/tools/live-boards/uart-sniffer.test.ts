/** What is counted on the wire of an emulated board, and the weather of the demo's station. */
import { expect, test } from "vitest";
import { Bme280 } from "../../../../../boards/parts/bme280.ts";
import { setWeather } from "../../../../../host/simulation/tools/live-boards/changing-weather.ts";
import { UartSniffer } from "../../../../../host/simulation/tools/live-boards/uart-sniffer.ts";
import { encodeFrame } from "../../../../../protocols/frame.ts";
import { encodeMessage } from "../../../../../protocols/message.ts";
import type { Message } from "../../../../../protocols/messages.generated.ts";
import { ERRORS } from "../../../../../protocols/table.ts";

const frame = (message: Message) =>
  encodeFrame({ type: "data", session: 1, number: 1, payload: encodeMessage(message) });
const telemetry = (seq: number, boot = 1): Message => ({
  kind: "telemetry",
  boot,
  seq,
  uptimeUs: 0,
  readings: Array(2).fill({ metric: 0, offsetUs: 0, value: 1 }),
});
const readings = (seq: number, boot = 1) => frame(telemetry(seq, boot));
const drop = (seq: number) => frame({ kind: "drop", boot: 1, from: seq, seq, uptimeUs: 0, readings: 2 });
const error = (seq: number, code: number) =>
  frame({ kind: "error", boot: 1, seq, uptimeUs: 0, code, severity: 1, component: "app", count: 1 });
const welcome = (code: number, seq: number) =>
  frame({ kind: "welcome", session: 1, code, boot: 1, seq, window: 8, wallMs: 0 });
const ack = (seq: number, boot = 1) => frame({ kind: "durableAck", boot, seq });

test("a reading counts once as produced, and once as dropped, however often it is sent", () => {
  const sniffer = new UartSniffer();
  for (const bytes of [
    readings(1),
    readings(1),
    readings(2),
    drop(2),
    drop(2),
    drop(3),
    drop(3),
    error(4, ERRORS.APP_TRAP.number),
    error(5, 1),
  ])
    sniffer.up(bytes);
  expect(sniffer).toMatchObject({ produced: 6, dropped: 4, traps: 1, held: 5, isOpen: false });
});

test("a reading from the backlog counts too, and an earlier boot's number holds nothing", () => {
  const sniffer = new UartSniffer();
  const kept = (seq: number) =>
    frame({ kind: "backlog", session: 1, index: seq, message: encodeMessage(telemetry(seq)) });
  for (const bytes of [readings(7), readings(1, 2), kept(7), kept(8)]) sniffer.up(bytes);
  sniffer.down(ack(1, 2));
  expect(sniffer).toMatchObject({ produced: 6, held: 0 });
});

test("messages are held until they are acknowledged, in their own boot", () => {
  const sniffer = new UartSniffer();
  const steps = [
    ["up", readings(4)],
    ["up", readings(3)],
    ["down", welcome(0, 1)],
    ["down", ack(3)],
    ["down", ack(2)],
    ["down", ack(9)],
    ["up", readings(2, 2)],
    ["down", ack(1, 2)],
    ["down", ack(9)],
  ] as const;
  expect([
    sniffer.held,
    ...steps.map(([way, bytes]) => {
      sniffer[way](bytes);
      return sniffer.held;
    }),
  ]).toEqual([0, 4, 4, 3, 1, 1, 0, 2, 1, 1]);
  expect(sniffer.isOpen).toBe(true);
  sniffer.down(welcome(1, 0));
  expect(sniffer.isOpen).toBe(false);
});

test("a day takes four minutes and is driest when it is warmest, and a front passes in 3.7 days", () => {
  const air = new Bme280({ sda: 4, scl: 5 });
  const at = (ms: number) => {
    setWeather({ air }, ms);
    return [air.celsius, air.humidity, air.pascals].map((value) => Number(value.toFixed(1)));
  };
  // The front is at its height after 222 s. It is back at its mean after 2,220 s, which is at noon.
  expect([at(0), at(2_220_000), at(222_000)]).toEqual([
    [14, 65, 101_300],
    [20, 47, 101_300],
    [14.3, 63.2, 102_700],
  ]);
});
