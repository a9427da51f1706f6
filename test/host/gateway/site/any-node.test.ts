/** In a site, any node answers for the devices of all nodes. Two gateways share a broker, in virtual time. */

import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ANONYMOUS } from "../../../../host/access/principal.ts";
import { loadBuiltIns } from "../../../../host/gateway/assembly/feature-list.ts";
import { type Gateway, openGateway } from "../../../../host/gateway/assembly/gateway.ts";
import { OPERATIONS } from "../../../../host/gateway/assembly/operation-table.ts";
import { VALID_MS } from "../../../../host/gateway/devices/site-presence.ts";
import type { AuditEntry } from "../../../../host/io/audit/entry.ts";
import type { Broker, Delivery } from "../../../../host/io/seams.ts";
import type { ListedOperation } from "../../../../host/model/operations/operation.ts";
import { topicRules } from "../../../../host/server/access/acl.ts";
import { SimulatedDisk } from "../../../../host/simulation/machine/disk.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import type { DeviceModel } from "../../../support/gateway/device-model.ts";
import { GatewayWorld, SITE } from "../../../support/gateway/gateway-world.ts";
import { ShareTable } from "../../../support/gateway/share-table.ts";
import { quietLogger, RecordingMeter } from "../../../support/quiet.ts";

await loadBuiltIns();

let world: GatewayWorld;
let table: ShareTable;
let attic: Gateway;
let barn: Gateway;
let pump: DeviceModel;
let audit: Omit<AuditEntry, "timeMs">[];
/** What barn's broker does with the messages on `bridge/…`, in both directions. */
let link: { isCut: boolean; held: (() => void)[]; stamp: Partial<Delivery> };

beforeEach(async () => {
  [world, table, audit] = [new GatewayWorld(3), new ShareTable(), []];
  link = { isCut: false, held: [], stamp: { storeAt: "elsewhere" } };
  const isBridge = (topic: string) => topic.includes("/bridge/");
  const broker: Broker = {
    onState: (listener) => world.broker.onState(listener),
    close: async () => undefined,
    publish: (topic, ...rest) =>
      link.isCut && isBridge(topic) ? undefined : world.broker.publish(topic, ...rest),
    subscribe: (filter, handler) =>
      world.broker.subscribe(filter, (delivery) => {
        if (!isBridge(delivery.topic)) return handler(delivery);
        const deliver = () => handler({ ...delivery, ...link.stamp });
        return link.isCut ? void link.held.push(deliver) : deliver();
      }),
  };
  const { clock, random } = world;
  attic = await world.open({ share: table.shareOf("attic") });
  barn = await world.settle(
    openGateway({
      site: SITE,
      disk: new SimulatedDisk({ random: random.fork("barn"), clock }).mount(),
      clock,
      random: random.fork("barn gateway"),
      broker,
      state: memoryState(),
      meter: new RecordingMeter(),
      logger: quietLogger,
      share: table.shareOf("barn"),
      audit: { add: (entry) => void audit.push(entry) },
    }),
  );
  // These gateways replicate nothing, so attic knows the pump only because it has served it.
  pump = await world.device("pump", { commands: { water: () => ({ code: 0 }) } });
  await table.give(["pump", "bridge"], "attic");
  pump.connect();
  await clock.advance(500);
  await world.settle(table.give(["pump"], "barn"));
  pump.telemetry([1]);
  await clock.advance(2_000);
});
afterEach(async () => {
  await world.settle(attic.close());
  await world.settle(barn.close());
});

function askAttic(id: string, input: object): Promise<unknown> {
  const operation = OPERATIONS.find(({ http }) => http?.id === id) as ListedOperation;
  const run = async () =>
    attic.operations.run(operation, { device: "pump", ...input }, { by: "ada", from: "10.0.0.5" });
  return world.settle(run());
}
const commands = () => pump.received.filter(({ kind }) => kind === "command");

test("a node shows the state that the owner reports, and tells its listeners", async () => {
  const states: string[] = [];
  attic.events((event) => event.type === "device" && states.push(event.device.state));
  expect(attic.device("pump")).toMatchObject({ servedBy: "barn", state: "online" });
  world.broker.publish(`tardi/${SITE}/pump/availability`, "offline", { qos: 1 });
  await world.clock.advance(500);
  expect([attic.device("pump")?.state, states]).toEqual(["offline", ["offline"]]);
});

test("a state that the owner has stopped reporting becomes unknown", async () => {
  const states: string[] = [];
  attic.events((event) => event.type === "device" && states.push(event.device.state));
  link.isCut = true;
  await world.clock.advance(VALID_MS + 10_000);
  expect([attic.device("pump")?.state, states]).toEqual(["unknown", ["unknown"]]);
});

