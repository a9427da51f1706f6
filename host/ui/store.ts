/**
 * Brings what happens into the model and tells views to paint, a few times a second. What a longer absence
 * left out is read anew as a whole.
 */

import { useLayoutEffect, useReducer } from "preact/hooks";
import { ignoring, OUTAGES } from "../../protocols/dropped-errors.ts";
import type { ErrorContext } from "../../protocols/error.ts";
import type { Session } from "../api/schemas.ts";
import type { FleetSite } from "../fleet/types.ts";
import type { Devices } from "../model/schemas/devices.ts";
import type { GatewayEvent } from "../model/service/service.ts";
import { after, every, monotonicMs, syncClock } from "./clock.ts";
import { readsSignal, unlessSilent } from "./freshness.ts";
import { apply, applyReadings, type Model, newModel, tick } from "./model.ts";
import { showProgress } from "./presses.ts";
import type { Words } from "./site-words.ts";
import { openStream } from "./stream.ts";
import { verdictOf } from "./triage.ts";

export type Connection = "connecting" | "live" | "lost" | "login";

const REFRESH_MS = 5000;
/** Events of so long are painted together: a large fleet sends thousands a second. */
const GATHER_MS = 300;
const RETRY_MS = 2000;
/** The devices are read without the event stream if that has not opened by then, as behind a proxy that buffers. */
const STREAM_WAIT_MS = 1500;
/** Part of the log that is read at the start, so that the lists are not empty. */
const REPLAY_BYTES = 200_000;
/** Readings that are applied again after a list of devices that may be older. Later ones are not kept. */
const MEANWHILE_MAX = 20_000;

type ReadingsEvent = Extract<GatewayEvent, { type: "readings" }>;

export class ApiError extends Error {
  readonly code: string;
  readonly context: ErrorContext;
  /** The server has refused the request itself, as for a feature that is turned off, so another try would not help. */
  readonly isFinal: boolean;
  constructor(code: string, message: string, context: ErrorContext = {}, status = 503) {
    super(message);
    this.isFinal = status < 500 && status !== 429;
    this.code = code;
    this.context = context;
  }
}

export async function ask<T>(
  path: string,
  options: {
    readonly method?: string;
    readonly body?: unknown;
    readonly headers?: Record<string, string>;
    readonly signal?: AbortSignal;
    /** The answer is a Blob. */
    readonly isFile?: boolean;
    /** Hears the answer line by line, while it comes. */
    readonly onLine?: (line: string) => void;
  } = {},
): Promise<T> {
  const { method = "GET", body, headers = {}, signal, onLine } = options;
  const { session } = store;
  const isRead = method === "GET";
  const unreachable = (): never => {
    const outcome = isRead ? "" : " It may have carried this out, so look before you try again.";
    throw new ApiError("GATEWAY_UNREACHABLE", `The gateway does not answer; is it running?${outcome}`);
  };
  const sending = fetch(store.fleet?.pathOf(path) ?? path, {
    method,
    signal: isRead ? AbortSignal.any([readsSignal(), ...(signal ? [signal] : [])]) : (signal ?? null),
    headers: body === undefined ? headers : { "content-type": "application/json", ...headers },
    ...(body === undefined ? {} : { body: body instanceof Blob ? body : JSON.stringify(body) }),
  });
  if (!isRead) showProgress(sending);
  const response = await sending.catch(unreachable);
  syncClock(response.headers);
  if (response.ok && options.isFile) return (await response.blob().catch(unreachable)) as T;
  const answer = onLine === undefined ? response.json() : byLines(response, onLine);
  // An answer may be empty or a proxy's page. One that breaks off must not pass for an empty one.
  const json = (await answer.catch((error) => (error instanceof SyntaxError ? {} : unreachable()))) as T & {
    error?: ApiError;
  };
  signal?.throwIfAborted();
  if (response.ok) return json;
  // The refusal of a request from before a log-in must not end that log-in.
  if (response.status === 401 && store.session === session) store.lostLogin();
  throw new ApiError(
    json.error?.code ?? "INTERNAL",
    json.error?.message ?? `The gateway answered ${response.status}.`,
    json.error?.context,
    response.status,
  );
}

async function byLines(response: Response, onLine: (line: string) => void): Promise<unknown> {
  const lines: string[] = [];
  let last = "";
  const decoder = new TextDecoder();
  for (const reader = response.body?.getReader(); ;) {
    const { done = true, value } = (await reader?.read()) ?? {};
    const [first = "", ...more] = decoder.decode(value, { stream: !done }).split("\n");
    last += first;
    for (const next of more) {
      onLine(last);
      lines.push(last);
      last = next;
    }
    if (done) return JSON.parse([...lines, last].join("\n"));
  }
}

