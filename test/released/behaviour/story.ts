/**
 * Draws a small site and what happens to it. A story is plain data that is complete before any gateway runs, so
 * both versions meet the same readings, outages and people, whatever they do themselves.
 */
import { type SeededRandom, seededRandom } from "../../../host/simulation/machine/random.ts";
import { BOARD, DOOR, HOUR, METER, MINUTE, PLUGS, pick, RANGES, THERMOMETER } from "./cast.ts";
import type { ImportedFile } from "./imports.ts";
import { drawSettings, type Entry, type Settings } from "./settings.ts";

export type Happening =
  /** The value was measured `lateMs` before it arrives. */
  | { readonly kind: "measure"; readonly device: string; readonly value: number; readonly lateMs?: number }
  /** The device gets a tag, and a fleet server sends rules for that tag. */
  | { readonly kind: "fleet rules"; readonly device: string; readonly rules: readonly Entry[] }
  /**
   * The device loses its power, or sleeps. The device "gateway" takes its broker with it. With `keepsPower`, only the
   * gateway's process ends, so its machine has the same boot id afterwards.
   */
  | { readonly kind: "off"; readonly device: string; readonly keepsPower?: boolean }
  | { readonly kind: "on" | "press"; readonly device: string }
  | {
      readonly kind: "desire";
      readonly device: string;
      readonly values: Readonly<Record<string, boolean | number>>;
    };

export type Step = Happening & { readonly atMs: number };

export interface Story {
  readonly seed: number;
  readonly lengthMs: number;
  readonly settings: Settings;
  readonly devices: readonly string[];
  /** These plugs have their last state again after a power cut. The others are then off. */
  readonly restoring: readonly string[];
  readonly steps: readonly Step[];
  /** A story with files has nothing else, and needs no gateway. */
  readonly imports?: readonly ImportedFile[];
}

export const GATEWAY = "gateway";
/** Nothing is disturbed for this long after the start and before the end. */
const CALM_MS = 30 * MINUTE;

export function drawStory(seed: number): Story {
  const random = seededRandom(seed);
  const hours = pick(random, [4, 4, 8, 8, 8, 8, 16, 16, 16, 48]);
  const lengthMs = hours * HOUR;
  const sensors = [THERMOMETER, DOOR, METER, ...(random.chance(0.3) ? [BOARD] : [])];
  const devices = [...sensors, ...Object.keys(PLUGS)];
  const outages = [
    ...drawPowerCuts(random.fork("power"), devices, lengthMs),
    ...drawNights(random.fork("nights"), lengthMs),
  ];
  const steps = [
    ...outages,
    ...sensors.flatMap((device) => drawReadings(random.fork(device), device, lengthMs)),
    ...drawPeople(random.fork("people"), devices, lengthMs),
  ];
  return {
    seed,
    lengthMs,
    settings: drawSettings(random.fork("settings"), { sensors, hours }),
    devices,
    restoring: Object.keys(PLUGS).filter(() => random.chance(0.3)),
    steps: steps.filter(({ atMs }) => atMs < lengthMs).sort((a, b) => a.atMs - b.atMs),
  };
}

function drawTime(random: SeededRandom, lengthMs: number): number {
  return CALM_MS + random.below(lengthMs - 3 * CALM_MS);
}

/** A value stays near a level for a while, and then jumps to another. */
function drawReadings(random: SeededRandom, device: string, lengthMs: number): readonly Step[] {
  const { low, high, everySeconds } = RANGES[device] as (typeof RANGES)[string];
  const everyMs = pick(random, everySeconds) * 1000;
  const steps: Step[] = [];
  let level = 0;
  let levelUntilMs = 0;
  for (let atMs = 10_000 + random.below(10_000); atMs < lengthMs - MINUTE; atMs += everyMs) {
    if (atMs >= levelUntilMs) {
      level = random.unit();
      levelUntilMs = atMs + (0.02 + random.unit() * 0.2) * lengthMs;
    }
    const share = Math.min(1, level + random.unit() * 0.03);
    steps.push({ atMs, kind: "measure", device, value: Math.round(low + share * (high - low)) });
  }
  return steps;
}

/** A cut takes the whole building, the gateway or one device. */
function drawPowerCuts(random: SeededRandom, devices: readonly string[], lengthMs: number): readonly Step[] {
  return Array.from({ length: random.below(4) }).flatMap(() => {
    const atMs = drawTime(random, lengthMs);
    const untilMs = atMs + pick(random, [20_000, 3 * MINUTE, 25 * MINUTE]);
    const building = [GATEWAY, ...devices.filter((device) => device !== THERMOMETER && device !== DOOR)];
    const hit = pick(random, [building, [GATEWAY], [pick(random, devices)]]);
    return hit.flatMap((device) => outage(device, atMs, untilMs));
  });
}

/** The meter may sleep for a part of each cycle, as a solar inverter does at night. */
function drawNights(random: SeededRandom, lengthMs: number): readonly Step[] {
  if (random.chance(0.5)) return [];
  const cycleMs = lengthMs / pick(random, [2, 4]);
  const awakeMs = cycleMs * pick(random, [0.2, 0.33, 0.7]);
  return Array.from({ length: lengthMs / cycleMs }, (_, at) => at * cycleMs).flatMap((fromMs) =>
    outage(METER, fromMs + awakeMs, fromMs + cycleMs),
  );
}

function outage(device: string, fromMs: number, untilMs: number): readonly Step[] {
  return [
    { atMs: fromMs, kind: "off", device },
    { atMs: untilMs, kind: "on", device },
  ];
}

function drawPeople(random: SeededRandom, devices: readonly string[], lengthMs: number): readonly Step[] {
  return Array.from({ length: 1 + random.below(6) }, (): Step => {
    const atMs = drawTime(random, lengthMs);
    if (devices.includes(BOARD) && random.chance(0.3))
      return { atMs, kind: "desire", device: BOARD, values: { limit: random.below(100) } };
    const [device, state] = pick(random, Object.entries(PLUGS));
    if (random.chance(0.15)) return { atMs, kind: "press", device };
    return { atMs, kind: "desire", device, values: { [state]: random.chance(0.7) } };
  });
}
