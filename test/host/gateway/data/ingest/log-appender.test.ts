/** What the appender writes, and when it calls a record durable, with a log that the test syncs. */
import { expect, test, vi } from "vitest";
import { type Cover, LogAppender } from "../../../../../host/gateway/data/ingest/log-appender.ts";
import {
  copyOf,
  decodeRecord,
  encodeRecord,
  type RecordBody,
} from "../../../../../host/gateway/data/ingest/record.ts";
import { TardigradeError } from "../../../../../protocols/error.ts";
import { settle } from "../../../../support/manual-clock.ts";
import { codeOf, FakeClock, fake, range } from "../../../../support/small-fakes.ts";

const JOINED: RecordBody = { type: "joined" };
const READING: RecordBody = {
  type: "message",
  message: { kind: "telemetry", boot: 1, seq: 1, uptimeUs: 0, readings: [] },
};

function open() {
  const clock = new FakeClock(1000);
  const written: Uint8Array[] = [];
  const to = { sync: (_: number) => {}, stepMs: 0, isFull: false, stamp: 0n };
  const [commit, onStep, stop] = [vi.fn(), vi.fn(), vi.fn()];
  const stage = (bytes: Uint8Array) => {
    if (to.isFull) throw new TardigradeError("QUEUE_FULL", "Full.");
    return written.push(bytes.slice()) - 1;
  };
  const log = {
    state: "ok" as const,
    syncedEnd: 0,
    id: 1,
    end: 0,
    commit,
    stage,
    onDurable: (sync: typeof to.sync) => Object.assign(to, { sync }) && stop,
  };
  const takeStep = () => {
    const { stepMs } = to;
    to.stepMs = 0;
    return { stepMs };
  };
  const appender = new LogAppender(
    fake({
      clock,
      log,
      onStep,
      syncDelayMs: 50,
      time: { follow: () => takeStep },
      stamps: { next: () => ++to.stamp, last: () => to.stamp, receive: (stamp) => stamp < 100n },
      floors: { raise: (device) => (device === "ahead" ? 99n : undefined) },
    }),
  );
  const heard: string[] = [];
  appender.onDurable((entries) =>
    heard.push(`durable ${entries.map(({ offset, isContinued }) => `${offset}${isContinued ? "+" : ""}`)}`),
  );
  appender.onSafe((entries) => heard.push(`safe ${entries.map(({ offset }) => offset)}`));
  const wait = (offset: number) =>
    void appender.durable(offset).then(
      () => heard.push(`done ${offset}`),
      ({ code }) => heard.push(code),
    );
  const sync = async (end = log.syncedEnd) => {
    log.syncedEnd = end;
    to.sync(end);
    await settle();
    return heard.splice(0);
  };
  const copy = (stamp = 1n, follows = false) =>
    appender.appendCopy(
      copyOf(encodeRecord({ device: "a", stamp, wallMs: 0, body: READING }), { run: 1, place: 1 }),
      follows,
    );
  return {
    appender,
    clock,
    to,
    commit,
    onStep,
    stop,
    wait,
    sync,
    copy,
    records: () => written.map((bytes) => decodeRecord(bytes)),
  };
}

test("records are passed on as they are synced, and those of one payload stay together", async () => {
  const { appender, wait, sync, stop } = open();
  for (const [device, body, continues] of [
    ["a", READING, false],
    ["a", JOINED, true],
    ["a", READING, true],
    ["b", READING, true],
  ] as const)
    wait(appender.append(body, { device, continues }));
  expect([await sync(0), await sync(2), appender.pendingCount]).toEqual([
    [],
    ["safe 0,1", "durable 0+,1", "done 0", "done 1"],
    2,
  ]);
  wait(1);
  expect([await sync(3), appender.lastOwnOffset]).toEqual([["safe 2", "durable 2", "done 1", "done 2"], 3]);
  appender.close();
  expect([await sync(4), stop.mock.calls.length]).toEqual([["LINK_DOWN"], 1]);
});

