/** The forwarder's journal on a simulated disk: what it holds after power cuts. */
import { describe, expect, test } from "vitest";
import {
  type ForwarderJournal,
  openForwarderJournal,
} from "../../../../../host/gateway/services/forwarding/forwarder-journal.ts";
import type { Disk, DiskFile, Instead, OutgoingPacket } from "../../../../../host/io/seams.ts";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";
import { SimulatedDisk } from "../../../../../host/simulation/machine/disk.ts";
import { seededRandom } from "../../../../../host/simulation/machine/random.ts";
import { seedsByTier } from "../../../../support/tier.ts";

/** Refuses to replace a file that is open. */
function asOnWindows(disk: Disk): Disk {
  const paths = new Map<DiskFile, string>();
  return {
    ...disk,
    open: async (path, options) => {
      const file = await disk.open(path, options);
      paths.set(file, path);
      return { ...file, close: () => file.close().finally(() => paths.delete(file)) };
    },
    rename: async (from, to) => {
      if ([...paths.values()].includes(to)) throw new Error(`${to} is open.`);
      await disk.rename(from, to);
      for (const [file, path] of paths) if (path === from) paths.set(file, to);
    },
  };
}

describe("forwarder's journal", () => {
  function made(seed = 1, compactBytes?: number) {
    const clock = new SimulatedClock();
    const random = seededRandom(seed);
    const disk = new SimulatedDisk({ random, clock, syncMs: 1 });
    const failures: Error[] = [];
    let removed = 0;
    const open = async (): Promise<ForwarderJournal> => {
      const opening = openForwarderJournal({
        disk: asOnWindows(disk.mount()),
        folder: "a/forwarder",
        clock,
        random,
        onRemoved: () => {
          removed += 1;
        },
        onFailed: (error) => failures.push(error),
        ...(compactBytes === undefined ? {} : { compactBytes }),
      });
      await clock.advance(50);
      return opening;
    };
    return { clock, disk, open, failures, removed: () => removed };
  }
  const packet = (messageId: number, text = "x"): OutgoingPacket => ({
    state: "publish",
    messageId,
    topic: `t/${messageId}`,
    payload: new TextEncoder().encode(text),
  });
  const release = (messageId: number): OutgoingPacket => ({
    state: "pubrel",
    messageId,
    topic: "",
    payload: new Uint8Array(0),
  });
  const outstanding = (journal: ForwarderJournal): string[] => {
    let list: string[] = [];
    journal.outstanding((packets) => {
      list = packets.map(({ state, messageId }) => `${state} ${messageId}`);
    });
    return list;
  };

  test("it calls back when on disk, and finds it after a power cut, in order", async () => {
    const { clock, disk, open } = made();
    await disk.makeFolder("a");
    const journal = await open();
    const done: number[] = [];
    for (const id of [5, 3, 9]) journal.put(packet(id), id * 10, () => done.push(id));
    expect(done).toEqual([]);
    await clock.advance(20);
    expect(done).toEqual([5, 3, 9]);
    journal.put(release(3), -1, () => done.push(-3));
    journal.put(packet(7), 100, () => done.push(7));
    await clock.advance(20);
    journal.remove(5);
    await clock.advance(20);
    disk.powerCut();
    const again = await open();
    expect(outstanding(again)).toEqual(["pubrel 3", "publish 9", "publish 7"]);
    expect(again.lastOffset).toBe(100);
    expect(again.get(9)).toMatchObject({ topic: "t/9" });
    await again.close();
  });

  test("a receipt that comes again after the flow was complete leaves nothing", async () => {
    const { clock, disk, open } = made();
    await disk.makeFolder("a");
    const journal = await open();
    let called = false;
    journal.put(release(4), -1, () => {
      called = true;
    });
    await clock.advance(5);
    expect(called).toBe(true);
    expect(journal.outstandingCount).toBe(0);
    journal.remove(4);
  });

  test("pieces take the place of a packet all together or not at all, and count as one message", async () => {
    for (const seed of seedsByTier({ short: 40, hunt: 800 })) {
      const { clock, disk, open, removed } = made(seed);
      await disk.makeFolder("a");
      const journal = await open();
      journal.put(packet(1), 10, () => {});
      journal.put(packet(2), 20, () => {});
      await clock.advance(20);
      let isDone = false;
      journal.replace(1, [packet(3), packet(4, "y".repeat(5000)), packet(5)], () => {
        isDone = true;
      });
      // In the middle of the write, or after it.
      await clock.advance(seed % 3);
      const wasDone = isDone;
      disk.powerCut();
      const again = await open();
      const found = outstanding(again);
      if (wasDone || found.length > 2) {
        expect(found).toEqual(["publish 2", "publish 3", "publish 4", "publish 5"]);
        for (const id of [4, 3]) again.remove(id);
        expect(removed()).toBe(0);
        again.remove(5);
        expect(removed()).toBe(1);
      } else expect(found).toEqual(["publish 1", "publish 2"]);
      expect(again.lastOffset).toBe(20);
      await clock.advance(20);
    }
  });

  test("what was published is kept until its flow ends, what was refused until it is taken", async () => {
    const { clock, disk, open } = made();
    await disk.makeFolder("a");
    let journal = await open();
    for (const id of [1, 2, 3]) journal.put(packet(id, `text ${id}`), id, () => {});
    await clock.advance(20);
    journal.put(release(1), -1, () => {});
    expect(journal.refuse(2, { why: "not authorized" })).toBe<Instead>("aside");
    // A second time from the file that was written anew at the start.
    for (let life = 0; life < 2; life += 1) {
      await clock.advance(20);
      disk.powerCut();
      journal = await open();
      expect(outstanding(journal)).toEqual(["pubrel 1", "refused 2", "publish 3"]);
      expect(new TextDecoder().decode(journal.get(1)?.payload)).toBe("text 1");
      expect([journal.outstandingCount, journal.aside]).toEqual([2, { count: 1, bytes: 6 }]);
    }
    journal.put(release(2), -1, () => {});
    expect([journal.outstandingCount, journal.aside]).toEqual([3, { count: 0, bytes: 0 }]);
  });

  test("it knows under which client id its flows are, and has a name of its own", async () => {
    const { clock, disk, open } = made();
    await disk.makeFolder("a");
    const journal = await open();
    expect([journal.session, journal.unique]).toEqual([undefined, expect.stringMatching(/^[0-9a-z]{12}$/)]);
    journal.setSession("cloud", () => {});
    await clock.advance(20);
    disk.powerCut();
    const again = await open();
    expect([again.session, again.unique]).toEqual(["cloud", journal.unique]);
    expect((await made(2).open()).unique).not.toBe(journal.unique);
  });

  test("it is written anew when it has grown, and stays whole", async () => {
    const { clock, disk, open } = made(3, 4096);
    await disk.makeFolder("a");
    const journal = await open();
    for (let id = 1; id <= 200; id += 1) {
      journal.put(packet(id, "x".repeat(100)), id, () => {});
      if (id > 3) journal.remove(id - 3);
      if (id % 7 === 0) await clock.advance(3);
    }
    await clock.advance(100);
    expect(disk.peek("a/forwarder/journal").length).toBeLessThan(12_000);
    disk.powerCut();
    const again = await open();
    expect(outstanding(again)).toEqual(["publish 198", "publish 199", "publish 200"]);
    expect(again.lastOffset).toBe(200);
  });

  test("on a full disk it waits for room, a failed sync ends it", async () => {
    const { clock, disk, open, failures } = made();
    await disk.makeFolder("a");
    const journal = await open();
    disk.capacityBytes = disk.usedBytes;
    const done: string[] = [];
    journal.put(packet(1, "x".repeat(10_000)), 1, (error) =>
      done.push(error === undefined ? "ok" : "failed"),
    );
    await clock.advance(3000);
    expect(done).toEqual([]);
    disk.capacityBytes = Number.POSITIVE_INFINITY;
    await clock.advance(3000);
    expect(done).toEqual(["ok"]);
    disk.failSyncs();
    journal.put(packet(2), 2, (error) => done.push(error === undefined ? "ok" : "failed"));
    await clock.advance(10);
    journal.put(packet(3), 3, (error) => done.push(error === undefined ? "ok" : "failed"));
    expect(done).toEqual(["ok", "failed", "failed"]);
    expect(failures).toHaveLength(1);
  });

  test("without space for a compacted copy, it continues in the old file", async () => {
    const { clock, disk, open, failures } = made(1, 1000);
    const journal = await open();
    disk.capacityBytes = disk.usedBytes + 3000;
    for (const one of [packet(1, "x".repeat(2000)), packet(2)]) {
      journal.put(one, one.messageId, () => undefined);
      await clock.advance(20);
    }
    disk.capacityBytes = Number.POSITIVE_INFINITY;
    disk.powerCut();
    expect(failures).toEqual([]);
    expect(outstanding(await open())).toEqual(["publish 1", "publish 2"]);
  });

  test("a damaged header counts as no journal", async () => {
    const { disk, open } = made();
    await disk.makeFolder("a");
    await (await open()).close();
    disk.corrupt("a/forwarder/journal", 4, 2);
    const journal = await open();
    expect(journal.lastOffset).toBe(-1);
  });
});
