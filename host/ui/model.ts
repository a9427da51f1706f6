/** State of the page, and how an event changes it. No side effects: store.ts brings events and paints. */
import type { SiteNodes } from "../cluster/members/site-nodes.ts";
import type { Silence } from "../model/service/alerts.ts";
import type { CommandView } from "../model/service/commands.ts";
import type { DeviceSummary } from "../model/service/devices.ts";
import type {
  AlertView,
  ErrorView,
  GatewayEvent,
  GatewayInfo,
  HealthView,
} from "../model/service/service.ts";
import type { ShadowView } from "../model/service/shadows.ts";

export const RATE_MS = 60_000;

export type ErrorRow = ErrorView & { readonly help: string };

export interface Model {
  readonly devices: Map<string, DeviceSummary>;
  /** Readings counted since the last tick, and a second before it. */
  readonly counting: Map<string, number>;
  readonly rates: Map<string, number>;
  /** The time that the rates cover so far. */
  averagedMs: number;
  readonly shadows: Map<string, ShadowView>;
  readonly commands: Map<string, CommandView[]>;
  /** Events, log lines and errors heard of: when it rises, a search may find more. */
  logCount: number;
  /** Log offset at the start: events before it are replayed and count for no rate. */
  countFrom: number;
  alerts: readonly AlertView[];
  silences: readonly Silence[];
  errors: readonly ErrorRow[];
  info: GatewayInfo | undefined;
  health: HealthView | undefined;
  /** As its nodes said last; undefined until they are asked. */
  site: SiteNodes | undefined;
}

export const COMMANDS_MAX = 20;

export function newModel(): Model {
  return {
    devices: new Map(),
    counting: new Map(),
    rates: new Map(),
    averagedMs: 0,
    shadows: new Map(),
    commands: new Map(),
    logCount: 0,
    countFrom: 0,
    alerts: [],
    silences: [],
    errors: [],
    info: undefined,
    health: undefined,
    site: undefined,
  };
}

export function apply(model: Model, event: GatewayEvent): void {
  switch (event.type) {
    case "device":
      model.devices.set(event.device.id, event.device);
      return;
    case "removed":
      model.devices.delete(event.device);
      return;
    case "readings":
      if (event.offset >= model.countFrom && model.devices.has(event.device))
        model.counting.set(event.device, (model.counting.get(event.device) ?? 0) + event.readings.length);
      return applyReadings(model, event);
    case "event":
    case "log":
    case "error":
      model.logCount += 1;
      return;
    case "shadow": {
      const { device, reported } = event.shadow;
      const known = model.devices.get(device);
      if (known !== undefined) model.devices.set(device, { ...known, reported });
      model.shadows.set(device, event.shadow);
      return;
    }
    case "command": {
      const { command } = event;
      const past = model.commands.get(command.device) ?? [];
      // A command keeps its place, or two that report progress would keep swapping places.
      const at = past.findIndex(({ id }) => id === command.id);
      model.commands.set(
        command.device,
        at < 0 ? [command, ...past].slice(0, COMMANDS_MAX) : past.with(at, command),
      );
      return;
    }
    case "alert":
      // A replayed one may be out of date: the store asks for the list instead.
      return;
  }
}

/** The device may include these readings already, so applying them twice must change nothing. */
export function applyReadings(model: Model, event: Extract<GatewayEvent, { type: "readings" }>): void {
  const known = model.devices.get(event.device);
  if (known === undefined) return;
  const metrics = known.metrics.map((metric) => {
    const newest = event.readings.findLast(({ metric: name }) => name === metric.name);
    if (newest === undefined || newest.timeMs < (metric.timeMs ?? 0)) return metric;
    return { ...metric, value: newest.value, timeMs: newest.timeMs };
  });
  const timeMs = event.readings.at(-1)?.timeMs ?? 0;
  const counts = { ...known.counts, readings: Math.max(known.counts.readings, event.total ?? 0) };
  model.devices.set(event.device, {
    ...known,
    metrics,
    counts,
    lastSeenMs: Math.max(known.lastSeenMs, timeMs),
  });
}

/** Updates the rates. They average over about a minute, because most devices send only now and then. */
export function tick(model: Model, elapsedMs: number): void {
  if (!(elapsedMs > 0)) return;
  model.averagedMs = Math.min(model.averagedMs + elapsedMs, RATE_MS);
  const weight = Math.min(elapsedMs / model.averagedMs, 1);
  for (const id of model.devices.keys()) {
    const rate = ((model.counting.get(id) ?? 0) * 1000) / elapsedMs;
    const before = model.rates.get(id) ?? 0;
    model.rates.set(id, before + (rate - before) * weight);
  }
  model.counting.clear();
}
