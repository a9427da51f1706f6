/** Who the broker lets in at which port, and why it refuses the others. */
import { expect, test } from "vitest";
import { AccessControl } from "../../../host/access/access-control.ts";
import { type BrokerLoginOptions, brokerLogin, isStillConnected } from "../../../host/access/broker-login.ts";
import { ANONYMOUS, nameOf } from "../../../host/access/principal.ts";
import type { BrokerLogin } from "../../../host/io/seams.ts";
import { standIn } from "../../support/stand-in.ts";

const SECRET = "s".repeat(43);
const TOKEN = `tardi_0123abcd_${SECRET}`;
const FILE = {
  users: [{ name: "anna", role: "admin", password: { hash: SECRET } }],
  tokens: [{ id: "0123abcd", name: "ci", role: "viewer", hash: SECRET }],
  devices: [
    { id: "board", hash: SECRET, topics: [] },
    { id: "plug", hash: SECRET, topics: ["a"] },
  ],
};

/** A secret is its own hash here. `taken` has the key of each failure, and a key in `full` has no room. */
function control(more: object = {}) {
  const [taken, full] = [[] as string[], new Set<string>()];
  const limiter = {
    take: (key: string) => taken.push(key),
    waitMs: (key: string) => (full.has(key) ? 1 : 0),
  };
  const secrets = {
    hash: (text: string) => text,
    matches: (a: string, b: string) => a === b,
    verifyPassword: async (a: string, b: { hash: string }) => a === b.hash,
  };
  const access = new AccessControl(
    standIn({
      access: () => FILE,
      authentication: () => ({}),
      noteRequired: () => {},
      nowMs: () => 0,
      secrets,
      failures: limiter,
      addressFailures: limiter,
      ...more,
    }),
  );
  return { access, taken, full };
}

async function verdict(login: object, options: Partial<BrokerLoginOptions> = {}): Promise<string> {
  let reason = "";
  const shared = { username: "all", isPassword: (given: string) => given === SECRET };
  const admit = brokerLogin({
    access: control().access,
    shared,
    required: false,
    onRefused: (_, why) => (reason = why),
    ...options,
  });
  const who = await admit(
    standIn<BrokerLogin>({ clientId: "any", password: SECRET, address: "a", ...login }),
  ).catch(() => "thrown");
  return typeof who === "string"
    ? `${who} ${reason}`
    : `${nameOf(who)}${"isNoBoard" in who ? " without tardi/" : ""}`;
}

test.each([
  [{}, undefined, "UNAUTHORIZED no-login"],
  [{ username: "Anna" }, ["users"], "anna"],
  [{ username: "anna", password: undefined }, undefined, "UNAUTHORIZED wrong-password"],
  [{ username: "anna", clientId: "board" }, undefined, "TOPIC_FOREIGN foreign-client-id"],
  [{ username: "anna" }, ["devices"], "UNAUTHORIZED users-not-allowed"],
  [{ username: "nobody" }, undefined, "UNAUTHORIZED unknown-name"],
  [{ username: "nobody" }, ["devices"], "UNAUTHORIZED unknown-name"],
  [{ username: "nobody", password: TOKEN }, ["boards"], "UNAUTHORIZED users-not-allowed"],
  [{ username: "all" }, ["shared"], "all"],
  [{ username: "all", password: "x" }, undefined, "UNAUTHORIZED wrong-password"],
  [{ username: "all", clientId: "board" }, undefined, "TOPIC_FOREIGN foreign-client-id"],
  [{ username: "board", clientId: "board" }, ["boards"], "device board"],
  [{ username: "board" }, undefined, "TOPIC_FOREIGN foreign-client-id"],
  [{ username: "board" }, ["devices"], "UNAUTHORIZED boards-not-allowed"],
  [{ username: "plug" }, ["devices"], "device plug without tardi/"],
  [
    { username: "plug", willTopic: "tardi/s/plug/availability" },
    ["devices"],
    "UNAUTHORIZED boards-not-allowed",
  ],
  [{ username: "plug", clientId: "tardi-gateway" }, undefined, "TOPIC_FOREIGN foreign-client-id"],
  [{ username: "plug", clientId: "board" }, undefined, "TOPIC_FOREIGN foreign-client-id"],
  [{ commonName: "anna" }, ["users"], "anna"],
  [{ commonName: "plug" }, ["users"], "UNAUTHORIZED devices-not-allowed"],
  [{ commonName: "gone" }, undefined, "UNAUTHORIZED no-login"],
] as const)("%j at a port for %j: %s", async (login, allowed, expected) => {
  expect(await verdict(login, { allowedAt: () => allowed })).toBe(expected);
});

test("a broker is open only while nobody is known, and stays closed until authentication is turned off", async () => {
  const noted: { mqtt?: string } = {};
  const { access } = control({
    access: () => ({ users: [], tokens: [], devices: [] }),
    authentication: () => noted,
  });
  const options = { access, required: false };
  const isOpen = (more: object = {}) => isStillConnected(ANONYMOUS, { ...options, ...more });
  expect([isOpen(), isOpen({ required: true }), isOpen({ shared: {} })]).toEqual([true, false, false]);
  access.require("mqtt");
  expect(isOpen()).toBe(false);
  noted.mqtt = "off";
  expect([isOpen(), await brokerLogin({ ...options, allowedAt: () => ["users"] })(standIn({}))]).toEqual([
    true,
    "UNAUTHORIZED",
  ]);
});

test.each([
  [{ username: "anna", password: "wrong password" }, ["a user anna", "a"]],
  [{ username: "plug", password: "wrong password" }, ["a device plug"]],
  [{ username: "x", password: TOKEN.replace(/s$/, "t") }, ["a token 0123abcd"]],
])("a failure of %j counts against %j, and each of those can block it", async (login, keys) => {
  const { access, taken, full } = control();
  await verdict(login, { access });
  expect(taken).toEqual(keys);
  for (const key of keys) {
    full.clear();
    full.add(key);
    expect(await verdict(login, { access })).toBe("thrown too-many-failures");
  }
});

test("two passwords are hashed at a time and sixteen wait, again and again", async () => {
  const { access } = control();
  for (const _ of [1, 2]) {
    const all = await Promise.allSettled(
      Array.from({ length: 19 }, () => access.byPassword("anna", SECRET, { address: "a" })),
    );
    expect(all.findIndex(({ status }) => status === "rejected")).toBe(18);
  }
});

test("failures at an address lock out a short chosen token, but not a long one", () => {
  const [short, long] = ["t".repeat(31), "t".repeat(32)];
  const { access, taken, full } = control({
    chosenTokens: () => [short, long].map((hash) => ({ ...FILE.tokens[0], hash })),
  });
  const by = (token: string) => access.byToken(token, { address: "a" })?.kind;
  expect([by(short), by("x"), taken]).toEqual(["user", undefined, ["a x", "a"]]);
  full.add("a");
  expect(by(long)).toBe("user");
  for (const token of [short, "x".repeat(40)]) expect(() => by(token)).toThrow("Too many failed log-ins");
});
