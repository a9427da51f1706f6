/**
 * One device's part in a rollout, on the box that serves it: sends, watches or reverts, and says how it is.
 */
import type { PreparedUpdate } from "../../../../protocols/manifest.ts";
import { codeOf } from "../../../model/ports.ts";
import type { UpdateOutcome } from "../../../model/service/updates.ts";
import type { Span } from "../../../store/history/streams.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { baseline, watched } from "./device-figures.ts";
import type { Report, Rollout } from "./records.ts";

/** For a device to be heard by a box that has just taken it over. */
const SILENT_MS = 60_000;
/** Twice a board's usual trial, after which it has gone back by itself if it can. */
const TRIAL_MS = 600_000;
/** They say nothing of the release: the call is made again. */
const PASSING = /^(DEVICE_ELSEWHERE|UPDATE_BUSY|TIMED_OUT|LINK_DOWN|QUEUE_FULL|KV_|SHARED_)/;

type Host = Pick<GatewayHost, "clock" | "queries" | "row" | "presence">;

export class DeviceRun {
  readonly #host: Host;
  readonly #device: string;
  readonly #prepare: (board: string) => Promise<PreparedUpdate>;
  /** When the device was in rollouts that were reverted. */
  readonly #reverted: readonly Span[];
  /** What the call has heard since the run began. */
  #news: Partial<Report> = {};
  #call: AbortController | undefined;
  #step = -1;
  #sinceMs = 0;
  #hasTurn = true;

  constructor(
    host: Host,
    device: string,
    prepare: (board: string) => Promise<PreparedUpdate>,
    reverted: readonly Span[],
  ) {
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
    const isSending = isInHours && (state === "updating" || state === "watching");
    if (step !== this.#step || (state === "updating" && !isSending)) this.#sinceMs = clock.monotonicMs();
    if (state === "reverting" ? step !== this.#step : !isSending) this.stop();
    this.#step = step;
    const row = this.#host.row(this.#device);
    const report: Report = { phase: "untouched", ...stored, ...this.#news };
    // Once stored it is news no more, and must not hide a later verdict.
    if (JSON.stringify(stored) === JSON.stringify(report)) this.#news = {};
    if (row === undefined) return report;
    if (row.isRemoved) return { ...report, settled: step };
    if (state === "reverting") return this.#revert(rollout, report);
    if (report.phase === "failed") return { ...report, settled: step };
    if (report.phase === "updated")
      return state === "watching" ? this.#watch(rollout, row, report) : { ...report, settled: step };
    if (!isSending) return state === "watching" ? { ...report, settled: step } : report;
    // Stored before anything is sent, so that a revert need not wait for an untouched device.
    if (report.phase === "untouched")
      return {
        phase: "waiting",
        before: baseline(queries, row, rollout, { nowMs: clock.wallMs(), reverted: this.#reverted }),
      };
    return this.#update(rollout, row, report);
  }

  stop(): void {
    this.#call?.abort();
    this.#call = undefined;
  }

  get #waitedMs(): number {
    return this.#host.clock.monotonicMs() - this.#sinceMs;
  }

  #update({ step, policy }: Rollout, { board }: DeviceRow, report: Report): Report {
    this.#ensureCall("confirmed", async (signal) =>
      this.#host.queries.updateDevice(this.#device, await this.#prepare(board), {
        signal,
        retry: report.isBegun !== true,
        onProgress: ({ phase }) => {
          // Away after it has begun, it stays what it was last seen as.
          if (phase !== "waiting" && !signal.aborted)
            this.#news = { phase, ...(phase !== "held" && { isBegun: true }) };
        },
      }),
    );
    if (report.phase === "restarting" || report.phase === "trial")
      return this.#waitedMs < policy.patienceMs + TRIAL_MS
        ? report
        : { ...report, phase: "failed", problem: "The device did not reconnect after its restart." };
    // It has delayed one wave, and goes on beside the later ones; after a pause it is waited for anew.
    const isLate = report.settled === step - 1 || this.#waitedMs >= policy.patienceMs;
    return isLate ? { ...report, settled: step } : report;
  }

  #watch(rollout: Rollout, row: DeviceRow, report: Report): Report {
    const { clock, presence, queries } = this.#host;
    const { step: settled, sinceMs, policy } = rollout;
    const endMs = sinceMs + policy.watchMs;
    if (report.settled === settled || clock.wallMs() < endMs) return report;
    if (presence(row.id) === "online" || row.lastSeenMs >= endMs)
      return { ...report, ...watched(queries, row, rollout, report.before), settled };
    // A sleeper gets one more watch to wake in.
    if (this.#waitedMs < 2 * policy.watchMs + SILENT_MS) return report;
    return { ...report, phase: "failed", problem: "The device has stopped sending messages." };
  }

  #revert({ step: settled, sequence, policy }: Rollout, report: Report): Report {
    if (report.phase === "untouched" || report.phase === "reverted")
      return { ...report, phase: "reverted", settled };
    this.#ensureCall("reverted", (signal) =>
      this.#host.queries.revertDevice(this.#device, sequence, { signal }),
    );
    if (this.#waitedMs < policy.patienceMs) return report;
    return { ...report, settled };
  }

  #ensureCall(
    wanted: UpdateOutcome["outcome"],
    begin: (signal: AbortSignal) => Promise<UpdateOutcome>,
  ): void {
    if (this.#call !== undefined || !this.#hasTurn) return;
    this.#call = new AbortController();
    const { signal } = this.#call;
    const fail = (problem: string): void => {
      this.#news = { phase: "failed", problem, settled: this.#step };
    };
    begin(signal).then(
      (ended) => {
        if (signal.aborted) return;
        if (ended.outcome === "confirmed") this.#news = { phase: "updated" };
        else if (ended.outcome === wanted) this.#news = { phase: "reverted" };
        else fail(ended.message);
      },
      (error: Error) => {
        if (signal.aborted) return;
        if (PASSING.test(codeOf(error))) this.stop();
        else fail(error.message);
      },
    );
  }
}
