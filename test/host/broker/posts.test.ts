/** Publishes without a connection, a client's subscriptions, the topics of $SYS, and the watch for streams. */
import { expect, test, vi } from "vitest";
import { ClientSubscriptions } from "../../../host/broker/client-subscriptions.ts";
import { withoutOutdated } from "../../../host/broker/journal-records.ts";
import { Posts } from "../../../host/broker/posts.ts";
import { journalEntry, messageOf, StoredState } from "../../../host/broker/stored-state.ts";
import { StreamWatch } from "../../../host/broker/stream-watch.ts";
import { SystemTopics } from "../../../host/broker/system-topics.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { settle } from "../../support/manual-clock.ts";
import { FakeClock, fake, range } from "../../support/small-fakes.ts";

function openPosts(isServing = true) {
  const [clock, refused, hurry, accepted, disk] = [
    new FakeClock(),
    vi.fn(),
    vi.fn(),
    [] as string[],
    { isSynced: true },
  ];
  const posts = new Posts(
    fake({
      clock,
      refused,
      isServing,
      rules: {
        name: () => "ann",
        publish: (_, topic) => (topic === "locked" ? "FORBIDDEN" : topic === "own" ? "take" : "route"),
        foreignTopicIn: (_, { topic }) => (topic === "names" ? "other" : undefined),
      },
      router: {
        takeHeld: async () => {},
        store: { hurry, isDurable: () => disk.isSynced },
        accept: ({ topic }, { receipt }) => {
          if (topic === "QUEUE_FULL" || topic === "PAYLOAD_UNREADABLE")
            throw new TardigradeError(topic, "is odd");
          Object.assign(
            receipt ?? {},
            { isRead: topic !== "unread" },
            topic === "lossy" && { loss: "Some are lost." },
          );
          return accepted.push(topic);
        },
      },
    }),
  );
  const post = (...topics: string[]) =>
    posts
      .publish(
        topics.map((topic) => ({ topic, payload: Buffer.alloc(1) })),
        undefined,
        "here",
      )
      .then(
        () => "ok",
        ({ code, message }) => `${code} ${message}`,
      );
  return { posts, post, clock, refused, hurry, accepted, disk };
}

test.each<[string[], RegExp, number]>([
  [["a".repeat(1024), "/".repeat(200)], /^ok/, 2],
  [["a", "a".repeat(1025)], /^TOPIC_INVALID/, 0],
  [["/".repeat(201)], /^TOPIC_INVALID/, 0],
  [["tardi/a"], /^TOPIC_INVALID/, 0],
  [["a/+"], /^TOPIC_INVALID/, 0],
  [["a", "locked"], /^FORBIDDEN/, 0],
  [["own"], /^TOPIC_FOREIGN/, 0],
  [["names"], /^TOPIC_FOREIGN .*"other"/, 0],
  [["unread"], /^READINGS_DISCARDED Nothing found .*rules\.$/, 1],
  [["a", "lossy"], /^READINGS_DISCARDED Some are lost\. 1 of 2 messages were stored\./, 2],
  [["PAYLOAD_UNREADABLE"], /^READINGS_DISCARDED The payload is odd\./, 0],
  [["unread", "QUEUE_FULL"], /^QUEUE_FULL/, 1],
])("the posts of row %# have their outcome", async (topics, outcome, count) => {
  const { post, accepted, refused } = openPosts();
  const result = await post(...topics);
  expect([result, accepted.length, refused.mock.calls.length]).toEqual([
    expect.stringMatching(outcome),
    count,
    Number(/^(FORBIDDEN|TOPIC_FOREIGN)/.test(result)),
  ]);
});

test("posts go 250 in a turn, and end when the disk has them", async () => {
  const { post, accepted, clock, disk, posts, hurry } = openPosts();
  const ended = vi.fn();
  disk.isSynced = false;
  void post(...range(251).map(String)).then(ended);
  await settle();
  expect(accepted).toHaveLength(250);
  for (disk.isSynced of [false, true]) {
    await clock.pass(1);
    expect(ended).not.toHaveBeenCalled();
    posts.synced();
    await settle();
  }
  expect([ended.mock.calls, hurry.mock.calls.length, await openPosts(false).post("a")]).toEqual([
    [["ok"]],
    251,
    expect.stringMatching(/^LINK_DOWN/),
  ]);
});

function openSubscriptions({ version = 5 as 4 | 5, isBridge = false } = {}) {
  const [link, all, replayed, onRefused] = [{ isClogged: false }, new Map(), [] as number[], vi.fn()];
  const subscriptions = new ClientSubscriptions(
    fake({
      version,
      isBridge,
      onRefused,
      who: {},
      session: { link, subscriptions: all, isIdle: true },
      rules: { subscribe: (_, filter) => (filter === "locked" ? "FORBIDDEN" : undefined) },
      router: {
        sessions: {
          subscribe: (_, request) =>
            all.size < all.set(request.filter, { ...request, text: request.filter }).size,
        },
        retainedFor: () => [{}, {}, {}],
        replay: (_, __, { length }) => replayed.push(length) && Math.min(length, 2),
      },
    }),
    link,
  );
  return {
    subscriptions,
    link,
    all,
    replayed,
    onRefused,
    add: (filter: string, more = {}) =>
      subscriptions.add(fake({ filter, qos: 1, retainHandling: 0, ...more }), undefined),
  };
}

