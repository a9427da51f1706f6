// @module-tag slow
/** A simulated board sleeps as a port does, and a test measures its energy and its bytes. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Lead } from "../../../../../boards/parts/wire.ts";
import { buildRelease } from "../../../../../host/exports/testing.ts";
import { powerBeside, wiringBeside } from "../../../../../host/simulation/tools/firmware/wiring-file.ts";
import { Board, loadApp } from "../../../../../host/simulation/tools/site/devices/board.ts";
import { LOGIN } from "../../../../../host/simulation/tools/site/settings.ts";
import { SimulatedSite } from "../../../../../host/simulation/tools/site/site.ts";
import { World } from "../../../../../host/simulation/tools/site/world.ts";
import { scratchFolder, tardi } from "../../../../support/command-line.ts";

const APP = "test/fixtures/apps/metered/app.ts";
// A release reports the state of its updates, as a site's board does.
const app = await buildRelease(APP, { board: "virtual" });
const folder = scratchFolder();
const WAKE_UPS_A_DAY = 96;
const lineOf = (text: string) =>
  readFileSync(APP, "utf8")
    .split("\n")
    .findIndex((line) => line.includes(text)) + 1;

/** Returns a board that has powered down for the first time. */
async function asleep() {
  const started = await app.start();
  await started.clock.advance("1m");
  const hour = () => started.board.measure(() => started.clock.advance("1h"));
  return { ...started, hour };
}

test("a wake-up costs a boot, the join, the exchange and the parts", async () => {
  const cost = await (await asleep()).hour();
  const secondsOf = (cause: string) => (cost.energy[cause]?.secondsPerDay ?? 0) / WAKE_UPS_A_DAY;
  expect(["booting", "joining", "part probe"].map(secondsOf)).toEqual(
    [0.2, 1.3, 0.6].map((s) => expect.closeTo(s)),
  );
  expect(cost.energy.asleep?.mahPerDay).toBeCloseTo(0.12);
  expect(cost.energy["part divider"]?.mahPerDay).toBeCloseTo(0.24);
  expect(cost.lifeDays).toBeCloseTo(2500 / cost.mahPerDay);
  expect(cost.traffic).toMatchObject({
    connecting: { timesPerDay: 96 },
    "sent telemetry": { timesPerDay: 96 },
  });
  expect(cost.traffic).not.toHaveProperty("pings");
  expect(cost.table()).toMatch(/These are estimates.*ESP32-C3 Series Datasheet.*\n.*count as 0: float\./);
});

test("a pulse that is shorter than the boot wakes the board, and is over in setup()", async () => {
  const { board, clock, gateway } = await asleep();
  for (const time of ["50ms", "500ms"] as const) {
    await board.press("float", time);
    await clock.advance("1m");
  }
  expect(gateway.values("level")).toEqual([1, 1, 0]);
});

test("without its network, a board tries for 20 s at each wake-up, and sends no byte", async () => {
  const { board } = await asleep();
  await board.cutLink();
  await expect(board.measure(() => board.cutLink("1h"))).rejects.toThrow(
    /share\n +waiting for the network +(1,9[2-9]|2,0\d)\d /,
  );
});

test("a wait that breaks the budget is named with its line", async () => {
  const { clock, gateway, hour } = await asleep();
  await gateway.setDesired({ extra: 6000 });
  await clock.advance("30m");
  await expect(hour()).rejects.toMatchObject({
    code: "OVER_BUDGET",
    message: expect.stringMatching(
      `^The battery lasts 1\\d\\d days, but the budget in wiring.yaml is 200.\n.*\n.*\n +app waits at app.ts:${lineOf("sleep(extraMs")} `,
    ),
  });
});

test("a command and an update wait for a board that sleeps", async () => {
  const { board, clock, gateway } = await asleep();
  expect(await gateway.command("ping")).toBe(7);
  await clock.advance("10s");
  await board.update(app);
  expect(gateway.device().firmware?.sequence).toBe(1);
});

