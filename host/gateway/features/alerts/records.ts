/** What is kept of alerts: in a file by a gateway that is alone, in the replicated store by a site. */
import type { Severity } from "../../../../protocols/table.ts";
import type { AlertLabels, AlertStep, AlertView, LastValue, Remark, Silence } from "./types.ts";

/** Something that is wrong with one device or one box. It stands until somebody sees that it is over. */
export interface Condition {
  readonly id: string;
  /** Conditions of one group that began together are one alert. */
  readonly group: string;
  readonly code: string;
  readonly severity: Severity;
  readonly summary: string;
  /** Follows the number where several devices have it: "are silent". */
  readonly ofMany?: string;
  readonly cause?: string;
  readonly advice?: string;
  readonly suspect?: string;
  /** In the place of summary, cause and advice in a row. */
  readonly message?: string;
  readonly sinceMs: number;
  /** It may have begun so much later: nobody knows what happened between two messages. */
  readonly slackMs?: number;
  readonly foundMs: number;
  /** Its alert is sent at once, whatever `waitSeconds` says. */
  readonly isUrgent?: boolean;
  /** How often its event has happened. */
  readonly occurrences?: number;
  readonly device?: string;
  readonly tags?: readonly string[];
  readonly place?: string;
  readonly gateway?: string;
  readonly values?: readonly LastValue[];
  /** While a condition stands whose key or `explains` is among these, this one is only its effect. */
  readonly follows?: readonly string[];
  readonly explains?: readonly string[];
}

export interface KeptStep extends AlertStep {
  /** Its place among all notifications of the site. */
  readonly serial?: number;
  /** The code and severity under which the receivers knew the alert before it worsened. */
  readonly replaces?: Pick<AlertView, "code" | "severity">;
}

/** What an alert was about when it was last sent. */
export interface Notified {
  readonly timeMs: number;
  /** How often it has been sent again. */
  readonly updates: number;
  /** The number of its conditions, the sum of their occurrences, and their hashes if they are few. */
  readonly count: number;
  readonly occurrences: number;
  readonly members: readonly number[];
}

export interface KeptAlert extends AlertView {
  readonly group: string;
  readonly sinceMs: number;
  /** What effects may follow from, and when each ended; null while it lasts. */
  readonly explains: readonly (readonly [cause: string, endedMs: number | null])[];
  readonly history: readonly KeptStep[];
  readonly notifiedAs?: Pick<AlertView, "code" | "severity">;
  readonly notified?: Notified;
  readonly labels?: AlertLabels;
  /** What it said when it had the most devices. It is kept while fewer remain, for the resolved alert. */
  readonly peak?: Pick<
    AlertView,
    "summary" | "message" | "cause" | "advice" | "devices" | "deviceCount" | "place"
  >;
}

/** After which silence a device is missed: while its connection stands, and after that ended. */
export interface Patience {
  readonly quietMs: number;
  readonly goneMs: number;
  /** It is no sleeper. */
  readonly stays?: boolean;
}

export interface Tables {
  /** By id, with `@box` where each box has its own. Written by who serves the device, or by the box. */
  readonly conditions: Condition;
  /** By keyOf(). Written by the leader alone, as is `sent`. */
  readonly alerts: KeptAlert;
  /** The last serial that each receiver has taken. */
  readonly sent: number;
  readonly acknowledgements: Remark & { readonly timeMs: number };
  readonly silences: Silence & { readonly endedBy?: string };
  readonly patience: Patience;
  /** What each box's clock showed lately. */
  readonly clocks: number;
}
export type Table = keyof Tables;

export interface Records {
  /** Nobody else writes them. */
  readonly isLocal: boolean;
  /** False until it is known what is kept. */
  readonly isLoaded: boolean;
  all<T extends Table>(table: T): ReadonlyMap<string, Tables[T]>;
  /** Undefined removes. Resolves when all() shows it. */
  write<T extends Table>(table: T, key: string, value: Tables[T] | undefined): Promise<void>;
  /** In this order, and each only over what all() shows now: a former leader's write fails. */
  replace<T extends Table>(table: T, entries: ReadonlyMap<string, Tables[T]>): Promise<void>;
  /** Resolves when what all() shows is durable. */
  flush(): Promise<void>;
  onChange: (table: Table) => void;
}

export function keyOf({ id, raisedMs }: Pick<AlertView, "id" | "raisedMs">): string {
  return `${raisedMs} ${id}`;
}

export function isOpen({ clearedMs }: AlertView): boolean {
  return clearedMs === undefined;
}

export function viewOf({
  group,
  explains,
  notifiedAs,
  notified,
  labels,
  peak,
  history,
  ...view
}: KeptAlert): AlertView {
  return { ...view, history: history.map(({ serial, replaces, ...step }) => step) };
}

/** Tables by name; those of a later version are kept as they are. */
export class TableMaps extends Map<string, Map<string, unknown>> {
  of<T extends Table>(table: T): Map<string, Tables[T]> {
    if (!this.has(table)) this.set(table, new Map());
    return this.get(table) as Map<string, Tables[T]>;
  }
}
