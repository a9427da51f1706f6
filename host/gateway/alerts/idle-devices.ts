/** Evaluates the entries of `alerts.ignore` that have `unless`, for the devices that have a condition. */

import { matches } from "../../model/alerts/match.ts";
import type { AlertSettings } from "../../model/alerts/settings.ts";
import { compile } from "../control/expressions/expression.ts";
import { Formula } from "../control/expressions/formula.ts";
import type { Sources } from "../control/expressions/sources.ts";
import type { DeviceRow } from "../data/state/device-row.ts";

export class IdleDevices {
  readonly #sources: Sources;
  readonly #settings: () => AlertSettings;
  /** The formulas by device and expression. */
  readonly #formulas = new Map<string, Formula>();
  readonly #used = new Set<string>();

  constructor(sources: Sources, settings: () => AlertSettings) {
    this.#sources = sources;
    this.#settings = settings;
  }

  /** An unknown result ignores nothing, so that a mistake in the expression cannot hide an alert. */
  isIdle({ id: device, tags = [], place = "" }: DeviceRow, code: string, wasIdle = false): boolean {
    return this.#settings().ignore.some((entry) => {
      if (entry.unless === undefined || !matches(entry, { code, device, tags, place })) return false;
      // Until the stored times have followed a step of the clock, the formula would read another time.
      if (wasIdle && !this.#sources.host.time.isSettled()) return true;
      this.#sources.followClock();
      const formula = this.#formulaOf(device, entry.unless);
      const result = formula.resultAt(formula.presentMs());
      return result === false || result === null;
    });
  }

  /** Closes the formulas that were not needed since the last call. */
  dropUnused(): void {
    for (const [key, formula] of this.#formulas) {
      if (this.#used.delete(key)) continue;
      formula.close();
      this.#formulas.delete(key);
    }
  }

  #formulaOf(device: string, text: string): Formula {
    const key = `${device} ${text}`;
    const formula = this.#formulas.get(key) ?? new Formula(this.#sources, compile(text, "truth"), { device });
    this.#formulas.set(key, formula);
    this.#used.add(key);
    return formula;
  }
}
