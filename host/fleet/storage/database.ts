/** PostgreSQL as a server, or embedded as PGlite. Both get the same SQL. */

import { mkdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { isTardigradeError, requestError, TardigradeError } from "../../../protocols/error.ts";
import { systemClock } from "../../io/clock.ts";
import { nodeDisk } from "../../io/disk.ts";
import { ConnectionShare } from "./connection-share.ts";
import { HostPool, type Query, urlsOfHosts } from "./host-pool.ts";

export type { Query };

export interface Connections {
  readonly query: Query;
  /** Resolves when the commit is on disk. */
  transaction<T>(work: (query: Query) => Promise<T>): Promise<T>;
}

/** Its own connections serve the background work. */
export interface Database extends Connections {
  /** Returns connections that no other kind of work can use up. The embedded database has only one. */
  pool(name: keyof typeof POOLS): Connections;
  close(): Promise<void>;
}

export const POOLS = {
  ingest: { size: 5, statementMs: 120_000 },
  chores: { size: 4, statementMs: 120_000 },
  /** Log-ins, the audit log, notifications and /readyz. */
  control: { size: 3, statementMs: 5000 },
  pages: { size: 3, statementMs: 10_000 },
  history: { size: 3, statementMs: 15_000 },
} as const;
export const CONNECTIONS = Object.values(POOLS).reduce((sum, { size }) => sum + size, 0);

/** With synchronous_commit off, a commit returns before it is on disk. Any stricter setting stays. */
const DURABLE =
  "select set_config('synchronous_commit', 'on', true) where current_setting('synchronous_commit') = 'off'";

/** With fewer `connections` than usual, each kind of work gets a smaller share. */
export async function openPostgres(url: string, connections = CONNECTIONS): Promise<Database> {
  const { default: pg } = await import("pg").catch(missing);
  const hosts = new HostPool(pg, urlsOfHosts(url, pg), connections);
  const shares = new Map<string, ConnectionShare>();
  const clock = systemClock();
  const scaled = (size: number): number => Math.max(1, Math.round((size * connections) / CONNECTIONS));
  const besideIngest = new ConnectionShare(Math.max(1, connections - scaled(POOLS.ingest.size)), clock);
  const pool = (name: keyof typeof POOLS): Connections => {
    const { size, statementMs } = POOLS[name];
    const share = shares.get(name) ?? new ConnectionShare(scaled(size), clock);
    shares.set(name, share);
    const use: Connections["transaction"] = (work) => {
      const run = () => hosts.use(work, statementMs);
      return share.use(name === "ingest" ? run : () => besideIngest.use(run));
    };
    // Behind PgBouncer, a setting lasts only for a transaction. Compiling takes longer than our statements,
    // and an instance that has lost power must not keep its locks.
    const begin = `begin; set local jit = off; set local random_page_cost = 1.1; set local statement_timeout = ${statementMs};
      set local idle_in_transaction_session_timeout = ${Math.max(statementMs, 30_000)}; ${DURABLE}`;
    const transaction: Connections["transaction"] = (work) =>
      use(async (query) => {
        await query(begin);
        const result = await work(query);
        await query("commit");
        return result;
      });
    const run = name === "chores" ? use : transaction;
    return { transaction, query: (...statement) => run((query) => query(...statement)) };
  };
  return {
    ...pool("chores"),
    pool,
    close: () => hosts.close(),
  };
}

export async function openEmbedded(folder: string): Promise<Database> {
  const { PGlite } = await import("@electric-sql/pglite").catch(missing);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const lock = await nodeDisk(resolve(folder)).lock("lock");
  const embedded = await PGlite.create(join(resolve(folder), "database"));
  const queryOf =
    (driver: Pick<typeof embedded, "query">): Query =>
    async <Row>(...[sql, values = [], input]: Parameters<Query>) => {
      const text = input ? sql.replace("from stdin", "from '/dev/blob'") : sql;
      const plain = values.map((one) =>
        one instanceof Float64Array || one instanceof BigInt64Array ? [...one] : one,
      );
      return (await driver.query<Row>(text, plain, input && { blob: new Blob([input]) })).rows;
    };
  const only: Connections = {
    query: queryOf(embedded),
    transaction: (work) => embedded.transaction((inside) => work(queryOf(inside))),
  };
  return { ...only, pool: () => only, close: () => embedded.close().finally(() => lock.release()) };
}

/** Returns the same connections, with errors that a user of the API may see. */
export function forRequests({ query, transaction }: Connections): Connections {
  const explain = (error: unknown): never => {
    const code = String(Object(error).code);
    if (isTardigradeError(error) || error instanceof TypeError || code.startsWith("42")) throw error;
    if (isDataError(error))
      throw requestError(
        "The request has a value that the database cannot take, such as the character NUL or a time out of range.",
      );
    throw code === "57014"
      ? new TardigradeError(
          "TIMED_OUT",
          "The query took too long. Ask for a shorter time, or for fewer devices.",
        )
      : new TardigradeError("LINK_DOWN", "The fleet's database is busy or unavailable; try again soon.");
  };
  return {
    query: <Row>(...statement: Parameters<Query>) => query<Row>(...statement).catch(explain),
    transaction: (work) => transaction(work).catch(explain),
  };
}

/** Returns whether the values were at fault: SQLSTATE classes 21, 22, 23 and 54. A retry would fail again. */
export function isDataError(error: unknown): boolean {
  return /^(21|22|23|54)[0-9A-Z]{3}$/.test(String(Object(error).code));
}

/** Returns JSON that jsonb accepts, which has neither NUL nor half of a surrogate pair. */
export function storableJson(value: unknown): string {
  return JSON.stringify(value).replace(/\\(?:\\|u0000|ud[89a-f]..)/g, (found) =>
    found.length === 2 ? found : "\ufffd",
  );
}

/** Runs a statement that takes its rows as JSON, unless there are none. */
export async function writeRows(query: Query, sql: string, rows: readonly object[]) {
  return rows.length === 0 ? [] : query(sql, [storableJson(rows)]);
}

/** Only for numbers and hexadecimal digits, which need no quotes. */
export function arrayOf<T>(items: readonly T[], valueOfItem: (item: T) => string | number): string {
  return `{${items.map(valueOfItem).join()}}`;
}

function missing(cause: unknown): never {
  const message =
    "The fleet server needs the database drivers of the package tardigrade. Install that package.";
  throw new TardigradeError("DEPENDENCY_MISSING", message, { cause });
}
