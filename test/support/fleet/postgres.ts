/** Debian's PostgreSQL in a temporary folder. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import {
  chownSync,
  closeSync,
  existsSync,
  globSync,
  mkdtempSync,
  openSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { openPostgres } from "../../../host/fleet/storage/database.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { PROGRAMS } from "../../../scripts/testing/test-programs.ts";
import { ended, ROOT } from "../processes.ts";
import { until } from "../until.ts";

/** A machine may have only the client programs of another version. */
export const POSTGRES_BIN = dirname(globSync(PROGRAMS.postgresql[0].proof).sort().at(-1) ?? "");
const NOBODY = 65_534;
/** It refuses to run as root. */
export const USER = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : undefined;

/** initdb costs more than most tests do, so its result is kept as an archive for each version. */
function createDataFolder(cwd: string): void {
  const archive = join(ROOT, `build/postgres-${basename(dirname(POSTGRES_BIN))}.tar`);
  if (existsSync(archive)) {
    // The user of the database may not be allowed to open the archive.
    const file = openSync(archive, "r");
    execFileSync("tar", ["-xf", "-"], { ...USER, cwd, stdio: [file, "pipe", "pipe"] });
    closeSync(file);
    return;
  }
  const args = "-D data -A trust -U test -E UTF8 --no-locale --no-sync --wal-segsize=1".split(" ");
  execFileSync(join(POSTGRES_BIN, "initdb"), args, { ...USER, cwd });
  // Another test file may be doing the same.
  const partial = `${archive}.${process.pid}`;
  execFileSync("tar", ["-cf", partial, "data"], { cwd });
  renameSync(partial, archive);
}

export async function startPostgres(settings: readonly string[] = []) {
  const [cwd, port] = [mkdtempSync(join(tmpdir(), "tardigrade-postgres-")), await freePort()];
  if (USER !== undefined) chownSync(cwd, NOBODY, NOBODY);
  createDataFolder(cwd);
  const urlOf = (name: string): string => `postgres://test@127.0.0.1:${port}/${name}`;
  const admin = await openPostgres(urlOf("postgres"));
  const args = [
    "-D",
    "data",
    "-h",
    "127.0.0.1",
    "-p",
    String(port),
    "-k",
    "",
    ...settings.flatMap((one) => ["-c", one]),
  ];
  let child: ChildProcess;
  let made = 0;
  const start = (): Promise<void> => {
    child = spawn(join(POSTGRES_BIN, "postgres"), args, { ...USER, cwd, stdio: "ignore" });
    return until("PostgreSQL answers", () => admin.query("select 1").then(Boolean, () => false), {
      limitMs: 120_000,
    });
  };
  /** SIGQUIT ends all of its processes without writing anything, so the next start is a crash recovery. */
  const kill = (): Promise<void> => {
    child.kill("SIGQUIT");
    return ended(child);
  };
  /** Resolves with the URL of an empty database. */
  const create = async (): Promise<string> => {
    const name = `fleet${++made}`;
    await admin.query(`create database ${name}`);
    return urlOf(name);
  };
  await start();
  return {
    port,
    query: admin.query,
    start,
    kill,
    create,
    /** Starts again on a new timeline, as a promoted standby and a point-in-time recovery do. */
    recover: async (): Promise<void> => {
      await kill();
      writeFileSync(join(cwd, "data/standby.signal"), "");
      await start();
      await admin.query("select pg_promote()");
    },
    /** Restores a dump into a new database, and resolves with its URL. */
    copy: async (url: string): Promise<string> => {
      const input = execFileSync(join(POSTGRES_BIN, "pg_dump"), ["-n", "fleet", url]);
      const restored = await create();
      execFileSync(join(POSTGRES_BIN, "psql"), ["-q", "-v", "ON_ERROR_STOP=1", restored], { input });
      return restored;
    },
    [Symbol.asyncDispose]: async () => {
      await admin.close();
      await kill();
      rmSync(cwd, { recursive: true, force: true });
    },
  };
}
