// @module-tag slow
/** The rules of OTP's supervisors that actors follow: order of starts, counting, delays, and giving up. */
import { expect, test } from "vitest";
import {
  actorSystem,
  actorThreads,
  type Supervision,
  TardigradeError,
} from "../../../host/exports/actors.ts";
import { counter, dependent } from "../../support/concurrency/actors.ts";
import { code } from "../../support/concurrency/rig.ts";
import { ManualClock, settle } from "../../support/manual-clock.ts";
import { ROOT, run } from "../../support/processes.ts";

const MODULE = new URL("../../support/concurrency/actors.ts", import.meta.url);
const nothing = (): void => undefined;

function rig(supervision: Supervision = {}) {
  const clock = new ManualClock();
  const log: string[] = [];
  const system = actorSystem({ ...supervision, clock, onFailure: nothing, onGiveUp: nothing });
  /** Spawns an actor whose start takes `startMs`, and fails the first `failures` times. */
  const spawn = (name: string, startMs = 0, failures = 0) => {
    let starts = 0;
    return system.spawn(async () => {
      if (startMs > 0) await new Promise<void>((resolve) => clock.alarm(startMs, resolve));
      starts += 1;
      if (starts <= failures) throw new Error("cannot start");
      log.push(name);
      return {
        note: (text: string) => void log.push(text),
        fail: () => Promise.reject(new Error("asked to")),
      };
    });
  };
  const after = async (...stepsMs: number[]): Promise<string> => {
    await settle();
    for (const stepMs of stepsMs) await clock.advance(stepMs);
    return log.splice(0).join(" ");
  };
  return { system, spawn, after };
}

test.each([
  ["one-for-one", "database"],
  ["rest-for-one", "database web"],
  ["one-for-all", "log database web"],
] as const)("with %s, a child starts when the one before it has started", async (strategy, restarted) => {
  const { spawn, after } = rig({ strategy });
  const [, database] = [spawn("log"), spawn("database", 50), spawn("web")];
  expect([await after(49), await after(1)]).toEqual(["log", "database web"]);
  database.tell("fail");
  expect(await after(50)).toBe(restarted);
});

test.each([
  [{ strategy: "rest-for-one" }, "database web"],
  [{ strategy: "one-for-one" }, "web database"],
  [{ strategy: "rest-for-one", startInOrder: false }, "web web database"],
] as const)("after a start that fails, with %j", async (supervision, expected) => {
  const { spawn, after } = rig(supervision);
  spawn("database", 50, 1);
  spawn("web");
  expect(await after(50, 50)).toBe(expected);
});

test("a starting actor gets its answer from a later sibling, and the others keep their order", async () => {
  const { system, spawn, after } = rig({ strategy: "one-for-all" });
  const first = system.spawn(async () => {
    await settle();
    await settings.ask("note", "answered");
    return { fail: () => Promise.reject(new Error("asked to")) };
  });
  const [web, settings] = [spawn("web"), spawn("settings", 50)];
  for (let start = 0; start < 2; start += 1) {
    await after(0);
    void web.ask("note", "asked from outside");
    expect(await after(50)).toBe("settings answered web asked from outside");
    first.tell("fail");
  }
  await after(0, 50);
  await system.stop();
});

test.each(["this", "another"])(
  "an actor that starts on %s thread reaches a later sibling through a third",
  async (where) => {
    await using on = actorThreads(MODULE, { threads: 1 });
    await using system = rig().system;
    const directory = system.spawn(() => ({ port: () => settings.ask("port") }));
    const server = system.spawn(dependent, directory, where === "this" ? {} : { on });
    const settings = system.spawn(() => ({ port: () => 8080 }));
    expect(await server.ask("port")).toBe(8080);
  },
);

test("a child that is stopped before its turn still handles its messages", async () => {
  const { system, spawn, after } = rig();
  spawn("database", 50);
  spawn("web").tell("note", "handled");
  void system.stop();
  expect([await after(50), await system.stopped]).toEqual(["database web handled", undefined]);
});

test("the restart delays of unrelated children do not add up", async () => {
  const { spawn, after } = rig({ delayMs: 100 });
  const refs = ["a", "b", "c"].map((name) => spawn(name));
  await after();
  for (const ref of refs) ref.tell("fail");
  expect([await after(99), await after(1)]).toEqual(["", "a b c"]);
});

test("a crash of a thread counts once, and each restart on closed threads counts", async () => {
  const on = actorThreads(MODULE, { threads: 1 });
  const { system } = rig({ restartsMax: 1 });
  const started = new Promise<{ terminate(): Promise<number> }>((resolve) => process.once("worker", resolve));
  const refs = [1, 2, 3, 4].map((start) => system.spawn(counter, start, { on }));
  const counts = () => Promise.all(refs.map((ref) => ref.ask("add", 10)));
  await counts();
  await (await started).terminate();
  await settle();
  expect(await counts()).toEqual([11, 12, 13, 14]);
  await on.close();
  expect(await system.stopped).toEqual(code("RETRIES_EXHAUSTED"));
});

test("a connection that stays closed does not restart its actors for ever", async () => {
  const { system } = rig();
  const closed = new TardigradeError("SHARED_PEER_GONE", "It has ended.");
  for (const start of [1, 2]) system.spawn(counter, start, { on: { start: () => Promise.reject(closed) } });
  expect(await system.stopped).toEqual(code("RETRIES_EXHAUSTED"));
});

test.concurrent.each([
  ["", "setInterval(() => {}, 1000)", 1, ""],
  ["", "console.log((await system.stopped).code)", 1, "RETRIES_EXHAUSTED\n"],
  ["onGiveUp: (error) => console.log(error.code)", "", 0, "RETRIES_EXHAUSTED\n"],
])("a system that gives up: {%s} %s", async (option, rest, code, stdout) => {
  const program = `import { actorSystem } from "./host/exports/actors.ts";
    const system = actorSystem({ restartsMax: 0, ${option} });
    await system.spawn(() => ({})).ask("missing").catch(() => {});
    ${rest}`;
  expect(await run(process.execPath, ["--input-type=module", "-e", program], { cwd: ROOT })).toMatchObject({
    code,
    stdout,
  });
});
