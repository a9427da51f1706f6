/**
 * Judges an output at every change of its pin and once a second: it is as last decided, or one of a few named
 * allowances applies. physical.ts then asks whether the gateway has decided on wrong beliefs. The judge imports
 * nothing from the product.
 */
import { CLOSE_MS, type Claim, findWinners, mayHold, RANK } from "./claims.ts";
import {
  ALERT_MS,
  AT_ONCE_MS,
  type Level,
  type OutputLedger,
  SILENCE_MS,
  type SiteLedger,
  Spans,
} from "./ledger.ts";
import { type Objection, PhysicalRules } from "./physical.ts";
import { RETURN_MS, readClaims } from "./reading.ts";

/** A device that has returned is heard within this time. */
const HEARD_MS = 15_000;

/**
 * How a moment can pass. "strict" means that one value was right, and the pin had it. "either" means that
 * the pin had one of several, because an outcome or an order is unknown. In the others the pin was not right.
 */
export const GROUNDS = ["strict", "either", "no power", "no gateway", "delay", "rest", "alert"] as const;
export type Ground = (typeof GROUNDS)[number];

export interface Failure {
  readonly output: string;
  readonly atMs: number;
  readonly rule: "wrong" | "untold" | "overrun" | "revived" | "early" | Objection["rule"] | "false alert";
  readonly text: string;
}

export interface Verdict {
  /** The first failure, since later ones tend to follow from it. */
  readonly failure?: Failure;
  readonly spentMs: Map<Ground, number>;
  readonly claims: readonly Claim[];
  /** When the pin may not have been right. */
  readonly wrong: Spans;
}

export function judge(site: SiteLedger, output: OutputLedger, endMs: number): Verdict {
  const claims = readClaims(site, output);
  const timers = new TimerRules(site, output, claims);
  const physical = new PhysicalRules(site, output, claims);
  const wrong = new Spans();
  const startMs = output.entries[0]?.atMs ?? endMs;
  const seconds = Array.from({ length: (endMs - startMs) / 1000 }, (_, index) => startMs + index * 1000);
  const moments = [...seconds, ...output.pin.map(({ atMs }) => atMs).filter((atMs) => atMs > startMs)].sort(
    (a, b) => a - b,
  );
  const spentMs = new Map<Ground, number>();
  let rightMs = startMs;
  for (const [index, atMs] of moments.entries()) {
    const nextMs = moments[index + 1] ?? endMs;
    const value = output.pin.findLast((change) => change.atMs <= atMs)?.value;
    const winners = findWinners(claims, atMs);
    const agreeing = winners.filter((claim) => claim.value === value).length;
    let ground: Ground | undefined = agreeing === winners.length ? "strict" : "either";
    if (value === undefined) ground = "no power";
    if (value === undefined || agreeing > 0) rightMs = nextMs;
    else ground = findAllowance(site, output, winners, rightMs, atMs);
    const objection = physical.check(value, atMs, nextMs);
    const mistake = agreeing > 0 ? objection : undefined;
    if (mistake !== undefined) ground = mistake.ground;
    wrong.set(ground !== "strict", atMs);
    const broken =
      timers.check(value, winners, atMs) ?? (startsEarly(site, output, claims, atMs) ? "early" : undefined);
    if (broken !== undefined || ground === undefined) {
      const rule = broken ?? mistake?.rule ?? (output.device.unreachable.find(atMs) ? "untold" : "wrong");
      const decided = (mistake?.winners ?? winners).map(
        (claim) => `${claim.value} by ${claim.by} at ${formatTime(claim.mayFromMs)}`,
      );
      const text = `${value} is wrong since ${formatTime(mistake?.sinceMs ?? rightMs)}; decided: ${decided.join(", or ")}`;
      return { spentMs, claims, wrong, failure: { output: output.name, atMs, rule, text } };
    }
    spentMs.set(ground, (spentMs.get(ground) ?? 0) + nextMs - atMs);
  }
  return { spentMs, claims, wrong };
}

export function formatTime(ms: number): string {
  return new Date(ms).toISOString().slice(11, 21);
}

