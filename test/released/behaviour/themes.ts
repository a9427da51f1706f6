/**
 * Short stories about one subject each. They have what a site's story lacks: a sensor that states its times, a plug
 * that tells its uptime, a fleet server, and files to import.
 */
import { shortFormOf } from "../../../host/model/metric-names.ts";
import { type SeededRandom, seededRandom } from "../../../host/simulation/machine/random.ts";
import { CISTERN, COOLER, COOLER_FIELDS, HOUR, IRON, MINUTE, pick, SITE } from "./cast.ts";
import { drawImports } from "./imports.ts";
import type { Settings } from "./settings.ts";
import { GATEWAY, type Step, type Story } from "./story.ts";

export const THEMES = ["late", "gap", "fleet", "import"] as const;
export type Theme = (typeof THEMES)[number];

const PUMP = "zigbee2mqtt-freezer";
const NO_RULES: Settings = {
  site: SITE,
  timeZone: "UTC",
  alerts: { rules: [] },
  computed: [],
  automations: [],
};

type Parts = Partial<Omit<Story, "seed">>;

export function drawTheme(theme: Theme, seed: number): Story {
  const draw = { late: drawLate, gap: drawGap, fleet: drawFleet, import: drawFiles }[theme];
  const story = {
    seed,
    lengthMs: HOUR,
    settings: NO_RULES,
    devices: [],
    restoring: [],
    steps: [],
    ...draw(seededRandom(seed).fork(theme)),
  };
  return { ...story, steps: story.steps.toSorted((a, b) => a.atMs - b.atMs) };
}

/** Returns a reading for each minute. Their level changes every ten minutes, and is low at first. */
function drawLevels(random: SeededRandom, device: string): readonly (Step & { kind: "measure" })[] {
  const startMs = 10_000 + random.below(10_000);
  return Array.from({ length: 59 }, (_, at) => ({
    atMs: startMs + at * MINUTE,
    kind: "measure",
    device,
    value: (Math.floor(at / 10) % 2 === 0 ? 20 : 70) + random.below(20),
  }));
}

/** A retry delivers some readings after newer ones. */
function drawLate(random: SeededRandom): Parts {
  const full = `device("${CISTERN}").percent > 50`;
  const held = [{ name: "interlock-1", device: PUMP, state: "state", while: full }];
  const readings = drawLevels(random, CISTERN);
  const late = readings.flatMap((reading, at): Step[] => {
    const before = readings[at - 1];
    if (before === undefined || (at % 10 !== 0 && !random.chance(0.1))) return [];
    const lateMs = pick(random, [20_000, 45_000, 45_000, 5 * MINUTE]);
    return [{ ...before, atMs: reading.atMs + 1000 + random.below(10_000), lateMs }];
  });
  const siren = {
    name: "automation-1",
    when: `!(${full})`,
    steps: [{ publish: "siren/set", payload: "ON" }],
  };
  const fields = [
    { path: "percent", metric: "percent" },
    { path: "at", time: true },
  ];
  return {
    devices: [CISTERN, PUMP],
    settings: {
      ...NO_RULES,
      plain: { families: ["zigbee2mqtt"], rules: [{ family: "level", topic: "level/{device}", fields }] },
      alerts: { rules: [{ name: "rule-1", device: CISTERN, metric: "percent", above: 50, forSeconds: 0 }] },
      automations: random.chance(0.5) ? [siren] : [],
      ...(random.chance(0.7) ? { interlocks: held } : { outputs: [{ ...held[0], name: "output-1" }] }),
    },
    steps: [
      ...readings,
      ...late.filter(({ atMs }) => atMs > 6 * MINUTE),
      { atMs: 3 * MINUTE, kind: "desire", device: PUMP, values: { state: true } },
    ],
  };
}

/** While the gateway is off, somebody switches a plug off at its button, or the plug restarts. */
function drawGap(random: SeededRandom): Parts {
  const offMs = 15 * MINUTE + random.below(20 * MINUTE);
  const happenings = random.chance(0.7) ? (["press"] as const) : (["off", "on"] as const);
  return {
    devices: [IRON],
    settings: { ...NO_RULES, plain: { families: ["tasmota"] } },
    steps: [
      { atMs: 3 * MINUTE, kind: "desire", device: IRON, values: { power: true } },
      { atMs: offMs, kind: "off", device: GATEWAY, keepsPower: true },
      ...happenings.map((kind, at) => ({ atMs: offMs + 5000 * (at + 1), kind, device: IRON })),
      { atMs: offMs + pick(random, [20_000, 3 * MINUTE]), kind: "on", device: GATEWAY },
    ],
  };
}

/** A new site hears a device, and then gets the rules that head office has written with the names of 0.5.0. */
function drawFleet(random: SeededRandom): Parts {
  const rules = COOLER_FIELDS.map((field, at) => ({
    name: `rule-${at + 1}`,
    metric: shortFormOf(`refrigeration-main-${field.replaceAll("_", "-")}`),
    [pick(random, ["above", "below"])]: 50,
    forSeconds: pick(random, [0, 120]),
    severity: pick(random, ["warning", "critical"]),
  }));
  return {
    devices: [COOLER],
    settings: { ...NO_RULES, plain: { families: ["influx"] } },
    steps: [
      ...drawLevels(random, COOLER),
      { atMs: 2 * MINUTE + random.below(5 * MINUTE), kind: "fleet rules", device: COOLER, rules },
    ],
  };
}

function drawFiles(random: SeededRandom): Parts {
  return { imports: drawImports(random) };
}
