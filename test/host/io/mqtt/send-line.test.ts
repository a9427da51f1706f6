/** How live messages share the forwarder's connection, and whom a closed connection is blamed on. */
import { expect, test, vi } from "vitest";
import type { Ack } from "../../../../host/io/mqtt/acknowledgements.ts";
import { SendLine } from "../../../../host/io/mqtt/send-line.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { quietLogger } from "../../../support/quiet.ts";
import { standIn } from "../../../support/stand-in.ts";

function forwarder(options: object = {}) {
  const clock = new SimulatedClock();
  const [queue, outcomes] = [[] as object[], [] as unknown[]];
  const [onRoom, onUnanswered, write, connected, warn] = [vi.fn(), vi.fn(), vi.fn(), vi.fn(), vi.fn()];
  let id = 0;
  const line = new SendLine(
    standIn({
      clock,
      logger: { ...quietLogger, warn },
      limits: {},
      allocate: () => ++id,
      onRoom,
      onUnanswered,
      ...options,
    }),
  );
  const offer = (count: number) =>
    queue.push(
      ...Array(count).fill({
        topic: "t",
        payload: new Uint8Array(4),
        done: (outcome: unknown) => outcomes.push(outcome),
      }),
    );
  const up = (peer: object = {}) =>
    line.up(
      standIn({ version: 4, receiveMax: 100, packetBytesMax: 11, ...peer }),
      { write, ping: (answered) => answered() },
      standIn({ connected, next: () => queue.shift() }),
    );
  const answer = (reason = 0, messageId = id, cmd: Ack["cmd"] = "puback") =>
    line.answer({ cmd, messageId, reason });
  const send = (count: number, stored = 0) => {
    offer(count);
    line.sendLive(stored);
    return line.liveCount;
  };
  up();
  return { clock, line, outcomes, onRoom, onUnanswered, write, connected, warn, up, answer, send };
}

test("an opening sends the live messages, and ends when they are answered", () => {
  const { line, send, answer, outcomes, onRoom, write, connected } = forwarder();
  const state = () => [line.isOpening, line.isLiveFirst];
  expect([send(2, 1), send(0), send(1), state(), line.has(2)]).toEqual([0, 2, 2, [true, false], true]);
  expect([answer(0, 1, "pubcomp"), answer(0, 9), answer(0x10, 1), state(), answer(0, 2)]).toEqual([
    false,
    false,
    true,
    [true, true],
    true,
  ]);
  expect([send(0), state(), outcomes]).toEqual([1, [false, false], ["accepted", "accepted"]]);
  expect([onRoom, write, connected].map(({ mock }) => mock.calls.length)).toEqual([2, 3, 1]);
});

test("sixteen live messages are out at most, within the broker's window and its packet size", () => {
  expect(forwarder().send(20)).toBe(16);
  const { up, send, outcomes } = forwarder();
  up({ receiveMax: 5 });
  expect([send(0), send(9, 3)]).toEqual([0, 2]);
  up({ packetBytesMax: 10 });
  send(0);
  expect(outcomes).toEqual(Array(7).fill({ refused: "it has 11 bytes, but the limit is 10" }));
});

test("after a connection has ended with messages open, the first sixteen go one by one", () => {
  const { line, up, send, answer, outcomes } = forwarder();
  send(1);
  expect([line.down(), line.down(), outcomes, line.liveCount]).toEqual([false, false, ["again"], 0]);
  up();
  expect(Array.from({ length: 17 }, () => [send(2), answer()][0])).toEqual([...Array(16).fill(1), 16]);
});

test.each([
  [undefined, { refused: "the broker closes the connection or does not answer" }],
  [0x87, { refused: "not authorized" }],
  [0x8e, "again"],
])("a message that is alone each time that the connection ends with %s is finally %j", (reason, last) => {
  const { line, up, send, outcomes } = forwarder();
  const blamed = [1, 2, 3].map(() => [send(1), line.down(reason), up()][1]);
  expect([outcomes, blamed]).toEqual([
    ["again", "again", last],
    last === "again" ? [false, false, false] : [false, true, true],
  ]);
});

test.each([
  [0x80, { refused: "reason code 0x80" }],
  [0x90, { refused: "topic name invalid" }],
  [0x95, { refused: "packet too large" }],
  [0x99, { refused: "payload format invalid" }],
  [0x89, "again"],
  [0x91, "again"],
  [0x93, "again"],
  [0x96, "again"],
  [0x97, "again"],
])(
  "the reason %d makes a message %j, and a passing one pauses the others for a second",
  (reason, outcome) => {
    const { clock, send, answer, outcomes, onRoom } = forwarder();
    send(1);
    answer(reason);
    clock.advanceSync(999);
    expect([outcomes, send(1)]).toEqual([[outcome], outcome === "again" ? 0 : 1]);
    clock.advanceSync(1);
    expect([send(0), onRoom.mock.calls.length]).toEqual([1, outcome === "again" ? 2 : 1]);
  },
);

test.each([
  [{}, 10_000],
  [{ answerSeconds: 2 }, 2000],
])("with %j an unanswered publish ends the connection after %d ms", (limits, ms) => {
  const { clock, send, answer, onUnanswered } = forwarder({ limits });
  send(2);
  answer(0, 1);
  expect(
    [ms - 1, 1].map((step) => {
      clock.advanceSync(step);
      return onUnanswered.mock.calls.length;
    }),
  ).toEqual([0, 1]);
});

test("a broker that ends the connection for its rate is then sent less than it has accepted", () => {
  const { clock, line, up, answer, send, warn, onRoom } = forwarder();
  for (const id of [1, 2, 3, 4, 5, 6, 7, 8, 9, 10])
    for (const cmd of ["pubrec", "pubcomp"] as const) answer(0, id, cmd);
  line.down(0x96);
  up();
  expect([warn.mock.calls[0]?.[1], send(3)]).toEqual([{ publishesPerSecond: 10 }, 1]);
  clock.advanceSync(82);
  expect([onRoom.mock.calls.length, send(0)]).toEqual([1, 2]);
  clock.advanceSync(112);
  expect(onRoom).toHaveBeenCalledTimes(2);
});
