/** A client's requests and its session, against nodes whose answers the test writes. */
import { expect, test, vi } from "vitest";
import { putU32, u32At } from "../../../host/cluster/bytes.ts";
import { KvClient } from "../../../host/cluster/client/kv-client.ts";
import { Requests, type RequestsOptions } from "../../../host/cluster/client/requests.ts";
import { KV_CODES, type KvCode, KvResults } from "../../../host/cluster/kv/result.ts";
import { encodeRequest, encodeResponse, KIND, MORE } from "../../../host/cluster/service/protocol.ts";
import { ERRORS, type ErrorCode } from "../../../protocols/table.ts";
import { settle } from "../../support/manual-clock.ts";
import { outcomeOf, track } from "../../support/outcome.ts";
import { bytesOf, codeOf, FakeClock, range, textOf } from "../../support/small-fakes.ts";

/** The nodes have the addresses and ids 1 to 3. The wait after n failures is n * 100 ms. */
function open(options: Partial<RequestsOptions> = {}, states: Record<string, "down" | "mute"> = {}) {
  const clock = new FakeClock();
  clock.nowMs = 50_000;
  const dialled: string[] = [];
  const link = {
    heard: [] as Uint8Array[],
    say: (_: Uint8Array): void => undefined,
    cut: (): void => undefined,
  };
  const close = vi.fn();
  const requests = new Requests({
    clock,
    endpoints: ["1", "2", "3"],
    backoff: (failures) => 100 * failures,
    open: async (address) => {
      dialled.push(address);
      if (states[address] === "down") throw new Error("Refused.");
      const body = new Uint8Array(4);
      putU32(body, 0, Number(address));
      link.heard = [];
      return {
        close,
        onResponse: (say) => Object.assign(link, { say }) && close,
        onClose: (cut) => Object.assign(link, { cut }) && close,
        send: (bytes) => {
          if (bytes[4] !== KIND.hello) link.heard.push(bytes.slice());
          else if (states[address] !== "mute")
            link.say(encodeResponse({ id: 0, kind: KIND.hello }, { leader: 1, body }));
        },
      };
    },
    ...options,
  });
  const send = async (isRepeatable = true, onPart?: () => void) => {
    const sent = requests.send(encodeRequest("get"), { isRepeatable, ...(onPart && { onPart }) });
    const outcome = track(sent.then(({ body }) => textOf(body)));
    await settle();
    return outcome;
  };
  /** Answers the request that the connected node has heard last. */
  const answer = (text: string, code?: ErrorCode, flags = 0) => {
    const id = u32At(link.heard.at(-1) ?? new Uint8Array(4), 0);
    link.say(
      encodeResponse(
        { id, kind: 0 },
        { leader: 1, flags, body: bytesOf(text), code: code ? ERRORS[code].number : 0 },
      ),
    );
    return settle();
  };
  return { clock, requests, link, close, send, answer, dialled: () => dialled.join("") };
}

test("requests share a connection, get their own answers, and leave no alarm", async () => {
  const { clock, requests, link, send, answer, dialled } = open();
  const [first, second] = [await send(), await send()];
  expect([requests.pending, link.heard.map((bytes) => u32At(bytes, 0))]).toEqual([2, [1, 2]]);
  await answer("two");
  link.heard.pop();
  await answer("one", undefined, MORE);
  expect([first(), second(), dialled(), clock.waiting]).toEqual(["one", "two", "1", []]);
  expect(codeOf(() => open({ endpoints: [] }))).toBe("ARGUMENT");
});

test("a node that refuses or does not greet is passed over, with growing waits", async () => {
  const { clock, send, answer, dialled, close } = open({}, { 1: "down", 2: "mute" });
  const outcome = await send(false);
  const seen = [];
  for (const ms of [99, 1, 2199, 1]) {
    await clock.pass(ms);
    seen.push(dialled());
  }
  await answer("done");
  expect([seen, outcome(), close.mock.calls.length]).toEqual([["1", "12", "12", "123"], "done", 1]);
});

