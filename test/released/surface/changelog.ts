/** A public name of the last release may go only if the changelog tells its users so. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { LAST_VERSION } from "../versions.ts";

/** Each row, such as a command or an entry point, has its entries, such as options or exports. */
export type Rows = Readonly<Record<string, readonly string[]>>;

export function pinned<T = Rows>(name: "names" | "topics" | "types" | "values"): T {
  return JSON.parse(readFileSync(join(import.meta.dirname, `${name}.json`), "utf8"));
}

/** Says whether the sections above that of the last release have this name, whole and in backticks. */
export function isAnnounced(name: string, changelog: string = readChangelog()): boolean {
  const later = changelog.slice(0, Math.max(0, changelog.indexOf(`\n## [${LAST_VERSION}]`)));
  const whole = new RegExp(`(?<![\\w-])${name.replace(/[^\w ]/g, "\\$&")}(?![\\w-]|[./]\\w)`);
  return (later.match(/`[^`]+`/g) ?? []).some((code) => whole.test(code));
}

/** Lists the rows, and the entries of the other rows, that have gone without a word in the changelog. */
export function goneSilently(before: Rows, now: Rows, changelog: string = readChangelog()): string[] {
  return Object.entries(before).flatMap(([row, entries]) => {
    // A command whose arguments have become optional still takes them.
    const left = now[row] ?? now[row.replaceAll("<>", "[]")];
    if (left === undefined) return isAnnounced(nameOfRow(row), changelog) ? [] : [row];
    return entries
      .filter((entry) => !left.includes(entry) && !isAnnounced(nameOfEntry(entry), changelog))
      .map((entry) => `${row} ${entry}`);
  });
}

/** `tardi device add <>` is known as "tardi device add", and `GET /api/info` as "/api/info". */
function nameOfRow(row: string): string {
  return row.replace(/( (<>|\[\]))+$/, "").replace(/^[A-Z]+ (?=\/)/, "");
}

/** `-c, --config <>` is known as "--config", and `answer.devices[].id` as "id". */
function nameOfEntry(entry: string): string {
  return /--[\w-]+/.exec(entry)?.[0] ?? entry.replace(/: \w+$/, "").replace(/^.*\./, "");
}

function readChangelog(): string {
  return readFileSync(join(import.meta.dirname, "../../../CHANGELOG.md"), "utf8");
}
