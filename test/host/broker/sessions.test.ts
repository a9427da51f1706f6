/** A client's queue and its flows, the sessions' lives, and retained messages and wills. */
import { expect, test, vi } from "vitest";
import { HeldMessages, type Message } from "../../../host/broker/message.ts";
import type { Qos } from "../../../host/broker/packets.ts";
import { Retained } from "../../../host/broker/retained.ts";
import type { Entry, Session } from "../../../host/broker/session.ts";
import { Sessions } from "../../../host/broker/sessions.ts";
import { withoutEcho } from "../../../host/broker/subscription.ts";
import { Wills } from "../../../host/broker/wills.ts";
import { quietLogger } from "../../support/quiet.ts";
import { FakeClock, fake, range } from "../../support/small-fakes.ts";

/** With a topic of one letter, a message counts 400 bytes. */
const message = (topic = "t", more: Partial<Message> = {}) =>
  fake<Message>({ topic, topicBytes: Buffer.from(topic), payload: Buffer.alloc(99), holders: 0, ...more });

/** Returns a store that notes the name of each call. */
function noting<Store>(notes: string[], own: object = {}): Store {
  return new Proxy(own, {
    get: (_, name) => Reflect.get(own, name) ?? (() => notes.push(String(name))),
  }) as Store;
}

function open() {
  const [notes, sent, heldMessages, disk] = [
    [] as string[],
    [] as string[],
    new HeldMessages(),
    { ticket: 0 },
  ];
  const [onShared, onEnded, onSubscribed] = [vi.fn(), vi.fn(), vi.fn()];
  const sessions = new Sessions({
    store: noting(notes, { isDurable: (ticket: number) => ticket <= disk.ticket }),
    heldMessages,
    clock: new FakeClock(),
    logger: quietLogger,
    audienceOf: () => undefined,
    onShared,
    onEnded,
    onSubscribed,
    limits: { sessionsMax: 2, sessionMessagesMax: 2, clientQueueBytesMax: 1600 },
  });
  const link = {
    isClogged: false,
    receiveMax: 2,
    release: (id: number) => void sent.push(`release ${id}`),
    publish: ({ message, id, isRepeated }: Entry) =>
      message.topic !== "x" && sent.push(`${message.topic}${id}${isRepeated ? " again" : ""}`) > 0,
  };
  const connect = (clientId = "c", more = {}) => {
    const opened = sessions.open({ clientId, owner: "ann", isClean: false, expiryS: 0, ...more });
    opened.session.attach(link);
    return opened;
  };
  const offer = (session: Session, qos: Qos, given = message(), more = {}) =>
    session.offer(fake({ qos, message: given, ...more }));
  const pump = (session: Session, nowMs = 0) => {
    session.pump(nowMs);
    return sent.splice(0);
  };
  const subscribe = (session: Session, filter: string, more = {}) =>
    sessions.subscribe(session, fake({ filter, qos: 0, ...more }));
  return {
    sessions,
    notes,
    heldMessages,
    disk,
    link,
    onShared,
    onEnded,
    onSubscribed,
    connect,
    offer,
    pump,
    subscribe,
  };
}

test("messages leave in order within the client's window, and each flow ends by its own answer", () => {
  const { connect, offer, pump, heldMessages, notes } = open();
  const { session } = connect();
  expect(([0, 1, 2, 1, 0, 1] as const).map((qos) => offer(session, qos))).toEqual([
    true,
    true,
    true,
    true,
    true,
    false,
  ]);
  expect(pump(session)).toEqual(["t0", "t1", "t2"]);
  expect([
    session.acknowledge(1, "pubcomp"),
    session.acknowledge(1, "refusal"),
    session.acknowledge(2, "puback"),
    session.acknowledge(2, "pubcomp"),
    session.received(1),
  ]).not.toContain(true);
  expect([
    session.acknowledge(3, "puback"),
    session.acknowledge(9, "puback"),
    session.received(3),
    session.openCount,
    pump(session),
  ]).toEqual([true, true, undefined, 3, []]);
  expect([session.received(2), session.acknowledge(2, "pubcomp"), pump(session), session.isIdle]).toEqual([
    0,
    true,
    ["t3", "t0"],
    true,
  ]);
  expect([
    session.acknowledge(1, "puback"),
    session.acknowledge(3, "puback"),
    heldMessages.bytes,
    notes,
  ]).toEqual([true, true, 0, []]);
});

test("what has expired or is too large counts as delivered, but a repetition never expires", () => {
  const { connect, offer, pump, link, heldMessages } = open();
  const { session } = connect();
  link.isClogged = true;
  for (const [qos, topic, expiresMs] of [
    [0, "a", 5],
    [1, "b", 5],
    [1, "x", 9],
    [1, "d", 6],
  ] as const)
    offer(session, qos, message(topic, { expiresMs }));
  expect(pump(session)).toEqual([]);
  link.isClogged = false;
  expect([pump(session, 5), heldMessages.bytes]).toEqual([["d3"], 400]);
  session.detach(5);
  session.attach(link);
  expect(pump(session, 99)).toEqual(["d3 again"]);
});

