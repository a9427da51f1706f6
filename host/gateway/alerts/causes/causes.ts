/**
 * Why an alert began. What its watch says has the weight 1; beside it stand what the parts depend on and has
 * failed, what was changed just before, readings that moved first, and a hop that is saturated.
 */
import { evenSteps } from "../../../insight/even-steps.ts";
import { leadOf } from "../../../insight/lagged.ts";
import type { Condition } from "../../../model/alerts/records.ts";
import type { AlertView } from "../../../model/service/alerts.ts";
import { type Cause, type Change, changeText, nameOfPart } from "../../../model/service/insight.ts";
import { HOPS } from "../../../model/service/traces.ts";
import { duration } from "../../../model/wording/amounts.ts";
import { isInPlace } from "../../../model/wording/changes.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { allParts, ownNode, partsOf } from "./parts.ts";
import { ONSET_MS, type Precedents, precedentsOf } from "./precedents.ts";

export type Symptom = Pick<AlertView, "code" | "devices" | "gateways" | "values" | "cause" | "summary"> & {
  readonly sinceMs: number;
};
type Candidate = Omit<Cause, "share"> & { readonly weight: number; readonly change?: SuspectedChange };
type SuspectedChange = NonNullable<Condition["suspectedChange"]>;
export type Suspect = Pick<Condition, "suspect" | "suspectedChange">;

const MINUTE_MS = 60_000;
/** Of a change at the very onset; it halves with each HALF_MS before. */
const WEIGHTS: Readonly<Partial<Record<Change["kind"], number>>> = {
  firmware: 6,
  setting: 3,
  command: 2.5,
  restart: 0.6,
};
const HALF_MS = 4 * MINUTE_MS;
/** After so many the heaviest is not shown. */
const HALVINGS_MAX = 7;
/** What was harmless ever so often is still listed. */
const GUILT_MIN = 0.1;
const UNDO: Readonly<Partial<Record<Change["kind"], string>>> = {
  firmware: "The problem persists with the previous firmware.",
  setting: "The problem persists after the setting is rolled back.",
};
/** What a fault on the way can bring about; and alerts that are about one reading's course. */
const OF_THE_WAY = /SILENT|FLAPPING|STALE|ONE_COPY|BEHIND|FORWARD/;
const OF_A_COURSE = /THRESHOLD|RATE/;
const STEP_MS = 10_000;
const STEPS = 120;
const LAG_MAX = 24;
/** Changes are taken over a minute, which spans a reading or two. */
const SPAN = 6;
/** What is ahead by less may only have been read earlier. */
const LEAD_MIN = 3;
const AGREEING = 0.75;
const SERIES_MAX = 24;
const SHOWN_MAX = 5;

export function causesOf(host: GatewayHost, symptom: Symptom): readonly Cause[] {
  const all = [
    own(host, symptom),
    ...failedBelow(host, symptom),
    ...near(host, symptom),
    ...saturated(host, symptom),
  ]
    .filter(({ weight }) => weight >= 0.05)
    .sort((a, b) => b.weight - a.weight)
    .slice(0, SHOWN_MAX);
  const sum = all.reduce((total, { weight }) => total + weight, 0);
  return all.map(({ weight, change: _, ...cause }) => ({ ...cause, share: weight / sum }));
}

/**
 * What outweighs the watch's own word, as it raises an alert. What has failed below it makes it an effect.
 */
export function suspectOf(host: GatewayHost, device: string, symptom: Symptom): Suspect {
  const [first] = near(host, { ...symptom, devices: [device] })
    .filter(({ weight, change }) => weight > 1 && !(change && isUndone(host, device, change)))
    .sort((a, b) => b.weight - a.weight);
  if (first === undefined) return {};
  return {
    suspect: `${first.cause} ${first.evidence}`,
    ...(first.change && { suspectedChange: first.change }),
  };
}

export function isUndone(host: GatewayHost, device: string, change: SuspectedChange): boolean {
  const row = host.row(device);
  if (row === undefined || row.isRemoved) return false;
  const { desired } = host.queries.shadow(device);
  return !isInPlace(change, { firmware: `${row.app} ${row.version}`, desired });
}

function own(host: GatewayHost, symptom: Symptom): Candidate {
  return {
    ...{ part: partsOf(symptom, host)[0] ?? ownNode(host), weight: 1 },
    cause: symptom.cause ?? "The affected part itself has failed.",
    evidence: `${symptom.summary ?? symptom.code}.`,
    disproof: "The problem persists after you follow the alert's next step.",
  };
}

function near(host: GatewayHost, symptom: Symptom): Candidate[] {
  return [...changed(host, symptom), ...movedFirst(host, symptom)];
}

function failedBelow(host: GatewayHost, symptom: Symptom): Candidate[] {
  const parts = new Map(allParts(host).map((part) => [part.id, part]));
  const ill = partsOf(symptom, host);
  const below = ill.flatMap((id) => {
    const found = new Set(parts.get(id)?.needs);
    for (const one of found) for (const next of parts.get(one)?.needs ?? []) found.add(next);
    // Devices do not need the uplink, though their node does.
    return [...found].filter(
      (one) => parts.get(one)?.state === "failed" && !(id.startsWith("device:") && one === "service:uplink"),
    );
  });
  return [...Map.groupBy(below, (id) => id)].map(([id, { length }]) => {
    const isLowest = !parts.get(id)?.needs.some((next) => below.includes(next));
    const isInferred = /^(place|link):/.test(id);
    return {
      ...{
        part: id,
        weight: ((OF_THE_WAY.test(symptom.code) ? 2 : 0.04) * (isLowest ? 1 : 0.3) * length) / ill.length,
      },
      cause: isInferred
        ? `${capital(nameOfPart(id))} is unreachable: a switch, hub or fuse has failed.`
        : `${capital(nameOfPart(id))} has failed.`,
      evidence:
        `${length} of the ${ill.length} affected parts depend on ` +
        `it${isInferred ? ", and everything that depends on it is down" : ""}.`,
      disproof: "Something else that depends on it still works.",
    };
  });
}

