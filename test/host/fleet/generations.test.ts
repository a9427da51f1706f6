// @needs postgresql
/** A fleet server whose database has gone back changes nothing until a person has chosen. */
import { afterAll, expect, test } from "vitest";
import { choose } from "../../../host/fleet/desired/choice.ts";
import { stopJob } from "../../../host/fleet/waves/jobs.ts";
import { Office } from "../../support/fleet/administration/office.ts";
import { startPostgres } from "../../support/fleet/postgres.ts";

const postgres = await startPostgres(["fsync=off", "jit=off"]);
afterAll(() => postgres[Symbol.asyncDispose]());

async function setTarget(office: Office, target: number): Promise<void> {
  await office.want({ settings: { target }, watchMs: 0 });
  await office.world.until(() => office.shops.every(({ state }) => state.target === target), "3m");
}

test("after a restore, a site keeps its value until a person chooses", async () => {
  await using office = await Office.open(await postgres.create(), []);
  const { state } = await office.addShop();
  await setTarget(office, 1);
  const dump = await office.dump();
  await setTarget(office, 2);
  await office.restore(dump);
  await office.world.pass("2m");
  expect([state.target, await office.alerts()]).toEqual([2, ["SERVER_BEHIND"]]);
  const behind = await office.behind();
  expect(behind?.sites).toMatchObject([
    { isHeard: true, differences: [{ what: "target is 2, not 1 (tag:cold)" }] },
  ]);
  await office.want({ settings: { target: 3 } });
  await expect(choose(office.database, { keep: "server", seen: `${behind?.seen}` })).rejects.toThrow(
    /has changed/,
  );
  await office.keep("server");
  await office.world.pass("30s");
  expect([state.target, await office.alerts()]).toEqual([3, []]);
});

test("a site that was offline during a restore, and has failed over, needs a choice of its own", async () => {
  await using office = await Office.open(await postgres.create(), []);
  const { site, state } = await office.addShop({ nodes: 3 });
  await office.want({ settings: { target: 1 } });
  const dump = await office.dump();
  await setTarget(office, 2);
  site.inject("uplink outage", { for: "40s" });
  site.inject("power cut", { at: site.node });
  await office.restore(dump);
  await office.world.pass("15s");
  await office.keep("server");
  await office.world.pass("1m");
  expect(await office.behind()).toMatchObject({ cause: "site", sites: [{ isAhead: true }] });
  await office.keep("sites");
  await office.world.pass("20s");
  expect([state.target, await office.behind()]).toEqual([2, null]);
  await setTarget(office, 3);
});

test("a restore does not start a job that was stopped before any site heard of it", async () => {
  await using office = await Office.open(await postgres.create(), [{}]);
  const job = await office.startJob({ mode: 1 });
  const dump = await office.dump();
  await stopJob(office.database.query, null, job);
  await office.restore(dump);
  await office.world.pass("30s");
  expect((await office.behind())?.sites[0]?.differences).toEqual([
    { what: 'Job 1 is unfinished: {"mode":1} to tag:cold' },
  ]);
  expect(office.shops[0]?.state.mode).toBe(0);
});

test("a restored site catches up unasked, and an emptied database is behind", async () => {
  await using office = await Office.open(await postgres.create(), []);
  const shop = await office.addShop();
  await setTarget(office, 1);
  const archive = await shop.site.node.backUp();
  await office.want({ settings: { target: 2 }, rules: [{ name: "High", metric: "n", above: 500 }] });
  await office.world.pass("30s");
  await shop.site.node.restore(archive);
  expect([shop.limit, shop.site.gateway.fleetGeneration()?.number]).toEqual([undefined, 1]);
  await office.world.pass("40s");
  expect([shop.state.target, shop.limit, await office.behind()]).toEqual([2, 500, null]);
  await office.restore(undefined);
  await office.world.pass("80s");
  expect((await office.behind())?.sites).toMatchObject([
    { isAhead: true, differences: [{ what: "It has rules for tag:cold" }] },
  ]);
});

test("a number that is used again in another epoch counts neither at the site nor at the server", async () => {
  await using office = await Office.open(await postgres.create(), []);
  const { site } = await office.addShop();
  await setTarget(office, 1);
  const present = site.gateway.fleetGeneration();
  const take = (generation: unknown) =>
    office.world.clock.finish(site.gateway.takeFleetGeneration(generation));
  await expect(take(present)).rejects.toThrow(/a later change/);
  await expect(take({ epoch: "abc", number: 9, after: null })).rejects.toThrow(/a later change/);
  await expect(take({ number: "2" })).rejects.toThrow(/needs an epoch/);
  await take({ epoch: "abc", number: 1, after: present });
  await office.want({ settings: { target: 2 } });
  await office.world.pass("20s");
  expect([office.shops[0]?.state.target, (await office.behind())?.cause]).toEqual([1, "site"]);
});

test.for([
  ["its job is stopped", "update fleet.jobs set is_stopped = true"],
  ["another instance has finished it", "update fleet.job_sites set state = 'done'"],
  ["the database is restored", "update fleet.records set value = value where kind = 'database'"],
] as const)("a step that is under way sends nothing once %s", async ([, sql]) => {
  await using office = await Office.open(await postgres.create(), [{}]);
  await office.startJob({ target: 1 });
  office.onPublish = (topic, body) => {
    if (topic.endsWith("config/apply")) void office.database.query(sql);
    return body;
  };
  await office.world.pass("30s");
  expect(office.shops[0]?.state.target).toBe(0);
});

test("a site refuses a request whose generation it has had", async () => {
  await using office = await Office.open(await postgres.create(), [{}]);
  await setTarget(office, 1);
  const generation = office.shops[0]?.site.gateway.fleetGeneration();
  office.onPublish = (_topic, body) => ("ticket" in body ? { ...body, generation } : body);
  await office.want({ settings: { target: 2 } });
  await office.world.pass("20s");
  expect(office.shops[0]?.state.target).toBe(1);
});
