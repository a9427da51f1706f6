/**
 * What a draft of an app in TypeScript keeps for the next one. docs/internals/incremental-builds.md explains
 * the parts. This file loads no compiler.
 */
import { isTardigradeError } from "../../../protocols/error.ts";
import type { Lowered } from "../typescript/lower.ts";
import type { KeptSources } from "./kept-sources.ts";
import type { OpenModule } from "./open-module.ts";

/** Each build leaves some unused functions and shapes behind. After this many, the next is a whole build. */
const BUILDS_MAX = 100;

export class LastBuild {
  sources: KeptSources | undefined;
  /** The results of inference, by the options of their worlds. */
  readonly lowerings: Map<string, Lowered> = new Map();
  module: OpenModule | undefined;
  /** What the latest build took from the one before. */
  readonly reused = { types: false, code: false };
  #settings = "";
  #builds = 0;

  /**
   * Runs a build. What was kept can be the cause of a warning or an error that the edit has removed, so only
   * a whole build reports those. TypeScript's own errors come before anything is reused.
   */
  async run<App extends { readonly warnings: readonly string[] }>(build: () => Promise<App>): Promise<App> {
    if (++this.#builds > BUILDS_MAX) this.close();
    const { reused } = this;
    reused.types = reused.code = false;
    const isWhole = (): boolean => !reused.types && !reused.code;
    try {
      const app = await build();
      if (isWhole() || app.warnings.length === 0) return app;
    } catch (error) {
      if (isWhole()) {
        if (!isTardigradeError(error)) this.close();
        throw error;
      }
    }
    this.close();
    return this.run(build);
  }

  /** Forgets everything unless the last build had the same settings. */
  requireSettings(settings: string): void {
    if (settings !== this.#settings) this.close();
    this.#settings = settings;
  }

  closeModule(): void {
    this.module?.close();
    this.module = undefined;
  }

  /** The next build is a whole one. */
  close(): void {
    this.closeModule();
    this.sources = undefined;
    this.lowerings.clear();
    this.#builds = 0;
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
