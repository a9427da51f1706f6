// @module-tag slow
// @module-tag own-process
/** The commands that work on a stopped gateway's folder: its settings, its log-ins, its audit log and its keys. */

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test, vi } from "vitest";
import {
  list,
  revoke,
  tokenAdd,
  userAdd,
  userPassword,
  userRole,
} from "../../../host/cli/access/access-commands.ts";
import { outputOf, scratchFolder, tardi } from "../../support/command-line.ts";
import {
  flat,
  jsonOf,
  NOW_MS,
  prints,
  says,
  scriptedGateway,
  times,
} from "../../support/scripted-gateway.ts";

const gateway = scriptedGateway();
const scratch = scratchFolder();

/** Returns the option that names a new folder's configuration. */
function folderWith(name: string, yaml: string): { readonly at: string; readonly file: string } {
  const file = join(scratch, name, "tardigrade.yaml");
  mkdirSync(join(scratch, name));
  writeFileSync(file, `site: home\ndata: ${join(scratch, name, "data")}\n${yaml}`);
  return { at: `--config ${file}`, file };
}

describe("accounts", () => {
  const DAY_MS = 86_400_000;
  const createdMs = NOW_MS - 5000;
  const users = [
    { name: "ann", role: "admin", createdMs },
    { name: "bob", role: "viewer", sites: ["s"], createdMs, shownTo: "ann" },
  ];
  const tokens = [undefined, NOW_MS, NOW_MS + DAY_MS].map((expiresMs, at) => ({
    id: `t${at}`,
    name: "ci",
    role: "viewer",
    createdMs,
    expiresMs,
  }));
  const accounts = (more: object = {}) => ({
    fleet: Object({ read: () => ({ users, tokens, devices: [] }), ...more }),
  });

  test("are listed with their sites and their ends", async () => {
    await prints(
      () => list("user", accounts()),
      "name role sites created ann admin * 5 s ago bob viewer s 5 s ago",
    );
    await prints(
      () => list("token", accounts()),
      `id name role sites created expires creator t0 ci viewer * 5 s ago never unknown
      t1 ci viewer * 5 s ago expired unknown t2 ci viewer * 5 s ago in 1 d unknown`,
    );
    await prints(
      () => list("user", accounts({ read: () => ({ users: [], tokens: [] }) })),
      "There is no user. Add one with `tardi fleet user add NAME --role ROLE`.",
    );
  });

  test("show a secret once, and only if it was generated", async () => {
    const changeUser = vi.fn();
    const place = accounts({
      addUser: () => "pw",
      setPassword: () => undefined,
      addToken: () => ({ id: "t", token: "s3" }),
      changeUser,
    });
    await prints(
      () => userAdd(" Eve", { ...place, role: "admin" }),
      "User eve has the role admin. Password (shown only once): pw",
    );
    await prints(
      () => userAdd("eve", { ...place, role: "admin", json: true }),
      '{ "name": "eve", "role": "admin", "password": "pw" }',
    );
    await prints(() => userPassword("eve", { ...place, json: true }), '{ "name": "eve" }');
    expect(await outputOf(() => userPassword("eve", place))).toMatch(
      /^User eve has a new password.*seconds.\n$/,
    );
    await prints(
      () => tokenAdd("ci", { ...place, role: "viewer", days: 7 }),
      "Token t (ci) has the role viewer for 7 days. Token (shown only once): s3",
    );
    await prints(
      () => userRole("eve", "viewer", { ...place, sites: ["s"] }),
      "User eve now has the role viewer for these sites: s.",
    );
    await prints(
      () => userRole("eve", "viewer", { ...place, json: true }),
      '{ "name": "eve", "role": "viewer" }',
    );
    const generating = accounts({ setPassword: () => "pw" });
    expect(await outputOf(() => userPassword("eve", generating))).toMatch(/once\): pw\n$/);
    await prints(
      () => userPassword("eve", { ...generating, json: true }),
      `{ "name": "eve", "password": "pw" }`,
    );
    expect(changeUser.mock.calls[0]).toEqual(["eve", { role: "viewer", sites: ["s"] }]);
    await expect(userAdd("eve", { ...place, role: "boss" })).rejects.toThrow('"boss" is not a role');
  });

  test.each([
    ["bob", {}, "seconds.\n", ["bob"]],
    ["ann", {}, "Then repeat this command with --all to revoke the rest.\n", ["ann"]],
    [
      "ann",
      { all: true },
      "These are revoked too:\n  the password of the user bob (viewer)\n",
      ["ann", "bob"],
    ],
    ["bob", { json: true }, '"revoked": "bob"\n}\n', ["bob"]],
  ])("revoking %s with %j names what that person may still know", async (name, options, end, revoked) => {
    const gone: string[] = [];
    const printed = await outputOf(() =>
      revoke("user", name, {
        ...accounts({ revoke: (_kind: string, id: string) => gone.push(id) }),
        ...options,
      }),
    );
    expect([printed.slice(-end.length), gone]).toEqual([end, revoked]);
  });

  test("of devices are added, given a new password and revoked, and the audit log has each step", async () => {
    const { at } = folderWith("devices", "");
    await says(`device list ${at}`, "There is no device. Add one with `tardi device add NAME --data");
    expect(flat(await tardi(`device add a --topic x/# --topic y ${at}`))).toMatch(
      /^Device a logs in to MQTT with user name a. Password \(shown only once\): [A-Za-z\d]{20}$/,
    );
    await prints(`device list ${at}`, "id topics created a x/# y 0 s ago");
    await prints(
      `access show ${at}`,
      "interface state credentials HTTP no log-in on this machine 0 users, 0 tokens MQTT log-in required 0 users, 1 device",
    );
    expect(await jsonOf(`device rekey a ${at}`)).toEqual({
      id: "a",
      username: "a",
      password: expect.any(String),
    });
    await says(`device revoke a ${at}`, "The device a is revoked.");
    expect(await jsonOf(`access open ${at}`)).toEqual({ http: false, mqtt: false });
    expect(await jsonOf(`access show ${at}`)).toMatchObject({ mqtt: false });
    expect(flat(await tardi(`audit rekey --via cli --limit 1 ${at}`))).toMatch(
      /ended 2026-03-01 12:00:00 .*rekey a ok Showing the newest 1 entries; raise --limit to see more.$/,
    );
    for (const filter of [
      "--failed",
      "--via http",
      "--who nobody-at-all",
      "--device zz",
      "--on 2026-03-02",
      "zz",
    ])
      expect(await jsonOf(`audit ${filter} ${at}`)).toEqual({ entries: [] });
    await prints(`audit zz ${at}`, "No audit entry matches.");
    await says(`audit --via post ${at}`, "--via post is not a known interface");
    expect(flat(await tardi(`audit check ${at}`))).toMatch(/^whole: 4 entries latest digest of \S+ \w+$/);
    await says(`audit export ${join(scratch, "audit.csv")} ${at}`, "Wrote 4 entries");
  });
});

