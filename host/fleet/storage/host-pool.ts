/** A pool of connections to whichever host of a PostgreSQL URL accepts writes. */
import { setTimeout as sleep } from "node:timers/promises";
import type Pg from "pg";
import { TardigradeError } from "../../../protocols/error.ts";
import { isLoopback } from "../../api/access.ts";

/**
 * Runs one statement. The drivers differ on bigint, so cast such a column to float8 or text. `input` is what
 * a `copy … from stdin` reads. A typed array is the fastest way to pass a float8[] or a bigint[].
 */
export type Query = <Row = Readonly<Record<string, unknown>>>(
  sql: string,
  values?: readonly unknown[],
  input?: Buffer<ArrayBuffer>,
) => Promise<Row[]>;

/** It also limits the wait for a free connection. */
export const CONNECT_MS = 10_000;
/** A host that has vanished never reports its statement_timeout. */
const SILENT_HOST_MS = 5000;
const [FLOAT8_OID, INT8_OID] = [701, 20];
const READ_ONLY = "25006";
const TOO_MANY_CONNECTIONS = "53300";
const RETRY_MS = 100;

/** Splits libpq's form postgres://user@one:5432,two/fleet into a URL for each host. Throws CONFIG_INVALID. */
export function urlsOfHosts(url: string, pg: typeof Pg): string[] {
  const [, before = "", hosts = url, after = ""] = /^([a-z]+:\/\/(?:[^/?]*@)?)([^/?]*)(.*)/s.exec(url) ?? [];
  const urls = hosts.split(",").map((host) => before + host + after);
  const clients = urls.map((one) => clientOf(one, pg));
  const isChosen = /[?&]sslmode=/.test(after) || process.env.PGSSLMODE !== undefined;
  // A host that begins with a slash is the folder of a Unix socket.
  const exposed = clients.find(({ host = "/", ssl }) => !ssl && !host.startsWith("/") && !isLoopback(host));
  if (exposed === undefined || isChosen) return urls;
  throw new TardigradeError(
    "CONFIG_INVALID",
    `The database at ${exposed.host} is on another machine, so it needs TLS. Add \`?sslmode=verify-full\` to its ` +
      "URL. To send the password and data unencrypted, add `?sslmode=disable` instead.",
  );
}

/** A client parses the URL when it is made, and does not connect yet. */
function clientOf(connectionString: string, pg: typeof Pg): Pg.Client {
  try {
    return new pg.Client({ connectionString });
  } catch (error) {
    throw new TardigradeError(
      "CONFIG_INVALID",
      error instanceof TypeError || error instanceof URIError
        ? "The database's URL is not valid. In a password, write # as %23, / as %2F, ? as %3F and % as %25."
        : `The database's URL cannot be used: ${Object(error).message}`,
    );
  }
}

export class HostPool {
  readonly #pg: typeof Pg;
  /** The host that last accepted writes comes first. */
  #pools: readonly Pg.Pool[];
  #writable = new WeakSet<Pg.PoolClient>();

  constructor(pg: typeof Pg, urls: readonly string[], size: number) {
    this.#pg = pg;
    this.#pools = urls.map((connectionString) =>
      new pg.Pool({
        connectionString,
        application_name: "tardigrade-fleet",
        max: size,
        connectionTimeoutMillis: CONNECT_MS,
        query_timeout: SILENT_HOST_MS,
      })
        // A broken connection also fails its next statement, which is where it is handled.
        .on("error", () => undefined)
        .on("connect", (client) => client.on("error", () => undefined)),
    );
  }

  async use<T>(work: (query: Query) => Promise<T>, statementMs: number): Promise<T> {
    const limit = { query_timeout: statementMs + SILENT_HOST_MS };
    const client = await this.#connect();
    try {
      const result = await work(async (sql, values = [], input = undefined) =>
        input
          ? this.#copy(client, sql, input, limit)
          : (await client.query({ text: sql, ...limit }, values.map(encoded))).rows,
      );
      client.release();
      return result;
    } catch (error) {
      if (Object(error).code === READ_ONLY) this.#writable = new WeakSet();
      // Closing the connection rolls back, whatever state it is in.
      client.release(true);
      throw error;
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#pools.map((pool) => pool.end()));
  }

  async #connect(): Promise<Pg.PoolClient> {
    const errors: NodeJS.ErrnoException[] = [];
    for (const pool of this.#pools) {
      let client: Pg.PoolClient | undefined;
      try {
        client = await connectWhenAllowed(pool);
        if (this.#pools.length === 1 || this.#writable.has(client)) return client;
        const { rows } = await client.query("show transaction_read_only");
        if (rows[0].transaction_read_only === "on")
          throw new Error(`${client.host}:${client.port} is read-only`);
        this.#writable.add(client);
        this.#pools = [pool, ...this.#pools.filter((other) => other !== pool)];
        return client;
      } catch (error) {
        client?.release(true);
        errors.push(error as Error);
      }
    }
    throw errors.length === 1
      ? errors[0]
      : new Error(errors.map(({ message, code }) => message || code).join("; "));
  }

  #copy(client: Pg.PoolClient, sql: string, input: Buffer, limit: object): Promise<never[]> {
    return new Promise((resolve, reject) => {
      const statement = new this.#pg.Query(sql, (error) => (error ? reject(error) : resolve([])));
      const handleCopyInResponse = (wire: {
        sendCopyFromChunk(bytes: Buffer): void;
        endCopyFrom(): void;
      }): void => {
        wire.sendCopyFromChunk(input);
        wire.endCopyFrom();
      };
      client.query(Object.assign(statement, limit, { handleCopyInResponse }));
    });
  }
}

/**
 * Other instances may hold all connections that the role may have. One of ours or theirs soon becomes free.
 */
async function connectWhenAllowed(pool: Pg.Pool): Promise<Pg.PoolClient> {
  for (let waitedMs = 0; ; waitedMs += RETRY_MS) {
    try {
      return await pool.connect();
    } catch (error) {
      if (Object(error).code !== TOO_MANY_CONNECTIONS || waitedMs >= CONNECT_MS) throw error;
    }
    await sleep(RETRY_MS);
  }
}

/**
 * The driver sends a Buffer as binary. An array has its dimensions, a flag, its type, length and first index.
 */
function encoded(value: unknown): unknown {
  if (!(value instanceof Float64Array || value instanceof BigInt64Array)) return value;
  const view = new DataView(new ArrayBuffer(20 + 12 * value.length));
  const type = value instanceof Float64Array ? FLOAT8_OID : INT8_OID;
  for (const [at, word] of [1, 0, type, value.length, 1].entries()) view.setInt32(4 * at, word);
  for (let at = 0; at < value.length; at += 1) {
    view.setInt32(20 + 12 * at, 8);
    if (value instanceof Float64Array) view.setFloat64(24 + 12 * at, value[at] as number);
    else view.setBigInt64(24 + 12 * at, value[at] as bigint);
  }
  return Buffer.from(view.buffer);
}
