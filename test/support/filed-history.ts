/** A history whose right answers are plain lists, for the tests of its files. */
import { Maintenance, type MaintenanceOptions } from "../../host/gateway/services/upkeep/maintenance.ts";
import { systemClock } from "../../host/io/clock.ts";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { History, type Reading } from "../../host/store/history/history.ts";
import { isMigrated, migrationStep } from "../../host/store/history/migration.ts";
import { DAY_MS, HOUR_MS } from "../../host/store/history/streams.ts";
import type { StateReader, StateStore } from "../../host/store/state-store.ts";

export const START_MS = Date.UTC(2026, 0, 1);
export const KEEP_A_YEAR = { retentionMs: { raw: 365 * DAY_MS, minute: 365 * DAY_MS } };

/** The values are whole, so their sums are exact, and they hardly compress. */
export function readingsOf(device: string, days: number, everyMs: number, fromMs = START_MS): Reading[] {
  const random = seededRandom(everyMs + device.charCodeAt(0));
  return Array.from({ length: (days * DAY_MS) / everyMs }, (_, at) => ({
    device,
    metric: "t",
    timeMs: fromMs + at * everyMs,
    value: random.below(2 ** 30),
  }));
}

/** Delays each reading by up to a second, and adds a metric "s" with the same times, which a file stores first. */
export function inMessages(readings: readonly Reading[]): { readonly t: Reading[]; readonly all: Reading[] } {
  const random = seededRandom(readings.length);
  const t = readings.map((one) => ({ ...one, timeMs: one.timeMs + random.below(1000) }));
  return { t, all: [...t, ...t.map((one) => ({ ...one, metric: "s", value: one.value % 1000 }))] };
}

export async function storeReadings(state: StateStore, readings: readonly Reading[], clock = 0) {
  while (!isMigrated(state)) await state.transaction(migrationStep);
  await state.transaction((transaction) => void new History().appendAll(transaction, readings, clock));
  await state.flush();
}

export function answersOf(state: StateReader, device: string, fromMs = 0, toMs = 8e15) {
  const query = { device, metric: "t", fromMs, toMs, limit: 1e7 };
  return {
    raw: new History()
      .raw(state, query)
      .points.map(({ timeMs, value }) => `${timeMs} ${value}`)
      .join(),
    hours: new History()
      .rollup(state, { ...query, resolution: "hour" })
      .points.map(({ timeMs, count, sum }) => `${timeMs} ${count} ${sum}`)
      .join(),
  };
}

export function rightAnswers(readings: readonly Reading[]): ReturnType<typeof answersOf> {
  const sorted = readings.toSorted((a, b) => a.timeMs - b.timeMs);
  return {
    raw: sorted.map(({ timeMs, value }) => `${timeMs} ${value}`).join(),
    hours: [...Map.groupBy(sorted, ({ timeMs }) => timeMs - (timeMs % HOUR_MS))]
      .map(([timeMs, some]) => `${timeMs} ${some.length} ${some.reduce((sum, { value }) => sum + value, 0)}`)
      .join(),
  };
}

/** Does the background work of a gateway that starts on that day. Its clock stands, so no work is put off. */
export async function maintain(
  day: number,
  options: Pick<MaintenanceOptions, "state"> & Partial<MaintenanceOptions>,
  { againAfterMs }: { readonly againAfterMs?: number } = {},
) {
  let nowMs = 0;
  const maintenance = new Maintenance({
    history: new History(KEEP_A_YEAR),
    clock: {
      ...systemClock(),
      alarm: (ms, ring) => {
        if (ms === 0) setImmediate(ring);
        return () => undefined;
      },
      monotonicMs: () => nowMs,
      wallMs: () => START_MS + day * DAY_MS,
    },
    log: { start: 0, end: 0, startOfNewest: () => 0 } as never,
    logBytesMax: 1,
    applied: () => -1,
    saveThrough: async () => undefined,
    firstClock: () => 0,
    clockIsKnown: () => true,
    onError: (error) => {
      throw error;
    },
    ...options,
  });
  try {
    await maintenance.run();
    nowMs += againAfterMs ?? 0;
    if (againAfterMs !== undefined) await maintenance.run();
  } finally {
    await maintenance.close();
  }
  await options.state.flush();
}
