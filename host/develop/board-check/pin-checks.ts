/**
 * Checks of the bridged pins: each end drives while the other listens, and what the six of them say tells
 * where a wire really goes.
 */
import { type Check, type Finding, twoFigures } from "./check.ts";
import type { BoardSession } from "./session.ts";
import { PIN_COUNT, pinName, WIRES, type Wire, wireName } from "./wiring.ts";

/** Levels of all six pins, as bits, while one was driven and after it let go. */
interface Probe {
  readonly driven: number;
  readonly after: number;
}
/** By level. */
type Probes = readonly [Probe, Probe];

async function probe(session: BoardSession, index: number, level: number): Promise<Probe> {
  const bits = await session.ask("probe", { index, level });
  return { driven: bits % 64, after: bits >> 6 };
}
async function probes(session: BoardSession, index: number): Promise<Probes> {
  return [await probe(session, index, 0), await probe(session, index, 1)];
}
const has = (bits: number, index: number): boolean => ((bits >> index) & 1) === 1;

/** What is wrong with a wire, the worst first; undefined when nothing is. */
export function judgeWire(wire: Wire, from: Probes, to: Probes): Finding | undefined {
  const [a, b] = wire;
  const name = wireName(wire);
  const ends = [
    { self: a, other: b, low: from[0], high: from[1] },
    { self: b, other: a, low: to[0], high: to[1] },
  ];
  if (ends.every(({ self, low }) => has(low.driven, self)))
    return {
      saw: `${name} stays high, also while a pin drives it low`,
      expected: "low",
      causes: [
        `${name} touches 3V3 (36) or VBUS (40): look for a wire in the wrong row, or a solder bridge.`,
        "A pin is damaged: remove the wire and run the check again.",
      ],
    };
  if (ends.every(({ self, high }) => !has(high.driven, self)))
    return {
      saw: `${name} stays low, also while a pin drives it high`,
      expected: "high",
      causes: [
        `${name} touches GND, which is on every fifth pin of the board (3, 8, 13, 18, 23, 28, 33, 38).`,
        "A pin is damaged: remove the wire and run the check again.",
      ],
    };
  for (const { self, other, low, high } of ends) {
    // Not what is high anyhow: that is another wire's fault.
    const followed = high.driven & ~low.driven;
    const elsewhere = Array.from({ length: PIN_COUNT }, (_, index) => index).find(
      (index) => index !== self && index !== other && has(followed, index),
    );
    if (elsewhere !== undefined)
      return {
        saw: `the signal from ${pinName(self)} arrives at ${pinName(elsewhere)}`,
        expected: `at ${pinName(other)}`,
        causes: [
          `Two wires are swapped: the wire from ${pinName(self)} must go to ${pinName(other)}.`,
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
        `The wire between ${pinName(a)} and ${pinName(b)} is missing, loose, or on a neighbouring pin.`,
        "A pin of the header is not soldered.",
      ],
    };
  const [first] = deaf;
  if (first !== undefined)
    return {
      saw: `${pinName(first.other)} does not receive the signal from ${pinName(first.self)}; the other direction works`,
      expected: "both directions",
      causes: [`The output of ${pinName(first.self)} or the input of ${pinName(first.other)} is damaged.`],
    };
  if (ends.some(({ self, other, high }) => has(high.after, self) || has(high.after, other)))
    return {
      saw: `${name} stays high after the pin stops driving it`,
      expected: "low within 0.2 ms, by the pull-downs in the chip",
      causes: [
        `The pull-down of ${pinName(a)} or ${pinName(b)} does not work.`,
        "Something else on the wire pulls it up: a resistor, an LED, a module.",
      ],
    };
  return undefined;
}

function wireCheck(id: string, wire: Wire): Check {
  return {
    id,
    title: `pins ${wireName(wire)}, both directions`,
    run: async ({ session }) => {
      const finding = judgeWire(wire, await probes(session, wire[0]), await probes(session, wire[1]));
      return { figures: [], ...(finding ? { finding } : {}) };
    },
  };
}

const FULL = 65_535;
const END_SHARE_MAX = 0.02;
const NOISE_SHARE_MAX = 0.03;
const DUTY_SHARE_MAX = 0.03;
const DUTIES = [0.25, 0.5, 0.75];

async function analogShare(session: BoardSession, share: number): Promise<readonly [number, number]> {
  const [mean, spread] = twoFigures(await session.ask("analog", { duty: Math.round(share * FULL) }));
  return [mean / FULL, spread / FULL];
}
const percent = (share: number): string => `${(share * 100).toFixed(1)} %`;

const analog: Check = {
  id: "analog",
  title: "analog input GP27: range and noise",
  needs: "wire-analog",
  run: async ({ session }) => {
    const [low, lowNoise] = await analogShare(session, 0);
    const [high, highNoise] = await analogShare(session, 1);
    const noise = Math.max(lowNoise, highNoise);
    const isWrong = low > END_SHARE_MAX || high < 1 - END_SHARE_MAX || noise > NOISE_SHARE_MAX;
    const finding: Finding = {
      saw: `${percent(low)} when driven low, ${percent(high)} when driven high, readings ${percent(noise)} apart`,
      expected:
        `at most ${percent(END_SHARE_MAX)} when low, at least ${percent(1 - END_SHARE_MAX)} when high, ` +
        `readings at most ${percent(NOISE_SHARE_MAX)} apart`,
      causes: [
        "The input floats: GP27 (32) is not soldered well, or its wire is loose.",
        "ADC_VREF (35) or AGND (33) is connected to something: leave both free.",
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
};

const pwm: Check = {
  id: "pwm",
  title: "PWM of GP6, read by the analog input",
  needs: "analog",
  run: async ({ session }) => {
    const shares: number[] = [];
    for (const duty of DUTIES) shares.push((await analogShare(session, duty))[0]);
    const off = Math.max(...shares.map((share, index) => Math.abs(share - (DUTIES[index] as number))));
    const finding: Finding = {
      saw: `${shares.map(percent).join(", ")} of full scale`,
      expected: `${DUTIES.map(percent).join(", ")}, each within ${percent(DUTY_SHARE_MAX)}`,
      causes: [
        "Something else is connected to the wire, such as a capacitor or an LED.",
        "The output GP6 is weak, probably damaged by an earlier short circuit.",
      ],
    };
    return {
      figures: [{ name: "farthest off", value: off * 100, unit: "%" }],
      ...(off > DUTY_SHARE_MAX ? { finding } : {}),
    };
  },
};

export const PIN_CHECKS: readonly Check[] = [
  wireCheck("wire-first", WIRES.first),
  wireCheck("wire-second", WIRES.second),
  wireCheck("wire-analog", WIRES.analog),
  analog,
  pwm,
];
