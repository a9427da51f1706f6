/** The helper that runs a job on one node at a time, with elections that the test decides. */
import { expect, test } from "vitest";
import type { Lease } from "../../../host/cluster/coordination/coordination.ts";
import {
  runSingleton,
  type SingletonJob,
  untilAborted,
} from "../../../host/cluster/coordination/singleton.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";

function started(more: Partial<SingletonJob<Lease>> = {}) {
  const clock = new SimulatedClock();
  const steps: string[] = [];
  let election = Promise.withResolvers<Lease>();
  let lose = (): void => undefined;
  const lease: Lease = {
    isHeld: true,
    onLost: (listener) => {
      lose = listener;
      return () => undefined;
    },
    close: async () => void steps.push("resign"),
  };
  const singleton = runSingleton({
    clock,
    retryMs: 1000,
    elect: (signal) => {
      steps.push("stand");
      election = Promise.withResolvers();
      signal.addEventListener("abort", () => election.reject(signal.reason));
      return election.promise;
    },
    run: async (_lease, over) => {
      steps.push("begin");
      await untilAborted(over);
      await new Promise<void>((resolve) => clock.alarm(100, resolve));
      steps.push("end");
    },
    ...more,
  });
  /** Returns the steps that were taken in that time. */
  const after = async (ms: number) => {
    await clock.advance(ms);
    return steps.splice(0);
  };
  return {
    singleton,
    after,
    win: () => election.resolve(lease),
    fail: () => election.reject(new Error("no majority")),
    lose: () => lose(),
  };
}

test("a node resigns only when its job has ended, and then stands again", async () => {
  const { singleton, after, win, lose } = started();
  expect(await after(1)).toEqual(["stand"]);
  win();
  expect(await after(1)).toEqual(["begin"]);
  lose();
  expect(await after(99)).toEqual([]);
  expect(await after(2)).toEqual(["end", "resign", "stand"]);
  win();
  await after(1);
  const closed = singleton.close();
  expect(await after(5000)).toEqual(["end", "resign"]);
  await closed;
});

test("a node waits after a failed election, but not after it has made way", async () => {
  const { singleton, after, fail } = started();
  await after(1);
  fail();
  expect([await after(990), await after(20)]).toEqual([[], ["stand"]]);
  singleton.makeWay();
  expect(await after(1)).toEqual(["stand"]);
  await singleton.close();
});

test("a node does not stand while it may not, and gives back a lease that it wins while it closes", async () => {
  let isAble = false;
  const { singleton, after, win } = started({ mayStand: () => isAble });
  expect(await after(5500)).toEqual([]);
  isAble = true;
  expect(await after(1000)).toEqual(["stand"]);
  win();
  await singleton.close();
  expect(await after(1)).toEqual(["resign"]);
});
