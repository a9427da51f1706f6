/**
 * What the analysis knows about the runtime of an app with a heap (firmware/typescript-runtime), whose functions it
 * finds by their names. If it followed the collector's code, one string of unknown length would make every
 * address unknown.
 */
import type { Module, Node, WasmFunction } from "../back-end/decode.ts";

export type Role = "allocates" | "collects" | "reserves" | "grows" | "clears" | "opens roots" | "stops";

/** A role with a number holds only if the optimizer has left the function that many parameters. */
const ROLES: readonly (readonly [name: RegExp, role: Role, parameters?: number])[] = [
  [/^runtime\/memory\/allocate(Uncleared|ForSdk)?$/, "allocates", 2],
  [/^runtime\/memory\/(makeRoom|collectIfAllocated|collectFor|finishCollection)$/, "collects"],
  [/^runtime\/memory\/reserve(IfFree)?$/, "reserves", 2],
  [/^runtime\/memory\/growInCollection$/, "grows", 3],
  // Nothing reads a frame after it was cleared or closed.
  [/^runtime\/(memory\/clearFrame|roots\/popRoots)$/, "clears"],
  [/^runtime\/roots\/pushRoots$/, "opens roots"],
  [
    /^(runtime\/(failure\/fail|exceptions\/failIfDeferred)|typescript\/library\/errors\/stopUncaught)$/,
    "stops",
  ],
];
const PREFIX = "~lib/tardigrade/firmware/";

/** What a function's own instructions name. */
export interface Outline {
  readonly callees: ReadonlySet<WasmFunction>;
  readonly reads: ReadonlySet<number>;
  readonly writes: ReadonlySet<number>;
  /** The globals that it may set to 0. */
  readonly zeroes: ReadonlySet<number>;
}

export class Runtime {
  readonly roles = new Map<WasmFunction, Role>();
  /** The global that says whether an exception is pending. An app that catches nothing has none. */
  readonly thrownFlag: number | undefined;
  /** Globals that are set for one call, and restored after it without a branch in between. */
  readonly registers: ReadonlySet<number>;
  /** Functions of the runtime and the library that allocate. Their objects belong to their caller's site. */
  readonly factories: ReadonlySet<WasmFunction>;
  /** Functions with shortcuts that depend on the free memory. The analysis does not take those. */
  readonly withShortcuts: ReadonlySet<WasmFunction>;
  readonly #outlines: readonly Outline[];
  readonly #trees = new Map<WasmFunction, ReadonlySet<WasmFunction>>();

  /** Returns undefined if the app has no heap, or the optimizer has dissolved a function that is needed. */
  static of(module: Module, fullNames: readonly string[]): Runtime | undefined {
    if (!module.exports.has("heap_collect")) return undefined;
    // Stored releases of 0.6.0 and before call the folder runtime/.
    const names = fullNames.map((name) =>
      name.startsWith(PREFIX) ? name.slice(PREFIX.length).replace(/^typescript-runtime/, "runtime") : "",
    );
    const runtime = new Runtime(module, names);
    const allocators = module.functions.filter(({ index }) =>
      /^runtime\/memory\/allocate(Uncleared)?$/.test(names[index] ?? ""),
    );
    return allocators.length > 0 && allocators.every((one) => runtime.roles.has(one)) ? runtime : undefined;
  }

  private constructor(module: Module, names: readonly string[]) {
    const named = (pattern: RegExp) =>
      module.functions.filter(({ index }) => pattern.test(names[index] ?? ""));
    this.#outlines = module.functions.map(outlineOf);
    for (const [name, role, parameters] of ROLES)
      for (const one of named(name))
        if (parameters === undefined || parameters === one.signature.parameters.length)
          this.roles.set(one, role);
    const globalsOf = (name: RegExp, use: "reads" | "writes") =>
      named(name).flatMap((root) => [...this.tree(root)].flatMap((one) => [...this.outline(one)[use]]));
    const cursor = globalsOf(/^sdk\/text\/textAppend$/, "writes");
    this.registers = new Set([
      ...globalsOf(/^sdk\/text\/textAppend$/, "reads").filter((index) => !cursor.includes(index)),
      ...globalsOf(/^runtime\/memory\/(exchangeHeldBox|release)$/, "writes"),
    ]);
    const [first, second] = named(/^runtime\/exceptions\/(beginThrow|throwTypeError)$/)[0]?.body ?? [];
    if (first?.op === "const" && first.words[0] === 1 && second?.op === "global.set")
      this.thrownFlag = second.index;
    this.withShortcuts = new Set(
      named(/^runtime\/(keys\/|memory\/growStorage|arrays\/(resize|extend)|strings\/append)/),
    );
    this.factories = new Set(
      named(/^(runtime\/|typescript\/library\/(?!promise\/(?!newPromise)|timers))/).filter((root) =>
        [...this.tree(root)].some((one) => this.roles.get(one) === "allocates"),
      ),
    );
  }

  outline({ index }: WasmFunction): Outline {
    return this.#outlines[index] as Outline;
  }

  /** Returns the function, and all that it calls directly or through others. */
  tree(root: WasmFunction): ReadonlySet<WasmFunction> {
    const known = this.#trees.get(root);
    if (known !== undefined) return known;
    const all = new Set([root]);
    for (const one of all) for (const callee of this.outline(one).callees) all.add(callee);
    this.#trees.set(root, all);
    return all;
  }

  setsRegister(one: WasmFunction): boolean {
    return [...this.registers].some((index) => this.outline(one).writes.has(index));
  }

  catches(one: WasmFunction): boolean {
    return this.thrownFlag !== undefined && this.outline(one).zeroes.has(this.thrownFlag);
  }
}

function outlineOf({ module, body }: WasmFunction): Outline {
  const callees = new Set<WasmFunction>();
  const reads = new Set<number>();
  const writes = new Set<number>();
  const zeroes = new Set<number>();
  const visit = (nodes: readonly Node[]): void => {
    for (const [at, node] of nodes.entries()) {
      if ("body" in node) for (const part of [node.body, node.otherwise]) visit(part);
      else if (node.op === "call") callees.add(module.functions[node.index] as WasmFunction);
      else if (node.op === "global.get") reads.add(node.index);
      else if (node.op === "global.set") {
        writes.add(node.index);
        const value = nodes[at - 1];
        if (value?.op !== "const" || value.words[0] === 0) zeroes.add(node.index);
      }
    }
  };
  visit(body);
  return { callees, reads, writes, zeroes };
}
