/**
 * Opens a node from its configuration and a machine: its membership of a site, its broker, its state and its
 * gateway with all features. The folders setup/ and site/ have a file for each part.
 */

import { mkdir } from "node:fs/promises";
import { resolve } from "node:path";
import type { Config } from "../../config/load.ts";
import { logPlatform } from "../../config/platform-defaults.ts";
import { type Core, openCore } from "../../core/core.ts";
import { readCoreBytes } from "../../core/core-bytes.ts";
import { openGateway } from "../../gateway/assembly/gateway.ts";
import type { Gateway } from "../../gateway/assembly/options.ts";
import { DEFAULT_THRESHOLDS } from "../../gateway/data/errors/error-monitor.ts";
import type { Feature, GatewayHost } from "../../gateway/feature-api/feature.ts";
import { watchRules } from "../../gateway/services/rule-checks/rule-watch.ts";
import { restrictOnWindows } from "../../io/machine/windows-acl.ts";
import type { Broker, Clock } from "../../io/seams.ts";
import { DeviceIndex } from "../../model/device-index.ts";
import { createLogger, type LeveledLogger } from "../../observe/logger.ts";
import { createMetrics, type Metrics } from "../../observe/metrics.ts";
import { memoryState } from "../../store/memory-state.ts";
import { type HttpToken, openHttpToken } from "../access/http-token.ts";
import { type AccessParts, openAccess } from "../access/open-access.ts";
import { RefusedClients } from "../access/refused-clients.ts";
import { alertUncheckedDevices } from "../access/unchecked-devices.ts";
import { prepareAuthority } from "../authority/authority.ts";
import { openCertificates } from "../authority/certificates.ts";
import { distrust } from "../data/checked-lmdb.ts";
import { useStartReserve } from "../data/disk-space.ts";
import { mustNotBeRestoring, setMark } from "../data/folder-marks.ts";
import { formerTags } from "../data/former-access.ts";
import { keepPrivate } from "../data/private-files.ts";
import { type OpenedState, openState, QUICK_BYTES_MIN } from "../data/state-database.ts";
import { type Closers, closeAll, closedOnFailure } from "../machine/closers.ts";
import type { Machine } from "../machine/machine.ts";
import { BROKER_DAMAGE_ALERT } from "../repair/scan.ts";
import { type DeviceRows, doubtsOf } from "../settings/rule-warnings.ts";
import { openBroker } from "../setup/broker.ts";
import { startFeatures } from "../setup/declared-features.ts";
import { machineServices } from "../setup/machine-services.ts";
import { serialOptions } from "../setup/serial.ts";
import { nodeStatus } from "../site/node-status.ts";
import type { SiteAccess } from "../site/site-access.ts";
import { siteAccess, siteOptions } from "../site/site-options.ts";
import { gatewayOptions } from "./gateway-options.ts";

interface NodeBase {
  readonly machine: Machine;
  readonly clock: Clock;
  readonly core: Core;
  readonly logger: LeveledLogger;
  readonly metrics: Metrics;
  readonly closers: Closers;
}

export interface OpenNode extends NodeBase {
  readonly gateway: Gateway;
  /** The devices as the gateway knows them, against which saved rules are checked. */
  readonly devices: DeviceRows;
  readonly broker: Broker;
  readonly refused: RefusedClients;
  readonly state: OpenedState;
  /** It is undefined for a gateway that runs alone. */
  readonly shared: SiteAccess | undefined;
  readonly access: AccessParts;
  readonly certificates: ReturnType<typeof openCertificates>;
  readonly token: HttpToken;
  /** Resolves when the node cannot go on without a restart. */
  readonly failed: Promise<Error>;
  /** Applies the settings that can change while the node runs. */
  apply(config: Config): void;
  close(): Promise<void>;
}

export async function openNode(config: Config, machine: Machine): Promise<OpenNode> {
  const { clock, logSink: sink } = machine;
  const logger = createLogger({ level: config.log.level, clock, ...(sink && { sink }) });
  const probe = machine.openProbe?.();
  const core = openCore(readCoreBytes());
  const metrics = createMetrics({ clock, core, ...(probe && { probe }) });
  const closers: Closers = [() => probe?.close()];
  return closedOnFailure(
    openParts(config, { machine, clock, core, logger, metrics, closers }),
    closers,
    clock,
  );
}

