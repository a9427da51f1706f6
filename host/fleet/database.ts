/** PostgreSQL as a server, or embedded as PGlite. Both get the same SQL. */
import { mkdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { TardigradeError } from "../../protocols/error.ts";
import { nodeDisk } from "../io/disk.ts";

const TIMEOUT_MS = 120_000;
/** With synchronous_commit off, a commit returns before it is on disk. Any stricter setting stays. */
const BEGIN =
  "begin; select set_config('synchronous_commit', 'on', true) where current_setting('synchronous_commit') = 'off'";

/** Runs one statement. The drivers differ on bigint, so cast such a column to float8 or text. */
export type Query = <Row = Readonly<Record<string, unknown>>>(
  sql: string,
  values?: readonly unknown[],
) => Promise<Row[]>;

export interface Database {
  readonly query: Query;
  /** Resolves when the commit is on disk. */
  transaction<T>(work: (query: Query) => Promise<T>): Promise<T>;
  close(): Promise<void>;
}

interface Driver {
  query(sql: string, values: unknown[]): Promise<{ readonly rows: unknown[] }>;
}

export async function openPostgres(connectionString: string): Promise<Database> {
  const { default: pg } = await import("pg").catch(missing);
  try {
    // A client parses the URL when it is made, and does not connect yet.
    new pg.Client({ connectionString });
  } catch (error) {
    if (!(error instanceof TypeError || error instanceof URIError)) throw error;
    throw new TardigradeError(
      "CONFIG_INVALID",
      "The database's URL is not valid. In a password, write # as %23, / as %2F, ? as %3F and % as %25.",
    );
  }
  const pool = new pg.Pool({
    connectionString,
    application_name: "tardigrade-fleet",
    connectionTimeoutMillis: 10_000,
    query_timeout: TIMEOUT_MS,
    // An instance that has lost power must not keep its locks.
    idle_in_transaction_session_timeout: TIMEOUT_MS,
    // Compiling takes longer than any of these statements.
    options: "-c jit=off",
  });
  // A broken connection also fails its next statement, which is where it is handled.
  pool.on("error", () => undefined).on("connect", (client) => client.on("error", () => undefined));
  return {
    query: queryOf(pool),
    transaction: async (work) => {
      const client = await pool.connect();
      let hasFailed = true;
      try {
        await client.query(BEGIN);
        const result = await work(queryOf(client));
        await client.query("commit");
        hasFailed = false;
        return result;
      } finally {
        // Closing the connection rolls back, whatever state it is in.
        client.release(hasFailed);
      }
    },
    close: () => pool.end(),
  };
}

export async function openEmbedded(folder: string): Promise<Database> {
  const { PGlite } = await import("@electric-sql/pglite").catch(missing);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const lock = await nodeDisk(resolve(folder)).lock("lock");
  const embedded = await PGlite.create(join(resolve(folder), "database"));
  return {
    query: queryOf(embedded),
    transaction: (work) => embedded.transaction((inside) => work(queryOf(inside))),
    close: () => embedded.close().finally(() => lock.release()),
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

function queryOf(driver: Driver): Query {
  return async <Row>(sql: string, values: readonly unknown[] = []) =>
    (await driver.query(sql, [...values])).rows as Row[];
}

function missing(cause: unknown): never {
  const message =
    "The fleet server needs the database drivers of the package tardigrade. Install that package.";
  throw new TardigradeError("DEPENDENCY_MISSING", message, { cause });
}
