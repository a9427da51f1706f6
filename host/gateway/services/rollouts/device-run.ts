/**
 * One device's part in a rollout, on the node that serves it: sends, watches or reverts, and says how it is.
 */
import type { PreparedUpdate } from "../../../../protocols/manifest.ts";
import type { ErrorCode } from "../../../../protocols/table.ts";
import { membershipIn } from "../../../model/board-groups.ts";
import { codeOf } from "../../../model/ports.ts";
import type { UpdateOptions, UpdateOutcome } from "../../../model/service/updates.ts";
import { backWithinMs } from "../../../model/sleep.ts";
import type { Span } from "../../../store/history/streams.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { allowedAbsenceMs } from "../../data/state/stated-sleep.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import {
  baseline,
  breakdownOf,
  crashesSinceUpdate,
  isLoop,
  unfitValuesOf,
  watched,
} from "./device-figures.ts";
import { lostOnTrialOf, lostSettingsOf, programSettingsOf } from "./program-settings.ts";
import { isStoredAs, type Report, type Rollout } from "./records.ts";

/** For a device to be heard by a node that has just taken it over. */
const SILENT_MS = 60_000;
/** Twice a board's usual trial, after which it has gone back by itself if it can. */
const TRIAL_MS = 600_000;
/** The error that names an unfit value can arrive this long after the news that the trial has failed. */
const NAMING_MS = 5000;
/**
 * A board of a group holds its restart while the group cannot spare it. Even a hold that is ignored counts for this
 * long, so that the duty can move, and the board that restarted before can vote again.
 */
const HAND_OVER_MS = 60_000;
/** They say nothing of the release: the call is made again. */
const PASSING = /^(DEVICE_ELSEWHERE|UPDATE_BUSY|TIMED_OUT|LINK_DOWN|QUEUE_FULL|KV_|SHARED_)/;
/** A board gives these answers after it has installed the release, and all other refusals before. */
const AFTER_INSTALLING: readonly ErrorCode[] = ["UPDATE_NO_WAY_BACK", "UPDATE_DAMAGED"];

const REMOVED = "It was removed, so the rollout has skipped it.";
const REPLACED =
  "Its board was replaced, so the rollout has skipped it. The new board keeps the firmware that it has.";

type Host = Pick<GatewayHost, "clock" | "queries" | "row" | "presence">;

export class DeviceRun {
  readonly #host: Host;
  readonly #device: string;
  readonly #prepare: () => Promise<PreparedUpdate>;
  /** When the device was in rollouts that were reverted. */
  readonly #reverted: readonly Span[];
  /** What the call has heard since the run began. */
  #news: Partial<Report> = {};
  #call: AbortController | undefined;
  #isForced = false;
  /** The trial has failed, and its problem waits for the name of the value. */
  #unnamed: { readonly problem: string; readonly untilMs: number } | undefined;
  /** The log may have a grave error that this run has not judged. Only then is it read. */
  #hasUnread = true;
  #isLooping = false;
  #heldSinceMs: number | undefined;
  #step = -1;
  #sinceMs = 0;
  #hasTurn = true;
  /** The longest absence that the board has announced during the run. Each limit on waiting grows by it. */
  #absenceMs = 0;
  /** The report of the last round. */
  #last: Report | undefined;

  constructor(host: Host, device: string, prepare: () => Promise<PreparedUpdate>, reverted: readonly Span[]) {
    this.#reverted = reverted;
    this.#host = host;
    this.#device = device;
    this.#prepare = prepare;
  }

