// @needs postgresql
/** Rollouts across sites. The database is PostgreSQL, and the sites are real gateways in simulated time. */

import { afterAll, expect, onTestFinished, test } from "vitest";
import type { BridgeClient } from "../../../host/client/bridge-client.ts";
import { JobRunner } from "../../../host/fleet/background/job-runner.ts";
import { reviewSites } from "../../../host/fleet/desired/review.ts";
import { listDesired, saveDesired } from "../../../host/fleet/desired/wanted.ts";
import { writeMessages } from "../../../host/fleet/ingest/write-messages.ts";
import { openPostgres } from "../../../host/fleet/storage/database.ts";
import { sortMessages } from "../../../host/fleet/storage/messages.ts";
import { migrate } from "../../../host/fleet/storage/migrations.ts";
import { addRelease, createJob, listJobs } from "../../../host/fleet/waves/jobs.ts";
import { OPERATIONS } from "../../../host/gateway/assembly/operation-table.ts";
import { Dispatcher } from "../../../host/gateway/feature-api/dispatcher.ts";
import { checkedRequest } from "../../../host/gateway/services/bridge/requests.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { errorFromJSON } from "../../../protocols/error-from-json.ts";
import { type ErrorJson, wireErrorJson } from "../../../protocols/error-json.ts";
import { health, status } from "../../support/fleet/fleet.ts";
import { startPostgres } from "../../support/fleet/postgres.ts";
import { until } from "../../support/until.ts";
import { releaseOf } from "../../support/updates/releases.ts";
import { DIAL, RolloutFleet } from "../../support/updates/rollout-fleet.ts";

const postgres = await startPostgres(["fsync=off"]);
afterAll(() => postgres[Symbol.asyncDispose]());

/** A site with one board. A request runs as it does behind the uplink, and its error travels as JSON. */
class Site {
  readonly world: RolloutFleet;
  readonly errors: ErrorJson[] = [];
  isOffline = false;
  rewrite = (error: ErrorJson) => error;
  before = async (_verb: string, _request: Record<string, unknown>) => {};

  constructor(world: RolloutFleet) {
    this.world = world;
  }

  async request(by: string, verb: string, request = {}) {
    if (this.isOffline) throw new TardigradeError("GATEWAY_UNREACHABLE", "No gateway answers.");
    await this.before(verb, request);
    const { gateway: service, clock } = this.world;
    const { operation, input } = checkedRequest(OPERATIONS, verb, request);
    const run = async () => new Dispatcher({ service, clock }).runHere(operation, input, { by });
    return this.world.settle(run()).catch((error) => {
      this.errors.push(wireErrorJson(error));
      throw errorFromJSON(this.rewrite(wireErrorJson(error)));
    });
  }
}

async function fleetOf<Name extends string>(...names: Name[]) {
  const database = await openPostgres(await postgres.create());
  onTestFinished(() => database.close());
  const { query } = database;
  await migrate(database);
  const sites = {} as Record<Name, Site>;
  for (const name of names) {
    sites[name] = new Site(await RolloutFleet.of(1));
    await writeMessages(query, [sortMessages(name, [status("b0", { tags: ["all"] })])]);
  }
  const errors: unknown[] = [];
  const runner = new JobRunner({
    database,
    onError: (error) => errors.push(error),
    ingest: { keptMs: 0, write: () => expect.unreachable() },
    link: {
      confirm: () => expect.unreachable(),
      ask: (name, by, work) =>
        work({ request: (verb, body) => sites[name as Name].request(by, verb, body) } as BridgeClient),
    },
  });
  const states = async () =>
    (await listJobs(query, null))
      .toReversed()
      .map((job) => `${job.state}: ${job.sites.map(({ state }) => state)}`);
  /** Runs every step that is open, and then lets two seconds pass at the sites. */
  const turn = async () => {
    for (const name of names.filter((one) => !sites[one].isOffline)) {
      const devices = sites[name].world.gateway
        .devices()
        .map((one) => status(one.id, { ...one, presence: one.state }));
      await writeMessages(query, [sortMessages(name, [health({ requests: "operator" }), ...devices])]);
    }
    await reviewSites(database, (error) => errors.push(error));
    await query("update fleet.job_sites set due = now()");
    await runner.look();
    const leased = "select from fleet.job_sites where due > now() + interval '1 minute'";
    await until("the steps have ended", async () => errors.length > 0 || (await query(leased)).length === 0);
    expect(errors).toEqual([]);
    for (const name of names) await sites[name].world.clock.advance(2000);
  };
  return {
    sites,
    turn,
    versions: () => names.flatMap((name) => sites[name].world.versions),
    rollOut: async (sequence: number, waves = [10, 50]) => {
      const file = await releaseOf(sequence, { boards: ["virtual"], trialMs: 60_000 });
      const { id } = await addRelease(query, Buffer.from(file));
      const rollout = { release: id, target: "tag:all", watchMs: 2000 };
      await createJob(database, { rollout, waves }, { by: "operator", allowed: null });
    },
    want: async (sequence: number) => {
      const { id } = await addRelease(
        query,
        Buffer.from(await releaseOf(sequence, { boards: ["virtual"], trialMs: 60_000 })),
      );
      await saveDesired(
        database,
        { tag: "all", rollout: { release: id, watchMs: 2000, patienceMs: 10_000 } },
        "operator",
      );
    },
    /** Takes turns until the sites of the desired state are like this, and then some more. */
    settles: async (wanted: string) => {
      const shown = async () =>
        (await listDesired(query, null))[0]?.sites
          .map(({ site, state, differences }) =>
            [site, state, ...differences.flatMap(({ why }) => why ?? [])].join(" "),
          )
          .join();
      for (let turns = 0; turns < 60 && (await shown()) !== wanted; turns += 1) await turn();
      await turn();
      expect(await shown()).toBe(wanted);
    },
    /** Takes turns until the jobs, oldest first, have these states. */
    reaches: async (...wanted: string[]) => {
      for (let turns = 0; turns < 60 && `${await states()}` !== `${wanted}`; turns += 1) await turn();
      expect(await states()).toEqual(wanted);
    },
  };
}

