/**
 * Writers of two versions of a program append to two streams and project them, on a disk or in the site's
 * store.
 */

import type { Store } from "../../../host/cluster/records/store.ts";
import { EventLog, type Projection } from "../../../host/library/transactions/event-log.ts";
import { type Life, Process, SmallWorld } from "./small-world.ts";

/** One is the beginning of the other's name. */
const STREAMS = ["pump", "pump/1"];
const UPCASTERS = { noted: [(number: number) => ({ number })] };

export async function run(seed: number) {
  const world = new SmallWorld(seed, 600);
  const order: Projection<{ hash: number }, { number: number }> = {
    ...{ name: "order", initial: { hash: 1 } },
    apply: (state, { data }) => Object.assign(state, { hash: (state.hash * 31 + data.number) % 1_000_003 }),
  };
  const acknowledged: { stream: string; version: number; numbers: number[] }[] = [];
  const projected: { stream: string; atMs: number; floor: number; version: number; hash: number }[] = [];
  const refused: number[] = [];
  let [count, counter] = [0, 0];
  let reader: EventLog | undefined;

  const work = async (life: Life, store: Store) => {
    const log = new EventLog(life.clock, { store, upcasters: UPCASTERS, snapshotEvery: 7 });
    reader = log;
    const append = async (stream: string, ifVersion: number | undefined) => {
      const [numbers, isOld] = [
        Array.from({ length: 1 + world.random.below(3) }, () => ++count),
        world.random.chance(0.3),
      ];
      const events = numbers.map((number) => ({ type: "noted", data: isOld ? number : { number } }));
      for (;;)
        try {
          const options = ifVersion === undefined ? {} : { ifVersion, id: `${numbers}` };
          const version = await (isOld ? new EventLog(life.clock, { store }) : log).append(
            stream,
            events,
            options,
          );
          world.check(
            ifVersion === undefined || version === ifVersion + numbers.length,
            "appended behind another version",
          );
          return acknowledged.push({ stream, version, numbers });
        } catch (error) {
          if (Object(error).code === "KV_REFUSED") return refused.push(...numbers);
          if (ifVersion === undefined) throw error;
          await life.sleep(10);
        }
    };
    const round = async () => {
      const [stream, atMs] = [
        world.pick(STREAMS),
        world.pick([Number.POSITIVE_INFINITY, world.clock.wallMs() - 5000 * world.random.unit()]),
      ];
      const floor = Math.max(
        0,
        ...acknowledged.filter((one) => one.stream === stream).map(({ version }) => version),
      );
      const { state, version } = await log.project(stream, order, atMs);
      projected.push({ stream, atMs, floor, version, ...state });
      await append(stream, world.pick([undefined, version]));
      // A value that is written again and again has the folder's log compacted.
      const [least, now] = [counter, await store.get("counter")];
      world.check(Number(now ?? 0) >= least, "a write is lost");
      if (await store.swap("counter", now, String(Number(now ?? 0) + 1).padEnd(1500))) counter += 1;
    };
    while (!world.isHealed)
      await life
        .sleep(200)
        .then(round)
        .catch(() => undefined);
  };

  const shared = world.sharedStore();
  for (const name of ["a", "b", "c"])
    new Process(world, name, async (life) => {
      if (seed % 2 === 0) return work(life, shared(life));
      const store = name === "a" ? await life.folder() : undefined;
      if (store === undefined) return;
      // A bug that tries for ever must let time pass.
      const swap: Store["swap"] = (...change) => life.sleep(2).then(() => store.swap(...change));
      return Promise.all(
        [1, 2, 3].map(() => work(life, { swap, get: store.get.bind(store), range: store.range.bind(store) })),
      );
    });
  await world.pass(12_000);
  world.heal();
  await world.pass(5000);
  world.processes[0]?.crash(0);
  await world.pass(1000);
  const judged = STREAMS.map(async (stream) => {
    const events = [];
    for await (const event of (reader as EventLog).read<{ number: number }>(stream)) events.push(event);
    const numbers = events.map(({ data }) => data.number);
    world.check(
      events.every(({ version }, at) => version === at + 1),
      "versions have a gap",
    );
    world.check(
      new Set(numbers).size === numbers.length && !numbers.some((one) => refused.includes(one)),
      "an event is there twice, or was refused",
    );
    for (const one of acknowledged.filter((all) => all.stream === stream))
      world.check(
        `${numbers.slice(one.version - one.numbers.length, one.version)}` === `${one.numbers}`,
        "an acknowledged event is not in its place",
      );
    for (const { atMs, floor, version, hash } of projected.filter((all) => all.stream === stream)) {
      const until = events.filter(({ timeMs }) => timeMs <= atMs).length;
      world.check(version <= until && version >= Math.min(floor, until), "a projection is not of its time");
      world.check(
        events.slice(0, version).reduce(order.apply, { hash: 1 }).hash === hash,
        "a projection is not what its events make",
      );
    }
  });
  const ended = Promise.all(judged).catch((error) => world.check(false, String(error)));
  await world.clock.advance(5000);
  await ended;
  return { violation: world.violation, done: acknowledged.length };
}
