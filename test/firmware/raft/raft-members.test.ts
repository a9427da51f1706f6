// @module-tag slow
/** Reads and changes of the voters on boards, by test/fixtures/raft/whole.ts. */
import { expect, test } from "vitest";
import { hostedBoards } from "../../support/raft-ring/hosted.ts";
import { Ring, type Seat } from "../../support/raft-ring/ring.ts";

const boards = await hostedBoards("test/fixtures/raft/whole.ts");

function led(): Ring {
  const ring = new Ring(boards, 1);
  ring.until("all have read", () => ring.seats.every(({ board }) => board.lamp() === 1), 5000);
  return ring;
}

function press(ring: Ring, seat: Seat, times = 1): void {
  for (let count = 0; count < times; count += 1) {
    ring.press(seat);
    ring.run(2500);
  }
}

test.each(["leader", "follower"])(
  "a %s that is cut off is not fresh before it has what the others agreed",
  (role) => {
    const ring = led();
    const apart = ring.seats.find((seat) => (seat === ring.leader) === (role === "leader")) as Seat;
    const others = ring.seats.filter((seat) => seat !== apart);
    for (const { id } of others) ring.cutWire(apart.id, id);
    press(ring, apart);
    press(ring, others[0] as Seat, 2);
    const { committed } = ring;
    expect([ring.count, apart.board.lamp(), others[0]?.board.lamp()]).toEqual([2, 0, 1]);
    ring.cut.clear();
    ring.until("it is fresh", () => apart.board.lamp() === 1, 5000);
    expect(apart.state?.applied).toBeGreaterThanOrEqual(committed);
  },
);

test("a board without a vote makes no majority; one that votes alone is one; all that outlasts the power", () => {
  const ring = led();
  const [one, two, three] = ring.seats as [Seat, Seat, Seat];
  const without = (seats: readonly Seat[], pressed: Seat): number => {
    for (const seat of seats) ring.powerCut(seat, 4000);
    ring.run(1400);
    press(ring, pressed);
    const { count } = ring;
    ring.run(5000);
    return count;
  };
  press(ring, one, 4);
  expect([without([two], one), ring.count]).toEqual([4, 5]);
  ring.holdersMin = 1;
  press(ring, three);
  for (const seat of ring.seats) ring.powerCut(seat, 100);
  ring.run(3000);
  expect(without([two, three], one)).toBe(7);
  press(ring, two);
  ring.holdersMin = 2;
  expect(without([one], three)).toBe(9);
});
