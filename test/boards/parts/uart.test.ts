/** A UART sends whole bytes while nobody watches its wire. Nobody may be able to tell that from the bits. */
import { deepStrictEqual } from "node:assert/strict";
import { expect, test } from "vitest";
import { type UartFormat, UartTransmitter, uartReceiver } from "../../../boards/parts/buses/uart.ts";
import { Circuit } from "../../../boards/parts/circuit.ts";
import { MS } from "../../../boards/parts/timeline.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { seedsByTier } from "../../support/tier.ts";

const PIN = 0;
const FORMATS: readonly UartFormat[] = [
  { baud: 9600 },
  { baud: 9600, stopBits: 2 },
  { baud: 9600, parity: "even" },
  { baud: 9600, parity: "odd" },
  { baud: 7013 },
];

/** Two transmitters and two receivers share a wire, which is disturbed at random times. */
function play(seed: number, options: { isWatched: boolean; actions: number }) {
  const random = seededRandom(seed);
  const pick = <T>(choices: readonly T[]): T => choices[random.below(choices.length)] as T;
  const usual = pick(FORMATS);
  const drawFormat = (): UartFormat => (random.chance(0.9) ? usual : pick(FORMATS));
  const circuit = new Circuit();
  const { time } = circuit;
  let nowNs = 0;
  let runs = 0;
  time.source = { nowNs: () => nowNs, rescheduled: () => undefined };
  circuit.board.ignores = () => !options.isWatched;
  const seen: string[] = [];
  const receivers = ["first", "second"].map((name) => {
    const format = drawFormat();
    const onByte = (byte: number, isWhole: boolean) => seen.push(`${time.nowNs} ${name} ${byte} ${isWhole}`);
    return uartReceiver({ pin: PIN, pullUp: true, format: () => format, onByte });
  });
  const transmitters = [new UartTransmitter(PIN), new UartTransmitter(PIN)];
  const leads = [...receivers, ...transmitters.map(({ lead }) => lead)];
  for (const lead of leads) circuit.connect(lead);
  const pass = (ns: number): void => {
    for (nowNs += ns; time.dueNs <= nowNs; runs += 1) time.run(time.dueNs);
  };
  const briefly = (set: (isSo: boolean) => void) => (): void => {
    set(true);
    pass(random.unit() * MS);
    set(false);
  };
  const send = (): void => pick(transmitters).send(random.bytes(4), drawFormat());
  const actions = [
    send,
    send,
    () => pick(transmitters).abort(),
    () => seen.push(`level ${pick(leads).level}`),
    briefly((isSo) => circuit.wire(PIN).setBoard(isSo ? 0 : undefined, 0)),
    ...leads.map((lead) => briefly((isSo) => (lead.isCut = isSo))),
  ];
  send();
  for (let count = 0; count < options.actions; count += 1) {
    pass(random.unit() * 3 * MS);
    pick(actions)();
  }
  pass(1000 * MS);
  return { seen, runs };
}

test("receivers get the same bytes at the same times, whatever happens to the wire", () => {
  for (const seed of seedsByTier({ short: 200, hunt: 50_000 })) {
    const [whole, played] = [false, true].map((isWatched) => play(seed, { isWatched, actions: 20 }).seen);
    deepStrictEqual(whole, played, `seed ${seed}`);
  }
});

test("a byte on an undisturbed wire takes one event", () => {
  const { seen, runs } = play(1, { isWatched: false, actions: 0 });
  expect(seen).toHaveLength(2 * 4);
  // One more event releases the line.
  expect(runs).toBe(4 + 1);
});
