/** Modbus devices in simulated time: late answers, dead units, writes, and takeover in a site. */

import { describe, expect, onTestFinished, test } from "vitest";
import type { Gateway } from "../../../../../host/gateway/assembly/gateway.ts";
import { LATE_MS_MAX } from "../../../../../host/gateway/devices/modbus/late-answers.ts";
import { UNPOLLED_MS } from "../../../../../host/gateway/devices/modbus/modbus-source.ts";
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { GatewayWorld } from "../../../../support/gateway/gateway-world.ts";
import { SiteRig } from "../../../../support/gateway/site-rig.ts";
import { SimulatedBus } from "../../../../support/modbus/simulated-bus.ts";
import { seedsByTier } from "../../../../support/tier.ts";

const REWRITE_MS = 600_000;
const SEEDS = seedsByTier({ short: 3, hunt: 100 });
const at = (address: number, more: object = {}): object => ({
  name: `r${address}`,
  address,
  type: "uint16",
  ...more,
});
const SETTING = [at(10), at(20, { writable: true, max: 100 })];

interface Setup {
  readonly kind?: "serial" | "tcp";
  readonly units?: readonly number[];
  readonly everyMs?: number;
  readonly map?: object;
  readonly line?: object;
}

function section(registers: readonly object[], setup: Setup = {}): object {
  const { kind = "serial", units = [1], everyMs = 1000, map, line } = setup;
  const devices = units.map((unitId) => ({ device: `unit-${unitId}`, unitId, map: "meter", everyMs }));
  const address = kind === "tcp" ? { host: "plc" } : { port: "/dev/ttyUSB0", baud: 115_200 };
  return {
    maps: [{ name: "meter", numbering: "from-0", table: "holding", registers, ...map }],
    [kind]: [{ ...address, timeoutMs: 200, devices, ...line }],
  };
}

async function opened(
  modbus: object,
  prepare: (bus: SimulatedBus, world: GatewayWorld) => void = () => {},
  seed = 1,
) {
  const world = new GatewayWorld(seed, { isPure: true });
  const bus = new SimulatedBus(world.clock);
  prepare(bus, world);
  const gateway = await world.open({ sources: [bus.source(modbus)] });
  onTestFinished(() => world.settle(gateway.close()));
  await world.clock.advance(500);
  const stored = (metric: string, device = "unit-1"): readonly number[] =>
    gateway
      .history({ device, metric, fromMs: 0, toMs: 8e15, limit: 10_000, resolution: "raw" })
      .map(({ value }) => value);
  const set = (args: Record<string, Value>, timeoutMs = 10_000) =>
    world.settle(gateway.command("unit-1", { name: "set", args, timeoutMs }));
  const alerts = () => gateway.alerts().filter(({ clearedMs }) => clearedMs === undefined);
  return { world, bus, gateway, stored, set, alerts };
}

