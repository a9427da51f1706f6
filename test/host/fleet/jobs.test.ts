// @module-tag debian
/** Rollouts across sites. The database is PostgreSQL, and the sites are real gateways in simulated time. */
import { afterAll, expect, onTestFinished, test } from "vitest";
import type { BridgeClient } from "../../../host/client/bridge-client.ts";
import { openPostgres } from "../../../host/fleet/database.ts";
import { JobRunner } from "../../../host/fleet/job-runner.ts";
import { addRelease, createJob, listJobs } from "../../../host/fleet/jobs.ts";
import { sortMessages } from "../../../host/fleet/messages.ts";
import { migrate } from "../../../host/fleet/migrations.ts";
import { writeMessages } from "../../../host/fleet/write-messages.ts";
import { checkedRequest } from "../../../host/gateway/bridge/requests.ts";
import { Dispatcher } from "../../../host/gateway/operations/dispatcher.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { errorFromJSON } from "../../../protocols/error-from-json.ts";
import { type ErrorJson, wireErrorJson } from "../../../protocols/error-json.ts";
import { status } from "../../support/fleet/fleet.ts";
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
    const { operation, input } = checkedRequest(verb, request);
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

test.for<[string, Site["rewrite"]]>([
  ["whose messages have other words", (error) => ({ ...error, message: "Other words." })],
  ["of 0.3.0, which sends no reason,", (error) => ({ ...error, context: {} })],
])("a site %s gets a lost upload again, and is done if it has the release", async ([, rewrite]) => {
  const { sites, rollOut, reaches, versions } = await fleetOf("a");
  sites.a.rewrite = rewrite;
  const restartsAt = new Set(["release/part", "release/add"]);
  sites.a.before = async (verb, { offset }) => {
    if (offset !== 0 && restartsAt.delete(verb)) await sites.a.world.cutGatewayPower();
  };
  await rollOut(2);
  await rollOut(2);
  await reaches("done: done", "done: done");
  expect(versions()).toEqual(["1.2.0"]);
  // These are the errors of 0.3.0, whose fleet server decides by their words.
  expect(sites.a.errors.map(({ code, message }) => `${code} ${message}`)).toEqual([
    "REQUEST_INVALID A part of the release file is missing; upload the file again from the beginning.",
    "REQUEST_INVALID The gateway has no part of that file; upload it again from the beginning.",
    "REQUEST_INVALID tag:all runs updated 1.2.0 already.",
  ]);
  // Any other refusal fails the job. This release is older than the one that runs.
  await rollOut(1);
  await reaches("done: done", "done: done", "failed: failed");
});