test("a stored session sends at QoS 2 once the disk has it, and resumes its flows after a break", () => {
  const { connect, offer, pump, disk, notes, sessions, heldMessages } = open();
  const { session } = connect("c", { expiryS: 9 });
  for (const qos of [2, 1, 0] as const) offer(session, qos);
  disk.ticket = 1;
  expect(pump(session)).toEqual([]);
  disk.ticket = 2;
  expect([pump(session), session.received(1), session.received(1)]).toEqual([["t1", "t2", "t0"], 4, 4]);
  for (const qos of [1, 0] as const) offer(session, qos);
  sessions.leave(session, 0);
  expect([offer(session, 0), offer(session, 1), heldMessages.bytes]).toEqual([true, false, 1200]);
  expect([connect("c", { expiryS: 9 }).isPresent, pump(session), session.awaySinceMs]).toEqual([
    true,
    ["release 1", "t2 again"],
    undefined,
  ]);
  session.keepOnly(() => false);
  expect([session.openCount, notes]).toEqual([
    2,
    ["session", "keep", "keep", "released", "keep", "sent", "session", "session", "settled"],
  ]);
});

test("a session that is away keeps a limited number, one message always fits, and identifiers wrap", () => {
  const { sessions, offer } = open();
  const restore = (clientId: string) => sessions.restore({ clientId, owner: "", expiryS: 9, awaySinceMs: 0 });
  const [one, other] = [restore("a"), restore("b")];
  expect(range(3).map(() => offer(one, 1))).toEqual([true, true, false]);
  expect(offer(restore("c"), 1, message("t", { payload: Buffer.alloc(9999) }))).toBe(true);
  for (const id of [65_535, 1]) other.restore(fake({ id, message: message() }));
  other.attach(fake({}));
  offer(other, 1);
  expect([...other.entries()].map(({ id }) => id)).toEqual([65_535, 1, 2]);
});

test("publishers wait from half of a client's queue until less than a quarter is left, unless that was in vain", () => {
  const { connect, offer, pump, link } = open();
  const [{ session }, call] = [connect(), vi.fn()];
  link.receiveMax = 9;
  expect(range(3).map(() => offer(session, 1) && session.isBehind)).toEqual([false, false, true]);
  session.whenCaughtUp(call);
  session.giveUp();
  pump(session);
  expect(session.isBehind).toBe(false);
  expect(
    [1, 2, 3, 3].map((id) => session.acknowledge(id, "puback") && pump(session) && call.mock.calls.length),
  ).toEqual([0, 0, 1, 1]);
  expect(range(3).map(() => offer(session, 1) && session.isBehind)).toEqual([false, false, true]);
  session.whenCaughtUp(call);
  session.detach(0);
  expect([session.isBehind, call.mock.calls.length]).toEqual([false, 2]);
});

test.each([
  [{}, true, ["session"]],
  [{ expiryS: 0 }, true, ["forgotten"]],
  [{ isClean: true }, false, ["forgotten", "session"]],
  [{ owner: "bob" }, false, ["forgotten", "session"]],
])("a client that returns with %j finds its session: %s", (more, isPresent, stored) => {
  const { connect, sessions, notes, subscribe, offer, heldMessages, onEnded } = open();
  const { session } = connect("c", { expiryS: 1 });
  subscribe(session, "t");
  offer(session, 1);
  sessions.leave(session, 0);
  notes.length = 0;
  expect([connect("c", { expiryS: 1, ...more }).isPresent, notes, [...sessions.away()]]).toEqual([
    isPresent,
    stored,
    [],
  ]);
  if (!isPresent) sessions.end(session);
  expect([sessions.count, sessions.subscriptionCount, heldMessages.bytes, onEnded.mock.calls.length]).toEqual(
    isPresent ? [1, 1, 400, 0] : [1, 0, 0, 1],
  );
});

test("sessions end with their connection, at their expiry, or when too many are away", () => {
  const { connect, sessions } = open();
  const left = () => [...sessions.all()].map(({ clientId }) => clientId).join("");
  for (const [id, expiryS] of [
    ["a", 5],
    ["b", 1],
    ["c", 0],
    ["d", 2],
  ] as const)
    sessions.leave(connect(id, { expiryS }).session, 100);
  sessions.expire(1099);
  expect(left()).toBe("bd");
  sessions.expire(1100);
  expect(left()).toBe("d");
});

test("a client's subscriptions to a topic give one copy, and a new one replaces that of its filter", () => {
  const { connect, sessions, subscribe, onSubscribed, notes } = open();
  const { session } = connect("c", { expiryS: 1 });
  expect([
    subscribe(session, "t", { qos: 2 }),
    subscribe(session, "t", { qos: 1, identifier: 9, noLocal: true, retainAsPublished: true }),
    subscribe(session, "#", { identifier: 10 }),
  ]).toEqual([true, false, true]);
  const target = () => sessions.route("t").targets[0] ?? expect.fail("No target.");
  expect([target(), withoutEcho(target())]).toMatchObject([
    { qos: 1, identifiers: [9, 10], retainAsPublished: true },
    { qos: 0, identifiers: [10], retainAsPublished: false },
  ]);
  expect([
    sessions.unsubscribe(session, "#"),
    sessions.unsubscribe(session, "#"),
    withoutEcho(target()),
    sessions.subscriptionCount,
  ]).toEqual([true, false, undefined, 1]);
  expect([onSubscribed.mock.calls.join(" "), notes.at(-1), notes.length]).toEqual([
    "t,1 t,-1 t,1 #,1 #,-1",
    "unsubscribed",
    5,
  ]);
});

