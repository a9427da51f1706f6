/**
 * The compiler of `tardi test --watch`. It is a thread of that command, so it cannot outlive it. Tests reach it
 * through a socket that only this user can open (simulation/tools/firmware/test-builds.ts).
 */

import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { handledElsewhere } from "../../../protocols/dropped-errors.ts";
import { isTardigradeError, messageOf, TardigradeError } from "../../../protocols/error.ts";
import { codeFile } from "../../io/code-file.ts";
import {
  type BuildRequest,
  buildSurroundings,
  encodeResponse,
  isDraft,
  type TestBuild,
} from "../../simulation/tools/firmware/test-builds.ts";
import type { CompilerJob, CompilerResult, Input } from "./compiler-thread.ts";
import { JobThread } from "./job-thread.ts";
import { type Stamps, stampOf } from "./project-files.ts";

/** What is known about one form of one app. */
interface Known {
  readonly build: TestBuild;
  readonly inputs: Map<string, string>;
  /** A build that has failed has none. */
  result?: CompilerResult;
  isUsed: boolean;
}

/** macOS cuts a longer path of a socket short. */
const SOCKET_BYTES_MAX = 100;
const DECLINED =
  "A test builds its app without the warm compiler, because it runs in another folder or with another copy of Tardigrade.";

export class WarmCompiler {
  readonly socketPath: string;
  readonly #folder = process.platform === "win32" ? undefined : privateFolder();
  readonly #onWarning: (text: string) => void;
  readonly #server = createServer((socket) => this.#serve(socket));
  readonly #sockets = new Set<Socket>();
  readonly #thread = new JobThread<CompilerJob, Input, CompilerResult>(
    codeFile("compiler-thread", import.meta.url),
    ([path, stamp]) => this.#latest?.inputs.set(path, stamp),
  );
  readonly #known = new Map<string, Known>();
  #latest: Known | undefined;
  #queue: Promise<unknown> = Promise.resolve();
  #isWhole = false;
  #hasDeclined = false;

  constructor(onWarning: (text: string) => void) {
    this.#onWarning = onWarning;
    this.socketPath = this.#folder ? join(this.#folder, "compiler") : `\\\\.\\pipe\\tardi-${randomUUID()}`;
  }

  async open(): Promise<void> {
    await once(this.#server.listen(this.socketPath), "listening");
  }

  /** The files that the known apps were built from, as they were then. */
  get inputs(): Stamps {
    return new Map([...this.#known.values()].flatMap(({ inputs }) => [...inputs]));
  }

  get hasIncrementalBuild(): boolean {
    return [...this.#known.values()].some(({ result }) => result?.isIncremental);
  }

  /** With `isWhole`, the tests of this run get no incremental build. */
  beginRun({ isWhole }: { readonly isWhole: boolean }): void {
    this.#isWhole = isWhole;
    for (const known of this.#known.values()) known.isUsed = false;
  }

  /** Forgets the apps that no test has asked for, and those that a test has written and removed again. */
  endRun(): void {
    for (const [key, { isUsed, build, result }] of this.#known)
      if (!isUsed || (result !== undefined && !existsSync(build.path))) this.#known.delete(key);
  }

  /** Frees the compiler's memory. A new compiler warms up on the latest app, while nobody waits for it. */
  async replace(): Promise<void> {
    await this.#inTurn(() => this.#thread.replace());
    const build = this.#latest?.build;
    this.#latest = undefined;
    if (build !== undefined)
      this.#inTurn(() => this.#thread.run({ build, isEdited: true, isWhole: true })).catch(() => {
        // The next test that needs this app reports the error.
      });
  }

  async close(): Promise<void> {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
    if (this.#folder) await rm(this.#folder, { recursive: true, force: true });
    await this.#thread.close();
  }

  #serve(socket: Socket): void {
    this.#sockets.add(socket.once("close", () => this.#sockets.delete(socket)));
    createInterface({ input: socket })
      .on("error", () => socket.destroy())
      .once("line", async (line) => socket.end(await this.#inTurn(() => this.#respond(line)).catch(refusal)));
    socket.on("error", () => socket.destroy());
  }

  #inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const done = this.#queue.then(work);
    this.#queue = done.catch(handledElsewhere);
    return done;
  }

  async #respond(line: string): Promise<Uint8Array> {
    const { build, surroundings } = JSON.parse(line) as BuildRequest;
    if (surroundings !== buildSurroundings()) {
      if (!this.#hasDeclined) this.#onWarning(DECLINED);
      this.#hasDeclined = true;
      return encodeResponse({ isDeclined: true });
    }
    const key = JSON.stringify([resolve(build.path), build.board, isDraft(build), !!build.keepsFunctions]);
    const before = this.#known.get(key);
    if (before?.result !== undefined && this.#isCurrent(before)) {
      before.isUsed = true;
      return before.result.response;
    }
    const known: Known = { build, inputs: new Map(), isUsed: true };
    this.#known.set(key, known);
    this.#latest = known;
    known.result = await this.#thread.run({ build, isEdited: before !== undefined, isWhole: this.#isWhole });
    return known.result.response;
  }

  #isCurrent({ inputs, result }: Known): boolean {
    if (this.#isWhole && result?.isIncremental) return false;
    return [...inputs].every(([path, stamp]) => stampOf(path) === stamp);
  }
}

function privateFolder(): string {
  const parent =
    Buffer.byteLength(join(tmpdir(), "tardi-XXXXXX/compiler")) > SOCKET_BYTES_MAX ? "/tmp" : tmpdir();
  return mkdtempSync(join(parent, "tardi-"));
}

function refusal(error: unknown): Uint8Array {
  const { code, message, context } = isTardigradeError(error)
    ? error
    : new TardigradeError(
        "INTERNAL",
        `The compiler has failed: ${(error as Error)?.stack ?? messageOf(error)}`,
      );
  return encodeResponse({ error: { code, message, context } });
}
