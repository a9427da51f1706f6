/** The backlog in flash, between the firmware on a virtual board and a real gateway. */

import assert from "node:assert/strict";
import { expect, test } from "vitest";
import type { LogRecord } from "../../../host/gateway/data/ingest/record.ts";
import { newRow, readingsOf } from "../../../host/gateway/data/state/device-row.ts";
import { Interpreter } from "../../../host/gateway/data/state/interpreter.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { decodeMessage, encodeMessage } from "../../../protocols/message.ts";
import type { Message } from "../../../protocols/messages.generated.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { BOARD, type Call, CUTS, FlashWorld } from "../../support/boards/flash-world.ts";
import { byTier, drawVariants, seedOr } from "../../support/tier.ts";

/** Its board records a rising count once a second. The test notes when. */
class Logger extends FlashWorld {
  readonly times: number[] = [];
  metric = "count";
  hasClock = false;
  more: (call: Call) => void = () => {};

  constructor(...[seed, options]: ConstructorParameters<typeof FlashWorld>) {
    super(seed, { isPure: true, ...options });
  }

  begin(backlogBytes?: number): Promise<this> {
    const setup = (call: Call): void => {
      call("metric", this.metric, "1");
      call("every", 1_000_000n);
      call("outbox_keep", 5000);
      if (this.hasClock) call("clock_set", this.clock.wallMs());
    };
    const timer = (call: Call): void => {
      call("reading", 0, this.times.push(this.clock.wallMs()) - 1);
      call("send_batch");
      this.more(call);
    };
    return this.start({ setup, timer }, backlogBytes);
  }

  history(metric = "count") {
    const query = { device: BOARD, metric, fromMs: 0, toMs: Number.MAX_SAFE_INTEGER, limit: 10_000 };
    return this.gateway.historyPage({ ...query, resolution: "raw" }).points;
  }
  get timeErrorMs(): number {
    return Math.max(
      ...this.history().map(({ timeMs, value }) => Math.abs(timeMs - (this.times[value] ?? 0))),
    );
  }
}

async function logged(world: FlashWorld): Promise<(Message & Pick<LogRecord, "context">)[]> {
  world.board.pauseApp();
  await world.clock.advance(500);
  return (await world.records()).flatMap(({ body, context }) =>
    body.type === "message" ? [{ ...body.message, context }] : [],
  );
}
const valuesIn = (messages: Message[]): number[] =>
  messages.flatMap((one) => (one.kind === "telemetry" ? one.readings.map(({ value }) => value) : []));
const errorsIn = (messages: Message[]) => messages.filter((one) => one.kind === "error");
const sorted = (values: number[]): number[] => values.toSorted((a, b) => a - b);

test("nothing is written while the link is up, and current readings overtake the backlog", {
  tags: "slow",
}, async () => {
  const world = await new Logger(1, { syncMs: 20 }).begin();
  await world.clock.advance(2000);
  const { writes } = world;
  await world.clock.advance(100_000);
  await world.offline(3000);
  await world.online();
  expect(world.writes).toBe(writes);

  await world.offline(1000_000);
  const first = world.times.length;
  await world.online();
  expect(world.timeErrorMs).toBeLessThan(10);
  expect(world.gateway.device(BOARD)?.counts).toMatchObject({ dropped: 0, possibleGaps: 0 });
  const messages = await logged(world);
  const [all, backlog] = [valuesIn(messages), valuesIn(messages.filter((one) => one.context?.isBacklog))];
  expect(sorted(all)).toEqual([...world.times.keys()]);
  expect(backlog).toEqual(sorted(backlog));
  expect(all.indexOf(first)).toBeLessThan(all.indexOf(first - 500));
});

