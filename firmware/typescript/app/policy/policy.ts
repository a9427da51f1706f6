/** All policies. */
import { type ExecuteOptions, Scope, Signal, type Work } from "./call.ts";
import { failure } from "./errors.ts";

export interface CommonOptions {
  /** The policy's name in errors. The default is its kind. */
  readonly name?: string;
}

export interface AnswerOptions {
  /** Selects the results that count as failures. Such a call fails with ANSWER_FAILED, whose `cause` is the result. */
  failWhen?(answer: unknown): boolean;
}

/** `Instead` is what a fallback can give in place of the work's own result. */
export interface Policy<Instead = never> {
  readonly name: string;
  /** Only the type checker sees this. wrap() takes the type of a combination from it. */
  readonly instead?: () => Instead;
  /**
   * Runs a plain or async function under the policy. It rejects with the function's own error, or with a
   * TardigradeError. A rejection that nothing catches stops the app.
   */
  execute<T>(work: Work<T>, options?: ExecuteOptions): Promise<Awaited<T> | Instead>;
}

export type InsteadOf<One> = One extends { readonly instead?: () => infer Instead } ? Instead : never;

export interface Observable<Events> {
  /** Adds a listener for good. An exception in a listener stops the app. */
  on<Name extends keyof Events>(event: Name, listener: (detail: Events[Name]) => void): void;
}

/**
 * Combines policies, with the first as the outermost.
 * @example const call = wrap(retry({ attempts: 3 }), circuitBreaker(), timeout({ ms: 500 }));
 */
export function wrap<Policies extends readonly Policy<unknown>[]>(
  ...policies: Policies
): Policy<InsteadOf<Policies[number]>> {
  return new Combination(policies as readonly Policy<unknown>[] as readonly BasePolicy<never>[]);
}

/** The work as a policy passes it on. It returns a promise only if something has to wait. */
export type Step = (call: Scope) => unknown;

export abstract class BasePolicy<Events> {
  /** It is undefined while nobody listens, so that no event is created. */
  protected listeners: Listeners<Events> | undefined = undefined;

  constructor(readonly name: string) {}

  abstract run(work: Step, call: Scope): unknown;

  execute<T>(work: Work<T>, options?: ExecuteOptions): Promise<Awaited<T>> {
    try {
      const signal = options?.signal;
      signal?.throwIfAborted();
      const call = new Scope(1, signal ?? new Signal(), options?.priority ?? 0);
      return Promise.resolve(this.run(work, call) as T);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  on<Name extends keyof Events>(event: Name, listener: (detail: Events[Name]) => void): void {
    this.listeners = new Listeners(event, listener as (detail: unknown) => void, this.listeners);
  }
}

/** Runs the work, and then one of the two functions: at once after a plain function, and later after an async one. */
export function follow(
  work: Step,
  call: Scope,
  succeeded: (value: unknown) => unknown,
  failed: (error: unknown) => unknown,
): unknown {
  let result: unknown;
  try {
    result = work(call);
  } catch (error) {
    return failed(error);
  }
  return result instanceof Promise ? result.then(succeeded, failed) : succeeded(result);
}

/** Returns work that throws where `failWhen` selects its result. */
export function judged(work: Step, failWhen: AnswerOptions["failWhen"], component: string): Step {
  if (failWhen === undefined) return work;
  const judge = (answer: unknown): unknown => {
    if (!failWhen(answer)) return answer;
    throw failure("ANSWER_FAILED", "failWhen counts the result as a failure.", component, answer);
  };
  return (call) => {
    const answer = work(call);
    return answer instanceof Promise ? answer.then(judge) : judge(answer);
  };
}

class Combination extends BasePolicy<never> {
  constructor(private readonly policies: readonly BasePolicy<never>[]) {
    super(policies.reduce((name, one) => (name === "" ? one.name : `${name} > ${one.name}`), ""));
  }

  /** Six policies take most of a Pico's classic stack before the work begins. @deep */
  run(work: Step, call: Scope): unknown {
    let step = work;
    for (let at = this.policies.length - 1; at >= 0; at -= 1) {
      const policy = this.policies[at];
      const inner = step;
      step = (scope) => policy.run(inner, scope);
    }
    return step(call);
  }
}

class Listeners<Events> {
  constructor(
    private readonly event: keyof Events,
    private readonly listener: (detail: unknown) => void,
    private readonly earlier: Listeners<Events> | undefined,
  ) {}

  tell<Name extends keyof Events>(event: Name, detail: Events[Name]): void {
    this.earlier?.tell(event, detail);
    try {
      if (event === this.event) this.listener(detail);
    } catch (error) {
      // As in Node.js, the policy goes on, and the error is an unhandled rejection.
      void Promise.reject(error);
    }
  }
}
