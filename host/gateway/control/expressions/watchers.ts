/**
 * Decides when the conditions and triggers of this node look at the present values: after each message that they
 * read, and at the times that they ask for. So none of them misses a short pulse, or sees half of a payload.
 */
import { NamedAlarms } from "../../../io/named-alarms.ts";
import type { Dispose } from "../../../io/seams.ts";
import { reportError } from "../../../model/ports.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

/** Every watcher gets a routine look this often. */
export const TICK_MS = 10_000;
/** Devices are served after this many routine looks. */
const SLICE = 200;

export interface Watcher {
  readonly formulas: readonly { readonly stepMs: number; close(): void }[];
  /** Does what is due. Returns in how many milliseconds it must look again, if its inputs stay. */
  look(): number | undefined;
}

export class Watchers {
  readonly #host: Pick<GatewayHost, "clock" | "monitor">;
  readonly #due = new Set<Watcher>();
  readonly #routine = new Set<Watcher>();
  readonly #alarms = new Map<Watcher, { readonly atMs: number; readonly stop: Dispose }>();
  readonly #slices: NamedAlarms;

  constructor(host: Pick<GatewayHost, "clock" | "monitor">) {
    this.#host = host;
    this.#slices = new NamedAlarms(host.clock);
  }

  /** One of the watcher's inputs has news. A formula with very many sources is evaluated in steps of time. */
  wake(watcher: Watcher): void {
    const stepMs = watcher.formulas[0]?.stepMs ?? 1;
    if (stepMs > 1) {
      const { atMs = Number.POSITIVE_INFINITY } = this.#alarms.get(watcher) ?? {};
      if (atMs > this.#host.clock.monotonicMs() + stepMs) this.#lookLater(watcher, stepMs);
      return;
    }
    // The other values of the same message follow at once.
    if (this.#due.size === 0) queueMicrotask(() => this.look());
    this.#due.add(watcher);
  }

  /** Has the watchers with news look now, and also those that are given. */
  look(others: Iterable<Watcher> = []): void {
    for (const watcher of others) this.#due.add(watcher);
    for (const watcher of this.#due) {
      this.#due.delete(watcher);
      try {
        this.#lookLater(watcher, watcher.look());
      } catch (error) {
        reportError(this.#host.monitor, "automations", error);
      }
    }
  }

  /** Works like look(), for more watchers than should hold up the devices. */
  lookInSlices(watchers: Iterable<Watcher> = []): void {
    for (const watcher of watchers) this.#routine.add(watcher);
    if (this.#slices.has("next")) return;
    const slice = [...this.#routine].slice(0, SLICE);
    for (const watcher of slice) this.#routine.delete(watcher);
    this.look(slice);
    if (this.#routine.size > 0) this.#slices.once("next", 0, () => this.lookInSlices());
  }

  close(watcher: Watcher): void {
    for (const formula of watcher.formulas) formula.close();
    this.#due.delete(watcher);
    this.#routine.delete(watcher);
    this.#lookLater(watcher, undefined);
  }

  #lookLater(watcher: Watcher, inMs: number | undefined): void {
    this.#alarms.get(watcher)?.stop();
    this.#alarms.delete(watcher);
    if (inMs === undefined || inMs > TICK_MS) return;
    const ring = (): void => this.look([watcher]);
    const { clock } = this.#host;
    const stop = clock.alarm(Math.max(Math.ceil(inMs), 1), ring, { background: true });
    this.#alarms.set(watcher, { atMs: clock.monotonicMs() + inMs, stop });
  }
}