test("an app that asks for nothing writes nothing while the link is up, and loses nothing without it", async () => {
  let count = 0;
  const world = await new FlashWorld(1, { syncMs: 20, isPure: true }).start({
    setup: (call) => {
      call("metric", "count", "1");
      call("shadow_declare", "isOdd", 1, 0);
      call("every", 1_000_000n);
    },
    timer: (call) => {
      call("reading", 0, count++);
      call("shadow_report", 0, count % 2);
      call("send_batch");
    },
  });
  await world.clock.advance(2000);
  const { writes } = world;
  await world.clock.advance(300_000);
  expect(world.writes).toBe(writes);
  await world.offline(600_000);
  await world.online();
  expect(sorted(valuesIn(await logged(world)))).toEqual(Array.from({ length: count }, (_, at) => at));
});

test.each<[string, (world: Logger) => unknown]>([
  ["the next boot", (world) => world.board.reset()],
  ["restart-app", (world) => world.gateway.command(BOARD, { name: "restart-app" })],
])(
  "a board that crashes even without its app reaches its gateway, and keeps its backlog for %s",
  async (_, repair) => {
    const world = await new Logger(1, { syncMs: 20 }).begin();
    await world.offline(100_000);
    for (let crash = 0; crash < 6; crash += 1) world.board.reset("watchdog");
    await world.online();
    expect(world.gateway.device(BOARD)?.stopped).toBe("APP_ISOLATED");
    expect(world.history().length).toBeLessThan(20);
    await Promise.all([repair(world), world.clock.advance(10_000)]);
    // This outage is too long for the RAM.
    await world.offline(300_000);
    await world.online();
    expect(sorted(valuesIn(await logged(world)))).toEqual([...world.times.keys()]);
  },
);

test("every value and every time is kept exactly", { tags: "slow" }, async () => {
  const random = seededRandom(seedOr(3));
  const special = [0, -0, Number.NaN, Number.POSITIVE_INFINITY, 5e-324, 1e12, -1e12 + 1, 2 ** 53, 0.1 + 0.2];
  const kinds = [
    () => special[random.u32() % special.length] as number,
    () => (random.u32() - 2 ** 31) / 10 ** (random.u32() % 5),
    () => Math.fround(random.unit()),
    () => 20 + random.unit() / 3,
    () => (random.unit() - 0.5) * 10 ** ((random.u32() % 600) - 300),
  ];
  const recorded: unknown[] = [];
  const nameOf = (metric: number) => `${metric}`.padEnd(24, "m");
  const world = await new FlashWorld().start({
    setup: (call) => {
      for (let metric = 0; metric < 16; metric += 1) call("metric", nameOf(metric), "12345678");
      for (const periodUs of [1_000_000n, 777_777n]) call("every", periodUs);
      call("outbox_keep", 20_000);
    },
    timer: (call) => {
      for (let count = random.u32() % 12; count > 0; count -= 1) {
        const [metric, value] = [random.u32() % 16, kinds[random.u32() % kinds.length]?.() as number];
        recorded.push([call("now_us"), metric, value]);
        call("reading", metric, value);
      }
      if (random.u32() % 3 === 0) call("send_batch");
    },
  });
  await world.offline(400_000);
  await world.online();
  const batches = (await logged(world))
    .filter((one) => one.kind === "telemetry")
    .sort((a, b) => a.seq - b.seq);
  assert.deepEqual(
    batches.flatMap(({ uptimeUs, readings }) =>
      readings.map((one) => [uptimeUs + one.offsetUs, one.metric, one.value]),
    ),
    recorded,
  );
  // The forwarder may read the log when the row has long forgotten the boot.
  const interpreter = new Interpreter(world.state);
  for (const batch of batches.slice(0, 50))
    expect(
      readingsOf(newRow(BOARD), interpreter.bootOf(newRow(BOARD), batch, batch), batch).map(
        ({ metric }) => metric,
      ),
    ).toEqual(batch.readings.map(({ metric }) => nameOf(metric)));
});

test("with a clock chip, the readings of 40 boots have their true times and their own names", {
  tags: "slow",
}, async () => {
  const world = await Object.assign(new Logger(), { hasClock: true }).begin();
  for (let boot = 0; boot < 40; boot += 1) {
    await world.offline(9000);
    world.metric = boot === 20 ? "other" : "count";
    await world.powerCut(1000 * boot ** 2);
  }
  await world.online();
  expect(world.timeErrorMs).toBeLessThan(10);
  expect([world.history().length, world.history("other").length]).toEqual([39 * 6, 6]);
  expect(errorsIn(await logged(world))).toEqual([]);
});

