/**
 * Runs the Jinja templates of Home Assistant's discovery messages. They come from devices, so they run in
 * MiniJinja, which is compiled to WebAssembly and can reach nothing but its variables. Its memory, its
 * steps and its time are limited. A template that exceeds the memory or the time is never run again.
 */

import type { Environment } from "minijinja-js";
import { TardigradeError } from "../../protocols/error.ts";
import { DeadlineError, withDeadline } from "./deadline.ts";
import type { Templates } from "./seams.ts";
import { TemplateBudget } from "./template-budget.ts";
import { FILTERS, FUNCTIONS, toJson } from "./template-filters.ts";
import { newEnvironment } from "./template-instance.ts";
import { toMiniJinja } from "./template-syntax.ts";

/** The engine also counts the size of the texts and lists that a step handles. */
const STEPS_MAX = 200_000;
const SOURCE_CHARS_MAX = 16_384;
/** Beyond this many, the compiled templates are forgotten, so that they fit into the memory. */
const COMPILED_MAX = 2000;
/** An undefined value can be tested, but not printed. */
const SEMI_STRICT = "semi_strict";
const TOO_LARGE = "it needs more than 32 MB of memory";
/** One step can take any time, such as the sum of a long list. A real template takes microseconds. */
const DEADLINE_MS = 500;
const TOO_SLOW = "it takes too much time";
/** A list can hold one text many times, and JavaScript's filters would get a copy of each. */
const PASSED_BYTES_MAX = 8 * 1024 * 1024;
/**
 * Most templates only pick one value and convert it. They cannot be slow, and are spared the deadline's cost.
 */
const ONLY_PICKS =
  /^\{\{ *\w+(?:\.\w+|\[(?:'[\w -]*'|"[\w -]*"|\d+)\])*(?: *\| *(?:float|int|round|is_defined|lower|upper)(?:\(\d\))?){0,4} *\}\}$/;

export function openTemplates(): Templates {
  const [engine, budget] = [new Engine(), new TemplateBudget()];
  return {
    // A template that is not checked here still fails when it is run.
    problemOf: (template, message = {}) =>
      budget.spend("compiler", message, () => engine.problemOf(template)),
    with: (variables, { isStrict = false, sender, message = variables } = {}) => {
      const render = engine.with(variables, { isStrict });
      if (sender === undefined) return render;
      return (template) =>
        budget.spend(sender, message, () => render(template)) ??
        new TardigradeError("RATE_LIMITED", "its sender's templates have taken too much time lately");
    },
  };
}

class Engine implements Templates {
  #environment: Environment | undefined;
  /** The name of each compiled template. */
  readonly #names = new Map<string, string>();
  readonly #refused = new Map<string, string>();
  #passedBytes = 0;
  #variables: Readonly<Record<string, unknown>> = {};
  /** Why a filter failed. It must not throw, because that would leave the engine locked. */
  #failure: string | undefined;
  #isConverting = false;

  problemOf(template: string): string | undefined {
    const result = this.#guarded(template, () => this.#nameOf(template));
    return result instanceof Error ? result.message : undefined;
  }

  with(
    variables: Readonly<Record<string, unknown>>,
    { isStrict = false } = {},
  ): (template: string) => string | Error {
    return (template) =>
      this.#guarded(template, () => {
        const name = this.#nameOf(template);
        const environment = this.#open();
        // Converting a payload costs more than running a template, so many templates share it.
        if (this.#variables !== variables) {
          for (const key of Object.keys(this.#variables)) environment.removeGlobal(key);
          // A trap here is the payload's fault, and not the template's.
          this.#isConverting = true;
          for (const [key, value] of Object.entries(variables))
            if (value !== undefined) environment.addGlobal(key, value);
          this.#isConverting = false;
          this.#variables = variables;
        }
        this.#failure = undefined;
        environment.undefinedBehavior = isStrict ? SEMI_STRICT : "lenient";
        const text = environment.renderTemplate(name, {});
        if (this.#failure !== undefined) throw new Error(this.#failure);
        return text.trim();
      });
  }

  #guarded(template: string, run: () => string): string | Error {
    const failed = (message: string): Error => new TardigradeError("ARGUMENT", message);
    const refusal = this.#refused.get(template);
    if (refusal !== undefined) return failed(refusal);
    if (template.length > SOURCE_CHARS_MAX) return failed(`it has more than ${SOURCE_CHARS_MAX} characters`);
    try {
      this.#open();
      this.#passedBytes = 0;
      const reopen = (): void => {
        this.#discard();
        this.#open();
      };
      return ONLY_PICKS.test(template) ? run() : withDeadline(DEADLINE_MS, run, reopen);
    } catch (error) {
      const isLate = error instanceof DeadlineError;
      if (!(isLate || error instanceof WebAssembly.RuntimeError || error instanceof RangeError))
        return failed(String((error as Error).message).replace(/ \(in .*|\n.*/s, ""));
      if (!isLate) this.#discard();
      if (this.#isConverting) return failed("the payload is nested too deeply");
      const reason = isLate ? TOO_SLOW : TOO_LARGE;
      if (this.#refused.size < COMPILED_MAX) this.#refused.set(template, reason);
      return failed(reason);
    } finally {
      this.#isConverting = false;
    }
  }

  /** The instance is unusable after it has trapped or was stopped. */
  #discard(): void {
    this.#passedBytes = 0;
    this.#environment = undefined;
    this.#variables = {};
    this.#names.clear();
  }

  #nameOf(template: string): string {
    const known = this.#names.get(template);
    if (known !== undefined) return known;
    const environment = this.#open();
    if (this.#names.size >= COMPILED_MAX) {
      environment.clearTemplates();
      this.#names.clear();
    }
    const name = `template${this.#names.size}`;
    environment.addTemplate(name, toMiniJinja(template));
    this.#names.set(template, name);
    return name;
  }

  #open(): Environment {
    if (this.#environment !== undefined) return this.#environment;
    const onPassed = (bytes: number): void => {
      this.#passedBytes += bytes;
      if (this.#passedBytes > PASSED_BYTES_MAX) throw new RangeError(TOO_LARGE);
    };
    const environment = newEnvironment(onPassed);
    environment.pycompat = true;
    environment.fuel = STEPS_MAX;
    environment.setFinalizer(printed);
    const safely =
      (call: (...args: unknown[]) => unknown) =>
      (...args: unknown[]): unknown => {
        try {
          // A text that a filter has marked as safe arrives as an object.
          return call(...args.map((value) => (value instanceof String ? String(value) : value)));
        } catch (error) {
          this.#failure ??= (error as Error).message;
          return 0;
        }
      };
    for (const [name, call] of Object.entries(FILTERS)) environment.addFilter(name, safely(call));
    for (const [name, call] of Object.entries(FUNCTIONS)) environment.addGlobal(name, safely(call));
    this.#environment = environment;
    return environment;
  }
}

/**
 * MiniJinja prints as Python does, such as `True` and `['a']`, which would break a payload in JSON. Undefined
 * leaves the value to the engine.
 */
function printed(value: unknown): string | undefined {
  if (value === null) return "none";
  if (value instanceof String) return undefined;
  return typeof value === "boolean" || typeof value === "object" ? toJson(value) : undefined;
}
