// @module-tag own-process
/**
 * What the code does differently on Windows, with the platform's name and its errors imitated.
 * test/environments/windows.test.ts runs the Windows build of Node.js.
 */
import fs, { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { memberFolder, setMembershipAside } from "../../../host/config/membership-file.ts";
import { writeNamedFile } from "../../../host/develop/release/write-file.ts";
import { changeText, readText } from "../../../host/io/access-store.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { nodeDisk } from "../../../host/io/disk.ts";
import { runHook } from "../../../host/io/hook.ts";
import { retryWhileBusy, retryWhileBusySync } from "../../../host/io/machine/busy-files.ts";
import { silentLogger } from "../../../host/observe/logger.ts";
import { restoreBackup } from "../../../host/server/backup/restore.ts";
import { openState } from "../../../host/server/data/state-database.ts";
import { listenForHangups } from "../../../host/server/process/hangup.ts";
import { openLmdbState } from "../../../host/store/lmdb-state.ts";
import { segmentName } from "../../../host/store/segment.ts";
import { scratchFolder } from "../../support/command-line.ts";

const folder = scratchFolder();
const { platform } = process;

/** Also shows the spies on `fs` to the modules that import its functions by name. */
function imitate(value: NodeJS.Platform): void {
  Object.defineProperty(process, "platform", { value });
  syncBuiltinESMExports();
}

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  imitate(platform);
});

const failing = (code: string | number) => (): never => {
  throw Object.assign(new Error(`error ${code}`), { code });
};

test("a new folder is opened for writing to be synced, and the folders above it are not opened", async () => {
  const { openSync } = fs;
  const opened = vi.spyOn(fs, "openSync").mockImplementation((path) => openSync(path, "r"));
  imitate("win32");
  await nodeDisk(join(folder, "new/data")).makeFolder("log");
  expect(opened.mock.calls).toEqual([[join(folder, "new/data"), "r+"]]);
});

test.each([
  ["win32", "EPERM", "done"],
  ["win32", "EBUSY", "done"],
  ["win32", "ENOENT", "ENOENT"],
  ["linux", "EPERM", "EPERM"],
] as const)("on %s, an operation that fails once with %s ends with %s", async (system, code, expected) => {
  imitate(system);
  for (const retry of [retryWhileBusy, async (work: () => unknown) => retryWhileBusySync(work)]) {
    const work = vi.fn(async () => "done").mockImplementationOnce(failing(code));
    expect(await retry(work).catch((error) => error.code)).toBe(expected);
  }
});

test("a file is replaced once its reader has closed it", async () => {
  const rename = vi.spyOn(fs.promises, "rename").mockImplementationOnce(failing("EPERM"));
  imitate("win32");
  await changeText(join(folder, "access.json"), async () => ({ text: "new", result: undefined }));
  expect(readText(join(folder, "access.json"))).toBe("new");
  expect(rename).toHaveBeenCalledTimes(2);
});

test("a node whose files stay open is told to stop its gateway", () => {
  mkdirSync(memberFolder(folder));
  vi.spyOn(fs, "renameSync").mockImplementation(failing("EPERM"));
  vi.spyOn(Atomics, "wait").mockReturnValue("timed-out");
  imitate("win32");
  expect(() => setMembershipAside(folder)).toThrow("Stop this node's gateway");
});

test("the state opens while an export holds its table of readers", async () => {
  const open = () => openState(folder, { clock: systemClock(), logger: silentLogger });
  await (await open()).close();
  const { unlinkSync } = fs;
  vi.spyOn(fs, "unlinkSync").mockImplementation((path) =>
    `${path}`.endsWith("lock.mdb") ? failing("EBUSY")() : unlinkSync(path),
  );
  vi.spyOn(Atomics, "wait").mockReturnValue("timed-out");
  imitate("win32");
  const { setAside, close } = await open();
  await close();
  expect(setAside).toBeUndefined();
});

test.each([
  ["ERROR_ACCESS_DENIED", "DISK_IO", 5],
  ["ERROR_SHARING_VIOLATION", "DISK_IO", 32],
  ["ERROR_DISK_FULL", "DISK_IO", 112],
  ["ERROR_CRC", "STATE_CORRUPT", 23],
])("%s from LMDB becomes %s", async (_name, code, number) => {
  imitate("win32");
  const load = async () => ({ open: failing(number) });
  await expect(openLmdbState({ path: folder, load })).rejects.toMatchObject({ code });
});

test("closing the console window stops a server instead of reloading it", async () => {
  const on = vi.spyOn(process, "on").mockReturnValueOnce(process);
  imitate("win32");
  const { terminalClosed } = listenForHangups();
  on.mock.calls[0]?.[1]();
  expect(await Promise.race([terminalClosed, "reloaded"])).toBe("signal");
});

test("a batch file as a hook is refused with the remedy", async () => {
  imitate("win32");
  await expect(runHook(["move-address.CMD"], new AbortController().signal)).rejects.toThrow('"cmd", "/c"');
});

test("a key and a data folder are left to the account, the system and the administrators", async () => {
  const at = (path: string): string => join(folder, path);
  for (const path of ["System32", "backup/log"]) mkdirSync(at(path), { recursive: true });
  const programs = { whoami: `echo '"pc\\ana","S-1-5-21-7-1001"'`, icacls: `echo "$@" >> "${at("calls")}"` };
  for (const [name, line] of Object.entries(programs))
    writeFileSync(at(`System32/${name}.exe`), `#!/bin/sh\n${line}\n`, { mode: 0o700 });
  writeFileSync(at(`backup/log/${segmentName(0)}`), "");
  vi.stubEnv("SystemRoot", folder);
  imitate("win32");
  writeNamedFile(at("signing.key"), "secret", { isSecret: true });
  await restoreBackup(at("backup"), at("restored"));
  const call = (path: string, rights: string): string =>
    `${at(path)} /inheritance:r /grant:r *S-1-5-21-7-1001:${rights} *S-1-5-18:${rights} *S-1-5-32-544:${rights}\n`;
  expect(readFileSync(at("calls"), "utf8")).toBe(call("signing.key", "F") + call("restored", "(OI)(CI)F"));

  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  writeFileSync(at("System32/icacls.exe"), "#!/bin/sh\nexit 5\n");
  writeNamedFile(at("open.key"), "secret", { isSecret: true });
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining(`may read ${at("open.key")}`));
});
