/** One node's replication, against other nodes whose frames the test writes. */
import { expect, test, vi } from "vitest";
import {
  Copies,
  type CopiesOptions,
  type CopiesParts,
} from "../../../../../host/gateway/data/copies/copies.ts";
import {
  decodeFrame,
  encodeFrame,
  type Frame,
  type FrameOf,
} from "../../../../../host/gateway/data/copies/frames.ts";
import { copyOf, encodeRecord } from "../../../../../host/gateway/data/ingest/record.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";
import { TardigradeError } from "../../../../../protocols/error.ts";
import { countingRandom, FakeClock, fake, fakeMonitor, range } from "../../../../support/small-fakes.ts";

const RECORD = encodeRecord({ device: "", stamp: 1n, wallMs: 0, body: { type: "joined" } });
/** This node's run follows from its first two random numbers. The other nodes' runs are their numbers. */
const OWN = 2 ** 16 + 2;

function open({ isJoined = true, peers = [2, 3] } = {}) {
  const clock = Object.assign(new FakeClock(), { judge: vi.fn(), hear: vi.fn(), machineWallMs: () => 77 });
  const monitor = fakeMonitor();
  const sent: ({ to: number } & Frame)[] = [];
  const appender = {
    isUncovered: false,
    coverWith: vi.fn(),
    onDurable: vi.fn(),
    append: vi.fn(),
    beginWith: vi.fn(),
    appendCopy: vi.fn((_: Uint8Array, __?: boolean) => 5),
    covered: vi.fn(),
  };
  const applied = new Map([[9, 40]]);
  let receive = (_: number, __: Uint8Array) => {};
  const stop = vi.fn();
  const transport = fake<CopiesOptions["transport"]>({
    send: (to, bytes) => sent.push({ to, ...(decodeFrame(bytes) as Frame) }) > 0,
    onMessage: (listener) => {
      receive = listener;
      return stop;
    },
  });
  const runs = fake<CopiesParts["runs"]>({
    isJoined,
    isNew: false,
    all: [{ run: 9, place: 40, isOwn: true }] as never,
    get: (run) => ({ place: applied.get(run) ?? -1, marks: [] }),
  });
  const copies = new Copies(
    { gateway: "one", transport, peers: () => peers },
    fake({
      clock,
      monitor,
      appender,
      runs,
      random: countingRandom(),
      state: memoryState(),
      projection: { holes: {} },
      onError: () => {},
      log: { start: 10, syncedEnd: 99, durable: async () => {} },
    }),
  );
  copies.begin(40);
  const hear = (from: number, frame: Frame) => receive(from, encodeFrame(frame));
  const have = (from: number, places: [number, number][] = [], more: Partial<FrameOf<"have">> = {}) =>
    hear(from, {
      kind: "have",
      gateway: `n${from}`,
      run: from,
      version: 7,
      isAsking: false,
      isJoined: true,
      hasHoles: false,
      places: new Map([[from, -1], ...places]),
      ...more,
    });
  const write = (offset: number) => {
    copies.appended(offset, RECORD, fake({ type: "message", message: { kind: "telemetry" } }));
    copies.committed();
    copies.synced([fake({ offset })]);
  };
  const take = (kind: Frame["kind"]) => sent.splice(0).filter((one) => one.kind === kind);
  const records = (run: number, after: number, ...places: number[]): Frame => ({
    kind: "records",
    run,
    after,
    records: places.map((place) => copyOf(RECORD, { run, place })),
  });
  return { copies, clock, monitor, appender, applied, stop, hear, have, write, take, records };
}

test("a node tells the others what it has twice a second and when asked, until it closes", async () => {
  const { take, clock, have, copies, stop, monitor, appender, hear } = open();
  const own = {
    gateway: "one",
    run: OWN,
    version: 7,
    isAsking: false,
    isJoined: true,
    hasHoles: false,
    places: new Map([[9, 40]]),
  };
  expect(take("have")).toMatchObject([
    { to: 2, ...own },
    { to: 3, ...own },
  ]);
  expect(appender.beginWith.mock.calls).toEqual([[{ type: "run", run: OWN, gateway: "one" }]]);
  have(2);
  have(3, [], { isAsking: true });
  await clock.pass(499);
  expect(take("have")).toMatchObject([{ to: 3, isAsking: false }]);
  await clock.pass(1);
  expect([take("have").length, clock.judge.mock.lastCall]).toEqual([2, ["one", 3]]);
  hear(2, { kind: "pullTime", askedMs: 4 });
  hear(2, { kind: "time", askedMs: 1, wallMs: 2 });
  expect([take("time"), clock.hear.mock.calls]).toMatchObject([
    [{ to: 2, askedMs: 4, wallMs: 77 }],
    [["n2", { wallMs: 2 }]],
  ]);
  copies.close();
  expect([clock.waiting, stop.mock.calls.length, monitor.clear.mock.calls.length]).toEqual([[], 1, 1]);
});

