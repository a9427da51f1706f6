/** Whether this node is the one that stores and sends the site's alerts. */
import type { Lock } from "../../cluster/coordination/coordination.ts";
import { untilDone } from "../../cluster/coordination/followed.ts";
import { runSingleton, type Singleton, untilAborted } from "../../cluster/coordination/singleton.ts";
import type { Clock, Dispose } from "../../io/seams.ts";
import type { SiteAlerts } from "../../model/alerts/settings.ts";

const RELOAD_MS = 500;
const RETRY_MS = 1000;

export interface LeadershipParts extends Pick<SiteAlerts, "elect"> {
  readonly clock: Clock;
  /** Reads what the leader before has stored. */
  readonly load: () => Promise<void>;
  readonly onLeading: () => void;
}

export class Leadership {
  readonly #parts: LeadershipParts;
  #lock: Lock | undefined;
  #isLevel = false;
  readonly #singleton: Singleton;
  #stopLoading: Dispose = () => undefined;

  constructor(parts: LeadershipParts) {
    this.#parts = parts;
    this.#singleton = runSingleton({
      clock: parts.clock,
      elect: parts.elect,
      retryMs: RETRY_MS,
      run: async (lock, over) => {
        this.#lock = lock;
        this.reload();
        await untilAborted(over);
        this.#lock = undefined;
        this.#stopLoading();
      },
    });
  }

  get leads(): boolean {
    return this.#isLevel && this.#lock?.isHeld === true;
  }

  /** Does not lead until the records are read again. */
  reload(): void {
    const { clock, load, onLeading } = this.#parts;
    const lock = this.#lock;
    this.#isLevel = false;
    this.#stopLoading();
    if (lock === undefined) return;
    // Not at once: a store that reads and takes no writes would be asked without a pause.
    this.#stopLoading = clock.alarm(
      RELOAD_MS,
      () => {
        this.#stopLoading = untilDone(clock, async () => {
          await load();
          if (lock !== this.#lock) return;
          this.#isLevel = true;
          onLeading();
        });
      },
      { background: true },
    );
  }

  close(): Promise<void> {
    return this.#singleton.close();
  }
}
