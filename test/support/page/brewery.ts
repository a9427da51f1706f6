/**
 * A brewery for the page to show. The tanks fv-1 to fv-6 are called FV 1 to FV 6, and have the tag `tank`.
 * The place of each of spindle-1 to spindle-6, which have the tag `hydrometer`, is its tank. There is also a
 * `chiller`. All report once a minute, and have four days of history.
 */
import type { Card } from "../../../host/model/dashboards/schemas.ts";
import { History, RETENTION_MS } from "../../../host/store/history/history.ts";
import type { Value } from "../../../protocols/messages.generated.ts";
import type { DeviceModelOptions } from "../gateway/device-model.ts";
import type { GatewayWorld } from "../gateway/gateway-world.ts";
import { type ServedOptions, serveWorld } from "./served-world.ts";

const DAY_MS = 86_400_000;
const REPORT_MS = 60_000;
const HISTORY = { points: 4 * 96, stepMs: 900_000 };
/** Each batch's name, its age in days, and the temperature at which it ferments. */
const BATCHES = [
  ["B101 Pale", 11, 18],
  ["B102 Stout", 4, 19],
  ["B103 Helles", 6, 11],
  ["B104 IPA", 7.5, 18],
  ["B105 Saison", 4.5, 24],
  ["B106 Porter", 8.5, 17],
] as const;

interface State {
  value: Value;
  readonly label: string;
  readonly isSettable?: boolean;
  readonly unit?: string;
  readonly range?: readonly [min: number, max: number, step: number];
  readonly choices?: string;
}

interface Plan {
  readonly id: string;
  readonly notes: { readonly label: string; readonly place: string; readonly tags: string[] };
  /** Each metric's unit, and its value so many days from now. */
  readonly metrics: Record<string, readonly [unit: string, at: (days: number) => number]>;
  readonly states?: Record<string, State>;
}

export const TANK_CARD: Card = {
  tag: "tank",
  hours: 96,
  items: [
    { kind: "value", name: "temperature" },
    { kind: "value", name: "target" },
    { kind: "value", name: "gravity", inside: "hydrometer" },
    { kind: "value", name: "batch" },
    { kind: "control", name: "mode" },
    { kind: "command", name: "start" },
    { kind: "chart", name: "temperature" },
    { kind: "chart", name: "target" },
    { kind: "chart", name: "gravity", inside: "hydrometer" },
  ],
};

export type Brewery = Awaited<ReturnType<typeof brewery>>;

export function brewery(options?: ServedOptions) {
  return serveWorld(async (world) => {
    for (const plan of [...BATCHES.flatMap(tankAndHydrometer), chiller()]) await addDevice(world, plan);
  }, options);
}

function tankAndHydrometer([batch, age, celsius]: (typeof BATCHES)[number], at: number): Plan[] {
  const label = `FV ${at + 1}`;
  const ramp = (days: number, from: number): number => Math.min(1, Math.max(0, (age + days - from) / 2));
  const target = (days: number): number => celsius + 3 * ramp(days, 5) - (celsius + 1) * ramp(days, 10);
  const gravity = (days: number): number => 1.009 + (0.04 + at / 250) / (1 + Math.exp(age + days - 3.5));
  return [
    {
      id: `fv-${at + 1}`,
      notes: { label, place: "Cellar", tags: ["tank"] },
      metrics: {
        temperature: ["Cel", (days) => rounded(target(days) + 0.1 + 0.2 * Math.sin(days * 17 + at), 2)],
        target: ["Cel", (days) => rounded(target(days), 1)],
      },
      states: {
        mode: { value: "profile", label: "Mode", isSettable: true, choices: "off, hold, profile" },
        hold: { value: 18, label: "Hold at", isSettable: true, unit: "Cel", range: [-2, 40, 0.5] },
        batch: { value: batch, label: "Batch" },
        cooling: { value: at % 2 === 0, label: "Glycol valve" },
      },
    },
    {
      id: `spindle-${at + 1}`,
      notes: { label: `Spindle ${at + 1}`, place: label, tags: ["hydrometer"] },
      metrics: {
        gravity: ["", (days) => rounded(gravity(days), 4)],
        battery: ["V", (days) => rounded(4.1 - (age + days) / 50, 2)],
      },
    },
  ];
}

function chiller(): Plan {
  return {
    id: "chiller",
    notes: { label: "Chiller", place: "Cellar", tags: ["plant"] },
    metrics: { glycol: ["Cel", (days) => rounded(-3.8 + 0.6 * Math.sin(days * 40), 1)] },
    states: { pump: { value: true, label: "Pump", isSettable: true } },
  };
}

async function addDevice(world: GatewayWorld, { id, notes, metrics, states = {} }: Plan): Promise<void> {
  const { clock, gateway } = world;
  const startMs = clock.wallMs();
  const readingsAt = (timeMs: number) =>
    Object.entries(metrics).map(([metric, [, at]]) => ({
      device: id,
      metric,
      timeMs,
      value: at((timeMs - startMs) / DAY_MS),
    }));
  const report = (changes: readonly { key: string; value: Value }[]): void => {
    for (const { key, value } of changes) if (states[key]) states[key].value = value;
    const entries = Object.entries(states).map(([key, { value }]) => ({ key, value }));
    const descriptions = Uint8Array.from(Object.values(states).flatMap(describe));
    board.raw({
      kind: "shadow",
      role: 1,
      version: board.desired?.version ?? 0,
      entries,
      descriptions,
      ...board.stamped(),
    });
  };
  const commands: DeviceModelOptions["commands"] = {
    start: ({ args }) => {
      report([
        { key: "batch", value: args[0]?.value ?? "" },
        { key: "mode", value: "profile" },
      ]);
      board.event("batch-started");
      return { code: 0 };
    },
  };
  const board = await world.device(id, {
    app: notes.tags.join(),
    metrics: Object.entries(metrics).map(([name, [unit]]) => ({ name, unit })),
    ...(states.batch && {
      commands,
      arguments: [{ command: 0, name: "name", low: 0, high: 21 }],
      textArguments: 1,
    }),
  });
  board.onDesired = ({ entries }) => report(entries);
  board.connect();
  await clock.advance(100);
  const past = Array.from({ length: HISTORY.points }, (_, at) =>
    readingsAt(startMs - (at + 1) * HISTORY.stepMs),
  );
  const history = new History({ retentionMs: RETENTION_MS });
  await world.state.transaction((transaction) => history.appendAll(transaction, past.flat(), 0));
  const measure = (): void => {
    board.telemetry(
      readingsAt(clock.wallMs()).map(({ value }) => value),
      { areMetrics: true },
    );
    clock.alarm(REPORT_MS, measure);
  };
  measure();
  report([]);
  await world.settle(gateway.note(id, notes));
}

/** Writes a state's items in the layout of protocols/state-descriptions.ts. */
function describe({ label, isSettable, unit = "", range, choices = "" }: State, at: number): number[] {
  const item = (kind: number, bytes: Uint8Array): number[] => [at * 16 + kind, bytes.length, ...bytes];
  return [
    item(isSettable ? 1 : 0, new Uint8Array()),
    item(3, Buffer.from(label)),
    item(4, Buffer.from(unit)),
    item(5, new Uint8Array(Float32Array.from(range ?? []).buffer)),
    item(6, Buffer.from(choices)),
  ].flat();
}

const rounded = (value: number, decimals: number): number => Number(value.toFixed(decimals));
