/**
 * Plays one site under faults. The ledger knows only what the sensors did, what the devices and the
 * brokers received, and what the phone was sent.
 */

import type { Store } from "../../../host/cluster/records/store.ts";
import type { Automation, Step } from "../../../host/model/service/automations.ts";
import type { SimulatedNode } from "../../../host/simulation/tools/site/node.ts";
import { World } from "../../../host/simulation/tools/site/world.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import type { Command } from "../../../protocols/messages.generated.ts";
import { AutomatedSite, report } from "./site.ts";

/**
 * Berlin's clocks change 90 s after each of these starts. `never` is a local time that must not fire then.
 */
const SEASONS = [
  { wallMs: Date.UTC(2026, 2, 29, 0, 58, 30), at: "02:00", never: "01:00" },
  { wallMs: Date.UTC(2026, 9, 25, 0, 58, 30), at: "02:59", never: "02:00" },
] as const;
const FAULTS_SECONDS = 85;
const CALM_SECONDS = 60;
const WAIT_SECONDS = 20;
const STEPS = ["start", "on", "said", "off", "end"] as const;

export interface Outcome {
  readonly violations: readonly string[];
  readonly steps: number;
  readonly leftOut: number;
  readonly faults: readonly string[];
}

function stepsOf(name: string): Step[] {
  return [
    { device: "doser", command: name, args: { end: 0 } },
    { device: "pump", set: { [name]: true } },
    { publish: `out/${name}-said` },
    { waitSeconds: WAIT_SECONDS },
    { device: "pump", set: { [name]: false }, always: true },
    { device: "doser", command: name, args: { end: 1 } },
  ];
}

export async function playSite(seed: number, log?: (line: string) => void): Promise<Outcome> {
  const { wallMs, at, never } = SEASONS[seed % 2] as (typeof SEASONS)[number];
  const triggers: Record<string, Omit<Automation, "name" | "steps">> = {
    state: { device: "sensor", when: "wet" },
    pulse: { device: "sensor", when: "level == 1" },
    twice: { device: "sensor", when: "level > 0", forSeconds: 4 },
    event: { device: "sensor", event: "press" },
    timed: { at: [at] },
    never: { at: [never] },
  };
  const names = Object.keys(triggers);
  const automations = names.map((name) => ({
    name,
    ...triggers[name],
    steps: stepsOf(name),
    lateSeconds: seed % 3 === 0 ? 15 : 60,
  }));
  await using world = new World({
    seed,
    at: new Date(wallMs).toISOString(),
    heartbeats: "all",
    ...(log && { log }),
  });
  const site = new AutomatedSite({ automations }, seed % 5 === 0 ? 1 : 3, world);
  const { clock, random } = world;
  const faults = new Faults(site);
  const caused = new Map([["timed", 1]]);
  const seen = new Map<string, number>();
  const violations: string[] = [];
  const cause = (name: string): void => {
    world.note(`The trigger ${name} fires.`);
    caused.set(name, (caused.get(name) ?? 0) + 1);
  };
  const note = (step: string): { code: number } => {
    const count = (seen.get(step) ?? 0) + 1;
    world.note(`The step ${step} acts.`);
    seen.set(step, count);
    if (count > (caused.get(step.split("-")[0] ?? "") ?? 0)) violations.push(`${step} ran ${count} times`);
    // The worst moment is after the effect, and before it is recorded.
    faults.perhapsKill(site.ownerOf(random.chance(0.5) ? "bridge" : "doser"), 0.04);
    return { code: 0 };
  };
  const sensor = site.board("sensor", { metrics: [{ name: "level", unit: "" }] });
  const commands = names.map((name) => [
    name,
    ({ args }: Command) => note(`${name}-${args[0]?.value ? "end" : "start"}`),
  ]);
  const running = new Set<string>();
  const pump = site.board("pump", {}, () => {
    for (const name of names)
      if (pump.reported[name] === false && running.delete(name)) note(`${name}-off`);
      else if (pump.reported[name] === true && !running.has(name) && running.add(name)) note(`${name}-on`);
  });
  const doser = site.board("doser", { commands: Object.fromEntries(commands) });
  // A subscriber would miss messages while it reconnects, which is no fault of the automations.
  site.onPublished = (topic) => topic.startsWith("out/") && world.after(0, () => note(topic.slice(4)));
  let level = 0;
  sensor.reported = { wet: false };
  world.every(5000, () => {
    sensor.telemetry([level]);
    report(sensor);
  });
  await site.open();
  const within = (from: number, seconds: number, call: () => void) =>
    clock.alarm(1000 * (from + random.unit() * seconds), call);
  within(0, 60, () => {
    cause("state");
    sensor.reported = { wet: true };
    report(sensor);
  });
  within(0, 60, () => {
    cause("event");
    sensor.event("press");
  });
  for (const [from, value] of [
    [0, 1],
    [20, 0],
    [50, 2],
    [70, 0],
  ] as const)
    within(from, 10, () => {
      level = value;
      if (value === 1) cause("pulse");
      if (value > 0) cause("twice");
      sensor.telemetry([level]);
    });
  for (let count = 1 + random.below(4); count > 0; count -= 1)
    within(0, FAULTS_SECONDS - 10, () => faults.inject(doser));
  await faults.during(FAULTS_SECONDS);
  const isAlerted = (name: string): boolean =>
    site.notifications.some(
      ({ alert }) => alert.code === "AUTOMATION_FAILED" && alert.summary?.includes(`automation ${name}`),
    );
  const missing = (): string[] =>
    names.flatMap((name) =>
      STEPS.map((step) => `${name}-${step}`).filter(
        (step) => (seen.get(step) ?? 0) < (caused.get(name) ?? 0),
      ),
    );
  const silent = (): string[] => missing().filter((step) => !isAlerted(step.split("-")[0] ?? ""));
  await site.pass(CALM_SECONDS);
  for (let round = 0; round < 15 && silent().length + running.size > 0; round += 1) await site.pass(20);
  violations.push(
    ...silent().map((step) => `${step} was left out without an alert`),
    ...[...running].map((name) => `${name} left the pump on`),
  );
  for (const { code, last } of site.nodes.flatMap(({ running }) => running?.gateway.errors() ?? []))
    if (code === "INTERNAL") violations.push(String(last[0]?.message));
  return {
    violations,
    steps: [...seen.values()].reduce((a, b) => a + b, 0),
    leftOut: missing().length,
    faults: faults.injected,
  };
}

