/**
 * Gives the test's process the globals of a browser, with a manual clock and a server whose answers the test sets.
 * Import it first, and only in a file with the tag `own-process`. The time is 2026-03-01 12:00 in UTC.
 */
import { options } from "preact";
import { afterEach, vi } from "vitest";
import { ManualClock, settle } from "../manual-clock.ts";
import { Element, focus, Listeners } from "./elements.ts";

export const NOW_MS = Date.UTC(2026, 2, 1, 12);
export const SECOND = 1000;
export const MINUTE = 60_000;
export const HOUR = 3_600_000;
export const DAY = 86_400_000;

let clock = new ManualClock();
export const events = new Listeners();
export const html = new Element("html");
export const root = html.appendChild(new Element("div"));
/** The functions that stop the running intervals. */
export const intervals = new Set<() => void>();
export const observers = new Set<Observer>();
/** The calls of the canvases since they were last cleared, each with the colour that was set. */
export const drawn: { readonly call: string; readonly args: readonly unknown[]; readonly color: string }[] =
  [];

export const browser = {
  /** The user's answer to each question. */
  agrees: true,
  isDark: false,
  /** What the page has made the browser do, such as `print` or `pushState #/logs`. */
  deeds: [] as string[],
  stored: new Map<string, string>(),
};

export interface Request {
  readonly path: string;
  readonly body: unknown;
  readonly headers: Readonly<Record<string, string>>;
  readonly signal: AbortSignal | null | undefined;
}

/** An answer with another status, or with headers. */
export class Answer {
  readonly init: {
    readonly status?: number;
    readonly json?: unknown;
    readonly headers?: Record<string, string>;
  };
  readonly chunks: AsyncIterable<string> | undefined;

  constructor(init: Answer["init"], chunks?: AsyncIterable<string>) {
    this.init = init;
    this.chunks = chunks;
  }
}

export const server = {
  /** By path, or by method and path. A function computes the answer, and a request without one waits for ever. */
  answers: {} as Record<string, unknown>,
  requests: [] as (Request & { readonly method: string })[],
};

async function fetch(path: string, init: RequestInit = {}): Promise<object> {
  const { method = "GET", signal } = init;
  const body = typeof init.body === "string" ? JSON.parse(init.body) : init.body;
  const request = { method, path, body, headers: Object(init.headers), signal };
  server.requests.push(request);
  const key = (method === "GET" ? "" : `${method} `) + path;
  const given = server.answers[key] ?? server.answers[key.replace(/\?.*/, "")] ?? new Promise(() => {});
  const answer = await (typeof given === "function" ? given(request) : given);
  const {
    init: { status = 200, json, headers = {} },
    chunks,
  } = answer instanceof Answer ? answer : new Answer({ json: answer });
  const reader = chunks?.[Symbol.asyncIterator]();
  const read = async () => {
    const { done = false, value } = (await reader?.next()) ?? {};
    return { done, value: new TextEncoder().encode(value) };
  };
  return {
    ok: status < 400,
    status,
    headers: { has: (name: string) => name in headers, get: (name: string) => headers[name] ?? null },
    json: async () => JSON.parse(JSON.stringify(json)),
    text: async () => json,
    blob: async () => json,
    body: { getReader: () => ({ read }) },
  };
}

class Observer {
  readonly hear: (entries: readonly object[]) => void;
  element: Element | undefined;

  constructor(hear: Observer["hear"]) {
    this.hear = hear;
  }

  observe(element: Element): void {
    this.element = element;
    observers.add(this);
  }

  disconnect(): void {
    observers.delete(this);
  }
}

/** Records each call of a method that the target lacks. */
function recording<T extends object>(target: T, record: (call: string, args: unknown[]) => void): T {
  const method =
    (call: string) =>
    (...args: unknown[]) =>
      record(call, args);
  return new Proxy(target, {
    get: (own, name: string) => (name in own ? Reflect.get(own, name) : method(name)),
  });
}

