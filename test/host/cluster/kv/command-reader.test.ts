/** Which commands the machine can read, and which records of leases and sessions. */
import { expect, test } from "vitest";
import { putU16, putU32, putU53 } from "../../../../host/cluster/bytes.ts";
import { encodeCommand, type KvCommand } from "../../../../host/cluster/kv/command.ts";
import { CommandReader } from "../../../../host/cluster/kv/command-reader.ts";
import { isLease, Leases } from "../../../../host/cluster/kv/leases.ts";
import { kvLimits } from "../../../../host/cluster/kv/limits.ts";
import { KV_CODES, RESULT_BYTES } from "../../../../host/cluster/kv/result.ts";
import { isSession, REPEATED, Sessions } from "../../../../host/cluster/kv/sessions.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { hex, hexOf } from "../../../support/small-fakes.ts";

const SESSION = { id: 1, sequence: 2, acknowledgedBelow: 2 };
const nameOf = (code: number) =>
  code === REPEATED ? "REPEATED" : Object.entries(KV_CODES).find(([, number]) => number === code)?.[0];
const PUT = { op: "put", key: "k", value: new Uint8Array() } as const;
const LONG = "k".repeat(512);
const LARGE = new Uint8Array(65_536);
const RANGE = { op: "delete-range", from: LONG, to: LONG } as const;
const same = () => {};

test.each<[KvCommand, number, (bytes: Uint8Array) => void, string]>([
  [{ ...PUT, key: LONG, value: LARGE, when: { value: LARGE } }, 0, same, "OK"],
  [{ ...PUT, key: LONG }, 1, (bytes) => putU16(bytes, 36, 513), "KEY_INVALID"],
  [PUT, -1, (bytes) => putU16(bytes, 36, 0), "KEY_INVALID"],
  [PUT, 0, (bytes) => bytes.fill(0x80, 46), "KEY_INVALID"],
  [{ ...PUT, value: LARGE }, 1, (bytes) => putU32(bytes, 42, 65_537), "VALUE_OVERSIZE"],
  [{ ...PUT, when: { value: LARGE } }, 1, (bytes) => putU32(bytes, 38, 65_537), "VALUE_OVERSIZE"],
  [PUT, 1, (bytes) => putU32(bytes, 38, 1), "MALFORMED"],
  [PUT, 0, (bytes) => bytes.fill(0xff, 20, 28), "MALFORMED"],
  [PUT, 0, (bytes) => putU53(bytes, 28, 1), "MALFORMED"],
  [{ ...PUT, when: { revision: 1 } }, 0, (bytes) => bytes.fill(0xff, 28, 36), "MALFORMED"],
  [PUT, 0, (bytes) => putU16(bytes, 2, 3), "MALFORMED"],
  [PUT, 0, (bytes) => bytes.fill(2, 0, 1), "UNSUPPORTED"],
  [PUT, 0, (bytes) => bytes.fill(0, 1, 2), "UNSUPPORTED"],
  [PUT, 0, (bytes) => bytes.fill(10, 1, 2), "UNSUPPORTED"],
  [PUT, 0, (bytes) => putU32(bytes, 12, 1), "MALFORMED"],
  [PUT, 0, (bytes) => putU32(bytes, 16, 1), "MALFORMED"],
  [PUT, 0, (bytes) => putU53(bytes, 4, 1), "MALFORMED"],
  [{ op: "delete", key: "k", when: { value: LARGE } }, 0, same, "OK"],
  [
    { op: "delete", key: "k", when: { value: LARGE } },
    1,
    (bytes) => putU32(bytes, 30, 65_537),
    "VALUE_OVERSIZE",
  ],
  [{ op: "delete", key: "k" }, -1, (bytes) => putU16(bytes, 28, 0), "KEY_INVALID"],
  [RANGE, 0, same, "OK"],
  [{ ...RANGE, from: "", to: "" }, 0, same, "OK"],
  [RANGE, 1, (bytes) => putU16(bytes, 24, 513), "KEY_INVALID"],
  [RANGE, 1, (bytes) => putU16(bytes, 26, 513), "KEY_INVALID"],
  [RANGE, 0, (bytes) => bytes.fill(0xff, -1), "KEY_INVALID"],
  [RANGE, 0, (bytes) => putU16(bytes, 2, 1), "MALFORMED"],
  [{ op: "lease-grant", ttlMs: 1 }, 0, same, "OK"],
  [{ op: "lease-grant", ttlMs: 2_592_000_000 }, 0, same, "OK"],
  [{ op: "lease-grant", ttlMs: 1 }, 0, (bytes) => putU32(bytes, 20, 0), "MALFORMED"],
  [{ op: "lease-grant", ttlMs: 1 }, 0, (bytes) => putU32(bytes, 20, 2_592_000_001), "MALFORMED"],
  [{ op: "lease-revoke", lease: 1 }, 0, same, "OK"],
  [{ op: "lease-keep-alive", lease: 1 }, 0, (bytes) => putU53(bytes, 20, 0), "MALFORMED"],
  [{ op: "tick", timeMs: 2 ** 52 }, 0, same, "OK"],
  [{ op: "tick", timeMs: 0 }, 0, (bytes) => putU53(bytes, 20, 2 ** 52 + 1), "MALFORMED"],
  [
    { op: "tick", timeMs: 0 },
    0,
    (bytes) => bytes.set(encodeCommand(PUT, SESSION).subarray(4, 20), 4),
    "MALFORMED",
  ],
  [{ op: "session-open" }, 0, same, "OK"],
])(
  "the command of row %#, changed in its length and its bytes, gets its code",
  (command, more, change, code) => {
    const whole = encodeCommand(command);
    const read = (extra: number) => {
      const bytes = new Uint8Array(whole.length + extra);
      bytes.set(whole.subarray(0, bytes.length));
      change(bytes);
      return nameOf(new CommandReader().read(bytes));
    };
    expect(read(more)).toBe(code);
    if (code === "OK") expect([read(1), read(-1)]).toEqual(["MALFORMED", "MALFORMED"]);
  },
);

