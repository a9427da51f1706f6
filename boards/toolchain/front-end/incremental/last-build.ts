/**
 * What a draft of an app in TypeScript keeps for the next one. README.md explains
 * the parts. This file loads no compiler.
 */
import { isTardigradeError } from "../../../../protocols/error.ts";
import type { KeptSources } from "../analyse/kept-sources.ts";
import type { KeptLowerings, Lowered } from "../lower/lower.ts";
import type { OpenModule } from "./open-module.ts";

/** Each build leaves some unused functions and shapes behind. After this many, the next is a whole build. */
const BUILDS_MAX = 100;
const LINE = /:\d+: (?!The app uses)/;

/** What is kept of the compilation with one set of settings. */
export interface KeptParts extends KeptLowerings {
  sources?: KeptSources;
  /** The world whose code the module has. */
  world?: WeakRef<Lowered["world"]>;
  module?: OpenModule | undefined;
  /** What the current build has taken from the one before. */
  reused: { types: boolean; code: boolean };
}

export class LastBuild {
  /** One build can compile several times, as when it finds that the app needs a heap. */
  readonly #bySettings = new Map<string, KeptParts>();
  readonly #used = new Set<KeptParts>();
  /** The warnings of the last whole build that name a line. */
  #confirmed: ReadonlySet<string> = new Set();
  #builds = 0;

  /** What the latest build took from the one before. */
  get reused(): KeptParts["reused"] {
    const all = [...this.#used].map(({ reused }) => reused);
    return { types: all.some(({ types }) => types), code: all.some(({ code }) => code) };
  }

  /**
   * Runs a build. What was kept can be the cause of a warning or an error, so only a whole build reports a
   * new one. TypeScript's own errors come before any type is reused.
   */
  async run<App extends { readonly warnings: readonly string[] }>(build: () => Promise<App>): Promise<App> {
    if (++this.#builds > BUILDS_MAX) this.close();
    this.#used.clear();
    try {
      const app = await build();
      this.#forget((parts) => !this.#used.has(parts));
      if (!this.reused.types) return this.#confirm(app);
      if (app.warnings.every((one) => this.#confirmed.has(withoutLine(one)))) return app;
    } catch (error) {
      if (!this.reused.types) {
        if (!isTardigradeError(error)) this.close();
        throw error;
      }
    }
    this.close();
    return this.#confirm(await build());
  }

  partsFor(settings: string): KeptParts {
    const reused = { types: false, code: false };
    const parts = this.#bySettings.get(settings) ?? { lowerings: new Map(), reused };
    parts.reused = reused;
    this.#bySettings.set(settings, parts);
    this.#used.add(parts);
    return parts;
  }

  /** The next build is a whole one. */
  close(): void {
    this.#forget(() => true);
    this.#used.clear();
    this.#builds = 0;
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** The other warnings come from the imports, and an incremental build keeps those that an edit removes. */
  #confirm<App extends { readonly warnings: readonly string[] }>(app: App): App {
    this.#confirmed = new Set(app.warnings.filter((one) => LINE.test(one)).map(withoutLine));
    return app;
  }

  #forget(isUnwanted: (parts: KeptParts) => boolean): void {
    for (const [settings, parts] of this.#bySettings)
      if (isUnwanted(parts) && this.#bySettings.delete(settings)) closeModule(parts);
  }
}

export function closeModule(parts: KeptParts): void {
  parts.module?.close();
  parts.module = undefined;
}

function withoutLine(warning: string): string {
  return warning.replace(LINE, ": ");
}
