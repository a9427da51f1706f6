// @module-tag slow
/** tardigrade/replication on real sockets and folders. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { replicatedCounter } from "../../../host/exports/replica.ts";
import {
  openCrdts,
  openLeaderFollowers,
  openLeaderless,
  openMultiLeader,
} from "../../../host/exports/replication.ts";
import { freePorts } from "../../../host/io/free-ports.ts";
import { ROOT, run } from "../../support/processes.ts";
import { until } from "../../support/until.ts";

const token = "0123456789abcdef0123456789abcdef";

async function rig(size: number) {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-replication-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const ports = await freePorts(size);
  const members = Object.fromEntries(ports.map((port, at) => [at + 1, `127.0.0.1:${port}`]));
  const errors: string[] = [];
  const onError = (error: unknown): void => void errors.push(String(error));
  const of = (id: number) => ({ id, members, folder: join(folder, `${id}`), repairMs: 50, onError });
  return { folder, ports, errors, of };
}

async function kept<Member extends { close(): Promise<void> }>(opening: Promise<Member>): Promise<Member> {
  const member = await opening;
  onTestFinished(() => member.close());
  return member;
}

test("the example keeps last known values without a majority", async () => {
  const { folder, ports } = await rig(3);
  const args = ["--conditions=tardigrade-source", join(ROOT, "docs/examples/agreement/last-known.ts")];
  expect(await run(process.execPath, [...args, ...ports.map(String)], { cwd: folder })).toEqual({
    code: 0,
    stdout: "alone, the shed reads 80\nthe attic is back, and reads 75\n",
    stderr: "",
  });
});

test("a promoted follower has what the lost leader acknowledged", async () => {
  const { of, errors } = await rig(3);
  const open = (id: number) => kept(openLeaderFollowers<string>({ ...of(id), leader: 1, timeoutMs: 4000 }));
  const [first, second, third] = await Promise.all([open(1), open(2), open(3)]);
  const value = "ü".repeat(8000);
  await Promise.all(Array.from({ length: 20 }, (_, index) => third.set(`key ${index}`, value)));
  await first.close();
  await second.promote();
  expect([third.leader(), await third.get("key 19"), second.keys().length]).toEqual([2, value, 20]);
  expect(errors).toEqual([]);
});

test("counters that were changed apart add up", async () => {
  const { of } = await rig(2);
  const open = (id: number) => kept(openCrdts({ ...of(id), token, kind: replicatedCounter }));
  const alone = await open(1);
  await alone.change("crates", (counter) => counter.add(3));
  await alone.close();
  const second = await open(2);
  await second.change("crates", (counter) => counter.add(4));
  const first = await open(1);
  await first.change("crates", (counter) => counter.add(-1));
  for (const member of [first, second])
    await until("it is 6", async () => (await member.get("crates")).get() === 6);
});

test("members with another token or mode get nothing, and are named", async () => {
  const { of, errors } = await rig(3);
  const first = await kept(openMultiLeader({ ...of(1), token }));
  await first.set("secret", 1);
  const others = [
    await kept(openMultiLeader({ ...of(2), token: token.toUpperCase() })),
    await kept(openLeaderless({ ...of(3), token })),
  ];
  await until(
    "both are told",
    () => /different token/.test(errors.join()) && /different options/.test(errors.join()),
  );
  expect(others.map((other) => other.keys())).toEqual([[], []]);
});

test("wrong options are refused with their remedy", async () => {
  const { of } = await rig(2);
  await (await openMultiLeader(of(1))).close();
  for (const [options, message] of [
    [{ id: 3 }, /id must be one of the members 1, 2/],
    [{ members: ["127.0.0.1:1"] }, /addresses by id/],
    [{ members: { 1: "barn" } }, /write it as/],
    [{ members: { 1: "barn.invalid:1" } }, /need a shared token/],
    [{ token: "short" }, /openssl rand/],
    [{ w: 3 }, /w must be a whole number from 1 to 2/],
    [{ slopy: true }, /did you mean sloppy/],
    [{}, /was created for member 1 \(several leaders/],
  ] as const)
    await expect(openLeaderless({ ...of(1), ...options })).rejects.toThrow(message);
  await expect(openLeaderFollowers({ ...of(2), leader: 7 })).rejects.toThrow(/leader must be one of/);
});
