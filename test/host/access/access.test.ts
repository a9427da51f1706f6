/** The rules for who may do what over MQTT. access-brokers.test.ts tries them on real brokers. */

import { describe, expect, test } from "vitest";
import {
  EMPTY_ACCESS,
  isSafeFilter,
  parseAccess,
  serializeAccess,
  withDevice,
  without,
  withPassword,
  withUser,
} from "../../../host/access/access-file.ts";
import { brokerLogin } from "../../../host/access/broker-login.ts";
import type { Principal } from "../../../host/access/principal.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { systemSecrets } from "../../../host/io/secrets.ts";
import { topicRules } from "../../../host/server/access/acl.ts";
import { somePeople, testAccess } from "../../support/gateway/access.ts";

const people = await somePeople();
const rules = topicRules("lab");
const device = (name: string, topics: readonly string[] = []): Principal => ({
  kind: "device",
  device: name,
  topics,
  credential: "",
});
const user = (role: "viewer" | "operator" | "admin"): Principal => ({
  kind: "user",
  name: role,
  role,
  credential: "",
});
const plug = device("plug", ["tele/plug/#"]);

describe("topic rules", () => {
  test.each([
    [device("pot"), "tardi/lab/pot/up", "take"],
    [device("pot"), "tardi/lab/cup/up", "TOPIC_FOREIGN"],
    [device("pot"), "tardi/lab/pot/set", "TOPIC_FOREIGN"],
    [device("pot"), "tardi/lab/bridge/request/devices", "TOPIC_FOREIGN"],
    [device("pot"), "somewhere/else", "TOPIC_FOREIGN"],
    [plug, "tele/plug/SENSOR", "route"],
    [plug, "tele/other/SENSOR", "TOPIC_FOREIGN"],
    [user("viewer"), "tardi/lab/pot/set", "FORBIDDEN"],
    [user("viewer"), "tardi/lab/pot/get", "route"],
    [user("viewer"), "tardi/lab/bridge/request/devices", "route"],
    [user("viewer"), "tardi/lab/bridge/request/command", "FORBIDDEN"],
    [user("viewer"), "tardi/lab/bridge/request/shadow/set", "FORBIDDEN"],
    [user("viewer"), "cmnd/plug/POWER", "FORBIDDEN"],
    [user("operator"), "tardi/lab/bridge/request/command", "route"],
    [user("operator"), "tardi/lab/pot/set", "route"],
    [user("operator"), "tardi/lab/pot/up", "TOPIC_FOREIGN"],
    [user("admin"), "tardi/lab/bridge/state", "TOPIC_FOREIGN"],
    [user("admin"), "$SYS/broker/x", "TOPIC_INVALID"],
  ] as const)("publish %j %s: %s", (principal, topic, decision) => {
    expect(rules.publish({ id: "x", principal }, topic)).toBe(decision);
  });

  test.each([
    [device("pot"), "tardi/lab/pot/down", undefined],
    [device("pot"), "tardi/lab/cup/down", "TOPIC_FOREIGN"],
    [device("pot"), "tardi/lab/+/down", "TOPIC_FOREIGN"],
    [device("pot"), "#", "TOPIC_FOREIGN"],
    [plug, "tele/plug/#", undefined],
    [plug, "tele/plug/x", undefined],
    [plug, "tele/+/x", "TOPIC_FOREIGN"],
    [user("viewer"), "tardi/lab/#", undefined],
    [user("admin"), "tardi/lab/pot/down", "FORBIDDEN"],
  ] as const)("subscribe %j %s: %s", (principal, filter, code) => {
    expect(rules.subscribe({ id: "x", principal }, filter)).toBe(code);
  });

  test("a person's wildcard brings no commands of devices", () => {
    const of = (principal: Principal, topic: string) => rules.receive({ id: "x", principal }, topic);
    expect(of(user("admin"), "tardi/lab/pot/down")).toBe(false);
    expect(of(user("admin"), "tardi/lab/pot")).toBe(true);
    expect(of(device("pot"), "tardi/lab/pot/down")).toBe(true);
  });
});

