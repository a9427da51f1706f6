/** Runs the function `crash(index)` of a module in Node and on a board, and returns the lines that each names for its error. */
import { execFileSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type BuiltApp, buildApp } from "../../../boards/toolchain/build.ts";
import type { Restart } from "../../../host/model/service/crashes.ts";
import { createAppFolder } from "../boards/app-folder.ts";
import { CrashWorld } from "../updates/crash-world.ts";

const APP = `import { Analog, every } from "tardigrade/app";
import { crash } from "./cases.ts";
const choice = new Analog(0);
export function setup() {
  every(500, () => {
    const index = Math.round((choice.measure() ?? 0) * 100) - 1;
    if (index >= 0) crash(index);
  });
}
`;

const IN_NODE = `import { crash } from "./cases.ts";
Error.stackTraceLimit = 50;
const stacks = [];
const note = (error) => stacks.push([...error.stack.matchAll(/cases\\.ts:(\\d+)/g)].map(([, line]) => Number(line)));
process.on("unhandledRejection", note);
for (let index = 0; index < Number(process.argv[2]); index++) {
  try { crash(index); } catch (error) { note(error); }
  await new Promise(setImmediate);
}
process.stdout.write(JSON.stringify(stacks));
`;

export class CrashingCases implements Disposable {
  readonly #folder: string;
  readonly #count: number;

  constructor(source: string, count: number) {
    this.#folder = createAppFolder(source);
    this.#count = count;
    const manifest = {
      name: "cases",
      version: "1.0.0",
      language: "typescript",
      capabilities: ["log", "adc"],
    };
    const files = {
      "app.json": JSON.stringify(manifest),
      "app.ts": APP,
      "cases.ts": source,
      "main.mjs": IN_NODE,
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(this.#folder, name), text);
  }

  /** Returns the lines of each error's stack, innermost first. */
  inNode(): readonly (readonly number[])[] {
    const args = ["--no-warnings", join(this.#folder, "main.mjs"), `${this.#count}`];
    return JSON.parse(execFileSync(process.execPath, args, { encoding: "utf8" }));
  }

  build(isDraft: boolean): Promise<BuiltApp> {
    return buildApp({ path: join(this.#folder, "app.ts"), board: "pico", isDraft });
  }

  /** Returns the gateway's record of each crash. */
  async onBoard(board: "virtual" | "pico", app: BuiltApp): Promise<readonly Restart[]> {
    const world = await (board === "pico" ? CrashWorld.onPico(app) : CrashWorld.onVirtual(app));
    await world.install(app, "1.1.0", 5);
    await world.news();
    const records: Restart[] = [];
    for (let index = 0; index < this.#count; index++) {
      world.level = (index + 1) / 100;
      records.push(...(await world.news()));
      // A board stops an app that crashes too often.
      const device = board === "pico" ? world.pico : world.board;
      device.powerCut();
      device.powerOn();
      await world.news();
    }
    return records;
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true });
  }
}
