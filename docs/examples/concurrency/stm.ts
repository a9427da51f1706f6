// Two controllers switch heavy loads. Each takes solar power if it suffices, else the grid, else it waits.
import { once } from "node:events";
import { isMainThread, Worker, workerData } from "node:worker_threads";
import { attach, sharedVariables, type Transaction, type Variable } from "tardigrade/stm";

const initial = { solar: 2000, grid: 3000, runs: 0 };
const site = isMainThread ? sharedVariables(initial) : attach<typeof initial>(workerData);
const { solar, grid, runs } = site.variables;

function take(tx: Transaction, source: Variable<number>, watts: number) {
  if (tx.get(source) < watts) tx.retry();
  tx.set(source, tx.get(source) - watts);
  return source;
}

async function control() {
  for (let run = 0; run < 100; run += 1) {
    const watts = run % 2 ? 1500 : 2500;
    const source = await site.atomically((tx) =>
      tx.orElse(
        () => take(tx, solar, watts),
        () => take(tx, grid, watts),
      ),
    );
    // The load runs here.
    await site.atomically((tx) => {
      tx.set(source, tx.get(source) + watts);
      tx.set(runs, tx.get(runs) + 1);
    });
  }
}

if (isMainThread) {
  const worker = new Worker(import.meta.filename, { workerData: site.handle });
  site.abandonOnExit(worker);
  await Promise.all([control(), once(worker, "exit")]);
  const state = await site.atomically((tx) => [runs, solar, grid].map((one) => tx.get(one)));
  console.log("%d runs; %d W of solar and %d W of grid are free again", ...state);
} else await control();
