/** The result of a measurement, its table, and its comparison with the budget. */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { PowerProfile } from "./power-profile.ts";
import type { StatedPower } from "./stated-power.ts";

/** The estimated energy and the traffic of a board. Its causes are sorted, with the dearest first. */
export interface Cost {
  /** The time that was measured. */
  readonly days: number;
  /** How long the battery would last. It is NaN if wiring.yaml has no `battery`. */
  readonly lifeDays: number;
  readonly mahPerDay: number;
  /** The bytes of MQTT in both directions, without TCP and TLS. */
  readonly bytesPerDay: number;
  /** The keys are causes such as "joining", "app waits at app.ts:12" and "part sonar". */
  readonly energy: Readonly<Record<string, { readonly secondsPerDay: number; readonly mahPerDay: number }>>;
  /** The keys are causes such as "connecting", "sent hello" and "received welcome". */
  readonly traffic: Readonly<Record<string, { readonly timesPerDay: number; readonly bytesPerDay: number }>>;
  /** Returns all of this as a text for people. */
  table(): string;
}

export type Budget = NonNullable<StatedPower["budget"]>;

export interface Charge {
  ms: number;
  /** The product of current and time. */
  maMs: number;
}

export interface Counted {
  readonly ms: number;
  readonly charges: ReadonlyMap<string, Charge>;
  readonly traffic: ReadonlyMap<string, { readonly count: number; readonly bytes: number }>;
  readonly profile: PowerProfile;
  /** The parts whose current is not known. */
  readonly uncounted: readonly string[];
}

const HOUR_MS = 3_600_000;
/** The table leaves out a cause with a smaller share of the energy. */
const SHARE_MIN = 0.0001;
const NUMBERS = new Intl.NumberFormat("en", {
  maximumSignificantDigits: 3,
  maximumFractionDigits: 0,
  roundingPriority: "morePrecision",
});

export function costOf(counted: Counted): Cost {
  const days = counted.ms / (24 * HOUR_MS);
  const energy = [...counted.charges]
    .map(
      ([cause, { ms, maMs }]) =>
        [cause, { secondsPerDay: ms / 1000 / days, mahPerDay: maMs / HOUR_MS / days }] as const,
    )
    .sort(([, a], [, b]) => b.mahPerDay - a.mahPerDay);
  const traffic = [...counted.traffic]
    .map(
      ([cause, { count, bytes }]) =>
        [cause, { timesPerDay: count / days, bytesPerDay: bytes / days }] as const,
    )
    .sort(([, a], [, b]) => b.bytesPerDay - a.bytesPerDay);
  const mahPerDay = energy.reduce((sum, [, one]) => sum + one.mahPerDay, 0);
  const cost: Cost = {
    days,
    lifeDays: (counted.profile.batteryMah ?? Number.NaN) / mahPerDay,
    mahPerDay,
    bytesPerDay: traffic.reduce((sum, [, one]) => sum + one.bytesPerDay, 0),
    energy: Object.fromEntries(energy),
    traffic: Object.fromEntries(traffic),
    table: () => tableOf(cost, counted),
  };
  return cost;
}

/** Throws OVER_BUDGET with the table of causes. */
export function checkBudget(
  cost: Cost,
  { lifeDays = 0, bytesPerDay = Number.POSITIVE_INFINITY }: Budget = {},
): void {
  const misses = [
    cost.lifeDays < lifeDays &&
      `The battery lasts ${text(Math.floor(cost.lifeDays))} days, but the budget in wiring.yaml is ${text(lifeDays)}.`,
    cost.bytesPerDay > bytesPerDay &&
      `The board needs ${text(Math.ceil(cost.bytesPerDay))} bytes a day, but the budget in wiring.yaml is ${text(bytesPerDay)}.`,
  ].filter(Boolean);
  if (misses.length > 0) throw new TardigradeError("OVER_BUDGET", [...misses, cost.table()].join("\n"));
}

function tableOf(cost: Cost, { profile, uncounted }: Counted): string {
  const { batteryMah, source } = profile;
  const life = batteryMah === undefined ? "" : `${text(cost.lifeDays)} days on ${text(batteryMah)} mAh, `;
  return [
    `Estimated from ${text(cost.days)} days: ${life}${text(cost.mahPerDay)} mAh and ${text(cost.bytesPerDay)} bytes a day`,
    ...aligned([
      ["energy a day", "seconds", "mAh", "share"],
      ...Object.entries(cost.energy)
        .filter(([, one]) => one.mahPerDay >= SHARE_MIN * cost.mahPerDay)
        .map(([cause, one]) => row(cause, one.secondsPerDay, one.mahPerDay, cost.mahPerDay)),
      ["MQTT a day", "times", "bytes", "share"],
      ...Object.entries(cost.traffic).map(([cause, one]) =>
        row(cause, one.timesPerDay, one.bytesPerDay, cost.bytesPerDay),
      ),
    ]),
    `These are estimates. The board's currents come from ${source}.`,
    ...(uncounted.length === 0
      ? []
      : [`These parts have no "ma" in wiring.yaml, and count as 0: ${uncounted.join(", ")}.`]),
  ].join("\n");
}

function row(cause: string, amount: number, part: number, whole: number): readonly string[] {
  return [`  ${cause}`, text(amount), text(part), `${Math.round((100 * part) / whole || 0)} %`];
}

function aligned(rows: readonly (readonly string[])[]): string[] {
  const width = (column: number): number => Math.max(...rows.map((cells) => cells[column]?.length ?? 0));
  return rows.map((cells) =>
    cells
      .map((cell, column) => (column === 0 ? cell.padEnd(width(0)) : cell.padStart(width(column))))
      .join("  "),
  );
}

function text(value: number): string {
  return NUMBERS.format(value);
}
