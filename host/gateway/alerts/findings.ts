/** How watches say what they see. Saying the same again changes nothing. */
import { ERRORS } from "../../../protocols/table.ts";
import { KINDS } from "../../model/alerts/kinds.ts";
import { rankOf } from "../../model/alerts/match.ts";
import { type Condition, type Finding, readsOf } from "../../model/alerts/records.ts";
import type { LastValue } from "../../model/service/alerts.ts";
import { nameOfValue } from "../../model/wording/labels.ts";
import type { SeriesName } from "../control/expressions/series-name.ts";
import type { DeviceRow } from "../data/state/device-row.ts";
import type { Meanings } from "../data/state/meanings.ts";
import { nameOf } from "../data/state/summary.ts";
import type { GatewayHost } from "../feature-api/feature.ts";
import type { Blindness } from "./blindness.ts";
import { isUndone, type Suspect, suspectOf } from "./causes/causes.ts";
import type { DeviceExpressions } from "./device-expressions.ts";
import type { WriteBehind } from "./write-behind.ts";

const VALUES_MAX = 6;
const CAUSES_MAX = 16;
/** Searches for a suspect in ten seconds: a fleet that breaks at once has one. */
const SEARCHES_MAX = 20;
/**
 * A condition whose values have changed is written again after this long. With very many conditions it takes
 * longer, so that the records get a bounded number of writes each second.
 */
const REFRESH_MS = { least: 30_000, perCondition: 200, most: 600_000 };
/** One look finds the blind rules of at most this many conditions again. The others take turns. */
const MARKS_MAX = 200;
const CODES = { ...ERRORS, ...KINDS };

export class Findings {
  readonly conditions: WriteBehind<"conditions">;
  readonly #host: GatewayHost;
  readonly #gateway: string | undefined;
  readonly #expressions: DeviceExpressions | undefined;
  readonly #blindness: Blindness | undefined;
  /** When this node last wrote each condition, by the monotonic clock. */
  readonly #writtenMs = new Map<string, number>();
  #searchesMs: readonly number[] = [];
  #looks = 0;

  constructor(
    host: GatewayHost,
    conditions: WriteBehind<"conditions">,
    gateway: string | undefined,
    rules?: { readonly expressions: DeviceExpressions; readonly blindness: Blindness },
  ) {
    this.#host = host;
    this.#expressions = rules?.expressions;
    this.#blindness = rules?.blindness;
    this.conditions = conditions;
    this.#gateway = gateway;
  }

  /** The key of a condition that each node has for itself. */
  own(id: string): string {
    return `${id}@${this.#gateway ?? ""}`;
  }

  has(key: string): boolean {
    return this.conditions.get(key) !== undefined;
  }

  /** Returns whether a condition stands that has this key, or that explains it. */
  explains(cause: string): boolean {
    return (
      this.has(cause) || [...this.conditions.all().values()].some((one) => one.explains?.includes(cause))
    );
  }

  /** Returns the devices that have a condition. Nothing needs to be cleared for the others. */
  devices(): ReadonlySet<string | undefined> {
    return new Set(Array.from(this.conditions.all(), ([, { device }]) => device));
  }

  /** Returns the keys of the conditions that would keep a device's messages from arriving. */
  outagesOf({ id, board, heardBy }: DeviceRow): string[] {
    const own = [`serial ${id}`, `firmata ${id}`, `modbus ${id}`, `plugin ${board}`, "broker", "disk-full"];
    return [...own.map((one) => this.own(one)), ...(heardBy === undefined ? [] : [`box ${heardBy}`])];
  }

  /** Returns the keys of the conditions about the values that a reader, such as "interlock leak", reads. */
  keysConcerning(reader: string): readonly string[] {
    const concerns = this.#blindness?.concerning(reader);
    const found = [...this.conditions.all()].filter(([, one]) => concerns?.(one));
    return found.slice(0, CAUSES_MAX).map(([key]) => key);
  }

  /** Returns whether an alert rule reads this metric or state. */
  isWatched(row: DeviceRow, name: string): boolean {
    return this.#blindness?.hasRule(row, name) ?? false;
  }

  ofNode(id: string, finding: Finding): void {
    this.#set(this.own(id), id, { reads: [], ...finding, ...(this.#gateway && { gateway: this.#gateway }) });
  }

