/**
 * Asks the site's other nodes in the way that users do: by `bridge/request/<verb>` on the broker that all
 * share. The node that owns the device answers. The embedded brokers show neither message to their clients.
 */

import { TardigradeError } from "../../../protocols/error.ts";
import { errorFromJSON } from "../../../protocols/error-from-json.ts";
import { bridgeTopic } from "../../../protocols/topic.ts";
import { NODES_ONLY } from "../../access/principal.ts";
import type { Broker, Clock, Dispose, Random } from "../../io/seams.ts";
import { parseObject } from "../../model/outside-values.ts";

/** Questions that wait for their answers, of all groups; a gateway takes 64 requests at a time. */
export const ASKED_MAX = 32;
/** For the way there and back, beyond what the device may take. */
export const WAY_MS = 3_000;

const REPEAT_MS = 500;

export interface NeighboursOptions {
  readonly site: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly broker: Broker;
}

export interface Question {
  readonly verb: string;
  readonly device: string;
  /** That serves it. */
  readonly gateway: string;
  readonly request: Readonly<Record<string, unknown>>;
  readonly timeoutMs: number;
  /**
   * Asking twice does no harm, so it is asked again in case the gateway has died and another serves by now.
   */
  readonly isRepeatable?: boolean;
}

interface Response {
  readonly data: unknown;
}

interface Pending {
  resolve(response: Response | undefined): void;
  reject(error: TardigradeError): void;
  readonly stopTimeout: Dispose;
  readonly repeat: (() => void) | undefined;
}

export class Neighbours {
  readonly #options: NeighboursOptions;
  readonly #pending = new Map<string, Pending>();
  /** By verb, from the first question on. */
  readonly #subscribed = new Map<string, Promise<Dispose>>();
  #asked = 0;
  /** For their turn: at most what the groups ask at once. */
  readonly #waiting: (() => void)[] = [];
  #isClosed = false;

  constructor(options: NeighboursOptions) {
    this.#options = options;
  }

  /** Rejects with the other gateway's error, with DEVICE_ELSEWHERE when it does not answer. */
  async ask(question: Question): Promise<unknown> {
    if (this.#asked >= ASKED_MAX) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    else this.#asked += 1;
    try {
      return await this.askAtOnce(question);
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#asked -= 1;
      else next();
    }
  }

  /** Works like ask(), but does not wait for a turn. It is for a question whose answer may take days. */
  async askAtOnce(question: Question): Promise<unknown> {
    const response = await this.exchange(question);
    if (response !== undefined) return response.data;
    const { device, gateway } = question;
    const message = `Gateway "${gateway}", which owns ${device}, did not answer; send the request to that gateway.`;
    throw new TardigradeError("DEVICE_ELSEWHERE", message, {
      context: { component: "groups", device, gateway },
    });
  }

  /**
   * Asks at once, so the caller must limit how many questions are open. Resolves with undefined if nobody
   * answers in time, and rejects with the other gateway's error.
   */
  async exchange(question: Omit<Question, "gateway">): Promise<Response | undefined> {
    await this.#listen(question.verb);
    if (this.#isClosed) throw closing();
    return this.#answerTo(question);
  }

  #answerTo({
    verb,
    device,
    request,
    timeoutMs,
    isRepeatable,
  }: Omit<Question, "gateway">): Promise<Response | undefined> {
    const { site, clock, random, broker } = this.#options;
    const transaction = newId(random);
    return new Promise((resolve, reject) => {
      const stopTimeout = clock.alarm(timeoutMs + WAY_MS, () => {
        this.#pending.delete(transaction);
        resolve(undefined);
      });
      const asked = JSON.stringify({ ...request, device, transaction });
      const send = (): void =>
        broker.publish(bridgeTopic(site, `request/${verb}`), asked, { qos: 1, to: NODES_ONLY });
      this.#pending.set(transaction, {
        resolve,
        reject,
        stopTimeout,
        repeat: isRepeatable ? send : undefined,
      });
      const repeatLater = (): void => {
        if (!isRepeatable || !this.#pending.has(transaction)) return;
        clock.alarm(
          REPEAT_MS,
          () => {
            this.#pending.get(transaction)?.repeat?.();
            repeatLater();
          },
          { background: true },
        );
      };
      send();
      repeatLater();
    });
  }

  /** Asks the repeatable questions again at once, because devices have changed hands. */
  repeat(): void {
    for (const { repeat } of [...this.#pending.values()]) repeat?.();
  }

  /** Nobody is answered any more. */
  close(): void {
    this.#isClosed = true;
    for (const { stopTimeout, reject } of this.#pending.values()) {
      stopTimeout();
      reject(closing());
    }
    this.#pending.clear();
    for (const subscribed of this.#subscribed.values()) subscribed.then((stop) => stop());
  }

  #listen(verb: string): Promise<Dispose> {
    const { site, broker } = this.#options;
    const known = this.#subscribed.get(verb);
    if (known !== undefined) return known;
    const subscribed = broker.subscribe(bridgeTopic(site, `response/${verb}`), ({ payload }) =>
      this.#answered(payload),
    );
    this.#subscribed.set(verb, subscribed);
    return subscribed;
  }

  #answered(payload: Uint8Array): void {
    const answer = parsed(payload);
    if (typeof answer.transaction !== "string") return;
    const pending = this.#pending.get(answer.transaction);
    if (pending === undefined || answer.status === "progress") return;
    this.#pending.delete(answer.transaction);
    pending.stopTimeout();
    if (answer.status === "ok") pending.resolve({ data: answer.data });
    else pending.reject(errorFromJSON(answer.error));
  }
}

function closing(): TardigradeError {
  return new TardigradeError("COMMAND_TIMEOUT", "The gateway is shutting down; the outcome is unknown.");
}

/** That nobody else gives a request. */
export function newId(random: Random): string {
  return [random.u32(), random.u32(), random.u32()].map((part) => part.toString(36)).join("-");
}

function parsed(payload: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    return parseObject(payload, "An answer");
  } catch {
    return {};
  }
}
