/** Stands for the replicated store, which has worlds of its own: keys and watches, each way a little late. */
import { TardigradeError } from "../../../protocols/error.ts";
import type { Change, Entry } from "../../cluster/coordination/coordination.ts";
import type { SiteStore } from "../../gateway/features/alerts/settings.ts";
import type { Clock, Random } from "../../io/seams.ts";

const WAY_MS_MAX = 20;
const TIMEOUT_MS = 5_000;

export class SimulatedSiteStore {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #entries = new Map<string, Entry>();
  readonly #watchers = new Set<(change: Change) => void>();
  #revision = 0;
  /** Share of the answers that are lost after the request was done. */
  loss = 0;

  constructor(clock: Clock, random: Random) {
    this.#clock = clock;
    this.#random = random;
  }

  /** `own`: the client's clock, which ends with it. */
  client(own: Clock, reaches: () => boolean): SiteStore {
    const wayMs = (): number => this.#random.unit() * WAY_MS_MAX;
    const ask = <T>(request: () => T): Promise<T> =>
      new Promise((resolve, reject) => {
        const fail = (): void =>
          void own.alarm(TIMEOUT_MS, () => reject(new TardigradeError("TIMED_OUT", "No answer.")));
        if (!reaches()) return fail();
        this.#clock.alarm(wayMs(), () => {
          const answer = request();
          if (this.#random.unit() < this.loss) fail();
          else own.alarm(wayMs(), () => resolve(answer));
        });
      });
    return {
      get: (key) => ask(() => this.#entries.get(key)),
      list: (prefix) => ask(() => [...this.#entries.values()].filter(({ key }) => key.startsWith(prefix))),
      put: (key, value) => ask(() => this.#put(key, value)),
      compareAndSet: (key, expected, value) =>
        ask(() => this.#entries.get(key)?.value.join() === expected?.join() && this.#put(key, value) > 0),
      delete: (key) =>
        ask(
          () => this.#entries.delete(key) && this.#tell({ type: "delete", key, revision: ++this.#revision }),
        ),
      watch: (prefix, listener) => {
        const waiting: Change[] = [];
        const deliver = (): void => {
          if (!reaches()) waiting.splice(0, waiting.length, { type: "missed" });
          else listener(waiting.shift() as Change);
          if (waiting.length > 0) own.alarm(reaches() ? wayMs() : TIMEOUT_MS, deliver);
        };
        const watcher = (change: Change): void => {
          if ((change.type === "missed" || change.key.startsWith(prefix)) && waiting.push(change) === 1)
            own.alarm(wayMs(), deliver);
        };
        watcher({ type: "missed" });
        this.#watchers.add(watcher);
        return () => this.#watchers.delete(watcher);
      },
    };
  }

  #put(key: string, value: Uint8Array): number {
    const entry = { key, value, revision: ++this.#revision };
    this.#entries.set(key, entry);
    this.#tell({ type: "put", ...entry });
    return entry.revision;
  }

  #tell(change: Change): true {
    for (const watcher of this.#watchers) watcher(change);
    return true;
  }
}