test("the owner carries out commands and changes of the shadow, under the caller's name", async () => {
  expect(await askAttic("sendCommand", { name: "water" })).toMatchObject({ state: "acked" });
  expect(await askAttic("patchShadow", { desired: { level: 3 } })).toMatchObject({ desired: { level: 3 } });
  expect(await askAttic("getShadow", {})).toMatchObject({ desired: { level: 3 } });
  expect(await askAttic("getDeviceHealth", {})).toEqual(barn.deviceHealth("pump"));
  await expect(askAttic("patchShadow", { desired: { level: 4 }, ifVersion: 0 })).rejects.toMatchObject({
    code: "SHADOW_VERSION",
  });
  expect(commands()).toHaveLength(1);
  expect(audit.map(({ who, from, action, outcome }) => `${who}, ${from}, ${action}, ${outcome}`)).toEqual([
    "ada, 10.0.0.5 through attic, command water, ok",
    "ada, 10.0.0.5 through attic, shadow/set, ok",
    "ada, 10.0.0.5 through attic, shadow/set, SHADOW_VERSION",
  ]);
});

test("a name that came through an external broker is marked as unverified", async () => {
  link.stamp = {};
  await askAttic("sendCommand", { name: "water" });
  expect(audit).toMatchObject([{ who: "ada (unverified)" }]);
});

test("a client of the embedded broker cannot give another's name", async () => {
  link.stamp = { sender: "bob", storeAt: "elsewhere" };
  await expect(askAttic("sendCommand", { name: "water" })).rejects.toMatchObject({ code: "FORBIDDEN" });
  expect([audit, commands()]).toMatchObject([[{ who: "bob", outcome: "FORBIDDEN" }], []]);
});

test("when the owner does not answer, a change has an unknown outcome and is not carried out later", async () => {
  link.isCut = true;
  await expect(askAttic("sendCommand", { name: "water" })).rejects.toMatchObject({
    code: "COMMAND_OUTCOME_UNKNOWN",
  });
  await expect(askAttic("patchShadow", { desired: { level: 3 } })).rejects.toMatchObject({
    code: "TIMED_OUT",
  });
  expect(await askAttic("getShadow", {})).toEqual(attic.shadow("pump"));
  link.isCut = false;
  for (const deliver of link.held) deliver();
  await world.clock.advance(1_000);
  expect([commands(), barn.shadow("pump").desired]).toEqual([[], {}]);
  expect(audit.map(({ outcome }) => outcome)).toEqual(["TIMED_OUT", "TIMED_OUT"]);
});

test("a command that arrives late may begin only for as long as its caller still waits", async () => {
  link.isCut = true;
  world.clock.alarm(12_000, () => {
    link.isCut = false;
    for (const deliver of link.held) deliver();
  });
  // The caller waits for the default of 10 s, and 3 s for the way.
  const endUs = pump.uptimeUs() + 13e6;
  expect(await askAttic("sendCommand", { name: "water" })).toMatchObject({ state: "acked" });
  expect(pump.received.find((one) => one.kind === "command")?.untilUs).toBeLessThanOrEqual(endUs);
});

test("requests do not queue behind a silent owner", async () => {
  link.isCut = true;
  const run = (id: string, input: object) => {
    const operation = OPERATIONS.find(({ http }) => http?.id === id) as ListedOperation;
    return attic.operations.run(operation, { device: "pump", ...input }, { by: "ada" });
  };
  const fromMs = world.clock.monotonicMs();
  const reads = Array.from({ length: 320 }, () => run("getShadow", {}));
  expect(() => run("patchShadow", { desired: { level: 3 } })).toThrow("32 requests are already waiting");
  await world.settle(Promise.all(reads));
  expect(world.clock.monotonicMs() - fromMs).toBeLessThan(3_500);
  link.isCut = false;
  expect(await askAttic("patchShadow", { desired: { level: 3 } })).toMatchObject({ desired: { level: 3 } });
});

test("no client may hear what one node asks another, or the response", async () => {
  const publish = vi.spyOn(world.broker as Broker, "publish");
  await askAttic("sendCommand", { name: "water" });
  const passed = publish.mock.calls.filter(([topic]) => topic.endsWith("/command"));
  const client = { id: "app", principal: ANONYMOUS };
  expect(passed.map(([topic, , options]) => topicRules(SITE).receive(client, topic, options?.to))).toEqual([
    false,
    false,
  ]);
});
