/** Values have the labels that devices declare, unless the settings or a user give others. */
import { expect, test } from "vitest";
import { labelOfValue } from "../../../../host/model/wording/labels.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";
import { openedPlain, plainSources } from "../../../support/gateway/plain-world.ts";

test("a long name stays when its entity is renamed, and the label follows", async () => {
  const { world, say } = await openedPlain();
  for (const name of ["Domestic hot water tank upper limit", "Warmwasser – höchstens"]) {
    await say("homeassistant/sensor/box/a/config", {
      name,
      uniq_id: "a",
      stat_t: "box",
      dev: { ids: "b", name: "Boiler room" },
    });
    await say("box", "50");
    expect(world.gateway.device("ha-boiler-room")).toMatchObject({
      label: "Boiler room",
      metrics: [{ name: "domestic-hot-water-tank-upper-limit", label: name }],
    });
  }
});

test("Homie's and Zigbee2MQTT's names are labels, and two equal ones are told apart", async () => {
  const { world, say } = await openedPlain();
  for (const node of ["in", "out"]) {
    await say(`homie/a/${node}/t/$name`, "Temperature");
    await say(`homie/a/${node}/t`, "20");
  }
  expect(labelOfValue(world.gateway.device("homie-a"), "in-t")).toBe("Temperature (in-t)");
  const exposes = [{ type: "binary", property: "state_l1", label: "State", endpoint: "l1", access: 7 }];
  await say("zigbee2mqtt/bridge/devices", [
    { friendly_name: "b", ieee_address: "0x01", definition: { exposes } },
  ]);
  await say("zigbee2mqtt/b", { state_l1: true });
  expect(labelOfValue(world.gateway.device("zigbee2mqtt-b"), "state-l1")).toBe("State l1");
});

test("the settings label a board's values and make one read-only, and a user's label comes first", async () => {
  const world = new GatewayWorld();
  await world.open();
  const board = await world.device("one");
  board.connect();
  await world.clock.advance(100);
  board.raw({ kind: "shadow", role: 1, version: 0, entries: [{ key: "door", value: true }] });
  await world.settle(world.gateway.setDesired("one", { door: false }));
  const meanings = [
    { metric: "temperature", label: "Air" },
    { state: "door", isReadOnly: true },
    { state: "door", class: "door" },
  ];
  board.desired = undefined as typeof board.desired;
  const gateway = await world.crash("kill", { meanings });
  await world.clock.advance(1000);
  expect(board.desired?.entries).toEqual([]);
  await expect(gateway.setDesired("one", { door: false })).rejects.toThrow("is read-only");
  const label = (valueLabels: Record<string, string>) => gateway.note("one", { valueLabels });
  await world.settle(Promise.all([label({ door: "Lid" }), label({ temperature: "Core" })]));
  expect(gateway.device("one")).toMatchObject({
    metrics: [{ label: "Core" }],
    states: [{ label: "Lid", class: "door" }],
  });
  expect((await world.settle(label({ temperature: "" }))).metrics).toMatchObject([{ label: "Air" }]);
  await expect(label({ dor: "Lid" })).rejects.toThrow('Did you mean "door"?');
  await expect(label({ door: "a\nb" })).rejects.toThrow("one line");
});

test("a plug that the settings make read-only takes no command either", async () => {
  const { world, say } = await openedPlain();
  await world.crash("kill", { sources: plainSources(), meanings: [{ state: "power", isReadOnly: true }] });
  await say("stat/plug/RESULT", { POWER: "ON" });
  const set = world.gateway.command("tasmota-plug", { name: "set", args: { power: false } });
  await expect(world.settle(set)).rejects.toThrow("is read-only");
});