  /** Called every round with what is stored; gives what should be. Without the turn, it waits for a board of its group. */
  next(rollout: Rollout, stored: Report | undefined, isInHours: boolean, hasTurn = true): Report {
    this.#hasTurn = hasTurn;
    if (!hasTurn) this.stop();
    const { clock, queries } = this.#host;
    const { state, step } = rollout;
    const row = this.#host.row(this.#device);
    const report: Report = { phase: "untouched", ...stored, ...this.#news };
    this.#last = report;
    const isSending = isInHours && maySend(rollout, clock.wallMs());
    // A board that has the whole image goes on by itself, so it is followed even while nothing may be sent.
    const isFollowed = isSending || hasInstalled(rollout, row, report);
    if (step !== this.#step || (state === "updating" && !isFollowed)) this.#sinceMs = clock.monotonicMs();
    if (state === "reverting" && step !== this.#step) {
      this.stop();
      this.#hasUnread = true;
      this.#isForced = false;
      this.#heldSinceMs = undefined;
    } else if (state !== "reverting" && !isFollowed) this.stop();
    this.#step = step;
    // Once stored it is news no more, and must not hide a later verdict.
    if (isStoredAs(report, stored)) this.#news = {};
    if (row === undefined) return report;
    this.#absenceMs = Math.max(this.#absenceMs, allowedAbsenceMs(row));
    if (row.isRemoved || isReplaced(row, report)) return this.#skip(rollout, row, stored);
    if (report.phase === "refused") return { ...report, settled: step };
    // A board that has come back may run the release.
    if (state === "reverting") return this.#revert(rollout, row, report);
    if (report.phase === "skipped") return { ...report, settled: step };
    if (report.phase === "failed") return { ...report, settled: step };
    if (report.phase === "updated") return this.#judge(rollout, row, report);
    if (!isFollowed) return state === "watching" ? { ...report, settled: step } : report;
    if (report.phase !== "untouched") return this.#update(rollout, row, report);
    // Stored before anything is sent, so that a revert need not wait for an untouched device.
    const settings = rollout.bringsFirmware && !rollout.force ? programSettingsOf(row) : [];
    return {
      phase: "waiting",
      ...(row.chipId ? { chipId: row.chipId } : {}),
      ...(settings.length > 0 && { settings }),
      before: baseline(queries, row, withWatchFor(row, rollout), {
        nowMs: clock.wallMs(),
        reverted: this.#reverted,
      }),
    };
  }

  /** The device's log has a new crash. */
  noteGraveError(): void {
    this.#hasUnread = true;
  }

  noteHello(row: DeviceRow): void {
    if (this.#last !== undefined && isReplaced(row, this.#last)) this.stop();
  }

  stop(): void {
    this.#call?.abort();
    this.#call = undefined;
  }

  get #waitedMs(): number {
    return this.#host.clock.monotonicMs() - this.#sinceMs;
  }

  #takeUnread(): boolean {
    const hasUnread = this.#hasUnread;
    this.#hasUnread = false;
    return hasUnread;
  }

  /** The end of a call to a board that is gone is no failure. A failure from before that still counts against the release. */
  #skip({ state, step }: Rollout, row: DeviceRow, stored: Report | undefined): Report {
    this.stop();
    this.#news = {};
    if (stored?.phase === "failed" && state !== "reverting") return { ...stored, settled: step };
    const chip = stored?.chipId === undefined ? {} : { chipId: stored.chipId };
    return { phase: "skipped", ...chip, problem: row.isRemoved ? REMOVED : REPLACED, settled: step };
  }

  /** The verdict is news, so it is given again if its write fails. */
  #fail(report: Partial<Report>, problem: string): Report {
    this.#news = { ...this.#news, phase: "failed", problem, settled: this.#step };
    return { ...report, ...this.#news } as Report;
  }

