/** What a node that joins is given, what it checks, and what a used folder may bring along. */

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Admission } from "../../../../host/cluster/members/greeting.ts";
import type { Member } from "../../../../host/cluster/members/member.ts";
import { configOf } from "../../../../host/config/config-file.ts";
import { loadConfig } from "../../../../host/config/load.ts";
import { readMembership } from "../../../../host/config/membership-file.ts";
import { embeddedUrl } from "../../../../host/server/site/broker-url.ts";
import { leaseOf } from "../../../../host/server/site/device-ownership.ts";
import { aloneCommand } from "../../../../host/server/site/going-alone.ts";
import { beginSite, createInvitation } from "../../../../host/server/site/inviting.ts";
import { checkAlerts, checkBroker, configure, takeUp } from "../../../../host/server/site/joining.ts";
import { settingsFor } from "../../../../host/server/site/settings/common-keys.ts";
import { examineFolder, setCredentialsAside } from "../../../../host/server/site/used-folder.ts";
import { outputOf } from "../../../support/command-line.ts";
import { enterFolderWith, folderWith } from "../../../support/folder-with.ts";
import { standIn } from "../../../support/stand-in.ts";

const RULE = { name: "warm", metric: "t", above: 1 };
const admission = (settings: object) => standIn<Admission>({ settings });
const at = (address: string) => standIn<Member>({ address });
const given = (text: string, address = "192.0.2.7:7300") =>
  settingsFor(
    loadConfig(text, "t", { PASS: "p" }, () => ({ people: true, clients: true })),
    at(address),
  );
const WITNESS = JSON.stringify({ version: 1, gateway: "w", members: [], isWitness: true });

test("the site's settings become the node's file, unless it has one", async () => {
  enterFolderWith();
  expect(await outputOf(() => configure(admission({ site: "farm", alerts: { rules: [RULE] } })))).toContain(
    "Wrote",
  );
  expect(await outputOf(() => configure(admission({ site: "other" })))).toMatch(
    /was not changed.*site: other/s,
  );
  expect(configOf(undefined).config).toMatchObject({ site: "farm", alerts: { rules: [RULE] } });
  await outputOf(() => configure(admission({ site: "farm" }), "plain.yaml"));
  expect(readFileSync("plain.yaml", "utf8")).toBe("site: farm\n");
});