test.each([
  ["RAFT_NOT_LEADER", "3", false, 0, "13", "done"],
  ["RAFT_NOT_LEADER", "", false, 100, "12", "done"],
  ["RAFT_NO_LEADER", "", false, 100, "12", "done"],
  ["RAFT_STOPPED", "", false, 100, "12", "done"],
  ["RAFT_OUTCOME_UNKNOWN", "", true, 100, "12", "done"],
  ["RAFT_OUTCOME_UNKNOWN", "", false, 100, "1", "RAFT_OUTCOME_UNKNOWN"],
  ["RAFT_LOG_FULL", "", false, 100, "1", "done"],
  ["QUEUE_FULL", "", false, 100, "1", "done"],
  ["KV_RESERVED", "", true, 100, "1", "KV_RESERVED"],
] as const)(
  "%s with the leader %j (repeatable: %s) leads within %i ms to the nodes %s and to %s",
  async (...row) => {
    const [code, leader, isRepeatable, ms, nodes, expected] = row;
    const { clock, send, answer, dialled } = open();
    const outcome = await send(isRepeatable);
    await answer(leader, code);
    await clock.pass(ms);
    await answer("done");
    expect([dialled(), outcome()]).toEqual([nodes, expected]);
  },
);

test("nodes that name each other are asked with a pause from the third time, until one has answered", async () => {
  const { clock, send, answer, dialled } = open();
  await send();
  for (const leader of "212") await answer(leader, "RAFT_NOT_LEADER");
  expect(dialled()).toBe("121");
  await clock.pass(400);
  await answer("done");
  await send();
  for (const leader of "31") await answer(leader, "RAFT_NOT_LEADER");
  expect(dialled()).toBe("121231");
});

test.each(["closed", "garbled", "silent"])(
  "on a connection that is %s, only what may be repeated goes on",
  async (how) => {
    const { clock, link, send, answer, dialled } = open();
    const onPart = vi.fn();
    const watch = await send(true, onPart);
    await answer("event", undefined, MORE);
    await clock.pass(1500);
    const outcomes = [watch, await send(false), await send(true)];
    await clock.pass(1999);
    expect([onPart.mock.calls.length, watch()]).toEqual([1, "pending"]);
    if (how === "closed") link.cut();
    if (how === "garbled") link.say(new Uint8Array(15));
    await clock.pass(how === "silent" ? 101 : 100);
    await answer("done");
    expect([dialled(), ...outcomes.map((outcome) => outcome())]).toEqual([
      "12",
      "LINK_DOWN",
      "RAFT_OUTCOME_UNKNOWN",
      "done",
    ]);
  },
);

test.each([
  [{}, { 1: "down", 2: "down", 3: "down" }, 10_000],
  [{ timeoutMs: 500 }, {}, 500],
] as const)("with %j and the nodes %j, a request times out after %i ms", async (options, states, ms) => {
  const { clock, requests, send } = open(options, states);
  const outcome = await send();
  await clock.pass(ms - 1);
  expect(outcome()).toBe("pending");
  await clock.pass(1);
  expect([outcome(), requests.pending]).toEqual(["TIMED_OUT", 0]);
  await clock.pass(5000);
  expect(clock.waiting).toEqual([]);
});

test("a watch has no deadline, is probed after four silent seconds, and ends with any refusal", async () => {
  const { clock, link, send, answer } = open({ timeoutMs: 3000 });
  const watch = await send(true, () => undefined);
  await answer("", undefined, MORE);
  await clock.pass(3999);
  expect(link.heard.length).toBe(1);
  await clock.pass(1);
  await answer("");
  expect([link.heard.pop()?.[4], watch()]).toEqual([KIND.cancel, "pending"]);
  await answer("", "RAFT_NOT_LEADER");
  expect(watch()).toBe("RAFT_NOT_LEADER");
});

