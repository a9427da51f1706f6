import assert from "node:assert/strict";
import { buildFirmware, type PulseMeter, type Relay, type TestMember } from "tardigrade/testing";
import { test } from "vitest";

type Parts = { pump: Relay; flow: PulseMeter };
const app = await buildFirmware<Parts>(new URL("app.ts", import.meta.url));

/** Pump 1 has run for a second. A pump turns its flow meter while it runs, and `running()` names those that do. */
async function pumping() {
  const group = await app.startGroup();
  const running = () => group.members.filter(({ parts }) => parts.pump.isOn).map(({ number }) => number);
  const plumb = ({ parts: { pump, flow } }: TestMember<Parts>) => {
    pump.onChange = (isOn) => {
      flow.hertz = isOn ? 5 : 0;
      assert.ok(running().length < 2, "Two pumps run together.");
    };
  };
  group.members.forEach(plumb);
  await group.clock.until(() => running().length > 0, "15s");
  await group.clock.advance("1s");
  assert.deepEqual(running(), [1]);
  return { group, running, plumb };
}

test("the standby pump takes over within ten seconds, and a blank board replaces the dead one", async () => {
  const { group, running, plumb } = await pumping();
  await group.member(1).gateway.setDesired({ drySeconds: 20 });
  await group.clock.advance("1s");
  group.member(1).powerOff();
  await group.clock.until(() => running().includes(2), "10s");
  const spare = await group.replace(1);
  plumb(spare);
  await group.clock.until(() => spare.gateway.shadow().reported.pumps === "standby", "10s");
  assert.equal(spare.gateway.shadow().reported.drySeconds, 20);
  assert.equal(await group.member(2).gateway.command("swap"), true);
  await group.clock.until(() => running().includes(1), "3s");
});

test("a board that is cut off and then hangs has stopped its pump before the other starts", async () => {
  const { group, running } = await pumping();
  group.line.cut(1);
  await group.clock.advance("1s");
  group.member(1).hang();
  await group.clock.advance("3s");
  assert.deepEqual(running(), [1]);
  await group.clock.until(() => running().includes(2), "6s");
});

test("a pump that moves no water gives its duty to the other", async () => {
  const { group, running } = await pumping();
  await group.member(3).gateway.setDesired({ drySeconds: 2 });
  group.member(1).parts.flow.hertz = 0;
  await group.clock.until(() => running().includes(2), "5s");
  assert.deepEqual(group.member(1).gateway.events(), ["pump-dry"]);
  assert.equal(group.member(1).gateway.shadow().reported.pumps, "declined");
});
