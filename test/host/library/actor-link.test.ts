/** Actors at both ends of a link whose frames are cloned within one thread. */
import { expect, onTestFinished, test, vi } from "vitest";
import { actorSystem } from "../../../host/exports/actors.ts";
import { type Frame, Link } from "../../../host/library/actors/link.ts";
import type { Context, Ref } from "../../../host/library/actors/types.ts";
import { settle } from "../../support/manual-clock.ts";
import { outcomeOf, track } from "../../support/outcome.ts";

async function linked() {
  const system = actorSystem({ onFailure: () => undefined });
  const [notes, onStop] = [[] as unknown[], vi.fn()];
  const handlers = () => ({
    echo: (value: unknown) => value,
    note: (value: unknown) => void notes.push(value),
    code: () => () => 1,
  });
  const offeredRef = system.spawn(handlers);
  const guest = (context: Context, start: number) => {
    context.onStop(onStop);
    return { start: () => start };
  };
  const frames: Frame[] = [];
  const endTo = (other: () => Link, offered: object) => {
    const post = (frame: Frame) => {
      const copy = structuredClone(frame);
      frames.push(copy);
      queueMicrotask(() => other().receive(copy));
    };
    return new Link({ post, offered });
  };
  const near: Link = endTo(() => far, {});
  const far: Link = endTo(() => near, { offeredRef, guest });
  onTestFinished(
    async () => void (await Promise.all([near.break("over"), far.break("over"), system.stop()])),
  );
  const remote = (await near.lookup("offeredRef")) as Ref;
  return { system, near, far, offeredRef, remote, guest, notes, onStop, frames };
}

test("a reference carries all three kinds of message, and comes back as itself", async () => {
  const { system, near, remote, offeredRef, notes, frames } = await linked();
  const own = system.spawn(() => ({}));
  expect([
    remote.tell("note", 1),
    await remote.send("note", remote),
    await remote.ask("echo", 3, { timeoutMs: 60_000 }),
  ]).toEqual([true, undefined, 3]);
  expect(frames.flatMap((frame) => ("timeoutMs" in frame ? `${frame.kind} ${frame.timeoutMs}` : []))).toEqual(
    ["tell 0", "send 5000", "ask 60000"],
  );
  const isSame = [
    notes[1] === offeredRef,
    (await remote.ask("echo", own)) === own,
    (await near.lookup("offeredRef")) === remote,
  ];
  expect([notes[0], isSame]).toEqual([1, [true, true, true]]);
});

test("what is not offered, or cannot be cloned in either direction, is refused", async () => {
  const { near, remote } = await linked();
  const start = near.start({ actor: "other", args: 0, self: remote, stopMs: 1 });
  const calls = [near.lookup("guest"), start, remote.ask("echo", () => 1), remote.ask("code")];
  expect(await Promise.all(calls.map(outcomeOf))).toEqual(["NOT_FOUND", "NOT_FOUND", "ARGUMENT", "ARGUMENT"]);
});

test("a stop crosses the link, and the reference then takes nothing", async () => {
  const { remote, offeredRef, frames } = await linked();
  const stopped = track(offeredRef.stopped);
  await remote.stop();
  await settle();
  frames.length = 0;
  await remote.stop();
  expect([stopped(), remote.tell("note", 1), await outcomeOf(remote.ask("echo", 1)), frames]).toEqual([
    undefined,
    false,
    "SHARED_CLOSED",
    [],
  ]);
});

test("a broken link fails its calls, ends its references, and stops the actors that the other end started", async () => {
  const { system, near, far, remote, guest, onStop, notes } = await linked();
  expect(await system.spawn(guest, 7, { on: near, restart: false }).ask("start")).toBe(7);
  const calls = [remote.ask("note", 1), remote.stopped.then((failure) => Promise.reject(failure))].map(track);
  await Promise.all([near.break("cut"), far.break("cut")]);
  calls.push(track(near.lookup("offeredRef")), track(remote.ask("echo", 1)));
  await settle();
  expect([calls.map((call) => call()), notes, onStop.mock.calls.length]).toEqual([
    calls.map(() => "SHARED_PEER_GONE"),
    [],
    1,
  ]);
});
