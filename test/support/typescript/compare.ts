/**
 * Runs the same TypeScript in Node and on a board. The source exports *cases*: functions without parameters
 * that pass values to `show`. The result has what each case wrote to the console, and then what it showed or
 * threw.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { buildSync, transformSync } from "esbuild";
import { type BuiltApp, buildApp } from "../../../boards/toolchain/build.ts";
import type { LastBuild } from "../../../boards/toolchain/front-end/incremental/last-build.ts";
import { firmwareOf } from "../../../host/simulation/tools/firmware/firmware.ts";
import { createAppFolder } from "../boards/app-folder.ts";
import { NodeContext } from "./node-context.ts";
import { lineInNode, lineInProcess, lineOnBoard, withLineNotes, writeLineNotes } from "./thrown-lines.ts";

const ROOT = join(import.meta.dirname, "../../..");
export const FIXTURES = join(ROOT, "test/fixtures/typescript");
/** It ends each line, because the board splits a long line into several records. */
const END = "¶";

export type Shown = Record<string, string[]>;

export interface ComparisonOptions {
  /** Makes every allocation collect and move all objects. */
  readonly collectsAlways?: boolean;
  /** Leaves out the optimizer, which takes most of a build's time. */
  readonly isDraft?: boolean;
  /** Builds the draft for a debugger. */
  readonly isDebug?: boolean;
  /** Each `catch` shows the line of its error, except in `files` and `project`, from which no error may come. */
  readonly showsLines?: boolean;
  readonly isSmallest?: boolean;
  readonly lastBuild?: LastBuild;
  /** Further files beside the source. With these or a project, a process of Node loads the source itself. */
  readonly files?: Readonly<Record<string, string>>;
  /** A folder whose node_modules the source can use. */
  readonly project?: string;
  /** Further keys of app.json. */
  readonly manifest?: object;
}

interface NodeRun {
  readonly shown: Shown;
  /** For each case, the time until the last of its timers is due. */
  readonly durationsMs: readonly number[];
}

const ATTEMPT = `function attempt(run: () => unknown) {
  const fail = (error: unknown) => show(\`threw \${error instanceof Error ? error.name : error}\`);
  try {
    const result = run();
    if (result instanceof Promise) result.catch(fail);
  } catch (error) {
    fail(error);
  }
}`;

function appText(names: readonly string[]): string {
  return `import { onCommand } from "tardigrade/firmware";
import * as cases from "./cases.ts";
import { lines, show } from "./show.ts";
${ATTEMPT}
export function setup() {
  onCommand("run", (args) => {
    const index = args.number("index", 0);
${names.map((name, index) => `    if (index === ${index}) attempt(cases.${name});`).join("\n")}
  });
  // The outbox holds only a few lines, so the test fetches them in portions.
  onCommand("read", (args) => {
    for (let sent = 0; sent < 400 && lines.length > 0; ) {
      const text = \`\${lines.shift()}${END}\`;
      sent += text.length + 20;
      console.log(text);
    }
    args.answer(lines.length);
  });
}
`;
}

/** The board splits a long line into several records, so the console's lines are compared as one. */
function printedLines(printed: readonly string[]): string[] {
  return printed.length === 0 ? [] : [`console: ${printed.join("")}`];
}

/** Node only strips types. If the cases have an enum or a namespace, these flags make it load their translation. */
function flagsForEnums(folder: string): readonly string[] {
  const text = readFileSync(join(folder, "cases.ts"), "utf8");
  if (!/^(enum|namespace) /m.test(text)) return [];
  const { code } = transformSync(text, { loader: "ts", sourcemap: "inline", sourcefile: "cases.ts" });
  const hook = join(folder, "hook.mjs");
  writeFileSync(
    hook,
    `import { registerHooks } from "node:module";
const cases = { format: "module", source: ${JSON.stringify(code)}, shortCircuit: true };
registerHooks({ load: (url, context, next) => (url.endsWith("/cases.ts") ? cases : next(url, context)) });`,
  );
  return ["--enable-source-maps", "--import", pathToFileURL(hook).href];
}

export class Comparison implements Disposable {
  readonly folder: string;
  readonly names: readonly string[];
  #inNode: Promise<NodeRun> | undefined;
  #built: Promise<BuiltApp> | undefined;
  readonly #options: ComparisonOptions;

  constructor(source: string, options: ComparisonOptions = {}) {
    this.#options = options;
    this.folder = createAppFolder(source, options.project);
    this.names = [...source.matchAll(/^export (?:async )?function (\w+)\(\)/gm)].map(
      ([, name]) => name as string,
    );
    const manifest = {
      name: "cases",
      version: "1.0.0",
      language: "typescript",
      capabilities: ["commands", "log"],
    };
    writeFileSync(
      join(this.folder, "app.json"),
      JSON.stringify({ ...manifest, heapBytes: 50_000, ...options.manifest }),
    );
    const noting = options.showsLines ? withLineNotes : (text: string) => text;
    writeFileSync(join(this.folder, "cases.ts"), noting(source));
    writeFileSync(join(this.folder, "show.ts"), noting(readFileSync(join(FIXTURES, "show.ts"), "utf8")));
    writeLineNotes(this.folder, "board");
    writeFileSync(join(this.folder, "app.ts"), appText(this.names));
    for (const [name, text] of Object.entries(options.files ?? {})) {
      mkdirSync(dirname(join(this.folder, name)), { recursive: true });
      writeFileSync(join(this.folder, name), text);
    }
  }

