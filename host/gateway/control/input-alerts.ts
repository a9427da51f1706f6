/** Tells people about the inputs of control that are unconfirmed or in doubt. */
import { DOUBT_REASONS } from "../../model/value-doubts.ts";
import { wordOfValue } from "../../model/value-words.ts";
import type { DeviceRow } from "../data/state/device-row.ts";
import { nameOf } from "../data/state/summary.ts";
import { isVariable } from "../data/state/variables.ts";
import type { AlertParts } from "./alert-parts.ts";
import type { Source } from "./expressions/source.ts";
import { VIRTUAL_APP } from "./expressions/sources.ts";

export const UNCONFIRMED = "unconfirmed ";
const IN_DOUBT = "in doubt ";
/** The notice waits for the answers, and for a bridge's cache. */
const NOTICE_MS = 55_000;
/** The alert about a device that is offline has been raised by then, and says more than a warning here would. */
const SILENT_MS = 75_000;
/** A device that is asked ends a doubt within this time. */
const ANSWER_MS = 15_000;
/** People have been told of a broker that was away for so long. */
const TOLD_OUTAGE_MS = 30_000;
const NAMED_MAX = 10;

/** A value that switches an output. */
export interface Input {
  /** Its reader, such as "interlock leak". */
  readonly by: string;
  readonly source: Source;
  /** The reader is an interlock, and its load runs. */
  readonly isGuarding: boolean;
  /** Only a doubt about this value keeps the reader from acting. */
  readonly isBlocking: boolean;
}

export class InputAlerts {
  readonly #parts: AlertParts;
  readonly #startedMs: number;
  /** Since when each finding about a doubt has been true, by the monotonic clock. */
  #blockingMs = new Map<string, number>();
  /** When people last had an alert about the broker, by the monotonic clock. */
  #toldOutageMs = Number.NEGATIVE_INFINITY;

  constructor(parts: AlertParts) {
    this.#parts = parts;
    this.#startedMs = parts.host.clock.monotonicMs();
  }

  /** Just after a start, the conditions have not looked yet. So a missing input must not end an open alert. */
  get #isStarting(): boolean {
    return this.#parts.host.clock.monotonicMs() - this.#startedMs < ANSWER_MS;
  }

  /** `gapAgeOf` returns how long ago a device's last gap has ended, or undefined if its states hold. */
  raiseUnconfirmed(inputs: readonly Input[], gapAgeOf: (device: string) => number | undefined): void {
    const { host, sources, findings } = this.#parts;
    const followsOutage = this.#followsOutage();
    const isHeard = (device: string): boolean =>
      (host.heard(device)?.atMs ?? -1) >= host.clock.monotonicMs() - (gapAgeOf(device) ?? 0);
    const unconfirmed = inputs.filter(
      ({ source: { device, series, isState } }) =>
        series &&
        host.ownership.serves(device) &&
        (isState
          ? !sources.present.isAnswered(device, series.name)
          : (followsOutage || findings.has(UNCONFIRMED + device)) && !isHeard(device)) &&
        !isVariable(series.row.reported, series.name) &&
        // A computed state is worked out again after a gap, and is reported only if it changes.
        series.row.app !== VIRTUAL_APP &&
        !series.row.isOutOfService &&
        gapAgeOf(device) !== undefined,
    );
    const byDevice = Map.groupBy(unconfirmed, ({ source }) => source.device);
    const named = listOf(unconfirmed);
    for (const [device, own] of byDevice) {
      const ageMs = gapAgeOf(device) ?? 0;
      const hasWaited = ageMs >= (host.presence(device) === "offline" ? SILENT_MS : NOTICE_MS);
      if (!hasWaited && !followsOutage) continue;
      const isWarning = hasWaited && own.some(({ isGuarding, source }) => isGuarding && source.isState);
      // A silence that may count as the effect of a past outage reaches nobody.
      const silence = findings.conditions.get(`silent ${device}`);
      const isToldAsSilent = silence !== undefined && !silence.follows?.length;
      const ownSummary = `${nameOf(host.row(device) as DeviceRow)} has not confirmed its state`;
      findings.ofSite(UNCONFIRMED + device, {
        code: "INPUT_UNCONFIRMED",
        group: "unconfirmed",
        device,
        summary: `${ownSummary}, so ${named} may be out of date`,
        // The list has the readers of all these devices.
        reads: [...byDevice.keys()],
        ownSummary,
        ofMany: `have not confirmed their states, so ${named} may be out of date`,
        // It has waited for the answers already.
        ...(isWarning && { severity: "warning", isUrgent: true }),
        // The version makes it a message of its own when the device is back, and has still not answered.
        ...(isToldAsSilent && { toldBy: [`silent ${device}`], version: "silent" }),
      });
    }
    if (this.#isStarting) return;
    for (const [id, { device = "" }] of findings.conditions.all())
      if (id.startsWith(UNCONFIRMED) && !byDevice.has(device) && host.ownership.serves(device))
        findings.clear(id);
  }

  /**
   * The end of the alert about the broker must not look like an all-clear for inputs that are still blind. So they are
   * listed at once, and that includes measurements, whose reports may have been lost for longer than they stay new.
   */
  #followsOutage(): boolean {
    const { host, findings } = this.#parts;
    const outage = findings.conditions.get(findings.own("broker"));
    if (outage === undefined) return host.clock.monotonicMs() - this.#toldOutageMs < SILENT_MS;
    if (host.clock.wallMs() - outage.sinceMs >= TOLD_OUTAGE_MS) this.#toldOutageMs = host.clock.monotonicMs();
    return false;
  }

  /** The node that drives an output finds these, whichever node hears the sensor. */
  raiseDoubts(inputs: readonly Input[]): void {
    const { host, findings } = this.#parts;
    const [before, nowMs] = [this.#blockingMs, host.clock.monotonicMs()];
    this.#blockingMs = new Map();
    const blocking = inputs.filter(({ isBlocking }) => isBlocking);
    for (const [device, own] of Map.groupBy(blocking, ({ source }) => source.device)) {
      const id = IN_DOUBT + device;
      const sinceMs = before.get(id) ?? nowMs;
      this.#blockingMs.set(id, sinceMs);
      const cause = [...new Set(own.map(({ source }) => this.#describe(source)))].join(" ");
      if (nowMs - sinceMs >= ANSWER_MS && cause !== "")
        findings.ofNode(id, {
          code: "INPUT_IN_DOUBT",
          device,
          summary: `A value of ${nameOf(host.row(device) as DeviceRow)} is in doubt, so ${listOf(own)} must wait for it`,
          cause,
        });
    }
    if (this.#isStarting) return;
    for (const [key, { id }] of findings.conditions.all())
      if (id.startsWith(IN_DOUBT) && key === findings.own(id) && !this.#blockingMs.has(id))
        findings.clear(key);
  }

  #describe({ series, isState }: Source): string {
    const { host, sources } = this.#parts;
    const doubt = series && sources.present.doubts.of(series.row, series.name);
    if (series === undefined || doubt === undefined) return "";
    const meaning = isState ? host.meanings.ofState(series.row, series.name) : {};
    const value = sources.present.read(series, Number.POSITIVE_INFINITY) ?? doubt.value;
    return `Its ${series.name} is ${wordOfValue(value, meaning)}, but that ${DOUBT_REASONS[doubt.reason]}.`;
  }
}

function listOf(inputs: readonly Input[]): string {
  const readers = [...new Set(inputs.map(({ by }) => `the ${by}`))];
  return readers.slice(0, NAMED_MAX).join(", ") + (readers.length > NAMED_MAX ? " and others" : "");
}
