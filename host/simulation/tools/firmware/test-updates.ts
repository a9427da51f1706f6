/** Updates the board of a firmware test, and rolls it back, through the gateway and the board's real update path. */
import type { BuiltApp } from "../../../../boards/toolchain/build.ts";
import type { TrapPlaces } from "../../../../boards/toolchain/debug/frame-table.ts";
import { packedFor } from "../../../../protocols/difference/packing.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import type { PreparedUpdate } from "../../../../protocols/manifest.ts";
import { checkOptions } from "../../../../protocols/options.ts";
import type { UpdateOutcome, UpdateProgress } from "../../../model/service/updates.ts";
import type { SimulatedClock } from "../../machine/clock.ts";
import { DEVICE, type Target } from "./target.ts";
import { type Duration, durationText, msOf, type VirtualTime } from "./test-clock.ts";
import type { TestGateway } from "./test-gateway.ts";

export interface TestUpdateOptions {
  /**
   * Cuts the power for a second, once: when half of the image is sent, when the board restarts into it, during its
   * trial, or so long after the update has begun.
   */
  readonly cutPower?: "sending" | "restarting" | "trial" | Duration;
  /** Overrides the app's `holdUpdates()`. Without it, an update that is held for ten minutes rejects with TIMED_OUT. */
  readonly force?: boolean;
}

/** What a board needs to know of a release, in order to take it and to explain its traps. */
export interface Installable {
  readonly built: BuiltApp;
  readonly places: TrapPlaces;
  readonly trialMs: number;
  prepare(sequence: number): Promise<PreparedUpdate>;
}

/** A release that `board.update()` can send. */
export interface TestRelease {
  /** @internal */
  readonly installable: Installable;
}

export interface UpdatedBoard {
  readonly first: Installable;
  readonly target: Target;
  readonly gateway: TestGateway;
  readonly clock: SimulatedClock;
  readonly time: VirtualTime;
  /** Fails the test for a trap that is no part of a failed trial. */
  readonly onTrap: (what: string) => void;
}

export const CUT_PHASES = ["sending", "restarting", "trial"] as const;
const CUT_MS = 1000;
/** A board may take so long for a download or a rollback, including the app's hold. */
const PATIENCE_MS = 600_000;
/** In this time after the outcome, the board's last records arrive. */
const AFTERMATH_MS = 500;

export class TestUpdates {
  readonly #board: UpdatedBoard;
  /** The index is the sequence number. */
  readonly #releases: Installable[];
  readonly #sent: PreparedUpdate[] = [];
  /** From the restart into a new release until the update's end, this has the release and its traps. */
  #trial: { readonly release: Installable; readonly traps: string[] } | undefined;

  constructor(board: UpdatedBoard) {
    this.#board = board;
    this.#releases = [board.first];
  }

  get running(): Installable {
    const sequence = this.#board.gateway.device()?.firmware?.sequence ?? 0;
    return this.#trial?.release ?? (this.#releases[sequence] as Installable);
  }

