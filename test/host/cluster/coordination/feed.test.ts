/** The shared watch of a prefix, and the lists and writes that are repeated until the store answers. */
import { expect, test, vi } from "vitest";
import { Feed, type FeedOptions } from "../../../../host/cluster/coordination/feed.ts";
import { follow, untilDone } from "../../../../host/cluster/coordination/followed.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { settle } from "../../../support/manual-clock.ts";
import { FakeClock, fake, range } from "../../../support/small-fakes.ts";

function open(followsLeader = false) {
  const [clock, heard] = [new FakeClock(), [] as string[]];
  const watches: (Parameters<FeedOptions["kv"]["watch"]>[0] & { fail: (error: Error) => void })[] = [];
  const read = vi.fn(async () => ({ revision: 10 }));
  const feed = new Feed(
    fake({
      clock,
      prefix: "p/",
      backoff: (failures) => 100 * failures,
      kv: {
        followsLeader,
        range: read,
        watch: (options) => new Promise((_, fail) => watches.push({ ...options, fail })),
      },
    }),
  );
  const listen = (name: string, prefix: string) =>
    feed.listen(prefix, (change) => heard.push(`${name} ${"key" in change ? change.key : change.type}`));
  const send = (key: string, revision: number) =>
    watches.at(-1)?.onEvents([{ type: "delete", key, revision }]);
  const after = (ms = 0) => clock.pass(ms).then(() => heard.splice(0));
  return { feed, clock, watches, read, listen, send, after };
}

test("each listener first hears that it has missed something, and then the changes below its prefix", async () => {
  const { listen, send, after, watches, feed, clock } = open();
  const stop = listen("a", "p/");
  listen("b", "p/b/");
  expect(await after()).toEqual(["a missed", "b missed"]);
  listen("c", "p/");
  listen("d", "p/")();
  send("p/x", 11);
  expect(await after()).toEqual(["a p/x", "c missed"]);
  stop();
  send("p/b/y", 12);
  feed.close();
  send("p/b/z", 13);
  expect([await after(), watches.length, clock.waiting]).toEqual([["b p/b/y", "c p/b/y"], 1, []]);
});

test("a watch goes on behind its last event after a growing pause, and starts over if that is forgotten", async () => {
  const { listen, send, after, watches } = open();
  listen("a", "p/");
  await after();
  const failed = async (code: "LINK_DOWN" | "KV_COMPACTED", pauseMs: number) => {
    const count = watches.length;
    watches.at(-1)?.fail(new TardigradeError(code, "No."));
    await after(pauseMs - 1);
    expect(watches).toHaveLength(count);
    return [await after(1), watches[count]?.fromRevision];
  };
  expect([await failed("LINK_DOWN", 100), await failed("LINK_DOWN", 200)]).toEqual([
    [[], 11],
    [[], 11],
  ]);
  send("p/x", 20);
  expect([await failed("LINK_DOWN", 100), await failed("KV_COMPACTED", 200)]).toEqual([
    [[], 21],
    [["a missed"], 11],
  ]);
});

test.each([
  [false, 3],
  [true, 1],
])("a client that follows the leader: %s, reads %i times in four seconds", async (followsLeader, count) => {
  const { listen, after, read } = open(followsLeader);
  const stop = listen("a", "p/");
  await after(4000);
  stop();
  await after(4000);
  expect(read).toHaveBeenCalledTimes(count);
});

test("a list is read once more for all changes during a read, and a second after a failure", async () => {
  const [clock, onEntries, stopWatch, list] = [
    new FakeClock(),
    vi.fn(),
    vi.fn(),
    vi.fn().mockResolvedValue([]),
  ];
  const watch = vi.fn((_: string, __: (change: never) => void) => stopWatch);
  const stop = follow({ clock, coordination: fake({ list, watch }) }, "p/", onEntries);
  const change = () => watch.mock.lastCall?.[1](fake({} as never));
  for (const _ of range(3)) change();
  await settle();
  list.mockRejectedValueOnce(new Error("No."));
  change();
  await clock.pass(999);
  expect([list.mock.calls.length, onEntries.mock.calls.length]).toEqual([3, 2]);
  await clock.pass(1);
  change();
  stop();
  await settle();
  expect([list.mock.calls.length, onEntries.mock.calls.length, stopWatch.mock.calls.length]).toEqual([
    5, 3, 1,
  ]);
});

test.each([0, 1])("a write is repeated each second until it is stopped, %i ms after a try", async (ms) => {
  const [clock, ask] = [new FakeClock(), vi.fn().mockRejectedValue(new Error("No."))];
  const stop = untilDone(clock, ask);
  await clock.pass(999);
  const tried = clock.advance(1);
  if (ms > 0) await tried;
  stop();
  await clock.pass(5000);
  expect(ask).toHaveBeenCalledTimes(2);
});
