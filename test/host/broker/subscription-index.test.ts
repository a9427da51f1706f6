/** The broker routes a device's topics by its tags, and looks at no customer who may not get them. */
import mqtt from "mqtt";
import { expect, onTestFinished, test, vi } from "vitest";
import type { Principal } from "../../../host/access/principal.ts";
import { openEmbeddedBroker } from "../../../host/broker/embedded-broker.ts";
import { DeviceIndex } from "../../../host/model/device-index.ts";
import { topicRules } from "../../../host/server/access/acl.ts";
import { quietLogger, RecordingMeter } from "../../support/quiet.ts";
import { until } from "../../support/until.ts";

const END = "tardi/s/bridge/state";

async function site() {
  const devices = new DeviceIndex<{ tags: string[] }>();
  devices
    .set("a1", { tags: ["a"] })
    .set("b1", { tags: ["b"] })
    .set("both", { tags: ["a", "b"] });
  const rules = topicRules("s", [], { tagged: () => devices });
  const receive = vi.spyOn(rules, "receive");
  /** A user's name lists their tags. */
  const authenticate = ({ username = "" }: { readonly username?: string | undefined }) =>
    ({
      kind: "user",
      name: username,
      role: "viewer",
      credential: "x",
      tags: username.split("-"),
    }) as Principal;
  const broker = await openEmbeddedBroker({
    port: 0,
    rules,
    authenticate,
    meter: new RecordingMeter(),
    logger: quietLogger,
  });
  onTestFinished(() => broker.close());
  const inboxes = new Map<string, string[]>();
  const connect = async (username: string, filter?: string) => {
    const options = { username, password: "x", clientId: username, clean: false, reconnectPeriod: 0 };
    const client = mqtt.connect(`mqtt://127.0.0.1:${broker.port}`, options);
    onTestFinished(() => client.endAsync(true));
    const inbox: string[] = [];
    inboxes.set(username, inbox);
    client.on("message", (topic) => inbox.push(topic));
    await until("the connection", () => client.connected);
    if (filter !== undefined) await client.subscribeAsync([filter, END], { qos: 1 });
  };
  /** Publishes the topics, and returns what each client has got since the last call. */
  const heardOf = async (...topics: string[]) => {
    for (const topic of [...topics.map((one) => `tardi/s/${one}`), END])
      broker.publish(topic, "x", { qos: 1 });
    await until("the last message", () => inboxes.values().every((inbox) => inbox.includes(END)));
    const short = (inbox: string[]) =>
      inbox.splice(0).flatMap((one) => (one === END ? [] : one.replace("tardi/s/", "")));
    return Object.fromEntries(inboxes.entries().map(([name, inbox]) => [name, short(inbox).sort()]));
  };
  return { broker, devices, receive, inboxes, connect, heardOf };
}

test("each customer gets one copy of their own topics, and follows a change of tags at once", async () => {
  const { devices, connect, heardOf } = await site();
  for (const name of ["a", "b", "a-b", "c"]) await connect(name, "#");
  expect(await heardOf("a1", "both/event", "a1/down", "nobody", "bridge/alerts/b")).toEqual({
    a: ["a1", "both/event"],
    b: ["both/event", "bridge/alerts/b"],
    "a-b": ["a1", "both/event", "bridge/alerts/b"],
    c: [],
  });
  devices.set("a1", { tags: ["c"] });
  expect(await heardOf("a1")).toEqual({ a: [], b: [], "a-b": [], c: ["a1"] });
});

test("a message costs nothing for other customers, and a subscription builds only its own states", async () => {
  const { broker, receive, connect, heardOf } = await site();
  await connect("c", "#");
  const built: string[] = [];
  for (const id of ["a1", "b1", "both"])
    expect(broker.retainLazily?.(`tardi/s/${id}`, () => String(built.push(id)))).toBe(true);
  for (const id of ["a1", "b1"]) broker.publish(`apps/${id}/note`, "x", { retain: true });
  expect(receive).not.toHaveBeenCalled();
  await connect("a", "#");
  await connect("a-x", "tardi/+/both/#");
  expect(await heardOf()).toEqual({ a: ["a1", "apps/a1/note", "both"], "a-x": ["both"], c: [] });
  expect(built).toEqual(["a1", "both"]);
});

test("a revoked customer leaves no route behind, and the others keep theirs", async () => {
  const { broker, inboxes, connect, heardOf } = await site();
  for (const name of ["a", "a-b"]) await connect(name, "#");
  await heardOf("b1");
  const isRevoked = (who: Principal): boolean => who.kind === "user" && who.name === "a-b";
  // The first call ends the connection, and the second one the stored session if that is still there.
  expect([broker.endWhere(isRevoked), broker.endWhere(isRevoked)]).toEqual([1, 0]);
  inboxes.delete("a-b");
  expect(broker.router.sessions.route("tardi/s/b1").targets).toEqual([]);
  expect(await heardOf("a1", "b1")).toEqual({ a: ["a1"] });
});

test("a restored session is routed by its tags once its client is back", async () => {
  const { broker } = await site();
  const { sessions } = broker.router;
  const session = sessions.restore({ clientId: "a", owner: "a", expiryS: 60, awaySinceMs: 0 });
  const options = { qos: 1, noLocal: false, retainAsPublished: false, retainHandling: 2 } as const;
  sessions.subscribe(session, { ...options, filter: "#", identifier: undefined });
  const targets = () => ["a1", "b1"].map((id) => sessions.route(`tardi/s/${id}`).targets.length);
  sessions.identify(session, { id: "a", principal: undefined, sender: "a", address: "", tags: ["a"] });
  expect(targets()).toEqual([1, 0]);
  sessions.end(session);
  expect(targets()).toEqual([0, 0]);
});
