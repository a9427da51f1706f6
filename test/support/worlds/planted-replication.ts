/**
 * Bugs that the worlds of replication must find. A number names the issue in which another project had the
 * same.
 */
import { loaderWith, type PlantedBug, planted } from "../../host/simulation/workloads/planted-hunt.ts";

const inFile =
  (file: string) =>
  (name: string, from: string, to = ""): PlantedBug => ({
    name,
    edits: [{ file: `host/library/replication/${file}.ts`, from, to }],
  });
const [leader, leaderless, versions] = [inFile("leader-followers"), inFile("leaderless"), inFile("versions")];
const [copy, rows, tree] = [inFile("versioned-copy"), inFile("rows"), inFile("merkle-tree")];

export const PLANTED_REPLICATION: readonly PlantedBug[] = [
  leaderless("CASSANDRA-2494: a quorum read answers before its repair", "holders < w", "false"),
  versions(
    "Riak kv679: a member that lost its disk counts anew under its old name",
    "random.u32().toString(36)",
    "0",
  ),
  versions(
    "Riak's sibling explosion: a row that is not newer as a whole keeps all siblings",
    "has(other, sibling) || isNewTo(other, sibling)",
    "other.seen.length >= 0",
  ),
  versions(
    "siblings are in the order of their coming",
    "b.stampMs - a.stampMs || (a.writer < b.writer ? 1 : -1)",
    "0",
  ),
  versions(
    "a concurrent write is dropped",
    "[...one.seen, ...other.seen]), siblings }",
    "[...one.seen, ...other.seen]), siblings: siblings.slice(0, 1) }",
  ),
  copy("a write does not read first", "joined(own, theirs)", "joined(own, undefined)"),
  copy(
    "a copy is acknowledged before it is on the disk",
    "await Promise.all(batch.map(([key, versions]) => take(key, versions)));",
    "for (const [key, versions] of batch) calls.background(take(key, versions));",
  ),
  copy("a copy replaces what is there", "(own) => joined(own, versions)", "() => versions"),
  leaderless("a write waits for one disk too few", "quorum(key, w,", "quorum(key, w - 1,"),
  leaderless("a strict quorum takes stand-ins", "(sloppy ? list", "(true ? list"),
  leaderless("hints are never handed over", "handOff(parts, copy, homesOf);"),
  leaderless("a member drops a row that it wrote, and gives its dot again", " || countOf(row, writer) > 0"),
  rows(
    "a write does not wait for the disk",
    "await this.#store.swap(this.#prefix + key, before, text)",
    "this.#store.swap(this.#prefix + key, before, text).catch(() => 0)",
  ),
  tree("the tree's root misses changes", "node >= 0;", "node > 0;"),
  leader("semi-sync waits for nobody", '"semi-sync": 1', '"semi-sync": 0'),
  leader(
    "a deposed leader answers reads",
    "copies,\n      this.#needed,",
    "copies, json === undefined ? 0 : this.#needed,",
  ),
  leader(
    "followers acknowledge a lower epoch",
    "finds it.\n      return this.#learn(epoch);",
    "\nreturn epoch;",
  ),
  leader("a promoted member fetches nothing", "this.#repair.pull(other).then", "Promise.resolve().then"),
  leader("a promotion fences too few", "this.#others.length - this.#needed;", "0;"),
  leader("a leader serves before its promotion has ended", "if (!isReady)", "if (false)"),
  leader("a forwarded write is done twice", "this.#tickets.get(ticket) ?? lead()", "lead()"),
  leader("rows are ordered without their epoch", "compare(row.epoch, own.epoch) || row.count", "row.count"),
];

/** Worlds of other modes do not run the file. */
const MODES_OF: Readonly<Record<string, readonly string[]>> = {
  "host/library/replication/leader-followers.ts": ["async", "semi-sync", "sync"],
  "host/library/replication/leaderless.ts": ["quorum", "sloppy"],
};

/** The first seed that shows it, and how. */
export async function huntInReplication(bug: PlantedBug, seedsMax: number): Promise<string | undefined> {
  using loader = loaderWith(planted(bug), /\/(replication|worlds)\//);
  const { run, modeOf } = (await loader.load(
    "test/support/worlds/replication.ts",
  )) as typeof import("./replication.ts");
  const modes = MODES_OF[bug.edits[0]?.file ?? ""];
  for (let seed = 1; seed <= seedsMax; seed += 1) {
    if (modes !== undefined && !modes.includes(modeOf(seed))) continue;
    const { violation } = await run(seed);
    if (violation !== undefined) return `seed ${seed}: ${violation}`;
  }
  return undefined;
}
