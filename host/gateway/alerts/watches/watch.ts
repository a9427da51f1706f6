/**
 * A watch looks for one family of faults. It clears a condition only when it sees that all is well, never for
 * want of knowing: so a restart or a takeover neither ends an alert nor raises it again.
 */

import type { AlertsOptions, SiteAlerts } from "../../../model/alerts/settings.ts";
import type { MachineResources } from "../../../model/service/machine.ts";
import type { AlertParts } from "../../control/alert-parts.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { OpenFeature } from "../../feature-api/feature.ts";
import type { AlertManager } from "../alert-manager.ts";
import type { Alerting } from "../alerting.ts";
import type { Findings } from "../findings.ts";
import type { MayRaise } from "../rules/verdicts.ts";

export const MINUTE_MS = 60_000;

export interface WatchParts extends AlertParts {
  readonly findings: Findings;
  readonly alerting: Alerting;
  readonly site: SiteAlerts | undefined;
  readonly machine: () => MachineResources;
  readonly proxyProblems?: AlertsOptions["proxyProblems"];
}

export interface Watch
  extends Pick<OpenFeature, "applied" | "copied" | "presence" | "cutOff" | "unstored" | "ownershipGained"> {
  /** Every ten seconds, with the devices that this gateway serves, and those of them to visit now (rounds.ts). */
  look(served: readonly DeviceRow[], due: readonly DeviceRow[]): void;
  /**
   * Returns the monotonic time at which time alone can make a look find something (io/every.ts). It is asked only while
   * no condition stands, because the watches get every look as long as one does.
   */
  dueMs(): number;
  close?(): void | Promise<void>;
}

/** Whose alerts a watch of rules keeps, and for which devices. */
export interface Scope {
  readonly manager: AlertManager;
  readonly findings: Findings;
  readonly judges: (device: string) => boolean;
  readonly mayRaise?: MayRaise;
}

export function scopeOfSite({ host, findings, alerting }: WatchParts): Scope {
  return { manager: alerting.site, findings, judges: (device) => host.ownership.serves(device) };
}

/** What a watch remembers of each device, for as long as this gateway serves it. */
export class PerDevice<T> {
  readonly #make: () => T;
  readonly #known = new Map<string, T>();
  #served: readonly DeviceRow[] | undefined;

  constructor(make: () => T) {
    this.#make = make;
  }

  of(device: string): T {
    let known = this.#known.get(device);
    if (known === undefined) {
      known = this.#make();
      this.#known.set(device, known);
    }
    return known;
  }

  /** Returns the earliest of the times of the devices that were served at the last look. */
  earliest(timeOf: (row: DeviceRow) => number): number {
    return (this.#served ?? []).reduce(
      (least, row) => Math.min(least, timeOf(row)),
      Number.POSITIVE_INFINITY,
    );
  }

  keepOnly(served: readonly DeviceRow[]): void {
    if (served === this.#served) return;
    this.#served = served;
    if (served.length === this.#known.size && served.every(({ id }) => this.#known.has(id))) return;
    const ids = new Set(served.map(({ id }) => id));
    for (const id of this.#known.keys()) if (!ids.has(id)) this.#known.delete(id);
  }
}
