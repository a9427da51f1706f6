/** Bugs that the small worlds must find. A number names the issue in which another project had the same. */
import { loaderWith, type PlantedBug, planted } from "../../host/simulation/workloads/planted-hunt.ts";

const inFile =
  (file: string) =>
  (name: string, from: string, to = ""): PlantedBug => ({
    name,
    edits: [{ file: `host/${file}.ts`, from, to }],
  });
const [locks, redlock, lease] = [
  inFile("library/locks/locks"),
  inFile("library/locks/redlock"),
  inFile("cluster/coordination/kept-lease"),
];
const [log, folder] = [inFile("library/transactions/event-log"), inFile("cluster/records/folder-store")];
const [participant, coordinator] = [inFile("transactions/participant"), inFile("transactions/coordinator")];
const [termination, choreography] = [
  inFile("transactions/termination"),
  inFile("library/transactions/choreography"),
];

export const FAMILIES = {
  locks: [
    lease(
      "node-redlock #369 F1: a lock that expired while it was taken is given",
      "if (lease.isHeld) return lease;",
      "return lease;",
    ),
    lease("node-redlock #369 F6: renewals go on after the release", '    this.#end("closed");\n'),
    locks(
      "node-redlock #369 F7: using() hides that the lock was lost",
      "if (!lock.isHeld) throw lost(name);",
    ),
    lease(
      "node-redlock #167: the time counts from the answer",
      "{ id, ttlMs, untilMs }",
      "{ id, ttlMs, untilMs: passedMs(parts.clock) + ttlMs }",
    ),
    locks(
      "node-redlock #65: releasing an expired lock fails",
      "return this.#lock.close();",
      'return this.isHeld ? this.#lock.close() : Promise.reject(new Error("no quorum"));',
    ),
    redlock("half is a majority", "Math.floor(servers.length / 2) + 1", "Math.ceil(servers.length / 2)"),
    redlock("the token is not written to a majority", "count !== token", "count < 0"),
    redlock(
      "one server's renewal is enough",
      "if (this.#isWon(votes)) return true;",
      "if (votes.yes.length > 0) return true;",
    ),
    redlock(
      "a renewal without an answer counts",
      "      throw this.#unreachable(votes);",
      "      return true;",
    ),
    redlock("all holders have one name, and release each other's", "this.#leases.newOwner()", '"owner"'),
    redlock("all servers must answer", "Math.floor(servers.length / 2) + 1", "servers.length"),
    locks("the signal does not abort", "lock.onLost(abort);"),
  ],
  events: [
    log("ifVersion is not looked at", "ifVersion !== undefined && ifVersion !== version", "false"),
    log("a repeated append is told to be refused", "there?.id === id", "false"),
    log("another's append is taken for one's own", "there?.id === id", "there"),
    log(
      "time goes back with the clock",
      "Math.max(this.#clock.wallMs(), last?.timeMs ?? 0)",
      "this.#clock.wallMs()",
    ),
    log(
      "a snapshot's last event is applied again",
      "first + index > afterVersion",
      "first + index >= afterVersion",
    ),
    log(
      "the rest of an append is skipped behind a snapshot",
      "keyOf(prefix, start)",
      "keyOf(prefix, afterVersion + 1)",
    ),
    log("a later snapshot answers for the past", "now.timeMs > atMs", "false"),
    log("new events are upcast again", "upcasters.slice(form)", "upcasters"),
    log("the initial state is shared", "structuredClone(projection.initial)", "projection.initial"),
    log("a stream reaches into another", "names.map(encodeURIComponent)", "names"),
    folder(
      "a write is told before it is synced",
      "    await written;",
      "    written.catch(() => undefined);",
    ),
    folder("two writes of one key are under way", "while (this.#writing.has(key))", "while (false)"),
    folder(
      "the log is cut before what is current is written again",
      "if (value !== undefined) await this.swap(key, value, value);",
    ),
  ],
  transactions: [
    termination("3PC: it never ends where no prepare arrived in time", "group.isUntold &&", "false &&"),
    participant(
      "Seata #3545: a try after its cancel hangs (suspension)",
      "return this.#write(undefined, { id, branch, deadlineMs, ...news });",
      "return { id, branch, deadlineMs, ...news };",
    ),
    participant(
      "Seata #3545: a repeated confirm runs again (idempotency)",
      'entry.state === "prepared" || entry.isDue',
      'entry.state !== "aborted" || entry.isDue',
    ),
    participant(
      "seata-go #685: an empty rollback fails for ever",
      'news.state === "committed" && state !== "prepared"',
      'state === "unknown"',
    ),
    participant("Seata #6374: a try that threw is not cancelled", "isDue: true", "isDue: false"),
    participant(
      "Seata #6679: try and cancels run beside each other",
      "(this.#turns.get(key) ?? this.#opened)",
      "this.#opened",
    ),
    participant("what was cleaned up is taken for new", "this.#journal.isForgotten(request)", "false"),
    participant(
      "a repeated prepare runs again",
      'if (entry.state !== "preparing") return entry;',
      "if (isDecision(entry.state)) return entry;",
    ),
    participant(
      "doubt is forgotten in a crash",
      "await this.#journal.open()) within(noContext(), () => this.#doubt(entry));",
      "await this.#journal.open());",
    ),
    participant("3PC: a late pre-commit is taken after a promise", "ballot < (entry.promised ?? 0)", "false"),
    participant(
      "3PC: the end is forgotten before the coordinator knows it",
      "isTold: entry.isTold === true",
      "isTold: true",
    ),
    termination("3PC: a minority decides, as by Skeen's time-outs", "> peers.length / 2", "> 0"),
    termination("3PC: a pre-commit is passed over", 'latest?.decision ?? "aborted"', '"aborted"'),
    termination("2PC: who is in doubt aborts", ")) ?? inDoubt(group)", ')) ?? "aborted"'),
    coordinator(
      "3PC: a new coordinator aborts unasked",
      'if (entry.protocol === "3pc") return this.#terminate(entry);',
    ),
    coordinator(
      "a new coordinator commits what was not decided",
      '"aborted", "The coordinator stopped',
      '"committed", "The coordinator stopped',
    ),
    coordinator("TCC: a try that failed unheard is confirmed", "await Promise.all(tries);"),
    coordinator("saga: a step that timed out is not compensated", "let step = done;", "let step = done - 1;"),
    coordinator("saga: compensations run at once", 'protocol === "saga" && decision === "aborted"', "false"),
    coordinator(
      "saga: a stuck one is dropped",
      "{ isEnded: true } : { parked }",
      "{ isEnded: true } : { isEnded: true }",
    ),
    inFile("transactions/journal")(
      "two coordinators each keep their own decision",
      "stored === json ? next : JSON.parse(stored)",
      "next",
    ),
    choreography(
      "choreography: not taken up after a crash",
      "await this.#journal.open()) within(noContext(), () => this.#wake(keyOf(entry)));",
      "await this.#journal.open());",
    ),
    choreography(
      "choreography: who cannot pass it on aborts",
      "({ parked: reasonOf(error) })",
      '({ state: "aborted" })',
    ),
  ],
};
export type Family = keyof typeof FAMILIES;

/** The first seed that shows it, and how. */
export async function hunt(family: Family, bug: PlantedBug, seedsMax: number): Promise<string | undefined> {
  using loader = loaderWith(planted(bug), /\/(transactions|locks|worlds)\/|kept-lease/);
  const { run } = (await loader.load(`test/support/worlds/${family}.ts`)) as typeof import("./locks.ts");
  for (let seed = 1; seed <= seedsMax; seed += 1) {
    const { violation } = await run(seed);
    if (violation !== undefined) return `seed ${seed}: ${violation}`;
  }
  return undefined;
}
