/**
 * Checks of the bridged pins: each end drives while the other listens, and what the six of them say tells
 * where a wire really goes.
 */
import { type Check, type CheckSession, type Finding, twoFigures } from "./check.ts";
import { pinName, shortPinName, WIRES, type Wire, type Wiring, wireName } from "./wiring.ts";

/** Levels of all six pins, as bits, while one was driven and after it let go. */
interface Probe {
  readonly driven: number;
  readonly after: number;
}
/** By level. */
type Probes = readonly [Probe, Probe];

async function probe(session: CheckSession, index: number, level: number): Promise<Probe> {
  const bits = await session.ask("probe", { index, level });
  return { driven: bits % 64, after: bits >> 6 };
}
async function probes(session: CheckSession, index: number): Promise<Probes> {
  return [await probe(session, index, 0), await probe(session, index, 1)];
}
const has = (bits: number, index: number): boolean => ((bits >> index) & 1) === 1;

/** What is wrong with a wire, the worst first; undefined when nothing is. */
function judgeWire(wiring: Wiring, wire: Wire, from: Probes, to: Probes): Finding | undefined {
  const [a, b] = wire;
  const name = wireName(wiring, wire);
  const ends = [
    { self: a, other: b, low: from[0], high: from[1] },
    { self: b, other: a, low: to[0], high: to[1] },
  ];
  if (ends.every(({ self, low }) => has(low.driven, self)))
    return {
      saw: `${name} stays high, also while a pin drives it low`,
      expected: "low",
      causes: [
        `${name} touches ${wiring.places ? "3V3 (36) or VBUS (40)" : "3V3 or 5V"}: look for a wire in the wrong row, or a solder bridge.`,
        "A pin is damaged: remove the wire and run the check again.",
      ],
    };
  if (ends.every(({ self, high }) => !has(high.driven, self)))
    return {
      saw: `${name} stays low, also while a pin drives it high`,
      expected: "high",
      causes: [
        `${name} touches GND${wiring.places ? ", which is on every fifth pin of the board (3, 8, 13, 18, 23, 28, 33, 38)" : ""}.`,
        "A pin is damaged: remove the wire and run the check again.",
      ],
    };
  for (const { self, other, low, high } of ends) {
    // Not what is high anyhow: that is another wire's fault.
    const followed = high.driven & ~low.driven;
    const elsewhere = [...wiring.pins.keys()].find(
      (index) => index !== self && index !== other && has(followed, index),
    );
    if (elsewhere !== undefined)
      return {
        saw: `the signal from ${pinName(wiring, self)} arrives at ${pinName(wiring, elsewhere)}`,
        expected: `at ${pinName(wiring, other)}`,
        causes: [
          `Two wires are swapped: the wire from ${pinName(wiring, self)} must go to ${pinName(wiring, other)}.`,
          "There is a solder bridge between two neighbouring pins.",
        ],
      };
  }
  const deaf = ends.filter(({ other, high }) => !has(high.driven, other));
  if (deaf.length === 2)
    return {
      saw: `no signal passes over ${name} in either direction`,
      expected: "each end follows the other",
      causes: [
        `The wire between ${pinName(wiring, a)} and ${pinName(wiring, b)} is missing, loose, or on a neighbouring pin.`,
        "A pin of the header is not soldered.",
      ],
    };
  const [first] = deaf;
  if (first !== undefined)
    return {
      saw: `${pinName(wiring, first.other)} does not receive the signal from ${pinName(wiring, first.self)}; the other direction works`,
      expected: "both directions",
      causes: [
        `The output of ${pinName(wiring, first.self)} or the input of ${pinName(wiring, first.other)} is damaged.`,
      ],
    };
  if (
    !wiring.hasWeakPullDowns &&
    ends.some(({ self, other, high }) => has(high.after, self) || has(high.after, other))
  )
    return {
      saw: `${name} stays high after the pin stops driving it`,
      expected: "low within 0.2 ms, by the pull-downs in the chip",
      causes: [
        `The pull-down of ${pinName(wiring, a)} or ${pinName(wiring, b)} does not work.`,
        "Something else on the wire pulls it up: a resistor, an LED, a module.",
      ],
    };
  return undefined;
}

