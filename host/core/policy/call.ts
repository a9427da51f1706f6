/**
 * A call on its way through policies: its attempt, its priority, and whether it was given up. Signals are
 * made when somebody asks for one: an AbortController costs more than most decisions, and most work never
 * looks.
 */

import { TardigradeError } from "../../../protocols/error.ts";
import { checkOptions } from "../../../protocols/options.ts";
import { contextOfNow, within } from "./context.ts";

/** The context that your function receives for each call. */
export interface Call {
  /** The number of this attempt, starting at 1. */
  readonly attempt: number;
  /** Aborts when the caller or a surrounding policy gives up. Pass it on, so that your work ends early. */
  readonly signal: AbortSignal;
}

export type Work<T> = (call: Call) => T;

export interface ExecuteOptions {
  /**
   * Aborting it rejects the call with its reason. Running work stops only if it observes the signal that it
   * was given.
   */
  readonly signal?: AbortSignal | undefined;
  /** The priority in a bulkhead, from 0 (served first) to 3. Default 0. */
  readonly priority?: number;
}

interface OwnSignal {
  readonly controller: AbortController;
  readonly cut: (reason: unknown) => void;
  readonly unlink: () => void;
}

interface About {
  readonly attempt: number;
  readonly priority: number;
  /** Whether the policy that made the scope may abort it. */
  readonly isCuttable: boolean;
  /** True in executeSync: no policy may answer with a promise where the work does not. */
  readonly isSync?: boolean;
}

/** The call as policies see it. Its fields are few, since one is made for every call. */
export class CallScope implements Call {
  readonly #outer: CallScope | undefined;
  readonly #given: AbortSignal | undefined;
  readonly #about: About;
  #cut: { readonly reason: unknown } | undefined;
  #own: OwnSignal | undefined;

  constructor(outer: CallScope | undefined, given: AbortSignal | undefined, about: About) {
    this.#outer = outer;
    this.#given = given;
    this.#about = about;
  }

  get attempt(): number {
    return this.#about.attempt;
  }
  get priority(): number {
    return this.#about.priority;
  }

  get isSync(): boolean {
    return this.#about.isSync === true;
  }

  /** A scope within this one, which can be aborted by itself. */
  within(attempt: number = this.attempt): CallScope {
    const about =
      attempt === 1 && this.priority === 0 && !this.isSync
        ? FIRST_CUTTABLE
        : { ...this.#about, attempt, isCuttable: true };
    return new CallScope(this, undefined, about);
  }

  /** Another attempt of the same call. */
  again(attempt: number): CallScope {
    return new CallScope(this, undefined, { ...this.#about, attempt, isCuttable: false });
  }

  get isAborted(): boolean {
    return this.#cut !== undefined || this.#given?.aborted === true || this.#outer?.isAborted === true;
  }

  get reason(): unknown {
    if (this.#cut !== undefined) return this.#cut.reason;
    return this.#given?.aborted ? this.#given.reason : this.#outer?.reason;
  }

  /** Whether anybody can abort it. */
  get canAbort(): boolean {
    return this.#about.isCuttable || this.#given !== undefined || this.#outer?.canAbort === true;
  }

  throwIfAborted(): void {
    if (this.isAborted) throw this.reason;
  }

  get signal(): AbortSignal {
    if (this.#given !== undefined) return this.#given;
    if (this.#outer !== undefined && !this.#about.isCuttable) return this.#outer.signal;
    this.#own ??= this.#makeOwn();
    return this.#own.controller.signal;
  }

  /** Its listeners are called in the call's context, whoever aborts it. */
  #makeOwn(): OwnSignal {
    const controller = new AbortController();
    if (this.isAborted) controller.abort(this.reason);
    const outer = this.isAborted ? undefined : this.#outer?.signal;
    const context = contextOfNow();
    const cut = (reason: unknown): void => within(context, () => controller.abort(reason));
    if (outer === undefined) return { controller, cut, unlink: nothing };
    const abort = (): void => cut(outer.reason);
    outer.addEventListener("abort", abort, { once: true });
    return { controller, cut, unlink: () => outer.removeEventListener("abort", abort) };
  }

  abort(reason: unknown): void {
    if (this.#cut !== undefined) return;
    this.#cut = { reason };
    this.#own?.cut(reason);
  }

  /** Calls once when it is given up; gives the way to listen no more. */
  onAbort(listener: (reason: unknown) => void): () => void {
    if (!this.canAbort) return nothing;
    const { signal } = this;
    const abort = (): void => listener(signal.reason);
    signal.addEventListener("abort", abort, { once: true });
    return () => signal.removeEventListener("abort", abort);
  }

  /**
   * The work is over: a caller's signal that lives on forgets this call. Of a response whose body still comes
   * it does so when nobody has the body any more, so that the caller can end that too.
   */
  end(answer?: unknown): void {
    if (this.#own === undefined) return;
    const body = bodyOf(answer);
    if (body === undefined) this.#own.unlink();
    else bodies.register(body, this.#own.unlink);
  }
}

const bodies = new FinalizationRegistry<() => void>((unlink) => unlink());

/** The stream of a fetch() response. */
function bodyOf(answer: unknown): object | undefined {
  if (typeof answer !== "object" || answer === null || !("body" in answer)) return undefined;
  return answer.body instanceof ReadableStream ? answer.body : undefined;
}

/** A call that was given no options. */
export function plainScope(): CallScope {
  return new CallScope(undefined, undefined, FIRST);
}

export function scopeOf(options: ExecuteOptions | undefined, first: About = FIRST): CallScope {
  if (options === undefined) return new CallScope(undefined, undefined, first);
  const { signal, priority = 0 } = options;
  if (typeof options !== "object") checkOptions("policy", options, OPTIONS);
  if ("aborted" in options || (signal !== undefined && typeof signal?.aborted !== "boolean"))
    throw new TardigradeError("ARGUMENT", "Pass the signal in an object: execute(work, { signal }).");
  // The full check allocates, and this runs for every call.
  for (const name in options)
    if (name !== "signal" && name !== "priority") checkOptions("policy", options, OPTIONS);
  return new CallScope(undefined, signal, priority === 0 ? first : { ...first, priority });
}

const OPTIONS = { signal: "any", priority: "any" };
const FIRST: About = { attempt: 1, priority: 0, isCuttable: false };
/** The call of executeSync. */
export const FIRST_SYNC: About = { attempt: 1, priority: 0, isCuttable: false, isSync: true };
const FIRST_CUTTABLE: About = { attempt: 1, priority: 0, isCuttable: true };

function nothing(): void {}
