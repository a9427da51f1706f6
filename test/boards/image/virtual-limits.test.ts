// @module-tag slow
/** The virtual board has a Pico's time, stack and pins, so what passes there passes on the emulated Pico. */
import { describe, expect, test } from "vitest";
import { PulseMeter } from "../../../boards/parts/pulse-meter.ts";
import { buildFirmware, type Firmware } from "../../../host/simulation/tools/firmware/firmware.ts";
import { appWriter } from "../../support/boards/written-app.ts";

const APP = "test/fixtures/apps/limits/app.ts";
const virtual = await buildFirmware(APP, { board: "virtual" });
const pico = await buildFirmware(APP, { board: "pico" });
const write = appWriter();

test("the estimated time of work is at least a Pico's, and at most two and a half times that", async () => {
  const [estimated, emulated] = [await virtual.start(), await pico.start()];
  for (let kind = 0; kind < 6; kind += 1) {
    const args = { kind, count: 300 };
    const ratio =
      Number(await estimated.gateway.command("work", args)) /
      Number(await emulated.gateway.command("work", args));
    expect(ratio, `kind ${kind}`).toBeGreaterThanOrEqual(1);
    expect(ratio, `kind ${kind}`).toBeLessThanOrEqual(2.5);
  }
});

test("a callback that would outlast a Pico's watchdog fails the test, and a shorter one passes", async () => {
  const { gateway, clock } = await virtual.start();
  // A sine takes a Pico about 130 microseconds.
  expect(await gateway.command("work", { kind: 0, count: 20_000 })).toBeGreaterThan(2_000_000);
  await expect(
    gateway.command("work", { kind: 0, count: 40_000 }).finally(() => clock.advance("1s")),
  ).rejects.toThrow(/app\.ts:\d+, no return within the four seconds of a Pico's watchdog, in .*work\(\)/);
});

test("time on a bus counts towards the watchdog", async () => {
  const app = await buildFirmware(
    write([
      "import { after, Spi } from 'tardigrade/firmware';",
      "const bus = new Spi(10, 11, 12, 13, 0, 10_000); const bytes = new StaticArray<u8>(256);",
      "function send(count: i32): void { for (let i = 0; i < count; i += 1) bus.transfer(bytes, 256); }",
      "export function setup(): void { after(1000, () => { send(10); }); after(10_000, () => { send(25); }); }",
    ]),
    { board: "virtual" },
  );
  const { clock } = await app.start();
  await clock.advance("5s");
  await expect(clock.advance("20s")).rejects.toThrow(/watchdog/);
});

describe.each([
  ["virtual", virtual],
  ["pico", pico],
])("on %s", (_board, app) => {
  test("waitMicroseconds() waits that long", async () => {
    const { gateway } = await app.start();
    await gateway.command("wait", { us: 1 });
    for (const us of [10, 500]) {
      const waited = await gateway.command("wait", { us });
      expect(waited).toBeGreaterThan(us);
      expect(waited).toBeLessThan(us + 8);
    }
  });
});

test("a loop that waits for a pin lets time pass", async () => {
  const echo = new PulseMeter({ pin: 3 });
  const { gateway } = await virtual.start({ parts: { echo } });
  echo.hertz = 5;
  expect(await gateway.command("listen")).toBeGreaterThan(0);
});

test("the deepest recursion of the virtual board fits a Pico, which has at most a fifth more room", async () => {
  const trapAt = async (app: Firmware<unknown>, depth: number): Promise<string | undefined> => {
    const { gateway, clock } = await app.start();
    return gateway
      .command("recurse", { depth })
      .finally(() => clock.advance("1s"))
      .then(
        () => undefined,
        (error: Error) => error.message,
      );
  };
  let [fits, overflows] = [1, 1024];
  while (overflows - fits > 1) {
    const depth = (fits + overflows) >> 1;
    if ((await trapAt(virtual, depth)) === undefined) fits = depth;
    else overflows = depth;
  }
  const overflow = /app\.ts:\d+, stack overflow, in descend\(\)/;
  expect(await trapAt(virtual, overflows)).toMatch(overflow);
  expect(await trapAt(pico, fits)).toBeUndefined();
  expect(await trapAt(pico, Math.ceil(fits * 1.2))).toMatch(overflow);
});

test.each(["virtual", "pico"] as const)(
  "%s refuses the same pins and channels while it runs",
  async (board) => {
    const path = write([
      "import { after, Analog, line, Output, Pin } from 'tardigrade/firmware';",
      "const pins = new StaticArray<Pin>(32); const channels = new StaticArray<Analog>(6);",
      "for (let i = 0; i < 32; i += 1) pins[i] = new Pin(i); // tardi-expect-refusal",
      "for (let i = 0; i < 6; i += 1) channels[i] = new Analog(i); // tardi-expect-refusal",
      "export function setup(): void { after(1, () => {",
      "  const out = line('pins');",
      "  for (let i = 0; i < 32; i += 1) if (pins[i].release() < 0) out.text(' ').int(i);",
      "  pins[27].drive(false); out.text(', channels');",
      "  for (let i = 0; i < 6; i += 1) if (channels[i].read() < 0) out.text(' ').int(i);",
      "  out.info(); }); }",
    ]);
    const { gateway } = await (await buildFirmware(path, { board })).start();
    expect(gateway.logs()).toEqual(["pins 0 1 4 5 23 24 30 31, channels 1 4 5"]);
  },
);
