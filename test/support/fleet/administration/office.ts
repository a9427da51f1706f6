/** Instances of the fleet server and their shops, on a real PostgreSQL whose now() is the simulated time. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import type { Static } from "typebox";
import { choose, showBehind } from "../../../../host/fleet/desired/choice.ts";
import { type NewDesired, saveDesired } from "../../../../host/fleet/desired/wanted.ts";
import { type Database, openPostgres } from "../../../../host/fleet/storage/database.ts";
import { migrate } from "../../../../host/fleet/storage/migrations.ts";
import { createJob } from "../../../../host/fleet/waves/jobs.ts";
import { World } from "../../../../host/simulation/tools/site/world.ts";
import { POSTGRES_BIN } from "../postgres.ts";
import { Instance } from "./instance.ts";
import { Shop, type ShopOptions } from "./shop.ts";

const SIMULATED_TIME = "?options=-csearch_path%3Dpublic,pg_catalog";

export class Office {
  readonly world: World;
  /** Time stands still during each query and transaction. */
  readonly database: Database;
  readonly shops: Shop[] = [];
  instances: Instance[] = [];
  /** Sees each message on its way down, and returns the one that arrives. */
  onPublish = (_topic: string, body: object): object | undefined => body;
  readonly #url: string;
  readonly #real: Database;
  #databaseMs = 0;

  /** `url` is that of an empty database. */
  static async open(url: string, shops: readonly ShopOptions[], seed = 1): Promise<Office> {
    const real = await openPostgres(url + SIMULATED_TIME);
    await real.query(`create sequence simulated_ms;
      create function public.now() returns timestamptz stable language plpgsql
        as 'begin return to_timestamp(pg_sequence_last_value(''public.simulated_ms'') / 1000.0); end';
      create function public.clock_timestamp() returns timestamptz language sql as 'select public.now()'`);
    const office = new Office(new World({ seed }), url, real);
    await migrate(office.database);
    office.startInstance();
    for (const options of shops) await office.addShop(options);
    await office.world.pass("10s");
    return office;
  }

  private constructor(world: World, url: string, real: Database) {
    this.world = world;
    this.#url = url;
    this.#real = real;
    this.database = {
      ...real,
      query: (...statement) => this.atPresent(() => real.query(...statement)),
      transaction: (work) => this.atPresent(() => real.transaction(work)),
      pool: () => this.database,
    };
    world.closers.push(() => real.close());
  }

  get url(): string {
    return this.#url + SIMULATED_TIME;
  }

  async addShop(options: ShopOptions = {}): Promise<Shop> {
    const shop = new Shop(this.world, `shop-${this.shops.length + 1}`, options);
    this.shops.push(shop);
    shop.site.uplink.fleetServer = () => undefined;
    shop.site.onForwarded = (own, bytes) => {
      const topic = own.replace(shop.site.name, shop.name);
      const running = this.instances.filter(({ stepsLeft }) => stepsLeft > 0);
      const payload = Buffer.from(bytes);
      if (topic.endsWith("/batch"))
        running[shop.site.random.below(running.length)]?.ingest.receive(topic.split("/")[1] ?? "", payload);
      else for (const { connection } of running) connection.emit("message", topic, payload, {});
    };
    await shop.open();
    return shop;
  }

  startInstance(): void {
    const publish = (topic: string, sent: object): void => {
      const body = this.onPublish(topic, sent);
      const shop = this.shops.find(({ name }) => name === topic.split("/")[1]);
      if (body) shop?.site.uplink.send(topic.replace(shop.name, shop.site.name), body);
    };
    this.instances.push(new Instance(this.world, this.database, publish));
  }

  dump(): Promise<Buffer> {
    return this.atPresent(async () => this.#run("pg_dump", ["-Fc", "-n", "fleet"]));
  }

  /**
   * Kills the instances, restores a dump or empties the database, and starts as many again. `asFiles`
   * imitates a recovery from files, in which rows keep their transactions and unlogged tables are empty.
   */
  async restore(dump: Buffer | undefined, { asFiles = false } = {}): Promise<void> {
    const killed = this.instances.splice(0);
    for (const instance of killed) instance.stepsLeft = 0;
    await this.atPresent(async () => {
      await this.#real.query("drop schema fleet cascade");
      if (dump !== undefined) this.#run("pg_restore", ["--exit-on-error"], dump);
      await migrate(this.#real);
      if (asFiles)
        await this.#real.query(`delete from fleet.epochs; update fleet.records
          set value = value::jsonb || jsonb_build_object('writer', txid_current()) where kind = 'database'`);
    });
    for (const _ of killed) this.startInstance();
  }

  async want(state: Omit<Static<typeof NewDesired>, "tag">): Promise<number> {
    return Number((await saveDesired(this.database, { tag: "cold", ...state }, "ana")).job);
  }

  async startJob(desired: Record<string, number>, watchMs = 0): Promise<number> {
    const request = { settings: { tag: "cold", desired }, watchMs };
    return Number((await createJob(this.database, request, { by: "ana", allowed: null })).id);
  }

  behind(): ReturnType<typeof showBehind> {
    return this.database.transaction(showBehind);
  }

  async keep(keep: "sites" | "server"): Promise<void> {
    await choose(this.database, { keep, seen: (await this.behind())?.seen ?? "" });
  }

  /** Resolves with the codes of the server's own open alerts. */
  async alerts(): Promise<unknown[]> {
    const sql =
      "select alert->>'code' as code from fleet.alerts where cleared is null and id like 'fleet %' order by 1";
    return (await this.database.query(sql)).map(({ code }) => code);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.world.close();
  }

  #run(program: string, args: readonly string[], input?: Buffer): Buffer {
    return execFileSync(join(POSTGRES_BIN, program), [...args, "-d", this.#url], {
      input,
      maxBuffer: 2 ** 28,
    });
  }

  /** Runs real work while the time stands still, and is the database's too. */
  atPresent<T>(work: () => Promise<T>): Promise<T> {
    return this.world.clock.outside(async () => {
      const nowMs = Math.floor(this.world.nowMs);
      if (nowMs !== this.#databaseMs) await this.#real.query(`select setval('simulated_ms', ${nowMs})`);
      this.#databaseMs = nowMs;
      return work();
    });
  }
}
