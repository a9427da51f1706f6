/**
 * No leader (DeCandia and others, "Dynamo", 2007, 4.3 to 4.7). A key has `n` homes, the first of its
 * preference list. A read waits for `r` of them, a write for `w`; in a sloppy quorum the next of the list
 * stand in for those that are silent, and hand over what they took when the homes are back.
 *
 * A strict quorum with r + w > n is linearizable, as in Attiya, Bar-Noy and Dolev's register (1995): a write
 * reads first, and a read has its answer on `w` disks before it gives it.
 */
import { BATCH_CHARS_MAX, ROWS_AT_ONCE } from "./anti-entropy.ts";
import { gather, type Verb } from "./calls.ts";
import { hashOf } from "./merkle-tree.ts";
import type { Parts } from "./replicated.ts";
import {
  type MergeOptions,
  openCopy,
  STORE,
  type VersionedCopy,
  type WithSiblings,
  withSiblings,
} from "./versioned-copy.ts";
import { countOf, joined, NO_VERSIONS, type Versions } from "./versions.ts";

const READ: Verb<string, Versions> = { kind: "read" };
/** Stand-ins are asked after this share of the time-out. */
const PATIENCE = 1 / 8;

export interface Quorums {
  /** The number of members that store each key. The default is 3, or all members if there are fewer. */
  readonly n: number;
  /** The number of members that must respond to a read. The default is a majority of n. */
  readonly r: number;
  /** The number of members that must store a write. The default is a majority of n. */
  readonly w: number;
  /**
   * Whether other members may stand in for a key's unreachable members. Reads may then be stale. The default
   * is false.
   */
  readonly sloppy: boolean;
}

/** All members, in the order in which they are responsible for the key: rendezvous hashing. */
export function preferenceList(members: readonly number[], key: string): number[] {
  return members
    .map((member) => ({ member, weight: hashOf(`${member} ${key}`) }))
    .sort((a, b) => b.weight - a.weight || a.member - b.member)
    .map(({ member }) => member);
}

export async function leaderless<Value>(
  parts: Parts,
  { n, r, w, sloppy, merge }: Quorums & MergeOptions<Value>,
): Promise<WithSiblings<Value>> {
  const homesOf = (key: string): number[] => preferenceList(parts.members, key).slice(0, n);
  const isStrict = !sloppy && r + w > n;
  const copy = await openCopy(parts, { isStrict, homesOf });
  const { calls, rows, catchUp } = copy;
  calls.serve(READ, async (key) => {
    await catchUp.wait();
    return rows.get(key) ?? NO_VERSIONS;
  });
  handOff(parts, copy, homesOf);

  const quorum = async <Answer>(
    key: string,
    needed: number,
    ask: (member: number) => Promise<Answer | undefined>,
  ) => {
    const list = preferenceList(parts.members, key);
    let [isOver, answers] = [false, 0];
    const counted = async (member: number): Promise<Answer | undefined> => {
      const answer = await ask(member);
      if (answer !== undefined) answers += 1;
      return answer;
    };
    // The first stand-in is asked at once where a home is known to be down, and so on; the others after a
    // wait.
    const down = list.slice(0, n).filter((home) => home !== parts.id && !parts.transport.isUp(home)).length;
    const ends: (() => void)[] = [];
    const standIn = async (member: number, rank: number): Promise<Answer | undefined> => {
      for (const wave of rank < down ? [] : [1, 2]) {
        await new Promise<void>((wake) => ends.push(parts.clock.alarm(PATIENCE * parts.timeoutMs, wake)));
        if (isOver || (wave === 1 && rank < n - answers)) break;
      }
      return isOver ? undefined : counted(member);
    };
    const asked = [...list.slice(0, n).map(counted), ...(sloppy ? list.slice(n).map(standIn) : [])];
    try {
      const lacking = (got: number) =>
        `Only ${got} of the ${needed} members that "${key}" needs have answered.`;
      return { first: await gather(asked, needed, lacking), homes: asked.slice(0, n) };
    } finally {
      isOver = true;
      for (const end of ends) end();
    }
  };
  const collect = (key: string) =>
    quorum(key, r, async (member) => {
      const versions = await calls.ask(member, READ, key);
      return versions && { member, versions };
    });
  const newestOf = (answers: readonly { readonly versions: Versions }[]): Versions =>
    answers.reduce((all, { versions }) => joined(all, versions), NO_VERSIONS);
  const spread = (key: string, versions: Versions) =>
    quorum(key, w, (member) => calls.ask(member, STORE, [[key, versions]]));

  const read = async (key: string): Promise<Versions> => {
    const { first, homes } = await collect(key);
    const newest = newestOf(first);
    const holders = first.filter(({ versions }) => isSame(versions, newest)).length;
    if (isStrict && holders < w && newest.seen.length > 0) await spread(key, newest);
    // Read repair, also of homes that answer late.
    for (const home of homes)
      calls.background(
        home.then((answer) =>
          answer === undefined || isSame(joined(answer.versions, newest), answer.versions)
            ? undefined
            : calls.ask(answer.member, STORE, [[key, newest]]),
        ),
      );
    return newest;
  };
  const context = async (key: string): Promise<Versions> => newestOf((await collect(key)).first);
  return withSiblings(parts, copy, { merge, read, context, spread });
}

function isSame(one: Versions, other: Versions): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

/**
 * Hinted handoff. A row of a key whose home this member is not is the hint: it is owed to each home, and
 * dropped when all have it. A row that this member wrote stays, because its count goes on from there.
 */
function handOff(
  { id, members }: Parts,
  { calls, rows, writer }: VersionedCopy,
  homesOf: (key: string) => readonly number[],
): void {
  const owed = new Map(members.map((member) => [member, new Set<string>()]));
  rows.follow((key, text) => {
    const homes = homesOf(key);
    if (text !== undefined && !homes.includes(id)) for (const home of homes) owed.get(home)?.add(key);
  });
  const drop = (key: string) =>
    rows.change(key, (row) => {
      const isOwed = homesOf(key).some((home) => owed.get(home)?.has(key));
      return row !== undefined && (isOwed || countOf(row, writer) > 0) ? row : undefined;
    });
  const handTo = async (home: number, keys: Set<string>): Promise<void> => {
    while (keys.size > 0) {
      const batch = new Map<string, string>();
      let chars = 0;
      for (const key of keys) {
        if (batch.size === ROWS_AT_ONCE || chars > BATCH_CHARS_MAX) break;
        batch.set(key, rows.text(key) as string);
        chars += (batch.get(key) as string).length;
      }
      const sent = [...batch].map(([key, text]) => [key, JSON.parse(text) as Versions] as const);
      if ((await calls.ask(home, STORE, sent)) === undefined) return;
      for (const [key, text] of batch) if (rows.text(key) === text) keys.delete(key);
      await Promise.all([...batch.keys()].map(drop));
    }
  };
  for (const [home, keys] of owed) if (home !== id) calls.repeat(() => handTo(home, keys));
}