test("a test can change a setting during a measurement, and right after it", async () => {
  const { board, clock, gateway } = await asleep();
  await board.measure(async () => {
    await clock.advance("10m");
    await gateway.setDesired({ extra: 1 });
    await clock.advance("1h");
  });
  expect(gateway.shadow().reported.extra).toBe(1);
  await gateway.setDesired({ extra: 2 });
});

test("measure() refuses a call in which no time passes, and a second one at once", async () => {
  const { board, hour } = await asleep();
  await expect(board.measure(async () => {})).rejects.toThrow("No time has passed");
  await expect(board.measure(hour)).rejects.toThrow("already being measured");
});

test("the estimate agrees within 5 % with one from a pin and from the bytes on a site's network", async () => {
  const world = new World({ seed: 1 });
  onTestFinished(() => world.close());
  const site = new SimulatedSite(world, {});
  const now = () => world.clock.monotonicMs();
  const seen = { bytes: 0, wakeUps: 0, roseMs: 0, railMs: 0, radioMs: 0 };
  site.lan.onConnection = ({ near, far }) => {
    for (const end of [near, far]) {
      const write = end.write.bind(end);
      end.write = (bytes) => {
        seen.bytes += bytes.length;
        return write(bytes);
      };
    }
    const close = near.close.bind(near);
    near.close = () => {
      seen.radioMs += now() - seen.roseMs;
      close();
    };
  };
  await site.open();
  const { virtual } = site.add(new Board(site, "board", await world.clock.outside(() => loadApp(APP)), {}));
  const onChange = (level: number) => {
    if (level === 0) seen.railMs += now() - seen.roseMs;
    else Object.assign(seen, { roseMs: now(), wakeUps: seen.wakeUps + 1 });
  };
  await world.clock.advance(60_000);
  virtual.circuit.connect(new Lead(1, { onChange }));
  Object.assign(seen, { bytes: 0, radioMs: 0 });
  await world.clock.advance(3_600_000);
  // The currents are those of the data sheet and of wiring.yaml. No pin shows the boot, which takes 200 ms.
  const maMs = 84 * seen.radioMs + 23 * 200 * seen.wakeUps + 30 * seen.railMs + (0.005 + 0.01) * 3_600_000;
  // A site's board also logs in, which the estimate leaves out.
  const logInBytes = seen.wakeUps * (4 + LOGIN.username.length + LOGIN.password.length);
  const cost = await (await asleep()).hour();
  expect(seen.wakeUps).toBe(4);
  expect(cost.mahPerDay / ((24 * maMs) / 3_600_000)).toBeCloseTo(1, 1);
  expect(cost.bytesPerDay / (24 * (seen.bytes - logInBytes))).toBeCloseTo(1, 1);
});

test("`tardi test` prints a measurement, and fails one that misses the budget", async () => {
  const file = join(folder, "life.test.yaml");
  const run = (step: string) => {
    writeFileSync(file, `steps:\n- delay: 1m\n- measure: [${step}]\n`);
    return tardi(`test ${file} --app ${APP}`);
  };
  expect(await run("delay: 1h")).toMatch(/days on 2,500 mAh.*joining.*0 failed.\n$/s);
  expect(await run("cut-link: 1h")).toMatch(
    /life.test.yaml:3: The battery lasts.*waiting for the network.*exit 1$/s,
  );
});

test.each([
  ["battery: 2500", "battery must have keys and values, such as { mah: 2500 }"],
  ["battery: { mAh: 2500 }", 'battery has no key "mAh"; it takes mah'],
  ["link: { joinMs: 2s }", "leave out the unit"],
  ["budget: { lifeDays: 730 }", "add battery: { mah: 2500 }"],
  ["parts: { a: { type: relay, pin: 1, poweredBy: 1 } }", "poweredBy needs the part's current"],
])("the wiring %j is refused with its remedy", (text, message) => {
  writeFileSync(join(folder, "wiring.yaml"), text);
  expect(() => [powerBeside, wiringBeside].map((read) => read(join(folder, "app.ts")))).toThrow(message);
});
