/**
 * A GatewayService without a gateway: two devices, answers that tests can steer, and a log of events to
 * replay.
 */

import type { CommandView } from "../../../host/model/service/commands.ts";
import type { DeviceSummary, HistogramView } from "../../../host/model/service/devices.ts";
import type { GroupOutcome, GroupRun } from "../../../host/model/service/groups.ts";
import type {
  AlertView,
  GatewayEvent,
  GatewayService,
  HealthView,
} from "../../../host/model/service/service.ts";
import type { ShadowView } from "../../../host/model/service/shadows.ts";
import { changedTags } from "../../../host/model/tags.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import type { Value } from "../../../protocols/messages.generated.ts";

export interface FakeService extends GatewayService {
  /** Tells the listeners and keeps the event for those who resume. */
  tell(event: GatewayEvent): void;
  readonly listenerCount: number;
  /** What history() was asked, newest last. */
  readonly queries: Parameters<GatewayService["history"]>[0][];
  readonly commands: { readonly id: string; readonly name: string; readonly timeoutMs?: number }[];
  health_: HealthView;
  alerts_: AlertView[];
  /** Thrown by the next command or history. */
  failure: unknown;
  /** Commands wait until it is called, when set. */
  hold: boolean;
  release(): void;
}

const HISTOGRAM: HistogramView = {
  metric: "sensorReadUs",
  unit: "us",
  app: "latency",
  version: "1.0.0",
  sinceMs: 1_767_225_600_000,
  lastMs: 1_767_225_610_000,
  count: 1000,
  mean: 130,
  min: 90,
  p50: 127,
  p90: 159,
  p99: 191,
  max: 200,
  perSecond: 100,
};

export function device(id: string, more: Partial<DeviceSummary> = {}): DeviceSummary {
  return {
    id,
    state: "online",
    board: "virtual",
    app: "greenhouse",
    version: "1.0.0",
    boot: 3,
    seq: 41,
    lastSeenMs: 1_767_225_600_000,
    metrics: [{ name: "temperature", unit: "Cel", value: 21.5, timeMs: 1_767_225_599_000 }],
    commands: ["identify"],
    pins: [],
    counts: { readings: 100, messages: 41, duplicates: 2, dropped: 0, possibleGaps: 0, errors: 1 },
    ...more,
  };
}

export function readings(offset: number, value = 1, metric = "temperature"): GatewayEvent {
  return { type: "readings", offset, device: "gh-1", readings: [{ metric, timeMs: 1000 + offset, value }] };
}

