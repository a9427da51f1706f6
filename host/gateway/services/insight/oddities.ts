/** Devices whose readings, taken together, are unlike what their group has had. */
import { FEATURES_MAX, type Point } from "../../../insight/outliers/points.ts";
import type { Learning, OddGroup } from "../../../model/service/insight.ts";
import { quantity } from "../../../model/wording/amounts.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

const MINUTE_MS = 60_000;
const GROUPS_MAX = 12;
/** Devices of a group whose history is read. */
const TEACHERS_MAX = 16;
const LEARNT_MIN = 64;
const ODD_MAX = 20;
/** The newest readings of the last minutes, and the means of a week's hours. */
const READINGS = [
  { resolution: "raw", limit: 240, stepMs: 1000 },
  { resolution: "hour", limit: 168, stepMs: 60 * MINUTE_MS },
] as const;
/** What is this new is not learnt: it is what is asked about. */
const NEW = { ms: 10 * MINUTE_MS, share: 0.25 };

export async function odditiesOf(host: GatewayHost, learning: Learning): Promise<readonly OddGroup[]> {
  const members = [...host.projection.rows.values()]
    .filter(({ isRemoved, values }) => !isRemoved && Object.keys(values).length > 0)
    .flatMap((row) =>
      (row.tags?.map((tag) => `tag:${tag}`) ?? [`app:${row.app}`]).map((group) => ({ group, row })),
    );
  const groups = [...Map.groupBy(members, ({ group }) => group)].sort((a, b) => b[1].length - a[1].length);
  const told: OddGroup[] = [];
  for (const [group, all] of groups.slice(0, GROUPS_MAX))
    told.push({
      group,
      devices: all.length,
      ...(await judge(
        host,
        all.map(({ row }) => row),
        learning,
      )),
    });
  return told;
}

async function judge(
  host: GatewayHost,
  rows: readonly DeviceRow[],
  learning: Learning,
): Promise<Omit<OddGroup, "group" | "devices">> {
  const has = (row: DeviceRow, metric: string): boolean => Number.isFinite(row.values[metric]?.value);
  const common = Object.keys(rows[0]?.values ?? {})
    .filter((metric) => 2 * rows.filter((row) => has(row, metric)).length > rows.length)
    // A counter's value says how old it is, even if it is reset at times. An angle jumps at north.
    .filter((metric) => host.meanings.ofMetric(rows[0] as DeviceRow, metric).kind === "measurement")
    .slice(0, FEATURES_MAX);
  const whole = rows.filter((row) => common.every((metric) => has(row, metric)));
  const pasts = whole
    .filter((_, at) => at % Math.ceil(whole.length / TEACHERS_MAX) === 0)
    .flatMap((row) => pastsOf(host, row, common));
  // An undeclared counter, or a battery that runs down, is always beyond what it was.
  const columns = [...common.keys()].filter((at) =>
    pasts.some((past) => goesBothWays(past.map((point) => point[at] as number))),
  );
  const metrics = columns.map((at) => common[at] as string);
  const learnt = pasts.flat().map((point) => columns.map((at) => point[at] as number));
  if (metrics.length === 0 || learnt.length < LEARNT_MIN) return { metrics, learnt: 0, odd: [] };
  const asked = whole.map(({ values }) => metrics.map((metric) => values[metric]?.value as number));
  const odd = (await learning.oddOnes({ learnt, asked })).map(
    ({ index, oddity, feature, usual: [low, high] }) => {
      const [{ id, values }, metric] = [whole[index] as DeviceRow, metrics[feature] as string];
      const [value, unit] = [asked[index]?.[feature] as number, values[metric]?.unit ?? ""];
      const why =
        value >= low && value <= high
          ? "Each reading is normal by itself, but their combination is unusual."
          : `${metric} is ${quantity(value, unit)}, while 90 % of the group's readings were between ` +
            `${quantity(low, "")} and ${quantity(high, unit)}.`;
      return { device: id, oddity, why };
    },
  );
  return { metrics, learnt: learnt.length, odd: odd.sort((a, b) => b.oddity - a.oddity).slice(0, ODD_MAX) };
}

/** A point wherever one metric has a reading, with the others' last. */
function pastsOf({ queries, clock }: GatewayHost, { id }: DeviceRow, metrics: readonly string[]): Point[][] {
  const nowMs = clock.wallMs();
  const firstMs = queries.history({
    device: id,
    metric: metrics[0] ?? "",
    fromMs: 0,
    toMs: nowMs,
    resolution: "raw",
    limit: 2400,
  })[0]?.timeMs;
  const toMs = nowMs - Math.min(NEW.ms, NEW.share * (nowMs - (firstMs ?? 0)));
  return READINGS.map(({ resolution, limit, stepMs }) => {
    const readings = metrics
      .flatMap((metric, at) =>
        queries
          .history({ device: id, metric, fromMs: 0, toMs: Math.max(0, toMs - stepMs), resolution, limit })
          .map((one) => ({ ...one, at })),
      )
      .sort((a, b) => a.timeMs - b.timeMs);
    const last = metrics.map(() => Number.NaN);
    return [...Map.groupBy(readings, ({ timeMs }) => Math.floor(timeMs / stepMs)).values()].flatMap(
      (together) => {
        for (const { at, value } of together) last[at] = value;
        return last.every(Number.isFinite) ? [[...last]] : [];
      },
    );
  });
}

function goesBothWays(values: readonly number[]): boolean {
  return [1, -1].every((way) => values.some((value, at) => way * (value - (values[at - 1] ?? value)) > 0));
}
