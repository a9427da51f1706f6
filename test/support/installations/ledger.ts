/** What really happened, and what people were told. It judges each by the other, and asks no gateway. */
import type { Notification } from "../../../host/exports/gateway.ts";
import { MINUTE, timeText } from "./time.ts";
import { REMINDER_MS, textOf, Wakings } from "./wakings.ts";

/** A notification may be this much behind the truth. */
const STALE_MS = 3 * MINUTE;
/** After an outage, connections and retries get this long. */
const RECOVERY_MS = 4 * MINUTE;
/** An alert gets no reminder in the five minutes between the end of its breach and its own end. */
const REMINDER_SLACK_MS = 7 * MINUTE;

export type Audience = "site" | "office";

export interface Duty {
  /** Any of these alerts will do. */
  readonly codes: readonly string[];
  /** So will this one, if it began at about the same time. No gateway can tell it from the real cause. */
  readonly hiddenBy?: string;
  readonly withinMs: number;
  /** The trouble had lasted this long when the fact began. */
  readonly lastedMs?: number;
  readonly to: readonly Audience[];
  /** The evidence is stored, so people must hear of it even if it ends during an outage. */
  readonly isRecorded?: boolean;
}

export interface Fact {
  readonly site: string;
  /** Without it, the fact is about the whole site. */
  readonly device?: string;
  readonly what: string;
  /** These alerts are true while it lasts, as are those of its duty. */
  readonly allows?: readonly string[];
  /** A gateway learns of its end only this much later, for example with the next reading. */
  readonly lagMs?: number;
  /** No news of the device or the site can reach these people meanwhile, so their deadlines wait. */
  readonly blinds?: readonly Audience[];
  /**
   * The site has started with its clock in the past, so it cannot tell how long an earlier trouble has
   * lasted.
   */
  readonly hidesPast?: boolean;
  readonly duty?: Duty;
  /** It follows from another fact about its device or its site, so it is no cause of its own beside that. */
  readonly isEffect?: boolean;
}

interface Span {
  readonly fromMs: number;
  toMs: number;
}

interface Told extends Span {
  readonly to: Audience;
  readonly site: string;
  readonly key: string;
  readonly id: string;
  readonly code: string;
  readonly isCritical: boolean;
  readonly devices: readonly string[];
}

export class Ledger {
  readonly failures: string[] = [];
  readonly counts = { incidents: 0, notifications: 0, figures: 0 };
  readonly #nowMs: () => number;
  readonly #log: (line: string) => void;
  readonly #facts: (Fact & Span)[] = [];
  readonly #told: Told[] = [];
  readonly #duties = new Set<{ readonly fact: Fact & Span; readonly duty: Duty; readonly to: Audience }>();
  readonly #wakings = { site: new Wakings(), office: new Wakings() };
  readonly #isCalm: boolean;

  /** In a calm life nothing goes wrong, so every notification is a failure. */
  constructor(nowMs: () => number, log: (line: string) => void, isCalm = false) {
    this.#isCalm = isCalm;
    this.#nowMs = nowMs;
    this.#log = log;
  }

  fail(problem: string): void {
    this.#log(`FAILURE: ${problem}`);
    this.failures.push(`${timeText(this.#nowMs())} ${problem}`);
  }

