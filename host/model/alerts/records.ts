/** What is kept of alerts: in a file by a gateway that is alone, in the replicated store by a site. */

import type { ErrorCode, Severity } from "../../../protocols/table.ts";
import type {
  Acknowledgement,
  AlertLabels,
  AlertStep,
  AlertView,
  LastValue,
  NoticeDetails,
  Silence,
  Undelivered,
} from "../service/alerts.ts";
import type { Follower, Interlock } from "../service/automations.ts";
import type { Change } from "../service/insight.ts";
import type { Breach } from "./breach.ts";
import type { KINDS } from "./kinds.ts";

/** Something that is wrong with one device or one node. It stands until somebody sees that it is over. */
export interface Condition {
  readonly id: string;
  /** Conditions of one group that began together are one alert. */
  readonly group: string;
  readonly code: string;
  readonly severity: Severity;
  /** The rules that cannot see while it stands. If they have raised its severity, `ownSeverity` is the former. */
  readonly blindRules?: readonly string[];
  readonly ownSeverity?: Severity;
  readonly summary: string;
  /**
   * The further devices whose names or values are in its words. If that is unknown, it is absent, and nobody
   * who is limited to some devices gets those words (alert-filter.ts).
   */
  readonly reads?: readonly string[] | undefined;
  /** A summary that tells of its own device alone, for whoever may not have the other words. */
  readonly ownSummary?: string;
  /** The name of the rule that has found it. */
  readonly rule?: string;
  /** The only receiver of a notice. */
  readonly receiver?: string;
  readonly notice?: NoticeDetails;
  /** Follows the number where several devices have it: "are silent". */
  readonly ofMany?: string;
  readonly cause?: string;
  readonly advice?: string;
  readonly suspect?: string;
  /** The change that `suspect` names. The suspect is dropped when that change is undone. */
  readonly suspectedChange?: Pick<Change, "kind" | "what">;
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
  /** When its event last came again after a pause. An earlier acknowledgement was not meant for that. */
  readonly resumedMs?: number;
  readonly device?: string;
  /** Its device is idle on purpose, as a person has said or an entry of `ignore` has found. */
  readonly isOutOfService?: boolean;
  /** What the dashboard calls its device, if that is not its id. */
  readonly label?: string;
  readonly tags?: readonly string[];
  readonly place?: string;
  readonly gateway?: string;
  /** At a fleet server: the site that has worded it, or "" if it concerns all sites. */
  readonly site?: string;
  /** At a fleet server: the effects that its site has listed. */
  readonly siteEffects?: readonly string[];
  readonly values?: readonly LastValue[];
  /** While a condition stands whose key or `explains` is among these, this one is only its effect. */
  readonly follows?: readonly string[];
  /** Like `follows`, but it keeps its own alert, because programs wait for that. People get only the cause's. */
  readonly toldBy?: readonly string[];
  /** Such a cause stands now. The grouping sets this, and a fleet server takes it from the site's alert. */
  readonly isEffect?: boolean;
  readonly explains?: readonly string[];
  /** What a rule has found. Late data may move its start, whereas `sinceMs` above stays. */
  readonly breach?: Breach;
  /** The version of the check that found it. A finding with another version replaces the condition at once. */
  readonly version?: string;
}

export interface ClosedBreach extends Condition {
  readonly breach: Breach;
  /** Only "report" may notify anybody. "withdraw" says that the breach did not happen after all. */
  readonly outcome: "report" | "record" | "withdraw";
}

