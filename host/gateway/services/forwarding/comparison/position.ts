/** How far a site's log has been forwarded, in a form that the site's other nodes understand too. */
import type { Origin } from "../../../data/ingest/record.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import { sourcesOf } from "../shared-journal.ts";

/** A position names only the newest runs. Another node sends all that it has of the others again. */
const RUNS_MAX = 12;

/** A record lies before a position if its offset is lower, or if its run's place includes it. */
export interface Position {
  readonly offset: number;
  readonly places: ReadonlyMap<number, number>;
}

type Host = Pick<GatewayHost, "log" | "projection">;

export function isBefore({ offset, places }: Position, at: number, origin: Origin | undefined): boolean {
  return at < offset || (origin !== undefined && origin.place <= (places.get(origin.run) ?? -1));
}

/** Returns the position before which everything is confirmed, given that offset in this node's log. */
export function confirmedPosition(host: Host, offset: number): string {
  const { forwarded, runs } = host.projection;
  const endOf = (run: number): number => runs.get(run)?.end ?? 0;
  const places = new Map([...forwarded.seen].sort(([a], [b]) => endOf(b) - endOf(a)).slice(0, RUNS_MAX));
  for (const { run, place } of forwarded.flows.flatMap(sourcesOf))
    if (place <= (places.get(run) ?? -1)) places.set(run, place - 1);
  return positionText(host, { offset, places });
}

export function positionText({ log }: Host, { offset, places }: Position): string {
  return [[log.id, offset], ...places].map((pair) => pair.map((one) => one.toString(36)).join(":")).join();
}

/** An offset in another node's log means nothing here, so it becomes 0. */
export function parsePosition({ log }: Host, text: string): Position {
  const [[id, offset] = [], ...places] = [...text.matchAll(/\b([\da-z]+):([\da-z]+)/g)].map(
    ([, key = "", at = ""]) => [Number.parseInt(key, 36), Number.parseInt(at, 36)] as const,
  );
  return { offset: id === log.id ? (offset ?? 0) : 0, places: new Map(places) };
}