test("the records of an outage's power cuts have the times of their boots", async () => {
  const world = await Object.assign(new Logger(), { hasClock: true }).begin();
  const bootsMs: number[] = [];
  for (const offMs of [1000, 90_000, 20_000]) {
    await world.offline(20_000);
    await world.powerCut(offMs);
    bootsMs.unshift(world.clock.wallMs());
  }
  await world.online();
  expect(world.gateway.restarts({}).slice(0, 3)).toMatchObject(
    bootsMs.map((ms) => ({ reason: "power", timeMs: expect.closeTo(ms, -2) })),
  );
});

test("without a clock, times between power cuts are estimated, and the board reports the error", async () => {
  const world = await new Logger().begin();
  for (const offMs of [1000, 90_000, 20_000]) {
    await world.offline(20_000);
    await world.powerCut(offMs);
  }
  await world.offline(20_000);
  await world.online();
  const [points, errorMs] = [world.history(), world.timeErrorMs];
  expect(points.map(({ value }) => value)).toEqual(sorted(points.map(({ value }) => value)));
  const exact = points.filter(({ timeMs, value }) => Math.abs(timeMs - (world.times[value] ?? 0)) < 10);
  expect(points.length - exact.length).toBe(2 * 18);
  expect(errorsIn(await logged(world))).toMatchObject([{ code: ERRORS.TIME_ESTIMATED.number, detail: 118 }]);
  expect(errorMs).toBeLessThan(40_000);
});

test("resets, lost acknowledgements and a link that keeps failing neither lose nor repeat a message", {
  tags: "slow",
}, async () => {
  const world = await new Logger(2, {
    syncMs: 20,
    dropProbability: 0.02,
    duplicateProbability: 0.05,
  }).begin();
  await world.clock.advance(5000);
  world.onWire = (message) => (message.kind === "durableAck" ? undefined : message);
  await world.clock.advance(4000);
  for (const ms of [0, 8000, 2000, 2000]) {
    await world.offline(ms);
    world.board.reset();
  }
  // More outages than the gateway keeps ranges of missing numbers for.
  world.onWire = (message) => (message.kind === "backlog" ? undefined : message);
  for (let outage = 0; outage < 90; outage += 1) {
    await world.offline(8000);
    world.board.setLink(true);
    await world.clock.advance(2000);
  }
  world.onWire = (message) => message;
  await world.online();
  world.board.pauseApp();
  await world.clock.advance(30_000);
  expect(world.history()).toHaveLength(world.times.length);
  expect(sorted(valuesIn(await logged(world)))).toEqual([...world.times.keys()]);
});

