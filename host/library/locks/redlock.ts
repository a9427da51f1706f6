/**
 * A lock on a majority of independent Redis servers (Redlock), one being a majority of one; and with a
 * fencing token, which Redlock as published lacks.
 *
 * Each server counts the claims that it grants. The token is the highest count of the majority, and is
 * written to a majority before it is used: the next holder's majority shares a server with that one, and
 * counts on from it. Mostly all count alike, and that second round is saved.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import type { Lock, LockOptions } from "../../cluster/coordination/coordination.ts";
import { growingDelayMs } from "../../core/policy/growing-delay.ts";
import { Leases, type LockSeams } from "./leased.ts";
import type { LockSource } from "./locks.ts";

const TTL_MS = 10_000;
const RETRY_MS = { first: 5, most: 200 };

/** Each is atomic, and answers 0 where the lock is not, or cannot become, the owner's. */
export interface RedisServer {
  /** Gives the count, one up. */
  claim(name: string, owner: string, ttlMs: number): Promise<number>;
  /** Sets the count, unless it is higher. */
  raise(name: string, owner: string, token: number): Promise<number>;
  renew(name: string, owner: string, ttlMs: number): Promise<number>;
  release(name: string, owner: string): Promise<number>;
}

interface Votes {
  readonly yes: number[];
  no: number;
  error?: unknown;
}

export class Redlock implements LockSource {
  readonly #servers: readonly RedisServer[];
  readonly #seams: LockSeams;
  readonly #leases: Leases;
  readonly #quorum: number;

  constructor(seams: LockSeams, servers: readonly RedisServer[]) {
    this.#servers = servers;
    this.#seams = seams;
    this.#leases = new Leases(seams);
    this.#quorum = Math.floor(servers.length / 2) + 1;
  }

  async lock(name: string, { ttlMs = TTL_MS, signal: given, onBusy }: LockOptions = {}): Promise<Lock> {
    const { clock, random } = this.#seams;
    const signal = this.#leases.signal(given);
    let answeredMs = clock.monotonicMs();
    for (let attempt = 0; ; attempt += 1) {
      signal.throwIfAborted();
      const beganMs = clock.monotonicMs();
      try {
        const lock = await this.#attempt(name, ttlMs);
        if (!signal.aborted) return lock;
        await lock.close();
      } catch (error) {
        const code = error instanceof TardigradeError ? error.code : undefined;
        if (code === "KV_REFUSED") {
          answeredMs = clock.monotonicMs();
          onBusy?.();
        } else if (code !== "TIMED_OUT" || clock.monotonicMs() - answeredMs >= ttlMs) throw error;
      }
      // At random, and longer than an attempt: else those who split the servers between them do so again.
      const tookMs = clock.monotonicMs() - beganMs;
      const waitMs = growingDelayMs(RETRY_MS, attempt) + Math.min(4 * tookMs, ttlMs);
      await this.#leases.wait(waitMs * random.unit(), signal);
    }
  }

  close(): Promise<void> {
    return this.#leases.close();
  }

  #attempt(name: string, ttlMs: number): Promise<Lock> {
    // A new one for each attempt: a late release of the last must not end this one.
    const owner = this.#leases.newOwner();
    const ask = (request: (server: RedisServer) => Promise<number>): Promise<Votes> =>
      this.#ask(request, ttlMs / 4);
    const giveBack = async (): Promise<void> => void (await ask((server) => server.release(name, owner)));
    const take = async (): Promise<number> => {
      let votes = await ask((server) => server.claim(name, owner, ttlMs));
      const token = Math.max(...votes.yes);
      if (this.#isWon(votes) && votes.yes.some((count) => count !== token))
        votes = await ask((server) => server.raise(name, owner, token));
      if (this.#isWon(votes)) return token;
      void giveBack();
      throw votes.no > 0
        ? new TardigradeError("KV_REFUSED", "Another process holds the lock.")
        : this.#unreachable(votes);
    };
    const renew = async (): Promise<boolean> => {
      const votes = await ask((server) => server.renew(name, owner, ttlMs));
      if (this.#isWon(votes)) return true;
      if (this.#servers.length - votes.no < this.#quorum) return false;
      throw this.#unreachable(votes);
    };
    return this.#leases.hold({ take, renew, giveBack }, ttlMs);
  }

  #isWon({ yes }: Votes): boolean {
    return yes.length >= this.#quorum;
  }

  /** Until a majority said yes, or cannot any more: a server that hangs holds nobody up. */
  #ask(request: (server: RedisServer) => Promise<number>, limitMs: number): Promise<Votes> {
    return new Promise((resolve) => {
      const votes: Votes = { yes: [], no: 0 };
      let open = this.#servers.length;
      const end = (): void => {
        stop();
        resolve({ ...votes, yes: [...votes.yes] });
      };
      const stop = this.#seams.clock.alarm(limitMs, end);
      const count = (answer: number | undefined): void => {
        open -= 1;
        if (answer === 0) votes.no += 1;
        else if (answer !== undefined) votes.yes.push(answer);
        if (this.#isWon(votes) || votes.yes.length + open < this.#quorum) end();
      };
      for (const server of this.#servers)
        request(server).then(count, (error: unknown) => {
          votes.error = error;
          count(undefined);
        });
    });
  }

  #unreachable({ yes, error }: Votes): TardigradeError {
    const why = error instanceof Error ? ` (${error.message})` : "";
    const message = `${yes.length} of ${this.#servers.length} Redis servers answered, and a lock needs ${this.#quorum}${why}.`;
    return new TardigradeError("TIMED_OUT", message, { cause: error, context: { component: "locks" } });
  }
}
