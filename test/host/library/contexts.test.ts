/** A user's code runs in its sender's AsyncLocalStorage context or in none, and never in somebody else's. */
import { EventEmitterAsyncResource } from "node:events";
import { expect, test } from "vitest";
import { actorSystem, actorThreads, type Context } from "../../../host/exports/actors.ts";
import { channel, sharedChannels } from "../../../host/exports/channels.ts";
import { taskPool } from "../../../host/exports/tasks.ts";
import * as tx from "../../../host/exports/transactions.ts";
import type * as module from "../../support/concurrency/users.ts";
import { relay, users, witness } from "../../support/concurrency/users.ts";
import { memoryStore } from "../../support/memory-store.ts";

const MODULE = new URL("../../support/concurrency/users.ts", import.meta.url);
const USERS = ["ann", "bob", "cy"];
const asEach = <T>(work: (user: string) => T) =>
  Promise.all(USERS.map((user) => users.run(user, work, user)));

test("an actor handles ask and send in the sender's context, and tell in none", async () => {
  await using system = actorSystem();
  const seen: unknown[] = [];
  const note = async () => void seen.push(users.getStore());
  const ref = users.run("spawner", () => system.spawn(() => ({ note }), undefined, { mailboxMax: 3 }));
  await asEach(() => ref.ask("note"));
  await asEach(() => ref.tell("note"));
  await asEach(() => ref.send("note"));
  await ref.stop();
  expect(seen).toEqual([...USERS, undefined, undefined, undefined, ...USERS]);
});

test("an actor starts and restarts in the context of spawn, and calls back in the context that asked for it", async () => {
  await using system = actorSystem({ onFailure: () => undefined });
  const seen: string[] = [];
  const note = (what: string) => () => void seen.push(`${what} ${users.getStore()}`);
  const actor = (context: Context) => {
    note("start")();
    context.signal.addEventListener("abort", note("abort"));
    return {
      arm() {
        context.after(0, note("timer"));
        context.onStop(note("stop"));
      },
      fail: () => Promise.reject(new Error("failed")),
    };
  };
  const ref = users.run("ann", () => system.spawn(actor));
  await users.run("bob", () => ref.ask("arm"));
  await expect.poll(() => seen, { interval: 1 }).toContain("timer bob");
  await expect(users.run("cy", () => ref.ask("fail"))).rejects.toThrow("failed");
  await ref.ask("arm");
  expect(seen.slice(0, 5)).toEqual(["start ann", "timer bob", "abort ann", "stop bob", "start ann"]);
});

test("a message from another thread does not run in the context that started that thread", async () => {
  await using on = actorThreads(MODULE, { threads: 1 });
  await using system = actorSystem();
  const here = system.spawn(witness);
  const there = users.run("ann", () => system.spawn(relay, undefined, { on }));
  expect(await users.run("bob", () => there.ask("whoAt", here, { timeoutMs: 60_000 }))).toBeUndefined();
});

test("a task starts in no context, and its progress is reported in its caller's", async () => {
  await using pool = taskPool<typeof module>(MODULE, { threads: 1 });
  const seen: Record<string, unknown> = {};
  const found = await asEach((user) =>
    pool.run("replaceUser", user, { onProgress: () => (seen[user] = users.getStore()) }),
  );
  expect(found).toEqual([undefined, undefined, undefined]);
  expect(seen).toEqual({ ann: "ann", bob: "bob", cy: "cy" });
});

test("the receivers of a channel keep their own contexts", async () => {
  const shared = sharedChannels<{ numbers: number }>({ numbers: { capacity: 1 } }).channels.numbers;
  for (const numbers of [channel<number>(1), shared]) {
    const received = asEach(() => numbers.receive().then(() => users.getStore()));
    for (const n of [1, 2, 3]) await users.run("sender", () => numbers.send(n));
    expect(await received).toEqual(USERS);
  }
});

test("a saga's step runs in its caller's context, and in none after MQTT or a recovery", async () => {
  const store = memoryStore();
  const seen: string[] = [];
  const service = (name: string) =>
    tx.participant({
      store,
      name,
      prepare: ({ data }) => void seen.push(`${name} ${data} ${users.getStore()}`),
    });
  await using near = service("near");
  await using far = service("far");
  // Like a socket, this client emits its events in the context in which it was created.
  const events = users.run("connector", () => new EventEmitterAsyncResource({ name: "client" }));
  const client = Object.assign(events, {
    subscribeAsync: async () => undefined,
    publishAsync: async (topic: string, payload: string) =>
      events.emit("message", topic, Buffer.from(payload)),
  });
  await tx.serveMqtt(client, "far", far);
  const send = tx.inProcess({ near }, await tx.overMqtt(client));
  using coordinator = await tx.openCoordinator({ store, send });
  await asEach((data) => coordinator.saga([{ participant: "near" }, { participant: "far" }], { data }));
  expect(seen.splice(0).sort()).toEqual([
    ...USERS.map((user) => `far ${user} undefined`),
    ...USERS.map((user) => `near ${user} ${user}`),
  ]);

  const stuck = Promise.withResolvers<void>();
  const crashed = await tx.openCoordinator({ store, send: () => new Promise(() => stuck.resolve()) });
  const lost = expect(crashed.saga([{ participant: "near" }], { id: "lost", data: "ann" })).rejects.toThrow(
    "closed",
  );
  await stuck.promise;
  crashed.close();
  await lost;
  await users.run("operator", () => coordinator.recover());
  await coordinator.resume("lost");
  expect(seen).toEqual(["near ann undefined"]);
});
