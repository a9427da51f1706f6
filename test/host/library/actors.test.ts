// @module-tag slow
/** tardigrade/actors: supervision on a clock that stands still, and the same actors in three places. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import type { Worker } from "node:worker_threads";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import {
  actorSystem,
  actorThreads,
  type Context,
  connectActors,
  type Ref,
  type Supervision,
} from "../../../host/exports/actors.ts";
import { counter } from "../../support/concurrency/actors.ts";
import { code, expectLinearizable, KILLS, KILLS_MS, runExample } from "../../support/concurrency/rig.ts";
import { ManualClock, settle } from "../../support/manual-clock.ts";
import { until } from "../../support/until.ts";

const MODULE = new URL("../../support/concurrency/actors.ts", import.meta.url);
const threads = actorThreads(MODULE, { threads: 1 });
afterAll(() => threads.close());

function rig(supervision: Supervision = {}) {
  const clock = new ManualClock();
  const log: unknown[] = [];
  const system = actorSystem({
    ...supervision,
    clock,
    onFailure: () => undefined,
    onGiveUp: () => undefined,
  });
  const logged = (context: Context, name: string) => {
    log.push(`+${name}`);
    context.onStop(() => log.push(`-${name}`));
    return {
      note: (text: unknown) => void log.push(text),
      within: (call: (own: Context) => unknown) => call(context),
      fail: () => Promise.reject(new Error("asked to")),
      hang: () => new Promise(() => undefined),
    };
  };
  const told = async (afterMs = 0) => {
    await settle();
    await clock.advance(afterMs);
    return log.splice(0).join(" ");
  };
  return { clock, log, system, logged, told };
}

async function sockets(): Promise<[Socket, Socket]> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const near = connect((server.address() as AddressInfo).port, "127.0.0.1");
  const [far] = await once(server, "connection");
  server.close();
  onTestFinished(() => void [near.destroy(), far.destroy()]);
  return [near, far];
}

async function connected(offer: object) {
  const [near, far] = await sockets();
  connectActors(far, { offer });
  return connectActors(near);
}

test.each([
  ["one-for-one", "-b +b kept"],
  ["one-for-all", "-c -b -a +a +b +c kept"],
  ["rest-for-one", "-c -b +b +c kept"],
] as const)("%s", async (strategy, expected) => {
  const { system, logged, told } = rig({ strategy });
  const [, b] = ["a", "b", "c"].map((name) => system.spawn(logged, name));
  b?.tell("fail");
  b?.tell("note", "kept");
  expect(await told()).toBe(`+a +b +c ${expected}`);
});

test("too many restarts fail the parent, and at last the system; old ones do not count", async () => {
  const { system, logged, told } = rig({ restartsMax: 1, delayMs: 100 });
  const parent = system.spawn(logged, "parent");
  const failChild = (times: number) =>
    parent.tell("within", (context) => {
      context.supervise({ restartsMax: 1 });
      const child = context.spawn(logged, "child");
      for (let time = 0; time < times; time += 1) child.tell("fail");
    });
  failChild(2);
  expect(await told(99)).toBe("+parent +child -child +child -child -parent");
  expect(await told(5000)).toBe("+parent");
  parent.tell("fail");
  expect(await told(100)).toBe("-parent +parent");
  parent.tell("fail");
  expect(await system.stopped).toEqual(code("RETRIES_EXHAUSTED"));
  expect(() => system.spawn(counter)).toThrow("parent has stopped");
});

test("stop works off mailboxes, youngest first and children before their parent's end", async () => {
  const { system, logged, told } = rig();
  const [a, b] = [system.spawn(logged, "a"), system.spawn(logged, "b")];
  b.tell("within", (context) => context.spawn(logged, "child").tell("note", "last"));
  await system.stop();
  expect([await told(), a.tell("note", 1), await a.stopped]).toEqual([
    "+a +b +child last -child -b -a",
    false,
    undefined,
  ]);
});

test("a handler that hangs holds up neither those who ask nor a stop", async () => {
  const { system, logged, told, log } = rig();
  const ref = system.spawn(logged, "a", { stopMs: 100 });
  for (const timeoutMs of [9000, 10, 9000])
    ref.ask("hang", undefined, { timeoutMs }).catch((error) => log.push(error.code));
  void ref.stop();
  expect([await told(100), await told(100)]).toEqual(["+a TIMED_OUT", "-a SHARED_CLOSED SHARED_CLOSED"]);
});

test("a full mailbox refuses or drops its oldest, and send waits for room", async () => {
  const { system, logged, told } = rig();
  const strict = system.spawn(logged, "a", { mailboxMax: 2 });
  const abort = new AbortController();
  expect([1, 2, 3].map((n) => strict.tell("note", n))).toEqual([true, true, false]);
  const sent = [strict.ask("note", 4), strict.send("note", 5, abort), strict.send("note", 6)];
  abort.abort("no");
  expect(await Promise.all(sent.map((one) => one.catch((error) => error)))).toEqual([
    code("QUEUE_FULL"),
    "no",
    undefined,
  ]);
  expect(await told()).toBe("+a 1 2 6");
  const newest = system.spawn(logged, "b", { mailboxMax: 2, whenFull: "drop-oldest" });
  const dropped = newest.ask("note", 1);
  for (const n of [2, 3]) newest.tell("note", n);
  await expect(dropped).rejects.toEqual(code("QUEUE_FULL"));
  expect(await told()).toBe("+b 2 3");
});

test("timers and watches are called in turn, and end with their incarnation", async () => {
  const { system, logged, told, log, clock } = rig();
  const [a, b] = [system.spawn(logged, "a"), system.spawn(logged, "b", { restart: false })];
  a.tell("within", (context) => {
    context.every(10, () => log.push("tick"));
    context.after(5, () => log.push("cancelled"))();
    context.watch(b, (failure) => context.watch(b, () => log.push(failure)));
  });
  expect([await told(10), await told(10)]).toEqual(["+a +b tick", "tick"]);
  b.tell("fail");
  expect(await told()).toBe("-b Error: asked to");
  a.tell("fail");
  expect([await told(), clock.waiting]).toEqual(["-a +a", []]);
});

test("the methods of a class are handlers too", async () => {
  const ref = rig().system.spawn(() => new Set([1]));
  expect(await ref.ask("has", 1)).toBe(true);
});

test("an actor that keeps itself busy leaves the event loop its turns", async () => {
  let count = 0;
  const ref = rig().system.spawn(({ self }) => ({ again: () => ++count < 100_000 && self.tell("again") }));
  ref.tell("again");
  await settle();
  expect(count).toBeLessThan(5000);
  await ref.stop();
});

describe.each([
  ["in this thread", async () => ({})],
  ["on a thread", async () => ({ on: threads })],
  ["over TCP", async () => ({ on: await connected({ counter }) })],
])("%s", (_, place) => {
  test("a history of four askers is linearizable", async () => {
    await using system = rig().system;
    const ref = system.spawn(counter, 0, await place());
    let now = 0;
    const asker = async (input: number) => {
      const history = [];
      while (history.length < 40)
        history.push({ input, calledAt: now++, output: await ref.ask("add", input), returnedAt: now++ });
      return history;
    };
    expectLinearizable((await Promise.all([1, 2, 3, 4].map(asker))).flat(), {
      initial: 0,
      key: String,
      step: (count: number, input, output) => (output === count + input ? output : undefined),
    });
  });

  test("references travel, errors keep their code, and a restart ends the children", async () => {
    await using system = rig().system;
    const [ref, near] = [system.spawn(counter, 5, await place()), system.spawn(counter, 10)];
    expect(await ref.ask("relay", { to: near })).toBe(15);
    expect(await ref.ask("self")).toBe(ref);
    const data = { id: 1, name: "x".repeat(200_000), isYours: true, map: new Map([[1n, new Set([2])]]) };
    expect(await ref.ask("echo", data)).toEqual(data);
    const child = (await ref.ask("child")) as Ref;
    expect([await child.ask("add", 1), await ref.ask("add", 1)]).toEqual([101, 6]);
    await expect(ref.ask("fail")).rejects.toMatchObject({ name: "RangeError", code: "E_FAR" });
    expect([await ref.ask("add", 0), await child.stopped]).toEqual([5, code("E_FAR")]);
    // @ts-expect-error: no such handler
    await expect(ref.ask("constructor")).rejects.toEqual(code("NOT_FOUND"));
  });
});

test("a peer reaches what is offered only, and learns of the connection's end", async () => {
  const { system } = rig();
  const peer = await connected({ meter: system.spawn(counter, 1) });
  const meter = await peer.lookup("meter");
  await expect(peer.lookup("constructor")).rejects.toEqual(code("NOT_FOUND"));
  expect(await system.spawn(counter, 0, { on: peer, restart: false }).stopped).toEqual(code("NOT_FOUND"));
  await expect(meter.ask("echo", new Uint8Array(2 ** 20))).rejects.toThrow("split it");
  meter.tell("add", 1);
  await meter.send("add", 1);
  expect(await meter.ask("add", 1)).toBe(4);
  await peer.close();
  expect([await meter.stopped, meter.tell("add", 1)]).toEqual([code("SHARED_PEER_GONE"), false]);
});

test.each(["silent", "uses another protocol"])("a peer is given up: %s", async (why) => {
  const [[near, far], clock] = [await sockets(), new ManualClock()];
  const asked = connectActors(near, { clock, silenceMs: 3000 }).lookup("any").catch(String);
  far.on("error", () => undefined);
  if (why === "silent") for (const stepMs of [1000, 1000, 1000]) await clock.advance(stepMs);
  else far.write("HTTP/1.1 400 Bad Request\r\n");
  expect(await asked).toContain(why);
});

test(`${KILLS} killed workers cost one message each, and leave nobody hanging`, {
  timeout: KILLS_MS,
}, async () => {
  await using on = actorThreads(MODULE);
  let started = once(process, "worker");
  const ref = rig({ restartsMax: KILLS }).system.spawn(counter, 0, { on });
  for (let kill = 0; kill < KILLS; kill += 1) {
    const [worker] = (await started) as [Worker];
    started = once(process, "worker");
    const asked = Array.from({ length: 20 }, (_, n) => ref.ask("echo", n).catch((error) => error.code));
    await asked[kill % 10];
    await worker.terminate();
    expect([[], ["SHARED_PEER_GONE"]]).toContainEqual(
      (await Promise.all(asked)).filter((answer, n) => answer !== n),
    );
  }
  await ref.stop();
  await until("the idle thread has ended", () => on.threadCount === 0);
});

test("the example", async () => {
  expect(await runExample("actors")).toBe("meter restarts\n1200 W\n");
});
