// node press.ts redis://127.0.0.1:6379: two workers share a press, which obeys only the newest token.
import { Redis } from "ioredis";
import { redisLocks } from "tardigrade/locks";

const redis = new Redis(process.argv[2] ?? "");
const locks = redisLocks(redis);

let newest = 0;
function press(order: string, token: number): void {
  if (token < newest) throw new Error("A later holder has been here.");
  newest = token;
  console.log(order);
}

const work = (order: string) =>
  locks.using("press", ({ token }) => press(order, token), { signal: AbortSignal.timeout(60_000) });
await Promise.all([work("apples"), work("pears")]);

await locks.close();
redis.disconnect();
