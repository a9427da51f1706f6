/** Evaluates `unless` in `alerts.ignore`, and the templates in `advice`, for the devices that have a condition. */

import { matches } from "../../model/alerts/match.ts";
import type { AlertSettings } from "../../model/alerts/settings.ts";
import { textOf } from "../control/automations/runs/notices.ts";
import { templatesIn } from "../control/automations/templates.ts";
import { devicesReadBy } from "../control/expressions/devices-read.ts";
import { compile, expressionProblem } from "../control/expressions/expression.ts";
import { Formula } from "../control/expressions/formula.ts";
import type { Sources } from "../control/expressions/sources.ts";
import type { ValueType } from "../control/expressions/translation.ts";
import type { DeviceRow } from "../data/state/device-row.ts";

const ADVICE_CHARS_MAX = 2000;

export class DeviceExpressions {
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
      const formula = this.#formulaOf(device, entry.unless, "truth");
      const result = formula.resultAt(formula.presentMs());
      return result === false || result === null;
    });
  }

  /** Fills the {{ expressions }} as a step `notify` does. Braces around anything else stay as they were typed. */
  fillAdvice(advice: string, device: string): { readonly text: string; readonly reads: readonly string[] } {
    const reads: string[] = [];
    if (templatesIn(advice).length === 0) return { text: advice, reads };
    const evaluate = (text: string) => {
      if (expressionProblem(text, "any", true) !== undefined) return `{{${text}}}`;
      reads.push(...devicesReadBy(this.#sources, [compile(text, "any")], device));
      const value = this.#formulaOf(device, text, "any").present();
      return typeof value === "number" ? Number(value.toPrecision(12)) : value;
    };
    return { text: textOf(advice, evaluate, ADVICE_CHARS_MAX), reads };
  }

  /** Closes the formulas that were not needed since the last call. */
  dropUnused(): void {
    for (const [key, formula] of this.#formulas) {
      if (this.#used.delete(key)) continue;
      formula.close();
      this.#formulas.delete(key);
    }
  }

  #formulaOf(device: string, text: string, type: ValueType): Formula {
    const key = `${device} ${type} ${text}`;
    const formula = this.#formulas.get(key) ?? new Formula(this.#sources, compile(text, type), { device });
    this.#formulas.set(key, formula);
    this.#used.add(key);
    return formula;
  }
}