test("a subscription is granted its QoS, or refused with the reason that the client's version has", () => {
  const { add, all, onRefused } = openSubscriptions();
  expect([
    add("#/a"),
    add("locked"),
    openSubscriptions({ version: 4 }).add("locked"),
    onRefused.mock.calls,
  ]).toEqual([0x8f, 0x87, 0x80, [["FORBIDDEN", "locked"]]]);
  expect(() => add("$share/g/t", { noLocal: true })).toThrow("No Local");
  for (const at of range(9999)) all.set(at, {});
  expect([add("a", { noLocal: true }), add("b"), add("a")]).toEqual([1, 0x97, 1]);
  const bridge = openSubscriptions({ isBridge: true });
  for (const filter of ["a", "$share/g/a"]) bridge.add(filter);
  expect([...bridge.all.values()]).toMatchObject(
    [true, false].map((noLocal) => ({ noLocal, retainAsPublished: true })),
  );
});

test.each([
  ["a", 0, [0, 3, 1]],
  ["a", 1, [0]],
  ["a", 2, []],
  ["$share/g/a", 0, []],
])("subscribing twice to %s with the retain handling %i replays %j", (filter, retainHandling, counts) => {
  const { add, subscriptions, link, replayed } = openSubscriptions();
  for (const _ of range(2)) add(filter, { retainHandling });
  link.isClogged = true;
  subscriptions.replay();
  expect([replayed, subscriptions.isReplaying]).toEqual([[], counts.length > 0]);
  link.isClogged = false;
  subscriptions.replay();
  expect(replayed).toEqual(counts);
});

test("the topics of $SYS are retained every ten seconds, if they have changed", () => {
  const said: string[] = [];
  const router = {
    sessions: { count: 5, subscriptionCount: 1 },
    retained: { count: 1 },
    traffic: { received: 1, sent: 1, dropped: 1 },
  };
  const clock = Object.assign(new FakeClock(), { nowMs: 500 });
  const topics = new SystemTopics(
    fake({
      ...router,
      route: ({ topic, payload, retain, qos }, _, isOwn) =>
        said.push(`${topic} ${payload} ${retain} ${qos} ${isOwn}`),
    }),
    { clock, version: "1", clientCount: () => 2 },
  );
  topics.look(500);
  expect(said.splice(0)).toContain("$SYS/broker/clients/disconnected 3 true 0 true");
  for (const nowMs of [10_499, 10_500]) topics.look(nowMs);
  expect(said).toEqual(["$SYS/broker/uptime 10 seconds true 0 true"]);
});

test("a client streams after 16 overlapping messages, and each wait that stops it costs twice as much", () => {
  const watch = new StreamWatch();
  const needed = () => range(999, 1).find(() => watch.arrived(2, 2, 4));
  for (const _ of range(20)) expect([watch.arrived(1, 2, 4), watch.arrived(2, 1, 4)]).toEqual([false, false]);
  expect([needed(), watch.arrived(0, 3, 4), watch.arrived(0, 4, 5)]).toEqual([16, true, false]);
  const after = (...waits: boolean[]) => {
    for (const hasStopped of waits) watch.waited(hasStopped);
    return needed();
  };
  expect([after(false, true), after(true), after(false, true)]).toEqual([32, 64, 116]);
});

const TIMES = { nowMs: 100, wallMs: 5000 };
const MESSAGE = {
  topic: "t",
  topicBytes: Buffer.from("t"),
  payload: Buffer.from("p"),
  qos: 1,
  retain: false,
  properties: undefined,
  expiresMs: 130,
  order: 7,
  holders: 0,
} as const;
const kept = (id: number, state: "waiting" | "sent" | "released" = "waiting") =>
  journalEntry.kept("c", fake({ id, qos: 2, state, isRepeated: false, message: MESSAGE }), TIMES);

test("the journal's entries give a session back, with times by the wall clock", () => {
  const state = new StoredState();
  const session = (clientId: string, awaySinceMs?: number) =>
    journalEntry.session(fake({ clientId, owner: "ann", expiryS: 9, awaySinceMs }), TIMES);
  const subscribed = (text: string) =>
    journalEntry.subscribed(fake({ session: { clientId: "c" }, text, qos: 1 }));
  const { sent, released, settled, incoming, completed, unsubscribed, forgotten } = journalEntry;
  for (const entry of [
    kept(9),
    session("c"),
    session("gone"),
    forgotten("gone"),
    subscribed("a"),
    subscribed("b"),
    unsubscribed("c", "a"),
    incoming("c", 1),
    incoming("c", 2),
    completed("c", 1),
    ...range(4, 1).map((id) => kept(id)),
    kept(5, "sent"),
    kept(6, "released"),
    sent("c", [2, 8]),
    released("c", 3),
    released("c", 8),
    settled("c", 4),
    session("c", 40),
  ])
    state.take(entry);
  const found = state.sessions.get("c");
  expect([
    state.sessions.size,
    found?.awaySince,
    [...(found?.subscriptions.keys() ?? [])],
    found?.incoming,
  ]).toEqual([1, 4940, ["b"], new Set([2])]);
  const all = [...(found?.kept.values() ?? [])];
  expect(
    all.map(
      ({ id, isRepeated, isReleased }) =>
        `${id}${isRepeated ? " again" : ""}${isReleased ? " released" : ""}`,
    ),
  ).toEqual(["1", "2 again", "3 released", "5 again", "6 released"]);
  expect(all[0] && messageOf(all[0].message, false, { nowMs: 1, wallMs: 5010 })).toEqual({
    ...MESSAGE,
    expiresMs: 21,
  });
});

test("a record leaves out what a later entry of it has made pointless", () => {
  const retained = (topic: string, order: number) =>
    journalEntry.retained({ ...MESSAGE, topic, order }, TIMES);
  const { settled } = journalEntry;
  expect(
    withoutOutdated([
      retained("a", 1),
      kept(1),
      kept(2),
      retained("b", 2),
      settled("d", 2),
      settled("c", 1),
      retained("a", 3),
    ]),
  ).toEqual([kept(2), retained("b", 2), settled("d", 2), retained("a", 3)]);
});
