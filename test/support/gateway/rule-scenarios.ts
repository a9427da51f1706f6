/** Seeded rules and series for one device, and a gateway or a site on which they are played. */
import { onTestFinished } from "vitest";
import type { Gateway } from "../../../host/gateway/assembly/gateway.ts";
import type { ProxyPort } from "../../../host/gateway/devices/links/proxy-port.ts";
import type { Notification, Rule } from "../../../host/model/alerts/settings.ts";
import type { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { type SeededRandom, seededRandom } from "../../../host/simulation/machine/random.ts";
import type { SimulatedNode } from "../../../host/simulation/tools/site/node.ts";
import { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import { World } from "../../../host/simulation/tools/site/world.ts";
import { alertRig, MINUTE, pager } from "./alert-rig.ts";
import { ModelledDevices } from "./modelled-devices.ts";

export const STEP_MS = 30_000;
/** The first step is this long after the simulation's start, and between two looks of the watches. */
const START_MS = 63_000;
const DEVICE = "chest";

export interface Scenario {
  readonly rules: readonly Rule[];
  /** A step without a level has no reading. */
  readonly steps: readonly {
    readonly level?: number;
    readonly isOpen: boolean;
    readonly isJammed: boolean;
  }[];
}

export type Trouble = "restart" | "edit" | "update" | "late";

export interface Stage {
  readonly clock: SimulatedClock;
  readonly settings: { rules: readonly Rule[] };
  readonly sent: readonly Notification[];
  gateway(): Gateway;
  devices(): ModelledDevices;
  /** Kills the gateway that serves the device. */
  crash(): Promise<void>;
}

export function scenarioOf(seed: number, length: number): Scenario {
  const random = seededRandom(seed);
  // No duration is a multiple of the step, because a state's time is only exact to some milliseconds.
  const seconds = (most: number): number => 15 + 30 * random.below(most);
  const metric = "level";
  const rules: Rule[] = [
    { name: "high", metric, above: 4 + random.below(4), forSeconds: seconds(8) },
    { name: "long", metric, above: 3, forSeconds: 300 + seconds(30) },
    { name: "band", metric, above: 9, below: -2, forSeconds: 0 },
    { name: "steep", metric, risesPerMinute: 3, fallsPerMinute: 6, forSeconds: seconds(2) },
    { name: "often", metric, above: 6, objective: 99.5 },
    { name: "ajar", state: "door", equals: "open", forSeconds: seconds(8) },
    {
      name: "jams",
      event: "jam",
      count: 2 + random.below(2),
      withinSeconds: 90 + seconds(8),
      holdSeconds: 75,
    },
  ];
  let [base, isOpen, heldFor] = [0, false, 0];
  const steps = Array.from({ length }, () => {
    if (random.chance(0.1)) base = [0, 0, -3, 5, 8, 12][random.below(6)] ?? 0;
    if (++heldFor > 2 && random.chance(0.15)) [isOpen, heldFor] = [!isOpen, 0];
    return {
      ...(random.chance(0.9) && { level: base + random.below(3) }),
      isOpen,
      isJammed: random.chance(0.15),
    };
  });
  return { rules, steps: [...steps, ...Array(16).fill({ level: 0, isOpen: false, isJammed: false })] };
}

export async function gatewayStage(rules: readonly Rule[]): Promise<Stage> {
  const [settings, devices] = [{ rules }, new ModelledDevices()];
  const { world, phone, powerCut } = await alertRig(settings, { sources: [devices] });
  const gateway = (): Gateway => world.gateway;
  return { clock: world.clock, settings, sent: phone.got, gateway, devices: () => devices, crash: powerCut };
}

export async function siteStage(rules: readonly Rule[]): Promise<Stage> {
  const phone = pager("phone");
  const settings = { rules, receivers: [phone] };
  const sources = new Map<SimulatedNode, ModelledDevices>();
  const world = new World({ seed: 1 });
  onTestFinished(() => world.close());
  const site = await new SimulatedSite(world, {
    nodes: 3,
    adjust: (options, node) => {
      const source = new ModelledDevices();
      sources.set(node, source);
      return { ...options, sources: [source], alerts: { ...options.alerts, settings: () => settings } };
    },
  }).open();
  const owner = (): SimulatedNode => site.ownerOf(DEVICE) ?? site.node;
  return {
    clock: world.clock,
    settings,
    sent: phone.got,
    gateway: () => owner().gateway,
    devices: () => sources.get(owner()) as ModelledDevices,
    crash: async () => {
      if (site.nodes.every(({ isRunning }) => isRunning))
        site.inject("power cut", { at: owner(), for: "3m" });
    },
  };
}

/** Plays a scenario, and returns the time of its first step. */
export async function play(
  stage: Stage,
  { rules, steps }: Scenario,
  troubles: readonly Trouble[],
  random: SeededRandom,
): Promise<number> {
  const { clock } = stage;
  const startMs = clock.wallMs() - Math.floor(clock.monotonicMs()) + START_MS;
  const kept: ((port: ProxyPort) => void)[] = [];
  let [version, outageSteps] = [1, 0];
  for (const [at, { level, isOpen, isJammed }] of steps.entries()) {
    const timeMs = startMs + at * STEP_MS;
    await clock.advance(timeMs - clock.wallMs());
    const isEnding = at >= steps.length - 8;
    const has = (trouble: Trouble, chance = 0.06): boolean =>
      troubles.includes(trouble) && !isEnding && random.chance(chance);
    if (has("update")) version += 1;
    const model = {
      version: `${version}`,
      metrics: [{ name: "level", unit: "" }],
      events: [{ name: "jam" }],
    };
    const port = stage.devices().port(DEVICE, model);
    port.report({ door: isOpen });
    kept.push((to) => {
      if (level !== undefined) to.reading("level", level, timeMs, true);
      if (isJammed) to.event("jam", undefined, timeMs, true);
    });
    if (--outageSteps < 0 && has("late")) outageSteps = random.below(60);
    // A board with a backlog in its flash sends its current reading first.
    if (outageSteps === 0 && random.chance(0.5)) kept.pop()?.(port);
    if (outageSteps <= 0 || isEnding)
      for (const send of kept.splice(0)) {
        port.reserve();
        send(port);
        port.stored().catch(() => undefined);
      }
    await clock.advance(2000 + random.below(10_000));
    if (has("restart", outageSteps === 0 ? 0.5 : 0.06)) await stage.crash();
    else if (has("edit"))
      stage.settings.rules = [{ name: "other", metric: "level", above: 100 + at }, ...rules];
    else if (has("edit", 0.03)) void stage.gateway().note(DEVICE, { place: `aisle ${at}` });
  }
  await clock.advance(MINUTE);
  return startMs;
}
