/**
 * The claims of reading.ts allow for all that the gateway may have missed. These rules allow for none of it. They
 * ask what the output would be if the gateway had seen the floor, the room, each press and each power cut. An output
 * that differs from that must be corrected in time, or be named by an alert, whatever the manual says.
 */
import { type Claim, createClaim, findWinners, RANK } from "./claims.ts";
import {
  ALERT_MS,
  AT_ONCE_MS,
  BAND,
  type Level,
  NEVER,
  type OutputLedger,
  SILENCE_MS,
  type SiteLedger,
} from "./ledger.ts";

export interface Objection {
  /** With "blind", the gateway has missed an input. With "guessed", it has misread a change at the device. */
  readonly rule: "blind" | "guessed";
  readonly winners: readonly Claim[];
  readonly sinceMs: number;
  /** It is undefined if nothing excuses the output any longer. */
  readonly ground: "delay" | "alert" | undefined;
}

export class PhysicalRules {
  readonly #site: SiteLedger;
  readonly #output: OutputLedger;
  readonly #claims: Readonly<Record<Objection["rule"], readonly Claim[]>>;
  readonly #rightMs = { blind: 0, guessed: 0 };

  constructor(site: SiteLedger, output: OutputLedger, claims: readonly Claim[]) {
    this.#site = site;
    this.#output = output;
    this.#claims = {
      blind: output.floor || output.thermometer ? withTrueInputs(output, claims) : [],
      guessed: claims.some(({ inTruth }) => inTruth) ? claims.map((one) => ({ ...one, ...one.inTruth })) : [],
    };
  }

  /** Must be called for each moment in order. The value lasts until `nextMs`. */
  check(value: Level | undefined, atMs: number, nextMs: number): Objection | undefined {
    let worst: Objection | undefined;
    for (const rule of ["blind", "guessed"] as const) {
      const winners = value === undefined ? [] : findWinners(this.#claims[rule], atMs);
      if (winners.length === 0 || winners.some((claim) => claim.value === value)) {
        this.#rightMs[rule] = nextMs;
        continue;
      }
      const sinceMs = this.#rightMs[rule];
      // A restore that switches an output off has misread no input, so the alert must be about the output.
      const isRestored =
        value === false && this.#site.losses.some(({ toMs }) => Math.abs(sinceMs - toMs) < AT_ONCE_MS);
      const ground =
        rule === "blind"
          ? (this.#excuseInput(sinceMs, atMs) ?? (isRestored ? this.#excuseGuess(sinceMs, atMs) : undefined))
          : this.#excuseGuess(sinceMs, atMs);
      if (worst === undefined || ground === undefined) worst = { rule, winners, sinceMs, ground };
    }
    return worst;
  }

  #excuseInput(sinceMs: number, atMs: number): Objection["ground"] {
    const { floor, thermometer } = this.#output;
    const inputs = [floor ?? [], thermometer ?? []].flat();
    if (inputs.some(({ unheard, named }) => unheard.find(atMs - AT_ONCE_MS, atMs) && named.find(atMs)))
      return "alert";
    // A measurement is only ever as new as the sensor's last regular report.
    const limitMs =
      ALERT_MS + Math.max(...inputs.map((one) => (one.unheard.find(sinceMs, atMs) ? one.everyMs : 0)));
    return this.#isRecent(sinceMs, atMs, limitMs) ? "delay" : this.#excuseOutage(atMs);
  }

  #excuseGuess(sinceMs: number, atMs: number): Objection["ground"] {
    const { alerts, unreachable } = this.#output.device;
    if ([...alerts].some(([alert, spans]) => alert.startsWith("OUTPUT_UNCERTAIN") && spans.find(atMs)))
      return "alert";
    const limitMs = unreachable.find(atMs) ? SILENCE_MS : ALERT_MS;
    return this.#isRecent(sinceMs, atMs, limitMs) ? "delay" : this.#excuseOutage(atMs);
  }

  /** An alert about a device that is away also covers its return. */
  #excuseOutage(atMs: number): Objection["ground"] {
    const { alerts, unreachable } = this.#output.device;
    const outage = unreachable.all.findLast(({ fromMs }) => fromMs <= atMs);
    if (outage === undefined || atMs > outage.toMs + ALERT_MS) return undefined;
    if (atMs >= outage.toMs) return "delay";
    return [...alerts.values()].some((spans) => spans.find(atMs)) ? "alert" : undefined;
  }

  #isRecent(sinceMs: number, atMs: number, limitMs: number): boolean {
    return atMs - sinceMs <= limitMs || this.#site.changing.find(atMs - limitMs, atMs) !== undefined;
  }
}

function withTrueInputs({ entries, writers }: OutputLedger, claims: readonly Claim[]): Claim[] {
  const all = claims.filter(({ rank }) => rank !== RANK.interlock);
  for (const entry of entries) {
    const { kind, atMs } = entry;
    const mayUntilMs = entries.find((later) => later.kind === kind && later.atMs > atMs)?.atMs ?? NEVER;
    if (kind === "leak" && entry.value)
      all.push(createClaim("the wet floor", false, atMs, { rank: RANK.interlock, mayUntilMs }));
    if (kind !== "temperature" || writers.heating !== "followed") continue;
    if (entry.value >= BAND.cold && entry.value <= BAND.warm) continue;
    // It counts as the latest of its rank, so that it beats every belief about the room.
    const lasting = {
      rank: RANK.condition,
      mustFromMs: atMs,
      mayUntilMs,
      earliestMs: NEVER,
      latestMs: NEVER,
    };
    all.push(createClaim("the room", entry.value < BAND.cold, atMs, lasting));
  }
  return all;
}
