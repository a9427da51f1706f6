/**
 * Remembers which messages the database has.
 *
 * A device numbers the messages of each boot, so one row of fleet.message_ranges stands for 64 numbers in a
 * row. It has a *mark* of four bytes for each message: its place in the range, and 26 bits of its checksum.
 * The checksum keeps messages apart if a board was erased unnoticed, and so uses its numbers again. Any other
 * id takes a row of fleet.message_ids, as all did in version 0.3.0.
 */
import { hash } from "node:crypto";
import { arrayOf, type Query } from "./database.ts";

const RANGE = 64;
/** The form is device/boot/number/checksum.life (gateway/services/forwarding/forwarder-message.ts). */
const NUMBERED = /^([a-z0-9-]+\/\d+)\/(0|[1-9]\d{0,14})\/([0-9a-z]{1,7})(\.[0-9a-z]+)?$/;

export interface MessageId {
  readonly site: string;
  readonly id: string;
}

interface Marked<T> {
  readonly message: T;
  readonly mark: number;
}

/** Stores the ids, and returns the first message with each new one. The caller holds the sites' locks. */
export async function addIds<T extends MessageId>(query: Query, messages: readonly T[]): Promise<Set<T>> {
  if (messages.length === 0) return new Set();
  const hasOldIds = (await query("select from fleet.chores where name = 'single ids'")).length > 0;
  const old = new Set(hasOldIds ? await knownSingles(query, messages) : []);
  const { ranges, singles } = byRange(messages.filter((one) => !old.has(one)));
  const added = await uuidsFrom(query, ADD_SINGLES, singles.map(uuidOf));
  const fresh = new Set(singles.filter((one) => added.delete(uuidOf(one))));
  // The first attempt takes every range that has no repetition.
  for (
    let known = new Map<string, number[]>();
    ranges.size > 0;
    known = await marksOf(query, [...ranges.keys()])
  ) {
    for (const [range, given] of ranges) {
      const marks = known.get(range) ?? [];
      const unknown = given.filter(({ mark }) => !marks.includes(mark) && marks.push(mark));
      if (unknown.length > 0) ranges.set(range, unknown);
      else ranges.delete(range);
    }
    const lists = arrayOf([...ranges.values()], (given) => `"${arrayOf(given, ({ mark }) => mark)}"`);
    for (const range of await uuidsFrom(query, ADD_MARKS, [...ranges.keys()], lists)) {
      for (const { message } of ranges.get(range) ?? []) fresh.add(message);
      ranges.delete(range);
    }
  }
  return fresh;
}

/** Returns those of the ids that are stored. */
export async function knownIds(query: Query, ids: readonly MessageId[]): Promise<MessageId[]> {
  const { ranges } = byRange(ids);
  const known = await marksOf(query, [...ranges.keys()]);
  const marked = [...ranges].flatMap(([range, given]) =>
    given.filter(({ mark }) => known.get(range)?.includes(mark)),
  );
  return [...marked.map(({ message }) => message), ...(await knownSingles(query, ids))];
}

export function uuidOf({ site, id }: MessageId): string {
  return hash("sha256", `${site}/${id}`).slice(0, 32);
}

function byRange<T extends MessageId>(
  messages: readonly T[],
): { readonly ranges: Map<string, Marked<T>[]>; readonly singles: T[] } {
  const [ranges, singles] = [new Map<string, Marked<T>[]>(), [] as T[]];
  for (const message of messages) {
    const [, boot, number, checksum = "", life = ""] = NUMBERED.exec(message.id) ?? [];
    if (boot === undefined) {
      singles.push(message);
      continue;
    }
    const range = uuidOf({ site: message.site, id: `${boot}${life}/${Math.floor(Number(number) / RANGE)}` });
    const marked = { message, mark: (Number.parseInt(checksum, 36) * RANGE + (Number(number) % RANGE)) | 0 };
    if (!ranges.get(range)?.push(marked)) ranges.set(range, [marked]);
  }
  return { ranges, singles };
}

async function knownSingles<T extends MessageId>(query: Query, messages: readonly T[]): Promise<T[]> {
  const known = await uuidsFrom(
    query,
    "select id from fleet.message_ids where id = any($1::text::uuid[])",
    messages.map(uuidOf),
  );
  return messages.filter((one) => known.has(uuidOf(one)));
}

async function marksOf(query: Query, ranges: readonly string[]): Promise<Map<string, number[]>> {
  if (ranges.length === 0) return new Map();
  const rows = await query<{ range: string; marks: number[] }>(
    "select range, marks from fleet.message_ranges where range = any($1::text::uuid[])",
    [arrayOf(ranges, String)],
  );
  return new Map(rows.map(({ range, marks }) => [range.replaceAll("-", ""), marks]));
}

async function uuidsFrom(
  query: Query,
  sql: string,
  uuids: readonly string[],
  ...more: string[]
): Promise<Set<string>> {
  if (uuids.length === 0) return new Set();
  const [row] = await query<{ ids: string | null }>(
    `with found as (${sql}) select string_agg(encode(uuid_send(id), 'hex'), ',') as ids from found`,
    [arrayOf(uuids, String), ...more],
  );
  return new Set(row?.ids?.split(","));
}

const ADD_SINGLES =
  "insert into fleet.message_ids (id) select unnest($1::text::uuid[]) on conflict do nothing returning id";
const ADD_MARKS = `insert into fleet.message_ranges as r (range, marks)
  select unnest($1::text::uuid[]), unnest($2::text::text[])::int[]
  on conflict (range) do update set marks = r.marks || excluded.marks, received = now() where not r.marks && excluded.marks
  returning range as id`;
