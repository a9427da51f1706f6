// @module-tag slow
// @module-tag own-process
/** The views of a fleet server: its sites, their devices, desired states and jobs. */
import "../../support/page/window.ts";
import { beforeEach, describe, expect, test } from "vitest";
import { Behind } from "../../../host/ui/sites/changes/behind.tsx";
import { DesiredStates } from "../../../host/ui/sites/changes/desired.tsx";
import { Jobs } from "../../../host/ui/sites/changes/jobs.tsx";
import { DeviceList, FleetTile } from "../../../host/ui/sites/devices/devices.tsx";
import { SiteDevice } from "../../../host/ui/sites/devices/site-device.tsx";
import { KnownDevices, pathOf } from "../../../host/ui/sites/known-devices.ts";
import { Overview } from "../../../host/ui/sites/overview/overview.tsx";
import { Rename } from "../../../host/ui/sites/overview/rename.tsx";
import { all, click, fill, focused, go, has, lacks, shows } from "../../support/page/screen.ts";
import {
  alert,
  device,
  given,
  inFleet,
  logInAs,
  metric,
  openApi,
  setStore,
  show,
  times,
} from "../../support/page/view.ts";
import {
  browser,
  HOUR,
  isReadEvery,
  location,
  MINUTE,
  NOW_MS,
  pass,
  reads,
  SECOND,
  serve,
  writes,
} from "../../support/page/window.ts";

const DESIRED = "api/fleet/desired";
const DEVICES = "api/fleet/devices";
const PREVIEW = { devices: 5, conforming: 2, waves: [1], watchMs: 0, rules: [], sites: [] };
const site = (id: string, more: object = {}) => ({
  site: id,
  name: id,
  state: "ok",
  severity: null,
  devices: 2,
  online: 2,
  backlogBytes: 0,
  lastSeenMs: NOW_MS - 5000,
  openAlerts: 0,
  rejected: 0,
  ...more,
});

beforeEach(async () => {
  const rule = { properties: { name: {}, metric: {} } };
  serve({
    "openapi.json": openApi({
      [`post ${DESIRED}`]: { properties: { rules: { items: rule } } },
      "patch api/fleet/sites/{id}": { properties: { name: {}, merge: {} } },
    }),
  });
  await inFleet(true, [site("s", { name: "Plant" })]);
});

describe("the overview", () => {
  test.each([
    [[], [], "Waiting for a site to report"],
    [[{}], [], "(good) All is well"],
    [[{ state: "degraded" }, { online: 1 }], [], "(warned) 1 site is degraded · 1 device is not online"],
    [[{ state: "silent" }, { state: "failed" }], [], "(bad) 1 site is silent · 1 site is failed"],
    [[{ state: "failed" }], [], "(bad) 1 site is failed"],
    [[{}], [{}, { severity: "error", state: "acknowledged" }], "(bad) 1 alert needs attention"],
    [[{}], [{ state: "acknowledged" }], "(warned) 1 alert is being handled"],
  ])("of the sites %j with the alerts %j says %s", async (sites, alerts, verdict) => {
    await inFleet(
      true,
      sites.map((one, at) => site(`s${at}`, one)),
    );
    await given({ alerts: alerts.map((one, at) => alert(`s/${at}`, one)) });
    await show(Overview);
    has(`${verdict} ${sites.length === 0 ? "0 of 0" : ""}`, ".verdict");
    shows(verdict.replace(/^\(\w+\)/, ""), "h1");
    expect(all(".empty").length).toBe(Number(sites.length === 0));
  });

  test("has a row for each site, and does not count a silent one's devices as online", async () => {
    const troubled = { severity: "warning", worstAlert: "Hot.", openAlerts: 1 };
    await inFleet(true, [
      site("a", { name: "Plant", ...troubled, openAlerts: 2, rejected: 1 }),
      site("b", { ...troubled, state: "silent" }),
      site("c", { ...troubled, state: "failed" }),
      site("d", { state: "expected" }),
      site("e"),
    ]);
    await given({ alerts: times(3, (at) => alert(`a/${at}`)) });
    await show(Overview);
    has("1 of 5 sites without a problem · 8 of 10 devices online");
    shows(
      `Plant<./sites/a/#/> id a (warned) warning Hot. and 1 more 1 message set aside 2 of 2 0 B 5 s ago
      b<./sites/b/#/> (bad) silent Hot. ? of 2 0 B 5 s ago c<./sites/c/#/> (bad) failed Hot. 2 of 2 0 B 5 s ago
      d<./sites/d/#/> expected 2 of 2 0 B not yet e<./sites/e/#/> (good) ok 2 of 2 0 B 5 s ago`,
      "tbody",
    );
    lacks("See all");
    await given({ alerts: times(4, (at) => alert(`a/${at}`)) });
    await setStore({ connection: "lost" });
    has("The fleet server is not ready · 4 alerts need attention");
    has("See all 4 open alerts");
    expect(all("article")).toHaveLength(3);
  });

  test("renames a site, and says what is left to do there", async () => {
    serve({ "PATCH api/fleet/sites/s": {} });
    await show(Rename, { of: { site: "s", name: "s", sendsAs: "s" } });
    await click("Rename");
    shows("s [Rename] Name {} (primary)[Save] [Cancel]");
    await fill({ Name: "plant" });
    await click("Save");
    expect([writes(), reads("whole"), all("form")]).toEqual([
      [["PATCH api/fleet/sites/s", { name: "plant" }]],
      ["the whole fleet"],
      [],
    ]);
    await show(Rename, { of: { site: "s", name: "plant", sendsAs: "s" } });
    has("plant id s [Rename] The site still sends as s.");
  });
});

