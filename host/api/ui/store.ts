/**
 * Brings what happens into the model and tells views to paint, once an animation frame at most. What a longer
 * absence left out is read anew as a whole.
 */
import { useEffect, useReducer } from "preact/hooks";
import type { GatewayEvent } from "../../gateway/service.ts";
import type { Devices, Session } from "../schemas.ts";
import { after, every, nowMs, syncClock } from "./clock.ts";
import { apply, newModel, tick } from "./model.ts";
import { openStream } from "./stream.ts";

export type Connection = "connecting" | "live" | "lost" | "login";

const REFRESH_MS = 5000;
const RETRY_MS = 2000;
/** Part of the log that is read at the start, so that the lists are not empty. */
const REPLAY_BYTES = 200_000;

type ReadingsEvent = Extract<GatewayEvent, { type: "readings" }>;

export class ApiError extends Error {
  readonly code: string;
  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

export async function ask<T>(
  path: string,
  options: {
    readonly method?: string;
    readonly body?: unknown;
    readonly headers?: Record<string, string>;
    /** Hears the answer line by line, while it comes. */
    readonly onLine?: (line: string) => void;
  } = {},
): Promise<T> {
  const { method = "GET", body, headers = {}, onLine } = options;
  let response: Response;
  try {
    response = await fetch(path, {
      method,
      headers: body === undefined ? headers : { ...headers, "content-type": "application/json" },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
  } catch {
    throw new ApiError("GATEWAY_UNREACHABLE", "The gateway does not answer; is it running?");
  }
  syncClock(response.headers.get("date"));
  const answer = onLine === undefined ? response.json() : byLines(response, onLine);
  const json = (await answer.catch(() => ({}))) as T & { error?: { code: string; message: string } };
  if (response.ok) return json;
  if (response.status === 401) store.lostLogin();
  throw new ApiError(
    json.error?.code ?? "INTERNAL",
    json.error?.message ?? `The gateway answered ${response.status}.`,
  );
}

async function byLines(response: Response, onLine: (line: string) => void): Promise<unknown> {
  const lines: string[] = [];
  let last = "";
  const decoder = new TextDecoder();
  for (const reader = response.body?.getReader(); ; ) {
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
  #closeStream: () => void = () => undefined;
  #painters = new Set<() => void>();
  #painting = false;
  readonly #readings = new Set<(event: ReadingsEvent) => void>();
  #tickedMs = nowMs();

  start(): void {
    every(1000, () => this.#tick());
    every(REFRESH_MS, () => {
      if (this.connection === "live") this.#state().catch(() => undefined);
    });
    this.open().catch(() => undefined);
  }

  /** Loads the session, then the whole state, then follows events. */
  async open(): Promise<void> {
    this.#closeStream();
    try {
      this.session = await ask<Session>("api/session");
      await this.#refresh();
      this.#listen();
    } catch (error) {
      if (error instanceof ApiError && error.code === "UNAUTHORIZED") return;
      this.#set("lost");
      after(RETRY_MS, () => void this.open());
    }
  }

  lostLogin(): void {
    this.#closeStream();
    this.session = undefined;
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
    requestAnimationFrame(() => {
      this.#painting = false;
      for (const paint of this.#painters) paint();
    });
  }

  #set(connection: Connection): void {
    this.connection = connection;
    this.changed();
  }

  /** Everything, once: from then on devices come by the stream. */
  async #refresh(): Promise<void> {
    const { model } = this;
    await this.#state();
    const here = new Set<string>();
    let after = "";
    do {
      const page = await ask<Devices>(`api/devices${after === "" ? "" : `?after=${after}`}`);
      for (const device of page.devices) {
        here.add(device.id);
        model.devices.set(device.id, device);
      }
      after = page.next ?? "";
    } while (after !== "");
    for (const id of model.devices.keys()) if (!here.has(id)) model.devices.delete(id);
    this.changed();
  }

  /** What no event tells of: the same few figures however large the fleet. */
  async #state(): Promise<void> {
    const { model } = this;
    const [info, health, { errors }, { alerts }] = await Promise.all([
      ask<typeof model.info>("api/info"),
      ask<typeof model.health>("api/health"),
      ask<{ errors: typeof model.errors }>("api/errors"),
      ask<{ alerts: typeof model.alerts }>("api/alerts"),
    ]);
    Object.assign(model, { info, health, errors, alerts });
    this.changed();
    // Boxes that do not answer take a while: nothing waits for them.
    if (info?.shared !== undefined) this.#site().catch(() => undefined);
  }

  async #site(): Promise<void> {
    this.model.site = await ask<typeof this.model.site>("api/site/boxes");
    this.changed();
  }

  #listen(): void {
    const end = this.model.info?.log.syncedOffset ?? 0;
    this.model.countFrom = end;
    this.#closeStream = openStream(`api/events?from=${Math.max(0, end - REPLAY_BYTES)}`, {
      open: () => {
        const back = this.connection === "lost";
        this.#set("live");
        if (back) this.#refresh().catch(() => undefined);
      },
      message: (data) => this.#take(JSON.parse(data)),
      lost: () => this.#set("lost"),
      closed: () => {
        this.#set("lost");
        after(RETRY_MS, () => void this.open());
      },
    });
  }

  #take(event: GatewayEvent): void {
    apply(this.model, event);
    if (event.type === "readings") for (const listener of this.#readings) listener(event);
    this.changed();
  }

  /** Ages grow and rates fall although nothing happens. */
  #tick(): void {
    const now = nowMs();
    tick(this.model, now - this.#tickedMs);
    this.#tickedMs = now;
    this.changed();
  }
}

export const store = new Store();

/** Paints the component again whenever the store has something new. */
export function useStore(): Store {
  const [, paint] = useReducer((count: number) => count + 1, 0);
  useEffect(() => store.onPaint(() => paint(undefined)), []);
  return store;
}
