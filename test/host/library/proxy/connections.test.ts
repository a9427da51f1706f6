/** The pool of connections to one instance, on sockets that the test plays. */
import { EventEmitter } from "node:events";
import type { Socket } from "node:net";
import { expect, test } from "vitest";
import { type CallListener, Connections, type Outgoing } from "../../../../host/library/proxy/connections.ts";
import { settle } from "../../../support/manual-clock.ts";
import { FakeClock } from "../../../support/small-fakes.ts";
import { standIn } from "../../../support/stand-in.ts";

class PlayedSocket extends EventEmitter {
  readonly written: string[] = [];
  writable = true;
  isPaused = false;
  keepsProcess = true;
  unread = "";
  connect = (): void => undefined;

  write(bytes: Buffer | string, done?: unknown): void {
    this.written.push(String(bytes));
    if (typeof done === "function") done();
  }
  destroy = () => Object.assign(this, { writable: false });
  pause = () => Object.assign(this, { isPaused: true });
  resume = () => Object.assign(this, { isPaused: false });
  ref = () => Object.assign(this, { keepsProcess: true });
  unref = () => Object.assign(this, { keepsProcess: false });
  unshift = (bytes: Buffer) => Object.assign(this, { unread: String(bytes) });
  say = (text: string) => this.emit("data", Buffer.from(text));
}

const ok = (header = "X: y") => `HTTP/1.1 200 OK\r\n${header}\r\nContent-Length: 2\r\n\r\nhi`;
const HALF = ok().slice(0, -1);

function open() {
  const clock = new FakeClock();
  clock.nowMs = 50_000;
  const sockets: PlayedSocket[] = [];
  const pool = new Connections((connect) => {
    sockets.push(Object.assign(new PlayedSocket(), { connect }));
    return standIn<Socket>(sockets.at(-1) ?? {});
  }, clock);
  const send = (outgoing: Partial<Outgoing> = {}, own: Partial<CallListener> = {}) => {
    const events: string[] = [];
    const before = sockets.length;
    const call = pool.send(
      { method: "GET", head: "head;", body: null, isRepeatable: true, ...outgoing },
      {
        onSent: () => events.push("sent"),
        onInterim: ({ status }) => events.push(`interim ${status}`),
        onHead: ({ status }) => events.push(`head ${status}`),
        onBody: (chunk) => events.push(`body ${chunk}`),
        onIncomplete: () => events.push("incomplete"),
        onEnd: () => events.push("end"),
        onUpgrade: () => events.push("upgrade"),
        onFailure: ({ kind, cause }) => events.push(`${kind}: ${cause}`),
        ...own,
      },
    );
    const socket = sockets.at(-1) as PlayedSocket;
    const isNew = sockets.length > before;
    if (isNew) socket.connect();
    return { call, events, socket, isNew };
  };
  return { clock, pool, send };
}

test("a short body leaves in one packet with its head, and the response is passed on in order", () => {
  const { events, socket } = open().send({ body: Buffer.from("body") });
  socket.say(`HTTP/1.1 103 Early Hints\r\n\r\n${HALF}`);
  socket.say("i");
  expect(socket.written).toEqual(["head;body"]);
  expect(events).toEqual(["sent", "interim 103", "head 200", "body h", "incomplete", "body i", "end"]);
  expect(socket.writable).toBe(true);
});

test.each([
  ["X: y", true, 3999, true],
  ["X: y", true, 4000, false],
  ["X: y", false, 99, false],
  ["X: y", false, 100, true],
  ["Connection: keep-alive", false, 0, true],
  ["Connection: close", true, 0, false],
  ["Keep-Alive: timeout=3", true, 1999, true],
  ["Keep-Alive: timeout=3", true, 2000, false],
  ["Keep-Alive: timeout=60", true, 4000, false],
])(
  "after %s, a request (repeatable: %s) %i ms later shares the socket: %s",
  async (header, isRepeatable, ms, is) => {
    const { clock, send } = open();
    const { socket } = send();
    socket.say(ok(header));
    clock.nowMs += ms;
    const { isNew } = send({ isRepeatable });
    await settle();
    expect([!isNew, socket.writable, socket.written.length]).toEqual([is, is, is ? 2 : 1]);
  },
);

test("a connection that has carried two responses is trusted at once, and keeps the process only in use", () => {
  const { send } = open();
  const { socket } = send();
  socket.say(ok());
  expect(socket.keepsProcess).toBe(false);
  send();
  expect(socket.keepsProcess).toBe(true);
  socket.say(ok());
  expect(send({ isRepeatable: false }).isNew).toBe(false);
});

test("unused connections are closed after four seconds, and then no alarm is left", async () => {
  const { clock, send } = open();
  const { socket } = send();
  socket.say(ok());
  expect(clock.waiting).toEqual([1000]);
  await clock.pass(3999);
  expect(socket.writable).toBe(true);
  await clock.pass(1);
  expect([socket.writable, clock.waiting]).toEqual([false, [1000]]);
  socket.emit("close");
  await clock.pass(1000);
  expect(clock.waiting).toEqual([]);
});