test("it shows how far each node is behind", () => {
  const { copies, have, write, clock } = open();
  write(100);
  expect([copies.peers, copies.end, copies.hearsAll, copies.isInSync]).toEqual([[], 0, false, false]);
  have(
    2,
    [
      [9, 40],
      [OWN, 100],
    ],
    { differs: true },
  );
  have(
    3,
    [
      [9, 5],
      [OWN, 70],
    ],
    { hasHoles: true },
  );
  expect(copies.peers).toEqual([
    { gateway: "n2", isHeard: true, behindBytes: 0, differs: true },
    { gateway: "n3", isHeard: true, behindBytes: 60, lacksHistory: true },
  ]);
  expect([copies.uncopiedBytes, copies.end]).toEqual([[0, 65], 101]);
  clock.nowMs = 1999;
  have(3);
  expect(copies.hearsAll).toBe(true);
  clock.nowMs = 2000;
  expect([copies.uncopiedBytes, copies.hearsAll]).toEqual([[65, 142], false]);
});

test("a node before 0.7.0 is refused in both directions, until it is upgraded or removed", async () => {
  const peers = [2, 3];
  const { copies, clock, monitor, appender, have, hear, take, records } = open({ peers });
  take("have");
  for (const from of [2, 2, 3]) have(from, [], { version: 6, isAsking: true });
  hear(2, records(2, -1, 0));
  await clock.pass(1000);
  expect([take("have"), appender.appendCopy.mock.calls, copies.peers]).toEqual([[], [], []]);
  const message = expect.stringMatching(/^Node n. runs .* before 0.7.0.* Take the whole site to 0.7.0 first/);
  expect(monitor.raise.mock.calls).toEqual(
    peers.map((id) => [`version ${id}`, { code: "PEER_VERSION", message }]),
  );
  have(2);
  hear(2, records(2, -1, 0));
  peers.pop();
  await clock.pass(500);
  expect(monitor.clear.mock.calls).toEqual([["version 2"], ["version 3"]]);
  expect([take("have").length, appender.appendCopy.mock.calls.length]).toEqual([1, 1]);
});

test("a record goes at once to the node that is furthest, and to the others after 25 ms", async () => {
  const { have, write, take, clock } = open();
  have(2);
  have(3);
  write(100);
  await clock.pass(24);
  expect(take("records")).toMatchObject([{ to: 2, run: OWN, after: -1 }]);
  await clock.pass(1);
  expect(take("records")).toMatchObject([{ to: 3 }]);
  have(3, [[OWN, 100]]);
  write(200);
  have(2);
  await clock.pass(0);
  expect(take("records")).toMatchObject([{ to: 3, after: 100 }]);
});

test("a node that asks again gets recent records again", async () => {
  const { have, write, take, hear, clock } = open();
  have(2);
  write(100);
  await clock.pass(25);
  hear(2, { kind: "pull", run: OWN, after: -1 });
  expect(take("records")).toMatchObject([
    { to: 2, after: -1 },
    { to: 2, after: -1 },
  ]);
});

test("copies are taken once and in order, and a gap is pulled at most every 50 ms", () => {
  const { hear, records, appender, take, clock, copies, have } = open();
  have(2);
  have(3);
  for (const frame of [records(2, -1, 0, 10), records(2, 0, 10, 20), records(OWN, -1, 0)]) hear(2, frame);
  expect(appender.appendCopy.mock.calls.map(([, follows]) => follows)).toEqual([false, true, true]);
  for (clock.nowMs of [0, 49, 50]) hear(2, records(2, 21, 30));
  expect(take("pull")).toEqual(range(2).map(() => ({ to: 2, kind: "pull", run: 2, after: 20 })));
  const receipts = (run: number) => {
    copies.synced([fake({ origin: { run, place: 20 } })]);
    return take("have");
  };
  expect(receipts(2)).toMatchObject([{ to: 2, places: new Map([[2, 20]]) }]);
  hear(3, records(7, -1, 20));
  expect([receipts(7), receipts(7)]).toMatchObject([[{ to: 3 }], []]);
});

test.each([
  ["QUEUE_FULL", 0],
  ["LOG_CORRUPT", 1],
] as const)("a copy that fails with %s ends its frame", (code, reports) => {
  const { hear, records, appender, monitor } = open();
  appender.appendCopy.mockImplementation(() => {
    throw new TardigradeError(code, "No.");
  });
  hear(2, records(2, -1, 0, 10));
  expect([appender.appendCopy.mock.calls.length, monitor.report.mock.calls.length]).toEqual([1, reports]);
});

