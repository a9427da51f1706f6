/** What threads do in the tests of transactional memory and channels. */
import { parentPort, workerData } from "node:worker_threads";
import { attach as attachChannels, type SharedChannels } from "../../../host/exports/channels.ts";
import { attach, type SharedVariables, type Variable } from "../../../host/exports/stm.ts";
import type { Operation } from "../../../host/simulation/workloads/linearizability/checker.ts";
import type { QueueInput, QueueOutput } from "../lockfree/models.ts";

type Cells = SharedVariables<{ cells: number[] }>["handle"];
type Pipes = SharedChannels<{ there: number; back: number }>["handle"];
export type Accesses = { reads: [number, number][]; writes: [number, number][] };

/** Word 0 is a clock; at word 1 two threads meet, so that their work overlaps. */
function meet(words: Int32Array): () => number {
  if (Atomics.add(words, 1, 1) === 0) Atomics.wait(words, 1, 1);
  Atomics.notify(words, 1);
  return () => Atomics.add(words, 0, 1);
}

export const JOBS = {
  /** An attempt that did not commit stands in the history with its reads. */
  transactions(handle: Cells, words: Int32Array, own: number) {
    const { variables, atomicallySync } = attach(handle);
    const cell = (index: number) => variables.cells[index] as Variable<number>;
    const now = meet(words);
    const history: Operation<Accesses, true>[] = [];
    for (let round = 0; round < 1000; round += 1) {
      const calledAt = now();
      const attempts: Accesses[] = [];
      const writes = [round, round + own].map((at): [number, number] => [at % 3, round + own / 10]);
      const committed = atomicallySync((tx) => {
        const attempt: Accesses = { reads: [], writes: [] };
        attempts.push(attempt);
        for (const index of [0, 1, 2]) {
          attempt.reads.push([index, tx.get(cell(index))]);
          // Lets the other in, even on one core.
          if (round % 50 === 0) Atomics.wait(words, 1, 2, 0.05);
        }
        for (const [index, value] of writes) tx.set(cell(index), value);
        return attempt;
      });
      committed.writes = writes;
      const returnedAt = now();
      for (const input of attempts) history.push({ input, output: true, calledAt, returnedAt });
    }
    return history;
  },
  countForEver(handle: Cells) {
    const { variables, atomicallySync } = attach(handle);
    while (true)
      atomicallySync((tx) => {
        const next = tx.get(variables.cells[0] as Variable<number>) + 0.1;
        for (const cell of variables.cells) tx.set(cell, next);
      });
  },
  async queue(handle: Pipes, words: Int32Array, own: number) {
    const { there } = attachChannels(handle).channels;
    const now = meet(words);
    const history: Operation<QueueInput, QueueOutput>[] = [];
    for (let value = own; value < 2000; value += 2) {
      const input: QueueInput = value % 7 < 5 === (own === 1) ? { kind: "push", value } : { kind: "take" };
      const calledAt = now();
      const options = { timeoutMs: 1 };
      let output: QueueOutput;
      if (value % 5 !== 0)
        output = input.kind === "push" ? there.trySend(value) : (there.tryReceive() ?? null);
      else if (input.kind === "push")
        output = await there.send(value, options).then(
          () => true,
          () => false,
        );
      else output = await there.receive(options).then(Number, () => null);
      history.push({ input, output, calledAt, returnedAt: now() });
    }
    return history;
  },
  async sendForEver(handle: Pipes) {
    const { back } = attachChannels(handle).channels;
    for (let value = 0; ; value += 1) await back.send(value);
  },
};

if (workerData?.job !== undefined) {
  parentPort?.postMessage("ready");
  parentPort?.postMessage(
    await Reflect.apply(JOBS[workerData.job as keyof typeof JOBS], undefined, workerData.args),
  );
}
