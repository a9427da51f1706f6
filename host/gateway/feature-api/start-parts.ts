/** What a feature gets when a gateway starts from its configuration, and what it may add to the gateway. */
import type { Static } from "typebox";
import type { NamedTopics } from "../../access/named-topic.ts";
import type { Store } from "../../cluster/records/store.ts";
import type { Core } from "../../core/core.ts";
import type { Clock, Disk, Dispose, Logger, LogLine, Random } from "../../io/seams.ts";
import type { AlertsOptions } from "../../model/alerts/settings.ts";
import type { Learning } from "../../model/service/insight.ts";
import type { ReleaseTools } from "../../model/service/rollouts.ts";
import type { GatewayOptions } from "../assembly/options.ts";
import type { TracingOptions } from "../data/tracing/tracer.ts";
import type { ProxySource } from "../devices/links/proxy-port.ts";
import type { ModbusConfig } from "../devices/modbus/config.ts";
import type { Plain } from "../devices/plain/config.ts";
import type { Decoder } from "../devices/plain/decoder.ts";
import type { ForwardConfig } from "../services/forwarding/config.ts";
import type { ForwardingOptions } from "../services/forwarding/forwarding.ts";
import type { Otlp } from "../services/traces/otlp-config.ts";
import type { Feature } from "./feature.ts";

export interface StartParts<Settings> {
  readonly site: string;
  /** Returns the feature's sections as they are now. A live section changes between two calls. */
  readonly settings: () => Settings;
  /** The durable records that the site's nodes share, or undefined for a gateway that runs alone. */
  readonly store: Store | undefined;
  /** This node's name, in a site that replicates its logs. */
  readonly node: string | undefined;
  /** Returns the topics that a message names, if it is a discovery message that this gateway reads. */
  readonly namedTopics: NamedTopics;
  readonly core: Core;
  readonly clock: Clock;
  readonly disk: Disk;
  readonly random: Random;
  readonly logger: Logger;
  /** These run in their order after the gateway has closed, or when its start fails. */
  readonly closers: (() => unknown)[];
  readonly machine: MachineServices;
}

/** What needs the files, the threads or the metrics of the node's machine. */
export interface MachineServices {
  readonly name: string;
  onLogLine(listener: (line: LogLine) => void): Dispose;
  openAlerts(): Promise<AlertsOptions>;
  openUplink(config: ForwardConfig): Promise<ForwardingOptions>;
  releases(): ReleaseTools;
  learning(): Learning;
  exportOtlp(
    config: Static<typeof Otlp>,
  ): Promise<{ readonly feature: Feature } & Pick<TracingOptions, "onSpans">>;
  connectModbus(config: ModbusConfig): Promise<ProxySource>;
  loadPlugins(plugins: Static<typeof Plain>["plugins"]): Promise<readonly Decoder[]>;
}

export type Additions = Pick<
  GatewayOptions,
  | "features"
  | "sources"
  | "enrolment"
  | "tracing"
  | "insight"
  | "alerts"
  | "forwarder"
  | "acceptsFleetRules"
  | "releases"
> & {
  /** The declared operations use this feature's service. */
  readonly feature?: Feature;
};
