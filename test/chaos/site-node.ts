/** One node of the site: a gateway process with a network namespace and a small disk of its own. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import {
  appendFileSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statfsSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseDocument } from "yaml";
import { lanAddress, plugIn, within } from "../support/namespaces.ts";
import { ended } from "../support/processes.ts";

const DISK_MB = 192;
/** A supervisor such as systemd starts a gateway again that has ended by itself. */
const RESTART_MS = 2000;

export class SiteNode {
  readonly name: string;
  readonly address: string;
  readonly host: ChildProcess;
  readonly folder: string;
  /** The command line program that the next start runs. */
  cli: string;
  /** Without it, the node stays down when its process ends. */
  isSupervised = false;
  /** How often the process ended by itself and was started again. */
  crashes = 0;
  readonly #logFile: string;
  readonly #exportFile: string;
  #gateway: ChildProcess | undefined;

  private constructor(id: number, host: ChildProcess, root: string, cli: string) {
    this.name = `node-${id}`;
    this.address = lanAddress(10 + id);
    this.host = host;
    this.cli = cli;
    this.folder = join(root, this.name);
    this.#logFile = join(root, `${this.name}.log`);
    this.#exportFile = join(root, `${this.name}.csv`);
    mkdirSync(this.folder);
    execFileSync("mount", ["-t", "tmpfs", "-o", `size=${DISK_MB}m,mode=700`, "tmpfs", this.folder]);
  }

  static async plugIn(id: number, root: string, cli: string): Promise<SiteNode> {
    return new SiteNode(id, await plugIn(10 + id), root, cli);
  }

  get data(): string {
    return join(this.folder, "data");
  }
  get log(): string {
    return readFileSync(this.#logFile, "utf8");
  }

  configure(yaml: string): void {
    appendFileSync(join(this.folder, "tardigrade.yaml"), yaml);
  }

  /** The devices have no TLS. Version 0.7.0 neither needs nor takes this line. */
  allowUnencrypted(): void {
    const path = join(this.folder, "tardigrade.yaml");
    const document = parseDocument(readFileSync(path, "utf8"));
    document.setIn(["mqtt", "tls"], false);
    writeFileSync(path, document.toString());
  }

  /** Resolves when the gateway serves. */
  async start(): Promise<void> {
    const command = [process.execPath, this.cli, "gateway", "run", "--announce"];
    const gateway = spawn("nsenter", ["--target", String(this.host.pid), "--net", ...command], {
      cwd: this.folder,
      stdio: ["pipe", "pipe", openSync(this.#logFile, "a")],
    });
    this.#gateway = gateway;
    this.isSupervised = true;
    const restarted = ended(gateway).then(async () => {
      await sleep(RESTART_MS);
      if (!this.isSupervised || this.#gateway !== gateway) return;
      this.crashes += 1;
      await this.start();
    });
    await Promise.race([once(gateway.stdout as NodeJS.ReadableStream, "data"), restarted]);
  }

  async stop(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    this.isSupervised = false;
    this.signal(signal);
    await ended(this.#gateway as ChildProcess);
  }

  signal(signal: NodeJS.Signals): void {
    this.#gateway?.kill(signal);
  }

  /**
   * Waits until the gateway has had a CPU to itself for this long. Time in which it waited for a CPU does not
   * count, so a busy machine does not starve it more than a quiet one.
   */
  async letRun(forMs: number): Promise<void> {
    const gateway = this.#gateway as ChildProcess;
    const hasEnded = (): boolean => gateway.exitCode !== null || gateway.signalCode !== null;
    // The second field is the time on a run queue, in nanoseconds.
    const waitedMs = (): number =>
      Number(readFileSync(`/proc/${gateway.pid}/schedstat`, "utf8").split(" ")[1]) / 1e6;
    const nowMs = (): number => (hasEnded() ? Number.POSITIVE_INFINITY : performance.now() - waitedMs());
    const endMs = nowMs() + forMs;
    while (nowMs() < endMs) await sleep(5);
  }

  tardi(...args: readonly string[]): Promise<string> {
    return within(this.host, [process.execPath, this.cli, ...args], { cwd: this.folder });
  }

  /** Returns the rows of `tardi export`, without the heading. */
  async export(): Promise<readonly string[]> {
    rmSync(this.#exportFile, { force: true });
    await this.tardi("export", this.#exportFile, "--resolution", "raw", "--threads", "1");
    return readFileSync(this.#exportFile, "utf8").trim().split(/\r?\n/).slice(1);
  }

  /** Makes the kernel refuse the running process any more memory. Resolves when the process has ended. */
  limitMemory(): Promise<void> {
    const gateway = this.#gateway as ChildProcess;
    this.isSupervised = false;
    execFileSync("prlimit", ["--pid", String(gateway.pid), "--core=0", "--data=1048576"]);
    return ended(gateway);
  }

  /** Takes all the space that is free now. */
  fillDisk(): void {
    const { bavail, bsize } = statfsSync(this.folder);
    try {
      writeFileSync(join(this.folder, "filler"), Buffer.alloc(bavail * bsize), { flag: "a" });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
    }
  }

  freeDisk(): void {
    rmSync(join(this.folder, "filler"));
  }

  /** Leaves the node as a new machine would be. */
  wipe(): void {
    for (const entry of readdirSync(this.folder)) rmSync(join(this.folder, entry), { recursive: true });
  }
}
