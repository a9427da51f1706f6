/** Gossiping members in simulated time, on the network of the simulated clusters. Host 3 has address "h3". */

import { type GossipModule, openGossipModule } from "../../../host/core/gossip.ts";
import { readGossipBytes } from "../../../host/core/gossip-bytes.ts";
import type { Datagrams } from "../../../host/io/seams.ts";
import { Gossip, type MemberOptions } from "../../../host/library/gossip/gossip.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { PeerNetwork } from "../../../host/simulation/machine/peer-network.ts";
import { type SeededRandom, seededRandom } from "../../../host/simulation/machine/random.ts";
import { SkewedClock } from "../../../host/simulation/machine/skewed-clock.ts";

export interface Running {
  readonly name: string;
  readonly host: number;
  readonly gossip: Gossip;
  readonly clock: SkewedClock;
}

let built: WebAssembly.Module | undefined;
export function builtModule(): WebAssembly.Module {
  built ??= new WebAssembly.Module(readGossipBytes());
  return built;
}

export class Group {
  readonly clock = new SimulatedClock({ isPure: true });
  readonly random: SeededRandom;
  readonly network: PeerNetwork;
  readonly running = new Map<number, Running>();
  readonly wasm: GossipModule;
  readonly #listeners = new Map<number, (packet: Uint8Array) => void>();
  onSend: (from: number, to: number, packet: Uint8Array) => void = () => undefined;

  constructor(seed: number, compiled = builtModule()) {
    this.random = seededRandom(seed);
    this.network = new PeerNetwork({ clock: this.clock, random: this.random });
    this.wasm = openGossipModule(compiled);
  }

  start(host: number, options: MemberOptions, rate = 1): Running {
    const clock = new SkewedClock(this.clock, rate);
    const { wasm, random } = this;
    const gossip = new Gossip({ wasm, clock, random, datagrams: this.datagrams(host, clock) }, options);
    const running = { name: options.name, host, gossip, clock };
    this.running.set(host, running);
    return running;
  }

  datagrams(host: number, clock = new SkewedClock(this.clock)): Datagrams {
    return {
      address: `h${host}`,
      send: (address, packet) => {
        const to = Number(address.slice(1));
        this.onSend(host, to, packet);
        this.network.carry(host, to, () => this.#listeners.get(to)?.(packet));
      },
      onPacket: (listener) => {
        this.#listeners.set(host, (packet) => clock.run(() => listener(packet)));
        return () => this.#listeners.delete(host);
      },
      close: async () => undefined,
    };
  }

  /** A member keeps nothing on a disk, so this is a power cut too. */
  crash(host: number): void {
    this.running.get(host)?.clock.end();
    this.running.delete(host);
  }

  leave(host: number): void {
    void this.running.get(host)?.gossip.close();
    this.crash(host);
  }

  /** Cuts all ways between these hosts and the others that run. */
  split(side: readonly number[]): void {
    for (const one of side)
      for (const other of this.running.keys()) {
        if (side.includes(other)) continue;
        this.network.cut(one, other);
        this.network.cut(other, one);
      }
  }
}
