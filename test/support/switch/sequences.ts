/**
 * Plays sequences of events on a board with three switches, and compares its pins with the reference in every tick.
 *
 * Each event comes a little later in its tick than the one before. So whatever an earlier event has made due in that
 * tick has happened by then, as it has in the reference. The pins are read at the tick's end.
 */

import { VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import type { BuiltApp } from "../../../boards/toolchain/build.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { APP_DATA, SWITCH_REQUESTS } from "../../../protocols/app-data.ts";
import { decodeMessage, encodeMessage } from "../../../protocols/message.ts";
import type { Message } from "../../../protocols/messages.generated.ts";
import { encodeTimers } from "../../../protocols/shadow-times.ts";
import { PROTOCOL_MINOR } from "../../../protocols/table.ts";
import { systemModule } from "../boards/board-rig.ts";
import { ExpectedSwitch } from "./reference.ts";

export const APP = "test/fixtures/apps/three-switches/app.ts";
export const EVENTS = [
  "on",
  "off",
  "urgent-off",
  "run",
  "on for a while",
  "interlock",
  "its end",
  "trip",
  "time",
  "power cut",
  "trap",
] as const;
export type SwitchEvent = (typeof EVENTS)[number];

const TICK_MS = 200;
const LATER_MS = 30;
const TICKS = { run: 4, longRun: 25, aWhile: 6, time: 5, trip: 30, end: 26 };
const NONE = Number.POSITIVE_INFINITY;
const SWITCHES = [
  { name: "pump", pin: 2, afterPowerCut: "restore", isSafeOn: false, minOn: 3, minOff: 2, maxOn: 20 },
  { name: "valve", pin: 3, afterPowerCut: "off", isSafeOn: false, minOn: 0, minOff: 0, maxOn: NONE },
  { name: "air", pin: 6, afterPowerCut: "on", isSafeOn: true, minOn: 2, minOff: 3, maxOn: NONE },
] as const;

/** A board that has just got power, and its link. */
export interface Bench {
  /** Each numbered message of the board is there once. */
  readonly received: readonly Message[];
  send(message: Message): void;
  cutPower(): void | Promise<void>;
  pass(ms: number): void | Promise<void>;
  pin(pin: number): number | undefined;
}

export function sequencesOf(length: number): SwitchEvent[][] {
  return length === 0
    ? [[]]
    : sequencesOf(length - 1).flatMap((start) => EVENTS.map((last) => [...start, last]));
}

/** Returns the first difference in words. */
export async function differenceIn(
  bench: Bench,
  events: readonly SwitchEvent[],
): Promise<string | undefined> {
  const all = SWITCHES.map((declared) => ({ ...declared, expected: new ExpectedSwitch(declared) }));
  const idle = (ticks: number): undefined[] => Array.from({ length: ticks });
  const steps = events.flatMap((event) => [
    event,
    ...idle(event === "time" || event === "trip" ? TICKS[event] : 0),
  ]);
  let count = 0;
  await bench.pass(TICK_MS - 1);
  for (const [tick, event] of [undefined, ...steps, ...idle(TICKS.end)].entries()) {
    const beforeMs = event === undefined ? TICK_MS : LATER_MS * ++count;
    await bench.pass(beforeMs);
    for (const { expected, pin } of all) expected.tick(bench.pin(pin) === 0);
    if (event !== undefined) {
      for (const { expected } of all) foresee(expected, event);
      await cause(bench, event, count);
      await bench.pass(TICK_MS - beforeMs);
    }
    const wrong = all.find(({ expected, pin }) => bench.pin(pin) !== Number(expected.isOn));
    if (wrong)
      return `${events.join(", ")}: the ${wrong.name} should be ${wrong.expected.isOn ? "on" : "off"} in tick ${tick}`;
  }
  for (const [index, { name, expected }] of all.entries()) {
    const results = bench.received.flatMap((one) =>
      one.kind === "event" && one.value === index ? one.name : [],
    );
    if (results.join() !== expected.results.join())
      return `${events.join(", ")}: the runs of the ${name} gave [${results}], and not [${expected.results}]`;
  }
  return undefined;
}

function foresee(expected: ExpectedSwitch, event: SwitchEvent): void {
  if (event === "on" || event === "off" || event === "urgent-off")
    expected.write(event === "on", event === "urgent-off");
  if (event === "trip") expected.run(TICKS.longRun);
  if (event === "trip" || event === "run") expected.run(TICKS.run);
  if (event === "on for a while") expected.onFor(TICKS.aWhile);
  if (event === "interlock" || event === "its end") expected.hold(event === "interlock");
  if (event === "power cut" || event === "trap") expected.restart(event);
}

async function cause(bench: Bench, event: SwitchEvent, count: number): Promise<void> {
  if (event === "power cut") await bench.cutPower();
  else if (event === "interlock" || event === "its end") {
    const request = event === "interlock" ? SWITCH_REQUESTS.holdOff : SWITCH_REQUESTS.release;
    for (const index of SWITCHES.keys())
      bench.send({ kind: "appData", bytes: Uint8Array.of(APP_DATA.switch, index, request) });
  } else if (event === "on for a while") {
    // It ends first in its tick, as in the reference, and so also before what an earlier timer has made due.
    const inMs = TICKS.aWhile * TICK_MS - LATER_MS * count + 4 * (5 - count);
    const timers = encodeTimers(SWITCHES.map((_, index) => ({ index, value: false, yields: false, inMs })));
    const entries = SWITCHES.map(({ name }) => ({ key: name, value: true }));
    bench.send({ kind: "shadow", role: 0, version: count, entries, timers });
  } else if (event !== "time") bench.send({ kind: "command", id: count, name: event, args: [] });
}

/** Returns what plays each sequence on a new virtual board, and gives all differences. */
export async function virtualJudge(
  built: BuiltApp,
): Promise<(all: readonly SwitchEvent[][]) => Promise<string[]>> {
  const system = await systemModule();
  const { name, version } = built.manifest;
  const image = {
    app: await WebAssembly.compile(built.watched),
    name,
    version,
    capabilities: built.capabilities,
  };
  const open = (): Bench => {
    const clock = new SimulatedClock();
    const received: Message[] = [];
    const send = (message: Message): void => board.receive(encodeMessage(message));
    let durable = { boot: 0, seq: 0 };
    const take = (message: Message): void => {
      if (message.kind === "hello")
        send({
          kind: "welcome",
          session: message.session,
          code: 0,
          ...durable,
          window: 8,
          wallMs: 0,
          minor: PROTOCOL_MINOR,
        });
      else if ("seq" in message) {
        received.push(message);
        durable = { boot: message.boot, seq: message.seq };
        send({ kind: "durableAck", ...durable });
      }
    };
    const carry = (bytes: Uint8Array): boolean => {
      const decoded = decodeMessage(bytes);
      if (decoded.ok) clock.alarm(0, () => take(decoded.message));
      return true;
    };
    const link = { kind: "message", send: carry } as const;
    const board = new VirtualBoard({
      id: "judged",
      system,
      image,
      clock,
      link,
      random: () => 7,
      onTrap: () => {},
    });
    const start = (): void => {
      board.powerOn();
      board.setLink(true);
    };
    start();
    return {
      received,
      send,
      cutPower: () => {
        board.powerCut();
        start();
      },
      pass: (ms) => clock.advanceSync(ms),
      pin: (pin) => board.pins.level(pin),
    };
  };
  return async (all) => {
    const differences: (string | undefined)[] = [];
    for (const events of all) differences.push(await differenceIn(open(), events));
    return differences.filter((one) => one !== undefined);
  };
}
