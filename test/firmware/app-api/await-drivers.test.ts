// @module-tag slow
/** The drivers in TypeScript read their parts on both boards, and never turn a fault into a value. */
import { describe, expect, test } from "vitest";
import * as kit from "../../../host/exports/testing.ts";
import { dhtAnswerIn, SIGROK } from "../../support/boards/sigrok.ts";
import { BOARDS_BY_TIER } from "../../support/boards/tier-boards.ts";
import { apiAppWriter } from "../../support/typescript/app-api.ts";
import { collectingDraft } from "../../support/typescript/drafts.ts";

const SENSORS = ["sht", "aht", "dht", "ntc", "rtd", "couple", "pzem", "plug", "co2", "dust"] as const;
const CALLS = {
  ...(Object.fromEntries(SENSORS.map((name) => [name, `log(await ${name}.measure())`])) as Record<
    Sensor,
    string
  >),
  phases: "const other = second.measure(); log([(await first.measure())?.watts, (await other)?.watts])",
  address: "log([await first.setAddress(7), await first.resetEnergy()])",
  zero: "log(await co2.calibrateZero())",
  wake: "log(await dust.wake())",
  sleep: "await dust.sleep(); log(true)",
  pins: 'log([pins.write(1, "low"), pins.read(0), pins.read(2)])',
  wrong: 'lcd.print(4, "x"); log(pins.write(8, "low"))',
  print:
    'lcd.print(0, "old"); lcd.print(3, "longer than the twenty cells"); await sleep(80); lcd.print(0, "21 °C ~"); log(true)',
  refusals: "for (const message of refusals) log(message)",
  raw: "log(raw.attemptNow(() => raw.transfer([3, 0, 0, 0]).getUint16(2)))",
  dark: "lcd.setBacklight(false); log(true)",
};
const REFUSED = {
  "Pzem004t(slow)": "9600 baud",
  "MhZ19(slow)": "9600 baud",
  "Pmsx003(slow)": "9600 baud",
  "Pzem004t(line, 248)": "1 to 247",
  "Bl0942(slow, { shuntOhms: 0 })": "above 0",
  "Ntc(0, { beta: -1 })": "above 0",
  "Max31865(spi, { nominalOhms: 1000, referenceOhms: 430 })": "above nominalOhms",
  "Hd44780(bus, { columns: 40, rows: 4 })": "80 characters",
};
const path = apiAppWriter()(`
const bus = new I2c(16, 17, 400_000), line = new Uart(8, 9, 9600);
const slow = secondUart(20, 21, 4800), spi = new Spi(10, 11, 12, 13, 3), refusals: string[] = [];
${Object.keys(REFUSED)
  .map((made) => `try { new ${made}; } catch (error) { refusals.push(String(error)); }`)
  .join("\n")}
const raw = new SpiPart("own", new Spi(10, 11, 12, 13, 1));
const sht = new Sht3x(bus), aht = new Aht20(bus), dht = new Dht11(22), pins = new Pcf8574(bus);
const lcd = new Hd44780(bus, { columns: 20, rows: 4 }), ntc = new Ntc(1, { beta: 3435, seriesOhms: 4700 });
const rtd = new Max31865(spi, { wires: 3 }), couple = new Max31855(new Spi(10, 11, 12, 14));
const pzem = new Pzem004t(line), first = new Pzem004t(line, 1), second = new Pzem004t(line, 2);
const plug = new Bl0942(slow), dust = new Pmsx003(line, { warmUpMs: 5000 });
const co2 = new MhZ19(line, { preheatMs: 3000, hasSelfCalibration: false });
const log = (value: unknown) => console.log(JSON.stringify(value ?? null, (_, x) => typeof x === "number" ? Math.round(x * 100) / 100 : x));
export function setup() {
  command("call", { name: { type: "string" } }, async ({ name }) => {
    ${Object.entries(CALLS)
      .map(([name, body]) => `if (name === "${name}") { ${body}; }`)
      .join("\n")}
  });
}`);

