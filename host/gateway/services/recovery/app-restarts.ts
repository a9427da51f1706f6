/**
 * Starts apps again that their boards have left stopped. A board does that only after restarts of its own
 * have failed, and with its outputs off (firmware/system/supervisor.ts). A pump that starts by itself an hour
 * later may meet the hand of whoever came to look, so this is done only for devices with RESTART_TAG. A tag
 * holds at whichever node serves the device.
 */
import { codeOf } from "../../../model/ports.ts";
import type { RecoveryOutcome } from "../../../model/service/recovery.ts";
import type { RecoveryLog } from "../../data/errors/recovery-log.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { SavedLists } from "../../data/state/saved-lists.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

export const RESTART_TAG = "auto-restart";
/** Before the first, second and third try within PERIOD_MS; there is no fourth. */
const WAITS_MS = [60_000, 600_000, 3_600_000];
const PERIOD_MS = 86_400_000;
/** The others wait for the next look: a fleet's motors do not all start at once. */
const RESTARTS_AT_ONCE_MAX = 5;

export class AppRestarts {
  readonly #host: GatewayHost;
  readonly #log: RecoveryLog;
  /** Times by device. */
  readonly #tries: SavedLists<number>;
  readonly #stopped = new Map<string, { readonly sinceMs: number; told?: RecoveryOutcome }>();
  readonly #trapped = new Set<string>();
  readonly #restarting = new Set<string>();

  constructor(host: GatewayHost, log: RecoveryLog) {
    this.#host = host;
    this.#log = log;
    this.#tries = new SavedLists(host.state, "recovery/tries/");
  }

  trapped(device: string): void {
    this.#trapped.add(device);
  }

  look(): void {
    for (const row of this.#host.projection.rows.values()) {
      if (this.#trapped.delete(row.id) && !row.stopped)
        this.#note(row.id, "done", "The app had a runtime error (a trap), and its board restarted it.");
      if (!this.#isStopped(row)) this.#stopped.delete(row.id);
      else if (!this.#restarting.has(row.id)) this.#consider(row);
    }
  }

  /** A board whose app is stopped has little to say, so its silence does not count. */
  #isStopped({ id, stopped, isRemoved }: DeviceRow): boolean {
    return !!stopped && !isRemoved && this.#host.session(id) !== undefined && !this.#host.isGone(id);
  }

  #consider(row: DeviceRow): void {
    const { id, tags } = row;
    const { clock } = this.#host;
    const stop = this.#stopped.get(id) ?? { sinceMs: clock.monotonicMs() };
    this.#stopped.set(id, stop);
    const leave = (outcome: RecoveryOutcome, why: string): void => {
      if (stop.told !== outcome)
        this.#note(
          id,
          outcome,
          `The app stays stopped, because ${why}. To start it, run \`tardi command ${id} restart-app\`.`,
        );
      stop.told = outcome;
    };
    if (!tags?.includes(RESTART_TAG)) return leave("off", "automatic restarts are off for it");
    const tries = this.#tries.get(id).filter((timeMs) => clock.wallMs() - timeMs < PERIOD_MS);
    const waitMs = WAITS_MS[tries.length];
    if (waitMs === undefined)
      return leave("limited", `it has used its ${WAITS_MS.length} automatic restarts for the day`);
    if (clock.monotonicMs() - stop.sinceMs < waitMs || this.#restarting.size >= RESTARTS_AT_ONCE_MAX) return;
    this.#tries.set(id, [...tries, clock.wallMs()]);
    void this.#restart(row, `attempt ${tries.length + 1} of ${WAITS_MS.length} per day`);
  }

  async #restart(row: DeviceRow, which: string): Promise<void> {
    const { id } = row;
    this.#restarting.add(id);
    try {
      // Counted first: a gateway that crashes gets no more tries by it.
      await this.#tries.save();
      if (!this.#isStopped(row) || !row.tags?.includes(RESTART_TAG)) return;
      await this.#host.queries.command(id, { name: "restart-app" });
      this.#note(id, "done", `The stopped app was restarted (${which}).`);
    } catch (error) {
      this.#note(id, "failed", `Restarting the app failed with ${codeOf(error)} (${which}).`);
    } finally {
      this.#restarting.delete(id);
      this.#stopped.delete(id);
    }
  }

  #note(target: string, outcome: RecoveryOutcome, message: string): void {
    this.#log.note({ kind: "app", target, outcome, message });
  }
}
