/**
 * tardigrade/gateway: runs a gateway inside another program. It can use the machine's own disk, clock and
 * broker, or parts that you supply.
 *
 *     const { gateway, httpPort, close } = await startGateway({ site: "greenhouse", data: "./data" });
 *     console.log(gateway.devices());
 */
import { checkOptions, type Kinds } from "../core/policy/options.ts";
import { checkedGateway } from "../gateway/assembly/checked-gateway.ts";
import { type Gateway, type GatewayOptions, openGateway as open } from "../gateway/assembly/gateway.ts";
import type { RunningGateway } from "../gateway/assembly/options.ts";

export type {
  DeviceShare,
  OpenShare,
  ShareHost,
  ShareState,
} from "../gateway/data/storing/ownership-gate.ts";
export type {
  Broker,
  Clock,
  Delivery,
  Disk,
  DiskFile,
  Logger,
  Meter,
  Random,
  SerialPorts,
} from "../io/seams.ts";
export type { CommandView } from "../model/service/commands.ts";
export type { CrashReport, Restart } from "../model/service/crashes.ts";
export type { DeviceNotes, DeviceSummary, HistoryPoint } from "../model/service/devices.ts";
export type { GroupOutcome, GroupRun } from "../model/service/groups.ts";
export type { DeviceHealth, DeviceResources, HealthHistory } from "../model/service/health.ts";
export type { RecoveryChange, RecoveryView } from "../model/service/recovery.ts";
export type {
  AlertView,
  ErrorView,
  GatewayEvent,
  GatewayService,
  HealthView,
} from "../model/service/service.ts";
export type { ShadowConflict, ShadowView } from "../model/service/shadows.ts";
export type { StateStore } from "../store/state-store.ts";
export type { Gateway, GatewayOptions, RunningGateway };

const OPTIONS: Kinds<GatewayOptions> = {
  site: "any",
  version: "any",
  timeZone: "any",
  location: "any",
  meanings: "any",
  bootId: "any",
  disk: "any",
  clock: "any",
  random: "any",
  broker: "any",
  state: "any",
  historyFiles: "any",
  historyCheck: "any",
  space: "any",
  retentionMs: "any",
  stampClock: "any",
  log: "any",
  forwarder: "any",
  serial: "any",
  sources: "any",
  share: "any",
  transactions: "any",
  features: "any",
  enrolment: "any",
  tracing: "any",
  insight: "any",
  releases: "any",
  copies: "any",
  audit: "any",
  refusesAdminRequests: "any",
  customerTags: "any",
  machine: "any",
  meter: "any",
  logger: "any",
  limits: "any",
  alerts: "any",
  acceptsFleetRules: "any",
  thresholds: "any",
  onFatal: "any",
};

/** Opens a gateway on the disk, clock, broker and other parts that you supply. */
export async function openGateway(options: GatewayOptions): Promise<Gateway & AsyncDisposable> {
  checkOptions("gateway", options, OPTIONS);
  return disposable(checkedGateway(await open(options)));
}

/** The same settings as in `tardigrade.yaml`. docs/reference/configuration.md lists the keys. */
export interface GatewayConfig {
  /** The site's name: 1 to 31 characters from a-z, 0-9 and -. */
  readonly site?: string;
  /** The data folder, in which the gateway keeps everything. */
  readonly data?: string;
  readonly [section: string]: unknown;
}

/**
 * Starts the broker, HTTP API and storage, as `tardi gateway run` does, and runs them until close(). Rejects
 * with CONFIG_INVALID, AUTH_REQUIRED, PORT_IN_USE or a disk error.
 */
export async function startGateway(config: GatewayConfig = {}): Promise<RunningGateway & AsyncDisposable> {
  // Whoever brings parts of their own loads none of these.
  const [{ runGateway }, { loadLayers }, { choicesAt }, { knownIn }] = await Promise.all([
    import("../server/run-gateway.ts"),
    import("../config/load.ts"),
    import("../config/platform-defaults.ts"),
    import("../config/access-files.ts"),
  ]);
  const options = { environment: process.env, knownIn, choicesAt };
  const running = await runGateway(loadLayers(JSON.stringify(config), "startGateway()", options).config);
  return disposable({ ...running, gateway: checkedGateway(running.gateway) });
}

function disposable<Opened extends { close(): Promise<void> }>(opened: Opened): Opened & AsyncDisposable {
  return Object.assign(opened, { [Symbol.asyncDispose]: () => opened.close() });
}

export type { AlertSettings, Notification, Receiver, Rule } from "../model/alerts/settings.ts";
export type { AlertMatch, Silence, SilenceRequest } from "../model/service/alerts.ts";
export type { ApplyReport, ApplyRequest, DevicePast } from "../model/service/apply.ts";
export type { RolloutPlan } from "../model/service/rollout-plan.ts";
export type { FirmwareView, RolloutRequest, RolloutView } from "../model/service/rollouts.ts";
export { releaseTools } from "../server/tasks/release-tools.ts";