async function openParts(config: Config, base: NodeBase): Promise<OpenNode> {
  const { machine, logger, metrics, closers } = base;
  const { data } = config;
  const { promise: failed, resolve: onFatal } = Promise.withResolvers<Error>();
  const parts = { ...base, data, meter: metrics.meter, random: machine.random, onFatal };
  // Damage in the state can cause any error, so the next start checks it.
  const distrustState = (): void => distrust(resolve(data, "state"));
  void failed.then(distrustState);
  await takeDataFolder(data, base);
  const { access, certificates, token } = await openCredentials(config, base);
  const shared = await siteAccess(config, parts, closers);
  const refused = new RefusedClients(base.clock, logger);
  let devices: GatewayHost["projection"]["rows"] = new DeviceIndex();
  const broker = await openBroker(config, {
    ...parts,
    ...access,
    shared,
    refused,
    tls: certificates.mqtt,
    tagged: () => devices,
  });
  closers.unshift(() => broker.close());
  const state: OpenedState =
    config.store.state === "memory"
      ? { store: memoryState(), close: async () => undefined }
      : await openState(resolve(data), { ...parts, quickBytesMin: QUICK_BYTES_MIN }, machine);
  closers.unshift(() => state.close());
  setMark(data, "ran-alone", shared === undefined);
  const options = gatewayOptions(config, parts);
  const watch = await machine.watchResources(data);
  closers.unshift(watch.close);
  const { election, ...site } = await siteOptions(config, shared, parts, closers);
  let current = config;
  const features = await startFeatures(() => current, {
    ...options,
    core: base.core,
    logger,
    closers,
    store: site.transactions,
    node: site.copies?.gateway,
    machine: machineServices(() => current, {
      ...parts,
      broker,
      shared,
      election,
      audit: access.audit,
      limitedTags: () => access.access.limitedTags,
      node: site.copies?.gateway,
    }),
  });
  // The checks span the sections of several features.
  const ruleChecks: Feature = (host) => {
    devices = host.projection.rows;
    return watchRules(
      host,
      () => current,
      () => doubtsOf(current, devices),
    );
  };
  const gateway = await (machine.openGateway ?? openGateway)({
    ...options,
    machine: watch.resources,
    refusesAdminRequests: config.mqtt.mode === "external" && !config.mqtt.adminRequests,
    audit: access.audit,
    customerTags: () => [...access.access.limitedTags, ...formerTags(data)],
    ...(await serialOptions(config, { ...parts, access: access.access })),
    ...site,
    ...features,
    features: [...(features.features ?? []), ruleChecks],
    broker,
    state: state.store,
    historyFiles: state.historyFiles,
    historyCheck: state.laterCheck,
    space: state.space,
    meter: metrics.meter,
    logger,
    onFatal,
  }).catch((error: unknown) => {
    distrustState();
    throw error;
  });
  broker.begin();
  shared?.attach?.({
    status: () => nodeStatus(gateway),
    knows: (device) => gateway.device(device) !== undefined,
    retire: () => gateway.retire(),
  });
  closers.unshift(() => gateway.close());
  certificates.notify(gateway.errorMonitor);
  access.notify(gateway.errorMonitor);
  closers.unshift(alertUncheckedDevices(access.access, gateway.errorMonitor, base.clock));
  reportDamage(gateway, state, broker.isDamaged === true);
  const apply = (changed: Config): void => {
    current = changed;
    // A receiver that cannot be opened must fail the change.
    features.alerts?.settings?.();
    logger.setLevel(changed.log.level);
    gateway.errorMonitor.setThresholds([...changed.alerts.thresholds, ...DEFAULT_THRESHOLDS]);
  };
  const close = (): Promise<void> => closeAll(closers);
  return {
    ...base,
    gateway,
    devices,
    broker,
    refused,
    state,
    shared,
    access,
    certificates,
    token,
    failed,
    apply,
    close,
  };
}

/** Another gateway, here or in another container, may own the folder. So nothing is read before the lock. */
async function takeDataFolder(data: string, { machine, logger, closers }: NodeBase): Promise<void> {
  await mkdir(data, { recursive: true });
  keepPrivate(data);
  restrictOnWindows(data, (text) => logger.warn(text));
  if (await useStartReserve(data))
    logger.warn("the disk is full, so this start has used a part of its reserve");
  logPlatform(data, logger);
  const owner = await machine.disk(resolve(data)).lock("lock");
  closers.unshift(() => owner.release());
  mustNotBeRestoring(data);
}

async function openCredentials(
  config: Config,
  { machine, core, clock, logger, closers }: NodeBase,
): Promise<Pick<OpenNode, "access" | "certificates" | "token">> {
  await prepareAuthority(config, clock.wallMs());
  const certificates = openCertificates(config, { clock, logger });
  closers.unshift(() => certificates.close());
  const token = openHttpToken(config, logger);
  const { requestsPerSecond } = config.http;
  const access = openAccess({
    data: config.data,
    core,
    clock,
    logger,
    requestsPerSecond,
    kept: config.audit,
    onKill: machine.onKill,
  });
  closers.unshift(() => access.close());
  return { access, certificates, token };
}

function reportDamage({ errorMonitor }: Gateway, state: OpenedState, isBrokerDamaged: boolean): void {
  if (state.report !== undefined)
    errorMonitor.raise("state-set-aside", { code: "STATE_CORRUPT", message: state.report });
  if (isBrokerDamaged)
    errorMonitor.raise(BROKER_DAMAGE_ALERT, {
      code: "LOG_DAMAGED",
      message:
        "The broker's saved data is damaged, so some retained messages or sessions are missing. " +
        "The rest is in use. Check the disk.",
    });
}
