/**
 * What a node takes from the machine that it runs on. A process passes systemMachine(), and a simulation
 * passes its own. The small files of a data folder, such as access.json, are real files in both.
 */
import { hostname } from "node:os";
import { type ConfigFile, type ConfigPlace, openConfig } from "../../config/config-file.ts";
import type { Core } from "../../core/core.ts";
import type { Gateway, GatewayOptions } from "../../gateway/assembly/options.ts";
import { systemClock } from "../../io/clock.ts";
import { nodeDisk } from "../../io/disk.ts";
import { readBootId } from "../../io/machine/boot-id.ts";
import { clockQualityOf } from "../../io/machine/clock-quality.ts";
import { ownAddresses } from "../../io/machine/own-addresses.ts";
import { systemProbe } from "../../io/machine/process-probe.ts";
import { systemRandom } from "../../io/random.ts";
import type { Clock, Disk, Network, Random } from "../../io/seams.ts";
import { type MutualTls, SYSTEM_TLS } from "../../io/tls/mutual-tls.ts";
import type { LineSink } from "../../observe/logger.ts";
import { note, print, progress } from "../../terminal/output.ts";
import { openCheckedLmdb } from "../data/checked-lmdb.ts";
import { type Connections, SYSTEM_CONNECTIONS } from "./connections.ts";
import { type MachineWatch, watchMachine } from "./machine-resources.ts";

export interface Machine {
  readonly name: string;
  /** It changes whenever the machine boots. It is absent if the system does not reveal it. */
  readonly bootId?: string | undefined;
  readonly clock: Clock;
  readonly random: Random;
  /** Returns a folder as the disk of logs and journals. */
  disk(folder: string): Disk;
  readonly openDatabase: typeof openCheckedLmdb;
  readonly openConfig: (place: ConfigPlace) => ConfigFile;
  /** A simulation replaces it to look inside the gateway. */
  readonly openGateway?: (options: GatewayOptions) => Promise<Gateway>;
  /** A simulation gives the node's consensus a core that checks its invariants. */
  readonly openCore?: () => Core;
  readonly connections: Connections;
  /** Shows messages to the person who has started the process. */
  readonly terminal: {
    readonly note: typeof note;
    readonly print: typeof print;
    readonly progress: typeof progress;
  };
  /** Connects the nodes of a site. */
  readonly tls: MutualTls;
  /** Lists its IP addresses, including loopback. The list is empty if the system does not reveal them. */
  addresses(): readonly string[];
  /** Watches the free memory, the processor, and the disk of a data folder. */
  watchResources(data: string): Promise<MachineWatch>;
  /** Measures the process for its metrics. */
  readonly openProbe?: typeof systemProbe;
  /** MQTT clients connect through this network. Without it the broker opens sockets, which is faster. */
  readonly mqttNetwork?: Pick<Network, "listen">;
  /** Without it, the log goes to standard error. */
  readonly logSink?: LineSink;
  /** A system closes the files of a killed process. A simulation cannot, so it calls `close` instead. */
  readonly onKill?: (close: () => unknown) => void;
}

export function systemMachine(): Machine {
  const clock = systemClock();
  return {
    name: hostname(),
    bootId: readBootId(),
    openConfig,
    connections: SYSTEM_CONNECTIONS,
    terminal: { note, print, progress },
    clock: { ...clock, quality: clockQualityOf(clock) },
    random: systemRandom(),
    disk: nodeDisk,
    openDatabase: openCheckedLmdb,
    tls: SYSTEM_TLS,
    openProbe: systemProbe,
    addresses: () => ownAddresses().map(({ address }) => address),
    watchResources: (data) => watchMachine(data, clock),
  };
}