  async inNode(): Promise<Shown> {
    return (await this.#nodeRun()).shown;
  }

  #nodeRun(): Promise<NodeRun> {
    if (this.#inNode === undefined) {
      // Node has read its files before the first `await`.
      writeLineNotes(this.folder, "node");
      this.#inNode = this.#runInNode();
      writeLineNotes(this.folder, "board");
    }
    return this.#inNode;
  }

  /** The cases must end within a tenth of a second. */
  #runInProcess(): NodeRun {
    const main = join(this.folder, "main.ts");
    writeFileSync(join(this.folder, "package.json"), '{ "type": "module" }');
    writeFileSync(
      main,
      `import * as cases from "./cases.ts"; import { lines } from "./show.ts"; import { format } from "node:util";
const results = [], printed = [];
console.log = (...values) => printed.push(format(...values));
for (const name of ${JSON.stringify(this.names)}) { await cases[name](); results.push([name, printed.splice(0), lines.splice(0)]); }
process.stdout.write(JSON.stringify(results));`,
    );
    const output = execFileSync(process.execPath, ["--no-warnings", ...flagsForEnums(this.folder), main], {
      encoding: "utf8",
      env: { TZ: "UTC" },
    });
    const shown: Shown = {};
    for (const [name, printed, lines] of JSON.parse(output) as [string, string[], string[]][])
      shown[name] = [...printedLines(printed), ...lines].map((line) => lineInProcess(line).toWellFormed());
    return { shown, durationsMs: [] };
  }

  async #runInNode(): Promise<NodeRun> {
    if (this.#options.project ?? this.#options.files) return this.#runInProcess();
    const contents = `import { show } from "./show.ts"; export * as cases from "./cases.ts";
export { lines } from "./show.ts"; export ${ATTEMPT}`;
    const { outputFiles } = buildSync({
      stdin: { contents, resolveDir: this.folder, loader: "ts" },
      tsconfigRaw: { compilerOptions: { useDefineForClassFields: true } },
      bundle: true,
      external: ["tardigrade/firmware"],
      write: false,
      sourcemap: "external",
      outfile: join(this.folder, "bundle.js"),
      globalName: "loaded",
      logLevel: "error",
    });
    const context = new NodeContext();
    const [map = "", script] = outputFiles.map(({ text }) => text);
    const { cases, lines, attempt } = context.evaluate(`${script}; loaded`);
    const shown: Shown = {};
    const durationsMs: number[] = [];
    for (const name of this.names) {
      attempt(cases[name]);
      durationsMs.push(await context.runTimers());
      const all = [...printedLines(context.printed.splice(0)), ...(lines as string[]).splice(0)];
      shown[name] = all.map((line) => lineInNode(line, map).toWellFormed());
    }
    return { shown, durationsMs };
  }

  /** Both boards have the same pins, and run the same WebAssembly. */
  built(): Promise<BuiltApp> {
    this.#built ??= buildApp({ ...this.#options, path: join(this.folder, "app.ts"), board: "pico" });
    return this.#built;
  }

  async onBoard(board: "virtual" | "pico" | "pico2"): Promise<Shown> {
    const { durationsMs } = await this.#nodeRun();
    const path = join(this.folder, "app.ts");
    const built = await this.built();
    // The Pico 2 runs Thumb-2 only in its large layout.
    const manifest = { ...built.manifest, ...(board === "pico2" && { layout: "large" as const }) };
    const firmware = await firmwareOf({ ...built, manifest, board }, path);
    const { gateway, clock } = await firmware.start({ allowTraps: true });
    const shown: Shown = {};
    for (const [index, name] of this.names.entries()) {
      const before = gateway.logs().length;
      const isStopped = await gateway.command("run", { index }).then(
        () => false,
        () => true,
      );
      await clock.advance(isStopped ? "61s" : 200 + Math.ceil(1.1 * (durationsMs[index] ?? 0)));
      const printed = gateway.logs().slice(before);
      while (!isStopped && ((await gateway.command("read")) as number) > 0) await clock.advance(50);
      await clock.advance(200);
      const read = gateway.logs().slice(before + printed.length);
      const lines = [...printedLines(printed), ...read.join("").split(END).slice(0, -1)].map((line) =>
        lineOnBoard(line, built),
      );
      shown[name] = isStopped ? [`stopped: ${lines} ${gateway.records.at(-1)?.text}`] : lines;
    }
    return shown;
  }

  [Symbol.dispose](): void {
    rmSync(this.folder, { recursive: true });
  }
}
