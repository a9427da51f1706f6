/** The records of the gateway's alert manager, in fleet.records. Only the holder of a lease writes them. */

import { handledElsewhere } from "../../../protocols/dropped-errors.ts";
import type { Clock } from "../../io/seams.ts";
import { type Records, type Table, TableMaps, type Tables } from "../../model/alerts/records.ts";
import { type Query, storableJson } from "../storage/database.ts";

/** The holder stops sending early enough for its last notification to end within the lease. */
const LEASE_MS = { granted: 30_000, used: 10_000 };

export class LeasedRecords implements Records {
  readonly isLocal = false;
  readonly #tables = new TableMaps();
  readonly #holder = crypto.randomUUID();
  readonly #query: Query;
  readonly #clock: Clock;
  #untilMs = Number.NEGATIVE_INFINITY;
  #renewal: Promise<unknown> = Promise.resolve();
  isLoaded = false;
  onChange: Records["onChange"] = () => undefined;

  constructor(query: Query, clock: Clock) {
    this.#query = query;
    this.#clock = clock;
  }

  get leads(): boolean {
    return this.isLoaded && this.#clock.monotonicMs() < this.#untilMs;
  }

  /** Takes or renews the lease. A new holder reads what the one before has stored. */
  async renew(): Promise<void> {
    const askedMs = this.#clock.monotonicMs();
    const renewal = this.#query(
      `insert into fleet.leases as l values ('alerts', $1, now() + interval '${LEASE_MS.granted} milliseconds')
       on conflict (name) do update set holder = $1, until = excluded.until where l.holder = $1 or l.until < now()
       returning (select holder from fleet.leases where name = 'alerts') as before`,
      [this.#holder],
    );
    this.#renewal = renewal.catch(handledElsewhere);
    const [lease] = await renewal;
    if (lease?.before !== this.#holder || askedMs > this.#untilMs) this.isLoaded = false;
    if (lease === undefined) return;
    if (!this.isLoaded)
      for (const table of ["alerts", "sent", "deliveries", "closed", "reported"] as const)
        this.show(table, await readRecords(this.#query, table));
    [this.isLoaded, this.#untilMs] = [true, askedMs + LEASE_MS.used];
  }

  async release(): Promise<void> {
    // A renewal that is on its way over another connection would take the lease again.
    await this.#renewal;
    this.isLoaded = false;
    await this.#query("delete from fleet.leases where holder = $1", [this.#holder]);
  }

  /** Sets a table in memory only. */
  show<T extends Table>(table: T, entries: Iterable<readonly [string, Tables[T]]>): void {
    this.#tables.set(table, new Map(entries));
  }

  all<T extends Table>(table: T): ReadonlyMap<string, Tables[T]> {
    return this.#tables.of(table);
  }

  write<T extends Table>(table: T, key: string, value: Tables[T] | undefined): Promise<void> {
    return this.replace(table, new Map([[key, value]]));
  }

  async replace<T extends Table>(
    table: T,
    entries: ReadonlyMap<string, Tables[T] | undefined>,
  ): Promise<void> {
    const guard = `select from fleet.leases where holder = '${this.#holder}' for share`;
    if (!(await writeRecords(this.#query, table, entries, guard))) {
      this.isLoaded = false;
      throw new Error("Another instance has taken over the notifications.");
    }
    for (const [key, value] of entries)
      if (value === undefined) this.#tables.of(table).delete(key);
      else this.#tables.of(table).set(key, value);
  }

  async flush(): Promise<void> {}
}

export async function readRecords<T extends Table>(query: Query, table: T): Promise<Map<string, Tables[T]>> {
  const rows = await query<{ key: string; value: Tables[T] }>(
    "select key, value from fleet.records where kind = $1",
    [table],
  );
  return new Map(rows.map(({ key, value }) => [key, value]));
}

/** Undefined removes. It writes nothing and resolves with false unless `guard` selects a row. */
export async function writeRecords(
  query: Query,
  table: Table,
  entries: Iterable<readonly [string, unknown]>,
  guard = "select",
): Promise<boolean> {
  const rows = await query(
    `with guard as (${guard}), given as (select r.* from guard, json_to_recordset($2::text::json) as r(key text, value json)),
       removed as (delete from fleet.records where kind = $1 and key in (select key from given where value is null)),
       written as (insert into fleet.records select $1, key, value from given where value is not null
         on conflict (kind, key) do update set value = excluded.value)
     select 1 from guard`,
    [table, storableJson([...entries].map(([key, value]) => ({ key, value })))],
  );
  return rows.length > 0;
}
