/**
 * Fallback: what to answer when a call failed. assembly/resilience/last-good.ts says how long a last good
 * value may stand in.
 */
import { messageOf, TardigradeError } from "../../../protocols/error.ts";
import { checkHandle } from "../core.ts";
import { heldFor } from "../forgotten.ts";
import type { CallScope, ExecuteOptions, Work } from "./call.ts";
import { type Observable, Reporter } from "./events.ts";
import { type AnswerOptions, judged } from "./fail-when.ts";
import { COMMON, checkOptions } from "./options.ts";
import {
  type AnswersSync,
  argument,
  type CommonOptions,
  closedError,
  exactMs,
  executeBy,
  executeSyncBy,
  isThenable,
  type PolicySeams,
  type SyncPolicy,
} from "./policy.ts";

/**
 * One fallback: a value, a plain or async function that receives the error, or the last good result if it is
 * recent enough.
 */
export type FallbackStep =
  | { readonly value: unknown }
  | { readonly call: (error: unknown, call: CallScope) => unknown }
  | { readonly lastGoodMs: number };

export type FallbackOptions = CommonOptions &
  AnswerOptions & {
    /**
     * Selects the errors for which the fallback is used. By default it is used for all, but never when the
     * caller aborts.
     */
    readonly fallbackIf?: (error: unknown) => boolean;
    /**
     * If no fallback has a value, throws the last error itself, and not NO_FALLBACK with that error as its
     * cause. Default false.
     */
    readonly rethrow?: boolean;
  } & (
    | FallbackStep
    | {
        /** The fallbacks, which are tried in order until one has a value. A function that throws has none. */
        readonly chain: readonly FallbackStep[];
      }
  );

export interface FallbackEvents {
  readonly fallback: { readonly step: "value" | "call" | "lastGood"; readonly error: unknown };
  readonly exhausted: { readonly error: unknown };
}

export interface FallbackState {
  /** Whether a last good result exists that is recent enough to be used. */
  readonly hasLastGood: boolean;
}

/** The type that a fallback with these options can return in place of the call's own result. */
export type InsteadBy<Options> = Options extends { readonly chain: readonly (infer Step)[] }
  ? InsteadOfStep<Step>
  : InsteadOfStep<Options>;
type InsteadOfStep<Step> = Step extends { readonly value: infer Value }
  ? Value
  : Step extends { readonly call: (...given: never) => infer Answer }
    ? Awaited<Answer>
    : never;

export type Fallback<Instead = never> = AnswersSync<Instead> &
  SyncPolicy &
  Observable<FallbackEvents> & { readonly state: FallbackState };

export function createFallback<Options extends FallbackOptions>(
  seams: Omit<PolicySeams, "random">,
  options: Options,
): Fallback<InsteadBy<Options>> {
  checkOptions("fallback", options, OPTIONS);
  if ("chain" in options && Array.isArray(options.chain))
    for (const [index, step] of options.chain.entries())
      checkOptions("fallback", step, STEP, `chain[${index}]`);
  return new ChainFallback(seams, options) as Fallback<InsteadBy<Options>>;
}

const STEP = { value: "any", call: "function", lastGoodMs: "number" } as const;
const OPTIONS = {
  ...STEP,
  chain: "object",
  fallbackIf: "function",
  rethrow: "boolean",
  failWhen: "function",
  ...COMMON,
} as const;

interface KeptStep {
  readonly lastGood: number;
  readonly free: () => void;
}

class ChainFallback implements Fallback {
  readonly kind = "fallback";
  readonly #seams: Omit<PolicySeams, "random">;
  readonly #reporter: Reporter<FallbackEvents>;
  readonly #steps: readonly (Exclude<FallbackStep, { lastGoodMs: number }> | KeptStep)[];
  readonly #fallbackIf: (error: unknown) => boolean;
  readonly #rethrow: boolean;
  #lastGood: unknown;
  /** Options that say which answers are failures; undefined when none do. */
  readonly #answers: AnswerOptions | undefined;
  #isOpen = true;

