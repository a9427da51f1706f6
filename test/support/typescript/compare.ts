/**
 * Runs the same TypeScript in Node and on a board. The source exports *cases*: functions without parameters
 * that pass values to `show`. The result has what each case showed, or threw.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runInNewContext } from "node:vm";
import { buildSync } from "esbuild";
import { buildFirmware } from "../../../host/exports/testing.ts";

const ROOT = join(import.meta.dirname, "../../..");
export const FIXTURES = join(ROOT, "test/fixtures/typescript");
/** It ends each line, because the board splits a long line into several records. */
const END = "¶";

export type Shown = Record<string, string[]>;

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

export class Comparison implements Disposable {
  readonly folder: string;
  readonly names: readonly string[];

  constructor(source: string) {
    mkdirSync(join(ROOT, "build"), { recursive: true });
    this.folder = mkdtempSync(join(ROOT, "build/typescript-"));
    this.names = [...source.matchAll(/^export (?:async )?function (\w+)\(\)/gm)].map(
      ([, name]) => name as string,
    );
    const manifest = {
      name: "cases",
      version: "1.0.0",
      language: "typescript",
      capabilities: ["commands", "log"],
    };
    writeFileSync(join(this.folder, "app.json"), JSON.stringify({ ...manifest, heapBytes: 50_000 }));
    writeFileSync(join(this.folder, "cases.ts"), source);
    writeFileSync(join(this.folder, "show.ts"), readFileSync(join(FIXTURES, "show.ts")));
    writeFileSync(join(this.folder, "app.ts"), appText(this.names));
  }

  async inNode(): Promise<Shown> {
    const contents = `import { show } from "./show.ts"; export * as cases from "./cases.ts";
export { lines } from "./show.ts"; export ${ATTEMPT}`;
    const { outputFiles } = buildSync({
      stdin: { contents, resolveDir: this.folder, loader: "ts" },
      tsconfigRaw: { compilerOptions: { useDefineForClassFields: true } },
      bundle: true,
      write: false,
      globalName: "loaded",
      logLevel: "error",
    });
    // A context of its own is needed, because AssemblyScript replaces Array.prototype.sort in this one.
    const code = `"use strict"; const queueMicrotask = (job) => void Promise.resolve().then(job);
${outputFiles[0]?.text}; loaded`;
    const { cases, lines, attempt } = runInNewContext(code);
    const shown: Shown = {};
    for (const name of this.names) {
      attempt(cases[name]);
      await new Promise(setImmediate);
      shown[name] = [...(lines as string[]).splice(0)].map((line) => line.toWellFormed());
    }
    return shown;
  }

  async onBoard(board: "virtual" | "pico"): Promise<Shown> {
    const firmware = await buildFirmware(join(this.folder, "app.ts"), { board });
    const { gateway, clock } = await firmware.start({ allowTraps: true });
    const shown: Shown = {};
    for (const [index, name] of this.names.entries()) {
      const before = gateway.logs().length;
      const isStopped = await gateway.command("run", { index }).then(
        () => false,
        () => true,
      );
      if (isStopped) await clock.advance("61s");
      while (!isStopped && ((await gateway.command("read")) as number) > 0) await clock.advance(50);
      await clock.advance(200);
      const lines = gateway.logs().slice(before).join("").split(END);
      shown[name] = isStopped ? [`stopped: ${lines} ${gateway.records.at(-1)?.text}`] : lines.slice(0, -1);
    }
    return shown;
  }

  [Symbol.dispose](): void {
    rmSync(this.folder, { recursive: true });
  }
}
