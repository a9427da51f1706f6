/**
 * Keeps a fleet server's database equal to the site. A confirmation does not prove that: the database may be
 * restored, and retention or damage may take messages before they are sent. A round has three parts:
 *
 * 1. It corrects the server's lists of devices and open alerts.
 * 2. It sends the log again from where the database may have lost it, because only the log has events.
 * 3. It compares the history with the server's (replacements.ts and readings.ts).
 *
 * The server keeps all progress, so that a restore takes the progress back together with the data.
 */

import type { Confirmation } from "../../../../../protocols/uplink.ts";
import { growingDelayMs } from "../../../../core/policy/growing-delay.ts";
import type { LiveMessage } from "../../../../io/seams.ts";
import { keyOf } from "../../../../model/alerts/records.ts";
import { isLargeStep } from "../../../../model/wall-clock.ts";
import { DAY_MS, HOUR_MS } from "../../../../store/history/streams.ts";
import type { Applied } from "../../../data/state/apply-message.ts";
import type { TakeStep } from "../../../data/time/gateway-time.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import type { Forwarder } from "../forwarder.ts";
import { uplinkMessage } from "../forwarder-message.ts";
import { readAgain } from "../resend.ts";
import { alertMessage, deviceStatus } from "../status-messages.ts";
import { Conversation, type ConversationParts, Interrupted } from "./conversation.ts";
import { confirmedPosition, isBefore, parsePosition, positionText } from "./position.ts";
import type { Answers } from "./questions.ts";
import { compareReadings, hourOf } from "./readings.ts";
import { compareReplacements } from "./replacements.ts";

/** The pause between two rounds when nothing has happened. */
export const ROUND_PAUSE_MS = 6 * HOUR_MS;
/** A round begins this long after its cause. The wait doubles with each failure in a row. */
const SOON_MS = 2000;
const FAILURES_REPORTED = 5;
/** A round also looks this far before the end of the last one, for readings that have arrived late. */
const OVERLAP_MS = 2 * DAY_MS;
const SPAN_MS_MAX = 90 * DAY_MS;
const ENTRY_BYTES = { device: 50, alert: 300 };
const CLOCKS_MAX = 256;

export interface ComparisonParts extends Pick<ConversationParts, "format" | "roomBytes"> {
  readonly host: GatewayHost;
  readonly forwarder: Forwarder;
  readonly sends: (kind: "states" | "status" | "alerts") => boolean;
}

export class FleetComparison {
  readonly #parts: ComparisonParts;
  /** The conversation of the round that is running. */
  #talk: Conversation | undefined;
  /** It is unknown until a server that can compare has confirmed something. */
  #epoch: string | undefined;
  #dueMs = 0;
  #failures = 0;
  /** The forwarder's count of losses at the last look, and at the start of the last complete round. */
  #losses = { seen: 0, compared: 0 };
  /** A round that ran before a large step of the clock may have compared the wrong span. */
  readonly #takeStep: TakeStep;
  /** The running round compares the readings before `untilMs`. The last of them is at `offset`. */
  #compared = { untilMs: 0, offset: 0 };

  constructor(parts: ComparisonParts) {
    this.#parts = parts;
    this.#takeStep = parts.host.time.follow();
  }

  /** The position before which the server has confirmed everything, if that is known. */
  get position(): string | undefined {
    const { host, forwarder } = this.#parts;
    const end = forwarder.confirmedEnd;
    return end === undefined ? undefined : confirmedPosition(host, end);
  }

  next(): LiveMessage | undefined {
    return this.#talk?.next();
  }

