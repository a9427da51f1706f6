/** Raises alerts for expressions that cannot work: no device has a value, or a result stays unknown. */

import { nearest } from "../../../../protocols/nearest.ts";
import type { Finding } from "../../../model/alerts/records.ts";
import type { DeviceMatch } from "../../../model/service/alerts.ts";
import { isSameValue, wordsOfState } from "../../../model/value-words.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { declaredStatesOf } from "../../data/state/meanings.ts";
import type { AlertParts } from "../alert-parts.ts";
import { type Expression, guardedIn, isOwn } from "../expressions/expression.ts";
import type { Formula } from "../expressions/formula.ts";
import { findSeries, type Source } from "../expressions/source.ts";
import type { Sources } from "../expressions/sources.ts";
import { type Input, TRIGGER_DEVICE } from "../expressions/translation.ts";

/** The id under which one node of a site does what belongs to no device. */
export const COORDINATOR = "bridge";
const MINUTE_MS = 60_000;
/** The devices of a new site get this long to report. */
const PATIENCE_MS = 10 * MINUTE_MS;
/** After a start, a device that seldom reports gets up to this long for its first message. */
const ARRIVAL_MS_MAX = 60 * MINUTE_MS;
/** An alert about any further input does not count as the cause of an unknown result. */
const CAUSES_MAX = 16;

/** Returns what to write instead of a bare name that the rule's own devices lack. */
export type Advise = (input: Input) => string | undefined;

export interface Watched {
  readonly name: string;
  /** The key of the computed value that the formula gives. */
  readonly gives?: string;
  /** The node that serves this device looks after it. */
  readonly owner: string;
  /** It is empty for the site as a whole. */
  readonly device: string;
  readonly formula: Formula;
}

/**
 * Returns a sentence about the first value in the expressions that no device has. A value may be absent
 * if they or the `guards` test it with known().
 */
export function missingValueOf(
  sources: Sources,
  match: DeviceMatch,
  expressions: readonly Expression[],
  guards: readonly Expression[] = [],
  advise?: Advise,
): string | undefined {
  const guarded = [...expressions, ...guards].flatMap(({ root, inputs }) => guardedIn(root, inputs));
  for (const input of expressions.flatMap(({ inputs }) => inputs)) {
    if ((input.clock ?? input.trigger ?? input.word) !== undefined || input.device === TRIGGER_DEVICE)
      continue;
    const rows = sources.rowsOf(isOwn(input) ? match : input);
    if (rows.length === 0) return missingText(input, rows);
    if (guarded.includes(input.text)) continue;
    if (input.key === "" || rows.every(({ isOutOfService }) => isOutOfService)) continue;
    if (rows.some((row) => findSeries(row, input.key) || sources.computed?.has(row.id, input.key))) continue;
    return missingText(input, rows, advise);
  }
  return undefined;
}

/** Says that none of these devices has an input's value, and what may have been meant. */
export function missingText(input: Input, rows: readonly DeviceRow[], advise?: Advise): string {
  const { text, key } = input;
  if (rows.length === 0) return `No device matches the id, tag or place for ${text}.`;
  const advice = isOwn(input) && advise?.(input);
  if (advice) return `No device has the value in ${text}; ${advice}.`;
  const names = rows.flatMap(({ values, reported }) => Object.keys({ ...values, ...reported.entries }));
  const words = rows.flatMap((row) => [
    ...Object.values(row.stateWords ?? {}).flat(),
    ...(declaredStatesOf(row)?.flatMap((state) => state.accepts?.choices ?? wordsOfState(state) ?? []) ?? []),
  ]);
  const isWord = words.some((word) => isSameValue(word, text));
  const near = isWord ? `"${text}", in quotes` : nearest(key, [...new Set(names)])?.replaceAll("-", "_");
  return `No device has the value in ${text}${near ? `; did you mean ${near}?` : "."}`;
}

export class BlindSpots {
  readonly #parts: AlertParts;
  /** What is watched, such as "automation". */
  readonly #kind: string;
  /** What the last look has found, by the id of its condition. */
  #spots = new Map<string, { readonly sinceMs: number; readonly patienceMs: number }>();
  #dueMs: number;

  constructor(parts: AlertParts, kind: string) {
    this.#parts = parts;
    this.#kind = kind;
    this.#dueMs = parts.host.clock.monotonicMs() + MINUTE_MS;
  }

