/** Draws a tardigrade.yaml for the devices of a story. */
import type { SeededRandom } from "../../../host/simulation/machine/random.ts";
import { DOOR, METER, PLUGS, pick, RANGES, type Range, SITE } from "./cast.ts";

export interface Entry {
  readonly name: string;
  readonly device?: string;
  readonly when?: string;
  readonly [key: string]: unknown;
}

export interface Settings {
  readonly alerts: { readonly rules: readonly Entry[] };
  readonly computed: readonly Entry[];
  readonly automations: readonly Entry[];
  readonly interlocks?: readonly Entry[];
  readonly outputs?: readonly Entry[];
  readonly [key: string]: unknown;
}

interface Scope {
  readonly sensors: readonly string[];
  /** The length of the story. */
  readonly hours: number;
}

export function drawSettings(random: SeededRandom, scope: Scope): Settings {
  const some = (name: string, most: number, draw: () => object): Entry[] =>
    Array.from({ length: random.below(most + 1) }, (_, at) => ({ name: `${name}-${at + 1}`, ...draw() }));
  const held = (): object => {
    const [device, state] = pick(random, Object.entries(PLUGS));
    return { device, state, while: drawCondition(random, scope) };
  };
  return {
    site: SITE,
    timeZone: "UTC",
    plain: { families: ["zigbee2mqtt", "tasmota"] },
    alerts: { rules: some("rule", 5, () => drawRule(random, scope)) },
    computed: some("computed", 2, () => drawComputed(random, scope)),
    automations: some("automation", 2, () => drawAutomation(random, scope)),
    interlocks: some("interlock", 1, held),
    outputs: some("output", random.below(2), () => ({ ...held(), minOnSeconds: pick(random, [0, 300]) })),
  };
}

/** Picks a sensor that measures a number, and a limit within its range. */
function drawMetric(random: SeededRandom, { sensors }: Scope): Range & { device: string; limit: number } {
  const device = pick(random, [METER, ...sensors.filter((sensor) => sensor !== DOOR)]);
  const range = RANGES[device] as Range;
  return { ...range, device, limit: range.low + ((range.high - range.low) * (2 + random.below(7))) / 10 };
}

function drawWindow(random: SeededRandom, { hours }: Scope, value: string): string {
  const length = pick(random, ["15m", "1h", `${hours / 4}h`, `${hours / 2}h`]);
  return `${pick(random, ["movingMean", "movingMin", "movingMax"])}(${value}, "${length}")`;
}

function drawCondition(random: SeededRandom, scope: Scope): string {
  if (random.chance(0.4)) return `device("${DOOR}").occupancy`;
  const { device, name, limit } = drawMetric(random, scope);
  return `device("${device}").${name} ${pick(random, ["<", ">"])} ${limit}`;
}

function drawRule(random: SeededRandom, scope: Scope): object {
  const { device, name, limit } = drawMetric(random, scope);
  const threshold = { device, metric: name, [pick(random, ["above", "below"])]: limit };
  const moving = { device, when: `${drawWindow(random, scope, name)} ${pick(random, ["<", ">"])} ${limit}` };
  return {
    ...pick(random, [
      threshold,
      { ...threshold, unless: drawCondition(random, scope) },
      moving,
      moving,
      { device, metric: name, staleSeconds: pick(random, [600, 3600]) },
      { device: DOOR, state: "occupancy", equals: true },
      { when: `${drawCondition(random, scope)} && ${drawCondition(random, scope)}` },
    ]),
    forSeconds: pick(random, [0, 60, 1200]),
    severity: pick(random, ["warning", "critical"]),
  };
}

function drawComputed(random: SeededRandom, scope: Scope): object {
  const { device, name } = drawMetric(random, scope);
  return pick(random, [
    { device, formula: name, scale: 2, offset: -0.5 },
    { device, formula: `round(${drawWindow(random, scope, name)}, 1)` },
    { device: METER, formula: "power", scale: 0.001, integrateOver: "hours" },
  ]);
}

function drawAutomation(random: SeededRandom, scope: Scope): object {
  const [device, state] = pick(random, Object.entries(PLUGS));
  const set = (value: boolean): object => ({ device, set: { [state]: value } });
  const trigger = pick(random, [
    { when: drawCondition(random, scope), forSeconds: pick(random, [0, 120]) },
    { at: [`0${1 + random.below(3)}:${10 + random.below(50)}`] },
    { everyMinutes: 120, onlyIf: drawCondition(random, scope) },
  ]);
  const steps = pick(random, [
    [set(random.chance(0.5))],
    [set(true), { waitSeconds: pick(random, [60, 2400]) }, { ...set(false), always: true }],
    [{ publish: "siren/set", payload: "ON" }],
  ]);
  return { ...trigger, steps };
}
