/** Three nodes with their own brokers on one switch; for programs that run in a network namespace. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { systemClock } from "../../../host/io/clock.ts";
import { untilAllVote } from "../../../host/simulation/workloads/demo/joined-nodes.ts";
import { becomeSwitch, plugIn, within } from "../namespaces.ts";
import { ended, MAIN } from "../processes.ts";
import { until } from "../until.ts";

export const folder = mkdtempSync(join(tmpdir(), "tardi-lan-"));
const children: ChildProcess[] = [];
process.once("SIGTERM", () => process.exit(1));
process.once("exit", () => {
  for (const child of children) child.kill("SIGKILL");
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
});

/** Ends with this process. */
export function background([program = "", ...args]: readonly string[], cwd: string = folder): ChildProcess {
  const child = spawn(program, args, {
    cwd,
    stdio: ["pipe", "pipe", process.env.SHOW === "1" ? "inherit" : "ignore"],
  });
  children.push(child);
  return child;
}

/** Says how long it took. A look may cost a process, so there are few. */
export async function step(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
  const beganMs = performance.now();
  const later = (): Promise<boolean> => new Promise((resolve) => setTimeout(resolve, 250, false));
  await until(what, async () => (await Promise.resolve(condition()).catch(() => false)) || later(), {
    limitMs: 180_000,
  });
  process.stdout.write(`${what}: ${Math.round(performance.now() - beganMs)} ms\n`);
}

export class LanNode {
  readonly name: string;
  readonly id: number;
  readonly host: ChildProcess;
  readonly folder: string;
  #gateway: ChildProcess | undefined;

  constructor(name: string, id: number, host: ChildProcess) {
    this.name = name;
    this.id = id;
    this.host = host;
    this.folder = join(folder, name);
    mkdirSync(this.folder);
  }

  configure(lines: readonly string[]): void {
    writeFileSync(join(this.folder, "tardigrade.yaml"), `${lines.join("\n")}\n`, { flag: "a" });
  }

  async start(): Promise<void> {
    const inside = ["nsenter", "--target", String(this.host.pid), "--net"];
    this.#gateway = background(
      [...inside, process.execPath, MAIN, "gateway", "run", "--announce"],
      this.folder,
    );
    await Promise.race([once(this.#gateway.stdout as NodeJS.ReadableStream, "data"), ended(this.#gateway)]);
    if (this.#gateway.exitCode !== null) throw new Error(`${this.name} did not start; SHOW=1 says why`);
  }

  async kill(): Promise<void> {
    this.#gateway?.kill("SIGKILL");
    await ended(this.#gateway as ChildProcess);
  }

  tardi(...args: readonly string[]): Promise<string> {
    return within(this.host, [process.execPath, MAIN, ...args], { cwd: this.folder });
  }

  async get<T>(path: string): Promise<T> {
    return JSON.parse(
      await within(this.host, ["curl", "-sf", "--noproxy", "*", `http://127.0.0.1:8080${path}`]),
    ) as T;
  }
}

export type LanNodes = readonly [LanNode, LanNode, LanNode];

export async function plugBoxes(): Promise<LanNodes> {
  becomeSwitch();
  const node = async (name: string, id: number): Promise<LanNode> => new LanNode(name, id, await plugIn(id));
  return [await node("attic", 11), await node("barn", 12), await node("cellar", 13)];
}

/** The first is configured; the others get their files from it. `own` is added to each file. */
export async function joinNodees([first, ...others]: LanNodes, own: readonly string[] = []): Promise<void> {
  first.configure(own);
  await first.start();
  for (const node of others) {
    const { invitation } = JSON.parse(await first.tardi("cluster", "invite", "--json", "--name", first.name));
    await node.tardi("cluster", "join", invitation, "--name", node.name, "--no-run");
    node.configure(own);
    await node.start();
  }
  await untilAllVote(join(first.folder, "data"), systemClock());
}
