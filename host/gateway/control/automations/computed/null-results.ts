/**
 * Tells what the history does not say about a computed value: whether a missing result does not apply or is unknown,
 * and whether an input is gone or in doubt. So the formula is evaluated again. That works on every node, and after a restart.
 */
import { matches } from "../../../../model/alerts/match.ts";
import type { Computed } from "../../../../model/service/automations.ts";
import { compile } from "../../expressions/expression.ts";
import { Formula } from "../../expressions/formula.ts";
import type { Source } from "../../expressions/source.ts";
import type { ComputedFacts, Quality, Sources } from "../../expressions/sources.ts";
import { keyOfName } from "../../expressions/translation.ts";
import { outputOf, ownersOf, typeOf } from "./entry.ts";

const GOOD: Quality = { isKnown: true, doubted: [] };

export class NullResults implements ComputedFacts {
  readonly #sources: Sources;
  #entries = new Map<string, Computed[]>();
  /** By device and value. A formula is null while it is evaluated, since tags can make it read itself. */
  readonly #formulas = new Map<string, Formula | null>();
  /** The answers within one question. Without them, each level of computed values would multiply the work. */
  #answers: Map<string, unknown> | undefined;

  constructor(sources: Sources) {
    this.#sources = sources;
    sources.computed = this;
  }

  plan(entries: readonly Computed[]): void {
    for (const formula of this.#formulas.values()) formula?.close();
    this.#formulas.clear();
    this.#entries = Map.groupBy(entries, (entry) => keyOfName(outputOf(entry)));
  }

  has(device: string, key: string): boolean {
    return this.#entryOf(device, key) !== undefined;
  }

  inputsOf(device: string, key: string): readonly Source[] {
    const inputs = new Set<Source>();
    const collect = ({ sources }: Formula): boolean => {
      for (const source of sources) {
        inputs.add(source);
        this.#test("inputs", source.device, source.name, collect);
      }
      return true;
    };
    this.#test("inputs", device, key, collect);
    return [...inputs];
  }

  qualityOf(device: string, key: string): Quality {
    const { present } = this.#sources;
    const isSuspect = ({ series }: Source): boolean => series !== undefined && present.isSuspect(series);
    const judge = (formula: Formula): Quality => {
      if (!formula.sources.some((one) => isSuspect(one) || this.has(one.device, one.name))) return GOOD;
      const value = formula.present();
      const { doubted } = formula;
      return { isKnown: value !== undefined, doubted: formula.proven() === value ? [] : doubted };
    };
    return this.#ask("quality", device, key, judge) ?? GOOD;
  }

  isNull(device: string, key: string, timeMs: number): boolean {
    return this.#test("null", device, key, (formula) => formula.resultAt(timeMs) === null);
  }

  isResting(device: string, key: string, timeMs: number): boolean {
    return this.#test("resting", device, key, (formula) => {
      const result = formula.resultAt(timeMs);
      if (result !== undefined) return result === null;
      const waits =
        formula.isFilling(timeMs) ||
        formula.sources.some((one) => this.isResting(one.device, one.name, timeMs));
      return waits && formula.missingAt(timeMs).length === 0;
    });
  }

  #test(question: string, device: string, key: string, holds: (formula: Formula) => boolean): boolean {
    return this.#ask(question, device, key, holds) ?? false;
  }

  /** Returns undefined if there is no such computed value, or if it reads itself. */
  #ask<Answer>(
    question: string,
    device: string,
    key: string,
    find: (formula: Formula) => Answer,
  ): Answer | undefined {
    const entry = this.#entryOf(device, key);
    if (entry === undefined) return undefined;
    const id = `${device} ${key}`;
    const known = this.#formulas.get(id);
    if (known === null) return undefined;
    const options = { device, maxAgeSeconds: entry.maxAgeSeconds };
    const formula = known ?? new Formula(this.#sources, compile(entry.formula, typeOf(entry)), options);
    this.#formulas.set(id, null);
    const outer = this.#answers;
    const answers = outer ?? new Map<string, unknown>();
    this.#answers = answers;
    try {
      const answer = (answers.get(`${question} ${id}`) as Answer | undefined) ?? find(formula);
      answers.set(`${question} ${id}`, answer);
      return answer;
    } finally {
      this.#answers = outer;
      this.#formulas.set(id, formula);
    }
  }

  #entryOf(device: string, key: string): Computed | undefined {
    const { tags = [], place = "" } = this.#sources.host.row(device) ?? {};
    return this.#entries.get(key)?.find((entry) => matches(ownersOf(entry), { device, tags, place }));
  }
}