  /** A trap during a trial becomes the reason of the update's error, and the test can go on. */
  trapped(what: string): void {
    if (this.#trial === undefined) this.#board.onTrap(what);
    else this.#trial.traps.push(what);
  }

  async update(release: Installable, options: TestUpdateOptions = {}): Promise<void> {
    checkOptions("testing", options, { cutPower: "any", force: "boolean" });
    const { gateway, clock, onTrap } = this.#board;
    const { cutPower, force = false } = options;
    const phase = CUT_PHASES.find((one) => one === cutPower);
    const cutMs = cutPower === undefined || phase !== undefined ? undefined : msOf(cutPower as Duration);
    if (release.built.board !== this.running.built.board)
      throw new TardigradeError(
        "UPDATE_BOARD",
        `Build both releases for the same board. This one is for ${release.built.board}.`,
      );
    const whole = await release.prepare(this.#releases.push(release) - 1);
    const image = gateway.device()?.firmware?.image;
    const prepared = image === undefined ? whole : packedFor(whole, image, this.#sent);
    this.#sent.push(whole);
    const recordsBefore = gateway.records.length;
    const traps: string[] = [];
    let isCutDue = cutPower !== undefined;
    const cut = (): void => {
      isCutDue = false;
      this.#cutPower();
    };
    const cancelCut = cutMs === undefined ? undefined : clock.alarm(cutMs, cut);
    const onProgress = (progress: UpdateProgress): void => {
      if (progress.phase === "restarting" || progress.phase === "trial") this.#trial = { release, traps };
      if (isCutDue && progress.phase === phase && isHalfSent(progress)) cut();
    };
    const ended = await this.#outcome(PATIENCE_MS + release.trialMs, onProgress, (call) =>
      gateway.service.updateDevice(DEVICE, prepared, { ...call, force }),
    ).finally(() => {
      cancelCut?.();
      this.#trial = undefined;
    });
    const { name, version } = release.built.manifest;
    if (ended.outcome !== "confirmed") {
      const unfit = gateway.records.slice(recordsBefore).filter((one) => one.name === "SAVED_VALUE_UNFIT");
      // The record's text begins with the value's name. Its advice is for a board that stays with the new app.
      const values = unfit.map(({ name, text = "" }) => `${name}: "${text.split(/[ :]/)[0]}" does not fit.`);
      const details = new Set([...traps, ...values]);
      const what = ended.outcome === "refused" ? "The board has refused" : "The board has rolled back from";
      const reason = `${what} ${name} ${version} with ${ended.code}. ${ended.message}`;
      throw new TardigradeError(ended.code, [reason, ...details].join("\n  "));
    }
    for (const trap of traps) onTrap(trap);
    if (isCutDue)
      throw new TardigradeError(
        "ARGUMENT",
        `The update ended before the power was cut at "${cutPower}". Choose an earlier moment.`,
      );
  }

  async rollBack(options: Pick<TestUpdateOptions, "force"> = {}): Promise<void> {
    checkOptions("testing", options, { force: "boolean" });
    const { gateway } = this.#board;
    const sequence = gateway.device().firmware?.sequence ?? 0;
    if (sequence === 0)
      throw new TardigradeError(
        "UPDATE_NO_WAY_BACK",
        "The board runs its first firmware, so there is nothing to roll back.",
      );
    const ended = await this.#outcome(PATIENCE_MS, undefined, (call) =>
      gateway.service.revertDevice(DEVICE, sequence, { ...call, ...options }),
    );
    if (ended.outcome === "refused")
      throw new TardigradeError(
        ended.code,
        `The board has refused the rollback with ${ended.code}. ${ended.message}`,
      );
  }

  #cutPower(): void {
    const { target, clock } = this.#board;
    target.catchUp?.();
    target.board.powerCut();
    clock.alarm(CUT_MS, () => {
      target.catchUp?.();
      target.board.powerOn();
      target.catchUp?.();
    });
  }

  /** Lets time pass until the gateway's call has ended. */
  async #outcome(
    withinMs: number,
    onProgress: ((progress: UpdateProgress) => void) | undefined,
    begin: (call: {
      signal: AbortSignal;
      onProgress: (progress: UpdateProgress) => void;
    }) => Promise<UpdateOutcome>,
  ): Promise<UpdateOutcome> {
    const { time, target } = this.#board;
    const abort = new AbortController();
    let phase: UpdateProgress["phase"] | undefined;
    const call = begin({
      signal: abort.signal,
      onProgress: (progress) => {
        phase = progress.phase;
        onProgress?.(progress);
      },
    });
    let isOver = false;
    void Promise.allSettled([call]).then(() => {
      isOver = true;
    });
    try {
      await time.whileReachable(() => isOver, withinMs, target.isAway);
    } finally {
      const why =
        phase === "held"
          ? "The app holds updates off. Pass { force: true } to override that."
          : "Is its link up?";
      abort.abort(
        new TardigradeError(
          "TIMED_OUT",
          `The board has not changed its firmware within ${durationText(withinMs)}. ${why}`,
        ),
      );
    }
    const ended = await call;
    await time.advance(AFTERMATH_MS);
    return ended;
  }
}

function isHalfSent({ phase, sentBytes, totalBytes }: UpdateProgress): boolean {
  return phase !== "sending" || sentBytes > totalBytes / 2;
}
