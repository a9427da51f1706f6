/**
 * The code of tardigrade-core: as little as does the same, since programs load all of it before their first
 * call.
 */
import { readFileSync } from "node:fs";
import { join, sep } from "node:path";
import { type Plugin, rolldown } from "rolldown";
import { minify, parse } from "rolldown/utils";
import { CATEGORIES, ERRORS, type ErrorCode, RECOVERIES, SEVERITIES } from "../../protocols/table.ts";
import { ROOT } from "../run-steps.ts";
import { BYTES_MODULE, bytesModule, type CoreName } from "./embed-core.ts";

/** The core package also runs in browsers of 2023 and in hosted functions, whose runtimes lag. */
const TARGET = "es2022";
const LINE_CHARS = 400;

export interface PackageCode {
  /** By their paths within the package. */
  readonly files: ReadonlyMap<string, string>;
  /** What went into them, relative to the repository. */
  readonly inputs: readonly string[];
}

/**
 * ES modules. breaker.js imports nothing, since each file costs a start half a millisecond; the others take
 * the core from it, by names that no declaration has. `entries`: names and paths of sources.
 */
export async function packageCode(entries: Readonly<Record<string, string>>): Promise<PackageCode> {
  const bundle = await rolldown({
    ...{ input: entries, cwd: ROOT, platform: "neutral", transform: { target: TARGET } },
    plugins: [lean],
    preserveEntrySignatures: "allow-extension",
  });
  const { output: chunks } = await bundle.generate({
    format: "esm",
    chunkFileNames: "[name].js",
    codeSplitting: {
      groups: [
        { name: "breaker", test: /exports[\\/]breaker\.ts$/ },
        { name: "shared", minShareCount: 2 },
      ],
    },
  });
  await bundle.close();
  const inputs = new Set<string>();
  const files = new Map<string, string>();
  for (const chunk of chunks) {
    if (chunk.type !== "chunk") throw new Error(`${chunk.fileName} is no code.`);
    for (const path of chunk.moduleIds) inputs.add(path.replace(`${ROOT}${sep}`, "").replaceAll("\\", "/"));
    files.set(chunk.fileName, await small(chunk.fileName, chunk.code));
  }
  const texts = await coreTexts([...files.values()].join("\n"));
  for (const [path, code] of files)
    files.set(
      path,
      // V8 reads a text in quotes faster than a template, which the minifier makes of it.
      code.replaceAll(/["`]@(core|shared)\.wasm@["`]/g, (_, name: CoreName) => `"${texts[name]}"`),
    );
  return { files, inputs: [...inputs] };
}

/** Of the table of errors what is asked for while a program runs, and marks where the WebAssembly goes. */
const lean: Plugin = {
  name: "lean",
  load: (id) => {
    if (BYTES_MODULE.test(id)) return { code: bytesModule(id, (name) => `@${name}.wasm@`), moduleType: "ts" };
    return /[\\/]protocols[\\/]table\.ts$/.test(id) ? { code: shortTable(), moduleType: "js" } : undefined;
  },
  transform: (code, id) => (/^import \{[^}]*\bERRORS\b/m.test(code) ? withLateTable(id, code) : undefined),
};

/** `ERRORS.NAME.number` becomes the number, any other use a call: no program unpacks the table to start. */
async function withLateTable(id: string, code: string): Promise<string> {
  const from = (await parse(id, code)).module.staticImports.at(-1)?.end ?? 0;
  const body = code
    .slice(from)
    .replaceAll(/\bERRORS\b(?:\.(\w+)\.number)?/g, (_, name: ErrorCode | undefined) =>
      name === undefined ? "ERRORS()" : String(ERRORS[name].number),
    );
  return code.slice(0, from) + body;
}

/**
 * A row is its code; in a digit each the places of its severity, category and recovery; and its number, where
 * that is not the next one. A code leaves out its first word if the row before has the same. Every code is there: a program may make or be handed an error of any.
 */
function shortTable(): string {
  let last = 0;
  let lastWord = "";
  const rows = Object.entries(ERRORS).map(([code, { number, severity, category, recovery }]) => {
    const isNext = number === last + 1;
    last = number;
    const places = [SEVERITIES.indexOf(severity), CATEGORIES.indexOf(category), RECOVERIES.indexOf(recovery)];
    if (places.some((place) => place > 9)) throw new Error(`A place of ${code} has two digits.`);
    const [word = ""] = code.split("_");
    const short = word === lastWord && word !== code ? code.slice(word.length) : code;
    lastWord = word;
    return `${short} ${places.join("")}${isNext ? "" : ` ${number}`}`;
  });
  return `export const SEVERITIES = ${JSON.stringify(SEVERITIES)};
export const RECOVERIES = ${JSON.stringify(RECOVERIES)};
const CATEGORIES = ${JSON.stringify(CATEGORIES)};
let last = 0;
let table, code;
export const ERRORS = () => table ??= Object.fromEntries("${rows.join()}".split(",").map((row) => {
  const [short, places, number = last + 1] = row.split(" ");
  code = short[0] === "_" ? code.split("_")[0] + short : short;
  last = Number(number);
  return [code, {
    number: last, severity: SEVERITIES[places[0]], category: CATEGORIES[places[1]], recovery: RECOVERIES[places[2]],
  }];
}));`;
}

/**
 * Functions and classes keep their names, for whoever reads a stack; and lines are short, as Node prints the
 * one that throws.
 */
async function small(name: string, code: string): Promise<string> {
  const keepNames = { function: true, class: true };
  const { code: short, errors } = await minify(name, code, {
    module: true,
    compress: { target: TARGET, keepNames },
    mangle: { toplevel: true, keepNames },
  });
  if (errors.length > 0) throw new Error(`${name} could not be made small: ${errors[0]?.message}`);
  return inASCII(inLines(short, (await parse(name, short)).program));
}

/** Node keeps a text in half the memory, and reads it faster, where no character is above U+00FF. */
function inASCII(code: string): string {
  return code.replaceAll(/[^\n -~]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/** Broken before statements and members of classes, where a line is long enough. */
function inLines(code: string, program: object): string {
  const starts: number[] = [];
  const visit = (node: object): void => {
    const { type, start } = node as { readonly type?: unknown; readonly start?: number };
    if (start !== undefined && /Statement$|Declaration$|Definition$/.test(String(type))) starts.push(start);
    for (const part of Object.values(node)) if (typeof part === "object" && part !== null) visit(part);
  };
  visit(program);
  const lines: string[] = [];
  let from = 0;
  for (const start of starts.sort((one, other) => one - other)) {
    if (start - from < LINE_CHARS) continue;
    lines.push(code.slice(from, start));
    from = start;
  }
  return [...lines, code.slice(from)].join("\n");
}

/** The modules as base64, without what no code names: JavaScript reaches an export by its name alone. */
async function coreTexts(code: string): Promise<Readonly<Record<CoreName, string>>> {
  const { default: binaryen } = await import("assemblyscript/binaryen");
  const words = new Set(code.match(/\w+/g));
  const textOf = (name: CoreName): string => {
    const module = binaryen.readBinary(new Uint8Array(readFileSync(join(ROOT, `build/${name}.wasm`))));
    try {
      for (let index = module.getNumExports() - 1; index >= 0; index -= 1) {
        const { name: exported } = binaryen.getExportInfo(module.getExportByIndex(index));
        if (!words.has(exported)) module.removeExport(exported);
      }
      module.runPasses(["remove-unused-module-elements"]);
      return Buffer.from(module.emitBinary()).toString("base64");
    } finally {
      module.dispose();
    }
  };
  return { core: textOf("core"), shared: textOf("shared") };
}
