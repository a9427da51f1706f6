/** Counters of what devices do, moved by what moves them. */
import { expect, test } from "vitest";
import { ERRORS } from "../../../../protocols/table.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";

test("dropped readings, refused messages and ended commands are counted", async () => {
  const world = new GatewayWorld();
  const gateway = await world.open();
  const device = await world.device("pot", { ringMax: 4 });
  for (let n = 0; n < 10; n += 1) device.telemetry([n]);
  device.connect();
  await world.clock.advance(500);
  const dropped = gateway.device("pot")?.counts.dropped;
  expect(dropped).toBeGreaterThan(0);
  expect(world.meter.counts.get("tardigrade_dropped_readings_total")).toBe(dropped);

  const client = world.broker.connect({ clientId: "pot" });
  await client.publish("tardi/lab/pot/up", new Uint8Array([0xff]), { qos: 1 });
  await world.clock.advance(100);
  const refused = [...world.meter.counts].filter(([name]) => name.startsWith("tardigrade_refused_total "));
  expect(refused).toEqual([["tardigrade_refused_total CBOR_NONCANONICAL", 1]]);

  const water = gateway.command("pot", { name: "water", args: {}, timeoutMs: 1000 });
  await world.settle(water.catch(() => undefined));
  const commands = [...world.meter.counts].filter(([name]) => name.startsWith("tardigrade_commands_total "));
  expect(commands).toEqual([["tardigrade_commands_total failed", 1]]);
});

test("devices whose app is stopped are counted while it is", async () => {
  const world = new GatewayWorld();
  await world.open();
  const device = await world.device("pot");
  device.connect();
  const hello = {
    kind: "hello",
    ...{ major: 1, minor: 7, uptimeUs: 0, oldestSeq: 1, reason: 0, capabilities: 1 },
    ...{ board: "model", app: "test", version: "1.0.0", metrics: [], commands: [] },
  } as const;
  const stopped = async (boot: number, code: number) => {
    device.raw({ ...hello, boot, oldestBoot: boot, session: boot, stopped: code });
    await world.clock.advance(500);
    return world.meter.gauges.get("tardigrade_apps_stopped");
  };
  expect(await stopped(2, ERRORS.APP_TRAP.number)).toBe(1);
  expect(await stopped(3, 0)).toBe(0);
});
