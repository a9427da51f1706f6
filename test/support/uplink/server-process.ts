/** A server on 127.0.0.1 that a test kills and starts again. */
import { type ChildProcess, spawn } from "node:child_process";
import { connect } from "node:net";
import { ended } from "../processes.ts";
import { until } from "../until.ts";

export class ServerProcess {
  readonly port: number;
  readonly #command: readonly string[];
  #child: ChildProcess | undefined;

  constructor(command: readonly string[], port: number) {
    this.#command = command;
    this.port = port;
  }

  /** Resolves when the server listens. */
  async start(): Promise<this> {
    const [program = "", ...args] = this.#command;
    const child = spawn(program, args, { stdio: ["pipe", "ignore", "pipe"] });
    let output = "";
    child.stderr.on("data", (text) => {
      output = `${output}${text}`.slice(-2000);
    });
    this.#child = child;
    const listens = (): Promise<boolean> =>
      new Promise((resolve, reject) => {
        if (child.exitCode !== null) return reject(new Error(`${program} has ended: ${output}`));
        const socket = connect(this.port, "127.0.0.1", () => resolve(socket.destroy().destroyed));
        socket.on("error", () => resolve(false));
      });
    await until(`${program} listens`, listens, { limitMs: 120_000 });
    return this;
  }

  async kill(signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    this.#child?.kill(signal);
    if (this.#child !== undefined) await ended(this.#child);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill();
  }
}
