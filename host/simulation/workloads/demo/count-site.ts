/** What each gateway of a site has of its devices, asked over HTTP, and whether it is the same everywhere. */
import { setTimeout as sleep } from "node:timers/promises";
import { errorFromJSON } from "../../../../protocols/error-from-json.ts";
import type { DeviceSummary, HistoryPoint } from "../../../model/service/devices.ts";
import type { LogCount } from "./count-log.ts";

/** Points of one metric that are compared. */
const POINTS_MAX = 10_000;
/** So exactly do gateways that took the same reading agree on its time. */
const SAME_MS = 100;
const TOO_MANY_REQUESTS = 429;

export interface SiteCount extends Omit<LogCount, "possibleGaps" | "records"> {
  /** Points that are not on all gateways, or not at the same time. */
  readonly different: number;
  /** A sentence about the first of them. */
  readonly example?: string;
}

interface Difference {
  readonly key: string;
  readonly one: HistoryPoint | undefined;
  readonly other: HistoryPoint | undefined;
}

interface Content {
  readonly readings: number;
  readonly dropped: number;
  readonly apart: number;
  /** Points of each device and metric, oldest first. */
  readonly series: ReadonlyMap<string, readonly HistoryPoint[]>;
}

/** `expected` readings should be there, those of the devices that are counted apart aside. */
export async function countSite(
  httpPorts: readonly number[],
  { expected, apart }: { readonly expected: number; readonly apart: ReadonlySet<string> },
): Promise<SiteCount> {
  const all = await Promise.all(httpPorts.map((port) => contentOf(port, apart)));
  const [first] = all as [Content];
  const found = all.slice(1).flatMap((one) => differences(first, one));
  const [example] = found;
  return {
    stored: Math.min(...all.map(({ readings }) => readings)),
    duplicated: Math.max(0, ...all.map(({ readings }) => readings - expected)),
    dropped: first.dropped,
    apart: first.apart,
    different: found.length,
    ...(example && {
      example: `For ${example.key}, one gateway has ${textOf(example.one)}, and another has ${textOf(example.other)}.`,
    }),
  };
}

async function contentOf(httpPort: number, apart: ReadonlySet<string>): Promise<Content> {
  const ask = async <T>(path: string): Promise<T> => {
    const answer = await fetch(`http://127.0.0.1:${httpPort}${path}`);
    const body = await answer.json();
    if (answer.ok) return body as T;
    if (answer.status !== TOO_MANY_REQUESTS) throw errorFromJSON(Object(body).error);
    await sleep(1000);
    return ask(path);
  };
  const devices: DeviceSummary[] = [];
  for (let query: string | undefined = ""; query !== undefined;) {
    const page: { readonly devices: readonly DeviceSummary[]; readonly next?: string } = await ask(
      `/api/devices${query}`,
    );
    devices.push(...page.devices);
    query = page.next && `?after=${page.next}`;
  }
  const series = new Map<string, readonly HistoryPoint[]>();
  const sums = { readings: 0, dropped: 0, apart: 0 };
  for (const { id, counts, metrics } of devices) {
    if (apart.has(id)) {
      sums.apart += counts.readings;
      continue;
    }
    sums.readings += counts.readings;
    sums.dropped += counts.dropped;
    for (const { name } of metrics) {
      const query = `metric=${encodeURIComponent(name)}&resolution=raw&limit=${POINTS_MAX}&from=0`;
      const { points } = await ask<{ readonly points: readonly HistoryPoint[] }>(
        `/api/devices/${encodeURIComponent(id)}/telemetry?${query}`,
      );
      series.set(`${id} ${name}`, points);
    }
  }
  return { ...sums, series };
}

function differences(a: Content, b: Content): Difference[] {
  const found: Difference[] = [];
  for (const key of new Set([...a.series.keys(), ...b.series.keys()])) {
    const [ours, theirs] = [a.series.get(key) ?? [], b.series.get(key) ?? []];
    for (let at = 0; at < Math.max(ours.length, theirs.length); at += 1) {
      const [one, other] = [ours[at], theirs[at]];
      if (!one || !other || one.value !== other.value || Math.abs(one.timeMs - other.timeMs) > SAME_MS)
        found.push({ key, one, other });
    }
  }
  return found;
}

function textOf(point: HistoryPoint | undefined): string {
  return point === undefined ? "nothing" : `${point.value} at ${new Date(point.timeMs).toISOString()}`;
}
