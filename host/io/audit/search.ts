/**
 * Finds entries in the audit's files, newest first, a file at a time and a slice of it between other work.
 */
import { setImmediate as otherWork } from "node:timers/promises";
import { systemClock } from "../clock.ts";
import { auditFiles, CURRENT, closedMs, readLines } from "./chain.ts";
import { type AuditEntry, type AuditQuery, deedOf, targetOf } from "./entry.ts";
import { readExportMark, saveExportMark } from "./export-mark.ts";

/** Lines between two looks at other work: a few milliseconds on a small node. */
const SLICE = 2000;

export async function searchAudit(folder: string, query: AuditQuery): Promise<readonly AuditEntry[]> {
  const { limit = Number.POSITIVE_INFINITY } = query;
  const found: AuditEntry[] = [];
  for await (const slice of slicesOf(folder, query)) {
    found.push(...slice);
    if (found.length >= limit) return found.slice(0, limit);
  }
  return found;
}

/**
 * All that is found, a slice at a time: years of it are more than the memory holds. Who took out all of a
 * time has read it.
 */
export async function* exportAudit(
  folder: string,
  query: AuditQuery,
): AsyncGenerator<readonly AuditEntry[], void> {
  const { fromMs, toMs = Number.POSITIVE_INFINITY, ...others } = query;
  const closed = auditFiles(folder).filter(
    (name) => name !== CURRENT && (closedMs(name) ?? 0) + 1000 <= toMs,
  );
  const untilMs = Math.min(toMs, systemClock().wallMs());
  yield* slicesOf(folder, query);
  const upTo = closed.at(-1);
  if (upTo === undefined || Object.keys(others).length > 0 || !leavesNothingOut(folder, fromMs)) return;
  await saveExportMark(folder, { upTo, untilMs });
}

/** A year's export goes on where the one of the year before ended, or begins with the first entry. */
function leavesNothingOut(folder: string, fromMs = Number.NEGATIVE_INFINITY): boolean {
  if (fromMs <= (readExportMark(folder)?.untilMs ?? Number.NEGATIVE_INFINITY)) return true;
  const [line = ""] = readLines(folder, auditFiles(folder)[0] ?? CURRENT);
  return fromMs <= (entryOf(line)?.timeMs ?? Number.NEGATIVE_INFINITY);
}

async function* slicesOf(folder: string, query: AuditQuery): AsyncGenerator<readonly AuditEntry[], void> {
  const { fromMs = Number.NEGATIVE_INFINITY } = query;
  const matches = matcher(query);
  for (const name of [...auditFiles(folder)].reverse()) {
    if ((closedMs(name) ?? Number.POSITIVE_INFINITY) + 1000 < fromMs) break;
    const lines = readLines(folder, name);
    for (let end = lines.length; end > 0; end -= SLICE) {
      const entries = lines
        .slice(Math.max(0, end - SLICE), end)
        .reverse()
        .map(entryOf);
      yield entries.filter((entry) => entry !== undefined).filter(matches);
      await otherWork();
    }
  }
}

export function isWellEnded({ outcome }: AuditEntry): boolean {
  return outcome === "ok" || outcome === "asked";
}

export function matcher(query: AuditQuery): (entry: AuditEntry) => boolean {
  const { fromMs = Number.NEGATIVE_INFINITY, toMs = Number.POSITIVE_INFINITY, via, failed } = query;
  const has = (part: string | undefined, text: () => string): boolean =>
    part === undefined || text().toLowerCase().includes(part.toLowerCase());
  return (entry) =>
    entry.timeMs >= fromMs &&
    entry.timeMs < toMs &&
    (via === undefined || entry.via === via) &&
    (failed !== true || !isWellEnded(entry)) &&
    has(query.who, () => `${entry.who} ${entry.from ?? ""}`) &&
    has(query.target, () => targetOf(entry)) &&
    has(query.text, () => `${deedOf(entry)} ${entry.action} ${JSON.stringify(entry.args ?? "")}`);
}

export function entryOf(line: string): AuditEntry | undefined {
  try {
    const { writer: _writer, n: _n, after: _after, ...entry } = JSON.parse(line);
    return typeof entry?.timeMs === "number" ? entry : undefined;
  } catch {
    return undefined;
  }
}