test.each([
  ["", "end", undefined, "silent: connection closed"],
  ["", "error", { code: "ECONNRESET" }, "silent: ECONNRESET"],
  [HALF, "end", undefined, "unreadable: the connection ended in the middle of it"],
  ["HTTP/1.0 200 OK\r\n\r\nhi", "end", undefined, "end"],
  ["HTTP/1.0 200 OK\r\n\r\nhi", "close", undefined, "unreadable: the connection ended in the middle of it"],
])("%j, and then the event %s, ends the request once", (text, event, error, last) => {
  const { events, socket } = open().send();
  if (text !== "") socket.say(text);
  socket.emit(event, error);
  socket.emit("close");
  expect([events.at(-1), events.indexOf(last), socket.writable]).toEqual([last, events.length - 1, false]);
});

test("a kept connection that turns out to be closed is stale, and takes the older ones with it", () => {
  const { clock, send } = open();
  const [older, newer] = [send().socket, send().socket];
  older.say(ok());
  newer.say(ok());
  const { events } = send();
  newer.emit("end");
  expect([events, older.writable, clock.waiting]).toEqual([["sent", "stale: connection closed"], false, []]);
});

test("an unused connection that ends is forgotten, and one that speaks is closed", () => {
  const { send } = open();
  const [first, second, third] = [send().socket, send().socket, send().socket];
  for (const socket of [first, second, third]) socket.say(ok());
  second.emit("end");
  send();
  send();
  expect([first.written.length, second.writable, third.written.length]).toEqual([2, false, 2]);
  first.say(ok());
  first.say("surprise");
  expect([first.writable, send().isNew]).toEqual([false, true]);
});

test("bytes behind a response spoil the connection, but behind a 101 they belong to the listener", () => {
  const { send } = open();
  const spoiled = send();
  spoiled.socket.say(`${ok()}!`);
  expect([spoiled.events.at(-1), spoiled.socket.writable]).toEqual(["end", false]);
  const { socket, events } = send();
  socket.say("HTTP/1.1 101 Switching Protocols\r\n\r\nframe");
  expect(events).toEqual(["sent", "head 101", "upgrade"]);
  expect(socket).toMatchObject({ unread: "frame", isPaused: true, writable: true });
  expect(socket.eventNames()).toEqual(["error"]);
});

test("a listener that throws for a head fails the request, and one that aborts hears nothing more", () => {
  const { send } = open();
  const refusing = send({}, { onHead: () => JSON.parse("{") });
  refusing.socket.say(ok());
  expect(refusing.events).toEqual(["sent", "unreadable: its head is not valid"]);
  const aborting = send({}, { onInterim: () => aborting.call.abort() });
  aborting.socket.say(`HTTP/1.1 103 Early Hints\r\n\r\n${ok()}`);
  expect([aborting.events, aborting.socket.writable]).toEqual([["sent"], false]);
});

test("a call pauses and resumes its socket only while it lasts", () => {
  const { call, socket } = open().send();
  const states = [call.pause, call.resume, call.pause, () => socket.say(ok()), call.pause].map((step) => {
    step.call(call);
    return socket.isPaused;
  });
  expect(states).toEqual([true, false, true, false, false]);
});

test.each([
  ["whole", ["head;", "a", "b"], true],
  ["answered early", ["head;", "a"], false],
  ["broken", ["head;", "a"], false],
])("an upload that is %s writes %j, and its connection is kept: %s", async (how, written, isKept) => {
  const second = Promise.withResolvers<Buffer>();
  async function* body() {
    yield Buffer.from("a");
    yield await second.promise;
  }
  const { socket } = open().send({ body: body() });
  await settle();
  if (how === "answered early") socket.say(ok());
  if (how === "broken") second.reject(new Error("The caller left."));
  else second.resolve(Buffer.from("b"));
  await settle();
  if (how === "whole") socket.say(ok());
  expect([socket.written, socket.writable]).toEqual([written, isKept]);
});

test("a request that cannot be repeated is not written to a connection that closes in the same turn", async () => {
  const { send } = open();
  send().socket.say(ok("Connection: keep-alive"));
  const { socket, events, isNew } = send({ isRepeatable: false });
  socket.emit("end");
  await settle();
  expect([isNew, socket.written, events]).toEqual([false, ["head;"], ["stale: connection closed"]]);
});

test("a probe leaves no connection of its own open, and keeps none for longer", async () => {
  const { clock, send } = open();
  const own = send({ isTransient: true }).socket;
  own.say(ok());
  const kept = send().socket;
  kept.say(ok());
  await clock.pass(3000);
  send({ isTransient: true }).socket.say(ok());
  expect([own.writable, kept.writable]).toEqual([false, true]);
  await clock.pass(1000);
  expect(kept.writable).toBe(false);
});

test("a closed pool ends its unused connections at once, and the others with their requests", () => {
  const { pool, send } = open();
  const [unused, first, last] = [send().socket, send().socket, send().socket];
  unused.say(ok());
  pool.close();
  first.say(ok());
  expect([unused.writable, first.writable, last.writable]).toEqual([false, false, true]);
});
