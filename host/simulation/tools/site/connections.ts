/** Connects a simulated process to the models of what lies outside its site. Nothing leaves this computer. */

import { systemClock } from "../../../io/clock.ts";
import type { ExternalBrokerLink, ExternalBrokerOptions } from "../../../io/mqtt/external-broker.ts";
import type { SerialPorts } from "../../../io/seams.ts";
import { defaultsOf } from "../../../model/alerts/receiver-config.ts";
import { type Connections, SYSTEM_CONNECTIONS } from "../../../server/machine/connections.ts";
import type { ProcessClock } from "./heartbeats.ts";
import type { Surroundings } from "./surroundings.ts";

export interface ConnectedProcess {
  readonly clock: ProcessClock;
  readonly ports: SerialPorts;
  /** The process is alive, and its machine has a network. */
  readonly isOnline: () => boolean;
  readonly connectToBroker: (options: ExternalBrokerOptions) => ExternalBrokerLink;
  /** These run when the process ends. */
  readonly closers: (() => unknown)[];
}

export function simulatedConnections(site: Surroundings, process: ConnectedProcess): Connections {
  const { clock, isOnline } = process;
  const time = site.world.clock;
  /** A process that has died meanwhile gets no answer. */
  const outside = <T>(work: () => Promise<T>): Promise<T> =>
    time.outside(work).finally(() => new Promise<void>((resolve) => clock.run(resolve)));
  const releases = () => import("../../../server/tasks/release-tasks.ts");
  const reportMails = () => import("../../../observe/report-mail.ts");
  const learning = () => import("../../../server/tasks/learning-tasks.ts");
  return {
    externalBroker: async (options) => process.connectToBroker(options),
    uplink: async () => (store, live) => site.uplink.link({ store, live, clock, isOnline }),
    receiver: (config) => ({
      ...config,
      ...defaultsOf(config),
      send: async (notification) => {
        if (!isOnline()) throw new Error("The network is down.");
        site.notify(config.name, notification);
      },
      ...(config.type === "email" && {
        addresses: config.to,
        sendReport: async (report) => {
          const mail = await outside(async () => (await reportMails()).reportMail(report));
          if (!isOnline()) throw new Error("The network is down.");
          site.mail(config.name, mail);
        },
      }),
    }),
    heartbeat: async () => {
      if (!isOnline()) throw new Error("The network is down.");
      site.lastHeartbeatMs = time.wallMs();
    },
    serialPorts: async () => process.ports,
    modbusLines: async (config) =>
      (await import("../../../server/machine/modbus.ts"))
        .modbusLines(config)
        .map((line) => ({ ...line, open: async () => site.modbus.connect(line, clock, isOnline) })),
    plugin: async (file, options) => {
      const runner = await outside(() =>
        SYSTEM_CONNECTIONS.plugin(file, { ...options, clock: systemClock() }),
      );
      process.closers.push(() => runner.close());
      return { call: (call) => outside(() => runner.call(call)), close: async () => undefined };
    },
    releases: () => ({
      read: (file) => outside(async () => (await releases()).read(file)),
      prepare: (file, board, revision, running) =>
        outside(async () => (await releases()).prepare({ file, board, revision, running })),
      changes: (files) => outside(async () => (await releases()).carriedChanges(files)),
      inspect: (file, revision) => outside(async () => (await releases()).inspect(file, revision)),
      crashFrames: (crashes) => outside(async () => (await releases()).crashFrames(crashes)),
    }),
    learning: () => ({
      forecast: (job) => outside(async () => (await learning()).forecast(job)),
      oddOnes: (job) => outside(async () => (await learning()).oddOnes(job)),
    }),
  };
}
