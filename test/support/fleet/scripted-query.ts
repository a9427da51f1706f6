/** A database for the fleet's code around its statements. It runs no SQL, and the test gives the rows. */
import type { Database, Query } from "../../../host/fleet/storage/database.ts";

type Rows = readonly object[];

/** A statement gets the rows of the first key that its text contains, and otherwise none. */
export function scriptedDatabase(script: Record<string, Rows | ((values: readonly unknown[]) => Rows)> = {}) {
  const statements: { readonly sql: string; readonly values: readonly unknown[] }[] = [];
  const query: Query = async <Row>(sql: string, values: readonly unknown[] = []) => {
    statements.push({ sql, values });
    const rows = Object.entries(script).find(([part]) => sql.includes(part))?.[1] ?? [];
    return (typeof rows === "function" ? rows(values) : rows) as Row[];
  };
  const database: Database = {
    query,
    transaction: (work) => work(query),
    pool: () => database,
    close: async () => undefined,
  };
  const having = (part: string) => statements.filter(({ sql }) => sql.includes(part));
  return { database, query, having, valuesOf: (part: string) => having(part).map(({ values }) => values) };
}
