// @module-tag slow
// @module-tag own-process
/** What admins and operators manage: the setup and the firmware. */
import "../../support/page/window.ts";
import { describe, expect, test } from "vitest";
import { Firmware } from "../../../host/ui/pages/firmware/firmware.tsx";
import { WaitingBoards } from "../../../host/ui/pages/firmware/waiting-boards.tsx";
import { Setup } from "../../../host/ui/pages/setup/setup.tsx";
import { click, download, fill, go, has, lacks, offered, shows } from "../../support/page/screen.ts";
import { device, given, inFleet, logInAs, metric, openApi, setStore, show } from "../../support/page/view.ts";
import {
  browser,
  HOUR,
  hold,
  isReadEvery,
  NOW_MS,
  reads,
  refusal,
  SECOND,
  serve,
  unreachable,
  writes,
} from "../../support/page/window.ts";

const schemaOf = (names: string) => ({
  properties: Object.fromEntries(names.split(" ").map((name) => [name, {}])),
});
const SAVED = { unconfirmed: [] };

async function setup(part: string): Promise<void> {
  serve({
    "openapi.json": openApi({
      "post api/users": schemaOf("name password role sites"),
      "patch api/users/{id}": schemaOf("role tags"),
      "post api/tokens": schemaOf("name"),
      "post api/site": schemaOf("name"),
    }),
  });
  await go(`#/setup?part=${part}`);
  await show(Setup);
}

describe("connecting a device", () => {
  const discovery = (more: object) =>
    serve({ "api/discovery": { listeners: [], families: [], refused: [], ...more } });

  test("names the host and the ports that devices can use", async () => {
    const listener = (port: number, protocol: string, hasTls: boolean, allow = ["devices"]) => ({
      port,
      protocol,
      hasTls,
      allow,
    });
    discovery({
      broker: { host: "0.0.0.0", port: 8883, hasTls: true },
      listeners: [
        listener(1, "mqtt", false, []),
        listener(2, "mqtt", true),
        listener(3, "http", false),
        listener(4, "mqtt", false),
      ],
    });
    await setup("");
    has("Setup (pressed)[Devices] [Alert rules]");
    has(`Connect a device Create a password<#/setup?part=access> for the device. In the device's MQTT settings, enter that log-in,
      the host gateway.test and the port 8883, with TLS. Another vendor's device that has no TLS can use the port 4. The port 3 takes readings by HTTP. A Tardigrade`);
    has("A device is listed here");
    lacks("turned away");
    discovery({ broker: { host: "127.0.0.1", port: 1883 } });
    await setStore({ session: { role: "admin", authentication: false } });
    expect(await isReadEvery(2 * SECOND, "api/discovery")).toBe(true);
    has(
      "Until then, everybody on this machine is an admin. The broker accepts connections only from this machine.",
    );
    has("the host 127.0.0.1 and the port 1883. A Tardigrade");
    await logInAs("operator");
    shows("Setup This needs the role admin Ask an admin of this site to make the change.");
  });

  test("lists refused clients, and reads a family although the restart cuts the answer off", async () => {
    const families = [
      { family: "shelly", unread: ["plug"] },
      { family: "homie", unread: [] },
      { family: "ttn", unread: [], isRead: true },
    ];
    discovery({
      families,
      refused: [
        {
          address: "h",
          port: 1,
          clientId: "c",
          cause: "No password.",
          advice: "Run `add`.",
          count: 2,
          lastMs: NOW_MS,
        },
      ],
    });
    await setup("devices");
    has("Connect a device Connect the device to the external broker");
    shows(
      `Shelly Found: plug (primary)[Read] Homie [Read] The Things Stack (good) being read
      A client at h: No password. Run add. 2 attempts on port 1, last at 2026-03-01 12:00:00, with the client id c`,
      ".rows, .status",
    );
    shows("add", ".rows code");
    serve({ "POST api/config/families": refusal("X", "Not now.") });
    await click("Read Homie");
    shows("Not now.", ".status, .failure");
    serve({ "POST api/config/families": unreachable });
    await click("Read Shelly");
    shows("Waiting for the gateway to restart …", ".status, .failure");
    expect(writes()[1]).toEqual(["POST api/config/families", { family: "shelly" }]);
  });
});

