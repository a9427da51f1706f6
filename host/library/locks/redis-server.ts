/**
 * One Redis, through the caller's client.
 *
 *   tardigrade:lock:{NAME}    the owner, while it is held
 *   tardigrade:token:{NAME}   the count; it stays. The braces keep both in one slot of a Redis Cluster.
 */
import { argument } from "../../core/policy/policy.ts";
import type { RedisServer } from "./redlock.ts";

/** A client of ioredis, or a connected one of node-redis. */
export type RedisClient =
  | { call(command: string, args: string[]): Promise<unknown> }
  | { sendCommand(args: string[]): Promise<unknown> };

/** A server that has lost its count begins at its clock, in microseconds: above all that it gave before. */
const CLAIM = `if not redis.call("set",KEYS[1],ARGV[1],"nx","px",ARGV[2]) then return 0 end
local n=redis.call("incr",KEYS[2]) if n>1 then return n end
local t=redis.call("time") return redis.call("incrby",KEYS[2],t[1]..string.format("%06d",t[2]))`;
const OWNED = `if redis.call("get",KEYS[1])~=ARGV[1] then return 0 end `;
const RAISE = `${OWNED}if tonumber(redis.call("get",KEYS[2]) or 0)>tonumber(ARGV[2]) then return 0 end
redis.call("set",KEYS[2],ARGV[2]) return 1`;
const RENEW = `${OWNED}return redis.call("pexpire",KEYS[1],ARGV[2])`;
const RELEASE = `${OWNED}return redis.call("del",KEYS[1])`;

export function redisServer(client: RedisClient): RedisServer {
  if (typeof client !== "object" || client === null || !("call" in client || "sendCommand" in client))
    throw argument(
      "locks",
      "Pass a Redis client object from ioredis or node-redis, and not the server's address.",
    );
  const run =
    (script: string) =>
    async (name: string, owner: string, number = 0): Promise<number> => {
      const args = [
        script,
        "2",
        `tardigrade:lock:{${name}}`,
        `tardigrade:token:{${name}}`,
        owner,
        String(number),
      ];
      return Number(
        await ("call" in client ? client.call("eval", args) : client.sendCommand(["eval", ...args])),
      );
    };
  return { claim: run(CLAIM), raise: run(RAISE), renew: run(RENEW), release: run(RELEASE) };
}
