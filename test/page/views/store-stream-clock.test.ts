// @module-tag own-process
/** How the page learns what happens: its requests, its event stream and its clock. */
import "../../support/page/window.ts";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { Listeners } from "../../support/page/elements.ts";
import {
  Answer,
  document,
  events,
  hold,
  html,
  isReadEvery,
  pass,
  reads,
  refusal,
  SECOND,
  serve,
  server,
  unreachable,
} from "../../support/page/window.ts";

const streams: Stream[] = [];
class Stream extends Listeners {
  static readonly CLOSED = 2;
  readonly url: string;
  readyState = 1;

  constructor(url: string) {
    super();
    this.url = url;
    streams.push(this);
  }

  close(): void {
    this.readyState = Stream.CLOSED;
  }
}
vi.stubGlobal("EventSource", Stream);

async function emit(type: string, event?: object): Promise<void> {
  const message = { type, data: event && JSON.stringify({ type, offset: 300_000, ...event }) };
  streams.at(-1)?.dispatchEvent(message);
  await pass();
}

const device = (id: string, more = {}) => ({
  id,
  state: "online",
  lastSeenMs: 0,
  metrics: [{ name: "t" }],
  counts: { readings: 0 },
  ...more,
});
const reading = (id: string, value: number) => ({
  device: id,
  readings: [{ metric: "t", timeMs: 5, value }],
});

beforeEach(() => {
  vi.resetModules();
  streams.length = 0;
  serve({
    "api/session": { role: "admin" },
    "api/info": { log: { syncedOffset: 300_000 } },
    "api/health": { state: "ok" },
    "api/errors": { errors: [] },
    "api/alerts": { alerts: [] },
    "api/silences": { silences: [] },
    "api/devices": { devices: [device("a")], next: "a" },
    "api/devices?after=a": { devices: [device("b")] },
  });
});

async function started() {
  const { store } = await import("../../../host/ui/store.ts");
  expect(store.verdict).toEqual({ mood: "plain", text: "Loading" });
  store.start();
  await pass();
  await emit("open");
  return store;
}

describe("the store", () => {
  test("reads all pages of devices, and follows the stream from a little before its end", async () => {
    const store = await started();
    expect([store.connection, store.verdict.text, store.answeredMs, [...store.model.devices.keys()]]).toEqual(
      ["live", "All is well", 0, ["a", "b"]],
    );
    expect(streams.map(({ url }) => url)).toEqual(["http://gateway.test/api/events?from=100000"]);
    expect([reads("api/info").length, reads("api/devices?").length, reads("boxes")]).toEqual([1, 1, []]);
    await emit("readings", reading("a", 1));
    await emit("readings", { ...reading("a", 1), offset: 299_999 });
    await pass(SECOND);
    expect(store.model.rates.get("a")).toBe(1);
    await pass(SECOND);
    expect(store.model.rates.get("a")).toBe(0.5);
    serve({ "api/info": { shared: {} }, "api/site/boxes": { boxes: [] } });
    expect([await isReadEvery(3 * SECOND, "api/info"), store.model.site]).toEqual([true, { boxes: [] }]);
  });

  test("reads the devices without the stream only if that does not open", async () => {
    const store = await started();
    reads();
    await pass(2 * SECOND);
    expect(reads("api/devices")).toEqual([]);
    await store.open();
    await pass(2 * SECOND);
    expect(reads("api/devices?")).toHaveLength(1);
  });

  test("paints the events of 300 ms together, and reads the alerts once after news of one", async () => {
    const store = await started();
    const paint = vi.fn();
    const stop = store.onPaint(paint);
    for (const [type, alertReads] of [
      ["log", 0],
      ["alert", 1],
      ["log", 0],
    ] as const) {
      reads();
      paint.mockClear();
      await emit(type, {});
      await pass(299);
      await emit(type, {});
      expect(paint).not.toHaveBeenCalled();
      await pass(1);
      expect([paint.mock.calls.length, reads("api/alerts").length]).toEqual([1 + alertReads, alertReads]);
    }
    stop();
    await pass(100);
    expect([paint.mock.calls.length, store.model.logCount]).toEqual([1, 4]);
  });

  test("does not let a slow list of devices undo the events that have overtaken it", async () => {
    const store = await started();
    await emit("device", { device: device("gone") });
    await emit("device", { device: device("c", { label: "Before" }) });
    const answer = hold("api/devices");
    await emit("open");
    await emit("device", { device: device("a", { label: "New" }) });
    await emit("device", { device: device("fresh") });
    await emit("readings", reading("c", 7));
    await emit("removed", { device: "b" });
    await answer({ devices: [device("a"), device("b"), device("c")] });
    expect(
      [...store.model.devices.values()].map(({ id, label, metrics }) => [id, label, metrics[0]?.value]),
    ).toEqual([
      ["a", "New", undefined],
      ["c", undefined, 7],
      ["fresh", undefined, undefined],
    ]);
  });

  test("does not let a slow list of alerts undo a newer one", async () => {
    const store = await started();
    serve({ "POST x": {} });
    const older = hold("api/alerts");
    void store.changeAlerts("x", { method: "POST" });
    await pass();
    serve({ "api/alerts": { alerts: ["new"] } });
    await store.changeAlerts("x", { method: "POST" });
    await older({ alerts: ["old"] });
    expect(store.model.alerts).toEqual(["new"]);
  });

  test("asks nothing while the stream is lost, and reads everything when it is back", async () => {
    const store = await started();
    await emit("error");
    expect([store.verdict.mood, await isReadEvery(5 * SECOND, "api/")]).toEqual(["bad", false]);
    await emit("open");
    expect([store.connection, reads("api/info").length]).toEqual(["live", 1]);
  });

  test("opens again two seconds after a refusal, until it must log in", async () => {
    const store = await started();
    serve({ "api/session": unreachable });
    streams[0]?.close();
    await emit("error");
    expect([store.connection, await isReadEvery(2 * SECOND, "api/session")]).toEqual(["lost", true]);
    serve({ "api/session": refusal("UNAUTHORIZED", "No.", 401) });
    expect([
      await isReadEvery(2 * SECOND, "api/session"),
      await isReadEvery(2 * SECOND, "api/session"),
    ]).toEqual([true, false]);
    expect([store.session, store.verdict.text]).toEqual([undefined, "Log in to see the site"]);
  });

  test("ends a log-in and its stream only for the refusal of a request from that log-in", async () => {
    const store = await started();
    const { ask } = await import("../../../host/ui/store.ts");
    const answer = hold("x");
    const early = ask("x").catch((error) => error);
    await store.open();
    await answer(new Answer({ status: 401 }));
    expect(await early).toMatchObject({ code: "INTERNAL", message: "The gateway answered 401." });
    expect([store.connection, streams.map(({ readyState }) => readyState)]).toEqual(["live", [2, 1]]);
    await ask("x", { body: 1 }).catch(() => {});
    expect([store.connection, streams[1]?.readyState, server.requests.at(-1)?.headers]).toEqual([
      "login",
      2,
      { "content-type": "application/json" },
    ]);
    serve({ x: {} });
    await expect(ask("x", { signal: AbortSignal.abort() })).rejects.toThrow("aborted");
  });
});