describe("the devices", () => {
  const TANK = device("a", {
    site: "s",
    label: "Tank",
    place: "barn",
    tags: ["t"],
    metrics: ["w", "x", "y", "z"].map((name) => metric(name, 1)),
  });
  const PUMP = device("b", {
    site: "s",
    state: "offline",
    reported: { text: "x".repeat(41) },
    metrics: [metric("z", 2, "", { timeMs: 0 })],
  });
  const AGE = "(warned) 20513 d old";
  beforeEach(() => serve({ [DEVICES]: { devices: [TANK, PUMP] } }));

  test("are listed with three values, and sorted by one that then stands first", async () => {
    await given({ alerts: [alert("s/1", { devices: ["s/a"] })] });
    await go("#/devices?place=barn");
    await show(DeviceList);
    shows(`Search {barn} Tag {all} Sort by {site and id} Device Site State Values Firmware
      Tank<./sites/s/#/device/a> (warned) warning Plant<./sites/s/#/> barn ● online 1 w 1 x 1 y greenhouse 1.0
      b<./sites/s/#/device/b> Plant<./sites/s/#/> ○ offline 2 z ${AGE} ${"x".repeat(40)} text greenhouse 1.0`);
    has("2 z", ".values.quiet");
    await fill({ Search: "", Tag: "t", "Sort by": "z", Order: "lowest first" });
    has("Compare<#/charts?s=s%2Fa.z&s=s%2Fb.z>");
    has("online 1 z 1 w");
    shows("1 2", "strong");
    expect([reads().at(-1), await isReadEvery(3 * SECOND, DEVICES)]).toEqual([
      `${DEVICES}?tag=t&sort=z&order=lowest&limit=50`,
      true,
    ]);
  });

  test("say when the list may be cut off, or is empty", async () => {
    await go("#/devices?limit=4");
    await show(DeviceList);
    has("The list has at most 4 devices. [Show more]");
    serve({ [DEVICES]: { devices: [] } });
    await click("Show more");
    expect(location.hash).toBe("#/devices?limit=1000");
    shows("No device matches. The search matches the beginnings of words.", "p");
  });

  test("of a tag are ranked on a tile", async () => {
    await show(FleetTile, { tile: { device: "tag:t", name: "z" } });
    shows(
      `z tag:t, highest first<#/devices?tag=t&sort=z> Tank<./sites/s/#/device/a> Plant 1 b<./sites/s/#/device/b> Plant ○ offline ${AGE} 2`,
    );
    expect(reads()).toEqual([`${DEVICES}?tag=t&sort=z&limit=10`]);
  });

  test("have a page, without controls while the site does not report them", async () => {
    await show(SiteDevice, { id: "a" });
    has("About this device Id a Place barn Tags t Firmware greenhouse 1.0 Shadow");
    serve({ [DEVICES]: { devices: [device("a", { state: "unknown", commands: ["stir"], reported: {} })] } });
    await pass(3 * SECOND);
    shows(
      "a ◌ unknown About this device Firmware greenhouse 1.0 Settings and commands return when the site reports the device again.",
    );
    serve({ [DEVICES]: { devices: [] } });
    await pass(3 * SECOND);
    has("No device a");
  });

  test("are read together soon after they are first looked up, and forgotten when they are gone", async () => {
    const known = new KnownDevices();
    expect([known.has("s/gone"), known.has("s/a"), known.has("No id"), known.has("s/gone")]).toEqual([
      false,
      false,
      false,
      false,
    ]);
    await pass(49);
    expect(reads()).toEqual([]);
    await pass(1);
    expect(reads()).toEqual([`${DEVICES}?limit=200`, `${DEVICES}?ids=s%2Fa%2Cs%2Fgone&limit=100`]);
    expect([known.get("s/a")?.label, known.has("s/a")]).toEqual(["Tank (Plant)", true]);
    await pass(50);
    expect(reads()).toEqual([]);
    serve({ [DEVICES]: { devices: [] } });
    for (const id of [...times(101, (at) => `s/${at}`), "s/a"]) known.get(id);
    await pass(50);
    expect([reads().map((path) => path.split("%2C").length), [...known.keys()]]).toEqual([[100], ["s/b"]]);
    expect(["api/devices/s/a/shadow", "api/logs?device=s%2Fa", "api/alerts"].map(pathOf)).toEqual([
      "sites/s/api/devices/a/shadow",
      "sites/s/api/logs?device=a",
      "api/alerts",
    ]);
  });

  test("that have lost a tag are forgotten, unless the list may be cut off", async () => {
    const known = new KnownDevices();
    await known.readTag("t");
    for (const [count, isKept] of [
      [1000, true],
      [999, false],
    ] as const) {
      serve({ [DEVICES]: { devices: times(count, (at) => ({ site: "x", id: at, tags: ["t"] })) } });
      await known.readTag("t");
      expect([[...known.keys()].includes("s/a"), known.size]).toEqual([isKept, count + 1 + Number(isKept)]);
    }
    expect(reads()[0]).toBe(`${DEVICES}?tag=t&limit=1000`);
  });
});

