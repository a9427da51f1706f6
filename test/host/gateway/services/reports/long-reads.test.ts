/** Long reads on a clock that only their own steps move. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { type Steps, waitFor } from "../../../../../host/core/steps.ts";
import {
  DEADLINE_MS,
  LONG_READS_MAX,
  LongReads,
  READS_MAX,
  SLICE_MS,
} from "../../../../../host/model/long-reads.ts";

function rig() {
  const seen = { nowMs: 0, turnMs: 0, stallMs: 0, released: 0 };
  const reads = new LongReads({
    wallMs: () => 0,
    monotonicMs: () => seen.nowMs,
    alarm: (_delayMs, call) => {
      const timer = setImmediate(() => {
        seen.turnMs = seen.nowMs;
        call();
      });
      return () => clearImmediate(timer);
    },
  });
  /** Returns when it ended. */
  function* work(steps: number, stepMs = 1): Steps<number> {
    try {
      for (let step = 0; step < steps; step += 1) {
        seen.nowMs += stepMs;
        seen.stallMs = Math.max(seen.stallMs, seen.nowMs - seen.turnMs);
        yield;
      }
      return seen.nowMs;
    } finally {
      seen.released += 1;
    }
  }
  return { seen, reads, work };
}

test("many reads share one slice, the oldest end first, and a short one overtakes them", async () => {
  const { seen, reads, work } = rig();
  const endsMs = await Promise.all([...Array(12).fill(400), 3].map((steps) => reads.run(work(steps))));
  expect(seen.stallMs).toBe(SLICE_MS);
  expect(endsMs[0]).toBeLessThan((LONG_READS_MAX + 1) * 400);
  expect(endsMs.at(-1)).toBeLessThan(100);
});

test("a read ends at its deadline, when its caller leaves and when the gateway stops", async () => {
  const { seen, reads, work } = rig();
  await expect(reads.run(work(100, 1000))).rejects.toMatchObject({ code: "TIMED_OUT" });
  expect(seen.nowMs).toBe(DEADLINE_MS);
  const caller = new AbortController();
  const left = reads.run(work(1000), caller);
  await nextTurn();
  caller.abort(new Error("gone"));
  await expect(left).rejects.toThrow("gone");
  const stopped = reads.run(work(1000));
  reads.close();
  await expect(stopped).rejects.toThrow("stopping");
  expect(seen.released).toBe(3);
});

test("one read too many is refused, and those that fail make room", async () => {
  const { reads, work } = rig();
  const answer = Promise.withResolvers();
  const waiting = Promise.all(Array.from({ length: READS_MAX }, () => reads.run(waitFor(answer.promise))));
  await expect(reads.run(work(1))).rejects.toMatchObject({ code: "QUEUE_FULL" });
  answer.reject(new Error("no database"));
  await expect(waiting).rejects.toThrow("no database");
  expect(await reads.run(work(1))).toBe(1);
});
