/** An export of some devices finds what a look at all devices finds, and applies only their records. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { encodeRecord, type RecordBody } from "../../../../host/gateway/data/ingest/record.ts";
import { checksumOfNames } from "../../../../host/gateway/data/ingest/record-context.ts";
import { DerivedState } from "../../../../host/gateway/data/state/derived-state.ts";
import { systemClock } from "../../../../host/io/clock.ts";
import { nodeDisk } from "../../../../host/io/disk.ts";
import { findSeries } from "../../../../host/server/export/find-series.ts";
import { History, TIME_MS_MAX } from "../../../../host/store/history/history.ts";
import { RecentReadings } from "../../../../host/store/history/recent.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { openSegmentLog } from "../../../../host/store/segment-log.ts";
import { FakeClock } from "../../../support/small-fakes.ts";

const T = Date.UTC(2027, 0, 1);
const IDS = ["pot", "pot-2", "pan"];
const metrics = [{ name: "t", unit: "" }];
const range = { fromMs: 0, toMs: TIME_MS_MAX };

/** The boards report twice before a checkpoint, and twice after it. `clocks` is written in between the last two. */
async function site(startMs: number, clocks: readonly { readonly stepMs?: number }[]) {
  const data = mkdtempSync(join(tmpdir(), "tardigrade-series-"));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const log = await openSegmentLog({
    disk: nodeDisk(data),
    folder: "log",
    clock: systemClock(),
    segmentBytes: 2 ** 20,
  });
  const records: { readonly offset: number; readonly payload: Uint8Array }[] = [];
  let wallMs = startMs;
  const write = (
    device: string,
    body: object,
    context?: Parameters<typeof encodeRecord>[0]["context"],
  ): void => {
    wallMs += 1000;
    const record = { device, stamp: BigInt(wallMs) << 16n, wallMs, body: body as RecordBody, context };
    const payload = encodeRecord(record);
    records.push({ offset: log.append(payload), payload });
  };
  const report = (seq: number): void => {
    const context = { life: 0, clock: 7, originUs: startMs * 1000, names: checksumOfNames(metrics) };
    const readings = [{ metric: 0, offsetUs: 0, value: seq }];
    for (const id of IDS)
      write(
        id,
        { type: "message", message: { kind: "telemetry", boot: 1, seq, uptimeUs: seq * 1e6, readings } },
        context,
      );
  };
  write("", { type: "clock" });
  const app = { app: "a", version: "1", board: "b", capabilities: 0, reason: 0, commands: [], metrics };
  const hello = {
    kind: "hello",
    ...app,
    major: 1,
    minor: 0,
    boot: 1,
    session: 1,
    uptimeUs: 0,
    oldestBoot: 1,
    oldestSeq: 1,
  };
  for (const id of IDS)
    write(id, { type: "hello", hello, boot: 1, seq: 0, replaced: false, gaps: [] }, { life: 0, clock: 0 });
  write("pan", { type: "edit", edit: { tags: ["hot"] } });
  for (const seq of [1, 2]) report(seq);
  const [store, history] = [memoryState(), new History()];
  const saved = new DerivedState({
    store,
    history,
    recent: new RecentReadings(),
    clock: new FakeClock(),
    duplicatesOf: () => 0,
  });
  saved.load();
  saved.replay(records);
  await saved.state.checkpoint();
  // These are a full chunk and an open one, of a metric that no row names.
  const old = [1, 2, 3].map((day) => ({
    device: "pot",
    metric: "old",
    timeMs: day * 86_400_000,
    value: day,
  }));
  await store.transaction((transaction) => history.appendAll(transaction, old));
  report(3);
  for (const clock of clocks) {
    wallMs = clock.stepMs === undefined ? T : wallMs + clock.stepMs;
    write("", { type: "clock", ...clock });
  }
  write("pan", { type: "edit", edit: { tags: [] } });
  write("pot", { type: "edit", edit: { tags: ["hot"] } });
  report(4);
  await log.close();
  return async (device?: string[]) => {
    const { chosen, reader, devices } = await findSeries(store, {
      data,
      range,
      ...(device && { device }),
    });
    const series = chosen.map((one) => ({
      ...one,
      points: history.raw(reader(), { ...one, ...range }).points,
    }));
    return { series, ids: [...devices.keys()] };
  };
}

test.each([
  ["a steady clock", T, []],
  ["a step of the clock", T, [{ stepMs: 600_000 }]],
  ["a restart that learns the time, and a step", 1000, [{}, { stepMs: 600_000 }]],
  ["a restart that learns the time", 1000, [{}]],
])("one device has the same readings as among all, with %s", async (_, startMs, clocks) => {
  const find = await site(startMs, clocks);
  const own = (await find()).series.filter(({ device }) => device === "pot");
  expect(own.map(({ points }) => points.length)).toEqual([3, 4]);
  for (const name of ["pot", "tag:hot"]) expect((await find([name])).series).toEqual(own);
});

test("other devices are neither loaded nor replayed, unless a message has to name them", async () => {
  const find = await site(T, []);
  expect((await find(["pot"])).ids).toEqual(["pot"]);
  await expect(find(["pod"])).rejects.toThrow("Some that have history: pan, pot-2, pot.");
});
