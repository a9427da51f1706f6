/** What a backup takes from a data folder, and what a restore makes of it. */

import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join, sep } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { nodeDisk } from "../../../../host/io/disk.ts";
import { backupCommand, isLeftOut } from "../../../../host/server/backup/backup.ts";
import { restoreCommand, restoreFolderOf, roomProblem } from "../../../../host/server/backup/restore.ts";
import { scheduleBackups } from "../../../../host/server/backup/scheduled-backups.ts";
import { snapshot } from "../../../../host/server/backup/snapshot.ts";
import { diskSpace, useStartReserve } from "../../../../host/server/data/disk-space.ts";
import { hasMark, setMark } from "../../../../host/server/data/folder-marks.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { segmentName } from "../../../../host/store/segment.ts";
import { outputOf } from "../../../support/command-line.ts";
import { enterFolderWith, folderWith } from "../../../support/folder-with.ts";
import { RecordingMeter } from "../../../support/quiet.ts";
import { until } from "../../../support/until.ts";

const SEGMENT = `log/${segmentName(0)}`;
const filesIn = (folder: string) =>
  readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((path) => statSync(join(folder, path)).isFile())
    .map((path) => path.replaceAll(sep, "/"))
    .sort();

test("a backup leaves out what belongs to one node, one run or the file system", () => {
  const out = [
    "member",
    ".backup-for-download",
    "code-cache",
    "start-reserve",
    "started-with.json",
    "lock",
    "log/lock",
    ".access.json.spare",
    "state.damaged-1",
    "lost+found",
  ];
  const kept = ["log", "state", "access.json", "clock", "log/member"];
  expect([...out, ...kept].filter(isLeftOut)).toEqual(out);
});

test.each([false, true])(
  "a backup (gateway running: %s) is restored with its configuration, and marked",
  async (isRunning) => {
    const old = enterFolderWith({
      [`data/${SEGMENT}`]: "readings",
      "data/member/key.pem": "",
      "data/._x": "",
      "data/tardigrade-2026-01-01T000000Z.tar.gz": "",
      "tardigrade.yaml": "site: farm\n",
    });
    const lock = isRunning ? await nodeDisk("data").lock("log/lock") : undefined;
    const said = await outputOf(() => backupCommand("data", "b.tgz", isRunning));
    await lock?.release();
    expect(said).toContain(
      isRunning ? `"bytes": ${statSync("b.tgz").size}` : "Restore with `tardi restore b.tgz --data FOLDER`",
    );
    expect(readdirSync(".")).toEqual(["b.tgz", "data", "tardigrade.yaml"]);
    enterFolderWith();
    const told = await outputOf(() => restoreCommand(join(old, "b.tgz"), "data", isRunning));
    expect(told).toMatch(
      isRunning
        ? /^{\n.*Wrote the configuration.*}\n$/s
        : /Wrote the configuration.*tardi gateway run --data \S*data`.\n$/s,
    );
    expect(filesIn("data").filter((path) => !path.endsWith("restored"))).toEqual([
      "backup-config/tardigrade.yaml",
      SEGMENT,
    ]);
    expect([hasMark("data", "restored"), readFileSync(`data/${SEGMENT}`, "utf8")]).toEqual([
      true,
      "readings",
    ]);
  },
);

test.each([
  [{}, "There is no file"],
  [{ "b/log/other.txt": "" }, "is not a gateway backup"],
  [{ b: "no archive" }, "is damaged, or is not a tar archive"],
  [{ [`b/one/${SEGMENT}`]: "", [`b/two/${SEGMENT}`]: "" }, "the data of 2 gateways"],
  [{ [`b/${SEGMENT}`]: "", "data/.hidden": "", "data/mine": "" }, "it holds mine"],
  [{ [`b/${SEGMENT}`]: "", "data/.hidden": "" }, "it holds .hidden"],
  [{ [`b/${SEGMENT}`]: "", "b/backup-config/files.json": "{}" }, "is not a list of paths"],
])("a restore of %j is refused, and changes nothing", async (files, words) => {
  enterFolderWith(files);
  await expect(restoreCommand("b", "data", true)).rejects.toThrow(words);
  expect(filesIn(".")).toEqual(Object.keys(files).sort());
});

test("a restore needs more room than the backup has bytes, and may name a file that it has yet to write", () => {
  const problem = (freeBytes: number) => roomProblem({ bytes: 3 * 2 ** 20, freeBytes, data: "d" });
  expect([problem(3 * 2 ** 20 + 1), problem(3 * 2 ** 20), problem(1)]).toEqual([
    "",
    expect.stringContaining("needs 3 MB"),
    expect.stringContaining("only 1 MB free"),
  ]);
  enterFolderWith({ "tardigrade.yaml": "data: here" });
  expect(
    [{}, { config: "tardigrade.yaml" }, { config: "new.yaml" }, { config: "new.yaml", data: "d" }].map(
      restoreFolderOf,
    ),
  ).toEqual(["here", "here", "data", "d"]);
});

test("a snapshot copies files of any length, except those that are skipped", async () => {
  const long = Buffer.alloc(600_000, "0123456");
  const data = folderWith({
    "log/long": long,
    "log/empty": "",
    "a/b/c": "c",
    "a/skipped": "",
    "state/other": "",
  });
  const into = folderWith();
  await snapshot(data, { into, skips: (path) => path === "a/skipped" });
  expect([filesIn(into), readFileSync(join(into, "log/long")).equals(long)]).toEqual([
    ["a/b/c", "log/empty", "log/long"],
    true,
  ]);
});

test("a mark can be set and removed repeatedly", () => {
  const data = folderWith();
  expect(
    [true, true, false, false].map((isSet) => {
      setMark(data, "ran-alone", isSet);
      return hasMark(data, "ran-alone");
    }),
  ).toEqual([true, true, false, false]);
});

test("the reserve for a start has 8 MB, and stays whole on a disk with room", async () => {
  const data = folderWith();
  expect(await useStartReserve(data)).toBe(false);
  await diskSpace(data, () => 0).keepStartReserve();
  expect([await useStartReserve(data), statSync(join(data, "start-reserve")).size]).toEqual([
    false,
    8 * 2 ** 20,
  ]);
});

test("no scheduled backup is made while the last is recent, and the credentials are kept beside it", async () => {
  const names = ["2025-01-01T000000", "2025-12-31T220001", "2030-01-01T000000"].map(
    (time) => `tardigrade-${time}Z.tar.gz`,
  );
  const folder = folderWith(Object.fromEntries(names.map((name) => [name, ""])));
  const [meter, clock] = [new RecordingMeter(), new SimulatedClock()];
  const monitor = { raise: vi.fn(), clear: vi.fn(), isRaised: () => false };
  onTestFinished(
    scheduleBackups(
      { folder, everyHours: 2, keep: 1 },
      { data: folderWith({ "access.json": "{}" }), clock, meter, monitor },
    ),
  );
  await until("both jobs wait for their next look", () => clock.pendingAlarms === 2);
  expect([meter.gauges.get("backup_time_seconds"), clock.nextAlarmMs]).toEqual([
    Date.UTC(2025, 11, 31, 22, 0, 1) / 1000,
    2000,
  ]);
  expect([monitor.raise.mock.calls, monitor.clear.mock.calls.flat().sort()]).toEqual([
    [],
    ["backup", "backup credentials"],
  ]);
  expect([...names, "tardigrade-access.json"].filter((name) => !existsSync(join(folder, name)))).toEqual([]);
});
