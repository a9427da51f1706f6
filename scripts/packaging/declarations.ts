/** Changes to tsc's declarations that other people's compilers need. */
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { ROOT } from "../run-steps.ts";

const NAMESPACE = "webassembly.d.ts";

/**
 * Paths end in .js, as Node wants them; and WebAssembly, a name of the DOM library that Node's types lack, is
 * imported from a file of ours, which is laid beside them.
 */
export function finishDeclarations(folder: string): void {
  for (const name of globSync("**/*.d.ts", { cwd: folder })) {
    const path = join(folder, name);
    const text = readFileSync(path, "utf8").replaceAll(/(from|import\()\s*"(\.[^"]+)\.ts"/g, '$1 "$2.js"');
    const home = relative(dirname(path), join(folder, "webassembly.js")).replaceAll("\\", "/");
    const from = home.startsWith(".") ? home : `./${home}`;
    const needed = /\bWebAssembly\./.test(text) ? `import type * as WebAssembly from "${from}";\n` : "";
    writeFileSync(path, needed + text);
  }
  writeFileSync(join(folder, NAMESPACE), namespaceAsModule());
}

/** Removes the declarations that those of `sources` do not import, directly or indirectly. */
export function keepImported(folder: string, sources: readonly string[]): void {
  const declarationOf = (source: string): string => source.replace(/\.ts$/, ".d.ts");
  const kept = new Set(sources.map((source) => join(folder, declarationOf(source))));
  for (const path of kept)
    for (const [, source = ""] of readFileSync(path, "utf8").matchAll(
      /(?:from|import\(?)\s*"(\.[^"]+\.ts)"/g,
    ))
      kept.add(join(dirname(path), declarationOf(source)));
  for (const name of globSync("**/*.d.ts", { cwd: folder }))
    if (!kept.has(join(folder, name))) rmSync(join(folder, name));
}

function namespaceAsModule(): string {
  const source = readFileSync(join(ROOT, "host/core", NAMESPACE), "utf8");
  const inside = source.slice(source.indexOf("{") + 1, source.lastIndexOf("}"));
  return inside.replaceAll(/^ {2}(type|class) /gm, "export declare $1 ");
}