test("the clock follows the gateway's from a difference of three seconds, and a simulation's speed", async () => {
  const { ask } = await import("../../../host/ui/store.ts");
  const { nowMs, isClockSimulated } = await import("../../../host/ui/clock.ts");
  const aheadAfter = async (headers: Record<string, string>) => {
    serve({ x: new Answer({ headers }) });
    await ask("x");
    return nowMs() - Date.now();
  };
  const date = (aheadMs: number) => ({ date: new Date(Date.now() + aheadMs).toISOString() });
  await pass(SECOND);
  expect([
    await aheadAfter(date(2999)),
    await aheadAfter(date(-3000)),
    await aheadAfter({}),
    isClockSimulated(),
  ]).toEqual([0, -3000, -3000, false]);
  await aheadAfter({ ...date(0), "tardigrade-clock-speed": "60" });
  await pass(SECOND);
  expect([nowMs() - Date.now(), isClockSimulated()]).toEqual([59 * SECOND, true]);
});

test("a tab joins the shared worker's stream, leaves it while hidden, and passes on what it hears", async () => {
  const port = { postMessage: vi.fn(), close: vi.fn(), onmessage: (_message: object) => {} };
  vi.stubGlobal(
    "SharedWorker",
    class {
      port = port;
    },
  );
  const meta = html.appendChild(document.createElement("meta"));
  for (const name of ["name", "content"]) meta.setAttribute(name, "stream");
  onTestFinished(() => meta.remove());
  const { openStream } = await import("../../../host/ui/stream.ts");
  const heard: string[] = [];
  const close = openStream("api/events", {
    open: () => heard.push("open"),
    message: (data) => heard.push(data),
    lost: vi.fn(),
    closed: vi.fn(),
  });
  for (const data of ["open", ["a", "b"]]) port.onmessage({ data });
  for (const event of [{ type: "pageshow" }, { type: "pagehide" }, { type: "pageshow", persisted: true }])
    events.dispatchEvent(event);
  close();
  const join = { join: "http://gateway.test/api/events" };
  expect([heard, port.postMessage.mock.calls.flat(), port.close.mock.calls.length, events.listeners]).toEqual(
    [["open", "a", "b"], [join, "leave", join, "leave"], 1, []],
  );
});