  #update(rollout: Rollout, row: DeviceRow, report: Report): Report {
    const { step, policy, ignoresHolds = false } = rollout;
    const lost = report.phase === "trial" ? lostOnTrialOf(row, report.settings) : undefined;
    const problem = lost ?? this.#unfitValues(rollout, row);
    if (problem !== undefined) {
      this.stop();
      return this.#fail(report, problem);
    }
    this.#ensureCall("confirmed", this.#mayForce(row, ignoresHolds), async (options) =>
      this.#host.queries.updateDevice(this.#device, await this.#prepare(), {
        ...options,
        retry: report.isBegun !== true,
      }),
    );
    if (report.phase === "restarting" || report.phase === "trial")
      return this.#waitedMs < policy.patienceMs + TRIAL_MS + 2 * this.#absenceMs
        ? report
        : { ...report, phase: "failed", problem: "The device did not reconnect after its restart." };
    // It has delayed one wave, and goes on beside the later ones; after a pause it is waited for anew.
    const isLate = report.settled === step - 1 || this.#waitedMs >= policy.patienceMs + this.#absenceMs;
    return isLate ? { ...report, settled: step } : report;
  }

  /** Returns the problem of a trial that has failed for its saved values. */
  #unfitValues({ startedMs }: Rollout, row: DeviceRow): string | undefined {
    if (this.#unnamed === undefined) return undefined;
    const { clock, queries } = this.#host;
    const { problem, untilMs } = this.#unnamed;
    const named = unfitValuesOf(queries, row, { fromMs: startedMs, toMs: clock.wallMs() });
    return named ?? (clock.monotonicMs() < untilMs ? undefined : problem);
  }

  /** A device that runs the release fails as soon as it crashes, whatever the rollout is waiting for. */
  #judge(rollout: Rollout, row: DeviceRow, report: Report): Report {
    // Where it crashed before as well, the counts decide at the end of the watch.
    const mustRead = report.before?.crash === undefined && this.#takeUnread();
    const [crash] = mustRead ? this.#crashes(rollout, row, report) : [];
    const problem = crash?.text ?? breakdownOf(row, rollout, report) ?? lostSettingsOf(row, report.settings);
    if (problem !== undefined) return this.#fail(report, problem);
    return rollout.state === "watching"
      ? this.#watch(withWatchFor(row, rollout), row, report)
      : { ...report, settled: rollout.step };
  }

  #crashes(rollout: Rollout, row: DeviceRow, report: Report): ReturnType<typeof crashesSinceUpdate> {
    const { clock, queries } = this.#host;
    return crashesSinceUpdate(queries, row, rollout, { ...report, nowMs: clock.wallMs() });
  }

  #watch(rollout: Rollout, row: DeviceRow, report: Report): Report {
    const { clock, presence, queries } = this.#host;
    const { step: settled, sinceMs, policy } = rollout;
    const endMs = sinceMs + policy.watchMs;
    if (report.settled === settled || clock.wallMs() < endMs) return report;
    // A sleeper's readings and errors have all arrived only when it asks to sleep again.
    const isSeen =
      row.sleep === undefined
        ? presence(row.id) === "online" || row.lastSeenMs >= endMs
        : row.lastSeenMs >= endMs && !row.sleep.hasWoken;
    if (isSeen) return { ...report, ...watched(queries, row, rollout, report.before), settled };
    // A sleeper that states no time gets one more watch to wake in.
    if (this.#waitedMs < 2 * policy.watchMs + SILENT_MS + this.#absenceMs) return report;
    return { ...report, phase: "failed", problem: "The device has stopped sending messages." };
  }

  #revert(rollout: Rollout, row: DeviceRow, report: Report): Report {
    const { step: settled, sequence, policy, ignoresHolds = false } = rollout;
    const { clock, queries } = this.#host;
    if (report.phase === "untouched" || report.phase === "reverted")
      return { ...report, phase: "reverted", settled };
    // An app that crashes in a loop renews its hold at each start, and cannot finish what it holds for.
    if (this.#heldSinceMs !== undefined && this.#takeUnread())
      this.#isLooping ||= isLoop(this.#crashes(rollout, row, report), clock.wallMs());
    this.#ensureCall("reverted", this.#mayForce(row, ignoresHolds || this.#isLooping), (options) =>
      queries.revertDevice(this.#device, sequence, options),
    );
    return this.#waitedMs < policy.patienceMs + this.#absenceMs ? report : { ...report, settled };
  }

  #mayForce({ reported }: DeviceRow, isWanted: boolean): boolean {
    if (!isWanted || this.#isForced || membershipIn(reported.entries) === undefined) return isWanted;
    return this.#host.clock.monotonicMs() - (this.#heldSinceMs ?? Number.POSITIVE_INFINITY) >= HAND_OVER_MS;
  }

  #ensureCall(
    wanted: "confirmed" | "reverted",
    force: boolean,
    begin: (options: UpdateOptions) => Promise<UpdateOutcome>,
  ): void {
    if (force !== this.#isForced) this.stop();
    this.#isForced = force;
    if (this.#call !== undefined || !this.#hasTurn) return;
    this.#call = new AbortController();
    const { signal } = this.#call;
    const onProgress: UpdateOptions["onProgress"] = ({ phase }) => {
      // Away after it has begun, it stays what it was last seen as.
      if (phase === "waiting" || signal.aborted) return;
      if (phase === "held") this.#heldSinceMs ??= this.#host.clock.monotonicMs();
      if (wanted === "confirmed") this.#news = { phase, ...(phase !== "held" && { isBegun: true }) };
    };
    begin({ signal, onProgress, ...(force && { force }) }).then(
      (ended) => void (signal.aborted || this.#end(wanted, ended)),
      (error: Error) => {
        if (signal.aborted) return;
        if (PASSING.test(codeOf(error))) this.stop();
        else this.#fail({}, error.message);
      },
    );
  }

  #end(wanted: "confirmed" | "reverted", ended: UpdateOutcome): void {
    const { clock } = this.#host;
    this.#hasUnread = true;
    if (ended.outcome === "confirmed") this.#news = { phase: "updated", updatedMs: clock.wallMs() };
    else if (ended.outcome === wanted) this.#news = { phase: "reverted" };
    else if (wanted === "reverted" || AFTER_INSTALLING.includes(ended.code)) this.#fail({}, ended.message);
    else if (ended.outcome === "refused") this.#news = { phase: "refused", problem: ended.message };
    else if (ended.code === "UPDATE_VALUES")
      this.#unnamed = { problem: ended.message, untilMs: clock.monotonicMs() + NAMING_MS };
    else this.#fail({}, ended.message);
  }
}

/** A board that returned after the last watch would install the release when the rollout has already reported it as skipped. */
function maySend({ state, wave, ends, sinceMs, policy }: Rollout, nowMs: number): boolean {
  if (state !== "watching") return state === "updating";
  return wave + 1 < ends.length || nowMs < sinceMs + policy.watchMs;
}

/** A board is watched for at least as long as it sleeps, so that the watch includes a whole cycle. */
function withWatchFor({ sleep }: DeviceRow, rollout: Rollout): Rollout {
  const watchMs = Math.max(rollout.policy.watchMs, sleep ? backWithinMs(sleep.forMs) : 0);
  return watchMs === rollout.policy.watchMs
    ? rollout
    : { ...rollout, policy: { ...rollout.policy, watchMs } };
}

function isReplaced(row: DeviceRow, { chipId }: Report): boolean {
  return chipId !== undefined && Boolean(row.chipId) && row.chipId !== chipId;
}

function hasInstalled({ sequence }: Rollout, row: DeviceRow | undefined, { phase }: Report): boolean {
  if (phase === "restarting" || phase === "trial") return true;
  return phase !== "untouched" && row?.firmware?.sequence === sequence;
}
