/** A gateway, mosquitto, a fleet server and PostgreSQL as real processes, with a ledger outside them. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { expect } from "vitest";
import { openPostgres } from "../../../host/fleet/storage/database.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { POSTGRES_BIN, startPostgres } from "../fleet/postgres.ts";
import { connectDevice } from "../mqtt/mqtt-device.ts";
import { MAIN } from "../processes.ts";
import { until } from "../until.ts";
import { ServerProcess } from "../uplink/server-process.ts";
import { PLAIN, SITE } from "../uplink/site.ts";
import { Ledger, type StoredReading } from "./ledger.ts";

const PATIENT = { timeout: 180_000, interval: 500 };
/** A busy machine delays the arrival that gives a reading its time. The wrong clocks are off by hours. */
const OFF_MS_MAX = 60_000;
const READINGS = `select device, metric, r.value, (extract(epoch from r.time) * 1000)::float8 as "timeMs"
  from fleet.readings r join fleet.latest using (series)`;
const FILLER = { family: "filler", topic: "filler/{device}", fields: [{ path: "*", state: "{1}" }] };
/**
 * It is loaded into the gateway, whose wall clock is then ahead by the milliseconds in the file beside it.
 */
const WALL_CLOCK = `const now = Date.now;
  const read = () => Number(require("node:fs").readFileSync(__dirname + "/ahead", "utf8"));
  let aheadMs = read();
  setInterval(() => (aheadMs = read()), 50).unref();
  Date.now = () => now() + aheadMs;`;

export type RealChain = Awaited<ReturnType<typeof openRealChain>>;

/** The broker and the database are running when it resolves. `forward` is added to the site's section. */
export async function openRealChain(stack: AsyncDisposableStack, forward: object) {
  const folder = stack.adopt(mkdtempSync(join(tmpdir(), "tardigrade-chain-")), (path) =>
    rmSync(path, { recursive: true }),
  );
  const file = (name: string, content: string | object): string => {
    writeFileSync(join(folder, "next"), typeof content === "string" ? content : JSON.stringify(content));
    renameSync(join(folder, "next"), join(folder, name));
    return join(folder, name);
  };
  const database = await stack.use(await startPostgres(["fsync=off"])).create();
  const { query } = stack.adopt(await openPostgres(database), (one) => one.close());
  const [upstream, fleetPort, port, httpPort] = [
    await freePort(),
    await freePort(),
    await freePort(),
    await freePort(),
  ];
  const [url, data, ledger] = [`mqtt://127.0.0.1:${upstream}`, join(folder, "data"), new Ledger(OFF_MS_MAX)];
  const start = (command: readonly string[], at: number) => stack.use(new ServerProcess(command, at)).start();
  const settings = file("mosquitto.conf", `allow_anonymous true\nlistener ${upstream} 127.0.0.1\n`);
  const fleetFile = file("fleet.yaml", { database, http: { port: fleetPort }, mqtt: { url } });
  const siteFile = file("site.yaml", {
    site: SITE,
    data,
    mqtt: { port },
    http: { port: httpPort },
    store: { segmentMb: 1, retentionMb: 16 },
    plain: { rules: [...PLAIN.rules, FILLER] },
    forward: { preset: "fleet", url, ...forward },
  });
  const node = ["env", `NODE_OPTIONS=--require ${file("wall-clock.cjs", WALL_CLOCK)}`, process.execPath];
  const api = async (path: string) =>
    JSON.parse(await (await fetch(`http://127.0.0.1:${httpPort}/api/${path}`)).text());
  const setClock = (aheadMs: number): void => void file("ahead", String(aheadMs));
  setClock(0);
  return {
    data,
    port,
    ledger,
    query,
    api,
    setClock,
    broker: await start(["/usr/sbin/mosquitto", "-c", settings], upstream),
    startFleet: (program = MAIN) =>
      start([process.execPath, program, "fleet", "run", "--config", fleetFile], fleetPort),
    startGateway: (program = MAIN) =>
      start([...node, program, "gateway", "run", "--config", siteFile], httpPort),
    /**
     * A new board and a third-party sensor each send ten readings. It resolves when they are acknowledged.
     */
    measure: async (board: string, metric = "count"): Promise<void> => {
      const sensor = await connectAsync(`mqtt://127.0.0.1:${port}`);
      const { model, close } = await connectDevice({
        port,
        site: SITE,
        id: board,
        metrics: [{ name: metric, unit: "1" }],
      });
      for (let count = 0; count < 10; count += 1) {
        model.telemetry([ledger.note(board, metric, Date.now())]);
        await sensor.publishAsync("s/a", JSON.stringify({ n: ledger.note("s-a", "n", Date.now()) }), {
          qos: 1,
        });
      }
      // The model has no timeout of its own.
      using _repeating = setInterval(() => (model.open ? model.resend() : model.hello()), 1000);
      await until("the board's readings are acknowledged", () => model.held === 0);
      await Promise.all([close(), sensor.endAsync()]);
    },
    /** Returns a function that restores the database to its present content. */
    backUpDatabase: (): (() => void) => {
      const input = `drop schema fleet cascade; ${execFileSync(join(POSTGRES_BIN, "pg_dump"), [database])}`;
      return () =>
        void execFileSync(join(POSTGRES_BIN, "psql"), ["-q1v", "ON_ERROR_STOP=1", database], {
          input,
          stdio: "pipe",
        });
    },
    /** Waits until the database has each reading of the ledger once, with its name and time. */
    expectAllAtFleet: async (when: string): Promise<void> => {
      await expect
        .poll(async () => ledger.problemsOf(await query<StoredReading>(READINGS)), {
          ...PATIENT,
          message: when,
        })
        .toEqual([]);
      expect(await query("select sum(count)::int from fleet.hourly"), when).toEqual([
        { sum: ledger.entries.length },
      ]);
      expect(await query("select reason from fleet.rejected"), when).toEqual([]);
    },
    /** Waits for a comparison that has begun after this time. */
    comparedSince: (ms: number): Promise<void> =>
      expect
        .poll(() => query("select from fleet.sites where compared_until > $1", [new Date(ms)]), PATIENT)
        .toHaveLength(1),
  };
}
