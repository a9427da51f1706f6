/** What an app and the SDK remember survives a power-down, without a write to flash at each wake-up. */
import { expect, test } from "vitest";
import { apiAppWriter } from "../../support/typescript/app-api.ts";
import { collectingDraft, quickFirmware } from "../../support/typescript/drafts.ts";

const write = apiAppWriter();
const ESP32 = { board: "esp32-c3" };
/** The app reads from an analog input what else it must do in a wake-up. */
const [USUAL, THROWS, RESETS_TOTAL, STAYS_AWAKE, FLOODS] = [0, 1, 2, 3, 4];

const app = await collectingDraft(
  write(
    `import { circuitBreaker, rateLimit } from "tardigrade/policy";
const power = new Sleep(), order = new Analog(0);
const memory = retained({ wakes: 0, isOdd: false, step: 0, level: 0 }), recent = retained(new Float32Array(2));
const [label, step] = [setting("label", "tank"), setting("step", 1)];
const litres = stored("litres", 0);
const [wakes, total, saved, open, allowed] = ["wakes", "total", "saved", "open", "allowed"].map((name) => metric(name, ""));
const level = metric("level", "", { sendOnChange: 20, sendEveryMs: 3 * 3_600_000 });
const mean = metric("mean", "", { filters: [average(3)] });
const steady = metric("steady", "", { filters: [dropOutliers(3, 1)] });
const breaker = circuitBreaker({ consecutiveFailures: 2, openMs: 2.5 * 3_600_000 });
const limit = rateLimit({ limit: 2, periodMs: 3.5 * 3_600_000, algorithm: "sliding-log" });
async function wake() {
  // Only the first start of a boot has a wish.
  const wish = now() > 15_000 ? 0 : Math.round(order.measure(0, 10) ?? 0);
  if (wish === ${STAYS_AWAKE}) return void wakes.record(memory.wakes);
  memory.wakes += step.value;
  memory.isOdd = !memory.isOdd;
  memory.step = step.value;
  memory.level = level.value ?? label.value.length;
  recent[1] += 0.5;
  litres.add(10);
  if (wish === ${RESETS_TOTAL}) litres.set(litres.saved);
  for (let left = wish === ${FLOODS} ? 150 : 0; left > 0; left -= 1) event("a-long-name-to-fill-it", { value: 0.1 });
  if (wish !== ${USUAL}) throw new Error("planted");
  const isSound = memory.isOdd === (memory.wakes % 2 === 1) && recent[1] === memory.wakes / 2;
  wakes.record(isSound ? memory.wakes : -1);
  total.record(litres.value);
  saved.record(litres.saved);
  level.record(memory.wakes < 6 ? 100 + memory.wakes : 200);
  mean.record(memory.wakes * 3);
  steady.record(memory.wakes === 5 ? 99 : 7);
  open.record(Number(breaker.state === "open"));
  await breaker.execute(() => Promise.reject(new Error("down"))).catch(() => {});
  allowed.record(Number(limit.tryAcquire() === 0));
  power.powerDownFor(3_600_000);
}
export function setup() {
  setTimeout(wake, 10);
}`,
    ESP32,
  ),
);

async function start() {
  const run = await app.start({ allowTraps: true });
  await run.clock.advance("30m");
  /** Lets the board wake up with this wish, and ends half an hour later. */
  const wake = async (wish = USUAL, times = 1): Promise<void> => {
    run.board.setAnalog(0, wish / 10);
    await run.clock.advance(`${times}h`);
  };
  /** The app throws in the next wake-up, and then starts again. */
  const crash = async (wish: number): Promise<void> => {
    run.board.setAnalog(0, wish / 10);
    await run.clock.advance("1h");
    expect(run.gateway.errors()).toContain("APP_TRAP");
  };
  return { ...run, wake, crash };
}