describe("the lists of the configuration", () => {
  const ROUTE = "PATCH api/config/alerts";
  const lists = (entries: Record<string, object[]>, names = "name") =>
    serve({
      [ROUTE]: SAVED,
      "api/config/alerts": Object.fromEntries(
        Object.entries(entries).map(([list, all]) => [list, { schema: schemaOf(names), entries: all }]),
      ),
    });

  test("add an entry under a free name, edit one and remove one", async () => {
    await given({ devices: [device("a", { place: "barn" }), device("b")] });
    lists({ maintenance: [{ name: "rule", fromTime: "02:00" }] }, "name fromTime place");
    await setup("maintenance");
    has("1 window [Add a window] rule From time: 02:00 [Edit] [Remove] Nobody");
    await click("Add a window");
    expect([offered("Place"), offered("Name")]).toEqual([["barn"], []]);
    await click("Save");
    has("[Add a window] rule From time: 02:00 [Edit] [Remove] The change is saved.");
    await click("Edit rule");
    await fill({ Name: "night" });
    await click("Save");
    hold(ROUTE);
    await click("Remove the window rule");
    lacks("is saved");
    const before = { name: "rule", fromTime: "02:00" };
    expect(writes().map(([, body]) => body)).toEqual([
      { list: "maintenance", entry: { name: "rule-2" } },
      { list: "maintenance", replaces: "rule", before, entry: { name: "night", fromTime: "02:00" } },
      { list: "maintenance", replaces: "rule", before },
    ]);
    expect(reads("api/config")).toHaveLength(4);
  });

  test("tell an output from an interlock, and suggest a device's values for a formula", async () => {
    await given({ devices: [device("a", { metrics: [metric("air-temp", 1)], reported: { fan: true } })] });
    const holder = [{ name: "x", state: "fan", while: "1 + 1 > 1" }];
    lists(
      { automations: [], outputs: holder, interlocks: holder, computed: [], variables: [] },
      "device formula initial min choices",
    );
    await setup("automations");
    shows(
      "0 automations [Add an automation] 1 controlled output [Add a controlled output] While 1 + 1 > 1, set fan to on. 1 interlock [Add an interlock] While 1 + 1 > 1, force fan to off.",
      ".heading, small",
    );
    await click("Computed values");
    await click("Add a computed value");
    await fill({ Device: "a" });
    expect([offered("Device"), offered("Formula")]).toEqual([["a"], ["fan", "air_temp"]]);
    await click("Variables");
    await click("Add a variable");
    await fill({ Initial: "5" });
    shows("Formula Choices", "details label");
  });

  test("send a test to all receivers", async () => {
    lists({ receivers: [] });
    await setup("receivers");
    for (const [receivers, shown] of [
      [[], "Add a receiver first."],
      [
        [
          { receiver: "a", ok: true },
          { receiver: "b", reason: "Refused." },
        ],
        "(good) a accepted the test. (bad) b did not get the test: Refused.",
      ],
    ] as const) {
      const answer = hold("POST api/receivers/test");
      await click("Send a test to all receivers");
      shows("", '[role="status"]');
      await answer({ receivers });
      shows(shown, '[role="status"]');
    }
  });
});