export interface KeptStep extends AlertStep {
  /** Its place among all notifications of the site. */
  readonly serial?: number;
  /** The receivers that had not taken it when the breach ended. They get a relapse, or the end. */
  readonly missed?: readonly string[];
  /** When the leader has first seen an acknowledgement. */
  readonly notedMs?: number;
  /** The tags to which the log-in that has acknowledged is limited. */
  readonly tags?: readonly string[];
  /** These receivers get an end without a beginning, because their devices' breach was over too soon. */
  readonly isPast?: boolean;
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

/** What one device has had to do with an alert. */
export interface AlertPart extends Pick<Condition, "code" | "severity" | "rule" | "sinceMs"> {
  readonly device: string;
  /** When its value became good again, and when it left the alert. */
  readonly endedMs?: number;
  readonly clearedMs?: number;
  /**
   * The device is among the effects. That is its "only" place, or it is "repeated" from an alert of its own.
   */
  readonly effect?: "only" | "repeated";
  /** A fleet server keeps these, because it does not have the devices at hand. */
  readonly tags?: readonly string[];
  readonly place?: string;
}

export interface KeptAlert extends AlertView {
  /** The devices that it has had so far (parts.ts). */
  readonly parts?: readonly AlertPart[];
  /** The devices that its id tells of. */
  readonly idReads?: readonly string[];
  readonly group: string;
  readonly sinceMs: number;
  /** When its first breach began. People see this, and `sinceMs` only groups the conditions. */
  readonly beganMs?: number;
  /** What effects may follow from, and when each ended; null while it lasts. */
  readonly explains: readonly (readonly [cause: string, endedMs: number | null])[];
  readonly history: readonly KeptStep[];
  readonly notifiedAs?: Pick<AlertView, "code" | "severity">;
  readonly notified?: Notified;
  readonly labels?: AlertLabels;
  /** What it said when it had the most devices. It is kept while fewer remain, for the resolved alert. */
  readonly peak?: Pick<
    AlertView,
    "summary" | "message" | "cause" | "advice" | "devices" | "deviceCount" | "place" | "reads"
  >;
}

/** After which silence a device is missed: while its connection stands, and after that ended. */
export interface Patience {
  readonly quietMs: number;
  readonly goneMs: number;
  /** It is no sleeper. */
  readonly stays?: boolean;
  /** A gateway that has just begun to serve it hears of it within this time, if that is below `quietMs`. */
  readonly arrivalMs?: number | undefined;
}

/** How far one recipient has come (deliveries.ts). */
export interface Delivery {
  /** The recipient is done with all serials up to this one, except those that were overtaken. */
  readonly upTo: number;
  readonly except: readonly number[];
  /** Why the last attempt failed. It is empty after a success. */
  readonly reason: string;
  readonly dropped: readonly Undelivered[];
}

export interface Tables {
  /** By id, with `@NODE` where each node has its own. Written by who serves the device, or by the node. */
  readonly conditions: Condition;
  /** The node that serves a device adds these, and the leader removes them (closed-breaches.ts). */
  readonly closed: ClosedBreach;
  /** The spans of the breaches that the leader has dealt with, by the id of their condition. */
  readonly reported: readonly (readonly [sinceMs: number, endedMs: number])[];
  /** Since when the site has had each version of a rule. */
  readonly rules: number;
  /** By keyOf(). Written by the leader alone, as are `sent` and `deliveries`. */
  readonly alerts: KeptAlert;
  /** The serial up to which each receiver has taken everything. */
  readonly sent: number;
  readonly deliveries: Delivery;
  /** The leader removes one that has run out. */
  readonly acknowledgements: Acknowledgement & { readonly timeMs: number };
  readonly silences: Silence & { readonly endedBy?: string };
  readonly patience: Patience;
  /** For how many milliseconds the site has listened for each overdue device (waiting-times.ts). */
  readonly waited: number;
  /** The last long time in which each node did not run, and the last one that was reported (absence.ts). */
  readonly gaps: { readonly fromMs: number; readonly toMs: number };
  /** What each node's clock showed lately. */
  readonly clocks: number;
  /** Each node writes its own, and the leader removes that of a node that has left the site. */
  readonly rulebooks: NodeRulebook;
  /** By the node and the entry's name. Each node writes its own. */
  readonly lent: LentRule;
}

/** An interlock or an output rule that one node has, and that another lacks. */
export interface LentRule {
  readonly node: string;
  /** Its name in a rulebook. */
  readonly holder: number;
  readonly entry: (Interlock & { readonly rank: "interlock" }) | (Follower & { readonly rank: "condition" });
}

/** The rules that a node follows, as checksums (control/automations/node-rules.ts). */
export interface NodeRulebook {
  readonly sections: Readonly<Record<string, number>>;
  /** The names of its interlocks and output rules. */
  readonly holders: readonly number[];
  /** Those that were removed on this node, and that another still has. */
  readonly dropped: readonly number[];
}

/** The key in `gaps` of the last time in which no node ran. */
export const SITE_GAP = "reported";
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

/** Returns whether it is the message of a `notify` step, whose end only some receivers get. */
export function isNotice({ code }: Pick<AlertView, "code">): boolean {
  return code === "AUTOMATION_NOTICE";
}

/** A list of `reads` ends here. Words that tell of more devices count as words of which that is unknown. */
const READS_MAX = 64;

/**
 * Returns the devices as the field `reads` has them: in order, each once, and without those that are `own`.
 */
export function readsOf(
  devices: readonly string[] | undefined,
  own: readonly (string | undefined)[] = [],
): readonly string[] | undefined {
  if (devices === undefined) return undefined;
  const others = new Set(devices);
  for (const device of ["", ...own]) others.delete(device ?? "");
  return others.size > READS_MAX ? undefined : [...others].sort();
}

export function hasEnded({ breach }: Condition): boolean {
  return breach?.endedMs !== undefined;
}

export function viewOf({
  group,
  explains,
  notifiedAs,
  notified,
  labels,
  peak,
  parts,
  idReads,
  beganMs,
  history,
  ...view
}: KeptAlert): AlertView {
  return {
    ...view,
    sinceMs: beganMs ?? view.sinceMs,
    history: history.map(({ serial, replaces, missed, notedMs, tags, isPast, ...step }) => step),
  };
}

/** Tables by name; those of a later version are kept as they are. */
export class TableMaps extends Map<string, Map<string, unknown>> {
  of<T extends Table>(table: T): Map<string, Tables[T]> {
    if (!this.has(table)) this.set(table, new Map());
    return this.get(table) as Map<string, Tables[T]>;
  }
}

export interface Finding extends Partial<Omit<Condition, "id">> {
  readonly code: keyof typeof KINDS | ErrorCode;
  readonly summary: string;
}
