/**
 * Requests and answers between members, as JSON over the transport of the cluster. A request is sent again
 * until it is answered or its time is over, so a handler must bear being called twice.
 */
import { argument } from "../../core/policy/policy.ts";
import type { Dispose } from "../../io/seams.ts";
import { isQuorumMissed, type Parts, quorumMissed } from "./replicated.ts";

const TRIES = 8;
const utf8 = new TextEncoder();
const text = new TextDecoder();

/** Without `kind` it is an answer. */
interface Message {
  readonly id: string;
  readonly kind?: string;
  readonly body: unknown;
}

/** Names a kind of request, with the types of it and its answer. */
export interface Verb<Request, Answer> {
  readonly kind: string;
  readonly types?: (request: Request) => Answer;
}

export class Calls {
  readonly #parts: Parts;
  readonly #handlers = new Map<string, (body: never, from: number) => unknown>();
  readonly #waiting = new Map<string, (answer: unknown) => void>();
  readonly #alarms = new Set<Dispose>();
  /** An answer for an earlier life must not fit. */
  readonly #life: string;
  #count = 0;
  #isClosed = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#life = `${parts.random.u32().toString(36)}${parts.random.u32().toString(36)}`;
    parts.transport.onMessage((from, bytes) => {
      if (parts.members.includes(from) && !this.#isClosed)
        this.background(this.#take(from, text.decode(bytes)));
    });
  }

  /** Another each time, and in each life. */
  unique(): string {
    return `${this.#life}.${this.#count++}`;
  }

  serve<Request, Answer>(
    { kind }: Verb<Request, Answer>,
    handler: (request: Request, from: number) => Answer | Promise<Answer>,
  ): void {
    this.#handlers.set(kind, handler);
  }

  /** Undefined where no answer came in time. This member itself is asked without the network. */
  async ask<Request, Answer>(
    to: number,
    { kind }: Verb<Request, Answer>,
    body: Request,
    timeoutMs = this.#parts.timeoutMs,
  ): Promise<Answer | undefined> {
    const { clock, transport } = this.#parts;
    if (this.#isClosed) return undefined;
    if (to === this.#parts.id) return (await this.#handlers.get(kind)?.(body as never, to)) as Answer;
    const id = this.unique();
    const bytes = utf8.encode(JSON.stringify({ id, kind, body } satisfies Message));
    return new Promise((resolve) => {
      let stop: Dispose = () => undefined;
      const end = (answer: unknown): void => {
        stop();
        this.#waiting.delete(id);
        resolve(answer as Answer | undefined);
      };
      const send = (left: number): void => {
        if (left === 0) return end(undefined);
        stop = clock.alarm(timeoutMs / TRIES, () => send(left - 1));
        transport.send(to, bytes);
      };
      this.#waiting.set(id, end);
      send(TRIES);
    });
  }

  /** Runs `round` again and again, with a pause of `repairMs` between. */
  repeat(round: () => Promise<unknown>): void {
    if (this.#isClosed) return;
    const stop = this.#parts.clock.alarm(this.#parts.repairMs, () => {
      this.#alarms.delete(stop);
      this.background(round().finally(() => this.repeat(round)));
    });
    this.#alarms.add(stop);
  }

  /** That others are away is no error of work that nobody waits for. */
  background(work: Promise<unknown>): void {
    work.catch((error: unknown) => {
      if (!this.#isClosed && !isQuorumMissed(error)) this.#parts.onError(error);
    });
  }

  checkOpen(): void {
    if (this.#isClosed) throw argument("replication", "This member is closed; open it again.");
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const stop of this.#alarms) stop();
    for (const end of [...this.#waiting.values()]) end(undefined);
    await this.#parts.transport.close();
  }

  async #take(from: number, json: string): Promise<void> {
    const { id, kind, body } = JSON.parse(json) as Message;
    if (kind === undefined) return this.#waiting.get(id)?.(body);
    const answer = await this.#handlers.get(kind)?.(body as never, from);
    if (!this.#isClosed) this.#parts.transport.send(from, utf8.encode(JSON.stringify({ id, body: answer })));
  }
}

/**
 * The first `needed` answers, as soon as they are there; the other requests go on. Rejects with
 * QUORUM_MISSED, or with what failed here.
 */
export function gather<Answer>(
  asked: readonly Promise<Answer | undefined>[],
  needed: number,
  lacking: (answers: number) => string,
): Promise<Answer[]> {
  return new Promise((resolve, reject) => {
    const answers: Answer[] = [];
    if (needed === 0) resolve([]);
    const taken = asked.map(async (request) => {
      const answer = await request;
      if (answer !== undefined && answers.push(answer) === needed) resolve([...answers]);
    });
    Promise.all(taken).then(() => {
      if (answers.length < needed) reject(quorumMissed(lacking(answers.length)));
    }, reject);
  });
}
