/** Programs of the world's caller, run against the replicated store in virtual time. */

import type { KvClient } from "../../../cluster/client/kv-client.ts";
import type { Core } from "../../../core/core.ts";
import type { Signer } from "../../../core/pbft.ts";
import { createBackoff } from "../../../core/policy/backoff.ts";
import type { Random } from "../../../io/seams.ts";
import type { SimulatedClock } from "../../machine/clock.ts";
import type { PeerNetwork } from "../../machine/peer-network.ts";
import type { SeededRandom } from "../../machine/random.ts";
import { simulatedChannels } from "./channels.ts";
import type { SimulatedNode } from "./simulated-node.ts";
import { worldClient } from "./world-client.ts";

export interface WorldUserContext {
  /** The real client of the store. Its calls fail as they would in a real outage. */
  readonly kv: KvClient;
  /** This user's own random number generator, which is derived from the seed. */
  readonly random: Random;
  /** Returns the simulated milliseconds since the run began. */
  nowMs(): number;
  /** Waits in simulated time. Do not await real timers or files, because runs would then differ. */
  sleep(ms: number): Promise<void>;
  /**
   * Returns true while faults are being injected. After that the cluster is healed, and your function should
   * finish.
   */
  isRunning(): boolean;
}

/**
 * Your client code. It resolves when it has finished, and an exception or rejection counts as a violation.
 */
export type WorldUser = (context: WorldUserContext) => Promise<void>;

export interface UsersOptions {
  readonly core: Core;
  readonly clock: SimulatedClock;
  readonly random: SeededRandom;
  readonly network: PeerNetwork;
  readonly processes: ReadonlyMap<number, SimulatedNode>;
  readonly endpoints: readonly string[];
  /** With PBFT. */
  readonly signer?: Signer | undefined;
  readonly users: readonly WorldUser[];
  readonly onFailure: (what: string) => void;
}

/** Hosts of users, beside those of nodes and of built-in clients. */
const FIRST_HOST = 2000;

export class Users {
  readonly #options: UsersOptions;
  readonly #clients: KvClient[] = [];
  #left: number;
  #running = true;

  constructor(options: UsersOptions) {
    this.#options = options;
    this.#left = options.users.length;
  }

  get areDone(): boolean {
    return this.#left === 0;
  }

  start(): void {
    const { core, clock, network, processes, endpoints, users, onFailure } = this.#options;
    for (const [number, user] of users.entries()) {
      const random = this.#options.random.fork(`user ${number}`);
      const host = FIRST_HOST + number;
      const kv = worldClient(this.#options.signer, random, {
        ...{ endpoints, clock },
        open: simulatedChannels({ network, clock, random: random.fork("channels"), processes, host }),
        backoff: createBackoff({ core, random: random.fork("backoff") }, { baseMs: 10, capMs: 300 }),
      });
      this.#clients.push(kv);
      const context: WorldUserContext = {
        ...{ kv, random },
        nowMs: () => clock.monotonicMs(),
        sleep: (ms) => new Promise((resolve) => clock.alarm(ms, resolve)),
        isRunning: () => this.#running,
      };
      Promise.resolve(context)
        .then(user)
        .then(
          () => {
            this.#left -= 1;
          },
          (error: unknown) => {
            this.#left -= 1;
            onFailure(`user ${number}: ${error instanceof Error ? error.message : String(error)}`);
          },
        );
    }
  }

  /** Faults are over. */
  wind(): void {
    this.#running = false;
  }
  close(): void {
    for (const client of this.#clients) client.close();
  }
}
