/** A line without faults carries whole frames. Its boards must find the same bytes as with single characters. */
import { expect, test } from "vitest";
import { Circuit } from "../../../../../boards/parts/circuit.ts";
import { Rs485 } from "../../../../../boards/parts/rs485.ts";
import { AppUart } from "../../../../../boards/simulators/virtual/app-uart.ts";
import type { VirtualBoard } from "../../../../../boards/simulators/virtual/board.ts";
import { WireClock } from "../../../../../boards/simulators/virtual/wire-clock.ts";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";
import { seededRandom } from "../../../../../host/simulation/machine/random.ts";
import { SharedLine } from "../../../../../host/simulation/tools/firmware/test-line.ts";
import { seedsByTier } from "../../../../support/tier.ts";

const PINS = { tx: 8, rx: 9, baud: 19_200 };
const FRAME = Uint8Array.from({ length: 20 }, (_, at) => (at === 19 ? 0 : at));

/** The line carries single characters to boards that have to catch up, as emulated ones do. */
function openLine(carriesFrames: boolean) {
  const clock = new SimulatedClock();
  const line = new SharedLine(clock, seededRandom(1));
  const counts = { wakeUps: 0 };
  const uarts = [1, 2, 3].map((number) => {
    const transceiver = new Rs485(PINS);
    const circuit = new Circuit([transceiver]);
    circuit.board.ignores = () => true;
    circuit.wire(PINS.rx).setBoard(undefined, 1);
    const time = new WireClock(clock, circuit.time);
    time.setPowered(true);
    const uart = new AppUart(circuit, () => {
      counts.wakeUps += 1;
    });
    uart.open({ ...PINS, format: 0 }, true, 256);
    const board = { isPowered: true } as VirtualBoard;
    line.attach({
      number,
      transceiver,
      clock,
      target: carriesFrames ? { board } : { board, catchUp: () => undefined },
    });
    return uart;
  });
  const read = (): string[] =>
    uarts.map((uart) => {
      const bytes = new Uint8Array(256);
      const count = uart.read(bytes);
      return count < 0 ? "damaged" : bytes.subarray(0, count).join();
    });
  return { clock, line, uarts, counts, read };
}

/** Something disturbs a frame at a random time, and the boards read their UARTs before and after that. */
function play(seed: number, carriesFrames: boolean): unknown[] {
  const random = seededRandom(seed);
  const { clock, line, uarts, read } = openLine(carriesFrames);
  const disturbances = [
    () => undefined,
    () => line.cut(1 + random.below(3)),
    () => line.split([2]),
    () => line.setNoise(0.1),
    () => uarts[0]?.close(),
    () => uarts[0]?.write(FRAME),
    () => uarts[1]?.write(FRAME),
  ];
  // Until a board has sent its first character, the line looks at its wire for each character of the others.
  for (const uart of uarts) {
    uart.write(Uint8Array.of(0));
    clock.advanceSync(2);
  }
  uarts[0]?.write(FRAME);
  clock.advanceSync(6 * random.unit());
  const early = read();
  clock.advanceSync(6 * random.unit());
  disturbances[random.below(disturbances.length)]?.();
  clock.advanceSync(30);
  return [early, read(), line.collisions, Math.round((line.busyMs * PINS.baud) / 1000)];
}

test("boards read the same bytes at any time, whatever disturbs a frame", () => {
  for (const seed of seedsByTier({ short: 300, hunt: 30_000 }))
    expect(play(seed, true), `seed ${seed}`).toEqual(play(seed, false));
});

test("a frame wakes each board only for its first and its last character", () => {
  const { clock, uarts, counts, read } = openLine(true);
  uarts[0]?.write(FRAME);
  for (let ms = 0; ms < 20; ms += 1) {
    clock.advanceSync(1);
    read();
  }
  expect(counts.wakeUps).toBe(2 * uarts.length);
});
