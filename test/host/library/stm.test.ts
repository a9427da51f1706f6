// @module-tag slow
/** tardigrade/stm as its users have it; test/interleavings/stm.test.ts searches its steps. */
import { expect, test } from "vitest";
import { exportsOf } from "../../../host/concurrency/models-space.ts";
import { Space } from "../../../host/concurrency/space.ts";
import {
  attach,
  cloned,
  sharedVariables,
  type Transaction,
  type Variable,
} from "../../../host/exports/stm.ts";
import { JOBS } from "../../support/concurrency/jobs.ts";
import {
  code,
  expectLinearizable,
  KILLS,
  KILLS_MS,
  runExample,
  sharedWords,
  startJob,
} from "../../support/concurrency/rig.ts";
import { settle } from "../../support/manual-clock.ts";

function pair() {
  const shared = sharedVariables({ a: 0, b: 0 });
  const { a, b } = shared.variables;
  return { ...shared, a, b, both: () => shared.atomicallySync((tx) => [tx.get(a), tx.get(b)]) };
}

test("values come back as they were", () => {
  const numbers = [-0, Number.NaN, 0.1, Number.MAX_VALUE];
  const plan = { name: "Küche 🌱", at: new Date(5), bytes: Uint8Array.of(255, 0, 255), big: 2n ** 70n };
  const { variables, atomicallySync } = attach(
    sharedVariables({ numbers, isOn: true, plan: cloned(plan) }).handle,
  );
  expect(
    atomicallySync((tx) => [
      variables.numbers.map((one) => tx.get(one)),
      tx.get(variables.isOn),
      tx.get(variables.plan),
    ]),
  ).toEqual([numbers, true, plan]);
  expect(() => atomicallySync((tx) => tx.set(variables.plan, { ...plan, name: "x".repeat(300) }))).toThrow(
    "raise bytesMax",
  );
});

test("a body reads its own writes, and one that throws writes nothing", async () => {
  const { a, atomically, both } = pair();
  const failing = atomically((tx) => {
    tx.set(a, 7);
    throw new Error(`saw ${tx.get(a)}`);
  });
  await expect(failing).rejects.toThrow("saw 7");
  expect(both()).toEqual([0, 0]);
});

test("orElse drops the writes of a branch that retries, and keeps those before", () => {
  const { a, b, atomicallySync, both } = pair();
  atomicallySync((tx) => {
    tx.set(a, 1);
    tx.orElse(
      () => [tx.set(a, 2), tx.set(b, 2), tx.retry()],
      () => undefined,
    );
  });
  expect(both()).toEqual([1, 0]);
});

test.each(["a", "b"] as const)("when both branches retry, a change of %s ends the wait", async (name) => {
  const { a, b, atomically, variables } = pair();
  const waiting = atomically((tx) =>
    tx.orElse(
      () => tx.get(a) || tx.retry(),
      () => tx.get(b) || tx.retry(),
    ),
  );
  await settle();
  await atomically((tx) => tx.set(variables[name], 5));
  expect(await waiting).toBe(5);
});

test("a wait does not run for other changes, and ends at a time-out or an abort", async () => {
  const { a, b, atomically, atomicallySync } = pair();
  let runs = 0;
  const never = (tx: Transaction) => (++runs && tx.get(a)) || tx.retry();
  const waiting = atomically(never, { timeoutMs: 10 });
  atomicallySync((tx) => tx.set(b, 1));
  await expect(waiting).rejects.toEqual(code("TIMED_OUT"));
  expect(runs).toBe(1);
  expect(() => atomicallySync(never, { timeoutMs: 1 })).toThrow(code("TIMED_OUT"));
  await expect(atomically(never, { signal: AbortSignal.timeout(1) })).rejects.toMatchObject({
    name: "TimeoutError",
  });
});

test("a body that catches its conflict runs again all the same", () => {
  const { a, b, atomicallySync, handle } = pair();
  const other = attach(handle);
  const seen = atomicallySync((tx) => {
    if (tx.get(a) === 0) other.atomicallySync((theirs) => theirs.set(other.variables.a, 1));
    try {
      return tx.get(b);
    } catch {
      return "caught";
    }
  });
  expect(seen).toBe(0);
});

