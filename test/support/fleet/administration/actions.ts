/** What an administrator does to a fleet, and what happens to it meanwhile. A seed draws from this table. */
import assert from "node:assert/strict";
import { listDesired } from "../../../../host/fleet/desired/wanted.ts";
import { listJobs, stopJob } from "../../../../host/fleet/waves/jobs.ts";
import { codeOf } from "../../../../host/model/ports.ts";
import type { SeededRandom } from "../../../../host/simulation/machine/random.ts";
import { Ledger, LIMIT_BASE } from "./ledger.ts";
import type { Office } from "./office.ts";

export interface Story {
  readonly office: Office;
  readonly ledger: Ledger;
  readonly random: SeededRandom;
  readonly dumps: Buffer[];
  pick<T>(items: readonly T[]): T;
}

export interface Action {
  readonly name: string;
  /** How often it is in each round. */
  readonly weight: number;
  run(story: Story): unknown;
  /** Judges after every action of any kind. */
  check?(): Promise<void>;
  /** Runs when the rounds are over, and all sites are connected again. */
  finish?(): Promise<void>;
}

export const ACTIONS: readonly Action[] = [
  { name: "changes the desired state", weight: 3, run: decide },
  {
    name: "starts a job",
    weight: 2,
    run: ({ office, ledger, pick }) =>
      office.startJob({ mode: ++ledger.decisions }, pick([0, 20_000])).catch(refused),
  },
  {
    name: "stops a job or the desired state",
    weight: 1,
    run: async ({ office, pick }) => {
      const { query } = office.database;
      const ids = [...(await runningJobs(office)), ...(await listDesired(query, null)).map(({ job }) => job)];
      if (ids.length > 0) await stopJob(query, null, pick(ids));
    },
  },
  {
    name: "dumps the database",
    weight: 2,
    run: async ({ office, dumps }) => dumps.push(await office.dump()),
  },
  { name: "restores a dump", weight: 1, run: ({ office, dumps, pick }) => office.restore(pick(dumps)) },
  {
    name: "recovers the database from files",
    weight: 1,
    run: ({ office, dumps, pick }) => office.restore(pick(dumps), { asFiles: true }),
  },
  { name: "empties the database", weight: 1, run: ({ office }) => office.restore(undefined) },
  { name: "looks whether the server is behind", weight: 5, run: settle },
  {
    name: "kills or freezes an instance during a change",
    weight: 2,
    run: async (story) => {
      const { office, random, pick } = story;
      const victim = pick(office.instances);
      await decide(story);
      victim.stepsLeft = random.below(90);
      // An earlier freeze of the same instance may end meanwhile.
      await office.world.until(() => victim.stepsLeft <= 0 || victim.stepsLeft === Number.POSITIVE_INFINITY);
      if (victim.stepsLeft > 0) return;
      if (random.chance(0.5))
        return office.world.after(
          pick(["8s", "5m"]),
          () => office.instances.includes(victim) && victim.resume(),
        );
      office.instances = office.instances.filter((one) => one !== victim);
      return office.startInstance();
    },
  },
  {
    name: "loses a site's uplink",
    weight: 2,
    run: ({ office, pick }) => pick(office.shops).site.inject("uplink outage", { for: pick(["30s", "4m"]) }),
  },
  {
    name: "cuts a gateway's power",
    weight: 1,
    run: ({ office, pick }) => {
      const { site } = pick(office.shops);
      site.inject("power cut", { at: site.ownerOf("bridge") ?? pick(site.nodes), for: "40s" });
    },
  },
];

/** Each round has all actions in a random order. In the end, every site must have the last decision. */
export async function administer(
  office: Office,
  actions: readonly Action[],
  rounds: number,
): Promise<Ledger> {
  const { world, shops } = office;
  const random = world.random.fork("administrator");
  const ledger = new Ledger(office);
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)] as T;
  const story: Story = { office, ledger, random, dumps: [], pick };
  office.startInstance();
  await decide(story);
  story.dumps.push(await office.dump());
  for (let round = 0; round < rounds; round += 1) {
    const deck = actions.flatMap((action) => Array<Action>(action.weight).fill(action));
    while (deck.length > 0) {
      const [action] = deck.splice(random.below(deck.length), 1);
      world.note(`The administrator ${action?.name}. The last decision is ${ledger.decisions}.`);
      await action?.run(story);
      for (const { check } of actions) await check?.();
      await world.pass(pick(["1s", "7s", "30s", "100s"]));
    }
  }
  await world.pass("5m");
  for (const { finish } of actions) await finish?.();
  await decide(story);
  const isCurrent = (): boolean =>
    shops.every(
      ({ state, limit }) => state.target === ledger.decisions && limit === LIMIT_BASE + ledger.decisions,
    );
  for (let minutes = 0; !isCurrent(); minutes += 1) {
    assert(minutes < 20, JSON.stringify(await listDesired(office.database.query, null)));
    await settle(story);
    if ((await listDesired(office.database.query, null))[0]?.isStopped) await decide(story);
    await world.pass("1m");
  }
  await ledger.checkReadings();
  return ledger;
}

function decide({ office, ledger, pick }: Story): Promise<number> {
  const target = ++ledger.decisions;
  const rules = [{ name: "High", metric: "n", above: LIMIT_BASE + target }];
  return office.want({ settings: { target }, rules, rulesWatchMs: 0, watchMs: pick([0, 0, 20_000]) });
}

/** The administrator never wants an old decision back, and so corrects the server before choosing it. */
async function settle(story: Story): Promise<void> {
  const { office, random } = story;
  if ((await office.behind()) === null) return;
  if (random.chance(0.5)) return office.keep("sites");
  for (const id of await runningJobs(office)) await stopJob(office.database.query, null, id);
  await decide(story);
  await office.keep("server").catch(refused);
}

async function runningJobs({ database }: Office): Promise<number[]> {
  return (await listJobs(database.query, null))
    .filter(({ state }) => state === "running")
    .map(({ id }) => id);
}

/** An emptied database knows no site for a job yet, and a difference can change while it is read. */
function refused(error: unknown): void {
  if (codeOf(error) !== "REQUEST_INVALID") throw error;
}