test("a run is pulled at once if its writer is gone, and otherwise when it has stood for a second", () => {
  const { have, take, clock, hear, records } = open();
  const pulled = (atMs: number) => {
    clock.nowMs = atMs;
    have(2, [
      [2, 50],
      [7, 5],
      [9, 40],
      [OWN, 8],
    ]);
    return take("pull").map((one) => "run" in one && one.run);
  };
  expect([pulled(0), pulled(999), pulled(1000)]).toEqual([[7], [], [2, 7]]);
  hear(2, records(2, -1, 10));
  expect([pulled(2000), pulled(3000)]).toEqual([[7], [2, 7]]);
});

test("a node is catching up until it has applied what another had, and whenever that takes two seconds", () => {
  const { have, applied, copies, clock } = open({ peers: [2] });
  const isBehind = (atMs: number, there: number, here: number) => {
    clock.nowMs = atMs;
    applied.set(2, here);
    have(2, [[2, there]]);
    expect(copies.isInSync).toBe(!copies.isCatchingUp);
    return copies.isCatchingUp;
  };
  expect([
    isBehind(0, 10, 9),
    isBehind(100, 20, 10),
    isBehind(2099, 30, 10),
    isBehind(2100, 30, 10),
    isBehind(2200, 30, 20),
  ]).toEqual([true, false, false, true, true]);
  clock.nowMs = 62_199;
  expect(copies.isCatchingUp).toBe(true);
  clock.nowMs = 62_200;
  expect(copies.isCatchingUp).toBe(false);
});

test("after five seconds without a second disk one is enough, until another node has caught up", async () => {
  const { copies, clock, appender, write, monitor, have } = open();
  const mirrored = vi.fn();
  write(100);
  copies.whenMirrored(mirrored);
  appender.isUncovered = true;
  await clock.pass(5499);
  expect([copies.isAlone, mirrored.mock.calls]).toEqual([false, []]);
  await clock.pass(1);
  expect([copies.end, mirrored.mock.calls.length, appender.covered.mock.calls.length]).toEqual([
    Number.POSITIVE_INFINITY,
    1,
    1,
  ]);
  await clock.pass(500);
  for (const [place, isAlone] of [
    [99, true],
    [100, false],
  ] as const) {
    have(2, [[OWN, place]]);
    await clock.pass(500);
    expect(copies.isAlone).toBe(isAlone);
  }
  expect([monitor.raise.mock.calls.length, monitor.clear.mock.calls.length]).toEqual([2, 1]);
});

test("a node that has the new records but not the old ones counts only once it has both", async () => {
  const { copies, clock, write, have } = open();
  write(100);
  copies.whenMirrored(() => {});
  const isAloneAfter = async (ticks: number, old: number) => {
    for (const _ of range(ticks)) {
      have(2, [
        [OWN, 100],
        [9, old],
      ]);
      await clock.pass(500);
    }
    return copies.isAlone;
  };
  expect([
    await isAloneAfter(10, 39),
    await isAloneAfter(1, 39),
    await isAloneAfter(3, 39),
    await isAloneAfter(1, 40),
  ]).toEqual([false, true, true, false]);
});

test.each<[string, boolean, [number, number, boolean][], number, boolean]>([
  ["all but one have answered", true, [[2, -1, true]], 10, false],
  ["only a new node has answered", true, [[2, -1, false]], 100, false],
  [
    "all have answered, though they are new",
    true,
    [
      [2, -1, false],
      [3, -1, false],
    ],
    10,
    false,
  ],
  ["it is new itself, and one has not answered", false, [[2, -1, true]], 100, false],
  ["another has more", true, [[2, 5, true]], 100, true],
])("a node waits to be in sync when %s", async (_, isJoined, answers, tookMs, isBehind) => {
  const { copies, clock, have } = open({ isJoined });
  const level = copies.level(100).then((result) => ({ ...result, tookMs: clock.nowMs }));
  await clock.pass(1);
  for (const [from, place, has] of answers) have(from, [[from, place]], { isJoined: has });
  await clock.pass(99);
  expect(await level).toEqual({ isBehind, tookMs });
});

test("a new node notes that it has joined once it has what the others have", async () => {
  const { copies, clock, have, appender } = open({ isJoined: false, peers: [2] });
  await clock.pass(1);
  have(2);
  await clock.pass(9);
  await copies.joined;
  expect(appender.append.mock.lastCall).toEqual([{ type: "joined" }, { device: "" }]);
});