describe("reading", () => {
  test.for(["serial", "tcp"] as const)(
    "over %s, a late answer is never taken for another request's",
    async (kind) => {
      for (const seed of SEEDS) {
        const modbus = section([at(10), at(20), at(30)], { kind, everyMs: 300, units: [1, 2] });
        const { world, stored } = await opened(
          modbus,
          (bus, { random }) => {
            bus.delayMs = () =>
              random.unit() < 0.7 ? 5 : random.unit() < 0.2 ? undefined : random.unit() * 900;
            // In every second run, the unit refuses the fence.
            bus.exception = ({ count }) => (seed % 2 === 0 && count > 1 ? 2 : undefined);
          },
          seed,
        );
        await world.clock.advance(120_000);
        for (const address of [10, 20, 30])
          expect([seed, ...new Set(stored(`r${address}`))]).toEqual([seed, address]);
      }
    },
  );

  test("a unit that ignores the fence is read again when late answers are no longer expected", async () => {
    const { world, bus, stored } = await opened(section([at(10)]));
    bus.delayMs = () => undefined;
    await world.clock.advance(1000);
    bus.delayMs = ({ count }) => (count === 1 ? 5 : undefined);
    await world.clock.advance(LATE_MS_MAX + 5000);
    expect(stored("r10").length).toBeGreaterThan(2);
  });

  test("five dead units cost a live one no poll, and each comes back by itself", {
    tags: "slow",
  }, async () => {
    const { world, bus, gateway, stored, alerts } = await opened(
      section([at(10), at(20)], { units: [1, 2, 3, 4, 5, 6] }),
      (bus) => {
        bus.delayMs = ({ unit }) => (unit === 1 ? 5 : undefined);
      },
    );
    await world.clock.advance(20_000);
    const [polls, requests] = [stored("r10").length, bus.requests.length];
    await world.clock.advance(100_000);
    expect(stored("r10").length - polls).toBeGreaterThanOrEqual(99);
    const timeouts = bus.requests.slice(requests).filter(({ unit }) => unit !== 1).length;
    expect(timeouts * 200).toBeLessThanOrEqual(100_000 / 10);
    expect(gateway.device("unit-2")?.state).toBe("offline");
    expect(
      alerts()
        .map(({ message }) => message)
        .join(),
    ).toContain("uses 115200 baud 8N1");
    bus.delayMs = () => 5;
    await world.clock.advance(15_000);
    expect(gateway.devices().map(({ state }) => state)).toEqual(Array(6).fill("online"));
    expect(stored("r20", "unit-6")).toContain(20);
  });

  test("a request that spans a refused gap is divided once, and an exception affects only its register", async () => {
    const modbus = section([at(10), at(11), at(15), at(40_001)], { map: { gapMax: 5 } });
    const { world, bus, stored, alerts } = await opened(modbus, (bus) => {
      bus.exception = ({ start, count }) =>
        (start <= 13 && start + count > 13) || start > 99 ? 2 : undefined;
    });
    await world.clock.advance(1000);
    const spans = bus.requests.map(({ start, count }) => `${start}+${count}`);
    expect(spans).toEqual(["10+6", "10+2", "15+1", "40001+1", "10+2", "15+1", "40001+1"]);
    expect(stored("r15")).toEqual([15, 15]);
    await world.clock.advance(60_000);
    expect(alerts()[0]?.message).toContain(
      "If the first digit of 40001 names the table, set numbering: modicon.",
    );
  });

  test("a unit that ignores one request has an alert that names the register", async () => {
    const { world, stored, alerts } = await opened(section([at(10), at(20)]), (bus) => {
      bus.delayMs = ({ start }) => (start === 20 ? undefined : 5);
    });
    await world.clock.advance(60_000);
    expect(stored("r10")).toContain(10);
    expect(
      alerts()
        .map(({ message }) => message)
        .join(),
    ).toContain("it may not have r20");
  });

  test("a converter that cannot reach the unit makes it offline", async () => {
    const { world, bus, gateway } = await opened(section(SETTING, { kind: "tcp" }));
    expect(gateway.device("unit-1")?.state).toBe("online");
    bus.exception = () => 11;
    await world.clock.advance(2000);
    expect(gateway.device("unit-1")?.state).toBe("offline");
  });

  test("a map that is off by one stores and writes nothing if it has a register with expect", async () => {
    const registers = [at(5, { expect: 5 }), ...SETTING];
    expect((await opened(section(registers))).stored("r10")).toEqual([10]);
    const { world, bus, stored, set, alerts } = await opened(
      section(registers, { map: { numbering: "from-1" } }),
    );
    await expect(set({ r20: 1 })).rejects.toThrow("Nothing is written until r5 has its expected value");
    await world.clock.advance(60_000);
    expect([stored("r10"), bus.writes]).toEqual([[], []]);
    expect(alerts()[0]?.message).toContain("r5 is 4 instead of 5");
  });
});

