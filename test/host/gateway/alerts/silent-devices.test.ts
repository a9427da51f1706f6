/** Who is silent is an alert, by its own rhythm; who sleeps is none. */
import { expect, test } from "vitest";
import { alertRig, MINUTE } from "../../../support/gateway/alert-rig.ts";

test("an alert stands since the last sign of life of a device that is still silent", async () => {
  const { world, device, pass, open } = await alertRig();
  const [one, two] = [await device("one", { everyMs: 1000 }), await device("two", { everyMs: 1000 })];
  await pass(MINUTE);
  one.die();
  await pass(20_000);
  const lastMs = world.clock.wallMs();
  two.die();
  await pass(2 * MINUTE);
  expect(open()).toMatchObject([{ deviceCount: 2, sinceMs: expect.closeTo(lastMs - 20_000, -3.5) }]);
  one.revive();
  await pass(1000);
  expect(open()).toMatchObject([{ deviceCount: 1, sinceMs: expect.closeTo(lastMs, -3.5) }]);
});

test("one that dies later is an alert of its own, though the first is acknowledged", async () => {
  const { world, device, pass, phone } = await alertRig();
  const [one, two] = [await device("one"), await device("two")];
  await pass(MINUTE);
  one.die();
  await pass(3 * MINUTE);
  await world.settle(world.gateway.acknowledge("silent one", { by: "ana" }));
  two.die();
  await pass(3 * MINUTE);
  expect(phone.lines()).toEqual(["firing one is silent", "firing two is silent"]);
});

test("outages teach no patience", async () => {
  const { device, pass, phone } = await alertRig();
  const board = await device("pot");
  for (let outage = 0; outage < 4; outage += 1) {
    await pass(6 * MINUTE);
    board.die();
    await pass(2 * MINUTE);
    expect(phone.got).toHaveLength(2 * outage + 1);
    await pass(20 * MINUTE);
    board.revive();
  }
});

test.each(["die", "freeze"] as const)(
  "a new board that does %s again and again is reported in time",
  { tags: "slow" },
  async (how) => {
    const { world, device, pass, open } = await alertRig();
    const board = await device("pot", { everyMs: 1000 });
    for (const seconds of [180, 50, 140, 400, 720, 180]) {
      await pass(25_000);
      const lastMs = world.clock.wallMs();
      board[how]();
      await pass(Math.min(seconds, 100) * 1000);
      if (seconds > 100)
        expect(open()).toMatchObject([{ id: "silent pot", sinceMs: expect.closeTo(lastMs, -3.5) }]);
      await pass(Math.max(seconds - 100, 0) * 1000);
      board.revive();
    }
  },
);

test("an outage of a board that reports each minute does not delay the next alert", {
  tags: "slow",
}, async () => {
  const { device, pass, open } = await alertRig();
  const board = await device("pot", { everyMs: MINUTE });
  for (const minutes of [9, 7]) {
    await pass(4.5 * MINUTE);
    board.freeze();
    await pass(3.5 * MINUTE);
    expect(open()).toMatchObject([{ id: "silent pot" }]);
    await pass((minutes - 3.5) * MINUTE);
    board.revive();
  }
});

test("outages of one length are each reported if the device works for a while between them", {
  tags: "slow",
}, async () => {
  const { device, pass, phone } = await alertRig();
  const board = await device("pot", { everyMs: MINUTE });
  for (let outage = 0; outage < 5; outage += 1) {
    await pass(20 * MINUTE);
    board.die();
    await pass(15 * MINUTE);
    board.revive();
  }
  expect(phone.got.filter(({ status }) => status === "firing")).toHaveLength(5);
});

test("a lost broker is the one alert; who does not come back after it gets its own", async () => {
  const { world, device, pass, open } = await alertRig();
  const [one] = [await device("one"), await device("two")];
  await pass(MINUTE);
  world.broker.setUp(false);
  one.freeze();
  await pass(3 * MINUTE);
  expect(open()).toMatchObject([{ id: "broker", effects: ["2 devices are silent: one, two"] }]);
  world.broker.setUp(true);
  await pass(3 * MINUTE);
  expect(open()).toMatchObject([{ summary: "one is silent" }]);
  await world.settle(world.gateway.remove("one"));
  await pass(11_000);
  expect(open()).toEqual([]);
});

test("one whose cable is out is not put with another that died at that time", async () => {
  const { world, device, pass, open } = await alertRig();
  const boards = [await device("air"), await device("wire")];
  await pass(MINUTE);
  for (const board of boards) board.die();
  world.gateway.errorMonitor.raise("serial wire", {
    code: "SERIAL_OPEN",
    device: "wire",
    message: "No port.",
  });
  await pass(2 * MINUTE);
  expect(open()).toMatchObject([
    { summary: "air is silent" },
    { id: "serial wire", effects: ["wire is silent"] },
  ]);
});

test("a link that flaps right after a restart is no sleeper's", async () => {
  const { device, pass, open, powerCut } = await alertRig();
  const board = await device("pot");
  await pass(6 * MINUTE);
  await powerCut();
  for (let turn = 0; turn < 12; turn += 1) await pass(20_000).then(turn % 2 ? board.revive : board.die);
  expect(open()).toMatchObject([{ code: "DEVICE_FLAPPING" }]);
});
