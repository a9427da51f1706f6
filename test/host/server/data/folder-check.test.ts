/** What the check of a data folder finds, and what `tardi repair` and the gateway's scan make of it. */

import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { systemClock } from "../../../../host/io/clock.ts";
import { nodeDisk } from "../../../../host/io/disk.ts";
import { replaceWithSpare } from "../../../../host/io/spare-copies.ts";
import { damagedSmallFiles, mendSmallFiles } from "../../../../host/server/data/small-files.ts";
import { checkFolder } from "../../../../host/server/repair/folder-check.ts";
import { repairCommand } from "../../../../host/server/repair/repair.ts";
import { startScans } from "../../../../host/server/repair/scan.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { historyDamaged } from "../../../../host/store/history/damage.ts";
import { nameOf } from "../../../../host/store/history/periods.ts";
import { digitsOf } from "../../../../host/store/history/streams.ts";
import { openSegmentLog } from "../../../../host/store/segment-log.ts";
import { outputOf } from "../../../support/command-line.ts";
import { folderWith } from "../../../support/folder-with.ts";
import { standIn } from "../../../support/stand-in.ts";

async function writeLog(data: string, folder: string, isDamaged = false): Promise<void> {
  const log = await openSegmentLog({
    disk: nodeDisk(data),
    folder,
    clock: systemClock(),
    segmentBytes: 65_536,
  });
  for (const fill of [1, 2, 3]) await log.durable(log.append(new Uint8Array(100).fill(fill)));
  await log.close();
  const path = join(
    data,
    folder,
    readdirSync(join(data, folder)).find((name) => name.endsWith(".segment")) ?? "",
  );
  const bytes = readFileSync(path);
  if (isDamaged) writeFileSync(path, bytes.with(bytes.indexOf(Buffer.alloc(100, 1)), 9));
}

const check = (data: string) => checkFolder({ data, disk: nodeDisk(data), mode: "alone" });
const FILE = `state/history/${nameOf({ period: `s/${digitsOf(20_000)}`, generation: 1 })}`;

async function repair(data: string, options: object = {}): Promise<[number, string]> {
  let code = -1;
  const text = await outputOf(async () => {
    code = await repairCommand(data, options);
  });
  return [code, text];
}

test("an intact folder lists only its log and its state", async () => {
  const data = folderWith({ "notes/a.txt": "" });
  for (const folder of ["log", "broker"]) await writeLog(data, folder);
  expect(await check(data)).toEqual([
    { part: "log", isWhole: true, found: "3 records in 1 segments", remedy: "" },
    { part: "state", isWhole: true, found: "readable from end to end", remedy: "" },
  ]);
  expect(await repair(data)).toEqual([0, expect.stringMatching(/log +whole +3 records/)]);
});

test("each damaged part is listed once, with its own remedy", async () => {
  const data = folderWith({ "state/data.mdb": "", "member/state/data.mdb": "", [FILE]: "no history" });
  for (const folder of ["log", "broker", "forwarder"]) await writeLog(data, folder, true);
  expect(
    (await check(data)).map(({ part, isWhole, found, remedy }) => `${part} ${isWhole}: ${found}: ${remedy}`),
  ).toEqual([
    expect.stringMatching(
      /^log false: .*unreadable: \d+ bytes of \S+ at \d+: .*already saved is not affected/,
    ),
    expect.stringMatching(/^state false: it fails its checks: start the gateway/),
    expect.stringMatching(/^member\/state false/),
    expect.stringMatching(/^state\/history.* false: .*fail their checksums/),
    expect.stringMatching(/^broker false: .*retained messages/),
    expect.stringMatching(/^forwarder false: .*from a backup/),
  ]);
  expect(await repair(data)).toEqual([1, expect.stringMatching(/state +damaged/)]);
  expect(["state/suspect", `${FILE}.suspect`].filter((mark) => !existsSync(join(data, mark)))).toEqual([]);
  rmSync(join(data, FILE));
  expect(await check(data)).toContainEqual(
    expect.objectContaining({ part: FILE, found: expect.stringContaining("are missing") }),
  );
});

test("what was set aside is shown as kept, and a fresh start moves only the data", async () => {
  const data = folderWith({ "log/1.set-aside": "", "forwarder/x": "", "stamps/x": "" });
  expect(await repair(data, { salvage: true })).toEqual([
    1,
    expect.stringMatching(/nothing to salvage.*set aside +kept +log\/1.set-aside/s),
  ]);
  expect(await repair(data, { fresh: true, json: true })).toEqual([
    0,
    expect.stringMatching(/were moved to.*"isWhole": true/s),
  ]);
  const aside = readdirSync(data).find((name) => name.startsWith("set-aside-")) ?? "";
  expect([readdirSync(join(data, aside)), existsSync(join(data, "stamps/x"))]).toEqual([
    ["forwarder", "log"],
    true,
  ]);
  await expect(repairCommand(folderWith(), {})).rejects.toMatchObject({ code: "FILE_UNREADABLE" });
});

test("a small file is reported until it is restored and its evidence is deleted", async () => {
  const data = folderWith({
    "key.pem": "theirs",
    "key.pem.damaged": "",
    "member/key.pem": "ours",
    "member/key.pem.before": "",
  });
  const path = join(data, "notes.json");
  const found = () =>
    damagedSmallFiles(data).map((one) => `${one.part.replace("\\", "/")} ${one.isWhole}: ${one.found}`);
  await replaceWithSpare(path, Buffer.from("{}"));
  expect(found()).toEqual(["member/key.pem false: one bit of it has changed"]);
  writeFileSync(path, "\0\0");
  expect(found()[0]).toBe("notes.json false: it differs from its spare copy");
  await mendSmallFiles(data);
  expect([readFileSync(path, "utf8"), found()[0]]).toEqual(["{}", expect.stringContaining("was restored")]);
});

test.each([
  [0, undefined, undefined],
  [30_000, 30_000, 30_000],
  [86_400_000, 600_000, 60_000],
])(
  "with scans every %d ms the first is due after %s ms, or after %s ms once a reader has met damage",
  (everyMs, firstMs, afterDamageMs) => {
    const data = folderWith({ "access.json": "{}", "access.json.damaged": "" });
    const clock = new SimulatedClock();
    const [raise, onDamagedState] = [vi.fn(), vi.fn()];
    const stop = startScans(standIn({ data, everyMs, clock, monitor: { raise }, onDamagedState }));
    onTestFinished(stop);
    expect([clock.nextAlarmMs, onDamagedState.mock.calls, raise.mock.calls]).toMatchObject([
      firstMs,
      [],
      [["damaged access.json", { code: "STATE_CORRUPT" }]],
    ]);
    historyDamaged("a test");
    clock.advanceSync(5);
    historyDamaged("a test");
    expect(clock.nextAlarmMs).toBe(afterDamageMs);
    stop();
    expect(clock.pendingAlarms).toBe(0);
  },
);