test.each([
  ["{}", "embedded", /reachable only from this machine/],
  ["{ host: 0.0.0.0, tls: false, username: u, password: p }", "embedded", /^$/],
  ["{ mode: external, url: 'mqtt://b' }", "external", /^$/],
  ["{}", "external", /the site's nodes use mqtt.mode external/],
])("a node with the broker %s in a site that is %s", async (mqtt, mode, said) => {
  enterFolderWith({ "tardigrade.yaml": `mqtt: ${mqtt}` });
  expect(await outputOf(() => checkBroker(admission({ mqtt: { mode } }), {})).catch(String)).toMatch(said);
});

test("a node is told which of the site's rules it lacks", async () => {
  enterFolderWith({
    "tardigrade.yaml": JSON.stringify({ alerts: { rules: [RULE, { ...RULE, name: "own" }] } }),
  });
  const check = (alerts?: object) => outputOf(() => checkAlerts(admission({ alerts }), {}));
  expect([await check(), await check({ rules: [RULE] })]).toEqual(["", ""]);
  expect(await check({ rules: [RULE, { name: "cold" }] })).toContain("lacks the site's alerts.rules cold,");
});

test.each([
  [
    "mqtt: { host: 192.0.2.7, tls: false }",
    { mqtt: { mode: "embedded", host: "0.0.0.0", port: 1883, tls: false } },
  ],
  ["mqtt: { host: '2001:db8::1', tls: false }", { mqtt: { host: "::" } }],
  ["mqtt: { host: 0.0.0.0, tls: { cert: c, key: k } }", { mqtt: { host: "127.0.0.1" } }],
  [
    "authority: {}\nhttp: { host: 0.0.0.0, tls: { cert: auto, key: auto } }",
    { http: { host: "0.0.0.0", port: 8080, tls: { cert: "auto" } } },
  ],
  [
    "mqtt: { mode: external, url: 'mqtt://localhost:1', username: u, passwordEnv: PASS }",
    { mqtt: { url: "mqtt://192.0.2.7:1", password: "p" } },
  ],
  ["forward: { url: 'mqtt://cloud' }", { forward: { url: "mqtt://cloud" } }],
  ["plain: { families: [homie] }", { plain: { families: ["homie"] } }],
  [
    "plain: { rules: [{ family: m, topic: 'm/{device}', fields: [{ path: n, metric: n }] }] }",
    { plain: { rules: [{ family: "m" }] } },
  ],
  ["store: { history: { rawDays: 9 } }", { store: { history: { rawDays: 9 } } }],
  ["store: { history: { maxMb: 9 } }", { store: { history: { maxMb: 9 } } }],
  [
    "alerts: { receivers: [{ name: r, type: webhook, url: 'http://127.0.0.1/x' }] }",
    { alerts: { receivers: [{ url: "http://192.0.2.7/x" }] } },
  ],
  [
    "mqtt: { tls: { cert: c, key: k }, listeners: [{ port: 1, tls: false, host: '::' }, { port: 2, tls: false, host: 192.0.2.7 }, { port: 3, tls: true }] }",
    {
      mqtt: {
        listeners: [
          { port: 1, host: "::" },
          { port: 2, host: "127.0.0.1" },
        ],
      },
    },
  ],
])("a node with %s passes on %j", (text, settings) => expect(given(text)).toMatchObject(settings));

test("a node passes on no defaults of sections that it does not use, and no variable's name", () => {
  expect(
    Object.keys(given("")).filter((key) => /plain|store|http|alerts|meanings|prometheus/.test(key)),
  ).toEqual([]);
  const { forward } = given(
    "forward: { url: 'mqtt://localhost', username: u, passwordEnv: PASS }",
    "[2001:db8::1]:7300",
  );
  expect(forward).toMatchObject({ url: "mqtt://[2001:db8::1]", password: "p" });
  expect(forward).not.toHaveProperty("passwordEnv");
});

test.each([
  [{ host: "127.0.0.1" }, "192.0.2.7:1", undefined],
  [{ host: "127.0.0.1" }, "127.0.0.1:1", "mqtt://127.0.0.1:5"],
  [{ host: "0.0.0.0", tls: {} }, "192.0.2.7:1", "mqtts://192.0.2.7:5"],
  [{ host: "::" }, "[2001:db8::1]:1", "mqtt://[2001:db8::1]:5"],
  [{ host: "192.0.2.8" }, "192.0.2.7:1", "mqtt://192.0.2.8:5"],
])("a broker with %j on the node %s is reached at %s", (mqtt, address, url) =>
  expect(embeddedUrl(standIn({ port: 5, ...mqtt }), at(address))).toBe(url),
);

test("a lease takes four fifths of the time for a takeover, and at least a second", () => {
  expect([leaseOf(10), leaseOf(1).leaseMs]).toEqual([{ leaseMs: 8000, renewals: 8 }, 1000]);
});

test.each([
  [{}, false],
  [{ restored: "" }, true],
  [{ "member/member.json": "" }, true],
])("the folder %j has old credentials: %s", async (files, hasOldCredentials) => {
  expect(await examineFolder(folderWith(files))).toEqual({ devices: [], hasOldCredentials });
});

test("old credentials are set aside", async () => {
  const data = folderWith({ "access.json": '{"version":1,"users":[],"tokens":[],"devices":[]}' });
  expect([
    await outputOf(() => setCredentialsAside(data)),
    await outputOf(() => setCredentialsAside(data)),
  ]).toEqual([expect.stringContaining("before-join"), ""]);
  expect(
    ["authentication.json", "access.json.before-join"].filter((name) => !existsSync(join(data, name))),
  ).toEqual([]);
});

test("the first node of a site is its only member", async () => {
  const data = folderWith();
  const first = await beginSite(data, "farm", { name: "a", host: "::1" });
  expect(first).toEqual({
    version: 1,
    site: "farm",
    gateway: "a",
    node: 1,
    port: 7300,
    isFirst: true,
    host: "::1",
    members: [{ gateway: "a", node: 1, address: "[::1]:7300", fingerprint: expect.any(String) }],
  });
  expect(readMembership(data)).toEqual(first);
});

test.each([
  ["join", {}, "That is not an invitation"],
  ["invite", {}, "No gateway is running"],
  ["invite", { "data/member/member.json": WITNESS }, "A witness cannot invite"],
  ["alone", {}, "already runs alone"],
  ["alone", { "data/member/member.json": WITNESS }, "This is a witness"],
] as const)("the command %s in the folder %j is refused", async (command, files, words) => {
  enterFolderWith(files);
  await expect(
    { join: () => takeUp("nonsense", {}), invite: () => createInvitation({}), alone: () => aloneCommand({}) }[
      command
    ](),
  ).rejects.toThrow(words);
});
