/**
 * Delivers an interlock to a board's `Switch` as a hold.
 *
 * A desired value is only one more request to a switch, which the app's next schedule or reading replaces. A hold forces
 * the level until the gateway ends it. Nothing about holds is stored here: each report says which switches are held,
 * and each pass asks for the difference to the interlocks that win. So a hold also ends if its interlock was deleted
 * while the board or the gateway was away.
 *
 * The interlock's value is not sent as a desired value too, so the board remembers what is wanted under the hold.
 */
import { APP_DATA, SWITCH_REQUESTS } from "../../../../protocols/app-data.ts";
import type { Shadow } from "../../../../protocols/messages.generated.ts";
import { type SwitchStatus, statesDescribedIn } from "../../../../protocols/state-descriptions.ts";
import { amend, decide, ordinaryWinnerOf, presentValue, winnerOf } from "../../../model/arbiter/arbiter.ts";
import { type Output, type Outputs, outputIn } from "../../../model/arbiter/decisions.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { Unsent } from "./channel.ts";
import { REPEAT_MS } from "./delivery.ts";
import { BY_DEVICE, type Change, isAnswered, type Moment } from "./reports.ts";

/**
 * A hold that no known interlock explains stays for this long. The decision may be lost, and an interlock whose input is
 * unknown needs 30 s and a tick to engage again.
 */
const UNEXPLAINED_MS = 45_000;
const NEVER = Number.POSITIVE_INFINITY;

type Request = keyof typeof SWITCH_REQUESTS;

export interface ReportedSwitch extends SwitchStatus {
  /** Its place in the report, by which a request names it. */
  readonly index: number;
}
export type ReportedSwitches = ReadonlyMap<string, ReportedSwitch>;

export function switchesIn(report: Shadow): ReportedSwitches {
  return new Map(
    statesDescribedIn(report).flatMap(({ name, switch: status }) =>
      status
        ? [[name, { ...status, index: report.entries.findIndex(({ key }) => key === name) }] as const]
        : [],
    ),
  );
}

/** A hold outlasts the evidence for it, so it keeps a load on only if that is the load's safe state. */
export function canHold(status: SwitchStatus | undefined, value: unknown): boolean {
  return status !== undefined && (value === false || (value === true && status.isSafeOn));
}

/**
 * Takes what is wanted under a hold as the board's decision. Otherwise the "on" of a run that the hold has ended would
 * be sent when the interlock ends, and would then last for ever.
 */
export function withWishUnderHold(
  output: Output,
  status: SwitchStatus,
  change: Change | undefined,
  nowMs: number,
): Output {
  const value = status.heldAt !== status.waitsForRelease;
  const last = ordinaryWinnerOf(output);
  // The board itself vouches for its "on", even if it has restarted since.
  if (last?.source === "device" && last.value === value && last.isUncertain)
    return amend(output, last, { isUncertain: undefined }, nowMs);
  if (presentValue(last) === value) return output;
  if (change !== undefined)
    return decide(output, { ...BY_DEVICE, value, atMs: Math.min(change.atMs, nowMs) }, nowMs, change.later);
  // A restart has made the board forget its reason, and the time of its change.
  const below = winnerOf({ decisions: output.decisions.filter(({ rank }) => rank !== "interlock") });
  return below?.source === "device" && !value ? amend(output, below, { value }, nowMs) : output;
}

export class SwitchHolds {
  readonly #host: GatewayHost;
  readonly #device: string;
  readonly #reported: () => ReportedSwitches | undefined;
  /** The last request to each switch, until a report agrees with it. */
  readonly #asked = new Map<string, { readonly request: Request; readonly repeatMs: number }>();
  /** From when each hold may be ended, by the monotonic clock. */
  readonly #releaseMs = new Map<string, number>();
  /** The switches whose status the board cannot send, as they were last stored. */
  #unseen: ReportedSwitches | undefined;

  constructor(host: GatewayHost, device: string, reported: () => ReportedSwitches | undefined) {
    this.#host = host;
    this.#device = device;
    this.#reported = reported;
  }

  statusOf(state: string): ReportedSwitch | undefined {
    return this.#reported()?.get(state);
  }