describe("settings", () => {
  test("are set, shown with their origin, listed in their history and rolled back", async () => {
    const { at } = folderWith("settings", "");
    const LATER = "is saved; no running gateway has applied it, so it takes effect at the next start.";
    await says(`config history ${at}`, "No setting has been changed yet");
    await says(`config set log.level debug mqtt.port ${at}`, "mqtt.port has no value");
    await says(`config set log.level debug mqtt.port 1884 ${at}`, `Version 1 ${LATER}`);
    await says(`config set mqtt.port 1884 ${at}`, "Nothing to change");
    expect(await jsonOf(`config set mqtt.port 1884 ${at}`)).toEqual({ version: 0, applied: "already" });
    await prints(`config get mqtt.port ${at}`, "key value from mqtt.port 1884 set");
    // A change is counted from the version in force, and the gateway has not started yet.
    expect(await jsonOf(`config unset mqtt.port ${at}`)).toMatchObject({
      version: 2,
      applied: "at the next start",
      changes: [{ key: "log.level", before: "info", after: "debug" }],
    });
    await says(`config rollback 0 ${at}`, `Version 3 ${LATER}`);
    expect((await tardi(`config history ${at}`)).split("\n").slice(1, 3).map(flat)).toEqual([
      expect.stringMatching(/^3 2026-03-01T12:00:00Z .* waiting back to version 0$/),
      expect.stringMatching(/^2 2026-03-01T12:00:00Z .* log.level info → debug$/),
    ]);
    expect(await jsonOf(`config history ${at}`)).toMatchObject([{ number: 3 }, { number: 2 }, { number: 1 }]);
    await tardi(`config set homeAssistant.prefix ${"x".repeat(61)} ${at}`);
    await says(`config history ${at}`, `→ ${"x".repeat(60)}…`);
    await says(`config set mqtt.port [1 ${at}`, "The value of mqtt.port cannot be read");
  });

  test("that differ from the file are shown by their side, and are pulled or overwritten", async () => {
    const { at, file } = folderWith("sides", "log:\n  level: warn\n");
    const edit = (from: string, to: string) =>
      writeFileSync(file, readFileSync(file, "utf8").replace(from, to));
    const keysOf = async (line: string) => {
      const all = JSON.parse(
        (await tardi(`config ${line} ${at} --json`)).replace(/^Warning.*\n|exit 1$/gm, ""),
      );
      return Object.values<{ key: string }[]>(all).map((some) => some.map(({ key }) => key).join());
    };
    gateway.answers.differences = [];
    await says(`config apply ${at}`, "No edits were applied.");
    expect(await tardi(`config diff --exit-code ${at}`)).toMatch(/The gateway has what .* says.\n$/);
    await tardi(`config set log.level debug mqtt.port 1884 ${at}`);
    edit("warn", "error");
    await says(`config diff ${at}`, 'log.level file: "error" gateway: "debug"');
    expect(
      [
        await tardi(`config diff ${at}`),
        await tardi(`config diff --exit-code ${at}`),
        await tardi(`config apply ${at}`),
      ].map((text) => text.endsWith("exit 1")),
    ).toEqual([false, true, true]);
    expect(await keysOf("apply --force")).toEqual(["log.level", "mqtt.port"]);
    await says(`config apply --reset ${at}`, "These edits were applied: log.level mqtt.port (removed)");
    await tardi(`config set log.level debug mqtt.port 1885 ${at}`);
    edit("error", "trace");
    expect(await keysOf("pull")).toEqual(["mqtt.port", "log.level"]);
    expect(await tardi(`config pull --force ${at}`)).toMatch(/These edits were pulled:\n {2}log.level\n$/);
    expect(readFileSync(file, "utf8")).toMatch(/level: debug.*port: 1885/s);
  });
});

