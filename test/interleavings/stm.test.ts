// @module-tag slow
/** The shipped engine on the shipped WebAssembly, access by access. */
import assert from "node:assert/strict";
import { test } from "vitest";
import { Engine, type EngineOptions, RETRY } from "../../host/library/stm/engine.ts";
import { COMMITS_EVENT, TURNS_EVENT } from "../../host/library/stm/region.ts";
import { expectEveryInterleaving, type Raw, type Tools } from "./replay.ts";

const AT = 128;
const setup = (raw: Raw) => raw.stmInit(AT, 2, 2);

function run<Result>(
  raw: Raw,
  thread: number,
  body: (engine: Engine) => Result,
  more: Partial<EngineOptions> = {},
): Result {
  const engine = new Engine({
    raw,
    at: AT,
    thread,
    cells: 2,
    writesMax: 2,
    setbacksMax: 8,
    awaitTurn: () => false,
    ...more,
  });
  return engine.run(body, engine) as Result;
}
const both = (engine: Engine) => `${engine.read(0)} ${engine.read(1)}`;
const increment = (engine: Engine) => engine.write(0, engine.read(0) + 1);
const writeBoth = (engine: Engine) => {
  // Both halves of 0.1 differ from those of 0.
  engine.write(0, 0.1);
  engine.write(1, 2);
};

test("no attempt sees half a commit, wherever the writer is killed", () => {
  expectEveryInterleaving<string>({
    setup,
    threads: [
      ({ raw }) => run(raw, 1, writeBoth),
      ({ raw, note }) => run(raw, 2, (engine) => note(both(engine))),
    ],
    killed: 0,
    check: ([, seen = []], raw) =>
      assert.match([...seen, run(raw, 3, both), ""].join(), /^(0 0,)*(0\.1 2,)*$/),
  });
});

test("no increment is lost, also where two threads want the same log", () => {
  expectEveryInterleaving({
    setup,
    threads: [1, 256].map(
      (thread) =>
        ({ raw }) =>
          run(raw, thread, (engine) => engine.write(0, engine.read(0) + thread)),
    ),
    check: (_, raw) => assert.equal(run(raw, 3, both), "257 0"),
  });
});

test("no write skew: of two who each look at the other's cell, one writes", () => {
  expectEveryInterleaving({
    setup,
    threads: [0, 1].map(
      (own) =>
        ({ raw }) =>
          run(raw, own + 1, (engine) => engine.read(1 - own) || engine.write(own, 1)),
    ),
    check: (_, raw) => assert.match(run(raw, 3, both), /^(1 0|0 1)$/),
  });
});

test("a late helper spoils nothing, though the value and the log are back to what they were", () => {
  const thereAndBack = ({ raw }: Tools<never>) => {
    for (const value of [1, 0]) run(raw, 1, (engine) => engine.write(0, value));
  };
  expectEveryInterleaving({
    setup,
    threads: [thereAndBack, ({ raw }) => raw.stmSnapshot(AT)],
    check: (_, raw) => assert.equal(run(raw, 3, both), "0 0"),
  });
});

test("retry misses no wake-up", () => {
  const waiter = ({ raw, until, note }: Tools<number>) => {
    const engine = run(raw, 2, (own) => own);
    while (engine.run(() => note(engine.read(0) || engine.retry()), undefined) === RETRY)
      until(AT + COMMITS_EVENT, engine.watch());
  };
  expectEveryInterleaving({
    setup,
    threads: [({ raw }) => run(raw, 1, increment), waiter],
    check: ([, seen]) => assert.deepEqual(seen, [1]),
  });
});

test("the log of a killed thread is free again after its commit, and no sooner", () => {
  expectEveryInterleaving({
    setup,
    threads: [({ raw }) => run(raw, 1, writeBoth), ({ raw }) => raw.stmSnapshot(AT)],
    killed: 0,
    check: (_, raw) => {
      raw.stmAbandon(AT, 1);
      assert.equal(raw.stmTakeLog(AT, 256, 0), 1);
      assert.match(run(raw, 3, both), /^(0 0|0\.1 2)$/);
    },
  });
});

test.each([true, false])("a writer behind a turn goes on; it waits for its end: %s", (waits) => {
  const writer = ({ raw, until }: Tools<never>) => {
    const awaitTurn = (isOver: () => boolean) => {
      if (waits) until(AT + TURNS_EVENT, isOver);
      return waits;
    };
    run(raw, 2, increment, { setbacksMax: 1, awaitTurn });
  };
  const holder = ({ raw }: Tools<never>) => raw.stmEndTurn(AT, raw.stmTicket(AT));
  expectEveryInterleaving({
    setup,
    threads: [holder, writer],
    check: (_, raw) => assert.deepEqual([run(raw, 3, both), raw.stmIsReserved(AT)], ["1 0", 0]),
  });
});