/** Returns the count and the period that the alert about a board's drops names. */
async function discardedBy(world: FlashWorld): Promise<{ amount?: string; fromMs: number; toMs: number }> {
  await world.clock.advance(2000);
  const alerts = world.gateway.errorMonitor.raised().filter(({ code }) => code === "READINGS_DISCARDED");
  expect(alerts).toMatchObject([{ devices: [BOARD] }]);
  const [, amount = "", from = "", to = ""] =
    /^logger has dropped (.+) from (?:before|(.{16}) to) (.{16}) \(/.exec(alerts[0]?.message ?? "") ?? [];
  // The gateway has the machine's time zone, as Date does.
  return { amount, fromMs: new Date(from).getTime(), toMs: new Date(to).getTime() };
}

test.each([
  { queue: "backlog", backlogBytes: 3 * 4096, slackMs: 60_000 },
  // The end is the time at which the gateway hears of the loss.
  { queue: "outbox of a board without flash", backlogBytes: 0, slackMs: 240_000 },
])("a full $queue drops its oldest readings, and an alert names their count and period", async (given) => {
  const world = await new Logger().begin(given.backlogBytes);
  await world.clock.advance(300_000);
  await world.offline(7000_000);
  await world.online();
  const { amount, fromMs, toMs } = await discardedBy(world);
  const stored = new Set(valuesIn(await logged(world)));
  const lost = [...world.times.keys()].filter((one) => !stored.has(one));
  expect(lost.length).toBeGreaterThan(4000);
  expect(lost).toEqual(lost.map((_, at) => 300 + at));
  expect(world.gateway.device(BOARD)?.counts.dropped).toBe(lost.length);
  expect(amount).toBe(`${lost.length} readings`);
  const [firstMs = 0, lastMs = 0] = [lost[0], lost.at(-1)].map((one = 0) => world.times[one]);
  expect([firstMs - fromMs, toMs - lastMs].filter((ms) => !(ms >= 0 && ms <= given.slackMs))).toEqual([]);
});

test("a full backlog of earlier firmware, which states no period, raises the alert too", {
  tags: "slow",
}, async () => {
  const world = await new Logger().begin(3 * 4096);
  const plain = (message: Message): Message => {
    if (message.kind !== "drop") return message;
    const { firstUs: _first, lastUs: _last, ...rest } = message;
    return rest;
  };
  world.onWire = (message) => {
    const inner = message.kind === "backlog" && message.message ? decodeMessage(message.message) : undefined;
    return inner?.ok ? { ...message, message: encodeMessage(plain(inner.message)) } : plain(message);
  };
  await world.offline(3000_000);
  await world.online();
  const { amount, fromMs, toMs } = await discardedBy(world);
  expect([amount, fromMs]).toEqual([`${world.gateway.device(BOARD)?.counts.dropped} readings`, Number.NaN]);
  expect(toMs).toBeGreaterThan(world.times[3000] ?? 0);
});

test("the backlog waits while a console is connected, and damage is reported", async () => {
  const world = await new Logger().begin();
  await world.offline(60_000);
  world.onWire = (message) => (message.kind === "welcome" ? { ...message, minor: 0 } : message);
  world.board.setLink(true);
  await world.clock.advance(10_000);
  expect(world.history()).toHaveLength(10);
  world.board.dataFlash.range(1, 80, 2).fill(0x55);
  world.onWire = (message) => message;
  await world.online();
  expect((await discardedBy(world)).amount).toBe("1 damaged record");
  const messages = await logged(world);
  expect(errorsIn(messages).map(({ code }) => code)).toEqual([
    ERRORS.BACKLOG_WAITS.number,
    ERRORS.BACKLOG_DAMAGED.number,
  ]);
  expect(sorted(valuesIn(messages))).toEqual([...world.times.keys()].slice(6));
});

test.each(byTier({ short: ["cut-during"], hunt: drawVariants(CUTS) }))(
  "a %s any flash operation loses nothing that had left RAM, and repeats nothing",
  { timeout: 600_000 },
  async (when) => {
    let cuts = 0;
    for (let hasCut = true; hasCut; cuts += byTier({ short: 3, hunt: 1 })) {
      const world = await new Logger(cuts + seedOr(1)).begin(3 * 4096);
      world.more = (call) => [1, 2].map(() => call("log", 2, "x".repeat(160)));
      world.cut = { write: world.writes + cuts + 1, when };
      const [mayBeLost, { board, times }] = [new Set<number>(), world];
      let safe = 0;
      hasCut = false;
      // The outages fill the ring more than once.
      for (let second = 0; second < byTier({ short: 48, hunt: 96 }); second += 1) {
        if (second % 16 === 0 || second % 16 === 13) board.setLink(second % 16 !== 0);
        await world.clock.advance(1000);
        if (!board.isPowered) {
          for (; safe < times.length; safe += 1) mayBeLost.add(safe);
          hasCut = true;
          board.powerOn();
        } else if (board.figures().messagesHeld === 0) safe = times.length;
      }
      world.cut = undefined;
      await world.online();
      const values = sorted(valuesIn(await logged(world)));
      assert.ok(mayBeLost.size <= 6);
      assert.deepEqual(
        values,
        [...times.keys()].filter((one) => !mayBeLost.has(one) || values.includes(one)),
      );
    }

    expect(cuts).toBeGreaterThan(80);
  },
);
