/** What access.json may contain, at the limit of each field, and the changes that it takes. */
import { expect, test } from "vitest";
import {
  type AccessFile,
  type DeviceCredential,
  EMPTY_ACCESS,
  isSafeFilter,
  parseAccess,
  type Token,
  type User,
  withDevice,
  withNewKey,
  without,
  withPassword,
  withSites,
  withToken,
  withUser,
} from "../../../host/access/access-file.ts";
import { Accounts } from "../../../host/access/accounts.ts";
import { networkOf } from "../../../host/access/network-of.ts";
import { standIn } from "../../support/stand-in.ts";

const HEX = "ab".repeat(8);
const PASSWORD = { salt: HEX, hash: HEX, n: 131_072, r: 16, p: 4 };
const USER: User = { name: "anna", role: "admin", password: PASSWORD, mosquitto: "m", createdMs: 0 };
const TOKEN: Token = { id: "0123abcd", name: "ci", role: "viewer", hash: HEX, createdMs: 0, expiresMs: 5 };
const DEVICE: DeviceCredential = {
  id: "plug",
  hash: HEX,
  mosquitto: "m".repeat(512),
  topics: ["a/#"],
  createdMs: 0,
};
const FILE: AccessFile = { version: 1, users: [USER], tokens: [TOKEN], devices: [DEVICE] };
const parse = (file: unknown) => parseAccess(JSON.stringify(file), "f");

test("a file with every field at its limit is read", () => {
  const users = [
    USER,
    { ...USER, password: undefined, mosquitto: undefined },
    { ...USER, password: { ...PASSWORD, n: 1, r: 1, p: 1 } },
  ];
  const file = { ...FILE, users, tokens: Array(1000).fill(TOKEN) };
  expect(parse(file)).toEqual(file);
  for (const other of [null, 5, { ...FILE, version: 2 }])
    expect(() => parse(other)).toThrow("not in format version 1");
  for (const tokens of [{}, [null], Array(1001).fill(TOKEN)])
    expect(() => parse({ ...FILE, tokens })).toThrow("invalid list of tokens");
});

test.each([
  [
    "users",
    [
      { name: 5 },
      { name: "Anna" },
      { role: "root" },
      { mosquitto: "" },
      { createdMs: "0" },
      { password: null },
    ],
  ],
  [
    "users",
    [{ salt: "x" }, { hash: [HEX] }, { n: 131_073 }, { n: 0 }, { r: 17 }, { r: 1.5 }, { p: 5 }, { p: 0 }].map(
      (wrong) => ({ password: { ...PASSWORD, ...wrong } }),
    ),
  ],
  [
    "tokens",
    [
      { id: "0123abc" },
      { name: "" },
      { role: "root" },
      { hash: "ab" },
      { expiresMs: "5" },
      { createdMs: -1 },
    ],
  ],
  [
    "devices",
    [
      { id: "Plug" },
      { hash: "" },
      { mosquitto: "m".repeat(513) },
      { topics: "a" },
      { topics: ["a", 5] },
      { topics: ["#"] },
      { createdMs: -1 },
    ],
  ],
] as const)("one wrong field among the %s lets nobody in", (list, changes) => {
  for (const change of changes)
    expect(
      () => parse({ ...FILE, [list]: [...FILE[list], { ...FILE[list][0], ...change }] }),
      JSON.stringify(change),
    ).toThrow(`invalid list of ${list}`);
});

test("a filter must stay outside the gateway's topics", () => {
  const safe = ["a/+/b", "a/#", "tardis", "a".repeat(128)];
  expect(
    [...safe, "a".repeat(129), "a b", "/a", "tardi/x", "$SYS", "+/a", "a/#/b", "a/b+"].filter(isSafeFilter),
  ).toEqual(safe);
});