class Store {
  readonly model = newModel();
  session: Session | undefined;
  connection: Connection = "connecting";
  /** When the server last answered the regular requests, by the monotonic clock. */
  answeredMs: number | undefined;
  /** Why each load of an open view has failed, by the function that repeats it. */
  readonly failedLoads = new Map<() => Promise<void>, string>();
  /** False until all devices and alerts were read once. */
  isLoaded = false;
  /** The log-in that has ended. The page may still hold what only that one could see. */
  formerSession: Session | undefined;
  /** Set on a fleet server's page, which has no event stream. */
  fleet:
    | {
        readonly isAllSites: boolean;
        pathOf(path: string): string;
        readAlerts(): Promise<void>;
        refresh(): Promise<void>;
        sites: ReadonlyMap<string, FleetSite>;
      }
    | undefined;
  #closeStream: () => void = () => undefined;
  #painters = new Set<() => void>();
  #painting = false;
  #isGathering = false;
  #hasAlertNews = false;
  #cancelRetry: () => void = () => undefined;
  /** Requests for alerts by number, so that a slow answer does not undo a newer one. */
  readonly #alertRequests = { sent: 0, taken: 0 };
  readonly #readings = new Set<(event: ReadingsEvent) => void>();
  /** How many events have replaced or removed a device, and the number of each device's last one. */
  #deviceEvents = 0;
  readonly #lastEvents = new Map<string, number>();
  #tickedMs = monotonicMs();