  /** Returns the function that ends the fact. */
  begin(given: Fact): () => void {
    const fact = { ...given, fromMs: this.#nowMs(), toMs: Number.POSITIVE_INFINITY };
    const { duty } = fact;
    this.#facts.push(fact);
    if (duty) for (const to of duty.to) this.#duties.add({ fact, duty, to });
    this.#log(`begins: ${nameOf(fact)}`);
    return () => {
      fact.toMs = this.#nowMs();
      this.#log(`ends: ${nameOf(fact)}`);
    };
  }

  /** Returns whether an outage has affected the site, or one of these devices, since a time. */
  wasDisturbed(site: string, devices: readonly string[], sinceMs: number): boolean {
    return devices.some((device) => this.#outages(site, device, "site").some(({ toMs }) => toMs > sinceMs));
  }

  /** Fails unless a figure of a report is within the bounds. */
  expect(what: string, figure: number | undefined, least: number, most = least): void {
    this.counts.figures += 1;
    if (figure === undefined || !(figure >= least && figure <= most))
      this.fail(
        `Wrong report: ${what} is ${figure}, but the truth is ${least}${most === least ? "" : ` to ${most}`}.`,
      );
  }

  notified(to: Audience, notification: Notification): void {
    const { id, site, status, alert, update } = notification;
    const { code, devices = [], summary } = alert;
    const [nowMs, key] = [this.#nowMs(), `${to} ${site} ${alert.id} ${alert.raisedMs}`];
    const before = this.#told.filter((one) => one.key === key);
    this.counts.notifications += 1;
    if (this.#isCalm) return this.fail(`Woken for nothing: ${site} told the ${to} ${textOf(notification)}.`);
    const last = before.at(-1);
    // A gateway that dies while it sends cannot know that its message has arrived.
    if (last?.id === id && this.wasDisturbed(site, [""], last.fromMs)) return;
    if (last !== undefined) this.#judgeReminder(last, notification);
    for (const one of before) one.toMs = Math.min(one.toMs, nowMs);
    if (status === "resolved" && before.length > 0) return;
    const told = {
      to,
      site,
      key,
      id,
      code,
      isCritical: alert.severity === "critical",
      devices,
      fromMs: nowMs,
      toMs: status === "firing" ? Number.POSITIVE_INFINITY : nowMs,
    };
    this.#told.push(told);
    // A breach that is over is announced only when its alert has closed, five minutes later.
    let staleMs = status === "firing" ? STALE_MS : STALE_MS + 10 * MINUTE;
    // What became of a run stays true, and the updates of an alert are up to 15 minutes apart.
    if (code === "AUTOMATION_FAILED" && before.length > 0 && !summary?.endsWith(" yet"))
      staleMs += 15 * MINUTE;
    // The alert about an absence is raised when that is over, and stands for an hour.
    if (code === "GATEWAY_ABSENT" && update === "reminder") staleMs += 60 * MINUTE;
    const named = devices.filter((device) => !before.some((one) => one.devices.includes(device)));
    for (const device of devices.length > 0 ? named : [undefined])
      if (!this.#isTrue(told, device, staleMs))
        this.fail(`False notification: ${site} told the ${to} ${code} "${summary}".`);
    // A failed run is a cause of its own, because somebody must make up for it, whatever has made it fail.
    if (update !== "reminder" && code !== "AUTOMATION_FAILED")
      this.#judgeCause(told, named, staleMs, textOf(notification));
  }

  #judgeReminder(last: Told, notification: Notification): void {
    const { site, to, fromMs, isCritical } = last;
    const about = `${site} told the ${to} ${textOf(notification)}, and last at ${timeText(fromMs)}`;
    const dueMs = after(fromMs, REMINDER_MS + REMINDER_SLACK_MS, this.#outages(site, undefined, to));
    // A message that an outage has held up is closer to the next one.
    const isEarly = this.#nowMs() < fromMs + REMINDER_MS - MINUTE && !this.#wasHeldUp(last);
    if (notification.update === "reminder" && (isEarly || !isCritical))
      this.fail(`Needless reminder: ${about}.`);
    if (isCritical && last.toMs > this.#nowMs() && this.#nowMs() > dueMs)
      this.fail(`Missed reminder: ${about}.`);
  }

  #wasHeldUp({ site, to, fromMs }: Told): boolean {
    return this.#outages(site, undefined, to).some(
      (outage) => outage.fromMs <= fromMs && fromMs <= outage.toMs,
    );
  }

  #judgeCause(told: Told, named: readonly string[], staleMs: number, text: string): void {
    const devices = named.length > 0 ? named : told.devices.length > 0 ? told.devices : [undefined];
    const causes = devices
      .flatMap((device) => this.#reasonsFor(told, device, staleMs))
      .flatMap((fact) => {
        const isCause = (one: Fact & Span): boolean =>
          !one.isEffect &&
          one.duty !== undefined &&
          one.site === fact.site &&
          (one.device ?? fact.device) === fact.device &&
          one.fromMs <= fact.fromMs &&
          fact.fromMs <= one.toMs;
        const roots = fact.isEffect ? this.#facts.filter(isCause) : [];
        return roots.length > 0 ? roots : fact;
      });
    const earlier = causes.length > 0 && this.#wakings[told.to].add({ causes, text });
    if (earlier)
      this.fail(
        `Second message: ${nameOf(causes[0] as Fact)}, and the ${told.to} got ${text} after ${earlier}.`,
      );
  }

  /** Judges the deadlines that have passed, and the alerts that people still believe. */
  judge(): void {
    const nowMs = this.#nowMs();
    for (const one of this.#duties) {
      const { fact, duty, to } = one;
      const outages = this.#outages(fact.site, fact.device, to, fact);
      let dueMs = after(fact.fromMs, duty.withinMs, outages);
      const { lastedMs = 0 } = duty;
      for (const { site, hidesPast, fromMs, toMs } of this.#facts) {
        if (!hidesPast || site !== fact.site || fromMs < fact.fromMs - lastedMs || fromMs > dueMs) continue;
        const anewMs = after(fromMs, lastedMs + duty.withinMs, outages);
        dueMs = Math.max(dueMs, Math.min(anewMs, toMs + RECOVERY_MS));
      }
      const isOver = fact.toMs < dueMs;
      if (isOver) dueMs = after(dueMs, 10 * MINUTE, outages);
      if (dueMs > nowMs) continue;
      this.#duties.delete(one);
      const isAbout = ({ site, code, devices, fromMs }: Told): boolean =>
        site === fact.site &&
        (duty.codes.includes(code) || (code === duty.hiddenBy && fromMs > fact.fromMs - 15 * MINUTE)) &&
        (!fact.device || devices.length === 0 || devices.includes(fact.device));
      if (
        this.#told.some(
          (told) => told.to === to && isAbout(told) && told.fromMs <= dueMs && told.toMs >= fact.fromMs,
        )
      )
        this.counts.incidents += 1;
      else if (!isOver || duty.isRecorded)
        this.fail(
          `Missed incident: ${nameOf(fact)} since ${timeText(fact.fromMs)}, and the ${to} had no ${duty.codes.join(" or ")} by ${timeText(dueMs)}.`,
        );
    }
    for (const told of this.#told) {
      // The manual says that these two alerts stand for a day, and others for an hour at most.
      const standsMs = (/AUTOMATION_FAILED|ROLLOUT_STOPPED/.test(told.code) ? 25 * 60 : 75) * MINUTE;
      if (told.toMs <= nowMs || this.#isTrue(told, undefined, standsMs)) continue;
      told.toMs = nowMs;
      this.fail(`Endless alert: ${told.code} (${told.key}) of ${timeText(told.fromMs)} was never resolved.`);
    }
  }

  #isTrue(told: Told, device: string | undefined, staleMs: number): boolean {
    return this.#reasonsFor(told, device, staleMs).length > 0;
  }

  /** Returns the facts that make a notification true, the newest first. */
  #reasonsFor({ site, code, to }: Told, device: string | undefined, staleMs: number): (Fact & Span)[] {
    return this.#facts
      .toReversed()
      .filter(
        (fact) =>
          fact.site === site &&
          (device === undefined || (fact.device ?? device) === device) &&
          (fact.allows?.includes(code) || fact.duty?.codes.includes(code)) &&
          this.#nowMs() <=
            after(fact.toMs, staleMs + (fact.lagMs ?? 0), this.#outages(site, device ?? fact.device, to)),
      );
  }

  #outages(site: string, device: string | undefined, to: Audience, except?: Fact): Span[] {
    return this.#facts
      .filter(
        (one) =>
          one !== except &&
          one.site === site &&
          (one.device ?? device) === device &&
          one.blinds?.includes(to),
      )
      .map(({ fromMs, toMs }) => ({ fromMs, toMs: toMs + RECOVERY_MS }));
  }
}

/** Returns when a length of time has passed, not counting the outages, which are sorted by their start. */
function after(startMs: number, lengthMs: number, outages: readonly Span[]): number {
  let [atMs, leftMs] = [startMs, lengthMs];
  for (const { fromMs, toMs } of outages) {
    if (toMs <= atMs || fromMs > atMs + leftMs) continue;
    leftMs -= Math.max(fromMs - atMs, 0);
    atMs = toMs;
  }
  return atMs + leftMs;
}

function nameOf({ site, device, what }: Fact): string {
  return `${device ? `${site}/${device}` : site} ${what}`;
}