test("a name must be valid and free, and a list must have room", () => {
  const users = (count: number) => ({
    ...FILE,
    users: Array(count).fill(USER),
    tokens: Array(count).fill(TOKEN),
  });
  const two = {
    ...FILE,
    users: [USER, { ...USER, name: "ben" }],
    devices: [DEVICE, { ...DEVICE, id: "lamp" }],
  };
  const topics = (count: number) => ({ ...DEVICE, id: "new", topics: Array(count).fill("a") });
  expect([
    withUser(users(999), { ...USER, name: "new" }).users.length,
    withToken(users(999), TOKEN).tokens.length,
    withDevice(FILE, topics(8)).devices.length,
  ]).toEqual([1000, 1000, 2]);
  for (const [change, words] of [
    [() => withUser(two, { ...USER, name: "A" }), "not a valid name"],
    [() => withUser(two, USER), "anna already"],
    [() => withUser(two, { ...USER, name: "plug" }), "the id of a device"],
    [() => withUser(users(1000), { ...USER, name: "new" }), "1000 users"],
    [() => withToken(two, { ...TOKEN, name: "" }), "not a valid name"],
    [() => withToken(users(1000), TOKEN), "1000 tokens"],
    [() => withDevice(two, DEVICE), "plug already"],
    [() => withDevice(two, { ...DEVICE, id: "anna" }), "the name of a user"],
    [() => withDevice(two, topics(9)), "at most 8"],
    [() => withSites(two, "x", {}), "no user x"],
    [() => without(two, "token", "x"), "no token x"],
  ] as const)
    expect(change).toThrow(words);
  expect(withNewKey(two, "lamp", { hash: "new", mosquitto: "" }).devices.map(({ hash }) => hash)).toEqual([
    HEX,
    "new",
  ]);
  expect(withPassword(two, "ben", {}).users.map(({ mosquitto }) => mosquitto)).toEqual(["m", undefined]);
});

test("accounts change a user in one step, and say what they did", async () => {
  let file = EMPTY_ACCESS;
  const actions: string[] = [];
  const change = async (action: string, target: string, edit: (access: AccessFile) => AccessFile) => {
    file = edit(file);
    actions.push(`${action}: ${target}`);
  };
  const secrets = {
    secret: () => "made",
    id: () => "id",
    hash: () => "h",
    mosquittoHash: () => "m",
    hashPassword: async (text: string) => text,
  };
  const accounts = new Accounts(
    standIn({
      store: { change, findSites: async () => ["7"] },
      secrets,
      clock: { wallMs: () => 5 },
      shownTo: "me",
    }),
  );
  expect(await accounts.addUser("anna", "viewer", undefined, { sites: ["farm"] })).toBe("made");
  await accounts.changeUser("anna", { role: "admin" });
  expect(file.users).toEqual([
    {
      name: "anna",
      role: "admin",
      password: "made",
      mosquitto: "m",
      shownTo: "me",
      sites: ["7"],
      createdMs: 5,
    },
  ]);
  await accounts.changeUser("anna", { sites: ["*"], password: "a long chosen password" });
  expect(file.users).toEqual([
    { name: "anna", role: "admin", password: "a long chosen password", shownTo: "me", createdMs: 5 },
  ]);
  expect(await accounts.addToken("ci", "viewer", 2)).toEqual({
    id: "id",
    token: "tardi_id_made",
    expiresMs: 172_800_005,
  });
  expect(actions).toEqual([
    "user add: anna viewer farm",
    "user role: anna admin",
    "user role: anna *",
    "token add: id ci viewer",
  ]);
});

test.each([
  ["192.0.2.7", "192.0.2.7"],
  ["::FFFF:192.0.2.7", "192.0.2.7"],
  ["2001:0db8:1:2:3:4:5:6", "2001:db8:1:2::/64"],
  ["2001:db8::", "2001:db8:0:0::/64"],
  ["::1:2:3:4:5:6", "0:0:1:2::/64"],
  ["a::1:2:3:4:5%eth0", "a:0:0:1::/64"],
])("%s belongs to the network %s", (address, network) => expect(networkOf(address)).toBe(network));
