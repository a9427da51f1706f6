// @module-tag slow
/** The SDK's drivers that are not plain sensors work through `tardigrade/app`, with values for statuses. */
import { expect, test } from "vitest";
import * as kit from "../../../host/exports/testing.ts";
import { apiAppWriter } from "../../support/typescript/app-api.ts";
import { collectingDraft } from "../../support/typescript/drafts.ts";

const CALLS = {
  read: `const [a, b] = await Promise.all([one.readInputs(10, 3), two.readHoldings(0, 2)]);
    return [a?.float(10), a?.int16(12), b?.uint32(0)];`,
  unread: "try { return (await one.readInputs(10, 1))?.uint16(0); } catch (error) { return String(error); }",
  write: `return Promise.all([two.writeRegister(0, -2), two.writeRegisters(1, [258]), two.writeInt32(2, 65538),
    two.writeFloat(4, 1), two.writeCoil(0, true), two.writeRegister(0, NaN), two.writeRegisters(1, [65536])]);`,
  refused: "return [await one.writeRegister(99, 1), one.exception];",
  flood: "return Promise.all([1, 2, 3, 4, 5, 6, 7, 8, 9].map((value) => two.writeRegister(0, value)));",
  clock: "return [rtc.write(0), rtc.write(1800000000000), rtc.wakeAfter(5), rtc.read()];",
  pins: 'return [pins.write(9, "high"), pins.release(2, false), pins.read(0), pins.read(1), pins.readAll()];',
  card: "return reader.read();",
  place: "return [String(gps.fix?.latitude), fixes > 0];",
  motion: "imu.start(10); await sleep(500); imu.stop(); return z;",
  move: `servo.write(999);
    return Promise.all([motor.moveTo(NaN), motor.moveTo(20, { speed: 500 }), motor.moveTo(5)]);`,
  show: `strip.fill(0x0000ff, 7); strip.set(1, 0xff0000, 0.5); strip.show(); rows.print(0, "21 °C");
    oled.bitmap(0, 0, 8, [255]); oled.clear(); oled.text(0, 0, "Hi"); return oled.show();`,
  probes: "return [probes.length, await probes[1].measure()];",
};

const app = await collectingDraft(
  apiAppWriter()(`
const bus = new I2c(16, 17), line = new Uart(8, 9, 9600), wire = new OneWire(22);
const one = new Modbus(line, 1, { enablePin: 10 });
const two = new Modbus(line, 2, { enablePin: 10, isLowWordFirst: true });
const rtc = new Ds3231(bus), pins = new Mcp23017(bus), imu = new Mpu6050(bus, { address: 0x69 });
const reader = new Rc522(new Spi(2, 3, 6, 7)), gps = new Gps(secondUart(20, 21, 9600));
const servo = new Servo(11), motor = new Stepper(12, 13), strip = new Ws2812(14, 2);
const rows = new Ssd1306(bus), oled = new Oled(bus, { address: 0x3d });
const probes = Ds18b20.search(wire).map((address) => new Ds18b20(wire, address));
let fixes = 0, z: number | undefined;
gps.onFix(() => { fixes += 1; });
imu.onSample((motion) => { z = motion?.z; });
async function call(name: string): Promise<unknown> {
  ${Object.entries(CALLS)
    .map(([name, body]) => `if (name === "${name}") { ${body} }`)
    .join("\n")}
}
export function setup() {
  command("call", { name: { type: "string" } }, async ({ name }) => {
    console.log(JSON.stringify((await call(name)) ?? null));
  });
}`),
);

