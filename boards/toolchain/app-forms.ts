/** What the compiler makes of an app besides its plain WebAssembly. compile.ts calls the steps in order. */
import * as assemblyScript from "assemblyscript";
import { type LocatedProgram, moveLibraryLinesToCallers } from "./caller-lines.ts";
import type { Compiled, CompileOptions } from "./compile.ts";
import { Pitfalls } from "./pitfalls.ts";
import { type Binaryen, type BinaryenModule, emitRehearsal, functionNamesIn } from "./rehearsal/form.ts";
import { watchedForm } from "./watched/form.ts";

export class AppForms {
  readonly #isDraft: boolean;
  #program: unknown;
  #pitfalls: Pitfalls | undefined;
  #rehearsal: ReturnType<typeof emitRehearsal> | undefined;

  constructor(isDraft: boolean) {
    this.#isDraft = isDraft;
  }

  beforeCompile(program: object, isGenerated = false): void {
    this.#program = program;
    if (!isGenerated) this.#pitfalls = new Pitfalls(assemblyScript, program);
  }

  beforeOptimize(module: unknown, binaryen: unknown, text: string): void {
    this.#rehearsal = emitRehearsal(module as BinaryenModule, binaryen as Binaryen, functionNamesIn(text));
    if (!this.#isDraft) moveLibraryLinesToCallers(this.#program as LocatedProgram, text);
  }

  async finish(plain: Compiled, stackUse: CompileOptions["stackUse"]): Promise<Compiled> {
    const rehearsal = this.#rehearsal;
    if (rehearsal === undefined || plain.wasm.length === 0) return plain;
    const isDraft = this.#isDraft;
    const stack = isDraft ? undefined : await stackUse?.(plain.wasm);
    return {
      ...plain,
      pitfalls: this.#pitfalls?.warnings() ?? [],
      watched: watchedForm({ ...plain, isDraft, stack }),
      rehearsal: { ...rehearsal, wasm: watchedForm({ ...rehearsal, isDraft: true }) },
    };
  }
}