function changed(host: GatewayHost, symptom: Symptom): Candidate[] {
  const ill = partsOf(symptom, host);
  // A watch may find something before this feature is open.
  const past = {
    changes: host.queries.changes?.() ?? [],
    alerts: host.queries.alerts?.() ?? [],
    appOf: (part: string) => host.row(part.replace("device:", ""))?.app,
  };
  const weighed = past.changes.flatMap((change) => {
    const { kind, timeMs, parts, count } = change;
    const ageMs = symptom.sinceMs - timeMs;
    if (WEIGHTS[kind] === undefined || ageMs < -ONSET_MS || ageMs > HALVINGS_MAX * HALF_MS) return [];
    const hit = parts.filter((id) => ill.includes(id));
    if (hit.length === 0) return [];
    const fit = (hit.length / ill.length) * Math.sqrt(hit.length / count);
    const precedents = precedentsOf(change, symptom, past);
    const guilt = Math.max(GUILT_MIN, (1 + precedents.followed) / (1 + precedents.count));
    return {
      change: { kind, what: change.what },
      part: hit[0] as string,
      weight: WEIGHTS[kind] * fit * guilt * 2 ** (-Math.max(0, ageMs) / HALF_MS),
      cause: `${changeText(change)}.`,
      evidence: `That was ${ageMs > 0 ? `${duration(ageMs)} before` : "as"} the problem began${usual(precedents)}.`,
      disproof: UNDO[kind] ?? "Repeating the change does not cause the problem again.",
    };
  });
  // A command that is given again and again is one cause.
  return weighed
    .sort((a, b) => b.weight - a.weight)
    .filter(({ change }, at, all) => all.findIndex((one) => one.change.what === change.what) === at);
}

function usual({ count, followed }: Precedents): string {
  const times = (some: number): string => (some === 1 ? "once" : `${some} times`);
  if (count === 0) return "";
  const alerted = followed === 0 ? "no such alert followed" : `such an alert followed ${times(followed)}`;
  return `; a similar change happened ${times(count)} before, and ${alerted}`;
}

/** Among the device's other readings, and those at its place or with one of its tags. */
function movedFirst(host: GatewayHost, { code, values, sinceMs }: Symptom): Candidate[] {
  const [reading] = values ?? [];
  const row = reading && host.row(reading.device);
  if (reading === undefined || row === undefined || !OF_A_COURSE.test(code)) return [];
  const toMs = Math.min(host.clock.wallMs(), sinceMs + 5 * MINUTE_MS);
  const courseOf = (device: string, metric: string): number[] => {
    const range = {
      fromMs: Math.max(0, toMs - STEPS * STEP_MS),
      toMs,
      resolution: "raw",
      limit: 2000,
    } as const;
    const points = host.queries.history({ device, metric, ...range });
    const last = points.at(-1);
    return last === undefined ? [] : evenSteps([...points, { timeMs: toMs, value: last.value }], STEP_MS);
  };
  const course = courseOf(row.id, reading.metric);
  const neighbours = [...host.projection.rows.values()].filter(
    (one) =>
      one !== row &&
      ((row.place && one.place === row.place) || one.tags?.some((tag) => row.tags?.includes(tag))),
  );
  const series = [row, ...neighbours].flatMap(({ id, values: all }) =>
    Object.keys(all).map((metric) => ({ id, metric })),
  );
  return series
    .filter(({ id, metric }) => id !== row.id || metric !== reading.metric)
    .slice(0, SERIES_MAX)
    .flatMap(({ id, metric }) => {
      const other = courseOf(id, metric);
      if (Math.min(other.length, course.length) < 3 * LAG_MAX) return [];
      const { steps, correlation } = leadOf(other, course, LAG_MAX, SPAN);
      if (steps <= -LEAD_MIN || Math.abs(correlation) < AGREEING) return [];
      return {
        ...{ part: `device:${id}`, weight: (steps >= LEAD_MIN ? 2.5 : 0.7) * Math.abs(correlation) },
        cause:
          steps >= LEAD_MIN
            ? `The problem follows changes in ${metric} of ${id}.`
            : `The problem has a common cause with ${metric} of ${id}.`,
        evidence:
          "The two readings change together (r = " +
          `${correlation.toFixed(2)})${steps >= LEAD_MIN ? `, and the other reading changes ${duration(steps * STEP_MS)} earlier` : ""}.`,
        disproof: "The problem persists after the other reading is back to normal.",
      };
    });
}

function saturated(host: GatewayHost, symptom: Symptom): Candidate[] {
  if (symptom.devices !== undefined) return [];
  return host.queries
    .traces()
    .hops.filter(({ busyShare = 0 }) => busyShare >= 0.9)
    .map(({ hop, busyShare = 0 }) => ({
      ...{ part: ownNode(host), weight: 0.8, cause: `${capital(HOPS[hop].resource)} cannot keep up.` },
      evidence: `Traces show that the hop "${hop}" is busy ${Math.round(100 * busyShare)} % of the time.`,
      disproof: "The problem persists with fewer messages.",
    }));
}

function capital(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
