// @module-tag slow
/** Time zones, stored numbers, capabilities and alarms in depth; they are the same code on every board. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { Ds18b20 } from "../../../boards/parts/ds18b20.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { buildFirmware } from "../../../host/simulation/tools/firmware/firmware.ts";
import { CAPABILITIES } from "../../../protocols/table.ts";
import { failed, PERIPHERALS_APP, peripheralsRig } from "../../conform/peripherals-rig.ts";
import { createAppFolder } from "../../support/boards/app-folder.ts";
import { boardRig, type Rig } from "../../support/boards/board-rig.ts";
import { virtualTarget } from "../../support/boards/virtual-target.ts";
import { ROOT } from "../../support/processes.ts";

const VIRTUAL = { open: virtualTarget };
const MINUTE_MS = 60_000;
const WEEK_MS = 7 * 1440 * MINUTE_MS;

describe("local time", () => {
  test.each([
    ["Europe/Berlin", "CET-1CEST,M3.5.0,M10.5.0/3"],
    ["Europe/Dublin", "IST-1GMT0,M10.5.0,M3.5.0/1"],
    ["America/New_York", "EST5EDT,M3.2.0,M11.1.0"],
    ["America/Nuuk", "<-02>2<-01>,M3.5.0/-1,M10.5.0/0"],
    ["Asia/Jerusalem", "IST-2IDT,M3.4.4/26,M10.5.0"],
    ["Asia/Kolkata", "IST-5:30"],
    ["Australia/Lord_Howe", "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0"],
  ])("of %s is Node's, a minute before and after each change of two years", async (timeZone, rule) => {
    const { rig, call } = await peripheralsRig(VIRTUAL);
    const format = new Intl.DateTimeFormat("sv", { timeZone, dateStyle: "short", timeStyle: "short" });
    const local = (ms: number) => new Date(`${format.format(ms).replace(" ", "T")}Z`);
    const offset = (ms: number) => local(ms).getTime() - ms;
    const changes = (from: number, until: number): number[] => {
      if (offset(from) === offset(until)) return [];
      const middle = from + Math.floor((until - from) / 2 / MINUTE_MS) * MINUTE_MS;
      return middle === from ? [from, until] : [...changes(from, middle), ...changes(middle, until)];
    };
    const starts = Array.from({ length: 13 }, (_, at) => Date.UTC(2024, 0, 1) + 8 * at * WEEK_MS);
    expect(await call("zone", 0, rule)).toBe(0);
    for (const wallMs of starts.flatMap((from) => [from, ...changes(from, from + 8 * WEEK_MS)])) {
      await rig.greetAgain({ wallMs });
      const there = local(wallMs);
      expect(await call("local"), there.toISOString()).toBe(
        there.getUTCDay() * 10_000 + there.getUTCHours() * 60 + there.getUTCMinutes(),
      );
    }
  });

  test("what is no whole rule, or would be misread, is refused", async () => {
    const { call } = await peripheralsRig(VIRTUAL);
    for (const rule of [
      "",
      "CET",
      "+01:00",
      "UTC+1",
      "gmt-5",
      "IST-5,5",
      "CET-1CEST",
      "CET-25",
      "<+01",
      "EST5EDT,M13.2.0,M11.1.0",
      "EST5EDT,J60,J300",
    ])
      expect(await call("zone", 0, rule), rule).toBe(failed("ARGUMENT"));
  });
});

let commands = 0;
async function call(rig: Rig, what: string, a = 0) {
  commands += 1;
  if (!rig.board.isPowered) {
    rig.board.powerOn();
    rig.board.setLink(true);
  }
  await rig.clock.advance(10);
  rig.send({
    kind: "command",
    id: commands,
    name: "call",
    args: Object.entries({ what, a }).map(([key, value]) => ({ key, value })),
  });
  await rig.clock.advance(10);
  return rig.of("commandResult").find(({ id }) => id === commands)?.result;
}

test.each([
  ["i2c", "scan"],
  ["spi", "spi"],
  ["uart", "write"],
  ["onewire", "search"],
  ["pulses", "pixel"],
  ["storage", "set"],
  ["sleep", "sleep"],
  ["pins", "edges"],
] as const)("without the capability %s, %s is denied", async (capability, what) => {
  const rig = await boardRig(PERIPHERALS_APP, { capabilities: 0xffff ^ (1 << CAPABILITIES[capability]) });
  expect(await call(rig, what)).toBe(failed("CAPABILITY_DENIED"));
});

test("another app finds none of the stored numbers, and always finds room for its own", async () => {
  const rig = await boardRig(PERIPHERALS_APP);
  const flash = (name: string, version: string) => {
    Object.assign(rig.image, { name, version });
    rig.board.reset();
  };
  for (let app = 0; app < 10; app += 1) {
    flash(`app-${app}`, "1.0.0");
    expect([
      await call(rig, "value"),
      await call(rig, "set", 100 + app),
      await call(rig, "listens", 2),
    ]).toEqual([7, 0, 0]);
    flash(`app-${app}`, "2.0.0");
    expect(await call(rig, "value")).toBe(100 + app);
  }
});

test("the build refuses an app that would wear its flash out", async () => {
  const folder = createAppFolder("wear");
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(
    join(folder, "app.json"),
    JSON.stringify({ name: "wear", version: "1.0.0", language: "assemblyscript", capabilities: ["storage"] }),
  );
  writeFileSync(
    join(folder, "app.ts"),
    'import { stored } from "tardigrade/firmware";\nexport function setup(): void { stored("a", 0); stored("b", 0, 9713); }',
  );
  await expect(buildApp({ path: join(folder, "app.ts"), board: "virtual" })).rejects.toThrow(
    /10001 times a day \(a 288, b 9713\).*Lower writesADay/,
  );
});

test("a chain of alarms that takes longer than it waits does not starve the timers", async () => {
  const { rig, call } = await peripheralsRig(VIRTUAL, new Ds18b20({ pin: 15 }));
  await call("hog");
  await rig.run(3000);
  const before = await call("ticks");
  await rig.run(3000);
  expect((await call("ticks")) - before).toBeGreaterThanOrEqual(4);
});

describe("a battery app at a real gateway", async () => {
  const app = await buildFirmware(join(ROOT, "test/fixtures/apps/battery/app.ts"), { board: "virtual" });
  const probe = (serial: number) => new Ds18b20({ pin: 2, serial });

  test("sleeps again after each reading, and takes a setting that waited", async () => {
    const { clock, gateway } = await app.start({ parts: { one: probe(1) } });
    await clock.advance("1m");
    await gateway.setDesired({ minutes: 2 });
    await clock.advance("14m");
    expect(gateway.readings("temperature").map(({ timeMs }) => new Date(timeMs).getUTCMinutes())).toEqual([
      0, 10, 12, 14,
    ]);
  });

  test("traps as on a chip when its memory depends on what it finds", async () => {
    await expect(app.start({ parts: { one: probe(1), two: probe(2) } })).rejects.toThrow(
      /setup\(\) took \d+ bytes, but only \d+ during the build/,
    );
  });
});
