/**
 * Mails the report of each period once, also across outages and failovers.
 *
 * One record, which the nodes of a site share, says for each report and address up to when it has been mailed.
 * Whatever has ended since is due, so a gateway that was off catches up. An address that refuses holds up no other.
 *
 * Only the node that coordinates the site sends, and only after it has done so for SETTLE_MS. By then the node
 * before it has finished its last mail, and the devices have delivered what they kept during an outage.
 *
 * SMTP cannot make a mail and its record one step. If a node dies between the two, the mail is sent again with the
 * same Message-ID. The record is also written before each mail, so a node that could not record it sends nothing.
 */
import { timeOfLocal, zoneOffsetMs } from "../../../core/time-zone.ts";
import type { Clock } from "../../../io/seams.ts";
import type { ReportPlan } from "../../../model/schemas/saved-reports.ts";
import { type Period, RELATIVE_PERIODS } from "../../../model/service/consumption.ts";
import type { SmallRecords } from "../../feature-api/small-records.ts";
import { periodAt } from "../consumption/periods.ts";

const HOUR_MS = 3_600_000;
const USUAL_HOUR = 6;
export const SETTLE_MS = 10 * 60_000;
export const RETRY_MS = 15 * 60_000;
/** After a longer outage, only the newest so many periods are mailed. */
export const CATCH_UP_MAX = 8;
/** A record that stays this far ahead of the clock for this long was written while the clock was wrong. */
const AHEAD = { byMs: 48 * HOUR_MS, forMs: 6 * HOUR_MS };
/** Stands for the addresses of a receiver that does not exist, so that its mails wait until it does. */
const NOBODY = "";

/** The time up to which each address has got a report. */
type Mailed = Readonly<Record<string, number>>;
interface MailRecord {
  readonly version: number;
  readonly reports: Readonly<Record<string, Mailed | undefined>>;
}
const EMPTY = '{"version":0,"reports":{}}';

export interface ScheduleParts {
  readonly record: Pick<SmallRecords, "read" | "readShared" | "change">;
  readonly clock: Pick<Clock, "wallMs" | "monotonicMs">;
  readonly timeZone: () => string | undefined;
  /** Returns whether this node coordinates the site, has its data and knows the time. */
  readonly isInCharge: () => boolean;
  readonly addressesOf: (plan: ReportPlan) => readonly string[] | undefined;
  /** Calculates the report, and returns what sends it. That rejects as a receiver's `send` does. */
  readonly prepare: (
    plan: ReportPlan,
    period: Period,
  ) => Promise<(addresses: readonly string[]) => Promise<void>>;
  /** Gets the reason why a report is late, or undefined once it is not. */
  readonly onOutcome: (plan: ReportPlan, failure: string | undefined) => void;
}

export class MailSchedule {
  readonly #parts: ScheduleParts;
  /** These times are by the monotonic clock. */
  #inChargeSinceMs: number | undefined;
  readonly #aheadSinceMs = new Map<string, number>();
  readonly #failures = new Map<string, { readonly atMs: number; readonly plan: string }>();
  /** What this process has sent but could not record yet. */
  readonly #unrecorded = new Map<string, Mailed>();

  constructor(parts: ScheduleParts) {
    this.#parts = parts;
  }

  /** Call it every few seconds, so that a short change of the coordinator is not missed. */
  followCharge(): void {
    const { isInCharge, clock } = this.#parts;
    this.#inChargeSinceMs = isInCharge() ? (this.#inChargeSinceMs ?? clock.monotonicMs()) : undefined;
  }