type Sensor = (typeof SENSORS)[number];
const I2C = { sda: 16, scl: 17 };
const LINE = { tx: 8, rx: 9 };
const MAKE = {
  sht: () => new kit.Sht3x(I2C),
  aht: () => new kit.Aht20(I2C),
  dht: () => new kit.Dht11({ pin: 22 }),
  ntc: () => new kit.Ntc({ channel: 1, beta: 3435, seriesOhms: 4700 }),
  rtd: () => new kit.Max31865({ sck: 10, mosi: 11, miso: 12, cs: 13 }),
  couple: () => new kit.Max31855({ sck: 10, miso: 12, cs: 14 }),
  pzem: () => new kit.Pzem004t(LINE),
  plug: () => new kit.Bl0942({ tx: 20, rx: 21 }),
  co2: () => new kit.MhZ19({ ...LINE, preheatMs: 3000 }),
  dust: () => new kit.Pmsx003({ ...LINE, warmUpMs: 5000 }),
};
const NOISE = [{ isNoisy: true }, "PART_DATA"] as const;
const OPEN = [{ fault: "open" }, "SENSOR_RANGE"] as const;
const near = (values: object, digits = 0.8) =>
  Object.fromEntries(Object.entries(values).map(([key, value]) => [key, expect.closeTo(value, digits)]));

const draft = await collectingDraft(path);
let forPico: kit.Firmware<unknown> | undefined;

async function start<One extends kit.Part>(on: string, part: One, others: Record<string, kit.Part> = {}) {
  if (on === "pico") forPico ??= await kit.buildFirmware(path, { board: "pico" });
  const app = (on === "pico" ? forPico : draft) as kit.Firmware<unknown>;
  const { board, clock, gateway } = await app.start({
    parts: { part, ...others },
  });
  const call = async (name: keyof typeof CALLS): Promise<unknown> => {
    const count = gateway.logs().length;
    await gateway.command("call", { name }, { timeoutMs: 20_000 });
    await clock.advance(300);
    return JSON.parse(gateway.logs()[count] ?? "");
  };
  return { board, clock, gateway, part, call };
}

describe.each(BOARDS_BY_TIER)("on the %s board", { timeout: 240_000 }, (on) => {
  test.each([
    ["sht", { celsius: -12.5, humidity: 81 }, ...NOISE],
    ["aht", { celsius: 61.3, humidity: 93 }, ...NOISE],
    ["dht", { celsius: -3.4, humidity: 45 }, ...NOISE],
    ["ntc", { celsius: 72 }, { fault: "short" }, "SENSOR_RANGE"],
    ["rtd", { celsius: -150 }, ...OPEN],
    ["couple", { celsius: -18.1, coldJunctionCelsius: -5.5 }, ...OPEN],
    ["pzem", { volts: 220, watts: 17_600, kwh: 4321, hertz: 60, powerFactor: 0.8 }, ...NOISE],
    ["plug", { volts: 240, watts: -1200, hertz: 60 }, ...NOISE],
    ["co2", { ppm: 1234 }, ...NOISE],
    ["dust", { pm1: 17, pm25: 300, pm10: 999 }, ...NOISE],
  ] as const)("%s gives its values, reports faults, and recovers", async (name, values, fault, error) => {
    const { board, clock, gateway, part, call } = await start(on, Object.assign(MAKE[name](), values));
    const expectValues = async () => {
      if (name === "co2" || name === "dust") {
        expect(await call(name)).toBeNull();
        await clock.advance(5000);
      }
      expect(await call(name)).toMatchObject(near(values, name === "couple" ? 0.4 : 0.8));
    };
    await expectValues();
    Object.assign(part, fault);
    expect(await call(name)).toBeNull();
    Object.assign(part, { isNoisy: false, fault: undefined });
    const plugIn = board.unplug("part");
    expect(await call(name)).toBeNull();
    plugIn();
    await clock.advance(name === "dht" ? 2000 : 500);
    await expectValues();
    expect(gateway.errors()).toEqual(name === "ntc" ? [error] : [error, "PART_MISSING"]);
    const warmUps = gateway.records.filter((record) => record.name === "WARMING_UP");
    expect(warmUps).toHaveLength(name === "co2" || name === "dust" ? 2 : 0);
  });

  test("your own driver on SPI sends and receives at once, here in the part's other mode", async () => {
    const { call } = await start(on, MAKE.rtd());
    expect(await call("raw")).toBe(0xff00);
  });

  test("a PCF8574 keeps a grounded input an input, and gets its outputs back after a power loss", async () => {
    const { board, gateway, part, call } = await start(on, new kit.Pcf8574(I2C));
    part.grounded = 1;
    expect(await call("pins")).toEqual([true, "low", "high"]);
    part.grounded = 0;
    expect(part.levels).toBe(0xfd);
    const plugIn = board.unplug("part");
    expect(await call("pins")).toEqual([false, null, null]);
    plugIn();
    expect([await call("pins"), await call("wrong"), part.levels]).toEqual([
      [true, "high", "high"],
      false,
      0xfd,
    ]);
    expect(gateway.errors()).toEqual(["PART_MISSING", "ARGUMENT", "ARGUMENT"]);
  });

  test("an HD44780 shows the last text, also after a restart or an unseen power loss", async () => {
    const { board, gateway, part, call } = await start(on, new kit.Hd44780({ ...I2C, columns: 20, rows: 4 }));
    const lines = ["21 °C ?", "", "", "longer than the twen"];
    await call("print");
    expect([part.lines, part.isLit]).toEqual([lines, true]);
    await board.reset();
    await call("print");
    expect(part.lines).toEqual(lines);
    board.unplug("part")();
    await call("dark");
    expect([part.lines, part.isLit, gateway.errors()]).toEqual([lines, false, []]);
  });

  test("an overflowed buffer gives no old frame, and a sleeping PMSx003 wakes after a restart", async () => {
    const { board, clock, gateway, part, call } = await start(on, MAKE.dust());
    expect(await call("wake")).toBe(true);
    await clock.advance("20s");
    part.pm25 = 77;
    expect(await call("dust")).toMatchObject({ pm25: 77 });
    await call("sleep");
    await board.reset();
    expect([part.isAsleep, await call("wake"), await call("dust")]).toMatchObject([true, true, { pm25: 77 }]);
    expect(gateway.errors()).toEqual([]);
  });
});

