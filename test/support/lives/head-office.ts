/**
 * The fleet server's ingest on a real PostgreSQL, behind a simulated uplink. Its work takes no simulated
 * time.
 */

import { Ingest } from "../../../host/fleet/ingest/ingest.ts";
import { applyCorrections } from "../../../host/fleet/storage/clocks.ts";
import type { Database } from "../../../host/fleet/storage/database.ts";
import { readPublish } from "../../../host/fleet/storage/messages.ts";
import type { RawSink } from "../../../host/fleet/storage/write-readings.ts";
import { payloadDigest } from "../../../host/io/mqtt/payload-digest.ts";
import type { Surroundings } from "../../../host/simulation/tools/site/surroundings.ts";
import { SITE } from "../gateway/gateway-world.ts";
import type { StoredReading } from "./ledger.ts";

const LATENCY_MS = 200;
const TABLES =
  "sites devices latest readings closed_hours events alerts message_ids message_ranges rejected clocks gaps records".split(
    " ",
  );

export type DatabaseBackup = Readonly<Record<string, string | null>>;

export class HeadOffice {
  readonly #database: Database;
  readonly #site: Surroundings;
  readonly #ingest: Ingest;
  /** To save time, these confirmed batches are written together, just before anybody looks at the tables. */
  readonly #unwritten: Buffer[] = [];
  #epoch: string | undefined;

  constructor(database: Database, site: Surroundings, sink?: RawSink) {
    this.#database = database;
    this.#site = site;
    site.uplink.fleetServer = (payload) => this.receive(payload);
    this.#ingest = new Ingest({
      database,
      sink,
      keptMs: () => Date.UTC(2025, 0),
      onError: (error) => site.world.clock.fail(error),
      confirm: (_site, confirmation) => {
        this.#epoch = confirmation.epoch ?? this.#epoch;
        site.uplink.confirm(confirmation);
      },
    });
  }

  receive(payload: Uint8Array): void {
    const { world } = this.#site;
    world.after(LATENCY_MS, () => world.clock.outside(() => this.#serve(Buffer.from(payload))));
  }

  async query<Row>(sql: string): Promise<Row[]> {
    await this.#write();
    return this.#database.query<Row>(sql);
  }

  async readings(): Promise<StoredReading[]> {
    await this.#write();
    while (await applyCorrections(this.#database));
    return this.query(`select device, metric, r.value, (extract(epoch from r.time) * 1000)::float8 as "timeMs"
      from fleet.readings r join fleet.latest using (series)`);
  }

  async backUp(): Promise<DatabaseBackup> {
    const columns = TABLES.map((table) => `(select json_agg(t)::text from fleet.${table} t) as ${table}`);
    return (await this.query<DatabaseBackup>(`select ${columns}`))[0] ?? {};
  }

  /** Without a backup, it empties the database. */
  async restore(backup: DatabaseBackup = {}): Promise<void> {
    const { query } = this.#database;
    this.#unwritten.length = 0;
    this.#epoch = undefined;
    await query(
      `do $$ begin ${[...TABLES, "epochs"].map((table) => `delete from fleet.${table};`).join("")} end $$`,
    );
    for (const [table, rows] of Object.entries(backup))
      if (rows !== null)
        await query(
          `insert into fleet.${table} select * from json_populate_recordset(null::fleet.${table}, $1)`,
          [rows],
        );
  }

  async #serve(payload: Buffer): Promise<void> {
    if (this.#epoch !== undefined && !payload.includes('"type":"compare"')) {
      this.#unwritten.push(payload);
      return this.#site.uplink.confirm({ digests: [payloadDigest(payload)], epoch: this.#epoch });
    }
    await this.#write();
    this.#ingest.receive(SITE, payload);
    await this.#ingest.idle();
    if (payload.includes('"step":"totals"')) await applyCorrections(this.#database);
  }

  async #write(): Promise<void> {
    const sorted = this.#unwritten.splice(0).map((payload) => readPublish(SITE, payload));
    if (sorted.length > 0) await this.#ingest.write(sorted);
  }
}