/** A character is seven pixels wide. */
function getContext(): object {
  const pen = { fillStyle: "", strokeStyle: "", measureText: (text: string) => ({ width: 7 * text.length }) };
  return recording(pen, (call, args) => {
    if (call === "clearRect") drawn.length = 0;
    drawn.push({ call, args, color: call.startsWith("fill") ? pen.fillStyle : pen.strokeStyle });
  });
}

function Path2D(start?: string | { steps: unknown[][] }): object {
  const steps: unknown[][] = typeof start === "string" ? [[start]] : [...(start?.steps ?? [])];
  const addPath = (other: { steps: unknown[][] }) => steps.push(...other.steps);
  return recording({ steps, addPath }, (call, args) => steps.push([call, ...args]));
}

function FormData(form: Element): Map<string, unknown> {
  const fields = form
    .querySelectorAll("[name]")
    .filter((one) => !one.matches('[type="checkbox"]') || one.checked);
  const valueIn = (field: Element) =>
    field.matches('[type="file"]') ? (field.files?.[0] ?? new Blob()) : field.value;
  return new Map(fields.map((field) => [field.getAttribute("name") ?? "", valueIn(field)]));
}

function setInterval(call: () => void, intervalMs: number): () => void {
  const tick = (): void => {
    cancel = clock.alarm(intervalMs, tick);
    call();
  };
  let cancel = clock.alarm(intervalMs, tick);
  const stop = (): void => {
    cancel();
    intervals.delete(stop);
  };
  intervals.add(stop);
  return stop;
}

const noted =
  (deed: string) =>
  (...args: unknown[]) =>
    void browser.deeds.push([deed, ...args].join(" "));
const changeState = (how: string) => (state: unknown, _title: string, hash?: string) => {
  history.state = state;
  if (hash === undefined) return;
  location.hash = hash;
  if (how === "pushState") noted(how)(hash);
};
const history = {
  state: null as unknown,
  pushState: changeState("pushState"),
  replaceState: changeState(""),
};
export const location = Object.assign(new URL("http://gateway.test/"), {
  assign: noted("assign"),
  replace: noted("replace"),
  reload: noted("reload"),
});
export const darkTheme = Object.assign(new Listeners(), { onchange: null as (() => void) | null });
Object.defineProperty(darkTheme, "matches", { get: () => browser.isDark });

export const document = Object.defineProperty(
  Object.assign(new Listeners(), {
    title: "",
    baseURI: location.href,
    documentElement: html,
    createTextNode: (data: string) => new Element("", data),
    createElementNS: (_namespace: string, name: string) => new Element(name),
    createElement: (name: string) => Object.assign(new Element(name), { getContext }),
    getElementById: () => root,
    querySelector: (selectors: string) => html.querySelector(selectors),
  }),
  "activeElement",
  { get: () => focus.element },
);

const { addEventListener, removeEventListener, dispatchEvent } = events;
const globals = {
  addEventListener,
  removeEventListener,
  dispatchEvent,
  document,
  location,
  history,
  fetch,
  HTMLElement: Element,
  FormData,
  Path2D,
  setInterval,
  clearInterval: (stop: () => void) => stop(),
  setTimeout: (call: () => void, delayMs = 0) => clock.alarm(delayMs, call),
  clearTimeout: (cancel?: () => void) => cancel?.(),
  window: new Listeners(),
  devicePixelRatio: 2,
  scrollY: 0,
  scrollTo: noted("scrollTo"),
  print: noted("print"),
  confirm: (question: string) => browser.deeds.push(question) && browser.agrees,
  matchMedia: () => darkTheme,
  // A colour is named after its variable, as in rgb(--bad).
  getComputedStyle: ({ style }: Element) => ({
    outlineColor: String(style.outlineColor).replace("var", "rgb"),
  }),
  localStorage: {
    getItem: (key: string) => browser.stored.get(key) ?? null,
    setItem: (key: string, value: string) => browser.stored.set(key, value),
    removeItem: (key: string) => browser.stored.delete(key),
  },
  IntersectionObserver: class IntersectionObserver extends Observer {},
  ResizeObserver: class ResizeObserver extends Observer {},
};
for (const [name, value] of Object.entries(globals)) vi.stubGlobal(name, value);
options.requestAnimationFrame = queueMicrotask;