  /** Sends what is due. Call it about once a minute, and not while the last call runs. */
  async look(plans: readonly ReportPlan[]): Promise<void> {
    const { clock, onOutcome, addressesOf } = this.#parts;
    this.followCharge();
    for (const plan of plans) {
      if (plan.mail === undefined || this.#inChargeSinceMs === undefined) continue;
      const failed = this.#failures.get(plan.id);
      // An edit may have fixed the cause, so it ends the pause.
      const state = JSON.stringify([plan, addressesOf(plan)]);
      if (failed?.plan === state && clock.monotonicMs() - failed.atMs < RETRY_MS) continue;
      try {
        if (await this.#mailDue(plan)) onOutcome(plan, undefined);
        this.#failures.delete(plan.id);
      } catch (error) {
        this.#failures.set(plan.id, { atMs: clock.monotonicMs(), plan: state });
        // A mail server may defer the first attempt on purpose, which is no reason for an alert.
        if (failed !== undefined) onOutcome(plan, (error as Error).message);
      }
    }
  }

  /** Returns when each report's next mail is due. It also keeps this node's copy of the record current. */
  async nextTimes(plans: readonly ReportPlan[]): Promise<ReadonlyMap<string, number>> {
    const { record, clock } = this.#parts;
    const { reports }: MailRecord = JSON.parse((await record.read()) ?? EMPTY);
    const nextOf = (plan: ReportPlan): number =>
      this.#dueMs(
        plan,
        this.#periodAt(plan, Math.min(clock.wallMs(), ...Object.values(ownOf(reports, plan.id) ?? {}))),
      );
    return new Map(plans.filter(({ mail }) => mail).map((plan) => [plan.id, nextOf(plan)]));
  }

  /** A report that gets a mail again later begins then, and does not catch up. */
  async forget(id: string): Promise<void> {
    this.#unrecorded.delete(id);
    if ((await this.#read(id)) !== undefined) await this.#write(id, () => undefined);
  }

  /** Returns whether nothing is left to send. Rejects with the first failure, after the other addresses were served. */
  async #mailDue(plan: ReportPlan): Promise<boolean> {
    const { clock, prepare, addressesOf } = this.#parts;
    let mailed = await this.#currentOf(plan);
    if (addressesOf(plan) === undefined)
      throw new Error(`There is no receiver "${plan.mail?.receiver}" of the type email in alerts.receivers.`);
    const failures = new Map<string, Error>();
    for (const period of this.#duePeriods(plan, Math.min(...Object.values(mailed)), clock.wallMs())) {
      const addresses = Object.keys(mailed).filter(
        (one) => (mailed[one] ?? 0) < period.toMs && !failures.has(one),
      );
      if (addresses.length === 0) continue;
      if (!this.#maySend()) return false;
      const send = await prepare(plan, period);
      if (!this.#maySend() || !(await this.#isUnchanged(plan.id, mailed))) return false;
      await send(addresses).catch((error: Error & { readonly byAddress?: ReadonlyMap<string, Error> }) => {
        for (const [address, cause] of error.byAddress ?? addresses.map((one) => [one, error] as const))
          failures.set(address, cause);
      });
      const reached = addresses.filter((one) => !failures.has(one));
      if (reached.length === 0) continue;
      this.#unrecorded.set(plan.id, {
        ...mailed,
        ...Object.fromEntries(reached.map((one) => [one, period.toMs])),
      });
      mailed = await this.#currentOf(plan);
    }
    for (const failure of failures.values()) throw failure;
    return true;
  }

  /** Brings the report's record up to date with its addresses and with what this process has sent. */
  async #currentOf(plan: ReportPlan): Promise<Mailed> {
    const { clock, addressesOf } = this.#parts;
    const nowMs = clock.wallMs();
    const stored = await this.#read(plan.id);
    const limitMs = this.#wasClockAhead(plan.id, stored, nowMs) ? nowMs : Number.POSITIVE_INFINITY;
    const update = (before: Mailed = {}): Mailed => {
      // A new address begins where the one furthest behind is, because it may be the correction of that one.
      const firstMs = Math.min(nowMs, ...Object.values(before));
      const timeOf = (address: string): number =>
        Math.min(
          limitMs,
          Math.max(before[address] ?? firstMs, this.#unrecorded.get(plan.id)?.[address] ?? 0),
        );
      return Object.fromEntries((addressesOf(plan) ?? [NOBODY]).map((one) => [one, timeOf(one)]));
    };
    const mailed = update(stored);
    if (JSON.stringify(mailed) !== JSON.stringify(stored)) await this.#write(plan.id, update);
    this.#unrecorded.delete(plan.id);
    return mailed;
  }

  #wasClockAhead(id: string, mailed: Mailed | undefined, nowMs: number): boolean {
    const monotonicMs = this.#parts.clock.monotonicMs();
    if (Object.values(mailed ?? {}).every((timeMs) => timeMs <= nowMs + AHEAD.byMs))
      this.#aheadSinceMs.delete(id);
    else if (!this.#aheadSinceMs.has(id)) this.#aheadSinceMs.set(id, monotonicMs);
    return monotonicMs - (this.#aheadSinceMs.get(id) ?? monotonicMs) >= AHEAD.forMs;
  }

  /** Returns the periods that have ended after `sinceMs` and whose hour has come, oldest first. */
  #duePeriods(plan: ReportPlan, sinceMs: number, nowMs: number): Period[] {
    const due: Period[] = [];
    let period = this.#periodAt(plan, nowMs);
    while (period.toMs > sinceMs && due.length < CATCH_UP_MAX) {
      if (this.#dueMs(plan, period) <= nowMs) due.unshift(period);
      period = this.#periodAt(plan, period.fromMs - 1);
    }
    return due;
  }

  #periodAt({ on }: ReportPlan, timeMs: number): Period {
    return periodAt(this.#parts.timeZone(), RELATIVE_PERIODS[on].unit, timeMs);
  }

  #dueMs({ mail }: ReportPlan, { toMs }: Period): number {
    const zone = this.#parts.timeZone();
    return timeOfLocal(zone, toMs + zoneOffsetMs(zone, toMs) + (mail?.hour ?? USUAL_HOUR) * HOUR_MS);
  }

  #maySend(): boolean {
    this.followCharge();
    const nowMs = this.#parts.clock.monotonicMs();
    return nowMs - (this.#inChargeSinceMs ?? nowMs) >= SETTLE_MS;
  }

  /** Writes the record as it is, which fails without a majority or with a full disk. */
  async #isUnchanged(id: string, mailed: Mailed): Promise<boolean> {
    let isUnchanged = false;
    await this.#write(id, (before) => {
      isUnchanged = JSON.stringify(before) === JSON.stringify(mailed);
      return before;
    });
    return isUnchanged;
  }

  async #read(id: string): Promise<Mailed | undefined> {
    return ownOf(JSON.parse((await this.#parts.record.readShared()) ?? EMPTY).reports, id);
  }

  #write(id: string, edit: (before: Mailed | undefined) => Mailed | undefined): Promise<void> {
    return this.#parts.record.change((text = EMPTY) => {
      const { version, reports }: MailRecord = JSON.parse(text);
      return JSON.stringify({
        version: version + 1,
        reports: { ...reports, [id]: edit(ownOf(reports, id)) },
      });
    });
  }
}

/** A report may have an id such as "constructor". */
function ownOf(reports: MailRecord["reports"], id: string): Mailed | undefined {
  return Object.hasOwn(reports, id) ? reports[id] : undefined;
}
