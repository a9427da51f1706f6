/** What a device's row keeps of its app's forms and tables. Nodes can merge it in any order, because the newer wins. */
import type { Forms } from "./exchange.ts";

/** Beside the tables that the shadow names, a row keeps so many, whose texts may still be on their way to it. */
const SPARE_TABLES_MAX = 8;

export interface StoredAppData {
  readonly forms?: Forms & { readonly atMs: number };
  /** The key is the text that names the table. */
  readonly tables?: Readonly<Record<string, { readonly json: string; readonly atMs: number }>>;
}

interface Row {
  appData?: StoredAppData;
  readonly desired: { readonly entries: object };
  readonly reported: { readonly entries: object };
}

/** With `isNewest`, the other's forms win whatever their time, because a gateway that runs alone has one order. */
export function takeAppData(row: Row, other: StoredAppData | undefined, isNewest = false): void {
  if (other === undefined) return;
  const own = row.appData ?? {};
  const isNewer = other.forms !== undefined && (isNewest || other.forms.atMs >= (own.forms?.atMs ?? 0));
  const forms = isNewer ? other.forms : own.forms;
  const named = [...Object.values(row.desired.entries), ...Object.values(row.reported.entries)];
  const all = Object.entries({ ...own.tables, ...other.tables });
  // What has just come is kept even if the clock was set back.
  const rankOf = ([text, { atMs }]: (typeof all)[number]): number =>
    isNewest && other.tables?.[text] ? Number.MAX_VALUE : atMs;
  const spare = all.filter(([text]) => !named.includes(text)).sort((a, b) => rankOf(b) - rankOf(a));
  const kept = all.filter((one) => spare.indexOf(one) < SPARE_TABLES_MAX);
  row.appData = { ...(forms && { forms }), tables: Object.fromEntries(kept) };
}