test("keys for PBFT come with the lines that try them", async () => {
  const linesOf = async (nodes: number) =>
    (await tardi(`cluster keys ${join(scratch, `keys${nodes}`)} --nodes ${nodes}`))
      .split("\n")
      .filter((line) => line.startsWith("  "))
      .map((line) => flat(line.replace(/ --key \S+/, "")));
  expect(await linesOf(4)).toEqual([
    ...times(4, (at) => `tardi cluster run --consensus pbft --id ${at + 1}`),
    "tardi cluster put greeting hello",
  ]);
  expect((await linesOf(7)).slice(-2)).toEqual([
    expect.stringMatching(/--id 7 --node 1=.* --node 7=127.0.0.1:7107\/127.0.0.1:7207$/),
    expect.stringMatching(/hello --endpoint 127.0.0.1:7201 .*:7207$/),
  ]);
});

test("a log-in is checked at the gateway, remembered, and forgotten", async () => {
  vi.stubEnv("TARDIGRADE_LOGIN", join(scratch, "login", "login.json"));
  vi.stubEnv("TARDIGRADE_MQTT_PASSWORD", "s3");
  await says("login", "No log-in is remembered.");
  await says("login ann@plant.test", "Leave the user out of the URL");
  await says("login plant.test", "No answer to health.");
  await prints("logout", "No log-in was remembered.");
  gateway.answers = { health: {}, devices: [] };
  const WHERE = "Commands go to site s at mqtt://plant.test, as ann.";
  await says(
    "login plant.test --site s --username ann --ca ca.pem",
    `${WHERE} The password is saved unencrypted`,
  );
  expect(JSON.parse(readFileSync(join(scratch, "login", "login.json"), "utf8"))).toMatchObject({
    password: "s3",
    tls: { ca: join(process.cwd(), "ca.pem") },
  });
  await prints("login", WHERE);
  await says(
    "devices",
    "Site s at mqtt://plant.test No device has connected to site s yet. Connect one to mqtt://plant.test,",
  );
  expect(await tardi("devices --site other")).not.toContain("plant.test");
  await prints("logout", "The log-in is forgotten.");
});

test("gateway init says what it has set up, and its authority is rotated in three steps", async () => {
  const { at } = folderWith("authority", "");
  await says(`authority list ${at}`, "has no certificate authority");
  expect(flat(await tardi(`gateway init ${at}`))).toMatch(
    /^Added TLS to .* From its next start.* Third-party devices .* Its certificate is valid .* must trust .* User admin has the role admin. Password \(shown only once\): \S+ Give each device/,
  );
  const states = async (verb: string) =>
    Object(await jsonOf(`authority ${verb} ${at}`))
      .authorities.map(
        ({ state, isUsedHere }: Record<string, unknown>) => `${state}${isUsedHere ? " here" : ""}`,
      )
      .sort();
  const [, id = ""] = /tardi authority switch (\S+)/.exec(await tardi(`authority rotate ${at}`)) ?? [];
  await says(`authority list ${at}`, `${id} new no`);
  expect(await states("rotate")).toEqual(["in use here", "new"]);
  await says(`authority switch ${id} ${at}`, "within about 15 seconds. You can still switch back.");
  expect((await tardi(`authority export ${id} ${at}`)).match(/BEGIN CERTIFICATE/g)).toHaveLength(1);
  await says(`authority retire ${at}`, `${id} in use yes Clients trust the retired authorities until`);
  expect(await states("list")).toEqual(["in use here"]);
  expect(await tardi(`authority switch ${id} ${at}`)).not.toContain("switch back");
});

test.each([
  ["", "npm test npx tardi dev"],
  ["--driver", "npx tardi dev npm pack # makes the package that other projects install"],
  [
    "--board pico-w",
    "# needs the Pico SDK npx tardi wifi set DEVICE --board pico-w --network NAME --gateway HOST --ca FILE",
  ],
  [
    "--board esp32",
    "# needs ESP-IDF npx tardi wifi set DEVICE --board esp32 --port PORT --network NAME --gateway HOST --ca FILE",
  ],
])("init %s ends with its next steps, and overwrites no project", async (flags, end) => {
  const folder = join(scratch, `project${flags.replaceAll(" ", "")}`);
  mkdirSync(folder);
  writeFileSync(join(folder, "package.json"), JSON.stringify({ dependencies: { tardigrade: "1" } }));
  const printed = flat(await tardi(`init ${folder} ${flags}`));
  expect([printed.includes(": npm install npm test"), printed.slice(-end.length)]).toEqual([true, end]);
  await says(`init ${folder} ${flags}`, "already contains");
});