describe("access", () => {
  const users = [
    { name: "ann", role: "admin", shownTo: "anonymous" },
    { name: "b/c", role: "viewer", sites: ["s"], shownTo: "ann" },
  ];
  const ends = [undefined, NOW_MS, NOW_MS + 1];
  const token = { name: "ci", role: "viewer" };
  const tokens = ends.map((expiresMs, n) => ({ ...token, id: `t${n}`, expiresMs }));

  test("begins with the first admin, who is then logged in", async () => {
    serve({ "POST api/users": {}, "POST api/session": {} });
    await inFleet(true);
    await setStore({ session: { role: "admin", authentication: false } });
    await setup("access");
    has("for the dashboard and the API. Name {} Password {} (primary)[Create and log in]");
    await fill({ Name: "ann", Password: "secret" });
    await click("Create and log in");
    expect([writes(), reads("fleet")]).toEqual([
      [
        ["POST api/users", { name: "ann", password: "secret", role: "admin" }],
        ["POST api/session", { user: "ann", password: "secret" }],
      ],
      ["the whole fleet"],
    ]);
  });

  test("lists users, tokens and device passwords, and at a fleet server the users of its file", async () => {
    serve({
      "api/access": {
        users,
        tokens,
        devices: [{ id: "d", topics: ["x", "y"] }],
        suspended: "Paused.",
        configured: [users[0]],
      },
    });
    await setup("access");
    has(`Paused. 2 users [Add a user] ann admin [Edit] [Revoke] b/c viewer of s · set by ann [Edit] [Revoke]
      3 tokens [Add a token] ci viewer · t0 · never expires [Revoke] ci viewer · t1 · expired 2026-03-01 12:00:00 [Revoke]
      ci viewer · t2 · expires 2026-03-01 12:00:00 [Revoke] 1 device password [Add a device password] d x, y [Revoke]`);
    await inFleet(true);
    shows("2 users 3 tokens 1 user in fleet.yaml", "h2");
  });

  test("shows a new token once, changes a user and revokes one", async () => {
    serve({
      "api/access": { users: [users[0], { ...users[1], tags: ["acme"] }], tokens: [], devices: [] },
      "POST api/tokens": { ...SAVED, secret: "s3" },
      "PATCH api/users/b%2Fc": SAVED,
    });
    await setup("access");
    await click("Add a token");
    await fill({ Name: "ci" });
    await click("Save");
    has("[Add a token] The change is saved. Copy the token now. It is not shown again. {s3}");
    await click("Edit b/c");
    shows("Role {viewer} Tags {acme} (primary)[Save] [Cancel]", "form");
    await fill({ Tags: "" });
    await click("Save");
    await click("Revoke the user ann");
    has("[Add a user] ann");
    expect(writes()).toEqual([
      ["POST api/tokens", { name: "ci" }],
      ["PATCH api/users/b%2Fc", { role: "viewer", tags: ["*"] }],
      ["DELETE api/users/ann", undefined],
    ]);
    expect(reads("api/access")).toHaveLength(4);
  });
});

test("a backup is saved under the site's name, and a gateway becomes a node that invites others", async () => {
  serve({
    "POST api/backups": new Blob(["data"]),
    "POST api/site": {},
    "POST api/site/invitations": { command: "tardi join x" },
  });
  await given({ info: { site: "home" } });
  await setup("site");
  expect(await download("Download a backup")).toEqual(["home-2026-03-01-12-00-00.tar.gz", "data"]);
  shows("home-2026-03-01-12-00-00.tar.gz has 4 B.", ".status");
  await click("Make this the first node");
  has("Waiting for the gateway to restart …");
  await given({ info: { shared: {} } });
  await click("Invite a node");
  has("within a day. {tardi join x}");
});

