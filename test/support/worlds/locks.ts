/**
 * Four programs that want one lock, on one, four or five Redis. In every third world the servers' clocks
 * jump: then two may believe that they hold it, and only the tokens keep their writes apart.
 */
import { type HeldLock, Locks } from "../../../host/library/locks/locks.ts";
import { type RedisServer, Redlock } from "../../../host/library/locks/redlock.ts";
import { type Life, Process, SmallWorld } from "./small-world.ts";

const TTL_MS = 2000;

export async function run(seed: number) {
  const world = new SmallWorld(seed, 900);
  const clocksJump = seed % 3 === 0;
  const servers = Array.from({ length: world.pick([1, 4, 5]) }, (_, at) => ({
    name: `redis${at}`,
    owner: "",
    untilMs: 0,
    count: 0,
    isDown: false,
  }));
  const holders = new Map<HeldLock, Life>();
  /** From all servers but the first. */
  const cutUntilMs = new Map<string, number>();
  const tokens = new Set<number>();
  let [highest, isCalm, done, calmTurns] = [0, false, 0, 0];

  const reach = (from: string, life: Life, server: (typeof servers)[number]): RedisServer => {
    const script =
      (isClaim: boolean, effect: (owner: string, number: number) => number) =>
      (_: string, owner: string, number = 0) =>
        new Promise<number>((resolve) =>
          world.carry(from, server.name, () => {
            if (world.fails(0.01)) cutUntilMs.set(from, world.clock.monotonicMs() + 2 * TTL_MS);
            if (
              server.isDown ||
              (server !== servers[0] && world.clock.monotonicMs() < (cutUntilMs.get(from) ?? 0))
            )
              return;
            if (world.clock.monotonicMs() >= server.untilMs || (clocksJump && world.fails(0.05)))
              server.owner = "";
            const answer = server.owner === (isClaim ? "" : owner) ? effect(owner, number) : 0;
            if (answer > 0 && world.fails(0.01)) {
              life.clock.pause();
              // It wakes to the answer before it wakes to its timers.
              world.clock.alarm(TTL_MS, () => resolve(answer));
              world.clock.alarm(TTL_MS + 1, () => life.clock.resume());
            }
            world.carry(server.name, from, () => life.clock.run(() => resolve(answer)));
          }),
        );
    const set = (change: object) => Number(Boolean(Object.assign(server, change)));
    const keep = (owner: string, ttlMs: number) => set({ owner, untilMs: world.clock.monotonicMs() + ttlMs });
    return {
      claim: script(true, (owner, ttlMs) => keep(owner, ttlMs) && ++server.count),
      raise: script(false, (_, count) => (server.count > count ? 0 : set({ count }))),
      renew: script(false, keep),
      release: script(false, () => set({ owner: "" })),
    };
  };

  const turn = async (locks: Locks, life: Life) => {
    const floor = highest;
    let wasCalm = false;
    let [wasHeld, failure]: [boolean | undefined, Error | undefined] = [undefined, undefined];
    const work = async (lock: HeldLock) => {
      wasCalm = isCalm;
      world.check(lock.isHeld, "a lock was given that had ended");
      world.check(
        lock.token > floor && !tokens.has(lock.token),
        `the token ${lock.token} came after ${highest}`,
      );
      tokens.add(lock.token);
      highest = Math.max(highest, lock.token);
      holders.set(lock, life);
      for (let writes = world.pick([1, 3, 40]); writes > 0 && lock.isHeld; writes -= 1) {
        world.check(
          clocksJump || ![...holders.keys()].some((other) => other !== lock && other.isHeld),
          "two hold it",
        );
        await life.sleep(200);
      }
      if (!lock.isHeld) await new Promise<void>((resolve) => life.clock.alarm(1, resolve));
      wasHeld = lock.isHeld;
      world.check(wasHeld || lock.signal.aborted, "it is lost, and its signal says nothing");
      world.check(wasHeld || !wasCalm, "it was lost without a fault");
      holders.delete(lock);
      failure = world.random.chance(0.1) ? new Error("own") : undefined;
      if (failure) throw failure;
    };
    const error = await locks.using("press", work, { ttlMs: TTL_MS }).catch((thrown) => thrown);
    const expected = wasHeld === undefined ? "TIMED_OUT" : wasHeld ? undefined : "LOCK_LOST";
    world.check(failure ? error === failure : error?.code === expected, `using() ended with ${error}`);
    done += Number(wasHeld === true);
    calmTurns += Number(wasCalm && wasHeld === true);
  };

  for (const name of ["a", "b", "c", "d"])
    new Process(world, name, async (life) => {
      const locks = new Locks(
        new Redlock(
          life,
          servers.map((server) => reach(name, life, server)),
        ),
      );
      for (;;) await life.sleep(500).then(() => turn(locks, life));
    });
  await world.pass(40_000);
  world.heal();
  await world.pass(32_000);
  isCalm = true;
  Object.assign(servers[4] ?? {}, { isDown: true });
  await world.pass(30_000);
  world.check(calmTurns >= 3, `only ${calmTurns} had it in half a minute without a fault`);
  return { violation: world.violation, done };
}
