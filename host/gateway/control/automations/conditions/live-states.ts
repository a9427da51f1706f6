/**
 * Evaluates conditions while the disk is full, from the states that devices report and the log cannot take.
 * Such a state also counts after that, until it is stored. Otherwise an interlock would release in between.
 */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import type { Formula } from "../../expressions/formula.ts";

/** When there is room again, older reports that have waited in the log are stored within this time. */
const BACKLOG_MS = 30_000;

export class LiveStates {
  readonly #host: GatewayHost;
  /** It has only the devices that a condition reads. */
  #byDevice = new Map<string, Map<string, Value>>();
  /** These devices may have reported states that the full disk has refused. */
  readonly #unstored = new Set<string>();
  /** When the disk was last seen full, by the monotonic clock. */
  #fullMs = 0;

  constructor(host: GatewayHost) {
    this.#host = host;
  }

  get isNeeded(): boolean {
    return this.#host.log.state === "full" || this.#host.monitor.isRaised("disk-full");
  }

  follow(devices: readonly string[]): void {
    this.#byDevice = new Map(devices.map((id) => [id, this.#byDevice.get(id) ?? new Map()]));
  }

  /** Returns whether the conditions must be evaluated again. The disk may turn out to be full only later. */
  take(device: string, states: () => Readonly<Record<string, Value>>): boolean {
    const known = this.#byDevice.get(device);
    if (known === undefined) return false;
    for (const [name, value] of Object.entries(states())) known.set(name, value);
    return this.isNeeded;
  }

  /** Another node hears the device now. */
  forget(device: string): void {
    this.#byDevice.get(device)?.clear();
  }

  evaluate(formula: Formula): Value | undefined {
    if (!this.isNeeded) return this.#unstored.size === 0 ? formula.live() : this.#afterFullDisk(formula);
    this.#fullMs = this.#host.clock.monotonicMs();
    for (const { device } of formula.sources) this.#unstored.add(device);
    return formula.given(({ device, series, isState, isLate }) =>
      series && isState
        ? (this.#byDevice.get(device)?.get(series.name) ??
          (isLate ? undefined : series.row.reported.entries[series.name]))
        : undefined,
    );
  }

  #afterFullDisk(formula: Formula): Value | undefined {
    const hasDrained = this.#host.clock.monotonicMs() - this.#fullMs >= BACKLOG_MS;
    for (const device of hasDrained ? this.#unstored : []) {
      const stored = this.#host.row(device)?.reported.entries;
      const heard = [...(this.#byDevice.get(device) ?? [])];
      if (heard.every(([name, value]) => (stored?.[name] ?? value) === value)) this.#unstored.delete(device);
    }
    return formula.given(({ device, series, isState }) =>
      series && isState && this.#unstored.has(device)
        ? (this.#byDevice.get(device)?.get(series.name) ?? null)
        : null,
    );
  }
}