  /** Does its work once a minute. `problemOf` says what an entry of the settings lacks. */
  look<Entry extends { readonly name: string }>(
    entries: readonly Entry[],
    problemOf: (entry: Entry) => string | undefined,
    watched: () => Iterable<Watched> = () => [],
  ): void {
    const { host, findings, alerting, sources } = this.#parts;
    const kind = this.#kind;
    const before = this.#spots;
    const nowMs = host.clock.monotonicMs();
    if (nowMs < this.#dueMs || !alerting.site.records.isLoaded) return;
    this.#dueMs = nowMs + MINUTE_MS;
    this.#spots = new Map();
    const idleId = (name: string): string => `blind ${COORDINATOR} ${kind} ${name}`;
    const found = (id: string, finding: Finding, patienceMs = PATIENCE_MS): void => {
      const { sinceMs = nowMs, patienceMs: earlierMs = 0 } = before.get(id) ?? {};
      this.#spots.set(id, { sinceMs, patienceMs });
      // If an awaited device has only just reported, its results may not be computed yet.
      if (nowMs - sinceMs >= Math.max(patienceMs, earlierMs)) findings.ofSite(id, finding);
    };
    const advice = `Correct or remove the ${kind}.`;
    for (const entry of host.ownership.isSpokesman ? entries : []) {
      const cause = problemOf(entry);
      const summary = `The ${kind} ${entry.name} cannot work`;
      if (cause !== undefined) found(idleId(entry.name), { code: "RULE_IDLE", summary, cause, advice });
    }
    for (const { name, gives, owner, device, formula } of watched()) {
      if (host.row(device)?.isOutOfService) continue;
      const presentMs = formula.presentMs();
      const missing = formula.missingAt(presentMs);
      const blind = {
        code: "VALUE_UNKNOWN",
        group: `blind ${kind} ${name}`,
        summary: `The ${kind} ${name} has no result${device && ` for ${device}`}`,
        ofMany: `give the ${kind} ${name} no result`,
        ...(device && { device }),
      } as const;
      const id = `blind ${owner} ${kind} ${name} of ${device}`;
      const { windowMs } = formula;
      const isWaiting = missing.length === 0 && windowMs > 0 && formula.resultAt(presentMs) === undefined;
      const unfilled = { ...blind, cause: "Its window has too few readings, and does not fill up." };
      if (isWaiting && formula.isFilling(presentMs))
        found(`${id} window`, unfilled, PATIENCE_MS + 2 * windowMs);
      if (missing.length === 0) continue;
      // A tag may include devices that have nothing to do with the rule.
      const own = formula.sources.filter((one) => one.device === device);
      if (own.length > 0 && own.every(({ series }) => !series)) continue;
      const unknown = missing.filter((one) => one.series || own.includes(one)).slice(0, 5);
      if (unknown.length === 0) continue;
      const causes = unknown.flatMap((one) => [
        one,
        ...(sources.computed?.inputsOf(one.device, one.name) ?? []),
      ]);
      const patienceMs = Math.max(PATIENCE_MS, ...causes.map((one) => this.#arrivalMsOf(one.device)));
      const listed = unknown.map((one) => `${one.name} of ${one.device}`).join(", ");
      const cause = formula.describeAmbiguity() ?? `These values are missing or too old: ${listed}.`;
      const ownKey = `unknown ${device} ${gives}`;
      const causeKeys = new Set(causes.slice(0, CAUSES_MAX).flatMap(causeKeysOf));
      const follows = [idleId(name), ...causeKeys].filter((key) => key !== ownKey);
      const reads = formula.sources.map((one) => one.device);
      found(
        id,
        { ...blind, cause, reads, ownSummary: blind.summary, follows, ...(gives && { explains: [ownKey] }) },
        patienceMs,
      );
    }
    for (const id of findings.conditions.all().keys()) {
      const [, owner = ""] = id.split(" ", 2);
      if (id.startsWith(`blind ${owner} ${kind} `) && !this.#spots.has(id) && host.ownership.serves(owner))
        findings.clear(id);
    }
  }

  /** The readings that a device has sent while the gateway was away are lost, which is not its fault. */
  #arrivalMsOf(device: string): number {
    const { host, alerting } = this.#parts;
    const { quietMs = 0 } = alerting.site.records.all("patience").get(device) ?? {};
    const isAwaited = host.ownership.serves(device) && host.heard(device) === undefined;
    return isAwaited && quietMs <= ARRIVAL_MS_MAX ? quietMs : 0;
  }
}

/** Returns the keys of the conditions that explain why a value is missing. */
function causeKeysOf({ device, name, series }: Source): string[] {
  return [`silent ${device}`, `sensor ${device} ${series?.name}`, `unknown ${device} ${name}`];
}
