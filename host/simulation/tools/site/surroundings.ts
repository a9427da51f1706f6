/** What the nodes and the devices of one simulated site have around them. */

import type { Config } from "../../../config/load.ts";
import type { Mail } from "../../../io/mail.ts";
import type { Dispose } from "../../../io/seams.ts";
import type { Receiver } from "../../../model/alerts/settings.ts";
import type { SimulatedBroker } from "../../machine/broker.ts";
import type { SeededRandom } from "../../machine/random.ts";
import type { BrokerLink } from "./broker-link.ts";
import type { SparseHeartbeats } from "./heartbeats.ts";
import type { ModbusLines } from "./modbus-lines.ts";
import type { Lan } from "./network.ts";
import type { Uplink } from "./uplink.ts";
import type { World } from "./world.ts";

export interface LanBroker {
  readonly address: string;
  readonly isRunning: boolean;
  /** The connection of each node's last process, by the node's address. */
  readonly links: Map<string, BrokerLink>;
  /** Returns whether the node at this address gets what is published now. */
  serves(address: string): boolean;
}

export interface Surroundings {
  readonly name: string;
  /** The settings at the start. */
  readonly config: Config;
  readonly world: World;
  readonly random: SeededRandom;
  readonly heartbeats: SparseHeartbeats | undefined;
  readonly lan: Lan;
  readonly uplink: Uplink;
  readonly modbus: ModbusLines;
  /** The external broker on the site's network, if the settings ask for one. */
  readonly broker: LanBroker | undefined;
  /** A workload's own broker in memory, which takes the place of that one. */
  readonly externalBroker: SimulatedBroker | undefined;
  readonly nodes: readonly { readonly name: string; readonly address: string; readonly isRunning: boolean }[];
  /** Takes the place of a receiver's server. */
  notify(receiver: string, ...sent: Parameters<Receiver["send"]>): void;
  /** Takes the place of the mail server that gets a report. */
  mail(receiver: string, mail: Pick<Mail, "subject" | "text" | "attachments">): void;
  /** Takes the place of the watchdog at `heartbeat.url`. */
  lastHeartbeatMs: number | undefined;
  /** Most nodes run, can write, and can be reached from this address. */
  hasMajority(address: string): boolean;
  /** Must be called when something happens that only heartbeats can reveal. */
  wake(): void;
}

/** A state, such as being without power, that lasts while at least one of its causes does. */
export class Outage {
  readonly #causes = new Set<object>();
  readonly #onChange: (isActive: boolean) => void;

  constructor(onChange: (isActive: boolean) => void = () => undefined) {
    this.#onChange = onChange;
  }

  get isActive(): boolean {
    return this.#causes.size > 0;
  }

  begin(): Dispose {
    const cause = {};
    if (this.#causes.add(cause).size === 1) this.#onChange(true);
    return () => {
      if (this.#causes.delete(cause) && !this.isActive) this.#onChange(false);
    };
  }
}
