/**
 * Each step of a shared channel is one transaction, and stm.test.ts searches those. So here steps are whole:
 * every order in which three threads select, give up, close and die, beside Go's rules written with arrays.
 */
import assert from "node:assert/strict";
import { expect, test } from "vitest";
import {
  layOut,
  type Match,
  type Offer,
  type Place,
  SharedQueues,
} from "../../host/library/channels/shared-queues.ts";
import { byTier } from "../support/tier.ts";

const STEPS = byTier({ short: 4, hunt: 6 });
const THREADS = [1, 2, 3];

interface Wait {
  readonly thread: number;
  readonly number: number;
  readonly offers: readonly Offer[];
  match?: Match;
}
interface World {
  readonly cells: number[];
  readonly waits: Wait[];
  buffered: readonly Offer[];
  closed: readonly Place[];
}
type Step = (world: World, queues: SharedQueues) => void;

/** Completes the oldest wait that has such an offer. */
function wake({ waits }: World, fits: (offer: Offer) => boolean, passed: (offer: Offer) => Match["value"]) {
  const wait = waits.find(({ match, offers }) => match === undefined && offers.some(fits));
  const offer = wait?.offers.find(fits);
  if (wait && offer) wait.match = { index: offer.index, value: passed(offer) };
  return offer;
}

function byGo(world: World, offers: readonly Offer[]): Match | undefined {
  for (const offer of offers) {
    const { index, place, value } = offer;
    const isClosed = world.closed.includes(place);
    const partner = wake(
      world,
      (one) => one.place === place && !one.value !== !value,
      (one) => one.value ?? value,
    );
    const held = world.buffered.filter((one) => one.place === place);
    if (value === undefined) {
      const oldest = held[0] ?? partner;
      world.buffered = [...world.buffered, ...(partner ? [partner] : [])].filter((one) => one !== oldest);
      if (oldest || isClosed) return { index, value: oldest?.value };
    } else if (isClosed) return { index, value: undefined };
    else if (partner || held.length < place.capacity) {
      if (!partner) world.buffered = [...world.buffered, offer];
      return { index, value };
    }
  }
  return undefined;
}

function stepsOf({ waits }: World, [a, b]: readonly [Place, Place], stamp: number): Step[] {
  const send = (place: Place) => ({ place, value: [0, stamp] });
  const receive = (place: Place) => ({ place, value: undefined });
  const selects = [
    [send(a)],
    [receive(a)],
    [send(b)],
    [receive(b), receive(a)],
    [receive(a), send(a), send(b)],
  ];
  // Threads that do not wait are alike.
  const idle = THREADS.filter((thread) => !waits.some((wait) => wait.thread === thread)).slice(0, 1);
  const entering = idle.flatMap((thread) =>
    selects.map(
      (cases): Step =>
        (world, queues) => {
          const offers = cases.map((one, index) => ({ ...one, index }));
          const got = queues.enter(offers, thread);
          assert.deepEqual(typeof got === "number" ? undefined : got, byGo(world, offers));
          if (typeof got === "number") world.waits.push({ thread, number: got, offers });
        },
    ),
  );
  const leaving = waits.flatMap(({ number, thread, match }, at) =>
    [false, true].map(
      (dies): Step =>
        (world, queues) => {
          if (dies) queues.abandon(thread);
          else assert.deepEqual(queues.leave(number), match);
          world.waits.splice(at, 1);
        },
    ),
  );
  const closing: Step = (world, queues) => {
    assert.equal(queues.close(a), !world.closed.includes(a));
    world.closed = [a];
    while (
      wake(
        world,
        ({ place }) => place === a,
        () => undefined,
      )
    );
  };
  return [...entering, ...leaving, closing];
}

test.each([0, 1, 2])(
  "every order of steps, on a channel of capacity %i beside an unbuffered one",
  (capacity) => {
    const { layout, cells: count } = layOut(
      [capacity, 0].map((one) => ({ name: "", capacity: one, bytesMax: 1 })),
      9,
    );
    const open = (cells: number[]) =>
      new SharedQueues(
        { read: (cell) => cells[cell] as number, write: (cell, value) => cells.fill(value, cell, cell + 1) },
        layout,
      );
    let orders = 0;
    const search = (from: World, left: number): void => {
      for (const step of stepsOf(from, layout.places as [Place, Place], left)) {
        const world = { ...from, cells: from.cells.slice(), waits: from.waits.map((wait) => ({ ...wait })) };
        const queues = open(world.cells);
        step(world, queues);
        for (const { number, match } of world.waits)
          assert.equal(queues.isMatched(number), match !== undefined);
        if (left > 1) search(world, left - 1);
        else orders += 1;
      }
    };
    const cells = new Array<number>(count).fill(0);
    open(cells).initialize();
    search({ cells, waits: [], buffered: [], closed: [] }, STEPS);
    expect(orders).toBeGreaterThan(6 ** STEPS);
  },
);
