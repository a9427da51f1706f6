/** The features of a running gateway. One that throws is reported, and the others go on. */

import type { Feature, GatewayHost, Intersection, OpenFeature } from "../feature-api/feature.ts";

type Answers<Open> = Open extends { readonly answers: infer Given } ? Given : never;
type AnswersOf<One extends (host: never) => unknown> = Intersection<Answers<Awaited<ReturnType<One>>>>;

type Hooks = Required<Omit<OpenFeature, "name" | "answers" | "service" | "declaredAs">>;

export class OpenFeatures {
  readonly #onError: (feature: string, error: unknown) => void;
  readonly all: OpenFeature[] = [];
  readonly #byHook = new Map<keyof Hooks, readonly OpenFeature[]>();

  constructor(onError: (feature: string, error: unknown) => void) {
    this.#onError = onError;
  }

  /**
   * Adds the features' answers to `host.queries`. The result's type has exactly the answers that they give.
   */
  async open<Host extends GatewayHost, One extends Feature<never, Host>>(
    features: readonly One[],
    host: Host,
  ): Promise<AnswersOf<One>> {
    for (const feature of features) {
      const open = await feature(host);
      Object.assign(host.queries, open.answers);
      this.all.push(open);
      this.#byHook.clear();
    }
    return host.queries as AnswersOf<One>;
  }

  /** Returns the features that have a hook. */
  having(name: keyof Hooks): readonly OpenFeature[] {
    const known = this.#byHook.get(name);
    if (known !== undefined) return known;
    const features = this.all.filter((feature) => feature[name] !== undefined);
    this.#byHook.set(name, features);
    return features;
  }

  /** Calls a hook of every feature that has it. */
  tell<Name extends keyof Hooks>(name: Name, ...args: Parameters<Hooks[Name]>): void {
    for (const feature of this.having(name))
      try {
        (feature[name] as ((...args: unknown[]) => void) | undefined)?.(...args);
      } catch (error) {
        this.#onError(feature.name, error);
      }
  }

  /** Calls the hook of every feature that has it, and returns whether one of them keeps the board awake. */
  keepsAwake(device: string): boolean {
    let isKept = false;
    for (const feature of this.having("keepsAwake"))
      try {
        if (feature.keepsAwake?.(device)) isKept = true;
      } catch (error) {
        this.#onError(feature.name, error);
      }
    return isKept;
  }

  /** Returns the earliest time at which a feature needs its tick. */
  dueMs(): number {
    let earliestMs = Number.POSITIVE_INFINITY;
    for (const feature of this.having("tick")) {
      earliestMs = Math.min(earliestMs, feature.dueMs?.() ?? Number.NEGATIVE_INFINITY);
      if (earliestMs === Number.NEGATIVE_INFINITY) break;
    }
    return earliestMs;
  }

  async close(): Promise<void> {
    for (const feature of this.all.toReversed())
      try {
        await feature.close?.();
      } catch (error) {
        this.#onError(feature.name, error);
      }
  }
}
