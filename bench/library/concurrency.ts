/** Actors, transactional memory, channels and tasks beside nact, Effect, piscina and bare workers. */
import { once } from "node:events";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import nact from "nact";
import { Piscina } from "piscina";
import { actorSystem, actorThreads, type SpawnOptions } from "../../host/exports/actors.ts";
import { type Channel, channel, sharedChannels } from "../../host/exports/channels.ts";
import { sharedVariables } from "../../host/exports/stm.ts";
import { taskPool } from "../../host/exports/tasks.ts";
import { History } from "../../host/store/history/history.ts";
import { HOUR_MS } from "../../host/store/history/streams.ts";
import { openLmdbState } from "../../host/store/lmdb-state.ts";
import {
  interleave,
  median,
  type SuiteOptions,
  sameChecksum,
  scaled,
  short,
  spread,
  versionOf,
} from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import * as tasks from "./concurrency-tasks.ts";
import { EFFECT, effectModule } from "./effect.ts";
import { recordBatchRow } from "./lockfree.ts";
import { tracingRow } from "./tracing.ts";

const TASKS = new URL("./concurrency-tasks.ts", import.meta.url);
/** Messages or tasks that are under way at once, and the capacity of queues. */
const WINDOW = 1000;
const DEVICES = 8;

/** Does so many operations; their checksum. */
type Side = (count: number) => number | Promise<number>;

interface Comparison {
  readonly claim: string;
  readonly count: number;
  readonly ours: Side;
  readonly theirs: Side;
  readonly peer: { readonly name: string; readonly version: string };
  readonly goal?: number;
  readonly note: string;
}

const packaged = (name: string) => ({ name, version: versionOf(name) });
const total = (values: readonly number[]) => values.reduce((sum, value) => (sum + value) | 0, 0);

export async function concurrencySuite(options: SuiteOptions): Promise<BenchRow[]> {
  const rows: BenchRow[] = [];
  for (const comparisons of [actors, transactions, channels, emptyTasks, history])
    for await (const comparison of comparisons(options)) rows.push(await compared(comparison, options));
  rows.push(await recordBatchRow(options));
  rows.push(await tracingRow("actors, messages", toldMessages({}), options));
  await using pool = taskPool<typeof tasks>(TASKS, { threads: 2, idleMs: 60_000 });
  rows.push(
    await tracingRow(
      "tasks, empty",
      concurrentRuns((n) => pool.run("empty", n)),
      options,
    ),
  );
  return rows;
}

function toldMessages(options: SpawnOptions): Side {
  return async (count) => {
    await using system = actorSystem();
    const ref = system.spawn(tasks.adder, undefined, options);
    const sum = () => ref.ask("sum", undefined, { timeoutMs: 60_000 });
    for (let n = 1; n <= count; n += 1) {
      ref.tell("add", n);
      if (n % WINDOW === 0) await sum();
    }
    return await sum();
  };
}

function concurrentRuns(run: (n: number) => Promise<number>): Side {
  return async (count) => {
    let [next, sum] = [0, 0];
    const caller = async () => {
      while (next < count) {
        const value = await run(++next);
        sum = (sum + value) | 0;
      }
    };
    await Promise.all(Array.from({ length: WINDOW }, caller));
    return sum;
  };
}

async function* actors(): AsyncGenerator<Comparison> {
  const theirs: Side = async (count) => {
    const system = nact.start();
    const ref = nact.spawn(system, (state: number = 0, message: number | ((sum: number) => void)) => {
      if (typeof message === "number") return (state + message) | 0;
      message(state);
      return state;
    });
    const sum = () => new Promise<number>((resolve) => nact.dispatch(ref, resolve));
    for (let n = 1; n <= count; n += 1) {
      nact.dispatch(ref, n);
      if (n % WINDOW === 0) await sum();
    }
    return sum().finally(() => nact.stop(system));
  };
  const common = { theirs, peer: packaged("nact") };
  yield {
    ...common,
    claim: "actors, messages",
    count: 300_000,
    ours: toldMessages({}),
    goal: 20,
    note: `one thread; a question after ${WINDOW} messages`,
  };
  await using on = actorThreads(TASKS, { threads: 1 });
  yield {
    ...common,
    claim: "actors, to another thread",
    count: 3000,
    ours: toldMessages({ on }),
    note: "a round trip each; nact has no threads, and stays in one",
  };
}

function* transactions(): Generator<Comparison> {
  const [Effect, TxRef] = [effectModule("Effect"), effectModule("TxRef")];
  const {
    variables: { from, to },
    atomically,
  } = sharedVariables({ from: 0, to: 0 });
  const ours: Side = async (count) => {
    await atomically((tx) => tx.set(to, 0));
    for (let n = 0; n < count; n += 1)
      await atomically((tx) => {
        tx.set(from, tx.get(from) - 1);
        tx.set(to, tx.get(to) + 1);
      });
    return atomically((tx) => tx.get(to));
  };
  const theirs: Side = (count) =>
    Effect.runPromise(
      Effect.gen(function* (): Generator {
        const [a, b] = [yield* TxRef.make(0), yield* TxRef.make(0)];
        for (let n = 0; n < count; n += 1)
          yield* Effect.tx(
            Effect.gen(function* (): Generator {
              yield* TxRef.set(a, (yield* TxRef.get(a)) - 1);
              yield* TxRef.set(b, (yield* TxRef.get(b)) + 1);
            }),
          );
        return yield* TxRef.get(b);
      }),
    );
  yield {
    claim: "STM, transfers",
    count: 50_000,
    ours,
    theirs,
    peer: EFFECT,
    goal: 10,
    note: "two reads and two writes, awaited, in one thread; ours in shared memory",
  };
}

