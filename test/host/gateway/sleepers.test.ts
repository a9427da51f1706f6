/** A board says for how long it sleeps, and the gateway says when nothing waits for it. */
import { expect, test } from "vitest";
import { KEPT_AWAKE_MS_MAX } from "../../../host/gateway/data/presence/departures.ts";
import { RESTORED_MARK } from "../../../host/model/ports.ts";
import { GatewayWorld, SITE } from "../../support/gateway/gateway-world.ts";
import { Sleeper } from "../../support/gateway/sleeper.ts";

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

async function asleep(options: Parameters<GatewayWorld["open"]>[0] = {}, syncMs = 0) {
  const world = new GatewayWorld(1, { isPure: true, syncMs });
  await world.open(options);
  const tank = await Sleeper.add(world);
  tank.wake();
  await world.clock.advance(10_000);
  return { world, tank, pass: (ms: number) => world.clock.advance(ms) };
}

/** A gateway's crash in this world connects every device, which a sleeper does not do. */
async function restart(world: GatewayWorld, tank: Sleeper): Promise<void> {
  const { connect } = tank.model;
  tank.model.connect = () => undefined;
  await world.crash("power");
  tank.model.connect = connect;
}

test("a board is let go after its readings are acknowledged, and is then shown as asleep", async () => {
  const { world, tank } = await asleep({}, 40);
  expect(tank.model.received.map(({ kind }) => kind)).toEqual(["welcome", "durableAck", "sleep"]);
  expect(tank.endings).toEqual(["answered"]);
  const { state, asleepUntilMs, lastSeenMs = 0 } = world.gateway.device("tank") ?? {};
  expect([state, asleepUntilMs]).toEqual(["offline", Math.round(lastSeenMs) + 15 * MINUTE]);
  expect(world.json(`tardi/${SITE}/tank`)).toMatchObject({ state, asleepUntil: asleepUntilMs });
  await restart(world, tank);
  expect(world.gateway.device("tank")).toMatchObject({ state: "unknown", asleepUntilMs });
});

test("a board without a last will is offline soon after the answer, unless it goes on sending", async () => {
  const { world, pass } = await asleep();
  const board = await world.device("cabled");
  board.connect();
  await pass(100);
  board.askToSleep(HOUR);
  await pass(4000);
  expect(world.gateway.device("cabled")?.state).toBe("offline");
  board.hello();
  await pass(100);
  expect(world.gateway.device("cabled")?.asleepUntilMs).toBeUndefined();
  board.askToSleep(HOUR);
  for (let second = 0; second < 8; second += 1) {
    board.telemetry([1]);
    await pass(1000);
  }
  await pass(4000);
  expect(world.gateway.device("cabled")?.state).toBe("online");
});

test("a board that cannot tell how long it sleeps is answered, and withdraws its earlier time", async () => {
  const { world, tank, pass } = await asleep();
  tank.sleepMs = undefined;
  await pass(16 * MINUTE);
  expect(tank.endings).toEqual(["answered", "answered"]);
  expect(world.gateway.device("tank")?.asleepUntilMs).toBeUndefined();
});

test("a setting and a command wait for the next wake-up, are shown meanwhile, and cost one stored request", async () => {
  const { world, tank, pass } = await asleep();
  await world.settle(world.gateway.setDesired("tank", { depth: 1500 }));
  const answer = world.gateway.command("tank", { name: "measure", timeoutMs: HOUR });
  await pass(14 * MINUTE);
  const waiting = { settings: 1, commands: 1 };
  expect(world.gateway.device("tank")?.waiting).toEqual(waiting);
  expect(world.json(`tardi/${SITE}/tank`).waiting).toEqual(waiting);
  await pass(2 * MINUTE);
  expect(await answer).toMatchObject({ state: "acked", result: 1 });
  expect(world.gateway.device("tank")?.reported).toEqual({ depth: 1500 });
  expect(world.json(`tardi/${SITE}/tank`).waiting).toBeUndefined();
  expect([tank.endings, tank.missed]).toEqual([["answered", "answered"], []]);
  const records = await world.records();
  expect(records.filter(({ body }) => body.type === "message" && body.message.kind === "sleep")).toHaveLength(
    2,
  );
});

test("a command that is asked just after the answer is not sent to the board that leaves", async () => {
  const { world, pass } = await asleep();
  let runs = 0;
  const board = await world.device("cabled", { commands: { measure: () => ({ code: 0, result: ++runs }) } });
  board.connect();
  await pass(100);
  board.askToSleep(MINUTE);
  await pass(100);
  board.disconnect();
  const answer = world.gateway.command("cabled", { name: "measure", timeoutMs: HOUR });
  await pass(MINUTE);
  board.warmReset();
  board.connect();
  await pass(100);
  expect(await answer).toMatchObject({ result: 1 });
});