  start(): void {
    every(1000, () => this.#tick());
    every(REFRESH_MS, () => {
      if (this.connection !== "live") return;
      // The event stream may be dead without knowing it.
      this.#state().catch(() => this.connection === "live" && this.#lose());
    });
    this.open().catch(ignoring(OUTAGES, "UNAUTHORIZED"));
  }

  /** Loads the session and the state, and opens the event stream. The devices are read once that is open. */
  async open(): Promise<void> {
    this.#closeStream();
    try {
      this.session = await unlessSilent(ask<Session>("api/session"));
      // Somebody with more rights may have used this tab before.
      if (this.isLimited)
        Object.assign(this.model, { info: undefined, health: undefined, site: undefined, errors: [] });
      if (!this.isLoaded) this.model.devices.clear();
      await this.#state();
      this.#listen();
    } catch (error) {
      if (!(error instanceof ApiError && error.code === "UNAUTHORIZED")) this.#lose();
    }
  }

  /** Without an `error`, the load has succeeded, or its view has gone. */
  noteLoad(load: () => Promise<void>, error?: unknown): void {
    if (error instanceof Error && !(error instanceof ApiError && error.isFinal))
      this.failedLoads.set(load, error.message);
    else if (!this.failedLoads.delete(load)) return;
    this.changed();
  }

  loadAgain(): void {
    showProgress(Promise.all([...this.failedLoads.keys()].map((load) => load())));
  }

  /** The log-in has only some devices, and nothing that is about the whole site. */
  get isLimited(): boolean {
    return this.session?.tags !== undefined;
  }

  get verdict(): Words {
    if (this.connection === "lost") return { mood: "bad", text: "The gateway does not answer" };
    if (this.connection === "login") return { mood: "plain", text: "Log in to see the site" };
    return this.isLoaded ? verdictOf(this.model) : { mood: "plain", text: "Loading" };
  }

  /** Resolves when the model has the change. */
  async changeAlerts(...request: Parameters<typeof ask>): Promise<void> {
    await ask(...request);
    await (this.fleet?.readAlerts() ?? this.#alerts());
  }

  lostLogin(): void {
    this.formerSession = this.session ?? this.formerSession;
    this.#closeStream();
    this.session = undefined;
    // The next log-in may have other devices.
    this.isLoaded = false;
    this.#set("login");
  }

  onReadings(listener: (event: ReadingsEvent) => void): () => void {
    this.#readings.add(listener);
    return () => this.#readings.delete(listener);
  }

  onPaint(painter: () => void): () => void {
    this.#painters.add(painter);
    return () => this.#painters.delete(painter);
  }

  changed(): void {
    if (this.#painting) return;
    this.#painting = true;
    // Not by animation frames: a tab in the background gets none, and its title must still tell of alerts.
    after(0, () => {
      this.#painting = false;
      for (const paint of this.#painters) paint();
    });
  }

  #set(connection: Connection): void {
    this.connection = connection;
    this.changed();
  }

  #lose(): void {
    this.#closeStream();
    this.#set("lost");
    this.#cancelRetry();
    this.#cancelRetry = after(RETRY_MS, () => void this.open());
  }

  /** Everything, once: from then on devices come by the stream. */
  async #refresh(): Promise<void> {
    await this.#state();
    await this.#devices();
  }

  async #devices(): Promise<void> {
    const { model } = this;
    const here = new Set<string>();
    const heardAtStart = this.#deviceEvents;
    let after = "";
    do {
      const heardBefore = this.#deviceEvents;
      const meanwhile: ReadingsEvent[] = [];
      const stop = this.onReadings((event) => {
        if (meanwhile.length < MEANWHILE_MAX) meanwhile.push(event);
      });
      const page = await ask<Devices>(`api/devices${after === "" ? "" : `?after=${after}`}`).finally(stop);
      for (const device of page.devices) {
        here.add(device.id);
        // An event that came while the page was under way may be newer than the page.
        if ((this.#lastEvents.get(device.id) ?? 0) <= heardBefore) model.devices.set(device.id, device);
      }
      for (const event of meanwhile) applyReadings(model, event);
      after = page.next ?? "";
    } while (after !== "");
    for (const id of model.devices.keys())
      if (!here.has(id) && (this.#lastEvents.get(id) ?? 0) <= heardAtStart) model.devices.delete(id);
    this.isLoaded = true;
    this.changed();
  }

  /** What no event tells of: the same few figures however large the fleet. */
  async #state(): Promise<void> {
    const { model } = this;
    await unlessSilent(Promise.all([this.isLimited || this.#gateway(), this.#alerts()]));
    this.answeredMs = monotonicMs();
    this.changed();
    // Nodes that do not answer take a while: nothing waits for them.
    if (model.info?.shared !== undefined) this.#site().catch(ignoring(OUTAGES, "UNAUTHORIZED"));
  }

  async #gateway(): Promise<void> {
    const [info, health, { errors }] = await Promise.all([
      ask<Model["info"]>("api/info"),
      ask<Model["health"]>("api/health"),
      ask<Pick<Model, "errors">>("api/errors"),
    ]);
    Object.assign(this.model, { info, health, errors });
  }

  async #alerts(): Promise<void> {
    const { model } = this;
    const requests = this.#alertRequests;
    requests.sent += 1;
    const number = requests.sent;
    const [{ alerts }, { silences }] = await Promise.all([
      ask<Pick<typeof model, "alerts">>("api/alerts"),
      ask<Pick<typeof model, "silences">>("api/silences"),
    ]);
    if (number < requests.taken) return;
    requests.taken = number;
    Object.assign(model, { alerts, silences });
    this.changed();
  }

  async #site(): Promise<void> {
    this.model.site = await ask<typeof this.model.site>("api/site/boxes");
    this.changed();
  }

  #listen(): void {
    const end = this.model.info?.log.syncedOffset ?? 0;
    this.model.countFrom = end;
    this.#closeStream();
    const query = this.isLimited ? "" : `?from=${Math.max(0, end - REPLAY_BYTES)}`;
    const stopWaiting = after(STREAM_WAIT_MS, () => {
      if (this.session !== undefined) this.#devices().catch(ignoring(OUTAGES, "UNAUTHORIZED"));
    });
    this.#closeStream = openStream(`api/events${query}`, {
      open: () => {
        stopWaiting();
        const back = this.connection === "lost";
        this.#set("live");
        if (back) this.loadAgain();
        // The stream does not replay that a device came or went, so what happened before it opened is read.
        (back ? this.#refresh() : this.#devices()).catch(() => this.connection === "live" && this.#lose());
      },
      message: (data) => this.#take(JSON.parse(data)),
      lost: () => this.#set("lost"),
      closed: () => this.#lose(),
    });
  }

  #take(event: GatewayEvent): void {
    apply(this.model, event);
    if (event.type === "device" || event.type === "removed") {
      this.#deviceEvents += 1;
      this.#lastEvents.set(event.type === "device" ? event.device.id : event.device, this.#deviceEvents);
    }
    if (event.type === "readings") for (const listener of this.#readings) listener(event);
    if (event.type === "alert") this.#hasAlertNews = true;
    if (this.#isGathering) return;
    this.#isGathering = true;
    after(GATHER_MS, () => {
      if (this.#hasAlertNews) this.#alerts().catch(ignoring(OUTAGES, "UNAUTHORIZED"));
      this.#isGathering = false;
      this.#hasAlertNews = false;
      this.changed();
    });
  }

  /** Ages grow and rates fall although nothing happens. */
  #tick(): void {
    const now = monotonicMs();
    tick(this.model, now - this.#tickedMs);
    this.#tickedMs = now;
    this.changed();
  }
}

export const store = new Store();

/** Paints the component again whenever the store has something new. */
export function useStore(): Store {
  const [, paint] = useReducer((count: number) => count + 1, 0);
  useLayoutEffect(() => store.onPaint(() => paint(undefined)), []);
  return store;
}

/** Returns the present name of the site that has this id. */
export function siteName(id: string): string {
  return store.fleet?.sites.get(id)?.name ?? id;
}