describe("a desired state", () => {
  const at = (id: string, more: object = {}) => ({
    site: id,
    state: "done",
    differences: [],
    devices: 2,
    conforming: 2,
    ...more,
  });
  const wanted = {
    settings: { fan: "on" },
    rules: [{ name: "hot", metric: "t", above: 5 }],
    rollout: { release: "r1", watchMs: HOUR },
  };
  async function desired(more: object): Promise<void> {
    serve({
      [DESIRED]: {
        desired: [{ tag: "t", job: 7, by: "ann", createdMs: NOW_MS, wanted: {}, sites: [], ...more }],
      },
      [`POST ${DESIRED}/preview`]: PREVIEW,
      [`POST ${DESIRED}`]: {},
    });
    await show(DesiredStates);
  }
  const proposed = () => writes().at(-1)?.[1];

  test.each([
    [{}, "no device yet"],
    [{ sites: [at("s")] }, "(good) reached"],
    [{ isStopped: true }, "(warned) stopped"],
  ])("with %j is %s", async (more, state) => {
    await desired(more);
    has(`tag:t ${state} Release any Settings any`);
    lacks("What differs");
  });

  test("says at each site what differs, and why", async () => {
    const differences = [{ device: "a", what: "fan is off" }];
    const sites = [
      at("s"),
      at("b", { watchedUntilMs: NOW_MS }),
      at("c", { differences, conforming: 1 }),
      at("d", { state: "running", differences, conforming: 0, detail: "Busy." }),
      at("e", { state: "waiting", conforming: 0, differences: [{ what: "no rule", why: "Old." }] }),
    ];
    await desired({ wanted, sites, firmware: "app 2" });
    await logInAs("viewer");
    shows(
      `tag:t (warned) differs Release app 2 Settings fan="on" Devices as wanted 5 of 10 at 5 sites Changed 12:00 by ann
      Rule hot When t is above 5, raise an alert. Site State What differs, and why
      b<./sites/b/#/> watched The site is watched until 12:00, and the next wave waits for that.
      c<./sites/c/#/> (warned) differs a: fan is off. It waits for its turn.
      d<./sites/d/#/> running Busy. a: fan is off. It is being changed. 1 more device differs.
      e<./sites/e/#/> waiting no rule. Old.`,
      "section, button, .empty",
    );
  });

  test("is added only after its preview", async () => {
    await desired({});
    await click("Add a tag");
    shows("Tag {} Settings {} New release (optional) {} Watch each wave {10 min} (primary)[Save]", "form");
    await fill({ Tag: "u", Settings: "x" });
    await click("Save");
    has('"x" is not name=value');
    await fill({ Settings: "x=1" });
    await click("Save");
    shows(
      "What will change Nothing is saved yet. The change concerns 3 of 5 devices. No site differs at present. (primary)[Start the change] [Discard]",
      '[aria-label="Preview"]',
    );
    expect(focused()).toBe("What will change");
    reads();
    await click("Start the change");
    const body = { tag: "u", settings: { x: 1 }, watchMs: 600_000, rules: [], replaces: 0 };
    expect([writes(), reads(DESIRED)]).toEqual([
      [
        [`POST ${DESIRED}/preview`, body],
        [`POST ${DESIRED}`, body],
      ],
      [DESIRED],
    ]);
    shows("", 'form, [aria-label="Preview"]');
  });

  test("keeps, replaces or drops its release when it is changed", async () => {
    serve({ "POST api/fleet/releases": { id: "r2" } });
    await desired({ wanted });
    await click("Change");
    has(
      '(open)[Change] [Add a rule] [Stop] [Remove] Settings {fan="on"} New release (optional) {} {} allow any release Watch each wave {1 h}',
    );
    await click("Save");
    expect(proposed()).toEqual({ ...wanted, watchMs: HOUR, tag: "t", replaces: 7 });
    await click("allow any release");
    await fill({ Settings: "" });
    await click("Save");
    expect(proposed()).toEqual({ rules: wanted.rules, settings: {}, tag: "t", replaces: 7 });
    await fill({ "New release (optional)": new Blob(["x"]) });
    await click("Save");
    expect(proposed()).toMatchObject({ rollout: { release: "r2" } });
    await click("Change");
    expect(all("form")).toEqual([]);
  });

  test("gains and loses rules, and is stopped and removed", async () => {
    await desired({ wanted: { rules: [...wanted.rules, { name: "cold" }] } });
    await click("Add a rule");
    await fill({ Name: "hot" });
    await click("Save");
    expect(proposed()).toMatchObject({ rules: [{ name: "cold" }, { name: "hot" }] });
    await click("Remove the rule hot");
    expect(proposed()).toMatchObject({ rules: [{ name: "cold" }] });
    await click("Remove the desired state of t");
    expect(proposed()).toEqual({ tag: "t", replaces: 7 });
    await click("Stop");
    expect(writes()).toEqual([["DELETE api/fleet/jobs/7", undefined]]);
  });
});

