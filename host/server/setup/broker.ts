/** The broker at which devices are. */

import { resolve } from "node:path";
import { bridgeTopic } from "../../../protocols/topic.ts";
import type { AccessControl } from "../../access/access-control.ts";
import type { Audit } from "../../access/audit.ts";
import { auditCommands, auditedLogin } from "../../access/broker-audit.ts";
import { type BrokerLoginOptions, brokerLogin, isStillConnected } from "../../access/broker-login.ts";
import type { KeyedLimiter } from "../../access/keyed-limiter.ts";
import { bearerCheck, isLoopback } from "../../api/access.ts";
import { openEmbeddedBroker } from "../../broker/embedded-broker.ts";
import type { Config } from "../../config/load.ts";
import { externalLogin, furtherListeners } from "../../config/sections/listeners.ts";
import type { Core } from "../../core/core.ts";
import { type Backoff, type BackoffOptions, createBackoff } from "../../core/policy/backoff.ts";
import { readCarried } from "../../gateway/data/ingest/carried-journal.ts";
import { namedTopics } from "../../gateway/devices/plain/named-topics.ts";
import { onBeat } from "../../io/beat.ts";
import { heartbeatClock } from "../../io/heartbeat-clock.ts";
import type { Broker, Clock, Logger, Meter } from "../../io/seams.ts";
import type { ServerTls } from "../../io/tls/server-options.ts";
import type { TaggedDevices } from "../../model/device-index.ts";
import { topicRules } from "../access/acl.ts";
import { gainedDevices } from "../access/gained-devices.ts";
import type { RefusedAttempt, RefusedClients } from "../access/refused-clients.ts";
import { RevokedDiscovery } from "../access/revoked-discovery.ts";
import type { Closers } from "../machine/closers.ts";
import type { Machine } from "../machine/machine.ts";
import { packageVersion } from "../machine/package-version.ts";
import type { SiteAccess } from "../site/site-access.ts";

/** A revoked device or user is gone from the broker after so long at the latest. */
const REVOKED_LOOK_MS = 2000;
/** Waits between connections to a broker. */
const RECONNECT: BackoffOptions = { baseMs: 1000, capMs: 15_000, jitter: "equal" };

export interface BrokerParts {
  readonly machine: Machine;
  readonly core: Core;
  readonly logger: Logger;
  /** Where the site has several gateways. */
  readonly shared: SiteAccess | undefined;
}