function* channels(): Generator<Comparison> {
  const [Effect, Queue] = [effectModule("Effect"), effectModule("Queue")];
  const awaited =
    (numbers: Channel<number>): Side =>
    async (count) => {
      void (async () => {
        for (let n = 1; n <= count; n += 1) await numbers.send(n);
      })();
      let sum = 0;
      for (let n = 0; n < count; n += 1) sum = (sum + ((await numbers.receive()) ?? 0)) | 0;
      return sum;
    };
  const tried: Side = async (count) => {
    const numbers = channel<number>(WINDOW);
    void (async () => {
      for (let n = 1; n <= count; n += 1) if (!numbers.trySend(n)) await numbers.send(n);
    })();
    let sum = 0;
    for (let n = 0; n < count; n += 1)
      sum = (sum + (numbers.tryReceive() ?? (await numbers.receive()) ?? 0)) | 0;
    return sum;
  };
  const theirs: Side = (count) =>
    Effect.runPromise(
      Effect.gen(function* (): Generator {
        const numbers = yield* Queue.bounded(WINDOW);
        yield* Effect.forkChild(
          Effect.gen(function* (): Generator {
            for (let n = 1; n <= count; n += 1) yield* Queue.offer(numbers, n);
          }),
        );
        let sum = 0;
        for (let n = 0; n < count; n += 1) sum = (sum + (yield* Queue.take(numbers))) | 0;
        return sum;
      }),
    );
  const common = { theirs, peer: EFFECT, count: 200_000 };
  const { numbers } = sharedChannels<{ numbers: number }>({ numbers: { capacity: WINDOW } }).channels;
  yield {
    ...common,
    claim: "channels, each value awaited",
    ours: awaited(channel(WINDOW)),
    goal: 5,
    note: "send and receive beside offer and take",
  };
  yield {
    ...common,
    claim: "channels, awaited when full or empty",
    ours: tried,
    goal: 5,
    note: "trySend and tryReceive first, beside the same offer and take, which suspend only then",
  };
  yield {
    ...common,
    claim: "channels in shared memory",
    count: 50_000,
    ours: awaited(numbers),
    note: "both ends in one thread; Effect's queue cannot be shared",
  };
}

async function* emptyTasks(): AsyncGenerator<Comparison> {
  await using pool = taskPool<typeof tasks>(TASKS, { threads: 2, idleMs: 60_000 });
  await using piscina = new Piscina({ filename: TASKS.href, name: "empty", minThreads: 2, maxThreads: 2 });
  yield {
    claim: "tasks, empty",
    count: 20_000,
    ours: concurrentRuns((n) => pool.run("empty", n)),
    theirs: concurrentRuns((n) => piscina.run(n)),
    peer: packaged("piscina"),
    goal: 10,
    note: `two threads, ${WINDOW} under way`,
  };
}

async function* history({ folder, scale }: SuiteOptions): AsyncGenerator<Comparison> {
  const path = join(folder, "history");
  const state = await openLmdbState({ path });
  const devices = (count: number) => Array.from({ length: count }, (_, n) => `device-${n % DEVICES}`);
  for (const device of devices(DEVICES)) {
    const readings = Array.from({ length: scaled(365 * 48, Math.min(scale, 1)) }, (_, n) => ({
      device,
      metric: "celsius",
      timeMs: tasks.YEAR.fromMs + (n * HOUR_MS) / 2,
      value: 1 + (n % 30),
    }));
    await state.transaction((transaction) => new History().appendAll(transaction, readings));
  }
  const pool = taskPool<typeof tasks>(TASKS, { threads: 2, shared: path, idleMs: 60_000 });
  const workers = [0, 1].map(() => new Worker(TASKS, { workerData: { isBare: true, shared: path } }));
  const half = (count: number) => async (worker: Worker, own: number) => {
    worker.postMessage(devices(count).filter((_, n) => n % 2 === own));
    return (await once(worker, "message"))[0] as number;
  };
  try {
    yield {
      claim: "tasks, a year's history",
      count: 64,
      ours: async (count) =>
        total(await Promise.all(devices(count).map((device) => pool.run("year", device)))),
      theirs: async (count) => total(await Promise.all(workers.map(half(count)))),
      peer: { name: "two bare workers", version: "" },
      goal: 0.9,
      note: "8,760 hours of a series from LMDB; a task each, beside one message for each half of the work",
    };
  } finally {
    await Promise.all([pool.close(), ...workers.map((worker) => worker.terminate())]);
    await state.close();
  }
}

async function compared(
  { count: usual, ours, theirs, peer, note, ...row }: Comparison,
  options: SuiteOptions,
): Promise<BenchRow> {
  options.say(row.claim);
  const count = scaled(usual, options.scale);
  const checksums: Record<string, number> = {};
  const timed = (name: string, side: Side) => async (round: number) => {
    const startedMs = performance.now();
    checksums[`${name} ${round}`] = await side(count);
    return ((performance.now() - startedMs) * 1e6) / count;
  };
  const results = await interleave(options.rounds, {
    ours: timed("ours", ours),
    theirs: timed("theirs", theirs),
  });
  const [own = [], others = []] = results.values();
  return benchRow({
    ...row,
    unit: "ns",
    better: "less",
    ours: median(own),
    peer: { ...peer, value: median(others) },
    checksum: sameChecksum(checksums),
    note: `${note}; ${short(count)} a round, rounds ours ${spread(own)}, theirs ${spread(others)}`,
  });
}