test("a command that expires says that the board sleeps, and never runs", async () => {
  const { world, tank, pass } = await asleep();
  const refused = expect(world.gateway.command("tank", { name: "measure" })).rejects.toMatchObject({
    code: "COMMAND_TIMEOUT",
    message: expect.stringMatching(/^tank sleeps for another 15 min, so .* was not delivered/),
  });
  await pass(MINUTE);
  await refused;
  await restart(world, tank);
  await pass(HOUR);
  expect(tank.runs).toBe(0);
  await expect(
    world.gateway.command("tank", { name: "measure", timeoutMs: 1000 * HOUR }),
  ).rejects.toMatchObject({
    code: "REQUEST_INVALID",
  });
});

test("a command that waits for a sleeper outlasts restarts of the gateway, and runs once", async () => {
  const { world, tank, pass } = await asleep();
  world.gateway.command("tank", { name: "measure", timeoutMs: 2 * HOUR }).catch(() => undefined);
  await pass(MINUTE);
  await restart(world, tank);
  await pass(MINUTE);
  await restart(world, tank);
  await pass(15 * MINUTE);
  expect(tank.runs).toBe(1);
  await restart(world, tank);
  await pass(30 * MINUTE);
  expect(tank.runs).toBe(1);
});

test("a command in a restored backup is dropped, because it may have run since", async () => {
  const { world, tank, pass } = await asleep();
  const stopped = world.gateway.command("tank", { name: "measure", timeoutMs: HOUR }).catch((error) => error);
  await pass(MINUTE);
  await world.settle(world.gateway.close());
  expect(await stopped).toMatchObject({ message: expect.stringContaining("It keeps the command measure") });
  await world.settle(world.disk.mount().open(RESTORED_MARK, { create: true }));
  await world.open();
  await pass(20 * MINUTE);
  expect([tank.endings.length, tank.runs]).toEqual([2, 0]);
});

test("wake-ups without a connection count as no restarts, whatever has ended them", async () => {
  const { world, tank, pass } = await asleep();
  for (let wakeUp = 0; wakeUp < 5; wakeUp += 1) tank.model.warmReset();
  tank.model.version = "1.1.0";
  await pass(16 * MINUTE);
  const reasons = world.gateway.restarts({ device: "tank" }).map(({ reason }) => reason);
  expect(new Set(reasons)).toEqual(new Set(["first-boot", "wake", "update"]));
});

test("a feature keeps a board awake until it is done, but for a limited time", async () => {
  let isBusy = false;
  const features = [() => ({ name: "slow", keepsAwake: () => isBusy })];
  const { world, pass } = await asleep({ features });
  const board = await world.device("cabled");
  const answers = () => board.received.filter(({ kind }) => kind === "sleep").length;
  board.connect();
  await pass(100);
  isBusy = true;
  board.askToSleep(HOUR);
  await pass(1000);
  expect(answers()).toBe(0);
  isBusy = false;
  await pass(100);
  expect(answers()).toBe(1);
  isBusy = true;
  for (let ms = 0; ms < KEPT_AWAKE_MS_MAX; ms += 1000) {
    board.askToSleep(HOUR);
    await pass(1000);
  }
  expect(answers()).toBeGreaterThan(1);
});

test("commands for sleepers do not use up the places of other requests over MQTT", {
  tags: "slow",
}, async () => {
  const { world, pass } = await asleep();
  const client = world.broker.connect({ clientId: "operator" });
  const responses: string[] = [];
  await client.subscribe(`tardi/${SITE}/bridge/response/#`, ({ payload }) => {
    responses.push(JSON.parse(new TextDecoder().decode(payload)).status);
  });
  for (let at = 0; at < 70; at += 1) {
    (await Sleeper.add(world, `tank-${at}`)).wake();
    await pass(100);
    const request = { device: `tank-${at}`, name: "measure", timeoutMs: HOUR };
    client.publish(`tardi/${SITE}/bridge/request/command`, JSON.stringify(request));
  }
  client.publish(`tardi/${SITE}/bridge/request/devices`, "{}");
  await pass(100);
  expect(responses).toEqual(["ok"]);
});

test("a command is a possible cause of an alert only once the board has been sent it", async () => {
  const { world, tank, pass } = await asleep();
  const causes = () => JSON.stringify(world.gateway.topology().changes).match(/got the command \w+/g);
  world.gateway.command("tank", { name: "flush", timeoutMs: MINUTE }).catch(() => undefined);
  const answer = world.gateway.command("tank", { name: "measure", timeoutMs: HOUR });
  await pass(14 * MINUTE);
  expect(causes()).toBeNull();
  await pass(2 * MINUTE);
  await answer;
  expect([causes(), tank.endings.length]).toEqual([["got the command measure"], 2]);
});
