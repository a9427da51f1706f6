/** The folder of a company that builds lift stations. It has the packed package, and runs only that one's command. */
import { spawn } from "node:child_process";
import { cpSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { packedTarball } from "../environments/tarball.ts";
import { installTarball, linkPackages } from "../installed-package.ts";
import { ended, type Ran, ROOT } from "../processes.ts";

const FIXTURE = join(ROOT, "test/fixtures/lift-stations");
const TOOLS = ["vitest", "vite", "typescript", "@types/node", "openapi-typescript", "openapi-fetch"];
export const TARDI = "node_modules/tardigrade/dist/cli.js";
export const AUTHORITY = "data/authority.pem";

export interface Started {
  /** It grows while the program runs. */
  readonly output: { stdout: string; stderr: string };
  readonly result: Promise<Ran>;
  kill(signal?: NodeJS.Signals): Promise<void>;
}

export class Project {
  readonly folder: string;
  readonly #started = new Set<Started>();

  constructor(folder: string) {
    this.folder = folder;
  }

  async install(): Promise<void> {
    cpSync(await packedTarball(), this.path("package.tgz"));
    await installTarball("package.tgz", this.folder);
    linkPackages(TOOLS, this.folder);
    this.checkOut("1.0");
  }

  /** Writes the source files that this version has changed. */
  checkOut(version: "1.0" | "1.1"): void {
    cpSync(join(FIXTURE, version), this.folder, { recursive: true });
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  read(name: string): string {
    return readFileSync(this.path(name), "utf8");
  }

  /** Imports an entry point as the project's own code would. This process would resolve it to the sources. */
  async import<Module>(name: string): Promise<Module> {
    const url = await this.run(`--input-type=module -e console.log(import.meta.resolve("${name}"))`);
    return import(url.trim());
  }

  start(program: string, args: readonly string[], input = ""): Started {
    const inherited = Object.entries(process.env).filter(([name]) => !/^(VITEST|TARDIGRADE_TIER)/.test(name));
    const env = {
      ...Object.fromEntries(inherited),
      NO_COLOR: "1",
      // The made-up base must stay out of the checkout's cache.
      TARDIGRADE_CACHE: this.path(".cache"),
      NODE_EXTRA_CA_CERTS: existsSync(this.path(AUTHORITY)) ? this.path(AUTHORITY) : undefined,
    };
    const child = spawn(program, args, { cwd: this.folder, env });
    const output = { stdout: "", stderr: "" };
    for (const name of ["stdout", "stderr"] as const)
      child[name].setEncoding("utf8").on("data", (text: string) => {
        output[name] += text;
      });
    child.stdin.on("error", () => {}).end(input);
    const result = new Promise<Ran>((resolve, reject) =>
      child.once("error", reject).once("close", (code) => resolve({ code, ...output })),
    );
    const kill = (signal?: NodeJS.Signals): Promise<void> => {
      child.kill(signal);
      return ended(child);
    };
    const started = { output, result, kill };
    this.#started.add(started);
    return started;
  }

  /** Spaces separate the words of the line. */
  node(line: string, input?: string): Started {
    return this.start(process.execPath, line.split(" "), input);
  }

  /** Returns what the program has printed. Rejects unless it succeeds. */
  async run(line: string, input?: string): Promise<string> {
    const { code, stdout, stderr } = await this.node(line, input).result;
    if (code !== 0) throw new Error(`${line} has ended with ${code}:\n${stdout}${stderr}`);
    return stdout;
  }

  tardi(line: string, input?: string): Promise<string> {
    return this.run(`${TARDI} ${line}`, input);
  }

  async json<Result = Record<string, string>>(line: string, input?: string): Promise<Result> {
    return JSON.parse(await this.tardi(`${line} --json`, input));
  }

  async close(): Promise<void> {
    await Promise.all(Array.from(this.#started, (started) => started.kill("SIGKILL")));
  }
}