function findAllowance(
  site: SiteLedger,
  { device, pollMs, entries, pin, writers }: OutputLedger,
  winners: readonly Claim[],
  sinceMs: number,
  atMs: number,
): Ground | undefined {
  // A new decision gets its time also if an alert has been excusing the same wrong value.
  const askedMs = Math.max(sinceMs, ...winners.map(({ mayFromMs }) => mayFromMs));
  if (atMs - askedMs <= AT_ONCE_MS + pollMs) return "delay";
  if (site.down.find(atMs)) return "no gateway";
  // A minimum time counts from when the gateway has heard of the relay's last change.
  const changedMs = pin.findLast((change) => change.atMs <= atMs)?.atMs ?? 0;
  const restedMs =
    device.unreachable.clearAt(changedMs + pollMs, HEARD_MS) + writers.minimumMs + AT_ONCE_MS + pollMs;
  if (writers.minimumMs > 0 && winners.some(({ rank }) => rank === RANK.condition) && atMs <= restedMs)
    return "rest";
  const outage = device.unreachable.find(atMs);
  const isAway = outage !== undefined;
  const changes = entries.filter(({ kind }) => kind === "press" || kind === "default");
  const decidedMs = Math.max(
    ...winners.map(({ earliestMs, mustFromMs }) => (mustFromMs <= atMs ? earliestMs : 0)),
  );
  const hadTrouble = (toMs: number): boolean =>
    Boolean(device.unreachable.find(decidedMs - RETURN_MS, toMs) ?? site.troubled.find(decidedMs, toMs));
  for (const [alert, spans] of device.alerts) {
    const open = spans.find(atMs);
    if (open === undefined) continue;
    // These alerts come at once, so they would hide an undelivered decision that has no alert of its own.
    if (
      /^(MODBUS_SILENT|BROKER_UNREACHABLE)/.test(alert) &&
      !(outage && pin.some((change) => change.atMs > outage.fromMs - pollMs && change.atMs <= atMs))
    )
      continue;
    // A reachable device is excused only by a fault since the decision, and not by an older alert.
    const isAboutIt = hadTrouble(open.fromMs >= decidedMs ? atMs : decidedMs);
    if (isAway || (isAboutIt && /^(OUTPUT_|AUTOMATION_FAILED)/.test(alert))) return "alert";
  }
  if (!isAway) return device.unreachable.find(atMs - RETURN_MS, atMs) ? "delay" : undefined;
  const isUnseen = changes.some((change) => Math.abs(change.atMs - sinceMs) < 1500);
  return atMs - sinceMs <= (isUnseen ? SILENCE_MS : ALERT_MS) || site.changing.find(atMs - ALERT_MS, atMs)
    ? "delay"
    : undefined;
}

/** Returns whether the relay starts at that time, before its minimum off time is over, and no person has asked. */
function startsEarly(
  site: SiteLedger,
  { pin, entries, writers, device, pollMs }: OutputLedger,
  claims: readonly Claim[],
  atMs: number,
): boolean {
  const at = writers.heating === "followed" ? pin.findIndex((change) => change.atMs === atMs) : -1;
  const [before, stop, start] = pin.slice(Math.max(at - 2, 0), at + 1);
  if (start?.value !== true || stop?.value !== false || before?.value !== true) return false;
  const isAskedFor =
    entries.some((entry) => entry.kind === "press" && Math.abs(entry.atMs - atMs) < 500) ||
    claims.some((claim) => claim.rank === RANK.override && mayHold(claim, atMs - RETURN_MS, atMs));
  // The gateway cannot count from a stop that it has not heard of, or that a backup lacks.
  const wasSeen =
    !device.unreachable.find(stop.atMs - pollMs, atMs) &&
    atMs - stop.atMs > pollMs + CLOSE_MS &&
    !site.losses.some(({ toMs }) => stop.atMs < toMs && toMs < atMs);
  return !isAskedFor && wasSeen && atMs - stop.atMs < writers.minimumMs - CLOSE_MS;
}

/** The two rules that no alert excuses: a board ends a timed decision by itself, and nothing revives one. */
class TimerRules {
  readonly #site: SiteLedger;
  readonly #output: OutputLedger;
  readonly #claims: readonly Claim[];
  #before: Level | undefined;
  /** When a decision without an end has last allowed "on". */
  #untimedMs = 0;
  /** The end of the timed decisions, while only they can explain an "on". */
  #endMs: number | undefined;

  constructor(site: SiteLedger, output: OutputLedger, claims: readonly Claim[]) {
    this.#site = site;
    this.#output = output;
    this.#claims = claims;
  }

  check(value: Level | undefined, winners: readonly Claim[], atMs: number): Failure["rule"] | undefined {
    const { entries, device, isBoard } = this.#output;
    const hasRisen = value === true && this.#before === false;
    const reasons = winners.filter((claim) => claim.value === true);
    this.#before = value;
    const isPressed =
      hasRisen && entries.some((entry) => entry.kind === "press" && Math.abs(entry.atMs - atMs) < 500);
    if (isPressed || reasons.some(({ timerMs }) => timerMs === undefined)) {
      this.#untimedMs = atMs;
      this.#endMs = undefined;
    } else if (
      reasons.length > 0 &&
      (this.#endMs !== undefined ||
        value !== true ||
        !device.unreachable.find(atMs - RETURN_MS, atMs + AT_ONCE_MS))
    )
      this.#endMs = Math.max(
        ...this.#claims.map(({ mayFromMs, timerMs = 0 }) => (mayFromMs <= atMs ? timerMs : 0)),
      );
    // A backup may hold an older "on" that has no end.
    if (
      hasRisen &&
      this.#site.losses.some(
        ({ fromMs, toMs }) => fromMs < this.#untimedMs && this.#untimedMs < toMs && toMs < atMs,
      )
    )
      this.#endMs = undefined;
    if (value !== true || this.#endMs === undefined || atMs <= this.#endMs + AT_ONCE_MS) return undefined;
    if (hasRisen) return "revived";
    return isBoard ? "overrun" : undefined;
  }
}
