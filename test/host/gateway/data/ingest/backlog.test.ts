/** How the messages that a board has kept in flash are taken and acknowledged. */
import { expect, test, vi } from "vitest";
import { Backlogs } from "../../../../../host/gateway/data/ingest/backlog.ts";
import { newSession } from "../../../../../host/gateway/data/ingest/session.ts";
import { TardigradeError } from "../../../../../protocols/error.ts";
import { encodeMessage } from "../../../../../protocols/message.ts";
import type { Message } from "../../../../../protocols/messages.generated.ts";
import { RecordingMeter } from "../../../../support/quiet.ts";
import { FakeClock, fake } from "../../../../support/small-fakes.ts";

const reading = (seq: number, boot = 1): Message => ({
  kind: "telemetry",
  boot,
  seq,
  uptimeUs: 0,
  readings: [],
});

function open({ isKnown = true } = {}) {
  const clock = new FakeClock();
  const session = { ...newSession("pot"), open: true, boot: 2, seq: 5 };
  const said: string[] = [];
  const [append, state] = [vi.fn((_: unknown, __: unknown) => said.push("append")), { hasHello: true }];
  const backlogs = new Backlogs(
    fake({
      clock,
      meter: new RecordingMeter(),
      send: (_, message) => void said.push(`ack ${"index" in message && message.index}`),
      stored: () => ({
        hasHello: () => state.hasHello,
        has: ({ seq }) => seq === 9,
        boot: () => ({ originMs: 50_000 }),
      }),
      appender: { append, durable: async () => {} },
    }),
    fake({ knows: () => isKnown }),
    {
      accepted: () => said.push("accepted"),
      duplicate: () => said.push("duplicate"),
      refused: (code) => said.push(code),
    },
  );
  backlogs.begin(session, 7);
  const send = (index: number, message: Message, more = {}) =>
    backlogs.receive(session, {
      kind: "backlog",
      session: 7,
      index,
      message: encodeMessage(message),
      ...more,
    });
  const after = async (ms = 0) => {
    await clock.pass(ms);
    return said.splice(0).join();
  };
  return { backlogs, session, state, append, send, after };
}

test("messages are taken in their order, and acknowledged when all are on disk", async () => {
  const { send, after, append } = open();
  send(1, reading(1), { session: 8 });
  send(2, reading(2));
  expect(await after()).toBe("ack 0");
  for (const [index, seq] of [
    [1, 1],
    [2, 9],
    [3, 3],
  ] as const)
    send(index, reading(seq));
  expect(await after()).toBe("append,accepted,duplicate,append,accepted,ack 3");
  append.mockImplementation(() => {
    throw new TardigradeError("QUEUE_FULL", "Full.");
  });
  send(4, reading(4));
  expect(await after()).toBe("QUEUE_FULL");
});

test.each<[Message, boolean]>([
  [reading(5, 2), true],
  [reading(6, 2), false],
  [reading(0), false],
  [{ kind: "hold", ms: 1 }, false],
  [{ kind: "drop", boot: 1, seq: 3, from: 3, uptimeUs: 0, readings: 1 }, true],
  [{ kind: "drop", boot: 1, seq: 3, from: 4, uptimeUs: 0, readings: 1 }, false],
])("%j is an earlier message: %s", async (message, isEarlier) => {
  const { send, after } = open();
  send(1, message);
  expect(await after()).toBe(isEarlier ? "append,accepted,ack 1" : "MESSAGE_FIELD");
});

test("a backlog of an unknown boot waits 100 ms for the board's report, and then for the state", async () => {
  const { send, after, state } = open({ isKnown: false });
  state.hasHello = false;
  send(1, reading(9));
  send(2, reading(9));
  expect(await after(100)).toBe("ack 0");
  state.hasHello = true;
  expect([await after(19), await after(1)]).toEqual(["", "duplicate,ack 1,duplicate,ack 2"]);
  send(3, reading(9));
  expect(await after()).toBe("duplicate,ack 3");
});

test.each(["gateway", "session", "transfer"])("what waits is dropped when the %s ends", async (what) => {
  const { send, after, backlogs, session } = open({ isKnown: false });
  send(1, reading(1));
  if (what === "gateway") backlogs.close();
  else if (what === "session") session.open = false;
  else backlogs.begin(session, 8);
  expect(await after(100)).toBe("ack 0");
});
