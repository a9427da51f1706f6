/** What the compiler makes of an app besides its plain WebAssembly. compile.ts calls the steps in order. */
import * as assemblyScript from "assemblyscript";
import { type Binaryen, type BinaryenModule, emitRehearsal, functionNamesIn } from "../rehearsal/form.ts";
import { type LocatedProgram, moveLibraryLinesToCallers } from "../wasm/caller-lines.ts";
import { dataEndIn } from "../wasm/listing.ts";
import { watchedForm } from "../watched/form.ts";
import type { Compiled, CompileOptions, Unoptimized } from "./compile.ts";
import { withoutMergedCalls } from "./merged-calls.ts";
import { Pitfalls } from "./pitfalls.ts";

interface SharedOptions {
  getLowMemoryUnused(): boolean;
  setLowMemoryUnused(isUnused: boolean): void;
}

export class AppForms {
  readonly #isDraft: boolean;
  #program: unknown;
  #pitfalls: Pitfalls | undefined;
  #unoptimized: Unoptimized | undefined;

  constructor(isDraft: boolean) {
    this.#isDraft = isDraft;
  }

  beforeCompile(program: object, isGenerated = false): void {
    this.#program = program;
    if (!isGenerated) this.#pitfalls = new Pitfalls(assemblyScript, program);
  }

  beforeOptimize(module: unknown, binaryen: unknown, text: string): void {
    const form = emitRehearsal(module as BinaryenModule, binaryen as Binaryen, functionNamesIn(text));
    const rehearsal = { ...form, wasm: watchedForm({ ...form, isDraft: true }) };
    this.#unoptimized = { rehearsal, text, dataEnd: dataEndIn(text) };
    if (!this.#isDraft) moveLibraryLinesToCallers(this.#program as LocatedProgram, text);
  }

  async passes(check: CompileOptions["check"], binaryen: unknown): Promise<boolean> {
    // All modules share this option, and another compilation may run during the check.
    const shared = binaryen as SharedOptions;
    const isLowMemoryUnused = shared.getLowMemoryUnused();
    const [outcome] = await Promise.allSettled([check?.(this.#unoptimized as Unoptimized)]);
    shared.setLowMemoryUnused(isLowMemoryUnused);
    return outcome.status === "fulfilled";
  }

  finish(plain: Compiled): Compiled {
    if (this.#unoptimized === undefined) return plain;
    const isOptimized = !this.#isDraft && plain.wasm.length > 0;
    return {
      ...plain,
      ...(isOptimized && { lines: withoutMergedCalls(plain, this.#unoptimized.text) }),
      ...this.#unoptimized,
      pitfalls: this.#pitfalls?.warnings() ?? [],
      ...(plain.wasm.length > 0 && { watched: watchedForm({ ...plain, isDraft: this.#isDraft }) }),
    };
  }
}