test("each wrong option throws a message that names the rule", async () => {
  const { gateway, call } = await start("virtual", MAKE.ntc());
  await call("refusals");
  expect(gateway.logs()).toEqual(Object.values(REFUSED).map((rule) => expect.stringContaining(rule)));
});

test("an HD44780 recovers from a transfer that fails at any byte", async () => {
  const { part, call } = await start("virtual", new kit.Hd44780({ ...I2C, columns: 20, rows: 4 }));
  await call("print");
  const { lines } = part;
  for (let failing = 1; failing <= 20; failing += 1) {
    let bytes = 0;
    const get = () => (++bytes === failing ? "data" : undefined);
    Object.defineProperty(part.i2c, "nacks", { get });
    await call("dark");
    await call("dark");
    expect(part.lines).toEqual(lines);
  }
});

test("probes are right over their whole range, and each of their faults gives no value", async () => {
  const couple = MAKE.couple();
  const { gateway, part, call } = await start("virtual", MAKE.rtd(), { couple });
  // These resistances are in the table of IEC 60751.
  for (const [celsius, ohms] of [
    [-200, 18.52],
    [0, 100],
    [100, 138.51],
    [850, 390.48],
  ] as const) {
    part.celsius = celsius;
    expect(await call("rtd")).toEqual(near({ celsius, ohms }, 1.2));
  }
  for (couple.celsius of [-196, -80, 0, 250, 700, 1350])
    expect(await call("couple")).toMatchObject(near({ celsius: couple.celsius }, 0));
  for (part.fault of ["short", "force-open", "overvoltage"] as const) expect(await call("rtd")).toBeNull();
  for (couple.fault of ["short-to-ground", "short-to-supply"] as const)
    expect(await call("couple")).toBeNull();
  expect([part.isBiased, new Set(gateway.errors())]).toEqual([false, new Set(["SENSOR_RANGE"])]);
});

test("a converter whose data line is stuck low does not read 0 °C", async () => {
  const { board, gateway, call } = await start("virtual", MAKE.rtd(), { couple: MAKE.couple() });
  board.short(12);
  expect([await call("rtd"), await call("couple")]).toEqual([null, null]);
  expect(gateway.errors()).toEqual(["PART_MISSING", "PART_MISSING"]);
});

