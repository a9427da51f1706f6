/** The shipped scheduler, access by access: a submitter and two workers with two slots each. */
import assert from "node:assert/strict";
import { test } from "vitest";
import { STATE, SUBMITTER_EVENT, WORKERS_EVENT } from "../../host/concurrency/tasks/slots.ts";
import { expectEveryInterleaving, type Raw, type Tools } from "./replay.ts";

const AT = 128;
/** The first slot of worker 1. */
const FORK = 2;
const empty = (raw: Raw) => raw.schedulerInit(AT, 3, 2);
const queued =
  (...slots: number[]) =>
  (raw: Raw) => {
    empty(raw);
    for (const slot of slots) raw.taskSubmit(AT, slot, 1, -1);
  };
const worker =
  (thread: number) =>
  ({ raw, note }: Pick<Tools<number>, "raw" | "note">) => {
    const slot = raw.taskTake(AT, thread);
    if (slot < 0) return;
    note(slot);
    raw.taskFinish(AT, slot);
  };

test("of two forks, owner and thief run one each, and the owner hears of both", () => {
  expectEveryInterleaving<number>({
    setup: queued(FORK, FORK + 1),
    threads: [worker(1), worker(2)],
    check: (ran, raw) =>
      assert.deepEqual([ran, raw.schedulerTakeNews(AT, 1, 0)], [[[FORK + 1], [FORK]], 0b11]),
  });
});

test("neither a worker nor the submitter misses a wake-up", () => {
  expectEveryInterleaving<number>({
    setup: empty,
    threads: [
      ({ raw, until, note }) => {
        raw.taskSubmit(AT, 0, 1, -1);
        until(AT + SUBMITTER_EVENT, () => raw.schedulerFindNews(AT, 0, 0) >= 0);
        note(raw.taskState(AT, 0));
      },
      (tools) => {
        tools.until(AT + WORKERS_EVENT, () => tools.raw.schedulerHasWork(AT) !== 0);
        worker(1)(tools);
      },
    ],
    check: (notes) => assert.deepEqual(notes, [[STATE.done], [0]]),
  });
});

test.each([0, FORK])(
  "wherever a worker is killed, slot %i begins once at most and its owner hears how it ended",
  (slot) => {
    const owner = slot / 2;
    // It watches, so that the search counts these words as shared and stops between them.
    const other = (tools: Tools<number>) => {
      worker(2)(tools);
      tools.raw.schedulerFindNews(AT, owner, 0);
    };
    expectEveryInterleaving<number>({
      setup: queued(slot),
      threads: [worker(1), other],
      killed: 0,
      check: (notes, raw) => {
        const ran = notes.flat();
        raw.schedulerRecover(AT, 1);
        worker(2)({ raw, note: (one) => ran.push(one) });
        const allowed: number[][] = [[STATE.lost], [STATE.done, STATE.crashed]];
        assert(allowed[ran.length]?.includes(raw.taskState(AT, slot)));
        assert.equal(raw.schedulerTakeNews(AT, owner, 0), 1);
        assert.equal(raw.taskIsCancelled(AT, slot), owner);
        raw.taskSubmit(AT, FORK + 1, 1, -1);
        assert.equal(raw.taskTake(AT, 2), FORK + 1);
      },
    });
  },
);

test("recovery beside a living worker that forks and takes: the task runs or is given back, never both", () => {
  const forker = (tools: Tools<number>) => {
    tools.raw.taskSubmit(AT, FORK, 1, -1);
    worker(1)(tools);
  };
  expectEveryInterleaving<number>({
    setup: empty,
    threads: [
      forker,
      ({ raw, note }) => {
        raw.schedulerRecover(AT, 2);
        note(raw.taskState(AT, FORK));
      },
    ],
    check: ([ran = [], seen], raw) => {
      assert.equal(seen?.[0] === STATE.lost, ran.length === 0);
      assert.equal(raw.schedulerTakeNews(AT, 1, 0), 1);
    },
  });
});

test("news that comes while news is taken is kept, and a cancel reaches forks", () => {
  expectEveryInterleaving<number>({
    setup: queued(0),
    threads: [
      ({ raw, note }) => {
        raw.taskCancel(AT, 0);
        if (raw.schedulerTakeNews(AT, 0, 0)) note(raw.taskProgress(AT, 0));
      },
      ({ raw }) => {
        raw.taskSubmit(AT, FORK, 1, raw.taskTake(AT, 1));
        for (const progress of [0.1, 0.7]) raw.taskReport(AT, 0, progress);
      },
    ],
    check: ([noted], raw) => {
      const seen = noted?.[0];
      assert(seen === 0.7 || (seen !== 0 && raw.schedulerTakeNews(AT, 0, 0) === 1));
      assert(raw.taskIsCancelled(AT, FORK));
    },
  });
});