describe("writing", () => {
  test("a desired value that the device does not keep is written once in ten minutes", {
    tags: "slow",
  }, async () => {
    const { world, bus, gateway } = await opened(section(SETTING, { everyMs: 30_000 }));
    bus.keepsWrites = false;
    await world.settle(gateway.setDesired("unit-1", { r20: 7 }));
    await world.clock.advance(REWRITE_MS - 10_000);
    expect(bus.writes).toEqual([7]);
    expect(gateway.errors().map(({ code }) => code)).toContain("MODBUS_REFUSED");
    bus.keepsWrites = true;
    await world.clock.advance(REWRITE_MS);
    expect([bus.writes, gateway.shadow("unit-1")?.reported]).toEqual([[7, 7], { r20: 7 }]);
  });

  test("a value that is desired while the device is away, or has no value, is written later", async () => {
    const { world, bus, gateway } = await opened(
      section([at(20, { writable: true, noValue: [20] })]),
      (bus) => {
        bus.delayMs = () => undefined;
      },
    );
    await world.settle(gateway.setDesired("unit-1", { r20: 7 }));
    await world.clock.advance(60_000);
    bus.delayMs = () => 5;
    await world.clock.advance(20_000);
    expect([bus.writes, gateway.shadow("unit-1")?.reported]).toEqual([[7], { r20: 7 }]);
  });

  test("a write whose answer is lost is not repeated, and the read-back decides", async () => {
    const { bus, set } = await opened(section(SETTING));
    bus.delayMs = ({ code }) => (code === 6 ? undefined : 5);
    expect(await set({ r20: 1 })).toMatchObject({ state: "acked", result: 1 });
    let reads = 0;
    bus.delayMs = ({ code }) => (code === 3 && bus.writes.includes(3) && ++reads === 1 ? undefined : 5);
    expect(await set({ r20: 3 })).toMatchObject({ state: "acked" });
    bus.delayMs = () => (bus.writes.includes(2) ? undefined : 5);
    await expect(set({ r20: 2 })).rejects.toMatchObject({ code: "COMMAND_OUTCOME_UNKNOWN" });
    expect(bus.writes).toEqual([1, 3, 2]);
  });

  test("a command whose time has run out while it waited for the line is not written", async () => {
    const { world, bus, set } = await opened(section(SETTING, { line: { timeoutMs: 5000 } }));
    bus.delayMs = () => 2000;
    await world.clock.advance(600);
    await expect(set({ r20: 1 }, 500)).rejects.toMatchObject({ code: "COMMAND_TIMEOUT" });
    await world.clock.advance(10_000);
    expect(bus.writes).toEqual([]);
  });

  test("an adapter's echo is not taken for the answer to a write", async () => {
    const { bus, set, stored } = await opened(section([at(10), at(30, { writeOnly: true })]), (bus) => {
      bus.echoes = true;
    });
    expect(stored("r10")).toEqual([10]);
    expect(await set({ r30: 1 })).toMatchObject({ state: "acked" });
    bus.exception = ({ code }) => (code === 6 ? 3 : undefined);
    await expect(set({ r30: 2 })).rejects.toThrow("exception 3. It does not accept this value");
    await expect(set({ r10: 2 })).rejects.toThrow(
      "r10 cannot be written. The map's writable values are: r30.",
    );
  });
});

