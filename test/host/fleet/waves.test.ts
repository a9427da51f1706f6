// @needs postgresql
/** Settings and rules go to real gateways in watched waves, in simulated time. */
import { afterAll, expect, test } from "vitest";
import { previewDesired, previewJob } from "../../../host/fleet/desired/preview.ts";
import { listDesired } from "../../../host/fleet/desired/wanted.ts";
import { Office } from "../../support/fleet/administration/office.ts";
import { startPostgres } from "../../support/fleet/postgres.ts";

const postgres = await startPostgres(["fsync=off", "jit=off"]);
afterAll(() => postgres[Symbol.asyncDispose]());

const rules = [{ name: "High", metric: "n", above: 500, forSeconds: 0 }];
const officeWith = async (shops: number) => Office.open(await postgres.create(), Array(shops).fill({}));
const targetsOf = ({ shops }: Office) => shops.map(({ state }) => state.target).sort();
const shown = async ({ database }: Office) => (await listDesired(database.query, null))[0]?.sites ?? [];

test("a preview names what would change, and rules do not wait for the watch of settings", async () => {
  await using office = await officeWith(2);
  const { query } = office.database;
  const wanted = { tag: "cold", settings: { target: 5 }, rules };
  const differences = [
    { what: "The rules are missing" },
    { device: "s-freezer", what: "target is 0, not 5" },
  ];
  expect(await previewDesired(query, wanted)).toMatchObject({
    waves: [1, 2],
    watchMs: 600_000,
    rules: [{ name: "High", change: "added" }],
    sites: [{ differences }, { differences }],
  });
  expect(await shown(office)).toEqual([]);
  await office.want({ ...wanted, watchMs: 100_000, rulesWatchMs: 10_000 });
  await office.world.pass("90s");
  expect([targetsOf(office), office.shops.map(({ limit }) => limit)]).toEqual([
    [0, 5],
    [500, 500],
  ]);
  expect((await shown(office)).filter((one) => one.watchedUntilMs)).toMatchObject([{ state: "done" }]);
  await office.world.pass("70s");
  expect(await previewDesired(query, wanted)).toMatchObject({ conforming: 2, rules: [], sites: [] });
  expect(
    (await previewJob(query, { settings: { tag: "cold", desired: { tagret: 1 } } }, ["shop-2"])).sites,
  ).toMatchObject([{ site: "shop-2", differences: [{ why: 'The device has no setting "tagret".' }] }]);
});

test("an alert keeps a typo at the first site, and its correction does not wait", async () => {
  await using office = await officeWith(2);
  await office.want({ settings: { target: 999 }, watchMs: 60_000 });
  await office.world.pass("2m");
  expect([targetsOf(office), await office.alerts()]).toEqual([[0, 999], ["DESIRED_STATE_FAILED"]]);
  expect((await shown(office))[0]?.detail).toMatch(/An alert followed the change: .*Thawing/);
  await office.want({ settings: { target: 0 } });
  await office.world.pass("30s");
  expect([targetsOf(office), await office.alerts()]).toEqual([[0, 0], []]);
});

test("a job is watched too", async () => {
  await using office = await officeWith(2);
  await office.startJob({ target: 999 }, 60_000);
  await office.world.pass("2m");
  expect([targetsOf(office), await office.alerts()]).toEqual([[0, 999], ["JOB_INCOMPLETE"]]);
});

test("a rule that fires for one device goes on, and stops when it fires for most", async () => {
  await using office = await officeWith(3);
  await office.want({ rules: rules.map((one) => ({ ...one, above: -500 })) });
  await office.world.pass("3m");
  expect([office.shops.flatMap(({ limit }) => limit ?? []), await office.alerts()]).toEqual([
    [-500, -500],
    ["DESIRED_STATE_FAILED"],
  ]);
});

test("a device that rounds gets an alert, and the other sites go on", async () => {
  await using office = await officeWith(0);
  const first = await office.addShop();
  first.takes = Math.floor;
  await office.want({ settings: { target: 1.5 }, watchMs: 20_000 });
  await office.world.until(() => first.state.target === 1);
  await office.addShop();
  await office.world.pass("100s");
  expect([targetsOf(office), await office.alerts()]).toEqual([[1, 1.5], ["DESIRED_STATE_DIFFERS"]]);
  first.set({ target: 1.5 });
  await office.world.pass("40s");
  expect(await office.alerts()).toEqual([]);
});

test("settings that three sites refuse go no further", async () => {
  await using office = await officeWith(4);
  office.onPublish = (topic, body) => (topic.endsWith("shadow/set") ? { ...body, device: "gone" } : body);
  await office.want({ settings: { target: 1 }, watchMs: 0, patienceMs: 1000 });
  await office.world.pass("150s");
  const sites = await shown(office);
  expect(sites[0]).toMatchObject({ state: "failed", detail: expect.stringContaining("first 3 sites") });
  expect(sites.filter(({ differences }) => differences[0]?.why?.includes("gone"))).toHaveLength(3);
});

test("a difference that the server cannot correct gets an alert after 15 minutes", async () => {
  await using office = await officeWith(1);
  await office.want({ settings: { tagret: 1 } });
  await office.world.pass("14m");
  expect(await office.alerts()).toEqual([]);
  await office.world.pass("2m");
  expect(await office.alerts()).toEqual(["DESIRED_STATE_DIFFERS"]);
});
