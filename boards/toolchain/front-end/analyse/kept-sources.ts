/** Keeps the app's syntax trees, and notes what has changed since they last had no type error. */
import type ts from "typescript";
import { Declarations } from "./declarations.ts";
import { reachOf } from "./edit-reach.ts";
import { type Change, graft } from "./graft.ts";
import type { Resolved } from "./resolution.ts";

export interface Edits {
  /** The files that must be checked and lowered again. */
  readonly files: ReadonlySet<ts.SourceFile>;
  changeOf(node: ts.Node): Change | undefined;
}

export class KeptSources {
  readonly #trees = new Map<string, ts.SourceFile>();
  readonly #removed = new WeakSet<ts.Node>();
  readonly #edited = new Set<ts.SourceFile>();
  /** The edited files whose exports may have other types now. */
  readonly #retyped = new Set<ts.SourceFile>();
  #changes = new WeakMap<ts.Node, Change>();
  #accepted: { readonly files: readonly ts.SourceFile[]; readonly declarations: Declarations } | undefined;

  /** Returns the same object as before if the edit allows that. */
  treeOf(path: string, text: string, parse: () => ts.SourceFile): ts.SourceFile {
    const known = this.#trees.get(path);
    if (known?.text === text) return known;
    const parsed = parse();
    // The tree waits for the save that corrects a syntax error.
    if (Reflect.get(parsed, "parseDiagnostics").length > 0) return parsed;
    const reach = known && reachOf(known, parsed);
    if (known === undefined || reach === "program") {
      this.#trees.set(path, parsed);
      return parsed;
    }
    graft(known, parsed, (node, change) => {
      if (change === "removed") this.#removed.add(node);
      else if (!this.#changes.has(node)) this.#changes.set(node, change);
    });
    this.#edited.add(known);
    if (reach === "importers") this.#retyped.add(known);
    return known;
  }

  /** There are no edits unless the program has the trees that were last accepted. */
  compare({ program, files }: Resolved): { readonly edits?: Edits; readonly declarations: Declarations } {
    const declarations = new Declarations(program.getTypeChecker(), files);
    const trees = program.getSourceFiles();
    const accepted = this.#accepted;
    if (accepted?.files.length !== trees.length || accepted.files.some((file, at) => file !== trees[at]))
      return { declarations };
    const reached = new Set(this.#retyped);
    for (const file of reached)
      for (const [name, imported] of files) if (imported === file) reached.add(name.getSourceFile());
    if ([...reached].some(({ text }) => /\bdeclare\s+(global|module)\b/.test(text))) return { declarations };
    for (const file of this.#edited) reached.add(file);
    declarations.adopt(accepted.declarations, reached);
    return { declarations, edits: editsOf(reached, this.#changes, this.#removed) };
  }

  /** Later edits count from this program, which has no type error. */
  accept({ program }: Resolved, declarations: Declarations): void {
    this.#accepted = { files: program.getSourceFiles(), declarations };
    this.#changes = new WeakMap();
    this.#edited.clear();
    this.#retyped.clear();
  }
}

function editsOf(files: Edits["files"], changes: WeakMap<ts.Node, Change>, removed: WeakSet<ts.Node>): Edits {
  return { files, changeOf: (node) => (removed.has(node) ? "removed" : changes.get(node)) };
}