test("with a cover, own records are safe only when another disk has them, and copies wait for nobody", async () => {
  const { appender, wait, sync, copy } = open();
  const cover = { end: 0, appended: vi.fn(), committed: vi.fn(), synced: vi.fn() } satisfies Cover;
  appender.coverWith(cover);
  for (const _ of range(2)) wait(appender.append(JOINED, { device: "" }));
  copy();
  copy(1n, true);
  expect([await sync(4), appender.isUncovered, appender.lastOwnOffset]).toEqual([
    ["durable 0,1,2+,3"],
    true,
    1,
  ]);
  for (const [end, wanted] of [
    [1, ["safe 0", "done 0"]],
    [9, ["safe 1", "done 1", "done 1"]],
  ] as const) {
    cover.end = end;
    if (end === 9) wait(1);
    appender.covered();
    expect(await sync()).toEqual(wanted);
  }
  expect([
    appender.isUncovered,
    cover.appended.mock.calls.length,
    cover.synced.mock.calls.length,
    cover.committed.mock.calls.length > 0,
  ]).toEqual([false, 2, 1, true]);
});

test("a patient record waits for a shared sync, and a record may have its own time or a raised stamp", async () => {
  const { appender, commit, clock, records, copy } = open();
  // A quiet gateway has saved up some syncs.
  for (const _ of range(101)) appender.append(JOINED, { device: "", mayWait: true });
  await clock.pass(0);
  commit.mockClear();
  appender.append(JOINED, { device: "ahead", mayWait: true, wallMs: 5 });
  await clock.pass(0);
  expect(commit).not.toHaveBeenCalled();
  appender.append(JOINED, { device: "a" });
  copy();
  await clock.pass(50);
  expect([commit.mock.calls.length, records().slice(101)]).toMatchObject([
    2,
    [{ stamp: 99n, wallMs: 5 }, { stamp: 103n, wallMs: 1000 }, {}],
  ]);
});

test("it takes nothing while it is held, and says so after a refusal until the next sync", async () => {
  const { appender, to, sync, copy } = open();
  const append = () => codeOf(() => appender.append(JOINED, { device: "" }));
  appender.hold = true;
  expect([appender.accepts, append(), codeOf(copy)]).toEqual([false, "QUEUE_FULL", "QUEUE_FULL"]);
  appender.hold = false;
  to.isFull = true;
  expect([appender.accepts, append(), appender.accepts]).toEqual([true, "QUEUE_FULL", false]);
  await sync();
  expect(appender.accepts).toBe(true);
});

test("steps of the clock are logged before the next record, summed while the log refuses", () => {
  const { appender, to, records, onStep } = open();
  const context = vi.fn((_: number) => undefined as never);
  for (const _ of range(2)) appender.append(JOINED, { device: "", context });
  Object.assign(to, { stepMs: 60_000, isFull: true });
  expect(appender.clockIsKnown(99)).toBe(false);
  Object.assign(to, { stepMs: 30_000, isFull: false });
  appender.beginWith({ type: "run", run: 1, gateway: "g" });
  appender.append(JOINED, { device: "", context });
  expect(
    records()
      .slice(2)
      .map(({ body }) => body),
  ).toMatchObject([{ type: "run" }, { type: "clock", stepMs: 90_000 }, JOINED]);
  expect([appender.clockIsKnown(2), appender.clockIsKnown(3), onStep.mock.calls.flat()]).toEqual([
    false,
    true,
    [60_000, 30_000],
  ]);
  expect(new Set(context.mock.calls.flat()).size).toBe(2);
});

test("a copy's stamp that is a little ahead comes from a restart, and one far ahead from a wrong clock", () => {
  const { appender, copy } = open();
  expect(appender.isFromRestart(9000n << 16n)).toBe(false);
  copy(9000n << 16n);
  copy(900_000_000n << 16n);
  expect([
    appender.isFromRestart(9000n << 16n),
    appender.isFromRestart(900_000_000n << 16n),
    appender.highestStampMs,
  ]).toEqual([true, false, 900_000_000]);
});