test("members of a group take turns, those that read first, and one that leaves hands on what it had at QoS 1", () => {
  const { connect, sessions, subscribe, offer, onShared } = open();
  const [a, b, c] = [..."abc"].map((id) => connect(id, { expiryS: 9 }).session) as [
    Session,
    Session,
    Session,
  ];
  for (const session of [a, b, c]) subscribe(session, "$share/g/t");
  const [group] = sessions.route("t").groups;
  const picks = (but?: Session) =>
    range(4)
      .map(() => group?.pick((one) => one !== but)?.session.clientId)
      .join("");
  expect([picks(), sessions.route("t").targets]).toEqual(["abca", []]);
  for (const qos of [1, 2] as const) offer(a, qos, message(), { group });
  offer(a, 1);
  expect(picks()).toBe("bcbc");
  sessions.leave(b, 0);
  expect(picks(c)).toBe("aaaa");
  sessions.leave(a, 0);
  expect([onShared.mock.lastCall, a.openCount]).toMatchObject([[[{ id: 1 }]], 2]);
  sessions.end(a);
  expect([group?.size, picks(c)]).toEqual([2, "bbbb"]);
});

function openRetained() {
  const [notes, heldMessages] = [[] as string[], new HeldMessages()];
  const retained = new Retained({
    store: noting(notes),
    heldMessages,
    limits: { retainedMessagesMax: 2, retainedBytesMax: 801 },
  });
  return {
    notes,
    heldMessages,
    retained,
    put: (topic: string, bytes = 99, isStored = true) =>
      retained.put(message(topic, { payload: Buffer.alloc(bytes), expiresMs: 5 }), { isStored }),
  };
}

test("retained messages are limited in number and bytes, and one that does not fit removes the older one", () => {
  const { put, retained, heldMessages, notes } = openRetained();
  expect([
    put("a", 1),
    put("b", 1, false),
    put("c", 1),
    put("a", 99, false),
    put("b", 100, false),
    heldMessages.bytes,
  ]).toEqual([true, true, false, true, true, 801]);
  expect([...retained.stored()].map(({ message }) => message.topic)).toEqual(["a"]);
  expect([put("a", 100), put("c"), put("b", 0), [...retained.topics()], notes]).toEqual([
    false,
    true,
    true,
    ["c"],
    ["retained", "retained", "unretained", "retained"],
  ]);
  const [found = message()] = retained.match("#", 4);
  expect([
    retained.isCurrent(found),
    retained.match("#", 5),
    retained.isCurrent(found),
    heldMessages.bytes,
  ]).toEqual([true, [], false, 0]);
});

test("removals with a stamp are remembered, up to 10,000 or two million characters", () => {
  const { put, retained, notes } = openRetained();
  put("a");
  retained.remove("a", [1, "box"]);
  expect([[...retained.topics()], notes, put("a"), retained.tombstones.size]).toEqual([
    ["a"],
    ["retained", "unretained", "retained"],
    true,
    0,
  ]);
  for (const at of range(10_001)) retained.remove(`${at}`, [1, "box"]);
  expect([retained.tombstones.size, retained.tombstones.has("0")]).toEqual([10_000, false]);
  for (const letter of "xyyz") retained.remove(letter.repeat(2 ** 20), [1, "box"]);
  expect([...retained.tombstones.keys()].map((topic) => topic[0])).toEqual(["y", "z"]);
});

test("a will waits for its delay or its session's end, and after a restart for a minute at least", async () => {
  const [clock, notes, said] = [new FakeClock(), [] as string[], [] as string[]];
  const wills = new Wills({
    clock,
    store: noting(notes),
    publish: (_, { id }) => said.push(`${id} ${clock.nowMs}`),
  });
  wills.connected(fake({}), undefined);
  wills.connected(fake({}), fake({}));
  wills.left(fake({}));
  for (const [id, delayMs] of [
    ["now", 0],
    ["late", 1],
    ["back", 5],
    ["over", 5],
    ["closed", 99_000],
  ] as const)
    wills.lost(fake({ id }), fake({}), delayMs);
  for (const delayS of [0, 70]) wills.restore(fake({ id: `restored${delayS}` }), fake({ delayS }));
  wills.returned("back");
  for (const id of ["over", "restored0", "none"]) wills.ended(id);
  await clock.pass(70_000);
  expect([said, [...wills.stored()].length, notes]).toEqual([
    ["now 0", "over 0", "late 1", "restored0 60000", "restored70 70000"],
    1,
    ["will", ...range(7).map(() => "noWill")],
  ]);
  wills.close();
  expect([clock.waiting, [...wills.stored()]]).toEqual([[], []]);
});
