/** Shows one component of the dashboard in the window of window.ts, with a store that the test fills. */
import "./window.ts";
import { type ComponentType, h, render } from "preact";
import { afterEach, beforeEach, expect, vi } from "vitest";
import type { DeviceSummary } from "../../../host/model/service/devices.ts";
import { newModel } from "../../../host/ui/model.ts";
import { store } from "../../../host/ui/store.ts";
import { events, HOUR, intervals, NOW_MS, observers, pass, root } from "./window.ts";

/** The boot number of a third-party device. */
export const ADAPTER_BOOT = 2 ** 24;

/** A test gives only the fields that the component reads. */
export async function show<Props>(
  View: ComponentType<Props>,
  props: { [Key in keyof Props]?: unknown } = {},
): Promise<void> {
  paint(h(View as ComponentType, props));
  await pass();
}

/** Removes the view, so that the next one starts afresh. A view must leave nothing running. */
export async function hide(): Promise<void> {
  paint(null);
  await pass();
  expect([intervals.size, observers.size, events.listeners.length], "what the view has left behind").toEqual([
    0, 0, 0,
  ]);
}

/** Changes the model, as the gateway's answers and events would. */
export async function given({
  devices,
  ...rest
}: { readonly devices?: readonly DeviceSummary[] } & Record<string, unknown>): Promise<void> {
  if (devices) store.model.devices.clear();
  for (const one of devices ?? []) store.model.devices.set(one.id, one);
  Object.assign(store.model, rest);
  await setStore({});
}

export async function setStore(changes: object): Promise<void> {
  Object.assign(store, changes);
  store.changed();
  await pass();
}

export function logInAs(role: string): Promise<void> {
  return setStore({ session: { name: "ann", role, authentication: true } });
}

/** Makes the page that of a fleet server. */
export function inFleet(
  isAllSites: boolean,
  sites: readonly { readonly site: string; readonly name?: string }[] = [],
): Promise<void> {
  const read = async (path: string) => void fetch(path);
  return setStore({
    fleet: {
      isAllSites,
      sites: new Map(sites.map((one) => [one.site, one])),
      pathOf: (path: string) => path,
      readAlerts: () => read("all alerts"),
      refresh: () => read("the whole fleet"),
    },
  });
}

export function device(id: string, more: object = {}): DeviceSummary {
  return {
    id,
    state: "online",
    board: "pico",
    app: "greenhouse",
    version: "1.0",
    boot: 3,
    seq: 41,
    lastSeenMs: NOW_MS,
    metrics: [],
    commands: [],
    pins: [],
    counts: { readings: 100, messages: 41, duplicates: 0, dropped: 0, possibleGaps: 0, errors: 0 },
    ...more,
  };
}

export function metric(name: string, value: number | undefined, unit = "", more: object = {}): object {
  return { name, value, unit, timeMs: NOW_MS, ...more };
}

/** Returns a warning that was raised an hour ago. */
export function alert(id: string, more: object = {}): object {
  return {
    id,
    code: "TOO_WARM",
    severity: "warning",
    message: `Alert ${id}.`,
    raisedMs: NOW_MS - HOUR,
    ...more,
  };
}

export function times<T>(count: number, make: (at: number) => T): T[] {
  return Array.from({ length: count }, (_, at) => make(at));
}

/** Returns the part of an OpenAPI description that has the schemas of these routes' bodies. */
export function openApi(schemas: Readonly<Record<string, object>>): object {
  const paths: Record<string, object> = {};
  for (const [route, schema] of Object.entries(schemas)) {
    const [method = "", path] = route.split(" ");
    paths[`/${path}`] = {
      ...paths[`/${path}`],
      [method]: { requestBody: { content: { "application/json": { schema } } } },
    };
  }
  return { paths };
}

function paint(view: Parameters<typeof render>[0]): void {
  render(view, Object(root));
}

beforeEach(() => {
  Object.assign(store.model, newModel());
  const session = { name: "ann", role: "admin", authentication: true };
  Object.assign(store, {
    session,
    connection: "live",
    isLoaded: true,
    fleet: undefined,
    answeredMs: undefined,
  });
});

afterEach(async () => {
  await vi.dynamicImportSettled();
  await hide();
});
