// @module-tag slow
// @module-tag own-process
/** A commit that would leave a small database mostly free writes a new file, on a real disk. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  closeSync,
  cpSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  statSync,
  writeSync,
} from "node:fs";
import { basename, join } from "node:path";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { systemClock } from "../../../../host/io/clock.ts";
import { checkLmdb } from "../../../../host/server/data/lmdb-check.ts";
import { openState } from "../../../../host/server/data/state-database.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { entriesUnder } from "../../../../host/store/history/series.ts";
import { DATABASE, openLmdbState, READER_TABLE } from "../../../../host/store/lmdb-state.ts";
import { type Change, commitTo, type StateReader } from "../../../../host/store/state-store.ts";
import { scratchFolder } from "../../../support/command-line.ts";
import { quietLogger } from "../../../support/quiet.ts";
import { seedsByTier } from "../../../support/tier.ts";

/** `before` gets each operation on a file, and may throw. */
const disk = vi.hoisted(() => ({ freeBytes: 2 ** 30, before: (_operation: string) => {} }));
vi.mock("node:fs", async (load) => {
  const real = await load<typeof import("node:fs")>();
  const renameSync = (from: string, to: string): void => {
    disk.before(`rename ${basename(from)}`);
    real.renameSync(from, to);
  };
  return { ...real, renameSync };
});
vi.mock("node:fs/promises", async (load) => {
  const real = await load<typeof import("node:fs/promises")>();
  const open = async (path: string, flags: string) => {
    disk.before(`open ${basename(path)}`);
    const file = await real.open(path, flags);
    return Object.assign(file, { sync: async () => disk.before(`sync ${basename(path)}`) });
  };
  const rm = async (path: string, options: object) => {
    disk.before(`remove ${basename(path)}`);
    await real.rm(path, options);
  };
  const statfs = async () => ({ bsize: 1, blocks: 2 ** 31, bfree: disk.freeBytes, bavail: disk.freeBytes });
  return { ...real, open, rm, statfs };
});
afterEach(() => void Object.assign(disk, { freeBytes: 2 ** 30, before: () => {} }));

const root = scratchFolder();
let folders = 0;

/** Stands for a merge, which replaces each of 200 growing chunks. */
const merge = (round: number): Change[] =>
  Array.from({ length: 200 }, (_, key) => [`k${1000 + key}`, new Uint8Array(600 + round).fill(round + key)]);
const contentsOf = (store: StateReader): Change[] => [...entriesUnder(store, "")];
const isIntact = (path: string): Promise<boolean> =>
  checkLmdb({ path, mode: "alone", isReadable: () => true, pause: async () => {} });

async function opened(data = join(root, String(folders++))) {
  mkdirSync(data, { recursive: true });
  const warn = vi.fn();
  const { store, close } = await openState(data, { clock: systemClock(), logger: { ...quietLogger, warn } });
  onTestFinished(close);
  const path = join(data, "state");
  const save = async (changes: readonly Change[]): Promise<void> => {
    await commitTo(store, changes);
    await store.flush();
  };
  const fileOf = (name = DATABASE) => statSync(join(path, name));
  return { store, close, path, warn, save, fileOf };
}

async function filled() {
  const database = await opened();
  await database.save(merge(0));
  return { ...database, first: database.fileOf().ino, firstTable: database.fileOf(READER_TABLE).ino };
}