test("a session's command acknowledges no more than itself", () => {
  const [reader, bytes] = [new CommandReader(), encodeCommand({ ...PUT, key: "\uFEFFä" }, SESSION)];
  expect([
    reader.read(bytes),
    reader.key,
    nameOf(reader.read(bytes.with(16, 3))),
    nameOf(reader.read(encodeCommand({ op: "session-close" }, SESSION))),
  ]).toEqual([KV_CODES.OK, "\uFEFFä", "MALFORMED", "OK"]);
});

test("a lease counts from the tick after its grant or renewal, also across a restart", async () => {
  const [state, leases] = [memoryState(), new Leases()];
  const ended = async (timeMs: number, mayEnd = true) => {
    const ids: number[] = [];
    const isAll = leases.tick(timeMs, ({ id }) => mayEnd && ids.push(id) > 0);
    await state.transaction((transaction) => leases.flush(transaction));
    leases.load(state);
    return isAll && ids;
  };
  for (const id of [1, 2, 3]) leases.grant(id, 10 * id);
  expect([
    await ended(100),
    await ended(109),
    hexOf(state.get("kv/l/00000000000001") ?? new Uint8Array()),
  ]).toEqual([[], [], "0a000000000000006e00000000000000"]);
  leases.renew(leases.live(2, 119) ?? expect.fail("It is over."));
  expect([
    await ended(110, false),
    leases.live(1, 110),
    await ended(129),
    await ended(130),
    leases.count,
  ]).toEqual([false, undefined, [1], [2, 3], 0]);
});

test.each([
  ["01000000 00000000 ffffffffffffffff", true],
  ["00c87e9a 00000000 0100000000000000", true],
  ["01c87e9a 00000000 0100000000000000", false],
  ["00000000 00000000 0100000000000000", false],
  ["01000000 00000000 feffffffffffffff", false],
  ["01000000 00000000 01000000000000", false],
])("%s is a lease: %s", (digits, wanted) => {
  expect(isLease(hex(digits))).toBe(wanted);
});

const LIMITS = kvLimits({ sessions: 2, sessionWindow: 12 });

test("a session repeats the results that are not acknowledged, within its window and across a restart", async () => {
  const [state, sessions] = [memoryState(), new Sessions(LIMITS)];
  const admit = (sequence: number, acknowledgedBelow = 0, session = 1) =>
    nameOf(sessions.admit({ session, sequence, acknowledgedBelow }, 50));
  for (const index of [1, 2]) sessions.open(index);
  for (const sequence of [1, 2, 5, 12]) {
    expect(admit(sequence)).toBe("OK");
    sessions.keep(sequence, new Uint8Array(RESULT_BYTES).fill(sequence), 0);
  }
  expect([admit(13), admit(13, 2), admit(1)]).toEqual(["SESSION_WINDOW", "OK", "SESSION_STALE"]);
  sessions.open(60);
  await state.transaction((transaction) => sessions.flush(transaction));
  sessions.load(state);
  const result = new Uint8Array(RESULT_BYTES);
  for (const sequence of [2, 5, 12]) {
    expect(admit(sequence)).toBe("REPEATED");
    sessions.repeat(sequence, result, 0);
    expect(new Set(result)).toEqual(new Set([sequence]));
  }
  expect([admit(1, 0, 2), admit(3), sessions.close(1), sessions.close(1), admit(3), sessions.count]).toEqual([
    "SESSION_EXPIRED",
    "OK",
    true,
    false,
    "SESSION_EXPIRED",
    1,
  ]);
});

test.each([
  [1, [], true],
  [0, [], false],
  [2, [2, 13], true],
  [2, [1], false],
  [2, [14], false],
  [2, [3, 3], false],
])(
  "a record that has acknowledged below %i, with the results %j, is a session: %s",
  (below, sequences, wanted) => {
    const bytes = new Uint8Array(16 + 28 * sequences.length);
    putU32(bytes, 8, below);
    putU32(bytes, 12, sequences.length);
    for (const [at, sequence] of sequences.entries()) putU32(bytes, 16 + 28 * at, sequence);
    expect(
      [bytes, bytes.subarray(1), bytes.with(7, 0xff), bytes.with(12, 9)].map((one) => isSession(one, LIMITS)),
    ).toEqual([wanted, false, false, false]);
  },
);
