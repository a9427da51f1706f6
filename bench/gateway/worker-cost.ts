/**
 * What a thread a board would cost: memory of idle workers, measured in this process, told as bytes a worker.
 */
import { Worker } from "node:worker_threads";

const workerCount = Number(process.argv[2]);

const before = process.memoryUsage().rss;
const workers = Array.from(
  { length: workerCount },
  () => new Worker("setInterval(() => {}, 1000)", { eval: true }),
);
await Promise.all(workers.map((worker) => new Promise((resolve) => worker.once("online", resolve))));
const bytes = (process.memoryUsage().rss - before) / workerCount;
process.stdout.write(`${JSON.stringify({ type: "cost", bytes })}\n`);
await Promise.all(workers.map((worker) => worker.terminate()));