describe("the access file", () => {
  test("comes back as it was written, and refuses what no command of ours wrote", () => {
    expect(parseAccess(serializeAccess(people.access), "a.json")).toEqual(people.access);
    const broken = [
      "",
      "[]",
      '{"version":2}',
      '{"version":1,"users":[],"tokens":[]}',
      JSON.stringify({ ...people.access, users: [{ ...people.access.users[0], role: "root" }] }),
      JSON.stringify({
        ...people.access,
        users: [
          {
            ...people.access.users[0],
            password: { salt: "00".repeat(16), hash: "00".repeat(32), n: 2 ** 30, r: 8, p: 1 },
          },
        ],
      }),
      JSON.stringify({ ...people.access, devices: [{ ...people.access.devices[0], topics: ["tardi/#"] }] }),
    ];
    for (const text of broken) {
      expect(() => parseAccess(text, "a.json")).toThrow(expect.objectContaining({ code: "ACCESS_INVALID" }));
    }
  });

  test("takes a name once, for one kind", () => {
    const row = people.access.devices[0] as (typeof people.access.devices)[number];
    const again = () => withDevice(people.access, row);
    expect(again).toThrow(expect.objectContaining({ code: "REQUEST_INVALID" }));
    expect(() => withUser(people.access, { name: "pot", role: "viewer", createdMs: 0 })).toThrow(
      /is already the id of a device/,
    );
    expect(() => withUser(people.access, { name: "a b", role: "viewer", createdMs: 0 })).toThrow(
      /not a valid name/,
    );
    expect(() => without(people.access, "token", "ffffffff")).toThrow(
      expect.objectContaining({ code: "NOT_FOUND" }),
    );
    expect(withDevice(EMPTY_ACCESS, row).devices).toEqual([row]);
  });

  test.each(["#", "+/plug/#", "tardi/x/#", "$SYS/x", "a/b#", "a/#/b", "a/b\nuser x"])(
    "the filter %j is nobody's",
    (filter) => expect(isSafeFilter(filter)).toBe(false),
  );
  test.each(["tele/plug/#", "shellies/shelly1-98F4/#", "zigbee2mqtt/lamp", "a/b/+/c"])(
    "the filter %s may be",
    (filter) => expect(isSafeFilter(filter)).toBe(true),
  );
});

test("a password may begin like a token", async () => {
  const typed = "tardi_at_the_back_door";
  const password = await systemSecrets().hashPassword(typed);
  const { access } = testAccess(systemClock(), { access: withPassword(people.access, "ana", { password }) });
  const ana = { username: "ana", password: typed, clientId: "x", address: "::1", commonName: undefined };
  expect(await brokerLogin({ access, required: false })(ana)).toMatchObject({ name: "ana" });
});

test("no client takes the name of a device; a revoked device cannot come back", async () => {
  const file = { access: people.access };
  const { access } = testAccess(systemClock(), file);
  const login = brokerLogin({ access, required: false });
  const asked = { address: "127.0.0.1", commonName: undefined };
  const pot = { ...asked, username: "pot", password: people.devices.pot };
  expect(await login({ ...pot, clientId: "pot" })).toMatchObject({ kind: "device", device: "pot" });
  expect(await login({ ...pot, clientId: "plug" })).toBe("TOPIC_FOREIGN");
  const plugged = { ...asked, username: "plug", password: people.devices.plug };
  expect(await login({ ...plugged, clientId: "DVES_1" })).toMatchObject({ device: "plug" });
  expect(await login({ ...plugged, clientId: "pot" })).toBe("TOPIC_FOREIGN");
  const ana = { ...asked, username: "ana", password: people.password };
  expect(await login({ ...ana, clientId: "laptop" })).toMatchObject({ kind: "user", role: "operator" });
  expect(await login({ ...ana, clientId: "pot" })).toBe("TOPIC_FOREIGN");
  const token = { ...asked, username: "script", password: people.tokens.viewer };
  expect(await login({ ...token, clientId: "s" })).toMatchObject({ role: "viewer" });
  file.access = without(people.access, "device", "pot");
  expect(await login({ ...pot, clientId: "pot" })).toBe("UNAUTHORIZED");
  const certified = {
    ...asked,
    clientId: "plug",
    username: undefined,
    password: undefined,
    commonName: "plug",
  };
  expect(await login(certified)).toMatchObject({ kind: "device", device: "plug" });
  expect(await login({ ...certified, commonName: "stranger" })).toBe("UNAUTHORIZED");
});
