/** A device that exists only for the computed values which belong to no real one. It reports their states. */

import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { VirtualPort } from "../../../../model/ports.ts";
import type { Computed } from "../../../../model/service/automations.ts";
import { ownEntries } from "../../../data/state/variables.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import type { Formula } from "../../expressions/formula.ts";
import { VIRTUAL_APP } from "../../expressions/sources.ts";
import type { Progress } from "./computed-metric.ts";
import { outputOf } from "./entry.ts";

export class VirtualDevice {
  readonly #port: VirtualPort;
  readonly #states: Map<string, Value>;
  #names: readonly string[] = [];

  /** Throws DEVICE_LIMIT, or CONFIG_INVALID if the id is taken. */
  constructor(host: GatewayHost, id: string, onReleased: () => void) {
    this.#states = new Map(Object.entries(ownEntries(host.row(id)?.reported ?? { entries: {} })));
    this.#port = host.addDevice(id, onReleased);
  }

  describe(entries: readonly Computed[], isRemoved: boolean): void {
    const states = entries.flatMap(({ state: name, unit }) =>
      name ? { name, kind: "state" as const, isReadOnly: true, ...(unit && { unit }) } : [],
    );
    this.#names = states.map(({ name }) => name);
    this.#port.describe({
      board: "gateway",
      app: VIRTUAL_APP,
      version: "",
      commands: [],
      metrics: [],
      states,
    });
    this.#port.heard();
    // A removed device returns with its next message.
    if (isRemoved) this.#port.event("added", undefined);
    for (const name of this.#states.keys()) if (!this.#names.includes(name)) this.set(name, undefined);
  }

  set(name: string, value: Value | undefined): void {
    if (value === this.#states.get(name)) return;
    if (value === undefined) this.#states.delete(name);
    else this.#states.set(name, value);
    this.#port.report(Object.fromEntries(this.#states), this.#names);
  }
}

/** A state has the time of its report. So it ignores old readings, which would look like news in it. */
export class ComputedState {
  readonly device: string;
  readonly entry: Computed;
  readonly formula: Formula;
  readonly #virtual: VirtualDevice;
  #evaluatedMs = Number.NEGATIVE_INFINITY;

  constructor(entry: Computed, formula: Formula, device: string, virtual: VirtualDevice) {
    this.device = device;
    this.entry = entry;
    this.formula = formula;
    this.#virtual = virtual;
  }

  reset(): void {
    this.#evaluatedMs = Number.NEGATIVE_INFINITY;
  }

  /** `nowMs` is the site time. */
  update(nowMs: number): Progress {
    const { stepMs } = this.formula;
    if (stepMs > 1 && nowMs - this.#evaluatedMs < stepMs) return "soon";
    this.#evaluatedMs = nowMs;
    this.#virtual.set(outputOf(this.entry), this.formula.live());
    return "done";
  }
}
