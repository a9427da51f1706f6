/** What differs from a desired state and why, settings for offline devices, and a site's rules from above. */
import { expect, test } from "vitest";
import type { BridgeClient } from "../../../host/client/bridge-client.ts";
import { type PlannedDevice, planOf } from "../../../host/fleet/desired/plan.ts";
import { applySettings } from "../../../host/fleet/desired/site-steps.ts";
import { checkedRequest } from "../../../host/gateway/services/bridge/requests.ts";
import "../../../host/gateway/services/apply/group-transactions.ts";
import { OPERATIONS } from "../../../host/gateway/assembly/operation-table.ts";
import type { Caller } from "../../../host/gateway/feature-api/dispatcher.ts";
import { GatewayWorld, SITE } from "../../support/gateway/gateway-world.ts";

const RULES = [{ name: "Warm", metric: "t", above: 5, forSeconds: 0 }];

function clientOf(world: GatewayWorld, caller: Caller = { by: "ana", origin: "uplink" }): BridgeClient {
  const request = async (verb: string, body = {}) => {
    const { operation, input } = checkedRequest(OPERATIONS, verb, structuredClone(body));
    const output = Object(await world.gateway.operations.runHere(operation, input, caller));
    return operation.isForGroup ? { outcomes: await output.outcomes } : output;
  };
  return { request: (verb, body) => world.settle(request(verb, body)) } as BridgeClient;
}

async function siteWith(options: Parameters<GatewayWorld["open"]>[0]) {
  const world = new GatewayWorld();
  await world.open(options);
  const device = await world.device("chest", { metrics: [{ name: "t", unit: "Cel" }] });
  device.connect();
  await world.clock.advance(1000);
  await world.settle(world.gateway.note("chest", { tags: ["cold"] }));
  return { world, device };
}

test("the plan corrects what it can, and says why not of the rest", () => {
  const device = (id: string, more: object): PlannedDevice => ({
    id,
    site: "north",
    state: "online",
    board: "pico",
    app: "a",
    version: "1",
    commands: [],
    tags: ["cold"],
    reported: { c: 0 },
    ...more,
  });
  const cold = { wanted: { tag: "cold", settings: { c: -21.3 }, rules: RULES } };
  const devices = [
    device("right", { reported: { c: Math.fround(-21.3) } }),
    device("new", {}),
    device("changed", { desired: { c: 4 }, reported: { c: -21.3 } }),
    device("asleep", { state: "offline", desired: { c: -21.3 } }),
    device("other", { reported: {} }),
    device("narrow", { states: [{ name: "c", accepts: { min: 0, max: 8 } }] }),
    device("both", { tags: ["cold", "cool"] }),
  ];
  const plan = planOf(cold, [cold, { wanted: { tag: "cool", settings: { c: 4 } } }], {
    isSilent: false,
    requests: "operator",
    rules: null,
    devices,
  });
  expect([plan.conforming, plan.needsRules, ...plan.settings.keys()]).toEqual([1, false, "new", "changed"]);
  expect(plan.differences.flatMap(({ why }) => why ?? []).join()).toMatch(
    /acceptRules.*offline.*no setting.*from 0 to 8.*tag cool/,
  );
});

test("a device awaits a release only if the site's plan would take it", () => {
  const needs = [{ pins: [{ pin: 6, use: "output" }], saved: [], checksSavedValues: true }];
  const release = {
    id: "r",
    name: "a",
    version: "2",
    sequence: 2,
    key: "key",
    boards: ["pico"],
    capabilities: [],
    needs,
  };
  const firmware = { keyId: "key", sequence: 1 };
  const devices = Object.entries({
    fit: { pins: [{ pin: 6, mode: 2 }] },
    rewired: { pins: [{ pin: 7, mode: 2 }] },
    crashed: { firmware: { ...firmware, reverted: { sequence: 2, code: "UPDATE_STOPPED" } } },
    refused: {},
  }).map(([id, more]) => ({
    id,
    state: "online",
    board: "pico",
    app: "a",
    version: "1",
    tags: ["cold"],
    firmware,
    ...more,
  }));
  const site = {
    isSilent: false,
    requests: "operator",
    rules: {},
    devices,
    refused: { refused: "A rule sets it." },
  };
  const plan = planOf({ wanted: { tag: "cold" }, release } as never, [], site as never);
  expect(plan.outdated).toEqual(["fit"]);
  expect(plan.differences.flatMap(({ why }) => why ?? []).join()).toMatch(
    /pin 7 .* set `force`.*gone back.*A rule sets it/,
  );
});

test("a job leaves an offline device a desired value, but not a misspelt one", async () => {
  const { world, device } = await siteWith({});
  await world.settle(world.gateway.setDesired("chest", { c: 1 }));
  await world.clock.advance(1000);
  device.report();
  await world.clock.advance(1000);
  device.disconnect();
  world.devices.get("chest")?.client.publish(`tardi/${SITE}/chest/availability`, "offline");
  await world.clock.advance(1000);
  expect(await applySettings(clientOf(world), { tag: "cold", desired: { cc: 2 } }, "a")).toMatchObject({
    state: "failed",
  });
  expect(await applySettings(clientOf(world), { tag: "cold", desired: { c: 2 } }, "b")).toEqual({
    state: "done",
    detail: expect.stringContaining("chest"),
  });
  expect(world.gateway.shadow("chest").desired).toEqual({ c: 2 });
});

test("the fleet's rules outlast a power cut, and count only while the site accepts them", async () => {
  const { world, device } = await siteWith({ acceptsFleetRules: true });
  const send = (caller?: Caller) =>
    clientOf(world, caller).request("uplink/rules", { group: "cold", rules: RULES });
  await expect(send({ by: "uplink for olga" })).rejects.toThrow(/Only a fleet server/);
  await send();
  await world.crash("power", { acceptsFleetRules: true });
  await world.clock.advance(1000);
  device.telemetry([9]);
  await world.clock.advance(20_000);
  expect(world.gateway.alerts().map(({ message }) => message)).toEqual([
    expect.stringContaining("Warm, fleet rule for cold"),
  ]);
  await world.crash("kill");
  expect(world.gateway.rules()).toEqual({ rules: [] });
  await expect(send()).rejects.toThrow(/forward.acceptRules/);
});