test("a client moves to a newly elected leader at once, and knows whether it is at the leader", async () => {
  let leader: string | undefined;
  const onLeader = vi.fn((_listener: () => void) => () => undefined);
  const { requests, send, answer, dialled } = open({ leader: () => leader, onLeader });
  const elect = async (address: string | undefined) => {
    leader = address;
    onLeader.mock.lastCall?.[0]();
    await settle();
    return [dialled(), requests.followsLeader];
  };
  await send();
  expect([await elect(undefined), await elect("2"), await elect("1"), await elect("3")]).toEqual([
    ["1", false],
    ["1", true],
    ["1", true],
    ["13", false],
  ]);
  await answer("done");
  expect(await elect("2")).toEqual(["13", false]);
  await send();
  expect(dialled()).toBe("132");
});

test("closing rejects what is under way, what waits for a busy node, and what comes later", async () => {
  const stopFollowing = vi.fn();
  const { clock, requests, close, send, answer } = open({ onLeader: () => stopFollowing });
  const outcomes = [await send(), await send()];
  await answer("", "QUEUE_FULL");
  requests.close();
  requests.close();
  outcomes.push(await send());
  await clock.pass(100);
  expect(outcomes.map((outcome) => outcome())).toEqual(["LINK_DOWN", "LINK_DOWN", "LINK_DOWN"]);
  expect([close.mock.calls.length, stopFollowing.mock.calls.length, clock.waiting, requests.pending]).toEqual(
    [1, 1, [], 0],
  );
});

function sessioned() {
  const sent: {
    head: number[];
    answer: (code: KvCode, value?: number) => Promise<void>;
    fail: () => void;
  }[] = [];
  const client = new KvClient({
    close: () => undefined,
    send: (bytes) =>
      new Promise((resolve, reject) => {
        const answer = (code: KvCode, value = 0) => {
          const results = new KvResults(1);
          results.set(0, { code: KV_CODES[code], op: 1, revision: 9, value, count: 2, more: true });
          resolve({ flags: 0, body: results.bytes });
          return settle();
        };
        // These are the session, the sequence, and the sequence below which all is acknowledged.
        sent.push({
          head: [12, 20, 24].map((at) => u32At(bytes, at)),
          answer,
          fail: () => reject(new Error("lost")),
        });
      }),
  });
  return { client, sent };
}

test.each([
  ["OK", { done: true, revision: 9, previousRevision: 4 }, 7],
  ["CONDITION", { done: false, revision: 9, previousRevision: 4 }, 7],
  ["STORE_FULL", "KV_REFUSED", 7],
  ["SESSION_EXPIRED", "KV_SESSION_EXPIRED", 0],
] as const)(
  "the result %s of a write gives %j, and the next command has the session %i",
  async (code, expected, session) => {
    const { client, sent } = sessioned();
    const outcome = track(client.delete("k"));
    await sent[0]?.answer("OK", 7);
    await sent[1]?.answer(code, 4);
    await outcomeOf(client.delete("k"));
    expect([outcome(), sent[1]?.head, sent[2]?.head[0]]).toEqual([expected, [7, 1, 1], session]);
  },
);

test("a session that could not be opened is opened again, and commands stay within its window", async () => {
  const { client, sent } = sessioned();
  const failed = client.delete("k");
  sent.shift()?.fail();
  expect(await outcomeOf(failed)).toBe("lost");
  const outcomes = range(1003).map(() => track(client.deleteRange("a", "b")));
  await sent.shift()?.answer("OK", 7);
  expect(sent.at(-1)?.head).toEqual([7, 1001, 1]);
  await sent[0]?.answer("OK");
  expect([sent.at(-1)?.head, outcomes[0]?.()]).toEqual([[7, 1002, 2], { count: 2, more: true, revision: 9 }]);
});
