/** What a device's row keeps of its app's forms, tables and totals. Nodes can merge it in any order, because the newer wins. */
import type { Total } from "../../../protocols/app-data.ts";
import type { Value } from "../../../protocols/messages.generated.ts";
import type { InheritedView } from "../service/replacements.ts";
import type { Forms } from "./exchange.ts";
import type { TableUnits } from "./table-units.ts";

/** Beside the tables that the shadow names, a row keeps so many, whose texts may still be on their way to it. */
const SPARE_TABLES_MAX = 8;

export interface StoredTable {
  readonly json: string;
  readonly atMs: number;
  /** What its numbers meant to the app for which it was written. Older versions did not note that. */
  readonly units?: TableUnits | undefined;
}

/** A part that belongs to one life of a board. Its revision is above the one before, and at least the time of writing. */
interface OfLife {
  readonly life: number;
  readonly revision: number;
}

export interface StoredTotals extends OfLife {
  /** The version of the app that has reported them. */
  readonly version: string;
  readonly list: readonly Total[];
}

export interface Inherited extends InheritedView {
  readonly table?: Omit<StoredTable, "atMs">;
  readonly isPlainState?: boolean;
  /** The app has only added to this total, so the new board's count can be added too. */
  readonly isCount?: boolean;
  readonly ticket?: number;
  /** A person has asked for it. */
  readonly isWanted?: boolean;
  /** The new board's app has it under this older name, and cannot take the value. Its update will take over another one. */
  readonly formerName?: string;
  /** What the new board had instead at the last look. */
  readonly found?: { readonly version: string; readonly value: Value };
  /**
   * Somebody has changed it at the new board, from this value if that is known. A value that equals its original has
   * lost the change, as in a rollback.
   */
  readonly change?: { readonly original?: Value | undefined };
}

/** What is left to do since this life has replaced another. */
export interface Replacement extends OfLife {
  readonly atMs: number;
  readonly values: readonly Inherited[];
  /** The old board has reported no totals, and the new one has not shown yet whether the app has any. */
  readonly lacksTotals: boolean;
  /** The old board's last readings, among which are its daily amounts. They are kept while the new board's loads must wait. */
  readonly lastReadings?:
    | readonly {
        readonly name: string;
        readonly value: number;
        readonly timeMs: number;
        readonly unit: string;
      }[]
    | undefined;
  /** The new board has asked whether it may drive its loads. */
  readonly hasAsked?: boolean;
}

export interface StoredAppData {
  readonly totals?: StoredTotals;
  readonly replacement?: Replacement;
  readonly forms?: Forms & { readonly atMs: number };
  /** The key is the text that names the table. */
  readonly tables?: Readonly<Record<string, StoredTable>>;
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
  const [totals, replacement] = [
    newerOf(own.totals, other.totals),
    newerOf(own.replacement, other.replacement),
  ];
  const parts = { ...(forms && { forms }), ...(totals && { totals }), ...(replacement && { replacement }) };
  row.appData = { ...parts, tables: Object.fromEntries(kept) };
}

function newerOf<Part extends OfLife>(one: Part | undefined, other: Part | undefined): Part | undefined {
  return (other?.revision ?? 0) >= (one?.revision ?? 0) ? (other ?? one) : one;
}