describe("in a site", () => {
  async function site(sectionOf: (node: string) => object | undefined) {
    const rig = new SiteRig(1, ["attic", "barn"]);
    const bus = new SimulatedBus(rig.world.clock);
    rig.more = (node) => {
      const modbus = sectionOf(node);
      return modbus === undefined ? {} : { sources: [bus.source(modbus, node)] };
    };
    onTestFinished(() => rig.close());
    const pollersWithin = async (ms: number): Promise<readonly string[]> => {
      await rig.world.clock.advance(2000);
      bus.requests.length = 0;
      await rig.world.clock.advance(ms);
      return [...new Set(bus.requests.map(({ node }) => node))];
    };
    await rig.open("attic");
    await rig.open("barn");
    return { rig, bus, pollersWithin };
  }

  test("only the owner polls a TCP device, and another node takes over", { tags: "slow" }, async () => {
    const { rig, bus, pollersWithin } = await site(() => section(SETTING, { kind: "tcp" }));
    for (const owner of ["attic", "barn", "attic"]) {
      await rig.world.settle(rig.table.give(["unit-1"], owner));
      expect(await pollersWithin(5000)).toEqual([owner]);
      expect([...bus.connected]).toEqual([owner]);
    }
    await rig.kill("attic");
    const before = rig.values("barn", "unit-1", "r10").length;
    expect(before).toBeGreaterThanOrEqual(15);
    await rig.world.settle(rig.table.give(["unit-1"], "barn"));
    await rig.world.clock.advance(20_000);
    expect(await pollersWithin(5000)).toEqual(["barn"]);
    const barn = rig.node("barn").gateway as Gateway;
    await rig.world.settle(barn.command("unit-1", { name: "set", args: { r20: 3 } }));
    expect(bus.writes).toEqual([3]);
    expect(rig.values("barn", "unit-1", "r10").length).toBeGreaterThanOrEqual(before + 5);
  });

  test("a node that stops ends its alert about a device that another node takes over", async () => {
    const { rig, bus } = await site(() => section(SETTING, { kind: "tcp" }));
    bus.refusesConnections = true;
    await rig.world.settle(rig.table.give(["unit-1"], "attic"));
    await rig.world.clock.advance(20_000);
    const attic = rig.node("attic").gateway as Gateway;
    await rig.stop("attic");
    expect(attic.alerts().find(({ code }) => code === "MODBUS_CONNECTION")?.state).toBe("resolved");
  });

  test.for<Setup>([{ kind: "serial" }, { kind: "tcp", line: { local: true } }])(
    "a local $kind line is polled by its node, whoever the site would choose",
    async (setup) => {
      const { rig, pollersWithin } = await site((node) =>
        node === "attic" ? section(SETTING, setup) : undefined,
      );
      await rig.world.settle(rig.table.give(["unit-1"], "barn"));
      expect(await pollersWithin(5000)).toEqual(["attic"]);
    },
  );

  test("a TCP device that its owner does not have in its configuration raises an alert", {
    tags: "slow",
  }, async () => {
    const { rig } = await site((node) =>
      section(SETTING, { kind: "tcp", units: node === "attic" ? [1, 2] : [2] }),
    );
    await rig.world.settle(rig.table.give(["unit-1", "unit-2"], "barn"));
    await rig.world.clock.advance(2 * UNPOLLED_MS);
    const messages = rig
      .node("attic")
      .gateway?.alerts()
      .map(({ message }) => message);
    expect(messages).toEqual([expect.stringContaining("No node polls unit-1")]);
  });
});

test.each([undefined, true, false])(
  "the limit of a wide type raises an alert unless the map explains it (%s)",
  async (limitsMeanNoValue) => {
    const map = { wordOrder: "high-first", limitsMeanNoValue };
    const { world } = await opened(
      section([at(10, { type: "int32" })], { map }),
      (bus) => void bus.written.set(10, 0x8000).set(11, 0),
    );
    await world.clock.advance(3000);
    const alert = { code: "MODBUS_MAP", message: expect.stringContaining("limitsMeanNoValue") };
    expect(world.gateway.alerts()).toMatchObject(limitsMeanNoValue === undefined ? [alert] : []);
  },
);

test("the alert names the present cause when a closed port opens, but the unit stays silent", async () => {
  const { world, bus, alerts } = await opened(section([at(10)], { kind: "tcp" }), (closed) => {
    closed.refusesConnections = true;
    closed.delayMs = () => undefined;
  });
  const alert = () => alerts().find(({ id }) => id === "modbus unit-1");
  await world.clock.advance(60_000);
  const first = alert();
  expect(first?.code).toBe("MODBUS_CONNECTION");
  bus.refusesConnections = false;
  await world.clock.advance(60_000);
  expect(alert()).toMatchObject({
    code: "MODBUS_SILENT",
    message: expect.stringContaining("Check unitId"),
    raisedMs: first?.raisedMs,
  });
});

test("a restart of the gateway does not resolve the alert of a unit that is still dead", async () => {
  const modbus = section([at(10)], { kind: "tcp" });
  const { world, bus, gateway, alerts } = await opened(modbus, (closed) => {
    closed.refusesConnections = true;
  });
  await world.clock.advance(60_000);
  const raisedMs = alerts().find(({ id }) => id === "modbus unit-1")?.raisedMs;
  await world.settle(gateway.close());
  const next = await world.open({ sources: [bus.source(modbus)] });
  onTestFinished(() => world.settle(next.close()));
  const found = () => next.alerts().filter(({ id }) => id === "modbus unit-1");
  await world.clock.advance(60_000);
  expect(found()).toMatchObject([{ raisedMs, state: "raised" }]);
  bus.refusesConnections = false;
  await world.clock.advance(60_000);
  expect(found()).toMatchObject([{ raisedMs, state: "resolved" }]);
});
