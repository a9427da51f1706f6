/** One node's connection to a peer: dialling, pauses, refusals and silence. */
import { expect, test, vi } from "vitest";
import { encodeAnswer } from "../../../host/cluster/transport/frame.ts";
import { checkMessage, OutgoingLink } from "../../../host/cluster/transport/outgoing.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { settle } from "../../support/manual-clock.ts";
import { RecordingMeter } from "../../support/quiet.ts";
import { codeOf, FakeClock, fake, hex, range } from "../../support/small-fakes.ts";

function open(answers = true) {
  const [clock, said, meter] = [new FakeClock(), [] as string[], new RecordingMeter()];
  const on = { data: (_: Uint8Array) => {}, drain: () => {}, close: () => {} };
  const listen = (name: keyof typeof on) => (listener: unknown) =>
    Object.assign(() => {}, Object.assign(on, { [name]: listener }));
  const [write, close] = [vi.fn((_: Uint8Array) => true), vi.fn()];
  const connect = async () => {
    said.push(`dial ${clock.nowMs}`);
    return answers
      ? { write, close, onData: listen("data"), onDrain: listen("drain"), onClose: listen("close") }
      : Promise.reject(new Error("Refused."));
  };
  const link = new OutgoingLink(
    fake({
      clusterId: 1n,
      id: 1,
      clock,
      meter,
      network: { connect },
      backoff: (failures) => 10 * failures,
      queueBytesMax: 999,
      queueMessagesMax: 2,
      helloMs: 100,
      stableMs: 500,
      refusedMs: 300,
    }),
    2,
    fake({}),
    {
      up: (isUp) => void said.push(`${isUp ? "up" : "down"} ${clock.nowMs}`),
      replaced: () => void said.push("replaced"),
    },
  );
  link.open();
  const after = (ms: number) => clock.pass(ms).then(() => said.splice(0).join());
  const answer = async (code = 0, nodeId = 2) => {
    await settle();
    on.data(encodeAnswer({ code, nodeId }));
  };
  return { link, clock, meter, on, write, close, after, answer };
}

test.each([
  [false, "dial 0,dial 10,dial 30,dial 60,dial 100,dial 150,dial 210"],
  [true, "dial 0,dial 110,dial 230"],
])(
  "a peer that takes the connection: %s, and sends no welcome, is dialled with growing pauses",
  async (answers, wanted) => {
    const { after, link, clock, close } = open(answers);
    expect([await after(230), link.send(hex("01"))]).toEqual([wanted, false]);
    link.close();
    expect([clock.waiting, close.mock.calls.length]).toEqual([[], answers ? 3 : 0]);
  },
);

test.each([
  [ERRORS.NODE_REPLACED.number, 2, "dial 0,replaced,dial 300"],
  [0, 3, "dial 0,dial 300"],
])("after the answer %i from node %i, the next try waits longer", async (code, nodeId, wanted) => {
  const { answer, after } = open();
  await answer(code, nodeId);
  expect(await after(300)).toBe(wanted);
});

test.each([
  [499, 20],
  [500, 10],
])(
  "a second connection that lasts %i ms is followed by a pause of %i ms, and only an old one is doubted",
  async (lastsMs, pauseMs) => {
    const { answer, after, on, link } = open();
    await answer();
    on.close();
    await after(10);
    await answer();
    await after(lastsMs);
    link.doubt();
    expect(link.isUp).toBe(lastsMs < 500);
    on.close();
    expect(await after(30)).toBe(`down ${10 + lastsMs},dial ${10 + lastsMs + pauseMs}`);
  },
);

test("the messages of a turn share a write, later ones wait for room, and a full queue drops", async () => {
  const { answer, link, write, on, meter } = open();
  await answer();
  write.mockClear().mockReturnValueOnce(false);
  expect(range(3).map(() => link.send(hex("01")))).toEqual([true, true, false]);
  await settle();
  link.send(hex("01"));
  await settle();
  expect(write).toHaveBeenCalledOnce();
  for (const _ of range(2)) on.drain();
  const [two = 0, one = 0] = write.mock.calls.map(([bytes]) => bytes.length);
  expect([write.mock.calls.length, two / one, [...meter.counts]]).toEqual([
    2,
    2,
    [["tardigrade_peer_dropped_total full", 1]],
  ]);
});

test("a message has at least one byte, and fits a frame", () => {
  expect([0, 1, 2, 3].map((length) => codeOf(() => checkMessage(new Uint8Array(length), 2)))).toEqual([
    "ARGUMENT",
    undefined,
    undefined,
    "FRAME_OVERSIZE",
  ]);
});
