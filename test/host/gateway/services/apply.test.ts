/** A setting on all devices of a group or on none, and what a device was at a time. */
import { expect, test } from "vitest";
import "../../../../host/gateway/services/apply/group-transactions.ts";
import { SkewedClock } from "../../../../host/simulation/machine/skewed-clock.ts";
import { GatewayWorld, SITE } from "../../../support/gateway/gateway-world.ts";

const IDS = ["a", "b", "c"];
const DAY = 86_400_000;
const MONTH = { retentionMs: { raw: 30 * DAY } };

async function group(seed = 1, options = MONTH) {
  const world = new GatewayWorld(seed, { syncMs: 2 });
  const clock = new SkewedClock(world.clock);
  await world.open({ clock, ...options });
  for (const id of IDS) {
    const model = await world.device(id);
    model.desired = { kind: "shadow", role: 0, version: 0, entries: [{ key: "fanOnC", value: 28 }] };
    model.unknownKeys = Array.from({ length: 16 }, (_, at) => `k${at}`);
    const receive = model.receive.bind(model);
    model.receive = (payload) => {
      receive(payload);
      if (/shadow|welcome/.test(model.received.at(-1)?.kind ?? "")) model.report();
    };
    model.connect();
  }
  await world.clock.advance(100);
  for (const id of IDS) await world.settle(world.gateway.note(id, { tags: ["house"] }));
  return {
    ...{ world, clock },
    apply: (desired: Record<string, number | string>, id?: string) =>
      world.settle(world.gateway.applyGroup("House", { desired, ...(id && { id }) })),
    values: () => [...new Set(IDS.map((id) => world.gateway.shadow(id).reported.fanOnC))],
  };
}

test("all change; where one cannot, none does, and it says why", async () => {
  const { world, apply, values } = await group();
  expect(await apply({ fanOnC: 25 }, "first")).toEqual({ id: "first", devices: 3, state: "committed" });
  await apply({ fanOnC: 26 });
  // Neither the request nor a step of the first, repeated, undoes the second.
  expect((await apply({ fanOnC: 25 }, "first")).state).toBe("committed");
  await world.settle(world.gateway.applyStep("a", "first"));
  expect((await apply({ fanonc: 1 })).reason).toContain('did you mean "fanOnC"');
  expect((await apply({ fanOnC: "27,5" })).reason).toContain("27.5");
  world.devices.get("c")?.client.publish(`tardi/${SITE}/c/availability`, "offline");
  await world.clock.advance(10);
  expect(await apply({ fanOnC: 1 })).toMatchObject({
    state: "aborted",
    reason: expect.stringContaining("c: it is offline"),
  });
  await world.clock.advance(1000);
  expect(values()).toEqual([26]);
});

test("the power fails at each operation of the disk: never half", async () => {
  const outcomes = new Set();
  for (let operations = 1, isCut = true; isCut; operations += 1) {
    const { world, clock, apply, values } = await group(operations);
    await apply({ fanOnC: 20 });
    await world.clock.advance(100);
    world.disk.onCrash = () => clock.end();
    world.disk.crashAfter(operations, "power");
    world.gateway.applyGroup("house", { desired: { fanOnC: 25 }, id: "cut" }).catch(() => undefined);
    await world.clock.advance(200);
    isCut = !world.disk.crashArmed;
    world.disk.disarm();
    clock.end();
    await world.crash("power");
    for (let second = 0; second < 40; second += 1) await world.clock.advance(1000);
    expect(values(), `operation ${operations}`).toHaveLength(1);
    outcomes.add(values()[0]);
    expect((await apply({ fanOnC: 30 })).state).toBe("committed");
  }
  expect([...outcomes]).toEqual([20, 25]);
});

test("a device as it was, also from a state that was built anew; what is too old goes, but for what still held", async () => {
  const { world, clock, apply } = await group();
  const times: number[] = [];
  for (const fanOnC of [20, 21, 22]) {
    await apply({ fanOnC });
    await world.settle(world.gateway.note("a", { place: `bed ${fanOnC}` }));
    await world.clock.advance(1000);
    times.push(world.clock.wallMs());
    world.clock.sleep(20 * DAY);
    await world.clock.advance(11_000);
  }
  clock.end();
  await world.crash("kill", MONTH);
  await apply({ fanOnC: 23 });
  await world.clock.advance(1000);
  const past = times.map((timeMs) => world.gateway.deviceAt("a", timeMs));
  expect(past.map(({ desired, reported, place }) => [desired?.value, reported?.value, place?.value])).toEqual(
    [
      [{ fanOnC: 20 }, undefined, "bed 20"],
      [{ fanOnC: 21 }, { fanOnC: 21 }, "bed 21"],
      [{ fanOnC: 22 }, { fanOnC: 22 }, "bed 22"],
    ],
  );
  expect(world.gateway.deviceAt("a", 5)).toEqual({ device: "a", timeMs: 5 });
});

test("what a device reports all day takes no more room than the readings' time allows", {
  tags: "slow",
}, async () => {
  const { world, apply } = await group(1, { retentionMs: { raw: 60_000 } });
  const times: number[] = [];
  for (let fanOnC = 0; fanOnC < 30; fanOnC += 1) {
    await apply({ fanOnC });
    await world.clock.advance(1000);
    times.push(world.clock.wallMs());
    await world.clock.advance(10_000);
  }
  const past = times.map((timeMs) => world.gateway.deviceAt("a", timeMs));
  expect(past.flatMap(({ reported }) => reported?.value ?? [])).toEqual(
    [23, 24, 25, 26, 27, 28, 29].map((fanOnC) => ({ fanOnC })),
  );
  expect(past.filter(({ desired }) => desired !== undefined)).toHaveLength(30);
});

test("a change that a power cut left undecided is ended, though the node starts in the past", async () => {
  const { world, clock, apply } = await group();
  await apply({ fanOnC: 20 });
  clock.end();
  const ahead = new SkewedClock(world.clock);
  ahead.jumpWall(DAY);
  await world.crash("kill", { clock: ahead });
  // Unheard since the start, the devices do not vote.
  world.broker.setUp(false);
  world.gateway.applyGroup("house", { desired: { fanOnC: 25 } }).catch(() => undefined);
  await world.clock.advance(1000);
  ahead.end();
  world.broker.setUp(true);
  await world.crash("power");
  await world.clock.advance(11_000);
  expect(await apply({ fanOnC: 26 })).toMatchObject({ state: "committed" });
});

test("a device whose shadow fills between vote and commit is an alert, and holds up no later change", async () => {
  const { world, apply } = await group();
  await apply({ unknown: 1 });
  const all = (value: number | null) =>
    Object.fromEntries(Array.from({ length: 16 }, (_, at) => [`k${at}`, value]));
  world.disk.syncMs = 100;
  const applied = world.gateway.applyGroup("house", { desired: { fanOnC: 25 } });
  await world.clock.advance(150);
  await world.settle(Promise.all([world.gateway.setDesired("c", all(1)), applied]));
  expect(world.gateway.alerts()).toMatchObject([{ code: "SHADOW_INVALID", id: "apply c" }]);
  await world.settle(world.gateway.setDesired("c", all(null)));
  await world.clock.advance(11_000);
  expect(world.gateway.alerts()).toMatchObject([{ id: "apply c", state: "resolved" }]);
  expect((await apply({ fanOnC: 26 })).state).toBe("committed");
});
