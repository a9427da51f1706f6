/**
 * Says what logical replication needs in order to go on after a migration. A subscriber stops at the first row that has a
 * column or a table that it lacks, and PostgreSQL then keeps its WAL until the disk is full.
 */
import type { Query } from "./database.ts";

interface Published {
  readonly publication: string;
  readonly table: string;
  /** The type of each published column, by its quoted name. */
  readonly columns: Readonly<Record<string, string>>;
  readonly key: string | null;
}

/**
 * Tries a change and rolls it back. Resolves with a sentence for each published table that the change affects.
 */
export async function checkPublications(query: Query, change: () => Promise<void>): Promise<string[]> {
  const before = await query<Published>(PUBLISHED);
  if (before.length === 0) return [];
  await query("savepoint trial");
  await change();
  const after = await query<Published>(PUBLISHED);
  await query("rollback to trial");
  const effects: string[] = [];
  for (const { publication, table, columns, key } of after) {
    const old = before.find((one) => one.publication === publication && one.table === table);
    const added = Object.entries(columns)
      .filter(([name]) => old?.columns[name] === undefined)
      .map((column) => column.join(" "));
    if (added.length === 0) continue;
    const remedy = old
      ? `alter table ${table} ${added.map((column) => `add column if not exists ${column}`).join(", ")};`
      : `create table if not exists ${table} (${added.concat(key ?? []).join(", ")});`;
    effects.push(
      `The publication ${publication} gains ${old ? "columns of" : "the table"} ${table}. Its subscribers stop, and PostgreSQL keeps their WAL, until you run this at each of them: ${remedy}`,
    );
  }
  return effects;
}

/** Only PostgreSQL 15 and later have attnames. A partition counts as its whole table. */
const PUBLISHED = `select distinct on (1, 2) quote_ident(t.pubname) as publication, format('fleet.%I', c.relname) as table,
    (select json_object_agg(quote_ident(attname), format_type(atttypid, atttypmod) order by attnum) from pg_attribute
      where attrelid = c.oid and attnum > 0 and not attisdropped and coalesce(to_jsonb(t)->'attnames' ? attname::text, true)) as columns,
    (select pg_get_constraintdef(oid) from pg_constraint where conrelid = c.oid and contype = 'p') as key
  from pg_publication_tables t
  join pg_class own on own.relname = tablename and own.relnamespace = 'fleet'::regnamespace
  join pg_class c on c.oid = coalesce(pg_partition_root(own.oid), own.oid)
  where schemaname = 'fleet' order by 1, 2`;
