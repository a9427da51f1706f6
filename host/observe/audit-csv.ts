/**
 * The audit as a table for spreadsheets. What somebody typed stays text there: a cell that begins like a
 * formula gets an apostrophe.
 */
import { type AuditEntry, argumentsOf, deedOf, targetOf, whoOf } from "../io/audit/entry.ts";

export async function* auditCsv(slices: AsyncIterable<readonly AuditEntry[]>): AsyncGenerator<string, void> {
  // Most gateways never export their audit.
  const { default: papaparse } = await import("papaparse");
  // A byte-order mark tells spreadsheets that it is UTF-8.
  yield `\uFEFF${COLUMNS.join(",")}\r\n`;
  for await (const entries of slices) {
    if (entries.length === 0) continue;
    const rows = papaparse.unparse(entries.map(rowOf), {
      columns: COLUMNS,
      escapeFormulae: true,
      header: false,
    });
    yield `${rows}\r\n`;
  }
}

const COLUMNS = ["time", "who", "from", "via", "action", "target", "arguments", "outcome", "more"];

function rowOf(entry: AuditEntry) {
  return {
    time: new Date(entry.timeMs).toISOString(),
    who: whoOf(entry),
    from: entry.from ?? "",
    via: entry.via,
    action: deedOf(entry),
    target: targetOf(entry),
    arguments: argumentsOf(entry),
    outcome: entry.code ?? entry.outcome,
    more: entry.more ?? "",
  };
}
