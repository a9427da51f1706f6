/** The small parts of actors: deaths, requests, references in messages, and a connection's heartbeat. */
import { EventEmitter } from "node:events";
import { expect, test, vi } from "vitest";
import { Death } from "../../../host/library/actors/address.ts";
import { connectActors } from "../../../host/library/actors/connection.ts";
import { Runtime } from "../../../host/library/actors/runtime.ts";
import { substitute } from "../../../host/library/actors/substitute.ts";
import { outcomeOf, track } from "../../support/outcome.ts";
import { codeOf, FakeClock, range } from "../../support/small-fakes.ts";

test("a death is announced once, also to a late watcher, but not to one who has left", async () => {
  const death = new Death();
  const [early, gone, late] = [vi.fn(), vi.fn(), vi.fn()];
  death.watch(early);
  death.watch(gone)();
  death.announce("first");
  death.announce("second");
  death.watch(late);
  expect(late).not.toHaveBeenCalled();
  expect(await death.promise).toBe("first");
  expect([early, gone, late].map(({ mock }) => mock.calls)).toEqual([[["first"]], [], [["first"]]]);
});

test("a request is given up after five seconds or by its signal, and an answer leaves no alarm", async () => {
  const clock = new FakeClock();
  const runtime = new Runtime(clock);
  const [withdraw, control] = [vi.fn(), new AbortController()];
  const plain = track(runtime.request("No answer", undefined, () => withdraw));
  const endless = track(
    runtime.request("No answer", { timeoutMs: Infinity, signal: control.signal }, () => withdraw),
  );
  await runtime.request("No answer", undefined, (reply) => void queueMicrotask(() => reply.resolve(1)));
  await runtime.within(10, Promise.resolve());
  expect(clock.waiting).toEqual([5000]);
  control.abort(new Error("Enough."));
  await clock.pass(5000);
  expect([plain(), endless(), withdraw.mock.calls.length]).toEqual(["TIMED_OUT", "Enough.", 2]);
});

test("references are replaced in arrays, objects, maps and sets, and cycles and instances stay", () => {
  const [ref, date] = [{ isRef: true }, new Date(0)];
  const message = { list: [ref, null], map: new Map([[ref, ref]]), set: new Set([ref]), date, self: {} };
  message.self = message;
  const copy = substitute(message, (part) => (part === ref ? "id" : undefined)) as typeof message;
  expect(copy).toEqual({
    list: ["id", null],
    map: new Map([["id", "id"]]),
    set: new Set(["id"]),
    date,
    self: copy,
  });
  expect([copy.self === copy, copy.date === date, message.list[0] === ref]).toEqual([true, true, true]);
});

function connected(options = {}, destroyed = false) {
  const clock = new FakeClock();
  const socket = Object.assign(new EventEmitter(), {
    destroyed,
    writableLength: 0,
    write: vi.fn(),
    destroy: vi.fn(),
    setNoDelay: vi.fn(),
  });
  const connection = connectActors(socket, { clock, ...options });
  return { clock, socket, connection, isCut: () => socket.destroy.mock.calls.length > 0 };
}

test("a connection sends a heartbeat each second, and gives up a peer that is silent for fifteen", async () => {
  const { clock, socket, connection, isCut } = connected();
  await clock.pass(2500);
  expect([socket.write.mock.calls, socket.setNoDelay.mock.calls]).toEqual([
    range(3).map(() => [new Uint8Array(4)]),
    [[true]],
  ]);
  for (const _ of range(4)) socket.emit("data", Uint8Array.of(0));
  await clock.pass(15_499);
  expect(isCut()).toBe(false);
  await clock.pass(1);
  expect([isCut(), clock.waiting, await outcomeOf(connection.lookup("x"))]).toEqual([
    true,
    [],
    "SHARED_PEER_GONE",
  ]);
});

test.each([
  ["data", Uint8Array.of(0, 16, 0, 0), false],
  ["data", Uint8Array.of(0, 16, 0, 1), true],
  ["data", Uint8Array.of(0, 0, 0, 1, 7), true],
  ["error", new Error("reset"), true],
  ["close", undefined, true],
])("the socket's event %s with %o ends the connection: %s", (event, value, ends) => {
  const { clock, socket, isCut } = connected();
  socket.emit(event, value);
  expect([isCut(), clock.waiting.length]).toEqual([ends, ends ? 0 : 1]);
});

test("a connection ends when 64 MiB are unread or its socket is gone, and needs three seconds of silence", async () => {
  const { clock, socket, isCut } = connected();
  for (const extra of [0, 1]) {
    socket.writableLength = 2 ** 26 + extra;
    await clock.pass(1000);
    expect(isCut()).toBe(extra === 1);
  }
  expect(connected({}, true).isCut()).toBe(true);
  expect([2999, 3000].map((silenceMs) => codeOf(() => connected({ silenceMs })))).toEqual([
    "ARGUMENT",
    undefined,
  ]);
});
