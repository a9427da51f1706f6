/**
 * Keeps AssemblyScript's compiler and its module after a draft, and replaces single functions and globals in
 * them. The compiler has no interface for that, so this relies on the version that package.json pins.
 */
import { decode, encode } from "@jridgewell/sourcemap-codec";
import * as assemblyScript from "assemblyscript";
import type { Compiled } from "../../assemblyscript/compile.ts";
import { type Binaryen, type BinaryenModule, emitRehearsal, hasAnnouncements } from "../../rehearsal/form.ts";
import {
  declaredFunctions,
  lazyLines,
  MAP_URL,
  type SourceLines,
  withoutMapUrl,
} from "../../wasm/source-map.ts";
import { watchedForm } from "../../watched/form.ts";
import { type Declaration, differenceOf, type TopLevel, topLevelOf } from "./top-level.ts";

interface Module extends BinaryenModule {
  readonly ptr: number;
  getNumFunctions(): number;
  getFunctionByIndex(index: number): number;
  dispose(): void;
}

interface Library extends Binaryen {
  __i32_store8(address: number, byte: number): void;
  getFunctionInfo(one: number): { readonly name: string; readonly base: string | null };
  setDebugInfo(isOn: boolean): void;
  setGenerateStackIR(isOn: boolean): void;
  _malloc(bytes: number): number;
  _free(address: number): void;
  _BinaryenAddDataSegment(
    module: number,
    name: number,
    memory: number,
    isPassive: boolean,
    offset: number,
    data: number,
    bytes: number,
  ): void;
}

const HEAP_BASE = "~lib/memory/__heap_base";
/** Unused strings and tables stay in memory. After so much growth, the module is given up. */
const DATA_GROWTH_BYTES_MAX = 8192;
/** Binaryen frees replaced code only with its module, so that is also given up after so much source text. */
const REPLACED_BYTES_MAX = 2_000_000;

const compilers = new WeakMap<object, assemblyScript.Compiler>();
const { compile } = assemblyScript.Compiler.prototype;
// No hook of a transform gets the compiler.
assemblyScript.Compiler.prototype.compile = function (this: assemblyScript.Compiler) {
  compilers.set(this.program, this);
  return compile.call(this);
};

export class OpenModule {
  readonly #compiler: assemblyScript.Compiler;
  readonly #module: Module;
  readonly #binaryen: Library;
  readonly #file: assemblyScript.File;
  readonly #dataEndMax: number;
  /** Where each declaration lay in the texts that were compiled, by their paths. */
  readonly #texts = new Map<string, readonly Pick<Declaration, "name" | "line" | "lineCount">[]>();
  #topLevel: TopLevel;
  #replacedBytes = 0;