test("misuse is told with its remedy, and writes nothing", () => {
  const { a, atomicallySync: run, both } = pair();
  expect(() => run(async (tx) => tx.set(a, 1))).toThrow("cannot be async");
  expect(() => run(() => run(() => 0))).toThrow("Pass the running transaction");
  expect(() => run((tx) => tx).get(a)).toThrow("is over");
  expect(() => run((tx) => tx.retry())).toThrow("for ever");
  expect(() => run((tx) => tx.get(pair().a))).toThrow("Declare variables that change together");
  // @ts-expect-error: a number is wanted
  expect(() => run((tx) => tx.set(a, "1"))).toThrow('"a" holds a number');
  expect(() => sharedVariables({ text: "x" as never })).toThrow("cloned()");
  expect(() => attach({} as never)).toThrow("not a handle");
  expect(both()).toEqual([0, 0]);
});

test("a history of two threads is opaque: attempts that did not commit fit into its order too", async () => {
  const [{ handle }, words] = [sharedVariables({ cells: [0, 0, 0] }), sharedWords(2)];
  const { result } = await startJob<ReturnType<typeof JOBS.transactions>>("transactions", handle, words, 2);
  expectLinearizable([...JOBS.transactions(handle, words, 1), ...(await result)], {
    initial: [0, 0, 0],
    key: String,
    step: (state: number[], { reads, writes }) =>
      reads.every(([at, value]) => state[at] === value)
        ? writes.reduce((all, write) => all.with(...write), state)
        : undefined,
  });
});

test("after eight setbacks a transaction has a turn, which a rival waits out and then ends", () => {
  const { handle, variables, atomicallySync } = sharedVariables({ a: 0 }, { turnMs: 1 });
  const rival = attach(handle);
  const turnsEnded: number[] = [];
  atomicallySync((tx) => {
    tx.set(variables.a, tx.get(variables.a));
    if (turnsEnded.length === 9) return;
    rival.atomicallySync((theirs) => theirs.set(rival.variables.a, turnsEnded.length + 1));
    turnsEnded.push(exportsOf(Space.of(handle)).stmServing(handle.at));
  });
  expect(turnsEnded).toEqual([0, 0, 0, 0, 0, 0, 0, 0, 1]);
});

test("a long transaction gets past a thread that commits without pause", async () => {
  const { handle, variables, atomicallySync } = sharedVariables({ cells: [0] }, { turnMs: 60_000 });
  const cell = variables.cells[0] as Variable<number>;
  await startJob("countForEver", handle);
  atomicallySync((tx) => tx.get(cell) || tx.retry());
  let attempts = 0;
  atomicallySync((tx) => {
    // Eight setbacks, and one commit that was under way when its turn began.
    expect(++attempts).toBeLessThanOrEqual(10);
    tx.set(cell, tx.get(cell) + 1);
    Atomics.wait(sharedWords(1), 0, 0, 15);
  });
});

test(`${KILLS} killed workers leave no commit half done and nobody hanging`, {
  timeout: KILLS_MS,
}, async () => {
  const { handle, variables, atomically, abandonOnExit } = sharedVariables({
    cells: new Array<number>(200).fill(0),
  });
  for (let kill = 0; kill < KILLS; kill += 1) {
    const { worker } = await startJob("countForEver", handle);
    if (kill % 2 === 0) abandonOnExit(worker);
    await atomically((tx) => tx.get(variables.cells[0] as Variable<number>) > kill % 9 || tx.retry());
    await worker.terminate();
    await atomically((tx) => {
      expect(new Set(variables.cells.map((cell) => tx.get(cell))).size).toBe(1);
      for (const cell of variables.cells) tx.set(cell, 0);
    });
  }
});

test("the example", async () => {
  expect(await runExample("stm")).toBe("200 runs; 2000 W of solar and 3000 W of grid are free again\n");
});