// The reader lives in UTC and writes American English, whatever the machine's settings are.
process.env.TZ = "UTC";
Date.now = () => NOW_MS + clock.nowMs;
Object.assign(globalThis, { performance: { now: () => clock.nowMs } });
const [{ NumberFormat }, { toLocaleDateString }] = [Intl, Date.prototype];
Object.assign(Intl, {
  NumberFormat: new Proxy(NumberFormat, {
    construct: (_, [locale = "en-US", how]) => new NumberFormat(locale, how),
  }),
});
const COUNT = new NumberFormat("en-US");
Object.assign(Number.prototype, {
  toLocaleString(this: number, _locale?: string, how?: Intl.NumberFormatOptions) {
    return (how ? new NumberFormat("en-US", how) : COUNT).format(this);
  },
});
Object.assign(Date.prototype, {
  toLocaleDateString(this: Date, locale = "en-US", how?: Intl.DateTimeFormatOptions) {
    return toLocaleDateString.call(this, locale, how);
  },
});

/** Lets time pass. Each timer fires at its own time, and what it has begun ends before the next one fires. */
export async function pass(ms = 0): Promise<void> {
  await settle();
  const endMs = clock.nowMs + ms;
  for (let next = Math.min(...clock.waiting); clock.nowMs + next <= endMs; next = Math.min(...clock.waiting))
    await clock.advance(next);
  clock.nowMs = endMs;
}

/** Sets further answers of the server. */
export function serve(answers: Readonly<Record<string, unknown>>): void {
  Object.assign(server.answers, answers);
}

export function refusal(code: string, message: string, status = 400, context = {}): Answer {
  return new Answer({ status, json: { error: { code, message, context } } });
}

export const unreachable = (): Promise<never> => Promise.reject(new TypeError("Failed to fetch"));

/** Holds back the next answer to a route, until the returned function gives it. */
export function hold(route: string): (answer: unknown) => Promise<void> {
  const { promise, resolve } = Promise.withResolvers();
  serve({ [route]: promise });
  return (answer) => {
    resolve(answer);
    return pass();
  };
}

/** Returns the paths with this text that were read since the last call, and forgets them. */
export function reads(text = ""): string[] {
  return take(({ method, path }) => method === "GET" && path.includes(text)).map(({ path }) => path);
}

/** Returns the other requests since the last call, each as its route and its body. */
export function writes(): unknown[][] {
  return take(({ method }) => method !== "GET").map(({ method, path, body }) => [`${method} ${path}`, body]);
}

/** Returns what the browser has been made to do since the last call. */
export function deeds(): string[] {
  return browser.deeds.splice(0);
}

/** Checks that a route is read again after exactly this time. */
export async function isReadEvery(intervalMs: number, text: string): Promise<boolean> {
  reads(text);
  await pass(intervalMs - 1);
  const early = reads(text);
  await pass(1);
  return early.length === 0 && reads(text).length > 0;
}

function take(isWanted: (request: (typeof server.requests)[number]) => boolean): typeof server.requests {
  const wanted = server.requests.filter(isWanted);
  server.requests = server.requests.filter((request) => !isWanted(request));
  return wanted;
}

afterEach(async () => {
  for (const stop of intervals) stop();
  await pass();
  clock = new ManualClock();
  Object.assign(server, { answers: {}, requests: [] });
  Object.assign(browser, { agrees: true, isDark: false, deeds: [], stored: new Map() });
  Object.assign(location, { hash: "", pathname: "/" });
  history.state = null;
  focus.element = undefined;
  events.listeners.length = 0;
});