describe.runIf(process.platform === "linux")("a rewrite", () => {
  test("keeps the file near the size of its entries, and small commits go into the same file", async () => {
    const { store, save, fileOf, warn } = await filled();
    for (let round = 1; round <= 4; round += 1) {
      await save(merge(round));
      expect(fileOf().size).toBeLessThan(1.5 * 200 * 600);
      assert.deepEqual(contentsOf(store), merge(round));
    }
    const { ino } = fileOf();
    await save(merge(5).slice(0, 20));
    expect([fileOf().ino, warn.mock.calls]).toEqual([ino, []]);
  });

  test("gives back what many small commits have freed", async () => {
    const { save, fileOf } = await opened();
    const keys = Array.from({ length: 20 }, (_, key) => `k${key}`);
    await save(keys.map((key) => [key, new Uint8Array(40_000)]));
    for (const key of keys) await save([[key, undefined]]);
    expect(fileOf().size).toBeLessThan(400_000);
  });

  test("keeps all entries and their checksums, whatever the commits are", async () => {
    for (const seed of seedsByTier({ short: 1, hunt: 100 })) {
      const random = seededRandom(seed);
      const { store, save, path, close, warn } = await opened();
      const model = new Map<string, Uint8Array | undefined>();
      for (let round = 0; round < 8; round += 1) {
        const changes = new Map<string, Uint8Array | undefined>();
        for (let left = random.below(1500); left > 0; left -= 1) {
          const value = new Uint8Array(random.below(random.chance(0.05) ? 30_000 : 900)).fill(left);
          changes.set(`${"aé"[random.below(2)]}${random.below(700)}`, random.chance(0.2) ? undefined : value);
        }
        await save([...changes]);
        for (const [key, value] of changes) model.set(key, value);
        assert.deepEqual(new Map(contentsOf(store)), new Map([...model].filter(([, value]) => value)));
      }
      await close();
      expect([await isIntact(path), warn.mock.calls]).toEqual([true, []]);
    }
  });

  test("syncs the draft before it has the name, and the name before a flush ends", async () => {
    const { save } = await filled();
    const operations: string[] = [];
    disk.before = (operation) => void operations.push(operation);
    await save(merge(1));
    expect(operations.filter((one) => /^(sync|rename)/.test(one))).toEqual([
      "sync draft.mdb",
      "rename lock.mdb",
      "rename draft.mdb-lock",
      "rename draft.mdb",
      "sync state",
    ]);
  });

  test("that a crash ends at any operation leaves the state before the commit or after it", async () => {
    const { save, path } = await filled();
    const crashes = new Map<string, string>();
    disk.before = (operation) => {
      crashes.set(operation, join(root, String(folders++)));
      cpSync(path, join(crashes.get(operation) as string, "state"), { recursive: true });
    };
    await save(merge(1));
    disk.before = () => {};
    const start = await opened(crashes.get("rename draft.mdb"));
    expect(readdirSync(start.path).sort()).toEqual([DATABASE, READER_TABLE]);
    await start.close();
    let round = 0;
    for (const [operation, data] of crashes) {
      const path = join(data, "state");
      expect(await isIntact(path), operation).toBe(true);
      const store = await openLmdbState({ path });
      if (operation === "open state") round = 1;
      assert.deepEqual(contentsOf(store), merge(round), operation);
      await store.close();
    }
    expect([crashes.size, round]).toEqual([11, 1]);
  });

  test("that fails at any operation still makes its commit, says so, and is not tried again", async () => {
    for (let failing = 1; failing <= 11; failing += 1) {
      const { store, save, fileOf, first, firstTable, warn, close, path } = await filled();
      const operations: string[] = [];
      disk.before = (operation) => {
        if (operations.push(operation) === failing) throw new Error("The disk has failed.");
      };
      await save(merge(1));
      const failed = operations[failing - 1];
      assert.deepEqual(contentsOf(store), merge(1), failed);
      const { ino } = fileOf();
      expect(fileOf(READER_TABLE).ino === firstTable, failed).toBe(ino === first);
      if (ino !== first) expect(operations.lastIndexOf("sync state"), failed).not.toBe(failing - 1);
      await save(merge(2));
      expect([fileOf().ino, warn.mock.calls.length], failed).toEqual([ino, 1]);
      await close();
      expect(await isIntact(path), failed).toBe(true);
    }
  });

  test("leaves a damaged file as it is, so that a check finds the damage", async () => {
    const { save, fileOf, first, path, warn, close } = await filled();
    const file = openSync(join(path, DATABASE), "r+");
    writeSync(file, "x", readFileSync(file).indexOf(new Uint8Array(600).fill(7)) + 9);
    closeSync(file);
    await save(merge(1));
    expect([fileOf().ino, warn.mock.calls[0]?.[1]]).toEqual([
      first,
      { error: expect.stringMatching(/checksums/) },
    ]);
    await close();
    expect(await isIntact(path)).toBe(false);
  });

  test("waits for room on the disk, and for the end of another process that reads", async () => {
    const { save, fileOf, first, path } = await filled();
    disk.freeBytes = 10 * 2 ** 20;
    await save(merge(1));
    disk.freeBytes = 2 ** 30;
    const module = JSON.stringify(new URL("../../../../host/store/lmdb-state.ts", import.meta.url).href);
    const code = `await (await import(${module})).openLmdbState({ path: process.argv[1], readOnly: true });
      process.stdin.resume();
      setTimeout(() => console.log("idle"), 5);`;
    const reader = spawn(process.execPath, ["--input-type=module", "-e", code, path]);
    onTestFinished(() => void reader.kill("SIGKILL"));
    await once(reader.stdout, "data");
    await save(merge(2));
    expect(fileOf().ino).toBe(first);
    reader.kill("SIGKILL");
    await once(reader, "exit");
    await save(merge(3));
    expect(fileOf().ino).not.toBe(first);
  });
});
