// @module-tag slow
/** What all entry points have in common: they refuse unknown options, and their resources support `using`. */
import { mkdtempSync, rmSync } from "node:fs";
import { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, expectTypeOf, onTestFinished, test, vi } from "vitest";
import { packThrown, unpackThrown } from "../../../host/concurrency/thrown.ts";
import * as actors from "../../../host/exports/actors.ts";
import * as channels from "../../../host/exports/channels.ts";
import * as clock from "../../../host/exports/clock.ts";
import * as cluster from "../../../host/exports/cluster.ts";
import { openGateway } from "../../../host/exports/gateway.ts";
import { openGossip } from "../../../host/exports/gossip.ts";
import * as insight from "../../../host/exports/insight.ts";
import * as lockfree from "../../../host/exports/lockfree.ts";
import { clusterLocks } from "../../../host/exports/locks.ts";
import * as policy from "../../../host/exports/policy.ts";
import { openMultiLeader } from "../../../host/exports/replication.ts";
import { openService } from "../../../host/exports/services.ts";
import { world } from "../../../host/exports/sim.ts";
import { sharedVariables } from "../../../host/exports/stm.ts";
import { taskPool } from "../../../host/exports/tasks.ts";
import * as testing from "../../../host/exports/testing.ts";
import * as transactions from "../../../host/exports/transactions.ts";
import * as virtual from "../../../host/exports/virtual.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { PART_TYPES } from "../../../host/simulation/tools/firmware/part-types.ts";
import { builtApp } from "../../support/boards/board-rig.ts";

const WRONG = { timeout: 10 } as never;
const NOWHERE = { endpoints: ["127.0.0.1:1"] };
const idle = () => actors.actorSystem().spawn(() => ({ ping: () => 1 }));

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-options-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

const CALLS: readonly (() => unknown)[] = [
  () => actors.actorSystem(WRONG),
  () => actors.actorSystem().spawn(() => ({}), undefined, WRONG),
  () => actors.actorThreads(import.meta.url, WRONG),
  () => actors.connectActors(new Socket(), WRONG),
  () => idle().ask("ping", undefined, WRONG),
  () => idle().send("ping", undefined, WRONG),
  () => channels.channel(1).send(1, WRONG),
  () => channels.channel().receive(WRONG),
  () => channels.channel().values(WRONG).next(),
  () => channels.select({}, WRONG),
  () => channels.sharedChannels({ jobs: WRONG }),
  () => channels.sharedChannels({ jobs: {} }, WRONG),
  () => sharedVariables({ count: 0 }, WRONG),
  () => sharedVariables({ count: 0 }).atomically(() => 1, WRONG),
  () => sharedVariables({ count: 0 }).atomicallySync(() => 1, WRONG),
  () => taskPool(import.meta.url, WRONG),
  () => taskPool(import.meta.url).run("any", 1, WRONG),
  () => clock.lamportClock(WRONG),
  () => clock.versioned(WRONG),
  () => clock.versioned().write(1, WRONG),
  () => clock.vectorClock().prune(WRONG),
  () => cluster.openCluster(WRONG),
  () => cluster.openCluster(NOWHERE).put("key", new Uint8Array(), WRONG),
  () => cluster.openCluster(NOWHERE).range(WRONG),
  () => cluster.openCluster(NOWHERE).watch(WRONG),
  () => cluster.openEtcd({ endpoints: ["http://127.0.0.1:1"] }).put("key", new Uint8Array(), WRONG),
  () => cluster.deviceOwnership(WRONG),
  () => clusterLocks(NOWHERE).tryAcquire("press", WRONG),
  () => openGateway(WRONG),
  () => openService(WRONG),
  () => world.run(WRONG),
  () => insight.isolationForest([], WRONG),
  () => insight.tuner(WRONG),
  () => insight.crossing(WRONG, WRONG),
  () => policy.retry().execute(() => 1, WRONG),
  () => policy.circuitBreaker().executeSync(() => 1, WRONG),
  () => policy.keyed(() => 1, WRONG),
  () => policy.recover(new Error(), {}, WRONG),
  () => new policy.RecoveryLadder(WRONG),
  () => testing.buildFirmware("app.ts", WRONG),
  () => new virtual.VirtualBoard(WRONG),
  () => new virtual.MqttLink(WRONG),
  () => new virtual.SimulatedClock(WRONG),
  () => new virtual.SimulatedClock().runUntil(() => true, WRONG),
  () => new testing.Lead(1, WRONG),
  () => new testing.SpiTarget(WRONG),
  () => new testing.OneWireDevice(WRONG),
  async () => {
    await using store = await transactions.folderStore(temporaryFolder());
    await store.range(WRONG);
  },
  () => virtual.buildApp(WRONG),
  () => virtual.replay(WRONG),
  ...[
    lockfree.space,
    lockfree.ring,
    lockfree.bytesRing,
    lockfree.queue,
    lockfree.latest,
    lockfree.pool,
    lockfree.stack,
    lockfree.deque,
    lockfree.map,
  ].map((create: (options: never) => unknown) => () => create(WRONG)),
  ...Object.values(PART_TYPES).map(
    ({ Class }) =>
      () =>
        new Class(WRONG),
  ),
];

test("an unknown option is refused", async () => {
  for (const call of CALLS)
    await expect((async () => call())(), String(call)).rejects.toThrow(
      /^There is no option (jobs\.)?timeout;/,
    );
});

test("a key that resembles no option is refused too", async () => {
  expect(() => policy.keyed(() => 1, { keysMax: 5, label: "x" } as never)).toThrow(
    "There is no option label; there are keysMax.",
  );
  const request = { signal: new AbortController().signal, headers: {} };
  await expect(policy.retry().execute(() => 1, request)).rejects.toThrow("There is no option headers");
});