  constructor(seams: Omit<PolicySeams, "random">, options: FallbackOptions) {
    this.#seams = seams;
    this.#reporter = new Reporter(this.kind, options);
    this.#answers = options.failWhen === undefined ? undefined : options;
    this.#fallbackIf = options.fallbackIf ?? (() => true);
    this.#rethrow = options.rethrow ?? false;
    const chain = "chain" in options ? options.chain : [options];
    if (chain.length === 0)
      throw argument(
        this.name,
        "A fallback needs a value, a function or the last good result to fall back on.",
      );
    this.#steps = chain.map((step) => {
      if ("value" in step || ("call" in step && typeof step.call === "function")) return step;
      if (!("lastGoodMs" in step))
        throw argument(this.name, "A fallback is a `value`, a `call`, or a `lastGoodMs`.");
      const lastGood = checkHandle(
        seams.core.raw.lastGoodCreate(step.lastGoodMs),
        "lastGoodMs must be 0 or more; Infinity for a value that never ages.",
      );
      return { lastGood, free: heldFor(this, seams.core, { handles: { lastGoodFree: lastGood } }) };
    });
  }

  get name(): string {
    return this.#reporter.name;
  }

  get state(): FallbackState {
    return { hasLastGood: this.#steps.some((step) => "lastGood" in step && this.#isFresh(step)) };
  }

  #isFresh({ lastGood }: KeptStep): boolean {
    return this.#seams.core.raw.lastGoodCheck(lastGood, exactMs(this.#seams.clock)) === 0;
  }

  run<T>(given: Work<T>, call: CallScope): T | Promise<Awaited<T>> {
    const work = this.#answers === undefined ? given : judged(given, this.#answers, this.name);
    if (!this.#isOpen) throw closedError(this.name);
    let result: T;
    try {
      result = work(call);
    } catch (error) {
      return this.#instead(0, error, call) as T;
    }
    if (!isThenable(result)) {
      this.#keep(result);
      return result;
    }
    return result.then(
      (value) => {
        this.#keep(value);
        return value;
      },
      (error: unknown) => this.#instead(0, error, call),
    ) as Promise<Awaited<T>>;
  }

  #keep(value: unknown): void {
    for (const step of this.#steps) {
      if (!("lastGood" in step) || !this.#isOpen) continue;
      this.#lastGood = value;
      this.#seams.core.raw.lastGoodStore(step.lastGood, this.#seams.clock.monotonicMs());
    }
  }

  #instead(index: number, error: unknown, call: CallScope): unknown {
    if (call.isAborted || (index === 0 && !this.#fallbackIf(error))) throw error;
    const step = this.#steps[index];
    if (step === undefined) throw this.#exhausted(error);
    if ("value" in step) {
      this.#tell("value", error);
      return step.value;
    }
    if ("lastGood" in step) {
      if (!this.#isFresh(step)) return this.#instead(index + 1, error, call);
      this.#tell("lastGood", error);
      return this.#lastGood;
    }
    this.#tell("call", error);
    try {
      const result = step.call(error, call);
      if (!isThenable(result)) return result;
      return result.then(undefined, (next: unknown) => this.#instead(index + 1, next, call));
    } catch (next) {
      return this.#instead(index + 1, next, call);
    }
  }

  #tell(step: FallbackEvents["fallback"]["step"], error: unknown): void {
    if (this.#reporter.isHeard) this.#reporter.tell("fallback", { step, error }, `fallback-${step}`);
  }

  #exhausted(cause: unknown): unknown {
    if (this.#reporter.isHeard) this.#reporter.tell("exhausted", { error: cause }, "exhausted");
    if (this.#rethrow) return cause;
    const reason = messageOf(cause);
    return new TardigradeError("NO_FALLBACK", `The call failed and no fallback had a value: ${reason}`, {
      cause,
      context: { component: this.name },
    });
  }

  execute<T>(work: Work<T>, options?: ExecuteOptions): Promise<Awaited<T>> {
    return executeBy(this, work, options);
  }

  executeSync<T>(work: Work<T>, options?: ExecuteOptions): T {
    return executeSyncBy(this, work, options);
  }

  on<Name extends keyof FallbackEvents>(
    event: Name,
    listener: (detail: FallbackEvents[Name]) => void,
  ): Disposable {
    return this.#reporter.on(event, listener);
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#lastGood = undefined;
    for (const step of this.#steps) if ("lastGood" in step) step.free();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
