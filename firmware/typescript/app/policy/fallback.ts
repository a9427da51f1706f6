/** Fallback. */
import { announceForgotten, LAST_GOOD } from "../retained.ts";
import type { Call, Scope } from "./call.ts";
import { initLastGood, isLastGoodFresh, lastGoodBytes, renewLastGood } from "./core";
import { argument, failureAfter } from "./errors.ts";
import {
  type AnswerOptions,
  BasePolicy,
  type CommonOptions,
  follow,
  judged,
  type Observable,
  type Policy,
  type Step,
} from "./policy.ts";

/** One fallback: a value, a plain or async function that receives the error, or a recent good result. */
export type FallbackStep =
  | { readonly value: unknown }
  | { readonly call: (error: unknown, call: Call) => unknown }
  | { readonly lastGoodMs: number };

/** The steps of a `chain` are tried in order until one has a value. A function that throws has none. */
export type FallbackOptions = CommonOptions &
  AnswerOptions & {
    /** Selects the errors for which the fallback is used. By default it is used for all, unless the call was aborted. */
    readonly fallbackIf?: (error: unknown) => boolean;
    /** If no fallback has a value, throws the last error itself, and not NO_FALLBACK. Default false. */
    readonly rethrow?: boolean;
  } & (FallbackStep | { readonly chain: readonly FallbackStep[] });

export interface FallbackEvents {
  readonly fallback: { readonly step: "value" | "call" | "lastGood"; readonly error: unknown };
  readonly exhausted: { readonly error: unknown };
}

export interface FallbackState {
  /** Whether a last good result exists that is recent enough to be used. */
  readonly hasLastGood: boolean;
}

/** The type that a fallback with these options can give in place of the call's own result. */
export type InsteadBy<Options> = Options extends { readonly chain: readonly (infer One)[] }
  ? InsteadBy<One>
  : Options extends { readonly value: infer Value }
    ? Value
    : Options extends { readonly call: (...given: never) => infer Answer }
      ? Awaited<Answer>
      : never;

export interface Fallback<Instead = never> extends Policy<Instead>, Observable<FallbackEvents> {
  readonly state: FallbackState;
}

/** Gives a substitute when a call fails. */
export function fallback<Options extends FallbackOptions>(options: Options): Fallback<InsteadBy<Options>> {
  return new ChainFallback(options);
}

/** The options with all their possible keys. The compiler knows which of them an app gives. */
interface AnyStep {
  readonly value?: unknown;
  readonly call?: (error: unknown, call: Call) => unknown;
  readonly lastGoodMs?: number;
  readonly chain?: readonly AnyStep[];
}

/** A step, and those that follow it. */
class Link {
  readonly value: unknown;
  readonly call: AnyStep["call"];
  /** The core's record of the last good result's age, if that result is this step. */
  readonly age: Uint8Array | undefined = undefined;

  constructor(
    step: AnyStep,
    readonly next: Link | undefined,
  ) {
    const { lastGoodMs } = step;
    this.value = step.value;
    if ("value" in step) return;
    this.call = step.call;
    if (step.call !== undefined) return;
    if (lastGoodMs === undefined || !(lastGoodMs >= 0))
      throw argument("A fallback is a `value`, a `call`, or a `lastGoodMs` of 0 or more.");
    this.age = new Uint8Array(lastGoodBytes());
    initLastGood(this.age, lastGoodMs);
    announceForgotten(LAST_GOOD);
  }
}

class ChainFallback extends BasePolicy<FallbackEvents> implements Fallback {
  private readonly first: Link | undefined = undefined;
  private lastGood: unknown = undefined;

  constructor(private readonly options: FallbackOptions) {
    super(options.name ?? "fallback");
    const { chain } = options as AnyStep;
    if (chain === undefined) this.first = new Link(options, undefined);
    else if (chain.length === 0) throw argument("The chain of a fallback needs at least one step.");
    else for (let at = chain.length - 1; at >= 0; at -= 1) this.first = new Link(chain[at], this.first);
  }

  get state(): FallbackState {
    let hasLastGood = false;
    for (let link = this.first; link !== undefined; link = link.next)
      hasLastGood ||= link.age !== undefined && isLastGoodFresh(link.age);
    return { hasLastGood };
  }

  run(work: Step, call: Scope): unknown {
    return follow(
      judged(work, this.options.failWhen, this.name),
      call,
      (value) => this.keep(value),
      (error) => {
        const { fallbackIf } = this.options;
        if (!call.signal.aborted && fallbackIf !== undefined && !fallbackIf(error)) throw error;
        return this.answerFrom(this.first, error, call);
      },
    );
  }

  private keep(value: unknown): unknown {
    for (let link = this.first; link !== undefined; link = link.next) {
      if (link.age === undefined) continue;
      this.lastGood = value;
      renewLastGood(link.age);
    }
    return value;
  }

  private answerFrom(from: Link | undefined, error: unknown, call: Scope): unknown {
    if (call.signal.aborted) throw error;
    let link = from;
    while (link?.age !== undefined && !isLastGoodFresh(link.age)) link = link.next;
    if (link === undefined) {
      this.listeners?.tell("exhausted", { error });
      if (this.options.rethrow) throw error;
      throw failureAfter("NO_FALLBACK", "The call failed, and no fallback had a value.", this.name, error);
    }
    const { call: substitute, age, next } = link;
    const step = age !== undefined ? "lastGood" : substitute !== undefined ? "call" : "value";
    this.listeners?.tell("fallback", { step, error });
    if (substitute === undefined) return age === undefined ? link.value : this.lastGood;
    return follow(
      () => substitute(error, call),
      call,
      (value) => value,
      (later) => this.answerFrom(next, later, call),
    );
  }
}
