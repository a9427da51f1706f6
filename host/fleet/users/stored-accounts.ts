/**
 * Keeps the users and tokens in one row of fleet.records.
 *
 * A backup can bring back somebody who was revoked since, so restored log-ins are suspended until an admin
 * resumes them. The row names the table that it was written to, and a restored dump has a new table. It also names
 * PostgreSQL's timeline, which a point-in-time recovery changes. A failover changes that too, so a running instance
 * accepts a new timeline if the revision has not gone back. Only the revision shows a plain copy of the files.
 */
import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import { isTardigradeError, requestError, TardigradeError } from "../../../protocols/error.ts";
import { type AccessFile, EMPTY_ACCESS } from "../../access/access-file.ts";
import type { AccountStore } from "../../access/accounts.ts";
import { findSites } from "../identity/names.ts";
import type { Connections, Query } from "../storage/database.ts";

const ROW = "kind = 'accounts' and key = ''";
/** A new server may give a table the same number as the old one did, but hardly the same transaction too. */
const HOME = `(select format('%s %s', oid, xmin) from pg_type where oid = 'fleet.records'::text::regtype)`;
/** The first checkpoint on a new timeline can take minutes. */
const TIMELINE = `(select greatest(timeline_id, min_recovery_end_timeline)
  from pg_control_checkpoint(), pg_control_recovery())`;
const IS_MOVED = `value->>'home' is distinct from ${HOME}`;
const IS_SUSPENDED = `(${IS_MOVED} or (value->>'timeline')::int <> ${TIMELINE})`;
export const ARE_LOGINS_SUSPENDED = `exists (select from fleet.records where ${ROW} and ${IS_SUSPENDED})`;
/** With the time in it, a change after a restore has a higher revision than those that were lost. */
const NEXT_REVISION =
  "greatest((value->>'revision')::bigint + 1, (extract(epoch from now()) * 1000)::bigint)";
const merge = (fields: string): string =>
  `update fleet.records set value = (value::jsonb || jsonb_build_object(${fields}))::json where ${ROW}`;

export const SUSPENDED = {
  summary: "The log-ins in the database are suspended, because a restore may have brought revoked ones back",
  advice:
    "Check `tardi fleet user list` and `tardi fleet token list`, repeat the changes since the backup, and run `tardi fleet user resume`.",
} as const;

interface Stored {
  readonly access: AccessFile;
  /** It is 0 if the database has never had a log-in. */
  readonly revision: number;
  readonly isSuspended: boolean;
}
const NOTHING: Stored = { access: EMPTY_ACCESS, revision: 0, isSuspended: false };

export interface StoredAccounts extends AccountStore {
  /** Returns what was read last. */
  state(): Stored;
  refresh(): Promise<void>;
  resume(): Promise<void>;
}

/** `audit` runs in the transaction of each change. */
export async function openStoredAccounts(
  database: Connections,
  audit?: (query: Query, action: string, target: string) => Promise<void>,
): Promise<StoredAccounts> {
  let known = NOTHING;
  // Reads take turns, because one that was overtaken would look like a restore.
  let reading = Promise.resolve();
  const read = async (): Promise<void> => {
    known = await readAfter(database.query, known);
  };
  const refresh = (): Promise<void> => {
    reading = reading.then(read, read);
    return reading;
  };
  const write = async (
    action: string,
    target: string,
    work: (query: Query) => Promise<unknown>,
  ): Promise<void> => {
    await refresh();
    await database.transaction((query) => work(query).then(() => audit?.(query, action, target)));
    // The change counts even if this fails, and its secret must be shown.
    await refresh().catch(ignoring(OUTAGES));
  };
  await refresh();
  return {
    refresh,
    state: () => known,
    read: () => known.access,
    findSites: (names) => findSites(database.query, names),
    change: (action, target, edit) => write(action, target, (query) => applyEdit(query, edit)),
    resume: () =>
      write("user resume", "", (query) =>
        query(merge(`'home', ${HOME}, 'timeline', ${TIMELINE}, 'revision', ${NEXT_REVISION}`)),
      ),
  };
}

interface Row {
  readonly revision: number;
  readonly isMoved: boolean;
  /** It is null until the row has a timeline. */
  readonly isRecovered: boolean | null;
  readonly access: AccessFile | null;
}

async function readAfter(query: Query, known: Stored): Promise<Stored> {
  const [row] = await query<Row>(
    `select value->'revision' as revision, ${IS_MOVED} as "isMoved",
       (value->>'timeline')::int <> ${TIMELINE} as "isRecovered",
       case when (value->>'revision')::bigint <> $1 then value->'access' end as access from fleet.records where ${ROW}`,
    [known.access === EMPTY_ACCESS ? 0 : known.revision],
  );
  if (row === undefined) return { ...NOTHING, revision: known.revision };
  const { revision, isMoved, isRecovered } = row;
  const note = (fields: string): Promise<unknown> =>
    query(`${merge(fields)} and (value->>'revision')::bigint = $1`, [revision]);
  const hasGoneBack = revision < known.revision;
  const hasWatched = known.revision > 0 && !known.isSuspended;
  const isSuspended = isMoved || hasGoneBack || (isRecovered === true && !hasWatched);
  if (hasGoneBack) await note("'home', null");
  else if (!isSuspended && isRecovered !== false) await note(`'timeline', ${TIMELINE}`);
  return { revision, access: row.access ?? known.access, isSuspended };
}

async function applyEdit(query: Query, edit: (access: AccessFile) => AccessFile): Promise<void> {
  const [locked] = await query<{ access: AccessFile | null }>(
    `insert into fleet.records values ('accounts', '', json_build_object('home', ${HOME}))
     on conflict (kind, key) do update set key = '' returning value->'access' as access`,
  );
  let access: AccessFile;
  try {
    access = edit(locked?.access ?? EMPTY_ACCESS);
  } catch (error) {
    if (!isTardigradeError(error)) throw error;
    throw new TardigradeError(error.code, error.message.replace("`tardi ", "`tardi fleet "));
  }
  if ([...access.users, ...access.tokens].some(({ role, sites }) => role === "admin" && sites))
    throw requestError("An admin always has all sites. Choose another role, or give * as the sites.");
  await query(merge(`'access', $1::text::jsonb, 'revision', ${NEXT_REVISION}`), [JSON.stringify(access)]);
}
