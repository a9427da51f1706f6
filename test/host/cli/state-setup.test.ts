// @module-tag slow
// @module-tag own-process
/** A state database with damage is never opened by the gateway's own process, and never deleted. */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { systemClock } from "../../../host/io/clock.ts";
import { openState } from "../../../host/server/data/state-database.ts";
import { openLmdbState } from "../../../host/store/lmdb-state.ts";
import { quietLogger } from "../../support/quiet.ts";

let data = "";
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), "tardigrade-state-"));
});
afterEach(() => rmSync(data, { recursive: true, force: true }));

const open = () => openState(data, { clock: systemClock(), logger: quietLogger });
const database = () => join(data, "state/data.mdb");

async function filled(): Promise<Buffer> {
  const { store, close } = await open();
  await store.transaction((t) => {
    for (let at = 0; at < 3000; at += 1) t.put(`gateway/device/d${at}`, Buffer.from(`{"id":"d${at}"}`));
  });
  await close();
  return readFileSync(database());
}

test("one that was closed in order, and one that was not, open as they were", async () => {
  await filled();
  const first = await open();
  expect([first.setAside, first.store.get("gateway/device/d7")?.length]).toEqual([undefined, 11]);
  await first.close();
  rmSync(join(data, "state/closed.json"));
  const second = await open();
  expect([second.setAside, second.store.get("gateway/device/d2999")?.length]).toEqual([undefined, 14]);
  await second.close();
});

test.each([
  ["its head", (bytes: Buffer) => bytes.fill(0xa5, 0, 9000)],
  ["pages in its middle", (bytes: Buffer) => bytes.fill(0x5a, 16_384, bytes.length - 20_000)],
  ["everything", (bytes: Buffer) => bytes.fill(0xff)],
  ["its end, which is cut off", (bytes: Buffer) => bytes.subarray(0, 12_000)],
  [
    "a device's row",
    (bytes: Buffer) => bytes.fill(0x7b, bytes.indexOf('{"id":"d1500"}'), bytes.indexOf('{"id":"d1500"}') + 8),
  ],
])("with damage to %s it is set aside whole, and nothing damaged stays in use", async (_, damage) => {
  const damaged = damage(await filled());
  writeFileSync(database(), damaged);
  const { store, setAside, close } = await open();
  const kept = [...store.range({ from: "a", to: "z" })];
  expect(kept.filter(([key, value]) => `${Buffer.from(value)}` !== `{"id":"${key.split("/")[2]}"}`)).toEqual(
    [],
  );
  expect(readFileSync(join(setAside as string, "data.mdb")).equals(damaged)).toBe(true);
  expect(readdirSync(data).length).toBe(2);
  await close();
  expect(existsSync(join(data, "state/closed.json"))).toBe(true);
});

test.each([
  [
    "cannot load the database's package",
    "import { registerHooks } from 'node:module'; registerHooks({ resolve: (name, context, next) => next(name === 'lmdb' ? 'gone' : name, context) });",
  ],
  ["is stopped with the gateway", "process.kill(process.pid, 'SIGTERM');"],
  ["is ended for want of memory", "process.kill(process.pid, 'SIGKILL');"],
])("a whole one stays where the process that reads it %s", async (_, first) => {
  await filled();
  rmSync(join(data, "state/closed.json"));
  vi.stubEnv("NODE_OPTIONS", `--import=data:text/javascript,${encodeURIComponent(first)}`);
  const { store, setAside, close } = await open();
  vi.unstubAllEnvs();
  expect([setAside, store.get("gateway/device/d7")?.length]).toEqual([undefined, 11]);
  await close();
});

test("one that may not be read, or has no room, is not taken for a damaged one", async () => {
  for (const code of [13, 24, 28]) {
    const open = () => {
      throw Object.assign(new Error("no"), { code });
    };
    await expect(openLmdbState({ path: data, load: async () => ({ open }) })).rejects.toMatchObject({
      code: "DISK_IO",
    });
  }
});

test("a stop on a disk that takes nothing more is a stop", async () => {
  const { close } = await open();
  // As where there is no room for the file.
  mkdirSync(join(data, "state/closed.json"));
  await close();
});
