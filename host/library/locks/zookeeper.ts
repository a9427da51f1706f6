/**
 * ZooKeeper's lock recipe: an ephemeral, numbered node each; the lowest holds, each other watches the one
 * before. Its number is the token, so the lock's own node stays. The session's time-out is the lease, and a
 * write renews it: a follower that is cut off still answers reads.
 *
 *   /tardigrade/locks/NAME/OWNER_0000000042
 */
import { TardigradeError } from "../../../protocols/error.ts";
import type { Lock, LockOptions } from "../../cluster/coordination/coordination.ts";
import { Leases, type LockSeams } from "./leased.ts";
import type { LockSource } from "./locks.ts";

type Done<T> = (error: unknown, result: T) => void;

/** What is used of a client of node-zookeeper-client. */
export interface ZooKeeperClient {
  connect(): void;
  close(): void;
  once(event: "expired", listener: () => void): unknown;
  getSessionTimeout(): number;
  mkdirp(path: string, done: Done<unknown>): void;
  create(path: string, mode: number, done: Done<string>): void;
  getChildren(path: string, done: Done<string[]>): void;
  getData(path: string, watcher: () => void, done: Done<unknown>): void;
  setData(path: string, data: never, done: Done<unknown>): void;
  remove(path: string, done: Done<void>): void;
}

const EPHEMERAL_SEQUENTIAL = 3;
const NO_NODE = -101;
const SESSION_EXPIRED = -112;
const AGAIN_MS = 250;
const NUMBER_CHARS = 10;

export class ZooKeeperLocks implements LockSource {
  readonly #seams: LockSeams;
  readonly #leases: Leases;
  readonly #create: () => ZooKeeperClient;
  readonly #nothing: Uint8Array;
  #client: ZooKeeperClient | undefined;

  /** `nothing`: no bytes, of the one class that the client takes. */
  constructor(seams: LockSeams, create: () => ZooKeeperClient, nothing: Uint8Array) {
    this.#nothing = nothing;
    this.#seams = seams;
    this.#leases = new Leases(seams);
    this.#create = create;
  }

  async lock(name: string, { signal: given, onBusy }: LockOptions = {}): Promise<Lock> {
    const signal = this.#leases.signal(given);
    signal.throwIfAborted();
    const client = this.#session();
    const folder = `/tardigrade/locks/${encodeURIComponent(name).replaceAll(".", "%2E")}`;
    const owner = `${this.#leases.newOwner()}_`;
    const beganMs = this.#seams.clock.monotonicMs();
    try {
      const path = await this.#enqueue(client, folder, owner);
      await this.#waitForTurn(client, { folder, path, signal }, onBusy);
      const renew = (): Promise<boolean> =>
        this.#ask(client, (done) => client.setData(path, this.#nothing as never, done)).then(
          () => true,
          (error: unknown) => (isGone(error) ? false : Promise.reject(error)),
        );
      // The session is known to have lived when the node was made. A tenth of its time is left out for that.
      const sessionMs = Math.min(client.getSessionTimeout(), 600_000);
      const take = async (): Promise<number> => {
        if (this.#seams.clock.monotonicMs() - beganMs > sessionMs / 10 && !(await renew())) throw ended();
        signal.throwIfAborted();
        return numberOf(path) + 1;
      };
      const giveBack = (): Promise<void> =>
        this.#ask<void>(client, (done) => client.remove(path, done)).catch(
          () => void this.#leave(client, folder, owner),
        );
      return await this.#leases.hold({ take, renew, giveBack }, Math.floor(sessionMs * 0.9));
    } catch (error) {
      void this.#leave(client, folder, owner);
      throw error instanceof TardigradeError || error === signal.reason ? error : ended(error);
    }
  }

  async close(): Promise<void> {
    await this.#leases.close();
    this.#end();
  }

  #end(): void {
    this.#client?.close();
    this.#client = undefined;
  }

  #session(): ZooKeeperClient {
    if (this.#client !== undefined) return this.#client;
    const client = this.#create();
    this.#client = client;
    client.once("expired", () => {
      if (client === this.#client) this.#client = undefined;
    });
    client.connect();
    return client;
  }

  #enqueue(client: ZooKeeperClient, folder: string, owner: string): Promise<string> {
    const create = (): Promise<string> =>
      this.#ask(client, (done) => client.create(`${folder}/${owner}`, EPHEMERAL_SEQUENTIAL, done));
    return create().catch(async (error: unknown) => {
      if (codeOf(error) !== NO_NODE) throw error;
      await this.#ask(client, (done) => client.mkdirp(folder, done));
      return create();
    });
  }

  async #waitForTurn(
    client: ZooKeeperClient,
    {
      folder,
      path,
      signal,
    }: { readonly folder: string; readonly path: string; readonly signal: AbortSignal },
    onBusy: (() => void) | undefined,
  ): Promise<void> {
    for (;;) {
      signal.throwIfAborted();
      const queue = await this.#ask<string[]>(client, (done) => client.getChildren(folder, done));
      const place = queue.sort((a, b) => numberOf(a) - numberOf(b)).indexOf(path.slice(folder.length + 1));
      if (place < 0) throw ended();
      if (place === 0) return;
      onBusy?.();
      await this.#leases.wait(client.getSessionTimeout(), signal, (wake) =>
        client.getData(`${folder}/${queue[place - 1]}`, wake, (error) => error && wake()),
      );
    }
  }

  /**
   * While its session lives, a node that is left behind blocks all; also one whose making was never answered.
   */
  async #leave(client: ZooKeeperClient, folder: string, owner: string): Promise<void> {
    while (client === this.#client)
      try {
        for (const node of await this.#ask<string[]>(client, (done) => client.getChildren(folder, done)))
          if (node.startsWith(owner))
            await this.#ask<void>(client, (done) => client.remove(`${folder}/${node}`, done));
        return;
      } catch (error) {
        if (isGone(error)) return;
        await this.#leases.wait(AGAIN_MS, this.#leases.signal(undefined));
      }
  }

  /**
   * The client waits for ever for a server that says nothing. Its session is over by then: take a new one.
   */
  #ask<T>(client: ZooKeeperClient, request: (done: Done<T>) => void): Promise<T> {
    return new Promise((resolve, reject) => {
      const stop = this.#seams.clock.alarm(client.getSessionTimeout(), () => {
        if (client === this.#client) this.#end();
        reject(ended());
      });
      request((error, result) => {
        stop();
        if (error) reject(error);
        else resolve(result);
      });
    });
  }
}

const numberOf = (node: string): number => Number(node.slice(-NUMBER_CHARS));
const codeOf = (error: unknown): unknown => Object(error).code;
const isGone = (error: unknown): boolean => codeOf(error) === NO_NODE || codeOf(error) === SESSION_EXPIRED;

function ended(cause?: unknown): TardigradeError {
  const message = `ZooKeeper ${cause === undefined ? "did not answer, or the session ended" : `says ${cause}`}; check that a majority of its servers is running.`;
  return new TardigradeError("TIMED_OUT", message, { cause, context: { component: "locks" } });
}