  ofDevice(id: string, row: DeviceRow, given: Finding): void {
    const finding = { ...(row.id && { device: row.id }), ...this.withAdvice(given, row.id) };
    if (!this.#isDue(id, finding)) return;
    const values = valuesOf(this.#host.meanings, row);
    this.#set(id, id, { values, ...finding });
  }

  /** Returns the finding of a rule with the present values in its advice. */
  withAdvice(finding: Finding, device: string): Finding {
    const filled = finding.rule && finding.advice && this.#expressions?.fillAdvice(finding.advice, device);
    if (!filled) return finding;
    const reads = [...(finding.reads ?? []), ...filled.reads];
    // Without other devices in the summary, only the advice has to be withheld.
    const isSummaryOwn = readsOf(finding.reads ?? [], [device])?.length === 0;
    const hasOthers = filled.reads.some((one) => one !== device);
    return {
      ...(isSummaryOwn && hasOthers && { ownSummary: finding.summary }),
      ...finding,
      advice: filled.text,
      reads,
    };
  }

  ofSite(id: string, finding: Finding): void {
    this.#set(id, id, finding);
  }

  clear(key: string): void {
    this.#writtenMs.delete(key);
    this.conditions.set(key, undefined);
  }

  /** A removed device has no conditions, and silences find the others by their tags and place of today. */
  followDevices(): void {
    const { row: rowOf, ownership } = this.#host;
    for (const [key, { label, tags, place, isOutOfService, ...condition }] of this.conditions.all()) {
      const row = rowOf(condition.device ?? "");
      if (row === undefined || !ownership.serves(row.id)) continue;
      const notes = this.#notesOf(row, condition, isOutOfService);
      if (row.isRemoved && key === condition.id) this.clear(key);
      else if (JSON.stringify({ label, tags, place, isOutOfService }) !== JSON.stringify(notes))
        this.conditions.set(key, { ...condition, ...notes });
    }
    this.#expressions?.dropUnused();
  }

  /** A change that has been undone is no suspect any more. */
  followSuspects(): void {
    for (const [key, known] of this.conditions.all()) {
      if (known.suspectedChange === undefined) continue;
      const { suspect: _, suspectedChange, ...condition } = known;
      const { device = "" } = condition;
      if (this.#host.ownership.serves(device) && isUndone(this.#host, device, suspectedChange))
        this.conditions.set(key, condition);
    }
  }

  /** A condition's severity follows the rules that it blinds, also when rules are edited or devices are tagged. */
  followRules(): void {
    const { ownership } = this.#host;
    const all = [...this.conditions.all()];
    const turns = Math.ceil(all.length / MARKS_MAX);
    this.#looks += 1;
    for (const [at, [key, known]] of all.entries()) {
      const { id, device } = known;
      // Without log replication, a node that has taken a silent device over knows nothing about it.
      if (device !== undefined && this.#host.row(device) === undefined) continue;
      const isOurs =
        key !== id ? key === this.own(id) : device ? ownership.serves(device) : ownership.isSpokesman;
      const marked = isOurs && (at + this.#looks) % turns === 0 ? this.#blindness?.mark(known) : undefined;
      if (marked && `${marked.severity} ${marked.blindRules}` !== `${known.severity} ${known.blindRules}`)
        this.conditions.set(key, marked);
    }
  }

  /** Returns the condition that a finding stands for. One that is `known` keeps its place in its alert. */
  conditionOf(id: string, finding: Finding, known: Condition | undefined): Condition {
    const nowMs = this.#host.clock.wallMs();
    const isNew = known === undefined && !finding.breach?.isClosed;
    const { suspect, suspectedChange } = isNew
      ? this.#suspectOf({ sinceMs: nowMs, ...finding })
      : (known ?? {});
    const condition = {
      ...(suspect && { suspect }),
      ...(suspectedChange && { suspectedChange }),
      id,
      group: id,
      severity: CODES[finding.code].severity,
      sinceMs: nowMs,
      foundMs: nowMs,
      ...this.#notesOf(this.#host.row(finding.device ?? ""), finding, known?.isOutOfService),
      ...finding,
      reads: readsOfFinding(finding),
      ...(known && { group: known.group, sinceMs: known.sinceMs, foundMs: known.foundMs }),
    };
    return this.#blindness?.mark(condition) ?? condition;
  }

  #notesOf(
    row: DeviceRow | undefined,
    { code, breach }: Pick<Condition, "code" | "breach">,
    wasIdle = false,
  ): Pick<Condition, "label" | "tags" | "place" | "isOutOfService"> {
    if (row === undefined) return {};
    // A breach that has ended while its device was idle is no news when the device is needed again.
    const staysIdle = wasIdle && breach?.endedMs !== undefined;
    return {
      ...(nameOf(row) !== row.id && { label: nameOf(row) }),
      ...(row.tags && { tags: row.tags }),
      ...(row.place && { place: row.place }),
      ...((row.isOutOfService || staysIdle || this.#expressions?.isIdle(row, code, wasIdle)) && {
        isOutOfService: true,
      }),
    };
  }

  #set(key: string, id: string, finding: Finding): void {
    const known = this.conditions.get(key);
    if (!this.#isDue(key, finding) && known?.message === finding.message) return;
    this.#writtenMs.set(key, this.#host.clock.monotonicMs());
    this.conditions.set(key, this.conditionOf(id, finding, known));
  }

  #isDue(key: string, finding: Finding): boolean {
    const known = this.conditions.get(key);
    if (known === undefined || isNews(finding, known)) return true;
    const { code, severity = CODES[code].severity, summary, advice, rule, breach, values } = finding;
    // Only an edit of its rule lowers the severity of a condition.
    if (severity !== (known.ownSeverity ?? known.severity)) return breach !== undefined;
    const isSameText = summary === known.summary && (rule === undefined || advice === known.advice);
    if (isSameText && (values ?? known.values)?.[0]?.value === known.values?.[0]?.value) return false;
    const ageMs = this.#host.clock.monotonicMs() - (this.#writtenMs.get(key) ?? Number.NEGATIVE_INFINITY);
    return (
      ageMs >=
      Math.min(Math.max(REFRESH_MS.least, REFRESH_MS.perCondition * this.#writtenMs.size), REFRESH_MS.most)
    );
  }

  #suspectOf({ device, ...finding }: Finding & { readonly sinceMs: number }): Suspect {
    const nowMs = this.#host.clock.monotonicMs();
    this.#searchesMs = this.#searchesMs.filter((ms) => nowMs - ms < 10_000);
    if (device === undefined || this.#searchesMs.length >= SEARCHES_MAX) return {};
    this.#searchesMs = [...this.#searchesMs, nowMs];
    return suspectOf(this.#host, device, finding);
  }
}

/**
 * A watch that tells of further devices must name them in `reads`. What is about the whole site may tell of
 * any.
 */
function readsOfFinding(finding: Finding): Condition["reads"] {
  if ("reads" in finding) return readsOf(finding.reads, [finding.device]);
  return (finding.device ?? finding.gateway) === undefined ? undefined : [];
}

function isNews(finding: Finding, known: Condition): boolean {
  const { code, severity = CODES[code].severity, occurrences, breach, version } = finding;
  return (
    code !== known.code ||
    rankOf(severity) > rankOf(known.ownSeverity ?? known.severity) ||
    occurrences !== known.occurrences ||
    version !== known.version ||
    readsOfFinding(finding)?.join() !== known.reads?.join() ||
    breach?.sinceMs !== known.breach?.sinceMs ||
    breach?.endedMs !== known.breach?.endedMs
  );
}

export function valuesOf(meanings: Meanings, row: DeviceRow, only?: string): readonly LastValue[] {
  return Object.entries(row.values)
    .filter(([metric, { value }]) => (only ?? metric) === metric && Number.isFinite(value))
    .slice(0, VALUES_MAX)
    .map(([metric, { value, unit, timeMs }]) => {
      const label = nameOfValue(metric, meanings.ofMetric(row, metric).label);
      return { device: row.id, metric, ...(label !== metric && { label }), value, unit, timeMs };
    });
}

/** Returns what the dashboard calls a value, as in "Dissolved oxygen of Tank 2". */
export function titleOf(meanings: Meanings, { row, subject, name }: SeriesName): string {
  const { label } = subject === "metric" ? meanings.ofMetric(row, name) : meanings.ofState(row, name);
  return `${nameOfValue(name, label)} of ${nameOf(row)}`;
}
