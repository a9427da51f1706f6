/** Brings the stored conditions into line with the breaches that a track has found. */

import type { Breach } from "../../../model/alerts/breach.ts";
import { type Condition, type Finding, hasEnded } from "../../../model/alerts/records.ts";
import { DOUBT_REASONS, type DoubtReason } from "../../../model/value-doubts.ts";
import type { SeriesName } from "../../control/expressions/series-name.ts";
import type { Meanings } from "../../data/state/meanings.ts";
import { nameOf } from "../../data/state/summary.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { AlertManager } from "../alert-manager.ts";
import { isReported } from "../closed-breaches.ts";
import { type Findings, titleOf, valuesOf } from "../findings.ts";
import type { Check } from "./checks.ts";
import { absenceTest } from "./unwatched-age.ts";

export interface Found {
  /** The oldest is first, and only the last can be open. */
  readonly breaches: readonly Breach[];
  /** A breach that ended before this time has been judged already, or is older than its rule. */
  readonly newsFromMs: number;
  /** A correction of a clock has moved the samples, so their times differ from the recorded ones. */
  readonly isMoved: boolean;
}

/** Returns whether a condition that does not stand yet may be raised. */
export type MayRaise = (id: string, check: Check, isOpen: boolean) => boolean;

export function conditionIdOf({ row, subject, name }: SeriesName, { group }: Check): string {
  return subject === "event" ? `${group} ${row.id}` : `${group} ${row.id} ${name}`;
}

export class Verdicts {
  readonly isDueToAbsence: (breach: Breach) => boolean;
  readonly #findings: Findings;
  readonly #manager: AlertManager;
  readonly #meanings: Meanings;
  readonly #mayRaise: MayRaise;

  constructor(
    findings: Findings,
    manager: AlertManager,
    { meanings, clock }: GatewayHost,
    mayRaise: MayRaise = () => true,
  ) {
    this.#mayRaise = mayRaise;
    this.isDueToAbsence = absenceTest(manager.records, clock);
    this.#meanings = meanings;
    this.#findings = findings;
    this.#manager = manager;
  }

  standing(series: SeriesName, check: Check): Condition | undefined {
    return this.#findings.conditions.get(conditionIdOf(series, check));
  }

  /** Keeps a breach open that only a value in doubt would end. Returns false if it had ended before. */
  keepInDoubt(series: SeriesName, check: Check, reason: DoubtReason): boolean {
    const standing = this.standing(series, check);
    if (standing === undefined || hasEnded(standing)) return false;
    const cause = `A newer value would end this alert, but it ${DOUBT_REASONS[reason]}. If all is well on the spot, press Confirm on the device's page.`;
    if (standing.cause !== cause) this.#findings.conditions.set(standing.id, { ...standing, cause });
    return true;
  }

  record(series: SeriesName, check: Check, { breaches, newsFromMs, isMoved }: Found): void {
    const [id, standing] = [conditionIdOf(series, check), this.standing(series, check)];
    const open = breaches.find(({ isClosed }) => !isClosed);
    if (standing === undefined && !this.#mayRaise(id, check, open !== undefined)) return;
    const known = standing?.version === check.version && !isMoved ? standing.breach : undefined;
    const continued = standing && (known ? breaches.find((one) => overlaps(one, known)) : open);
    if (standing !== undefined && (continued === undefined || continued.isClosed)) {
      if (known && !continued && !check.isOnlyPresent) this.#withdraw(series, check, standing, known);
      this.#findings.clear(id);
    }
    for (const breach of breaches) {
      const before = breach === continued ? standing : undefined;
      const isNews = (breach.endedMs ?? 0) >= newsFromMs;
      if (breach === open) this.#findings.ofDevice(id, series.row, this.#findingOf(series, check, breach));
      else if (before !== undefined) this.#close(series, check, breach, { before, isNews: true });
      else if ((isNews || isMoved) && !check.isOnlyPresent && !isReported(this.#manager.records, id, breach))
        this.#close(series, check, breach, { isNews });
    }
  }

  #close(
    series: SeriesName,
    check: Check,
    breach: Breach,
    how: { before?: Condition; isNews: boolean },
  ): void {
    const [id, { before, isNews }] = [conditionIdOf(series, check), how];
    const finding = {
      ...this.#findings.withAdvice(this.#findingOf(series, check, breach), series.row.id),
      ...(series.row.id && { device: series.row.id }),
      foundMs: breach.firedMs,
    };
    this.#manager.closed.set(`${id} ${breach.sinceMs} ${breach.endedMs}`, {
      ...this.#findings.conditionOf(id, finding, before),
      breach,
      outcome: isNews && !check.isOnlyPresent ? "report" : "record",
    });
  }

  /** The alert was raised on a value that was taken to hold, and late samples show that it did not. */
  #withdraw(series: SeriesName, check: Check, standing: Condition, breach: Breach): void {
    if (check.rule === undefined) return;
    this.#manager.closed.set(`${standing.id} ${breach.sinceMs}`, {
      ...standing,
      summary: `Later data shows that ${titleOf(this.#meanings, series)} did not break the rule ${check.rule.name}`,
      breach,
      outcome: "withdraw",
    });
  }

  #findingOf(series: SeriesName, check: Check, breach: Breach): Finding {
    const [{ row, subject, name }, { group, rule, version }] = [series, check];
    const described = check.describe(breach, unitOf(series));
    const about = check.isAboutDevice ? nameOf(row) : titleOf(this.#meanings, series);
    const { worst } = breach;
    const peak = described.code === "THRESHOLD" &&
      worst && { worst: Number(worst.value), worstMs: worst.timeMs };
    const battery = [`low battery ${row.id}`];
    const outages = described.code === "READING_STALE" ? this.#findings.outagesOf(row) : [];
    return {
      ...(rule && {
        rule: rule.name,
        severity: rule.severity ?? "error",
        ofMany: `${breach.endedMs === undefined ? "break" : "broke"} the rule ${rule.name}`,
      }),
      ...(rule?.advice && { advice: rule.advice }),
      ...described,
      summary: `${about} ${described.summary}${rule ? ` (${rule.name})` : ""}`,
      group,
      version,
      breach,
      sinceMs: breach.sinceMs,
      ...(subject === "metric" && {
        values: valuesOf(this.#meanings, row, name).map((value) => ({ ...value, ...peak })),
        follows: rule ? [`sensor ${row.id} ${name}`, `silent ${row.id}`] : battery,
        ...(outages.length > 0 && { toldBy: outages }),
      }),
      ...(subject === "state" && described.code === "BATTERY_LOW" && { explains: battery }),
    };
  }
}

export function unitOf({ row, subject, name }: SeriesName): string {
  return subject === "metric" ? (row.values[name]?.unit ?? "") : "";
}

function overlaps({ sinceMs, endedMs = Number.POSITIVE_INFINITY }: Breach, known: Breach): boolean {
  return (
    sinceMs === known.sinceMs ||
    (sinceMs <= Math.max(known.firedMs, known.last.timeMs) && endedMs > known.sinceMs)
  );
}