function wireCheck(wiring: Wiring, id: string, wire: Wire): Check<CheckSession> {
  return {
    id,
    title: `pins ${wireName(wiring, wire)}, both directions`,
    run: async ({ session }) => {
      const finding = judgeWire(wiring, wire, await probes(session, wire[0]), await probes(session, wire[1]));
      return { figures: [], ...(finding ? { finding } : {}) };
    },
  };
}

const FULL = 65_535;
const DUTIES = [0.25, 0.5, 0.75];

async function analogShare(session: CheckSession, share: number): Promise<readonly [number, number]> {
  const [mean, spread] = twoFigures(await session.ask("analog", { duty: Math.round(share * FULL) }));
  return [mean / FULL, spread / FULL];
}
const percent = (share: number): string => `${(share * 100).toFixed(1)} %`;

const analogCheck = (wiring: Wiring): Check<CheckSession> => ({
  id: "analog",
  title: `analog input ${shortPinName(wiring, WIRES.analog[1])}: range and noise`,
  needs: "wire-analog",
  run: async ({ session }) => {
    const { lowMax, highMin, noiseMax } = wiring.analog;
    const [low, lowNoise] = await analogShare(session, 0);
    const [high, highNoise] = await analogShare(session, 1);
    const noise = Math.max(lowNoise, highNoise);
    const isWrong = low > lowMax || high < highMin || noise > noiseMax;
    const finding: Finding = {
      saw: `${percent(low)} when driven low, ${percent(high)} when driven high, readings ${percent(noise)} apart`,
      expected:
        `at most ${percent(lowMax)} when low, at least ${percent(highMin)} when high, ` +
        `readings at most ${percent(noiseMax)} apart`,
      causes: [
        `The input floats: ${pinName(wiring, WIRES.analog[1])} is not soldered well, or its wire is loose.`,
        ...(wiring.places ? ["ADC_VREF (35) or AGND (33) is connected to something: leave both free."] : []),
        "The power supply is noisy. Try another USB socket or cable.",
      ],
    };
    return {
      figures: [
        { name: "low end", value: low * 100, unit: "%" },
        { name: "high end", value: high * 100, unit: "%" },
        { name: "noise", value: noise * 100, unit: "%" },
      ],
      ...(isWrong ? { finding } : {}),
    };
  },
});

const pwmCheck = (wiring: Wiring): Check<CheckSession> => ({
  id: "pwm",
  title: `PWM of ${shortPinName(wiring, WIRES.analog[0])}, read by the analog input`,
  needs: "analog",
  run: async ({ session }) => {
    const { dutyOffMax } = wiring.analog;
    const [high] = await analogShare(session, 1);
    const shares: number[] = [];
    for (const duty of DUTIES) shares.push((await analogShare(session, duty))[0] / high);
    const off = Math.max(...shares.map((share, index) => Math.abs(share - (DUTIES[index] as number))));
    const finding: Finding = {
      saw: `${shares.map(percent).join(", ")} of the high level`,
      expected: `${DUTIES.map(percent).join(", ")}, each within ${percent(dutyOffMax)}`,
      causes: [
        "Something else is connected to the wire, such as a capacitor or an LED.",
        `The output ${shortPinName(wiring, WIRES.analog[0])} is weak, probably damaged by an earlier short circuit.`,
      ],
    };
    return {
      figures: [{ name: "farthest off", value: off * 100, unit: "%" }],
      ...(off > dutyOffMax ? { finding } : {}),
    };
  },
});

export const pinChecks = (wiring: Wiring): readonly Check<CheckSession>[] => [
  wireCheck(wiring, "wire-first", WIRES.first),
  wireCheck(wiring, "wire-second", WIRES.second),
  wireCheck(wiring, "wire-analog", WIRES.analog),
  analogCheck(wiring),
  pwmCheck(wiring),
];
