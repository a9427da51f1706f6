/** Keeps the chained lines of a gateway's audit log in fleet.audit, so that all instances share one log. */
import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import { chained, digestOf, START } from "../../io/audit/chain.ts";
import type { AuditArchive, AuditEntry, AuditQuery } from "../../io/audit/entry.ts";
import { entryOf, matcher } from "../../io/audit/search.ts";
import type { Logger } from "../../io/seams.ts";
import { type Connections, type Database, forRequests, type Query, writeRows } from "./database.ts";
import { SCHEMA_LOCK } from "./migrations.ts";

/** Entries that wait for the database. Further ones are only counted there, and are in the process's log. */
export const AUDIT_WAITING_MAX = 10_000;
const PAGE = 2000;

export class AuditTable implements AuditArchive {
  readonly #writing: Connections;
  readonly #read: Query;
  readonly #logger: Logger;
  readonly #waiting: AuditEntry[] = [];
  #saving: Promise<void> | undefined;

  constructor(database: Database, logger: Logger) {
    this.#writing = database.pool("control");
    this.#read = forRequests(database.pool("history")).query;
    this.#logger = logger;
  }

  write(entry: AuditEntry): void {
    this.#logger.info("an action was audited", { ...entry });
    if (this.#waiting.length < AUDIT_WAITING_MAX) this.#waiting.push(entry);
    else {
      const more = (this.#waiting[AUDIT_WAITING_MAX]?.more ?? 0) + 1;
      const gap = {
        who: "others",
        via: "http",
        action: "not written down",
        target: "",
        outcome: "LINK_DOWN",
      } as const;
      this.#waiting[AUDIT_WAITING_MAX] = { ...gap, timeMs: entry.timeMs, more };
    }
    void this.save();
  }

  /** Never rejects. What the database has not taken waits for the next call. */
  save(): Promise<void> {
    const drain = async (): Promise<void> => {
      while (this.#waiting.length > 0) {
        const entries = this.#waiting.slice(0, PAGE);
        await this.#writing.transaction((query) => appendAudit(query, entries));
        this.#waiting.splice(0, entries.length);
      }
    };
    this.#saving ??= drain()
      .catch(ignoring(OUTAGES))
      .finally(() => {
        this.#saving = undefined;
      });
    return this.#saving;
  }

  async find({ limit = PAGE, ...search }: AuditQuery): Promise<readonly AuditEntry[]> {
    const found: AuditEntry[] = [];
    for await (const page of this.export(search)) if (found.push(...page) >= limit) break;
    return found.slice(0, limit);
  }

  async *export(search: AuditQuery): AsyncIterable<readonly AuditEntry[]> {
    await this.save();
    for (let before: number | undefined = Number.MAX_SAFE_INTEGER; before !== undefined;) {
      const rows: { n: number; line: string }[] = await this.#read(
        `select number::float8 as n, line from fleet.audit where number < $1 and time >= to_timestamp($2)
         order by number desc limit ${PAGE}`,
        [before, (search.fromMs ?? 0) / 1000 - 1],
      );
      yield rows.flatMap(({ line }) => entryOf(line) ?? []).filter(matcher(search));
      before = rows[PAGE - 1]?.n;
    }
  }

  /** Finds the entries that do not follow the one before. A digest that is noted elsewhere guards the end. */
  async check(): Promise<object | undefined> {
    const [result] = await this.#read(
      `with lines as (select *, translate(encode(sha256(convert_to(line, 'UTF8')), 'base64'), '+/=', '-_') as digest from fleet.audit),
         links as (select number, right(line, 45) <> lag(digest) over (order by number) || '"}' as is_broken from lines)
       select count(*)::float8 as entries, (select digest from lines order by number desc limit 1),
         array(select number::float8 from links where is_broken limit 50) as "brokenBefore" from lines`,
    );
    return result;
  }
}

/** Call it within a transaction. */
export async function appendAudit(query: Query, entries: readonly AuditEntry[]): Promise<void> {
  await query(`select pg_advisory_xact_lock(${SCHEMA_LOCK + 2})`);
  const [last] = await query<{ n: number; line: string }>(
    "select number::float8 as n, line from fleet.audit order by number desc limit 1",
  );
  let head = last === undefined ? START : { ...START, n: last.n, digest: digestOf(last.line) };
  const rows = entries.map((entry) => {
    const next = chained(entry, "gateway", head);
    head = next.head;
    return { n: head.n, ms: entry.timeMs, line: next.line };
  });
  // The times never go back, so that retention takes entries only from the beginning.
  await writeRows(
    query,
    `insert into fleet.audit
     select n, greatest(to_timestamp(max(ms) over (order by n) / 1000), (select max(time) from fleet.audit)), line
     from json_to_recordset($1::text::json) as r(n bigint, ms float8, line text)`,
    rows,
  );
}
