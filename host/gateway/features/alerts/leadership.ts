/** Whether this box is the one that stores and sends the site's alerts. */
import type { Lock } from "../../../cluster/coordination/coordination.ts";
import { untilDone } from "../../../cluster/coordination/followed.ts";
import type { Clock, Dispose } from "../../../io/seams.ts";
import type { SiteAlerts } from "./settings.ts";

const RELOAD_MS = 500;

export interface LeadershipParts extends Pick<SiteAlerts, "elect"> {
  readonly clock: Clock;
  /** Reads what the leader before has stored. */
  readonly load: () => Promise<void>;
  readonly onLeading: () => void;
}

export class Leadership {
  readonly #parts: LeadershipParts;
  readonly #closing = new AbortController();
  #lock: Lock | undefined;
  #isLevel = false;
  #stopCampaign: Dispose;
  #stopLoading: Dispose = () => undefined;

  constructor(parts: LeadershipParts) {
    this.#parts = parts;
    this.#stopCampaign = this.#campaign();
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
    if (this.#closing.signal.aborted) return;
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

  async close(): Promise<void> {
    this.#stopCampaign();
    this.#stopLoading();
    this.#closing.abort();
    await this.#lock?.close();
  }

  #campaign(): Dispose {
    const { signal } = this.#closing;
    return untilDone(this.#parts.clock, async () => {
      this.#lock = await this.#parts.elect(signal);
      if (signal.aborted) return this.#lock.close();
      this.reload();
      this.#lock.onLost(() => {
        this.#stopCampaign = this.#campaign();
      });
    });
  }
}