test("the app's memory, filters, dead bands and policies go on, and their times run on", {
  tags: "slow",
}, async () => {
  const { gateway, wake } = await start();
  await wake(USUAL, 7);
  expect(gateway.values("wakes")).toEqual([1, 2, 3, 4, 5, 6, 7, 8]);
  expect(gateway.values("level")).toEqual([101, 104, 200, 200]);
  expect(gateway.values("mean")).toEqual([3, 4.5, 6, 9, 12, 15, 18, 21]);
  expect(gateway.values("steady")).toEqual([7, 7, 7, 7, 7, 7, 7]);
  expect(gateway.values("open")).toEqual([0, 0, 1, 1, 0, 1, 1, 0]);
  expect(gateway.values("allowed")).toEqual([1, 1, 0, 0, 1, 1, 0, 0]);
  expect(gateway.errors()).toEqual([]);
});

test("a total is written every six hours, and a flat battery costs no more than that", async () => {
  const { board, gateway, clock, wake } = await start();
  await wake(USUAL, 9);
  expect(gateway.values("total")).toEqual([10, 20, 30, 40, 50, 60, 70, 80, 90, 100]);
  expect(gateway.values("saved")).toEqual([0, 10, 10, 10, 10, 10, 10, 70, 70, 70]);
  await board.powerCut();
  await clock.advance("1m");
  expect([gateway.latest("total"), gateway.latest("wakes")]).toEqual([80, 1]);
});

test("after an exception, the app goes on from its last power-down", { tags: "slow" }, async () => {
  const { gateway, wake, crash } = await start();
  await wake(USUAL, 2);
  await crash(THROWS);
  expect(gateway.values("wakes")).toEqual([1, 2, 3, 4]);
  expect(gateway.values("total")).toEqual([10, 20, 30, 40]);
});

test("an exception does not undo the setting of a total, even to the value that the flash has", {
  tags: "slow",
}, async () => {
  const { gateway, wake, crash } = await start();
  await wake(USUAL, 2);
  await crash(RESETS_TOTAL);
  expect(gateway.values("total")).toEqual([10, 20, 30, 20]);
});

test("the memory outlasts a reset in a wake-up", { tags: "slow" }, async () => {
  const { board, gateway, clock, wake } = await start();
  await wake(USUAL, 2);
  await wake(STAYS_AWAKE);
  await board.reset();
  await clock.advance("2s");
  expect(gateway.values("wakes")).toEqual([1, 2, 3, 3, 3]);
});

test("a restart by command, like an update, saves the totals and forgets the rest", {
  tags: "slow",
}, async () => {
  const { gateway, clock, wake } = await start();
  await wake(USUAL, 2);
  await wake(STAYS_AWAKE);
  await gateway.command("restart-app");
  await clock.advance("1m");
  expect(["wakes", "total", "saved"].map((name) => gateway.latest(name))).toEqual([1, 40, 30]);
});

test("after a power-down of unknown length, only what has times starts again", { tags: "slow" }, async () => {
  const { board, gateway, clock, wake } = await start();
  await wake(USUAL, 2);
  await board.reset();
  await clock.advance("1m");
  const names = ["wakes", "total", "mean", "open", "allowed"];
  expect(names.map((name) => gateway.latest(name))).toEqual([4, 40, 9, 0, 1]);
});

test("a full outbox leaves the memory alone", { tags: "slow" }, async () => {
  const { gateway, wake, crash } = await start();
  await wake(USUAL, 2);
  await crash(FLOODS);
  expect(gateway.events().length).toBeLessThan(150);
  expect([gateway.latest("wakes"), gateway.latest("total")]).toEqual([4, 40]);
});

test("in light sleep too, an exception leaves the memory of the last good wake-up", {
  tags: "slow",
}, async () => {
  const firmware = await quickFirmware(
    write(`const memory = retained({ wakes: 0 }), wakes = metric("wakes", ""), order = new Analog(0);
export function setup() {
  dutyCycle({ everyMs: 10_000 }, () => {
    wakes.record(++memory.wakes);
    if ((order.measure() ?? 0) > 0.5) throw new Error("planted");
  });
}`),
  );
  const { board, clock, gateway } = await firmware.start({ allowTraps: true });
  for (const share of [0, 1, 0]) {
    board.setAnalog(0, share);
    await clock.advance("11s");
  }
  expect(gateway.values("wakes")).toEqual([1, 2, 3, 3]);
});
