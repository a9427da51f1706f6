/** A rollout's policy as it comes from outside, checked; and its hours. */
import { requestError } from "../../../../protocols/error.ts";
import { DEFAULT_POLICY, type RolloutPolicy, type RolloutRequest } from "../../../model/service/rollouts.ts";

const WAVES_MAX = 10;
const WEEK_MS = 604_800_000;
const TIME_OF_DAY = /^([01]\d|2[0-3]):[0-5]\d$/;

/** Returns the policy that a request contains. Throws REQUEST_INVALID. */
export function policyOf(request: Partial<RolloutRequest>): RolloutPolicy {
  const { release, target, force, skipUnfit, revision, ignoreHolds, keep, waveSizes, ...given } = request;
  const { waves, watchMs, patienceMs, failuresMax, metric, hours, ...rest } = { ...DEFAULT_POLICY, ...given };
  must(Object.keys(rest).length === 0, `A rollout has no setting "${Object.keys(rest)[0]?.slice(0, 40)}".`);
  must(
    Array.isArray(waves) &&
      waves.length <= WAVES_MAX &&
      waves.every((one, at) => isIn(one, 0, 100) && one > (waves[at - 1] ?? 0)),
    `Waves must be at most ${WAVES_MAX} increasing percentages, such as 5,10,50.`,
  );
  must(
    waveSizes === undefined ||
      (Array.isArray(waveSizes) &&
        waveSizes.length <= WAVES_MAX &&
        waveSizes.every((one, at) => Number.isInteger(one) && one > (waveSizes[at - 1] ?? 0))),
    `The waves' sizes must be at most ${WAVES_MAX} increasing numbers of devices, such as 2,10.`,
  );
  must(
    waveSizes === undefined || given.waves === undefined,
    "Give the waves either as percentages or as numbers of devices.",
  );
  must(
    isIn(watchMs, 1000, WEEK_MS) && isIn(patienceMs, 1000, WEEK_MS),
    "The watch and patience times must be between a second and a week.",
  );
  must(
    Number.isInteger(failuresMax) && failuresMax >= 0,
    "The allowed failures must be a whole number of devices, 0 or more.",
  );
  must(
    metric === undefined || isIn(metric?.percent, 0, 1e6),
    "The metric needs a name, and the percentage by which it may change.",
  );
  must(
    hours === undefined || areHours(hours),
    "The hours must be two times such as 02:00 and 05:00, with a time zone such as Europe/Berlin.",
  );
  must(
    hours === undefined || hours.from !== hours.to,
    "The hours start and end at the same time. Give a later end, or omit the hours to send at any time.",
  );
  return {
    ...{ waves, watchMs, patienceMs, failuresMax },
    ...(waveSizes && { waveSizes }),
    ...(metric && { metric: { name: metric.name, percent: metric.percent } }),
    ...(hours && { hours: { from: hours.from, to: hours.to, zone: hours.zone } }),
  };
}

export function isInHours({ hours }: RolloutPolicy, nowMs: number): boolean {
  if (hours === undefined) return true;
  const now = timeOfDay(hours.zone, nowMs);
  return hours.from < hours.to ? now >= hours.from && now < hours.to : now >= hours.from || now < hours.to;
}

function timeOfDay(timeZone: string, timeMs: number): string {
  return new Intl.DateTimeFormat("en-GB", { timeZone, timeStyle: "short" }).format(timeMs);
}

function areHours(hours: NonNullable<RolloutPolicy["hours"]>): boolean {
  try {
    return [hours.from, hours.to, timeOfDay(`${hours.zone}`, 0)].every((time) => TIME_OF_DAY.test(time));
  } catch {
    return false;
  }
}

function isIn(value: unknown, low: number, high: number): boolean {
  return typeof value === "number" && value >= low && value <= high;
}

export function must(holds: boolean, otherwise: string): asserts holds {
  if (!holds) throw requestError(otherwise);
}