  /** Takes over the module that the compiler has just made of the translation at `path`. */
  constructor(program: object, module: object, binaryen: object, path: string) {
    this.#compiler = compilers.get(program) as assemblyScript.Compiler;
    this.#module = module as Module;
    this.#module.dispose = () => undefined;
    this.#binaryen = binaryen as Library;
    this.#file = this.#compiler.program.filesByName.get(path.replace(/\.ts$/, "")) as assemblyScript.File;
    this.#compiler.currentFlow = this.#file.startFunction.flow;
    this.#topLevel = topLevelOf(this.#file.source.text);
    this.#texts.set(path, [...this.#topLevel.values()]);
    this.#dataEndMax = Math.min(
      this.#dataEnd() + DATA_GROWTH_BYTES_MAX,
      this.#compiler.options.lowMemoryLimit,
    );
  }

  /** Returns undefined if the translation must be compiled whole. The module must then be closed. */
  update(translation: string): Compiled | undefined {
    const topLevel = topLevelOf(translation);
    const difference = differenceOf(this.#topLevel, topLevel);
    if (difference === undefined || this.#replacedBytes > REPLACED_BYTES_MAX) return undefined;
    this.#topLevel = topLevel;
    const compiler = this.#compiler;
    const finalized = finalizedPartsOf(compiler);
    const segmentCount = compiler.memorySegments.length;
    // The compiler would copy the value of a constant into the code.
    this.#setHeapBase({ isMutable: true });
    for (const one of difference.removed) this.#remove(one);
    const used = new Set(difference.changed.filter((one) => this.#remove(one)));
    this.#declare(difference.changed);
    // The compiler itself finds the functions and lazy globals that are used for the first time.
    for (const one of difference.changed)
      if (one.kind === "global" && (used.has(one) || !one.text.includes("@lazy"))) this.#compile(one);
    for (const one of used) this.#compile(one);
    if (finalizedPartsOf(compiler) !== finalized || this.#dataEnd() > this.#dataEndMax) return undefined;
    for (const segment of compiler.memorySegments.slice(segmentCount)) this.#addData(segment);
    this.#setHeapBase({ isMutable: false });
    return this.#emit();
  }

  close(): void {
    this.#compiler.module.dispose();
  }

  /** Returns whether the module had it. */
  #remove({ name, kind }: Declaration): boolean {
    const { program, module } = this.#compiler;
    const element = this.#file.members?.get(name);
    if (element === undefined) return false;
    const { internalName } = element;
    this.#file.members?.delete(name);
    for (const key of [name, internalName])
      if (program.elementsByName.get(key) === element) program.elementsByName.delete(key);
    program.elementsByDeclaration.delete(element.declaration);
    program.instancesByName.delete(internalName);
    const address = kind === "function" ? module.getFunction(internalName) : module.getGlobal(internalName);
    if (kind === "function") module.removeFunction(internalName);
    else module.removeGlobal(internalName);
    return address !== 0;
  }

  #declare(declarations: readonly Declaration[]): void {
    const { program } = this.#compiler;
    const path = `${this.#file.internalName}~${this.#texts.size}.ts`;
    // The copy lets go of the whole translation, which its slices would keep in memory.
    const text = structuredClone(declarations.map((one) => one.text).join("\n"));
    this.#texts.set(path, [...topLevelOf(text).values()]);
    this.#replacedBytes += text.length;
    program.parser.parseFile(text, path, false);
    const source = program.parser.sources.pop() as assemblyScript.Source;
    source.internalPath = this.#file.internalName;
    for (const statement of source.statements) {
      const isFunction = statement instanceof assemblyScript.FunctionDeclaration;
      const initialize = Reflect.get(program, isFunction ? "initializeFunction" : "initializeVariables");
      initialize.call(program, statement, this.#file);
    }
  }

  #compile({ name }: Declaration): void {
    const compiler = this.#compiler;
    const element = this.#file.members?.get(name);
    if (element instanceof assemblyScript.Global) compiler.compileGlobal(element);
    const instance =
      element instanceof assemblyScript.FunctionPrototype && compiler.resolver.resolveFunction(element, null);
    if (instance) compiler.compileFunction(instance);
  }

  #dataEnd(): number {
    return 4 * Math.ceil(numberOf(this.#compiler.memoryOffset) / 4);
  }

  #setHeapBase({ isMutable }: { readonly isMutable: boolean }): void {
    const { module } = this.#compiler;
    module.removeGlobal(HEAP_BASE);
    module.addGlobal(HEAP_BASE, this.#binaryen.i32, isMutable, module.i32(this.#dataEnd()));
  }

  #addData({ buffer, offset }: assemblyScript.MemorySegment): void {
    const binaryen = this.#binaryen;
    const data = binaryen._malloc(buffer.length);
    for (const [at, byte] of buffer.entries()) binaryen.__i32_store8(data + at, byte);
    const address = this.#module.i32.const(numberOf(offset));
    binaryen._BinaryenAddDataSegment(this.#module.ptr, 0, 0, false, address, data, buffer.length);
    binaryen._free(data);
  }

  #emit(): Compiled {
    const module = this.#module;
    // All modules share these options, so another build may have changed them.
    this.#binaryen.setDebugInfo(false);
    this.#binaryen.setGenerateStackIR(false);
    const all = Array.from({ length: module.getNumFunctions() }, (_, index) =>
      this.#binaryen.getFunctionInfo(module.getFunctionByIndex(index)),
    );
    const imported = all.filter(({ base }) => base).map(({ name }) => name);
    const defined = all.filter(({ base }) => !base).map(({ name }) => name);
    const { binary, sourceMap } = module.emitBinary(MAP_URL);
    const { sources: files, mappings } = JSON.parse(sourceMap) as { sources: string[]; mappings: string };
    const functions = declaredFunctions(this.#compiler.program.instancesByName).filter(
      ({ file }) => !this.#texts.has(file),
    );
    const plain = {
      wasm: new Uint8Array(withoutMapUrl(binary)),
      names: [...imported, ...defined],
      lines: { files, mappings, functions },
    };
    const watched = watchedForm({ ...plain, isDraft: true });
    const form = hasAnnouncements(module)
      ? emitRehearsal(module, this.#binaryen, { imported, defined })
      : plain;
    return {
      ...plain,
      lines: this.#inTranslation(plain.lines),
      watched,
      rehearsal: {
        wasm: form === plain ? watched : watchedForm({ ...form, isDraft: true }),
        names: form.names,
        lines: this.#inTranslation({ ...form.lines, functions: [] }),
      },
      dataEnd: this.#dataEnd(),
      text: "",
      pitfalls: [],
      diagnostics: [],
      bindings: "",
      sources: [],
    };
  }

  /** Moves each place to the line that its declaration has in the latest translation. */
  #inTranslation(lines: SourceLines): SourceLines {
    const topLevel = this.#topLevel;
    const texts = lines.files.map((path) => this.#texts.get(path));
    const fileIndex = lines.files.indexOf(this.#file.source.normalizedPath);
    return lazyLines(lines.files, lines.functions, () => {
      const shifts = texts.map((declarations) =>
        declarations?.flatMap(({ name, line, lineCount }) =>
          new Array<number>(lineCount).fill((topLevel.get(name)?.line ?? line) - line),
        ),
      );
      const decoded = decode(lines.mappings);
      for (const segment of decoded.flat()) {
        if (segment.length === 1) continue;
        const shift = shifts[segment[1]]?.[segment[2]];
        if (shift === undefined) continue;
        segment[1] = fileIndex;
        segment[2] += shift;
      }
      return encode(decoded);
    });
  }
}

/** Describes what the compiler completes only once, at the end of a whole compilation. */
function finalizedPartsOf(compiler: assemblyScript.Compiler): string {
  return [
    compiler.currentBody.length,
    compiler.functionTable.length,
    compiler.lazyFunctions.size,
    compiler.overrideStubs.size,
    compiler.pendingInstanceOf.size,
    compiler.runtimeFeatures,
    compiler.program.managedClasses.size,
    compiler.diagnostics.length,
  ].join();
}

/** The compiler has objects for its 64-bit integers. */
function numberOf(integer: unknown): number {
  return (integer as { readonly low: number }).low;
}