async function start() {
  const i2c = { sda: 16, scl: 17 };
  const line = { tx: 8, rx: 9, baud: 9600, enable: 10 };
  const parts = {
    one: new kit.ModbusDevice(line),
    two: new kit.ModbusDevice({ ...line, unit: 2 }),
    rtc: new kit.Ds3231(i2c),
    pins: new kit.Mcp23017(i2c),
    imu: new kit.Mpu6050({ ...i2c, address: 0x69 }),
    reader: new kit.Rc522({ sck: 2, mosi: 3, miso: 6, cs: 7 }),
    gps: new kit.Gps({ rx: 21 }),
    servo: new kit.Servo({ pin: 11 }),
    motor: new kit.Stepper({ step: 12, dir: 13 }),
    strip: new kit.Ws2812({ pin: 14, length: 2 }),
    rows: new kit.Ssd1306(i2c),
    oled: new kit.Ssd1306({ ...i2c, address: 0x3d }),
    first: new kit.Ds18b20({ pin: 22, serial: 1 }),
    second: new kit.Ds18b20({ pin: 22, serial: 2 }),
  };
  parts.one.setFloat(10, 230.5);
  parts.one.inputs.set(12, 0xfffe);
  for (let at = 0; at < 6; at += 1) parts.two.holdings.set(at, 0x8000 + at);
  parts.two.coils.set(0, false);
  const { board, clock, gateway } = await app.start({ parts });
  const call = async (name: keyof typeof CALLS): Promise<unknown> => {
    await gateway.command("call", { name });
    await clock.advance("1s");
    return JSON.parse(gateway.logs().at(-1) ?? "");
  };
  return { board, clock, gateway, parts, call };
}

test("Modbus devices on one line take turns, and each answer keeps its registers", async () => {
  const { board, gateway, call } = await start();
  expect(await call("read")).toEqual([230.5, -2, 0x8001_8000]);
  expect(await call("unread")).toContain("was not read");
  expect(await call("refused")).toEqual([false, 2]);
  board.unplug("one");
  expect(await call("read")).toEqual([null, null, 0x8001_8000]);
  expect(gateway.errors()).toEqual(["PART_REFUSED", "PART_MISSING"]);
});

test("Modbus writes in order, and refuses a value that does not fit and a ninth request", async () => {
  const { gateway, parts, call } = await start();
  expect(await call("write")).toEqual([true, true, true, true, true, false, false]);
  expect([...parts.two.holdings.values(), parts.two.coils.get(0)]).toEqual([
    0xfffe,
    258,
    2,
    1,
    0,
    0x3f80,
    true,
  ]);
  expect(await call("flood")).toEqual([...new Array(8).fill(true), false]);
  expect(parts.two.holdings.get(0)).toBe(8);
  expect(new Set(gateway.errors())).toEqual(new Set(["ARGUMENT", "PART_BUSY"]));
});

test("inputs give their values, and undefined once they are unplugged", async () => {
  const { board, clock, parts, call } = await start();
  parts.pins.grounded = 1;
  parts.gps.latitude = -33.5;
  expect(await call("clock")).toEqual([false, true, true, 1_800_000_000_000]);
  expect(await call("pins")).toEqual([true, true, "low", "high", 0xfffa]);
  expect(await call("card")).toEqual({});
  parts.reader.card = 0x1234_5678;
  expect(await call("card")).toEqual({ uid: "12345678" });
  expect(await call("place")).toEqual(["-33.5", true]);
  expect(await call("motion")).toBe(1);
  expect(await call("probes")).toEqual([2, { celsius: 20 }]);
  for (const name of ["rtc", "pins", "reader", "gps", "imu"] as const) board.unplug(name);
  await clock.advance("6s");
  expect(await call("clock")).toEqual([false, false, false, null]);
  expect(await call("pins")).toEqual([false, false, null, null, null]);
  expect(await call("card")).toBeNull();
  expect(await call("place")).toEqual(["undefined", true]);
  expect(await call("motion")).toBeNull();
});

test("motors and displays follow, and a move that cannot be made is reported", async () => {
  const { gateway, parts, call } = await start();
  expect(await call("move")).toEqual([false, true, false]);
  expect(parts.motor.position).toBe(20);
  expect(parts.servo.degrees).toBeCloseTo(180, 0);
  expect(await call("show")).toBe(true);
  expect([...parts.strip.colors]).toEqual([0x0000ff, 0x800000]);
  expect([kit.displayText(parts.rows)[0], kit.displayText(parts.oled)[0]]).toEqual(["21 °C", "Hi"]);
  expect(gateway.errors()).toEqual(["ARGUMENT", "PART_BUSY"]);
});