test("a job is previewed wave by wave, and a running one can be stopped", async () => {
  const JOBS = "api/fleet/jobs";
  const job = (id: number, state: string) => ({
    id,
    state,
    title: "Set x",
    by: "ann",
    createdMs: NOW_MS,
    sites: [{ site: "s", state: "waiting", detail: "" }],
  });
  const sites = [
    { site: "s", total: 2, differences: [{ device: "a", what: "x is 0" }] },
    { site: "b", total: 1, differences: [{ what: "no rule" }] },
  ];
  const preview = {
    ...PREVIEW,
    waves: [1, 3],
    watchMs: MINUTE + 1,
    rules: [{ name: "hot", change: "added" }],
    sites,
  };
  serve({
    [JOBS]: { jobs: [job(1, "running"), job(2, "stopped")] },
    [`POST ${JOBS}/preview`]: preview,
    "POST api/fleet/releases": { id: "r" },
    [`DELETE ${JOBS}/1`]: {},
  });
  await show(Jobs);
  shows(
    `Set x running Job 1, started 12:00 by ann Site State Details Plant<./sites/s/#/> waiting [Start no more sites]
    Set x (warned) stopped Job 2, started 12:00 by ann Site State Details Plant<./sites/s/#/> not started`,
    "section",
  );
  await fill({ Settings: "x=1" });
  await fill({ "Devices with the tag": " tag:t" }, 1);
  await click("Apply");
  has(`It reaches 1, then 3 sites. Settings are watched for 2 minutes in each wave. The rule hot is added. Site What differs
    Plant<./sites/s/#/> a: x is 0. The site has 2 differences in all. b<./sites/b/#/> no rule. (primary)`);
  await click("Discard");
  lacks("What will change");
  await fill({ "Devices with the tag": "u", Release: new Blob(["x"]) });
  await click("Roll out");
  await click("Start no more sites");
  expect(writes().map(([route, body]) => (body instanceof Blob ? route : (body ?? route)))).toEqual([
    { settings: { tag: "t", desired: { x: 1 } }, watchMs: 600_000 },
    "POST api/fleet/releases",
    { rollout: { release: "r", target: "tag:u", watchMs: 600_000 } },
    `DELETE ${JOBS}/1`,
  ]);
});

test("a server whose database is behind asks what to keep", async () => {
  const sites = [
    { isAhead: true, isHeard: true },
    { remembers: true },
    { remembers: true, isAhead: true },
  ].map((one, at) => ({ site: `${at}`, differences: [], ...one }));
  serve({
    "api/fleet/behind": { behind: { cause: "restored", seen: 4, sites } },
    "POST api/fleet/behind": {},
  });
  await show(Behind);
  const [ahead, unheard] = [
    "The site has a change that the database lacks.",
    "The site has not reported since, so more may differ.",
  ];
  shows(
    `${ahead} ${unheard} If it has a newer change, you will be asked again. ${ahead} ${unheard} Your choice also applies to it.`,
    "li",
  );
  browser.agrees = false;
  await click("Send what the server has");
  await click("Keep what the sites have");
  expect(writes()).toEqual([["POST api/fleet/behind", { keep: "sites", seen: 4 }]]);
  await logInAs("viewer");
  expect(all("[disabled]")).toHaveLength(2);
});
