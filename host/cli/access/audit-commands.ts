/** `tardi audit`: reads the data folder, so that it works beside a running gateway and without one. */
import { requestError } from "../../../protocols/error.ts";
import { type AuditEntry, argumentsOf, deedOf, targetOf, whoOf } from "../../io/audit/entry.ts";
import { checkAuditIn, exportAuditFile, searchAuditIn } from "../../server/access/audit-files.ts";
import { green, print, printJson, red, table } from "../../terminal/output.ts";
import { rangeOf, type TypedRange } from "../time-range.ts";

const WAYS: readonly string[] = ["http", "mqtt", "cli", "proxy", "automation"];

interface Range extends TypedRange {
  readonly data: string;
}

export async function auditSearch(
  text: string | undefined,
  options: Range & {
    readonly who?: string;
    readonly device?: string;
    readonly via?: string;
    readonly failed?: boolean;
    readonly limit: number;
    readonly json?: boolean;
  },
): Promise<void> {
  const { who, device, via, failed = false, limit } = options;
  if (via !== undefined && !WAYS.includes(via))
    throw requestError(`--via ${via} is not a known interface; use ${WAYS.join(", ")}.`);
  const entries = await searchAuditIn(options.data, {
    ...rangeOf(options),
    ...(who === undefined ? {} : { who }),
    ...(device === undefined ? {} : { target: device }),
    ...(text === undefined ? {} : { text }),
    ...(via === undefined ? {} : { via: via as AuditEntry["via"] }),
    failed,
    limit,
  });
  if (options.json) return printJson({ entries });
  if (entries.length === 0) return print("No audit entry matches.");
  print(table(["when", "who", "from", "what", "to", "with", "ended"], entries.map(rowOf)));
  if (entries.length === limit) print(`Showing the newest ${limit} entries; raise --limit to see more.`);
}

export async function auditExport(file: string, options: Range): Promise<void> {
  const count = await exportAuditFile(options.data, file, rangeOf(options));
  print(`Wrote ${count} entries to ${file}.`);
}

/** Exit code: 1 when something is wrong. */
export function auditCheck(options: { readonly data: string; readonly json?: boolean }): number {
  const { entries, unchained, problems, digests } = checkAuditIn(options.data);
  if (options.json) printJson({ entries, unchained, problems, digests });
  else {
    const former =
      unchained === 0 ? "" : `, and ${unchained} entries from version 0.1.0, which cannot be verified`;
    print(`${problems.length === 0 ? green("whole") : red("changed")}: ${entries} entries${former}`);
    for (const problem of problems) print(`  ${shown(problem)}`);
    for (const [writer, digest] of Object.entries(digests)) print(`latest digest of ${writer}: ${digest}`);
  }
  return problems.length === 0 ? 0 : 1;
}

function rowOf(entry: AuditEntry): string[] {
  const { timeMs, from = "", outcome, code, more } = entry;
  const ended = `${code ?? outcome}${more === undefined ? "" : ` (${more} more)`}`;
  return [
    localTime(timeMs),
    whoOf(entry),
    from,
    deedOf(entry),
    targetOf(entry),
    argumentsOf(entry),
    ended,
  ].map(shown);
}

/** What somebody sent must not steer a terminal. */
function shown(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these are looked for
  return text.replace(/[\u0000-\u001f\u007f-\u009f]/g, "\uFFFD");
}

function localTime(timeMs: number): string {
  const date = new Date(timeMs);
  const two = (value: number): string => String(value).padStart(2, "0");
  const day = `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`;
  return `${day} ${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;
}
