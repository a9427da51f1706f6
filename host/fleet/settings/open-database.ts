/** Opens the configured database, names what it lacks, and migrates it. */
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import type { Logger } from "../../io/seams.ts";
import { CONNECTIONS, type Database, openEmbedded, openPostgres, type Query } from "../storage/database.ts";
import { type MigrationOptions, migrate } from "../storage/migrations.ts";
import { DEFAULTS, type FleetConfig } from "./config.ts";

const ALLOWED_CONNECTIONS = `select least(nullif(rolconnlimit, -1), nullif(datconnlimit, -1)) as allowed
  from pg_roles, pg_database where rolname = session_user and datname = current_database() and not rolsuper`;
const SCHEMA = "(select oid from pg_namespace where nspname = 'fleet')";

/** Each has a condition in SQL, and a text in which %1$I is the user and %2$I the database. */
type Checks = readonly (readonly [isWrong: string, text: string])[];
const NEEDS: Checks = [
  ["current_setting('server_version_num')::int < 130000", "It is older than PostgreSQL 13; upgrade it."],
  [
    "current_setting('transaction_read_only') = 'on'",
    "It is read-only. Name the primary in the URL, or all hosts with commas between them.",
  ],
  [
    `${SCHEMA} is null and not has_database_privilege(current_database(), 'create')`,
    "The user may not create the schema fleet. As an administrator of %2$I, run: create schema fleet authorization %1$I;",
  ],
  [
    `not (has_schema_privilege(${SCHEMA}, 'create') and has_schema_privilege(${SCHEMA}, 'usage'))`,
    "The user may not create tables, which each day's partition needs. Run: grant usage, create on schema fleet to %1$I;",
  ],
  [
    "not has_language_privilege('plpgsql', 'usage')",
    "The user may not use PL/pgSQL. Run: grant usage on language plpgsql to %1$I;",
  ],
  [
    `exists (select from pg_class where relnamespace = ${SCHEMA} and relname = 'readings' and not pg_has_role(relowner, 'usage'))`,
    "The tables of the schema fleet belong to another role. Grant that role to %1$I.",
  ],
  [
    `getdatabaseencoding() <> 'UTF8' and not exists (select from pg_class where relnamespace = ${SCHEMA})`,
    "Its encoding is not UTF8. Create it with: create database %2$I encoding 'UTF8' template template0;",
  ],
];
const WISHES: Checks = [
  [
    "current_setting('fsync') = 'off'",
    "PostgreSQL runs with fsync off, so a power cut can destroy the database; turn it on",
  ],
  [
    "getdatabaseencoding() <> 'UTF8'",
    "the database's encoding is not UTF8, so searches fail; restore it into one that has UTF8",
  ],
];

/** Rejects with LINK_DOWN, CONFIG_INVALID or FORMAT_VERSION. */
export async function openDatabase(
  config: FleetConfig,
  logger: Pick<Logger, "warn">,
  options: Pick<MigrationOptions, "isDryRun" | "onEffect"> = {},
): Promise<Database> {
  const { database: url, data = DEFAULTS.data, hourly } = config;
  let database = await (url === undefined ? openEmbedded(data) : openPostgres(url));
  try {
    const lacks = await failed(database.query, NEEDS);
    if (lacks.length > 0)
      throw new TardigradeError("CONFIG_INVALID", ["The database cannot be used.", ...lacks].join("\n"));
    if (url !== undefined) for (const wish of await failed(database.query, WISHES)) logger.warn(wish);
    await migrate(database, { hourly, onEffect: (effect) => logger.warn(effect), ...options });
    const allowed = (await database.query<{ allowed: number | null }>(ALLOWED_CONNECTIONS))[0]?.allowed;
    if (url !== undefined && allowed && allowed < CONNECTIONS) {
      await database.close();
      database = await openPostgres(url, allowed);
    }
    return database;
  } catch (cause) {
    await database.close();
    if (isTardigradeError(cause)) throw cause;
    const { message, code } = cause as NodeJS.ErrnoException;
    const advice = /certificate/.test(message)
      ? "Every sslmode verifies the server's certificate, so name its authority with sslrootcert=FILE in the URL."
      : "Check the key database.";
    throw new TardigradeError("LINK_DOWN", `The database cannot be used: ${message || code}. ${advice}`, {
      cause,
    });
  }
}

/** The statement changes nothing, but a read-only database refuses it. */
export function isWritable(query: Query): Promise<boolean> {
  return query("delete from fleet.chores where false").then(
    () => true,
    () => false,
  );
}

async function failed(query: Query, checks: Checks): Promise<string[]> {
  const rows = await query<{ text: string }>(
    `select format(text, current_user, current_database()) as text
     from unnest(array[${checks.map(([isWrong]) => isWrong)}], $1::text[]) as checks(is_wrong, text) where is_wrong`,
    [checks.map(([, text]) => text)],
  );
  return rows.map(({ text }) => text);
}