export async function openBroker(
  config: Config,
  parts: BrokerParts & {
    readonly meter: Meter;
    readonly clock: Clock;
    readonly closers: Closers;
    readonly access: AccessControl;
    readonly audit: Audit;
    readonly requests: KeyedLimiter;
    readonly refused: RefusedClients;
    readonly tagged: () => TaggedDevices;
    readonly tls: ServerTls | undefined;
    readonly onFatal: (error: Error) => void;
  },
): Promise<Broker & { begin(): void; readonly isDamaged?: boolean }> {
  const { mqtt, site } = config;
  const { username, password } = mqtt;
  const { meter, logger, clock, access, audit, machine } = parts;
  const { random, mqttNetwork } = machine;
  if (mqtt.mode === "external") {
    const own = (name: string): string => bridgeTopic(site, name + suffixOf(parts.shared).replace(".", "/"));
    return machine.connections.externalBroker({
      ...externalLogin(mqtt),
      url: mqtt.url ?? `mqtt://${mqtt.host}:${mqtt.port}`,
      clientId: `tardigrade-gateway-${site}${suffixOf(parts.shared)}`,
      will: { topic: bridgeTopic(site, "state"), payload: "offline" },
      topics: { marker: own("marker"), unstored: own("unstored") },
      isHeld: true,
      backoff: reconnects(parts),
      meter,
      logger,
    });
  }
  const isPassword = password === undefined ? () => false : bearerCheck(password);
  const listeners = furtherListeners(mqtt).map((one) => ({
    ...one,
    tls: one.hasTls ? parts.tls : undefined,
  }));
  const asked: BrokerLoginOptions = {
    access,
    allowedAt: (port) => listeners.find((one) => one.port === port)?.allow ?? mqtt.allow,
    onRefused: ({ address, port, clientId, username: name }, reason) =>
      parts.refused.add({
        reason,
        address,
        port,
        clientId,
        name: name === username || access.isName(name) ? name : undefined,
      }),
    required: !isLoopback(mqtt.host),
    ...(username === undefined ? {} : { shared: { username, isPassword } }),
  };
  if (asked.required || asked.shared !== undefined) access.require("mqtt");
  const disk = machine.disk(resolve(config.data));
  const authenticate = auditedLogin(brokerLogin(asked), parts);
  const limits = { clientsMax: config.limits.mqttClients, packetBytesMax: config.limits.mqttPacketBytes };
  const onFailed = (failed: RefusedAttempt): void => parts.refused.add(failed);
  const named = namedTopics(config.plain);
  const devices = (): AccessControl["devices"] => access.devices;
  const rules = topicRules(
    site,
    config.plain.controls.map(({ topic }) =>
      topic.replace(/[^/]+/g, (level) => (level.includes("{") ? "+" : level)),
    ),
    {
      namedTopics: named,
      devices,
      tagged: parts.tagged,
    },
  );
  const broker = await openEmbeddedBroker({
    host: mqtt.host,
    port: mqttNetwork === undefined ? mqtt.port : undefined,
    rules,
    authenticate,
    listeners: listeners.filter(({ protocol }) => protocol === "mqtt"),
    onFailedConnection: onFailed,
    onRouted: auditCommands(audit),
    ...(parts.tls === undefined ? {} : { tls: parts.tls }),
    isHeld: true,
    limits,
    storage: {
      disk,
      readCarried: (from, to) => readCarried(disk, from, to),
      folder: "broker",
      onFatal: parts.onFatal,
    },
    version: packageVersion(),
    clock,
    random,
    meter,
    logger,
  });
  for (const one of listeners) {
    if (one.protocol !== "http" || mqttNetwork !== undefined) continue;
    const { openHttpListener } = await import("../../api/ingest/http-listener.ts");
    const options = { ...parts, ...one, posts: broker.posts, authenticate, limits, onFailed };
    const { close } = await openHttpListener(options).catch(async (error: unknown) => {
      await broker.close();
      throw error;
    });
    parts.closers.unshift(close);
  }
  const listener = await mqttNetwork?.listen(mqtt, (stream) => broker.accept(stream));
  if (listener !== undefined) parts.closers.unshift(listener.close);
  if (parts.shared?.brokers !== undefined) {
    const { linkBroker } = await import("../site/broker-links.ts");
    await linkBroker(broker, config, parts.shared.brokers, { clock, random, meter, logger });
  }
  const sendGained = gainedDevices(broker.router, site, parts.tagged);
  const discovery = new RevokedDiscovery({
    data: config.data,
    broker,
    rules,
    namedTopics: named,
    devices,
    logger,
  });
  parts.closers.unshift(() => discovery.close());
  // A connection outlives the credential it was opened with; so it is looked at again.
  const look = (): void => {
    // Notes that it asks, also while no device comes.
    access.asks("mqtt");
    broker.endWhere((principal) => !isStillConnected(principal, asked));
    if (access.limitedTags.length > 0) sendGained();
    discovery.look();
  };
  look();
  onBeat(REVOKED_LOOK_MS, heartbeatClock(clock), look);
  return broker;
}

/** Gateways of one site are clients of one broker, which ends the connection of who has another's name. */
export function suffixOf(shared: SiteAccess | undefined): string {
  // No site has a dot in its name.
  return shared === undefined ? "" : `.${shared.gateway}`;
}

export function reconnects({ core, machine }: Pick<BrokerParts, "core" | "machine">): Backoff {
  return createBackoff({ core, random: machine.random }, RECONNECT);
}