test.each(["sht", "aht", "rtd"] as const)(
  "a power dip during a measurement gives %s no wrong value",
  async (name) => {
    const { clock, part, call } = await start("virtual", MAKE[name]());
    const results: unknown[] = [];
    for (let ms = 0; ms < 120; ms += 6) {
      Object.values(part.leads)[0]?.time.after(ms * 1e6, () => part.reset());
      results.push(await call(name));
      await clock.advance("1s");
    }
    expect(results).toContain(null);
    for (const result of results.filter(Boolean)) expect(result).toMatchObject(near({ celsius: 20 }));
  },
);

test("an AHT20 is initialized and waited for, and gives no old result while it is busy", async () => {
  const { part, call } = await start(
    "virtual",
    Object.assign(MAKE.aht(), { isCalibrated: false, measureMs: 130 }),
  );
  expect(await call("aht")).toEqual({ celsius: 20, humidity: 50 });
  part.measureMs = 1000;
  expect(await call("aht")).toBeNull();
});

test("the DHT11's driver reads the recorded pulses of a real one, and refuses a DHT22's", async ({
  skip,
}) => {
  skip(!SIGROK.isThere, SIGROK.advice);
  const answers = ["dht11_1mhz.sr", "dht11_1mhz.sr", "am2302_1mhz.sr"].map(dhtAnswerIn);
  let endNs = 0;
  const play = (level: kit.Level): void => {
    if (level === 0 || data.time.nowNs <= endNs) return;
    let ns = 0;
    for (const [at, us] of answers.shift()?.phasesUs.entries() ?? []) {
      ns += us * 1000;
      data.time.after(ns, () => data.drive(at % 2 === 0 ? 0 : undefined));
    }
    endNs = data.time.nowNs + ns;
  };
  const data = new kit.Lead(22, { pullUp: true, onChange: play });
  const { gateway, call } = await start("virtual", { title: "recording", leads: { data } });
  expect([await call("dht"), await call("dht")]).toEqual([{ celsius: 27, humidity: 36 }, null]);
  expect(gateway.errors()).toEqual(["PART_WRONG"]);
});

test("meters take turns on a line, and count energy over time", async () => {
  const second = Object.assign(new kit.Pzem004t({ ...LINE, address: 2 }), { watts: 7 });
  const plug = Object.assign(MAKE.plug(), { watts: 2300 });
  const { board, clock, part, call } = await start("virtual", MAKE.pzem(), { second, plug });
  part.watts = 23_000;
  expect(await call("phases")).toEqual([23_000, 7]);
  second.volts = 0;
  await clock.advance("6m");
  expect(await call("plug")).toMatchObject({ amperes: 10, kwh: 0.23 });
  part.watts = 18_400;
  await board.powerCut();
  expect([await call("pzem"), await call("plug")]).toMatchObject([
    near({ amperes: 80, kwh: 2.3 }),
    { kwh: 0 },
  ]);
  expect([await call("address"), part]).toMatchObject([[true, true], near({ address: 7, kwh: 0 })]);
});

test("an MH-Z19 is calibrated only when it is warm, and a replacement is configured too", async () => {
  const { board, clock, part, call } = await start("virtual", MAKE.co2());
  expect(await call("zero")).toBe(false);
  await clock.advance("3s");
  expect([await call("zero"), await call("co2"), part.hasSelfCalibration]).toEqual([
    true,
    { ppm: 400 },
    false,
  ]);
  const plugIn = board.unplug("part");
  await call("co2");
  part.hasSelfCalibration = true;
  plugIn();
  expect([await call("co2"), part.hasSelfCalibration]).toEqual([null, false]);
});

test("a frame is found behind noise that looks like its header", async () => {
  const { clock, part, call } = await start("virtual", new kit.SerialDevice({ ...LINE, baud: 9600 }));
  await clock.advance("3s");
  part.leads.txd.time.after(200e6, () =>
    part.send([0, 0xff, 0x86, 0xff, 0x86, 2, 0x60, 0x47, 0, 0, 0, 0xd1]),
  );
  expect(await call("co2")).toEqual({ ppm: 608 });
  expect(part.received.slice(0, 9)).toEqual([0xff, 1, 0x86, 0, 0, 0, 0, 0, 0x79]);
});
