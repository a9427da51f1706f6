/**
 * The same with tardigrade-core: a bulkhead for what runs at a time, a rate limit with a queue for what
 * begins.
 */
import { bulkhead, rateLimit, wrap } from "tardigrade-core/policy";
import { sleep } from "./device.ts";

const limiter = wrap(
  bulkhead({ limit: 2, queue: 1000 }),
  rateLimit({ limit: 1, periodMs: 5, algorithm: "leaky-bucket", maxWaitMs: 60_000 }),
);
let running = 0;
let most = 0;
const job = async (id: number): Promise<number> => {
  running += 1;
  most = Math.max(most, running);
  await sleep(30);
  running -= 1;
  return id;
};
const began = performance.now();
console.log(await Promise.all([1, 2, 3, 4, 5, 6].map((id) => limiter.execute(() => job(id)))));
console.log("at once:", most, "in time:", performance.now() - began > 80);