test("a wait refuses a bare number or signal, and suggests the right name", async () => {
  const empty = channels.channel();
  await expect(empty.receive(WRONG)).rejects.toThrow("did you mean timeoutMs?");
  await expect(empty.receive(10 as never)).rejects.toThrow("must be an object");
  await expect(empty.receive(AbortSignal.abort() as never)).rejects.toThrow("as { signal }");
});

test("a blocking wait refuses options, instead of giving up at once", () => {
  const options = { timeoutMs: 500 } as never;
  const queue = lockfree.queue({ schema: { value: "u8" }, capacity: 2 });
  expect(() => queue.shiftSync(() => {}, options)).toThrow("as a number of milliseconds");
  expect(() => lockfree.deque({ capacity: 8 }).stealSync(options)).toThrow("as a number of milliseconds");
});

test("a policy takes the call of a policy around it as its options, but no bare number", async () => {
  expect(await policy.retry().execute((call) => policy.retry().execute(() => 1, call))).toBe(1);
  await expect(policy.retry().execute(() => 1, 10 as never)).rejects.toThrow("must be an object");
});

test("`using` stops a virtual board", async () => {
  const { manifest, capabilities, arenaBytes, watched } = await builtApp(
    "test/fixtures/apps/sdk-examples/greenhouse/app.ts",
  );
  const time = new virtual.SimulatedClock();
  const send = vi.fn(() => true);
  {
    using board = new virtual.VirtualBoard({
      id: "shed",
      system: await WebAssembly.compile((await virtual.buildSystem()).wasm),
      image: { ...manifest, capabilities, arenaBytes, app: await WebAssembly.compile(watched) },
      clock: time,
      random: () => 1,
      link: { kind: "message", send },
    });
    board.powerOn();
    board.setLink(true);
    await time.runUntil(() => send.mock.calls.length > 1);
  }
  send.mockClear();
  await time.advance(120_000);
  expect(send).not.toHaveBeenCalled();
});

test("`using` closes what holds a resource", async () => {
  const folder = temporaryFolder();
  const [jobs, ref, deque] = [channels.channel(), idle(), lockfree.deque({ capacity: 8 })];
  const member = { id: 1, members: { 1: `127.0.0.1:${await freePort()}` }, folder: join(folder, "member") };
  const gossip = { name: "attic", token: "0123456789abcdef".repeat(2), port: await freePort() };
  // The second round would find the folders locked and the ports in use.
  for (let round = 0; round < 2; round += 1) {
    using _jobs = jobs;
    using _kv = cluster.openCluster(NOWHERE);
    await using _ref = ref;
    await using _locks = clusterLocks(NOWHERE);
    await using _gossip = await openGossip(gossip);
    await using _member = await openMultiLeader(member);
    await using store = await transactions.folderStore(join(folder, "store"));
    await using valve = transactions.participant({ store, name: "valve", prepare: () => 1 });
    using _coordinator = await transactions.openCoordinator({
      store,
      send: transactions.inProcess({ valve }),
    });
  }
  {
    using _owner = deque.owner();
  }
  expect([await jobs.receive(), ref.tell("ping"), deque.stealSync()]).toEqual([undefined, false, undefined]);
});

test("the steps and results of transactions are typed", async () => {
  await using store = await transactions.folderStore(temporaryFolder());
  await using valve = transactions.participant({
    store,
    name: "valve",
    retryMsMax: 100,
    prepare: async ({ data }: transactions.Call<string>) => data.length,
    commit: ({ result }) => expectTypeOf(result).toEqualTypeOf<number>(),
  });
  await using pump = transactions.participant<number, string>({
    store,
    name: "pump",
    prepare: ({ data }) => `${data} l`,
  });
  using coordinator = await transactions.openCoordinator({
    store,
    send: transactions.inProcess({ valve, pump }),
  });
  const { result } = await coordinator.saga([
    { participant: "valve", data: "bed" },
    { participant: "pump", data: 5 },
  ]);
  expectTypeOf(result).toEqualTypeOf<string | undefined>();
  let length = 0;
  await coordinator.tcc(async (attempt) => {
    length = await attempt("valve", "bed");
  });
  expect([result, length]).toEqual(["5 l", 3]);
  void ((untyped: readonly transactions.Branch[]) => [
    coordinator.saga(untyped),
    coordinator.twoPhase(["valve", "pump"].map((participant) => ({ participant }))),
    // @ts-expect-error: there is no such participant
    coordinator.saga([{ participant: "vlave" }]),
    // @ts-expect-error: the valve takes a string
    coordinator.twoPhase([{ participant: "valve", data: 5 }]),
    // @ts-expect-error: the pump takes a number
    coordinator.tcc((attempt) => attempt("pump", "5")),
  ]);
});

test("an error keeps its own fields on its way to another thread", () => {
  const travelled = (error: unknown) => unpackThrown(structuredClone(packThrown(error)));
  const cause = Object.assign(new Error("refused"), { errno: -111, socket: () => 1 });
  const error = Object.assign(new TypeError("failed", { cause }), {
    status: 503,
    detail: { row: 7n },
    retry: () => 1,
  });
  cause.cause = error;
  expect(travelled(error)).toMatchObject({
    name: "TypeError",
    status: 503,
    detail: { row: 7n },
    cause: { errno: -111 },
  });
  expect(travelled(new AggregateError([cause], "all"))).toMatchObject({ errors: [{ errno: -111 }] });
  const ours = Object.assign(new actors.TardigradeError("TIMED_OUT", "Late.", { cause: () => 1 }), {
    job: 4,
  });
  expect(travelled(ours)).toBeInstanceOf(actors.TardigradeError);
  expect(travelled(ours)).toMatchObject({ code: "TIMED_OUT", job: 4 });
});