test("a failed site stops its job, and the next job reaches every site, also one that was offline", async () => {
  const { sites, rollOut, reaches, versions, turn } = await fleetOf("a", "b", "c");
  sites.b.world.dial = (_id, isNew) => (isNew ? DIAL.traps : DIAL.well);
  sites.b.isOffline = sites.c.isOffline = true;
  await rollOut(1, [100]);
  await reaches("running: done,waiting,waiting");
  sites.b.isOffline = false;
  await reaches("failed: done,failed,waiting");
  // The wave still has a place for c, so only the stop keeps the bad release away from it.
  sites.c.isOffline = false;
  await turn();
  await reaches("failed: done,failed,waiting");
  expect(versions()).toEqual(["1.1.0", "1.0.0", "1.0.0"]);

  sites.b.world.dial = () => DIAL.well;
  sites.a.isOffline = true;
  await rollOut(2);
  await reaches("failed: done,failed,waiting", "running: waiting,done,done");
  sites.a.isOffline = false;
  await reaches("failed: done,failed,waiting", "done: done,done,done");
  expect(versions()).toEqual(["1.2.0", "1.2.0", "1.2.0"]);
});

test("a site gets a lost upload again, and is done if it has the release, whatever its messages say", async () => {
  const { sites, rollOut, reaches, versions } = await fleetOf("a");
  sites.a.rewrite = (error) => ({ ...error, message: "Other words." });
  const restartsAt = new Set(["release/add"]);
  sites.a.before = async (verb) => {
    if (restartsAt.delete(verb)) await sites.a.world.cutGatewayPower();
  };
  await rollOut(2);
  await rollOut(2);
  await reaches("done: done", "done: done");
  expect(versions()).toEqual(["1.2.0"]);
  expect(sites.a.errors.map(({ context }) => context?.reason)).toEqual([
    "UPLOAD_INCOMPLETE",
    "ALREADY_INSTALLED",
  ]);
  // Any other refusal fails the job. This release is older than the one that runs.
  await rollOut(1);
  await reaches("done: done", "done: done", "failed: failed");
});

test("a desired state stops at a failure, and a site whose board is offline is no canary", async () => {
  const { sites, want, settles, versions } = await fleetOf("a", "b", "c");
  const offline = "a waiting The device is offline, and gets it when it returns.";
  for (const { world } of [sites.b, sites.c]) world.dial = (_id, isNew) => (isNew ? DIAL.traps : DIAL.well);
  // The board goes just as its rollout begins.
  sites.a.before = async (verb) => void (verb === "rollout/start" && sites.a.world.unplug("b0"));
  sites.b.isOffline = sites.c.isOffline = true;
  await want(1);
  const closed = (site: string) =>
    `${site} waiting The site takes no changes. Its admin can set \`forward.requests\` to operator.`;
  await settles(`${offline},${closed("b")},${closed("c")}`);
  sites.a.before = async () => {};
  sites.b.isOffline = false;
  await settles(`b failed,${offline},${closed("c")}`);
  sites.c.isOffline = false;
  await settles(`b failed,${offline},c waiting`);

  for (const { world } of [sites.b, sites.c]) world.dial = () => DIAL.well;
  await want(2);
  await settles(`${offline},b done,c done`);
  sites.a.world.boards.get("b0")?.powerOn();
  sites.a.world.boards.get("b0")?.setLink(true);
  await settles("a done,b done,c done");
  expect(versions()).toEqual(["1.2.0", "1.2.0", "1.2.0"]);
});