  /** Returns the level at which the switch should be held, if the output's winner is delivered as a hold. */
  levelFor(state: string, output: Output): boolean | undefined {
    return levelOf(this.statusOf(state), output);
  }

  /** Returns until when a hold may still be on its way. It can end a run, whose "on" must then not be sent. */
  unconfirmedUntilMs(state: string): number {
    const asked = this.#asked.get(state);
    return asked?.request === "holdOff" && this.statusOf(state)?.heldAt === undefined ? asked.repeatMs : 0;
  }

  greeted(): void {
    this.#asked.clear();
    this.#unseen = undefined;
  }

  /**
   * A board that has booted while the disk is full has had no welcome, so it takes the gateway for an old one and sends no
   * status. Its holds and releases are then repeated without a confirmation.
   */
  takeUnwelcomed({ entries, descriptions }: Shadow): void {
    const stored = descriptions === undefined ? this.#host.row(this.#device)?.reported.states : undefined;
    this.#unseen = new Map(
      entries.flatMap(({ key }, index) => {
        const status = stored?.find(({ name }) => name === key)?.switch;
        return status ? [[key, { ...status, index }] as const] : [];
      }),
    );
  }

  /** Returns when to call it again. Only a node that knows all decisions may end a hold. */
  send(outputs: Outputs, unsent: readonly Unsent[], mayRelease: boolean, now: Moment): number {
    let nextMs = NEVER;
    for (const [state, { heldAt, waitsForRelease }] of this.#reported() ?? []) {
      const output = outputIn(outputs, state);
      const level = this.levelFor(state, output);
      if (level !== undefined) this.#releaseMs.set(state, 0);
      if (level === heldAt) {
        if (this.unconfirmedUntilMs(state) > now.monotonicMs) continue;
        this.#asked.delete(state);
        if (level === undefined) this.#releaseMs.delete(state);
      } else if (level !== undefined)
        nextMs = Math.min(nextMs, this.#ask(state, level ? "holdOn" : "holdOff", now));
      else {
        const releaseMs = this.#releaseMs.get(state) ?? now.monotonicMs + UNEXPLAINED_MS;
        this.#releaseMs.set(state, releaseMs);
        // An "off" from the time of the interlock must arrive first, or the load would start for a moment.
        const isOutdated =
          waitsForRelease &&
          !isAnswered(output, now.boot) &&
          unsent.some((one) => one.state === state && one.value === heldAt);
        const isDue = mayRelease && !isOutdated && releaseMs <= now.monotonicMs;
        nextMs = Math.min(nextMs, isDue ? this.#ask(state, "release", now) : now.monotonicMs + REPEAT_MS);
      }
    }
    for (const [state, status] of this.#unseen ?? []) {
      const level = levelOf(status, outputIn(outputs, state));
      const request = level === undefined ? "release" : level ? "holdOn" : "holdOff";
      if (level !== undefined || mayRelease) nextMs = Math.min(nextMs, this.#ask(state, request, now));
    }
    return nextMs;
  }

  /** Sends a request once. */
  request(state: string, request: Request): void {
    const status = this.statusOf(state) ?? this.#unseen?.get(state);
    const bytes = status && Uint8Array.of(APP_DATA.switch, status.index, SWITCH_REQUESTS[request]);
    if (bytes !== undefined) this.#host.send(this.#device, { kind: "appData", bytes });
  }

  #ask(state: string, request: Request, { monotonicMs }: Moment): number {
    const asked = this.#asked.get(state);
    if (asked?.request === request && monotonicMs < asked.repeatMs) return asked.repeatMs;
    this.#asked.set(state, { request, repeatMs: monotonicMs + REPEAT_MS });
    // A broker could keep a release, and deliver it during a later interlock.
    if (request !== "release" || !this.#host.isGone(this.#device)) this.request(state, request);
    return monotonicMs + REPEAT_MS;
  }
}

function levelOf(status: SwitchStatus | undefined, output: Output): boolean | undefined {
  const { rank, value } = winnerOf(output) ?? {};
  return rank === "interlock" && canHold(status, value) ? value === true : undefined;
}
