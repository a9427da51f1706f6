/**
 * Checks that the audit is whole: each line follows the one it was written after, up to the newest on record.
 */

import { readText } from "../access-store.ts";
import { type AuditWriter, auditFiles, digestOf, headPath, linkOf, parseHead, readLines } from "./chain.ts";

export interface AuditCheck {
  readonly entries: number;
  /** Written by version 0.1.0, which chained nothing. */
  readonly unchained: number;
  /** What is wrong, with file and number; empty when nothing is. */
  readonly problems: readonly string[];
  /** Newest digest of each writer: noted down elsewhere, it also shows a chain that was made anew. */
  readonly digests: Readonly<Partial<Record<AuditWriter, string>>>;
}

const PROBLEMS_MAX = 50;

/**
 * Returns the problems that show that entries are gone or changed. A line that a power cut has torn is no
 * entry, and an administrator may take the oldest files away.
 */
export function lossesAmong(problems: readonly string[]): string[] {
  const hasUnreadable = problems.some((problem) => problem.includes("cannot be read"));
  return problems.filter((problem) =>
    problem.endsWith("at the beginning") ? hasUnreadable : /are missing|was changed$/.test(problem),
  );
}

export function checkAudit(folder: string): AuditCheck {
  const last = new Map<AuditWriter, { readonly n: number; readonly digest: string }>();
  const first = new Map<AuditWriter, number>();
  const problems: string[] = [];
  let entries = 0;
  let unchained = 0;
  const report = (problem: string): void => {
    if (problems.length < PROBLEMS_MAX) problems.push(problem);
  };
  for (const name of auditFiles(folder)) {
    for (const [at, line] of readLines(folder, name).entries()) {
      const where = `${name}, line ${at + 1}`;
      const link = linkOf(line);
      if (link === undefined) {
        if (!isEntry(line))
          report(`${where}: cannot be read; it was changed, or the power failed while it was written`);
        else if (last.size > 0) report(`${where}: was not written by Tardigrade`);
        else unchained += 1;
        continue;
      }
      entries += 1;
      const before = last.get(link.writer);
      if (before === undefined) first.set(link.writer, link.n);
      else if (link.n !== before.n + 1)
        report(`${where}: entries ${before.n + 1} to ${link.n - 1} are missing before it`);
      else if (link.after !== before.digest)
        report(`${where}: the entry before it (${before.n}) was changed`);
      last.set(link.writer, { n: link.n, digest: digestOf(line) });
    }
  }
  for (const writer of ["gateway", "cli"] as const) checkEnd(folder, writer, { first, last, report });
  const digests = Object.fromEntries([...last].map(([writer, { digest }]) => [writer, digest]));
  return { entries, unchained, problems, digests };
}

function checkEnd(
  folder: string,
  writer: AuditWriter,
  found: {
    readonly first: ReadonlyMap<AuditWriter, number>;
    readonly last: ReadonlyMap<AuditWriter, { readonly n: number; readonly digest: string }>;
    readonly report: (problem: string) => void;
  },
): void {
  const head = parseHead(readText(headPath(folder, writer)));
  const end = found.last.get(writer);
  if (head === undefined) {
    if (end !== undefined)
      found.report(
        `audit-${writer}.head: is missing, so entries that were removed from the end cannot be detected`,
      );
    return;
  }
  const begin = found.first.get(writer) ?? head.n + 1;
  if (begin > head.first)
    found.report(`${writer}: entries ${head.first} to ${begin - 1} are missing at the beginning`);
  if ((end?.n ?? 0) < head.n && begin <= head.n)
    found.report(`${writer}: entries ${(end?.n ?? 0) + 1} to ${head.n} are missing at the end`);
  if (end?.n === head.n && end.digest !== head.digest)
    found.report(`${writer}: the newest entry (${head.n}) was changed`);
}

function isEntry(line: string): boolean {
  try {
    return typeof (JSON.parse(line) as { timeMs?: unknown }).timeMs === "number";
  } catch {
    return false;
  }
}