describe("the firmware", () => {
  const rollout = (id: number, state: string, more = {}) => ({
    id,
    state,
    firmware: "app 2",
    target: "tag:t",
    by: "ann",
    startedMs: NOW_MS,
    sinceMs: NOW_MS,
    watchMs: HOUR,
    waves: [],
    problems: [],
    ...more,
  });

  const leftOut = {
    kind: "left-out",
    text: "<b>Unfit.</b>",
    count: 2,
    devices: [{ device: "b", detail: "is 7" }],
  };

  test("names the devices that were left out, and can ignore holds and end the keeping", async () => {
    const problems = [{ device: "b", problem: "Twice.", isLeftOut: true }];
    const more = { waves: [{ held: 1 }], isKept: true, leftOut: [leftOut], problems };
    serve({
      "api/firmware": { releases: [], rollouts: [rollout(1, "paused", more)] },
      "PATCH api/rollouts/1": {},
    });
    await show(Firmware);
    has(
      "of tag:t get this release once the rollout is done. Canary 1 held Left out <b>Unfit.</b> b<#/device/b>",
    );
    browser.agrees = true;
    await click("ignore holds");
    await click("stop keeping");
    expect(writes().map(([, body]) => body)).toEqual([
      { action: "resume", ignoreHolds: true },
      { action: "unkeep" },
    ]);
  });

  test("has open rollouts on top, each with its waves", async () => {
    const waves = {
      wave: 1,
      waves: [{ updated: 1 }, { waiting: 2, failed: 1, trial: 0 }, { untouched: 1 }],
      waveDevices: [["a"], ["b"]],
    };
    const more = {
      ...waves,
      reason: "Why.",
      comparison: { before: "app 1", changes: ["uses GP2"] },
      problems: [{ device: "b", problem: "Crashed." }],
    };
    serve({
      "api/firmware": {
        releases: [],
        rollouts: [rollout(1, "done", { wave: 0, waves: [{}] }), rollout(2, "watching", more)],
      },
      "PATCH api/rollouts/2": {},
    });
    await show(Firmware);
    shows(
      `app 2 to tag:t watching Rollout 2, started 12:00 by ann; this wave is evaluated at 13:00 Why. Compared with app 1, app 2 uses GP2
      Canary 1 updated a<#/device/a> (current) Wave 2 1 failed, 2 waiting b<#/device/b> and 2 more Wave 3 1 untouched
      b<#/device/b> Crashed. [pause] [revert] app 2 to tag:t (good) done Rollout 1, started 12:00 by ann Canary [revert]`,
      ".rollout",
    );
    has("No release yet");
    browser.agrees = false;
    await click("revert");
    await click("pause");
    browser.agrees = true;
    await click("revert");
    expect([writes().map(([, body]) => body), reads("api/firmware").length]).toEqual([
      [{ action: "pause" }, { action: "revert" }],
      3,
    ]);
    expect(await isReadEvery(2 * SECOND, "api/firmware")).toBe(true);
  });

  test("is uploaded, and rolled out to devices that can be updated", async () => {
    await given({ devices: [device("a", { firmware: {}, tags: ["t"] }), device("b", { tags: ["u"] })] });
    const releases = ["1", "2"].map((version) => ({
      id: `r${version}`,
      name: "app",
      version,
      devices: 1,
      boards: ["pico"],
    }));
    serve({
      "api/firmware": { releases, rollouts: [], flashed: [{ firmware: "app 0", devices: 2 }] },
      "api/rollout-plan": {
        firmware: "app 2",
        target: "tag:t",
        builds: [],
        running: 0,
        leftOut: 1,
        findings: [leftOut],
      },
      "POST api/releases": { id: "r2" },
      "POST api/rollouts": {},
    });
    await show(Firmware);
    has("Releases app 1 runs on 1 device r1, for pico");
    has("app 0 runs on 2 devices flashed by cable");
    has(
      "Add a release {} Release {app 1} To {choose} Watch each wave {10 min} (primary)(disabled)[Roll out]",
    );
    expect(offered("To")).toEqual(["choose", "tag:t", "a"]);
    const file = new Blob(["wasm"]);
    await fill({ "Add a release": file, To: "tag:t" });
    has(
      "no device takes it, and 1 is left out. Left out <b>Unfit.</b> b<#/device/b> is 7 and 1 more (primary)[Roll out]",
    );
    await click("Roll out");
    expect([writes(), reads("api/firmware").length]).toEqual([
      [
        ["POST api/releases", file],
        ["POST api/rollouts", { release: "r2", target: "tag:t", watchMs: 600_000 }],
      ],
      3,
    ]);
    await logInAs("viewer");
    has("(disabled)[Roll out] Your role");
  });

  test("tells two signings of one version apart", async () => {
    const releases = ["1", "2", "2"].map((version, at) => ({
      id: `r${at}`,
      name: "app",
      version,
      devices: 0,
      boards: [],
    }));
    serve({ "api/firmware": { releases, rollouts: [] } });
    await show(Firmware);
    expect(offered("Release")).toEqual(["app 1", "app 2 (r1)", "app 2 (r2)"]);
  });

  test("has new boards accepted or refused", async () => {
    const board = (id: string, standing: string) => ({
      device: id,
      standing,
      key: `${id}0123456789abcdefgh`,
    });
    serve({
      "api/enrolment": { boards: [board("a", "waiting"), board("b", "waiting"), board("b", "accepted")] },
      "PATCH api/enrolment": {},
    });
    await show(WaitingBoards);
    shows(
      "a key a0123456789abcde [Accept] [Refuse] b key b0123456789abcde would replace the existing board with that name [Accept] [Refuse]",
      "li",
    );
    serve({ "api/enrolment": { boards: [] } });
    await click("Refuse a");
    expect(writes()).toEqual([["PATCH api/enrolment", board("a", "revoked")]]);
    shows("");
  });
});