class Faults {
  readonly injected: string[] = [];
  readonly #site: AutomatedSite;
  #isOn = false;

  constructor(site: AutomatedSite) {
    this.#site = site;
    site.onStore = (store, node) => this.#disturb(store, node);
  }

  async during(seconds: number): Promise<void> {
    this.#isOn = true;
    await this.#site.pass(seconds);
    this.#isOn = false;
  }

  perhapsKill(node: SimulatedNode | undefined, chance: number): void {
    if (!this.#isOn || !node?.isRunning || !this.#site.random.chance(chance)) return;
    this.injected.push("kill");
    this.#site.cutPower(1 + this.#site.random.below(30), node);
  }

  inject(board: { warmReset(): void }): void {
    const site = this.#site;
    const { random, nodes, world } = site;
    const any = nodes[random.below(nodes.length)] as SimulatedNode;
    const at = (random.chance(0.6) && site.ownerOf("bridge")) || any;
    const kind = random.below(10);
    const forMs = 1000 * (3 + random.below(30));
    if (kind < 2) this.perhapsKill(at, 1);
    else if (kind < 5) {
      this.injected.push("partition");
      site.inject(nodes.length > 1 && random.chance(0.5) ? "partition" : "network outage", {
        at,
        for: forMs,
      });
    } else if (kind < 8) {
      // Either one clock is wrong for a while, or all clocks are set.
      const isForGood = kind === 7;
      const by = 1000 * ((isForGood ? [-40, -8, 30, 7200] : [-600, -20, 45, 3600])[random.below(4)] ?? 0);
      this.injected.push("clock step");
      site.inject("wrong clock", isForGood ? { by } : { by, at, for: forMs });
    } else if (kind === 8 && nodes.length > 1) {
      this.injected.push("second coordinator");
      world.note(`${any.name} takes itself for the coordinator for ${forMs} ms.`);
      site.deluded.add(any);
      world.after(forMs, () => site.deluded.delete(any));
    } else {
      this.injected.push("board reset");
      world.note("The board is reset.");
      board.warmReset();
    }
  }

  /** Loses some of the store's answers, and kills some nodes just after a write. */
  #disturb(store: Store, node: SimulatedNode): void {
    const { clock } = node.process;
    for (const method of ["get", "range", "swap"] as const) {
      const real = store[method];
      store[method] = async (...request: unknown[]) => {
        const answer = await Reflect.apply(real, store, request);
        if (answer === true) this.perhapsKill(node, 0.01);
        const isLost = this.#isOn && this.#site.random.chance(0.02);
        await new Promise<void>((resolve) => clock.alarm(isLost ? 2000 : 0, resolve));
        if (isLost) throw new TardigradeError("TIMED_OUT", "The answer was lost.");
        return answer;
      };
    }
  }
}
