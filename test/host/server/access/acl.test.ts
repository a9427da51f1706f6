/** The table of who may publish, subscribe and hear where, cell by cell. */
import { expect, test } from "vitest";
import type { AccessFile, Role } from "../../../../host/access/access-file.ts";
import { ANONYMOUS, NODES_ONLY, type Principal } from "../../../../host/access/principal.ts";
import { aclFile, passwordFile, topicRules } from "../../../../host/server/access/acl.ts";
import { standIn } from "../../../support/stand-in.ts";

const user = (role: Role): Principal => ({ kind: "user", name: role, role, credential: "c" });
const board = { kind: "device", device: "d1", topics: ["own/#"], credential: "c" } as const;
const LOGINS: Readonly<Record<string, Principal>> = {
  board,
  plain: { ...board, isNoBoard: true },
  shared: { kind: "anonymous", credential: "shared s" },
  open: ANONYMOUS,
  viewer: user("viewer"),
  operator: user("operator"),
  admin: user("admin"),
};
const client = (name: string) => ({ id: "d1", principal: LOGINS[name] as Principal });
const who = (may: (one: ReturnType<typeof client>) => boolean) =>
  Object.keys(LOGINS)
    .filter((name) => may(client(name)))
    .join(" ");
const rules = topicRules("s", ["relay/+/set"]);

test.each([
  ["tardi/s/d1/up", "board shared open"],
  ["tardi/s/d1/availability", "board shared open"],
  ["tardi/s/d2/up", ""],
  ["tardi/s/d2/set", "open operator admin"],
  ["tardi/s/d2/get", "open viewer operator admin"],
  ["tardi/s/bridge/request/info", "open viewer operator admin"],
  ["tardi/s/bridge/request/command", "open operator admin"],
  ["apps/d1", "board plain shared open operator admin"],
  ["apps/d10/x", "shared open operator admin"],
  ["own/x", "board plain shared open operator admin"],
  ["relay/1/set", "open operator admin"],
])("%s may be published by: %s", (topic, allowed) => {
  expect(who((one) => ["take", "route"].includes(rules.publish(one, topic)))).toBe(allowed);
});

test.each([
  ["board", "tardi/s/d1/up", "take"],
  ["board", "tardi/s/d1/set", "TOPIC_FOREIGN"],
  ["board", "tardi/s/bridge/request/info", "TOPIC_FOREIGN"],
  ["board", "own/+", "TOPIC_FOREIGN"],
  ["admin", "$SYS/x", "TOPIC_INVALID"],
  ["admin", "tardi/other/d1/set", "TOPIC_INVALID"],
  ["admin", "tardi/s/d1", "TOPIC_FOREIGN"],
  ["admin", "tardi/s/D!", "TOPIC_INVALID"],
  ["admin", "tardi/s/D!/set", "DEVICE_ID_INVALID"],
  ["admin", "tardi/s/d1/down", "TOPIC_FOREIGN"],
  ["admin", "tardi/s/d1/other", "TOPIC_INVALID"],
  ["admin", "tardi/s/bridge/brokers", "TOPIC_FOREIGN"],
])("a publish by %s on %s gives %s", (name, topic, decision) =>
  expect(rules.publish(client(name), topic)).toBe(decision),
);

test.each([
  ["tardi/s/d1/down", "board shared open"],
  ["tardi/s/d2/down", "open"],
  ["tardi/s/d1/availability", "board shared open viewer operator admin"],
  ["tardi/s/bridge/brokers", "board shared open viewer operator admin"],
  ["tardi/#", "open viewer operator admin"],
  ["apps/d1/#", "board plain shared open viewer operator admin"],
  ["own/+/down", "board plain shared open viewer operator admin"],
  ["other/#", "shared open viewer operator admin"],
])("%s may be subscribed to by: %s", (filter, allowed) => {
  expect(who((one) => rules.subscribe(one, filter) === undefined)).toBe(allowed);
});

test.each([
  ["tardi/s/d1/down", undefined, "board shared open"],
  ["lift/down", undefined, "board plain shared open viewer operator admin"],
  ["tardi/s/bridge/request/command", undefined, ""],
  ["tardi/s/bridge/request/info", undefined, ""],
  ["tardi/s/bridge/response/info", "viewer", "viewer"],
  ["tardi/s/bridge/response/info", undefined, "open viewer operator admin"],
  ["tardi/s/bridge/response/command", undefined, "open operator admin"],
  ["tardi/s/bridge/response/info", NODES_ONLY, ""],
])("%s for %j is heard by: %s", (topic, to, hearers) => {
  expect(who((one) => topicRules("s").receive(one, topic, to))).toBe(hearers);
});

test.each([
  [{ topic: "own/x" }, ""],
  [{ topic: "apps/d1/x" }, ""],
  [{ topic: "other", owners: ["d1"] }, ""],
  [{ topic: "theirs/x" }, "board plain"],
  [{ topic: "nobodys/x", isCommand: true }, "board plain"],
  [{ topic: "theirs/x", isCommand: true }, "board plain shared"],
])("a message that names %j is refused from: %s", (named, refused) => {
  const naming = topicRules(
    "s",
    [],
    standIn({ namedTopics: () => [named], devices: () => [{ topics: ["a", "theirs/#"] }, { topics: [] }] }),
  );
  expect(who((one) => naming.foreignTopicIn?.(one, standIn({})) === named.topic)).toBe(refused);
});

test("mosquitto's files give each log-in the same rights", () => {
  const access = standIn<AccessFile>({
    users: [
      { name: "v", role: "viewer", mosquitto: "h1" },
      { name: "o", role: "operator" },
      { name: "a", role: "admin" },
    ],
    devices: [
      { id: "d1", topics: ["own/#"], mosquitto: "h2" },
      { id: "d2", topics: [] },
    ],
  });
  const [head, ...blocks] = aclFile("s", { gateway: "g", operators: ["p"] }, access).split("\n\n");
  const having = (line: string) =>
    blocks
      .filter((block) => block.includes(line))
      .map((block) => block.split(/\s/)[1])
      .join(" ");
  expect(
    [
      "user",
      "write tardi/s/+/set",
      "read tardi/s/bridge/#",
      "write tardi/s/bridge/request/info",
      "deny",
      "readwrite own/#",
    ].map(having),
  ).toEqual(["g p v o a d1", "p o a", "p o a", "v", "o", "d1"]);
  expect(head).toMatch(/allow_anonymous false.\npattern write tardi\/s\/%u\/up/);
  expect(aclFile("s", { gateway: "g" })).toContain("pattern write tardi/s/%c/up");
  expect(passwordFile(access)).toBe("v:h1\nd1:h2\n");
});
