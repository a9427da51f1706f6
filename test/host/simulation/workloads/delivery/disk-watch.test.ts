/** The judge of "acknowledged means on two disks", which also says when a disk may be destroyed. */
import { expect, test, vi } from "vitest";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";
import type { SimulatedNode } from "../../../../../host/simulation/tools/site/node.ts";
import { DiskWatch } from "../../../../../host/simulation/workloads/delivery/disk-watch.ts";
import { standIn } from "../../../../support/stand-in.ts";

const MESSAGE = { boot: 1, seq: 2 };

function site() {
  const clock = new SimulatedClock();
  const watch = new DiskWatch(clock, 3);
  const start = (isAlive = true) => {
    const node = standIn<SimulatedNode>({ process: { isAlive } });
    const runs = { isJoined: true, all: [] as object[] };
    const host = {
      copies: { isAlone: false },
      log: { syncedEnd: 0 },
      projection: { runs },
      row: (): object | undefined => undefined,
    };
    const onDurable = vi.fn();
    Object.assign(host, { appender: { onDurable } });
    watch.feature(node)(standIn(host));
    watch.opened(node);
    const sync = (place = 5) =>
      onDurable.mock.calls[0]?.[0]([
        { device: "b1", origin: { run: 7, place }, body: { type: "message", message: MESSAGE } },
      ]);
    return { node, host, runs, sync };
  };
  return {
    clock,
    watch,
    start,
    a: start(),
    b: start(),
    c: start(),
    judge: () => watch.judgeDurable("b1", MESSAGE),
  };
}

test("a message may be acknowledged once two disks have it, in the log or in the state", () => {
  const { watch, a, b, start, judge } = site();
  expect(judge()).toContain("on 0 disks");
  a.sync();
  start(false).sync();
  expect(judge()).toBe("b1: message 2 of boot 1 was acknowledged while it was on 1 disks, without ONE_COPY");
  b.host.row = () => ({ numbers: [{ boot: 1, to: 2 }] });
  expect(judge()).toBeUndefined();
  watch.lose(a.node);
  watch.lose(a.node);
  expect([judge(), watch.lostCount, watch.areJoined]).toEqual([undefined, 1, false]);
});

test("one disk is enough while its node is alone, and for five seconds more", () => {
  const { clock, a, b, judge } = site();
  a.sync();
  b.host.copies.isAlone = true;
  expect(judge()).toBeDefined();
  a.host.copies.isAlone = true;
  expect(judge()).toBeUndefined();
  a.host.copies.isAlone = false;
  clock.advanceSync(4999);
  expect(judge()).toBeUndefined();
  clock.advanceSync(1);
  expect(judge()).toBeDefined();
});

test("a node that has died is no longer excused", () => {
  const { clock, watch, a, judge } = site();
  a.sync();
  a.host.copies.isAlone = true;
  watch.dies(a.node);
  expect(judge()).toBeUndefined();
  clock.advanceSync(5000);
  expect(judge()).toBeDefined();
});

test("a disk may be lost when another has what it took alone, up to two looks after the alert", () => {
  const { clock, watch, a, b, c } = site();
  expect([watch.mayLose(a.node), watch.mayLose(standIn({})), watch.isAlone(standIn({}))]).toEqual([
    true,
    false,
    false,
  ]);
  a.host.copies.isAlone = true;
  clock.advanceSync(400);
  a.host.copies.isAlone = false;
  clock.advanceSync(700);
  a.sync(5);
  clock.advanceSync(101);
  a.sync(6);
  b.sync(4);
  expect(watch.mayLose(a.node)).toBe(false);
  b.sync(5);
  expect(watch.mayLose(a.node)).toBe(true);
  c.runs.isJoined = false;
  expect(watch.mayLose(a.node)).toBe(false);
});

test("after the loss of a disk, no other may go before its records are copied again", () => {
  const { watch, a, b, c, start } = site();
  a.sync();
  watch.lose(b.node);
  start();
  expect(watch.mayLose(a.node)).toBe(false);
  c.sync();
  expect(watch.mayLose(a.node)).toBe(true);
});

test("disks are in sync when each has the last place of every run", () => {
  const { watch, a, b, c } = site();
  a.runs.all = [
    { run: 6, isOwn: true, end: 1, place: -1 },
    { run: 7, isOwn: true, end: 9, place: 3 },
  ];
  b.runs.all = [{ run: 7, place: 5 }];
  c.sync(5);
  a.host.log.syncedEnd = 5;
  expect(watch.areInSync).toBe(false);
  a.host.log.syncedEnd = 6;
  expect(watch.areInSync).toBe(true);
  b.runs.all.push({ run: 8, place: 0 });
  expect(watch.areInSync).toBe(false);
});
