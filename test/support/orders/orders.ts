/** The events that can happen to the smallest site, and every order in which they can happen. */
import type { SeededRandom } from "../../../host/simulation/machine/random.ts";

export const FAMILIES = ["board", "tasmota", "zigbee", "zigbee-ha", "discovered"] as const;
export const BROKERS = ["embedded", "external"] as const;
/** What can be down, in the order in which it returns at the end of a story. A sensor that dies leaves its last will. */
export const PROGRAMS = ["gateway", "broker", "bridge", "sensor"] as const;
const CELLAR_EVENTS = ["wet", "dry", "press", "load-restart", "sensor-restart", "late"] as const;
const PLANT_EVENTS = ["cold", "warm", "impossible", "new-probe", "busy", "crash-in-wait"] as const;
const SITE_EVENTS = ["full-disk", "restore", "settings"] as const;

export type Family = (typeof FAMILIES)[number];
export type Program = (typeof PROGRAMS)[number];
export type Event =
  | (typeof CELLAR_EVENTS | typeof PLANT_EVENTS | typeof SITE_EVENTS)[number]
  | `${Program}-${"stop" | "crash" | "return"}`;

export interface Story {
  /** The family "plc" plays in the plant room, and the others play in the cellar. */
  readonly family: Family | "plc";
  readonly broker: (typeof BROKERS)[number];
  readonly nodes: 1 | 3;
  readonly steps: readonly Step[];
}

export interface Step {
  readonly event: Event;
  /** The time until the next event. */
  readonly seconds: number;
}

export type Setting = Omit<Story, "steps">;

/** In this time a device reconnects and a critical alert is sent, but a bridge has not yet repeated its cache. */
export const STEP_SECONDS = 20;
const DRAWN_SECONDS = [2, 7, 20, 20, 45, 100, 330];
const PROGRAM_EVENTS: readonly Event[] = PROGRAMS.flatMap(
  (program) => [`${program}-stop`, `${program}-crash`, `${program}-return`] as const,
);

export const SETTINGS: readonly Setting[] = ([...FAMILIES, "plc"] as const).flatMap((family) =>
  BROKERS.map((broker) => ({ family, broker, nodes: 1 as const })),
);

/** Returns the programs that are down after these events. */
export function downAfter(events: readonly Event[]): Program[] {
  const same: Partial<Record<Event, Event>> = { restore: "gateway-return", "crash-in-wait": "gateway-crash" };
  const plain = events.map((event) => same[event] ?? event);
  return PROGRAMS.filter((program) =>
    /-(stop|crash)$/.test(plain.findLast((event) => programOf(event) === program) ?? ""),
  );
}

function programOf(event: Event): Program | undefined {
  return PROGRAM_EVENTS.includes(event) ? (event.split("-")[0] as Program) : undefined;
}

/** Returns the events that can follow. README.md gives the reason for each that cannot. */
export function possibleAfter({ family, broker, nodes }: Setting, before: readonly Event[]): Event[] {
  const down = downAfter(before);
  const isAfter = (one: Event, other: Event): boolean => before.lastIndexOf(one) > before.lastIndexOf(other);
  const has = {
    gateway: true,
    broker: broker === "external",
    bridge: family.startsWith("zigbee") || family === "discovered",
    sensor: !family.startsWith("zigbee"),
  };
  const events = [...(family === "plc" ? PLANT_EVENTS : CELLAR_EVENTS), ...SITE_EVENTS, ...PROGRAM_EVENTS];
  return events.filter((event) => {
    const program = programOf(event);
    if (event === "sensor-stop") return false;
    if (program !== undefined) return has[program] && down.includes(program) === event.endsWith("-return");
    if (event === "wet" || event === "dry") return isAfter("wet", "dry") === (event === "dry");
    if (event === "cold" || event === "warm") return isAfter("cold", "warm") === (event === "warm");
    if (event === "full-disk" || event === "settings") return !isAfter("full-disk", "restore");
    if (event === "sensor-restart" || event === "late") return !down.includes("sensor");
    if (event === "impossible" || event === "new-probe") return !before.includes(event);
    if (event === "crash-in-wait") return !down.includes("gateway") && !down.includes("broker");
    return event !== "restore" || nodes === 1;
  });
}

/** Lists every story of up to `length` events after the events `first`, the shortest first. */
export function enumerate(setting: Setting, length: number, first: readonly Event[] = []): Story[] {
  let longest = [first];
  const orders = [first];
  for (let count = 0; count < length; count += 1) {
    longest = longest.flatMap((order) => possibleAfter(setting, order).map((event) => [...order, event]));
    orders.push(...longest);
  }
  return orders
    .filter((order) => order.at(-1) !== `${downAfter(order.slice(0, -1))[0]}-return`)
    .map((order) => ({ ...setting, steps: order.map((event) => ({ event, seconds: STEP_SECONDS })) }));
}

/** Draws four to eight events, and the times between them. */
export function drawStory(random: SeededRandom, nodes: Story["nodes"]): Story {
  const pick = <T>(choices: readonly T[]): T => choices[random.below(choices.length)] as T;
  const setting = { ...pick(SETTINGS), nodes };
  const events: Event[] = [];
  for (let left = 4 + random.below(5); left > 0; left -= 1) {
    const possible = possibleAfter(setting, events);
    // Little goes wrong unless the floor changes and the programs come back.
    events.push(
      pick([...possible, ...possible.filter((event) => /^(wet|dry|cold|warm|press)$|-return$/.test(event))]),
    );
  }
  return { ...setting, steps: events.map((event) => ({ event, seconds: pick(DRAWN_SECONDS) })) };
}

/** Writes a story as the command takes it, such as "zigbee external wet bridge-crash:45". */
export function textOf({ family, broker, nodes, steps }: Story): string {
  const events = steps.map(({ event, seconds }) =>
    seconds === STEP_SECONDS ? event : `${event}:${seconds}`,
  );
  return [family, broker, ...(nodes === 3 ? ["three-nodes"] : []), ...events].join(" ");
}

export function storyOf(text: string): Story {
  const [family, broker, ...words] = text.trim().split(/\s+/);
  const found = SETTINGS.find((one) => one.family === family && one.broker === broker);
  if (found === undefined)
    throw new Error(
      `A story begins with one of ${FAMILIES.join(", ")}, plc, and one of ${BROKERS.join(", ")}.`,
    );
  const setting: Setting = { ...found, nodes: words[0] === "three-nodes" ? 3 : 1 };
  const steps: Step[] = [];
  for (const word of words.slice(setting.nodes === 3 ? 1 : 0)) {
    const [name, seconds = STEP_SECONDS] = word.split(":");
    const possible = possibleAfter(
      setting,
      steps.map(({ event }) => event),
    );
    const event = possible.find((one) => one === name);
    if (event === undefined || !(Number(seconds) >= 2))
      throw new Error(`"${word}" cannot come here. These can, for 2 s or more: ${possible.join(", ")}.`);
    steps.push({ event, seconds: Number(seconds) });
  }
  return { ...setting, steps };
}