  confirmed({ epoch, answer, refresh }: Partial<Confirmation>): void {
    this.#talk?.answered(answer);
    if (typeof epoch !== "string" || (epoch === this.#epoch && refresh !== true)) return;
    this.#epoch = epoch;
    this.#talk?.end();
    this.#dueMs = this.#parts.host.clock.monotonicMs() + SOON_MS;
  }

  applied(applied: readonly Applied[]): void {
    if (this.#talk === undefined) return;
    const compared = this.#compared;
    for (const one of applied)
      if (
        one.type === "history" ||
        (one.type === "readings" && one.readings.some(({ timeMs }) => timeMs < compared.untilMs))
      )
        compared.offset = Math.max(compared.offset, one.offset);
  }

  /** Begins a round if one is due. Call it regularly while the uplink is connected. */
  look(): void {
    const { host, forwarder } = this.#parts;
    const { clock, random, history } = host;
    const hasStepped = isLargeStep(this.#takeStep().stepMs);
    if (hasStepped || forwarder.alerts.losses !== this.#losses.seen) this.#dueIn(SOON_MS);
    this.#losses.seen = forwarder.alerts.losses;
    if (this.#talk !== undefined || this.#epoch === undefined || clock.monotonicMs() < this.#dueMs) return;
    const talk = new Conversation({ ...this.#parts, clock, random, wake: () => forwarder.link.wake?.() });
    this.#talk = talk;
    this.#dueMs = Number.POSITIVE_INFINITY;
    this.#round(talk)
      .catch((error: unknown) => this.#failed(error))
      .finally(() => {
        talk.end();
        this.#talk = undefined;
        this.#dueIn(Math.min(ROUND_PAUSE_MS, history.retentionMs.raw / 4));
      });
  }

  close(): void {
    this.#talk?.end();
  }

  #dueIn(ms: number): void {
    this.#dueMs = Math.min(this.#dueMs, this.#parts.host.clock.monotonicMs() + ms);
  }

  #failed(error: unknown): void {
    if (error instanceof Interrupted) return this.#dueIn(SOON_MS);
    this.#failures += 1;
    this.#dueIn(growingDelayMs({ first: SOON_MS, most: HOUR_MS }, this.#failures));
    if (this.#failures >= FAILURES_REPORTED) this.#parts.forwarder.alerts.uncompared(Object(error).message);
  }

  async #round(talk: Conversation): Promise<void> {
    const { host, forwarder, sends } = this.#parts;
    const losses = this.#losses.seen;
    const terms = await talk.ask("begin", {});
    if (sends("status")) await this.#compareDevices(talk);
    if (sends("alerts")) await this.#compareAlerts(talk);
    if (terms.resendFrom !== null) await this.#resend(talk, terms);
    // A loss can include readings of any age.
    const fromMs = losses === this.#losses.compared ? terms.comparedMs - OVERLAP_MS : 0;
    const untilMs = await this.#compareReadings(talk, terms, fromMs);
    const { position } = this;
    await talk.ask("done", { epoch: terms.epoch, untilMs, ...(position && { position }) });
    this.#losses.compared = losses;
    this.#failures = 0;
    forwarder.alerts.uncompared(undefined);
    host.meter.count("tardigrade_forward_comparisons_total");
  }

  async #compareDevices(talk: Conversation): Promise<void> {
    const { host } = this.#parts;
    const [there, limit] = [new Map<string, string>(), talk.limitFor(ENTRY_BYTES.device)];
    for (let after: string | undefined = ""; after !== undefined;) {
      const page: Answers["devices"] = await talk.ask("devices", { after, limit });
      for (const [device, presence] of page) there.set(device, presence);
      after = page[limit - 1]?.[0];
    }
    const all = [...new Set([...there.keys(), ...host.projection.rows.keys()])];
    for (const page of talk.pages(all, String, 100)) {
      const differing = page.filter((device) => there.get(device) !== host.queries.device(device)?.state);
      await talk.send(differing.map((device) => deviceStatus(host, device, true)));
      await talk.sleep(0);
    }
  }

  async #compareAlerts(talk: Conversation): Promise<void> {
    const { host } = this.#parts;
    const [there, limit]: [Answers["alerts"][number][], number] = [[], talk.limitFor(ENTRY_BYTES.alert)];
    for (let skip = 0; skip === there.length; skip += limit)
      there.push(...(await talk.ask("alerts", { skip, limit })));
    const here = host.queries.alerts();
    const [known, open] = [new Set(here.map(keyOf)), new Set(there.map(keyOf))];
    const differing = here.filter((alert) => (alert.clearedMs === undefined) !== open.has(keyOf(alert)));
    await talk.send(differing.map((alert) => alertMessage(host, alert, true)));
    for (const alert of there) if (!known.has(keyOf(alert))) await talk.ask("forget", alert);
  }

  /** Sends what lies between the server's position and the forwarder's. */
  async #resend(talk: Conversation, { epoch, resendFrom, keptMs }: Answers["begin"]): Promise<void> {
    const { host, forwarder, sends } = this.#parts;
    const { log, projection } = host;
    const from = parsePosition(host, resendFrom ?? "");
    const to = { offset: forwarder.cursor, places: projection.forwarded.seen };
    const last = Math.min(projection.applied, to.places.size > 0 ? log.syncedEnd : to.offset - 1);
    if (from.offset > 0 && from.offset < log.start) forwarder.alerts.notResent();
    for (let { offset } = from; offset <= last;) {
      const page = await readAgain(
        host,
        { offset, last, fromMs: keptMs, withoutStates: !sends("states") },
        (at, origin) => !isBefore(from, at, origin) && isBefore(to, at, origin),
      );
      await talk.send(page.messages);
      offset = page.next;
      if (offset <= last) await talk.ask("resent", { epoch, next: positionText(host, { ...from, offset }) });
    }
    await talk.ask("resent", { epoch });
  }

  /** Resolves with the time up to which it has compared. */
  async #compareReadings(talk: Conversation, terms: Answers["begin"], fromMs: number): Promise<number> {
    const { host, forwarder } = this.#parts;
    const { clock, time, projection, meter, logger } = host;
    // A node that is still copying another's history does not have everything yet.
    await talk.until(() => time.isSet && projection.holes.progress === undefined);
    await talk.until(() => time.isSettled());
    const takeStep = time.follow();
    const untilMs = terms.isByHour ? hourOf(clock.wallMs()) : Math.floor(clock.wallMs());
    const sinceMs = Math.max(terms.sinceMs, hourOf(untilMs - SPAN_MS_MAX));
    const span = { fromMs: Math.max(sinceMs, hourOf(Math.min(fromMs, untilMs - OVERLAP_MS))), toMs: untilMs };
    if (span.fromMs >= untilMs) return terms.comparedMs;
    if (!terms.takesEdits)
      throw new Error("the server runs a version before 0.7.0, and must be upgraded to 0.7.0 or later");
    this.#compared = { untilMs, offset: projection.applied };
    const delivered = async (): Promise<void> => {
      await talk.until(() => (forwarder.confirmedEnd ?? -1) > this.#compared.offset);
      if (takeStep().hasMoved) throw new Interrupted();
    };
    await delivered();
    // The records of these corrections may be among those that were lost.
    const corrections = talk.pages(projection.interpreter.moves.corrections, JSON.stringify, CLOCKS_MAX);
    await talk.send(corrections.map((clocks) => uplinkMessage({ type: "clock", clocks })));
    await compareReplacements({ host, talk, delivered });
    let added = 0;
    await compareReadings({
      host,
      talk,
      span,
      sinceMs,
      delivered,
      onAdded: (readings) => {
        added += readings;
        meter.count("tardigrade_forward_repaired_total", undefined, readings);
      },
      onGaps: ({ device }, gaps) => forwarder.alerts.unrepaired(device, gaps),
    });
    if (added > 0)
      logger.warn("sent readings from the history that the fleet server lacked", { readings: added });
    return untilMs;
  }
}
