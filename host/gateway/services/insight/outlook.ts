/** When something runs out: a series at even steps, its forecast, and that in words. */
import { evenSteps, type Timed } from "../../../insight/even-steps.ts";
import { crossing, type Forecast, VALUES_MIN } from "../../../insight/forecast/forecast.ts";
import type { Learning, Outlook } from "../../../model/service/insight.ts";
import { duration, quantity, size } from "../../../model/wording/amounts.ts";

const [MINUTE_MS, HOUR_MS, DAY_MS] = [60_000, 3_600_000, 86_400_000];
/** The finest that has the series in VALUES_MAX values is taken. */
const STEPS = [
  { stepMs: 5000, season: 1 },
  { stepMs: 10_000, season: 1 },
  { stepMs: MINUTE_MS, season: 1 },
  { stepMs: 10 * MINUTE_MS, season: 1 },
  { stepMs: HOUR_MS, season: 24 },
  { stepMs: 6 * HOUR_MS, season: 4 },
  { stepMs: DAY_MS, season: 7 },
] as const;
const VALUES_MAX = 400;
/** For a limit it looks so many times as far ahead as back. */
const REACH = 2.5;
/** In these units, a metric that has never been negative is not forecast to become so. */
const NEVER_NEGATIVE: ReadonlySet<unknown> = new Set(["%", "By", "Hz", "K", "L", "m3", "lx", "ppm", "[ppm]"]);

export interface Question extends Pick<Outlook, "part" | "metric" | "unit"> {
  readonly points: readonly Timed[];
  readonly above?: number;
  readonly below?: number;
  /** At the limit: "Disk full". */
  readonly event?: string;
}

export async function outlookOf(question: Question, learning: Learning): Promise<Outlook> {
  const { part, metric, unit, above, below } = question;
  const nowMs = question.points.at(-1)?.timeMs ?? 0;
  const points = question.points.filter(
    ({ timeMs, value }) => nowMs - timeMs < VALUES_MAX * DAY_MS && Number.isFinite(value),
  );
  const spanMs = nowMs - (points[0]?.timeMs ?? nowMs);
  // Steps finer than the readings would be drawn lines, which every model forecasts well.
  const leastMs = Math.max(spanMs / VALUES_MAX, (0.9 * spanMs) / points.length);
  const { stepMs, season } = STEPS.find((one) => one.stepMs >= leastMs) ?? STEPS[6];
  const past = evenSteps(points, stepMs);
  if (past.length < VALUES_MIN)
    return {
      part,
      metric,
      unit,
      verdict: `Too few values for a forecast yet: ${past.length} of the ${VALUES_MIN} needed.`,
    };
  const limit = above ?? below;
  const horizon = Math.floor(past.length * (limit === undefined ? 0.25 : REACH));
  const forecast = await learning.forecast({
    values: past,
    horizon,
    season: past.length > 3 * season ? season : 1,
    ...(NEVER_NEGATIVE.has(unit) && past.every((value) => value >= 0) && { floor: 0 }),
  });
  const shown = (value = 0): string => (unit === "By" ? size(value) : quantity(value, unit));
  const { steps, earliest, latest } = crossing(forecast, {
    ...(above !== undefined && { above }),
    ...(below !== undefined && { below }),
  });
  const ms = (count = horizon): number => count * stepMs;
  const event = question.event ?? `${above === undefined ? "Down" : "Up"} to ${shown(limit)}`;
  const last = past.at(-1) as number;
  let verdict = `In ${duration(ms())}: ${shown(forecast.values.at(-1))} (${shown(forecast.low.at(-1))} to ${shown(forecast.high.at(-1))}).`;
  if (last >= (above ?? Number.POSITIVE_INFINITY) || last <= (below ?? Number.NEGATIVE_INFINITY))
    verdict = `${event} already.`;
  else if (steps !== undefined)
    verdict = `${event} in ${duration(ms(steps))} (${duration(ms(earliest))} to ${latest === undefined ? "over " : ""}${duration(ms(latest))}).`;
  else if (limit !== undefined)
    verdict = `${event}: ${earliest === undefined ? `not within ${duration(ms())}` : `unlikely, in ${duration(ms(earliest))} at the earliest`}.`;
  const end = Math.min(horizon, Math.ceil(1.1 * Math.max(latest ?? horizon, past.length / 4)));
  const [values, low, high] = [
    forecast.values.slice(0, end),
    forecast.low.slice(0, end),
    forecast.high.slice(0, end),
  ];
  return {
    ...{ part, metric, unit, verdict, method: methodOf(forecast, shown, duration(ms(forecast.tested))) },
    ...(limit !== undefined && { limit }),
    ...(steps && { inMs: ms(steps) }),
    ...(earliest && { earliestMs: ms(earliest) }),
    ...(latest && { latestMs: ms(latest) }),
    chart: { nowMs, stepMs, past, values, low, high },
  };
}

function methodOf(
  { models, error, errors }: Forecast,
  shown: (value: number) => string,
  ahead: string,
): string {
  const naive = errors.find(({ model }) => model === "seasonal naive")?.error ?? error;
  return (
    `Forecast by ${models.join(", ")}, chosen from ${errors.length} models. In a test ${ahead} ahead ` +
    `its error was ${shown(error)}, compared with ${shown(naive)} for simply repeating the past.`
  );
}
