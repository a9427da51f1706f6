/** Checks an operator's correction, and finds the reading that it is about. */
import { requestError } from "../../../../protocols/error.ts";
import { timeOfLocal } from "../../../core/time-zone.ts";
import {
  COMMENT_CHARS_MAX,
  CORRECTION_KINDS,
  type Correction,
  type CorrectionRequest,
} from "../../../model/service/consumption.ts";
import type { MetricSummary } from "../../../model/service/devices.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

/**
 * A time names the nearest reading within this distance. The correction reaches halfway to that reading's
 * neighbours, because two nodes may have timed it a little apart.
 */
const REACH_MS = 60_000;
const TIME = /^(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d(?::\d\d(?:\.\d{1,3})?)?) ?(Z|[+-]\d\d:\d\d)?$/;

type Host = Pick<GatewayHost, "history" | "state" | "clock" | "random" | "timeZone">;

/** Throws REQUEST_INVALID. */
export function correctionOf(host: Host, request: CorrectionRequest, described: MetricSummary): Correction {
  const { metric, kind, value, until, by, comment } = request;
  if (!CORRECTION_KINDS.includes(kind))
    throw requestError(`The kind must be one of ${CORRECTION_KINDS.join(", ")}.`);
  if (kind === "value" ? !Number.isFinite(value) : value !== undefined)
    throw requestError(
      "A correction of the kind `value` needs the true value, and the other kinds take none.",
    );
  if (described.kind === "counter" && (value ?? 0) < 0) throw requestError("A counter cannot be negative.");
  if (until !== undefined && kind !== "exclude")
    throw requestError("Only an exclusion takes the time `until`.");
  if ((comment?.length ?? 0) > COMMENT_CHARS_MAX)
    throw requestError(`A comment can have ${COMMENT_CHARS_MAX} characters.`);
  const [timeMs, toMs] = [timeOf(host, request.at), timeOf(host, until ?? request.at)];
  if (toMs < timeMs) throw requestError(`The end, ${until}, is before the start.`);
  const isOneReading = until === undefined && kind !== "replaced";
  return {
    id: host.random.u32().toString(16).padStart(8, "0"),
    metric,
    kind,
    ...(isOneReading ? readingAt(host, request, timeMs) : { timeMs, fromMs: timeMs, toMs }),
    ...(value !== undefined && { value }),
    by,
    madeMs: Math.floor(host.clock.wallMs()),
    ...(comment && { comment }),
  };
}

function readingAt(
  { history, state, clock }: Host,
  { device, metric, kind, at }: CorrectionRequest,
  wantedMs: number,
): Pick<Correction, "timeMs" | "fromMs" | "toMs" | "original"> {
  const range = { fromMs: wantedMs - 2 * REACH_MS, toMs: wantedMs + 2 * REACH_MS, limit: 30_000 };
  const { points } = history.raw(state, { device, metric, ...range });
  const distanceOf = ({ timeMs }: { readonly timeMs: number }): number => Math.abs(timeMs - wantedMs);
  const [nearest] = points
    .filter((one) => distanceOf(one) < REACH_MS)
    .sort((a, b) => distanceOf(a) - distanceOf(b));
  if (nearest === undefined && kind === "exclude" && wantedMs > clock.wallMs() - history.retentionMs.raw)
    throw requestError(
      `${metric} has no reading within a minute of ${at}. Give its exact time, or a range with \`until\`.`,
    );
  const timeMs = Math.round(nearest?.timeMs ?? wantedMs);
  const gapsMs = points.map((one) => Math.abs(one.timeMs - timeMs)).filter((ms) => ms >= 1);
  const halfMs = Math.floor(gapsMs.reduce((least, ms) => Math.min(least, ms), REACH_MS) / 2);
  const toMs = Math.min(timeMs + halfMs, Math.ceil(clock.wallMs()));
  return { timeMs, fromMs: timeMs - halfMs, toMs, ...(nearest && { original: nearest.value }) };
}

/** A time without an offset is in the site's time zone. */
function timeOf({ timeZone, clock }: Host, given: string | number): number {
  const text = String(given).trim();
  const [, day, time, offset] = TIME.exec(text) ?? [];
  const isDay = day !== undefined && new Date(`${day}T00:00Z`).toJSON()?.startsWith(day);
  const writtenMs = isDay ? Date.parse(`${day}T${time}${offset ?? "Z"}`) : Number.NaN;
  const isCount = /^\d{12,14}$/.test(text);
  if (!isCount && !(writtenMs >= 0))
    throw requestError(`"${text.slice(0, 40)}" is not a time; write it like "2026-03-01 14:30:05".`);
  const timeMs = isCount ? Number(text) : offset === undefined ? timeOfLocal(timeZone, writtenMs) : writtenMs;
  if (timeMs > clock.wallMs())
    throw requestError(`${text} is in the future. Times without an offset are in the site's time zone.`);
  return timeMs;
}
