/** Threads for actors. One starts with its first actor, and ends a while after its last. */

import { TardigradeError } from "../../../protocols/error.ts";
import { whole } from "../../concurrency/space.ts";
import { argument } from "../../concurrency/waiting.ts";
import { checkOptions } from "../../core/policy/options.ts";
import { codeFile } from "../../io/code-file.ts";
import { startAlarm } from "../../io/portable.ts";
import { coreCount, moduleUrl, startThread, type Thread } from "../../io/threads.ts";
import { type Frame, Link } from "./link.ts";
import type { Host, Ref, StartRequest } from "./types.ts";

const THREADS_MAX = 64;
/** Long enough for a restart to find its thread again. */
const IDLE_MS = 1000;

export interface ActorThreads extends Host, AsyncDisposable {
  readonly threadCount: number;
  /** Terminates the threads, even if they hang. */
  close(): Promise<void>;
}

interface Member {
  readonly thread: Thread;
  readonly link: Link;
  actorCount: number;
  disarmIdle?: () => void;
}

/**
 * Creates worker threads for the actors that `module` exports. `threads` can be up to 64, and defaults to the
 * number of cores.
 */
export function actorThreads(
  module: URL | string,
  options: { readonly threads?: number } = {},
): ActorThreads {
  if (typeof module !== "string" && !(module instanceof URL))
    throw argument('Name the module with the actors: actorThreads(new URL("./actors.js", import.meta.url)).');
  checkOptions("actors", options, { threads: "number" });
  const { threads = Math.min(coreCount(), THREADS_MAX) } = options;
  return new Threads(moduleUrl(module), whole("threads", threads, { min: 1, max: THREADS_MAX }));
}

class Threads implements ActorThreads {
  readonly #module: string;
  readonly #max: number;
  readonly #members = new Set<Member>();
  #isClosed = false;

  constructor(module: string, max: number) {
    this.#module = module;
    this.#max = max;
  }

  get threadCount(): number {
    return this.#members.size;
  }

  async start(request: StartRequest): Promise<Ref> {
    if (this.#isClosed)
      throw new TardigradeError("SHARED_CLOSED", "These threads are closed; stop their actors first.");
    const [least] = [...this.#members].sort((a, b) => a.actorCount - b.actorCount);
    const member =
      least && (least.actorCount === 0 || this.#members.size === this.#max) ? least : this.#add();
    this.#count(member, 1);
    const started = member.link.start(request);
    const leave = () => this.#count(member, -1);
    started.then((ref) => ref.stopped).then(leave, leave);
    return started;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#members].map((member) => this.#end(member)));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #add(): Member {
    const link = new Link({ post: (frame) => thread.post(frame), offered: {} });
    const thread: Thread = startThread<Frame>(codeFile("actor-thread", import.meta.url), {
      data: this.#module,
      onMessage: (frame) => link.receive(frame),
      onExit: (cause) => {
        this.#members.delete(member);
        void link.break(cause);
      },
    });
    const member: Member = { thread, link, actorCount: 0 };
    this.#members.add(member);
    return member;
  }

  #count(member: Member, change: number): void {
    member.actorCount += change;
    member.thread.keepAlive(member.actorCount > 0);
    member.disarmIdle?.();
    if (member.actorCount === 0) member.disarmIdle = startAlarm(IDLE_MS, () => void this.#end(member), true);
  }

  #end(member: Member): Promise<void> {
    this.#members.delete(member);
    return member.thread.end();
  }
}