export function fakeService(): FakeService {
  const devices = new Map([device("gh-2", { state: "offline" }), device("gh-1")].map((it) => [it.id, it]));
  const desired: Record<string, Value> = { fan: true };
  let version = 4;
  const listeners = new Set<(event: GatewayEvent) => void>();
  const history: GatewayEvent[] = [];
  const held: (() => void)[] = [];
  const known = (id: string): void => {
    if (!devices.has(id)) throw new TardigradeError("DEVICE_UNKNOWN", `No device ${id}.`);
  };
  const view = (id: string): ShadowView => ({
    device: id,
    desired: { ...desired },
    reported: {},
    delta: { ...desired },
    version,
    reportedVersion: 0,
  });
  const take = (): void => {
    const { failure } = service;
    service.failure = undefined;
    if (failure !== undefined) throw failure;
  };
  const group = (
    tag: string,
    work: (id: string) => Promise<void>,
    tell?: (outcome: GroupOutcome) => void,
  ): GroupRun => {
    const ids = [...devices.values()].filter(({ tags }) => tags?.includes(tag)).map(({ id }) => id);
    if (ids.length === 0) throw new TardigradeError("DEVICE_UNKNOWN", `No device has the tag "${tag}".`);
    const one = async (device: string): Promise<GroupOutcome> => {
      await Promise.resolve();
      const outcome = await work(device).then(
        (): GroupOutcome => ({ device, outcome: "ok" }),
        ({ code, message }: TardigradeError) => ({ device, outcome: code, message }),
      );
      tell?.(outcome);
      return outcome;
    };
    return { tag, devices: ids, outcomes: Promise.all(ids.map(one)) };
  };
  const service: FakeService = {
    queries: [],
    commands: [],
    failure: undefined,
    hold: false,
    release: () => {
      for (const go of held.splice(0)) go();
    },
    alerts_: [],
    health_: { live: true, ready: true, state: "ok", checks: [{ name: "log", ok: true, detail: "synced" }] },
    get listenerCount() {
      return listeners.size;
    },
    tell: (event) => {
      history.push(event);
      for (const listener of listeners) listener(event);
    },
    info: () => ({
      site: "home",
      version: "0.1.0",
      startedMs: 1_767_225_600_000,
      log: { startOffset: 0, syncedOffset: 4096, segments: 1, tornBytes: 0 },
      forwarder: { target: "mqtt://down", connected: true, cursor: 10, backlogBytes: 7, forwarded: 9 },
      totals: {
        devices: devices.size,
        online: 1,
        messages: 41,
        readings: 100,
        duplicates: 2,
        dropped: 0,
        refused: 0,
        commandsSent: 0,
        commandsAcked: 0,
      },
    }),
    health: () => service.health_,
    healthHistory: () => ({ gateway: [], cluster: [] }),
    deviceHealth: (id) => ({ ...service.health_, device: id, openAlerts: 0, history: [] }),
    updateDevice: async () => ({ outcome: "confirmed" }),
    revertDevice: async () => ({ outcome: "reverted", code: "UPDATE_TAKEN_BACK", message: "" }),
    recovery: () => ({ actions: [], switches: [] }),
    switchRecovery: async (change) => ({
      actions: [],
      switches: [{ ...change, enabled: change.enabled ?? true }],
    }),
    note: async (id, { label, place, ...changes }) => {
      take();
      const before = devices.get(id) as DeviceSummary;
      const tags = changedTags(before.tags, changes);
      const notes = Object.entries({ label, place, tags }).filter(([, value]) => value !== undefined);
      const device = { ...before, ...Object.fromEntries(notes) };
      devices.set(id, device);
      return device;
    },
    rawMessages: () => [],
    stateHistory: () => ({ changes: [] }),
    unmatchedTopics: () => [],
    rename: (id, label) => service.note(id, { label }),
    remove: async (id) => {
      take();
      devices.delete(id);
    },
    devices: (_choice, visible) => [...devices.values()].filter(({ id }) => visible?.has(id) ?? true),
    device: (id) => devices.get(id),
    readStateHistory: async (query) => service.stateHistory(query),
    readHistory: async (query) => service.historyPage(query),
    historyPage: (query) => ({ points: service.history(query) }),
    history: (query) => {
      take();
      service.queries.push(query);
      return [{ timeMs: query.fromMs, value: 20 }];
    },
    deviceHistograms: () => [HISTOGRAM],
    topology: () => ({ parts: [], changes: [] }),
    changes: () => [],
    causes: () => [],
    outlook: async () => [],
    forecast: async ({ device, metric }) => ({ part: `device:${device}`, metric, unit: "", verdict: "" }),
    rules: () => ({ rules: [] }),
    fleetGeneration: () => null,
    takeFleetGeneration: async () => undefined,
    setFleetRules: async () => undefined,
    report: async () => ({ series: [] }),
    consumption: async ({ device, metric, by = "day" }) => {
      return { device, metric, unit: "", by, timeZone: "UTC", total: 0, periods: [] };
    },
    corrections: () => [],
    correct: () => Promise.reject(new Error("The fake service has no meters.")),
    undoCorrection: () => Promise.reject(new Error("The fake service has no meters.")),
    oddities: async () => [],
    tunings: () => [],
    traces: () => ({ isOn: false, verdict: "Tracing is off.", hops: [], traces: [] }),
    trace: () => {
      throw new TardigradeError("NOT_FOUND", "Tracing is off.");
    },
    logs: () => ({ entries: [] }),
    histograms: () => [{ ...HISTOGRAM, sum: 130_000, devices: 1 }],
    outputs: () => [],
    overrideOutputs: async () => [],
    resetOutputs: async () => [],
    confirmValues: async () => [],
    settleReplacement: async () => [],
    crashes: () => ({ crashes: [], releases: [] }),
    restarts: () => [],
    recordings: () => [],
    takeRecording: () => Promise.reject(new TardigradeError("NOT_SUPPORTED", "It has no recorder.")),
    recordingFile: () => Promise.reject(new TardigradeError("NOT_FOUND", "There is no such file.")),
    releaseFile: () => Promise.reject(new TardigradeError("NOT_FOUND", "There is no such file.")),
    releaseOutputs: async () => [],
    shadow: view,
    setDesired: async (id, patch, options) => {
      known(id);
      if (options?.ifVersion !== undefined && options.ifVersion !== version) {
        throw new TardigradeError("SHADOW_VERSION", `The shadow is at version ${version}; read it again.`);
      }
      for (const [name, value] of Object.entries(patch)) {
        if (value === null) delete desired[name];
        else desired[name] = typeof value === "object" ? JSON.stringify(value) : value;
      }
      version += 1;
      return view(id);
    },
    command: async (id, command): Promise<CommandView> => {
      known(id);
      service.commands.push({ id, ...command });
      if (service.hold) await new Promise<void>((resolve) => held.push(resolve));
      take();
      return { device: id, id: 7, name: command.name, state: "acked", sentMs: 1, endedMs: 2 };
    },
    runningCommands: () => [],
    commandGroup: (tag, command, tell) =>
      group(tag, async (id) => void (await service.command(id, command)), tell),
    setDesiredGroup: (tag, patch, tell) =>
      group(tag, async (id) => void (await service.setDesired(id, patch)), tell),
    errors: () => [
      {
        code: "FRAME_CRC",
        component: "link",
        severity: "warning",
        recovery: "ignore",
        count: 2,
        perMinute: 2,
        lastMs: 5,
        last: [],
      },
    ],
    alertFor: (alert) => alert,
    alerts: () => service.alerts_,
    acknowledge: () => Promise.reject(new TardigradeError("NOT_FOUND", "No such alert.")),
    applyGroup: async () => ({ id: "a", devices: 1, state: "committed" }),
    applyStep: async () => undefined,
    deviceAt: (device, timeMs) => ({ device, timeMs }),
    enrolment: async () => ({ isDemanded: false, boards: [] }),
    decideEnrolment: async (decision) => ({ key: "", sinceMs: 0, ...decision }),
    addEnrolmentCode: async () => undefined,
    firmware: async () => ({ releases: [], rollouts: [] }),
    addRelease: () => Promise.reject(new TardigradeError("REQUEST_INVALID", "No releases here.")),
    inspectRelease: () => Promise.reject(new TardigradeError("NOT_FOUND", "No releases here.")),
    planRollout: () => Promise.reject(new TardigradeError("REQUEST_INVALID", "No releases here.")),
    startRollout: () => Promise.reject(new TardigradeError("REQUEST_INVALID", "No releases here.")),
    steerRollout: () => Promise.reject(new TardigradeError("NOT_FOUND", "No such rollout.")),
    silences: () => [],
    silence: () => Promise.reject(new TardigradeError("REQUEST_INVALID", "No silences here.")),
    unsilence: () => Promise.reject(new TardigradeError("NOT_FOUND", "No such silence.")),
    previewRule: async () => ({ devices: 0, checked: 0, fromMs: 0, count: 0, newest: [] }),
    undelivered: () => [],
    quiet: () => [],
    watchedSeverity: () => "info",
    testReceivers: async () => [],
    events: (listener, options) => {
      listeners.add(listener);
      const { from } = options ?? {};
      if (from !== undefined) for (const event of history) if (event.offset >= from) listener(event);
      return () => listeners.delete(listener);
    },
  };
  return service;
}
