/**
 * Simulated parts get the requests that real parts got in sigrok's recordings, and must answer as those did.
 */
import { beforeEach, expect, test } from "vitest";
import { Hd44780Controller } from "../../../boards/parts/hd44780-controller.ts";
import { Bh1750, Dht11, Dht22, Ds18b20, Ds3231, Lead, Sht3x } from "../../../host/exports/testing.ts";
import { I2C, PartBench } from "../../support/boards/part-bench.ts";
import { changesIn, dhtAnswerIn, i2cTransfersIn, SIGROK } from "../../support/boards/sigrok.ts";

beforeEach(({ skip }) => skip(!SIGROK.isThere, SIGROK.advice));

/** Returns the number of reads that it compared. `prepare` sees each transfer one step ahead. */
function replay(
  bench: PartBench,
  transfers: ReturnType<typeof i2cTransfersIn>,
  prepare?: (next: Buffer) => void,
) {
  const startUs = bench.nowUs;
  let reads = 0;
  for (const [at, { us, bytes }] of transfers.entries()) {
    const [first = 0, ...data] = bytes;
    prepare?.(Buffer.from(transfers[at + 1]?.bytes ?? []));
    bench.wait(startUs + us - bench.nowUs);
    if (first & 1) expect(bench.read(first >> 1, data.length)).toEqual(data);
    else expect(bench.write(first >> 1, data)).toBe(true);
    reads += first & 1;
  }
  return reads;
}

test("an SHT31 sends the same words and checksums", { timeout: 60_000 }, () => {
  const part = new Sht3x({ ...I2C, address: 0x45 });
  const transfers = i2cTransfersIn("sensirion_sht31_25rh_28rh.sr").slice(1);
  const reads = replay(new PartBench(part), transfers, (next) => {
    if (next.length < 7) return;
    part.celsius = -45 + (175 * next.readUInt16BE(1)) / 65_535;
    part.humidity = next.readUInt16BE(4) / 655.35;
  });
  expect([reads, Math.round(part.celsius), Math.round(part.humidity)]).toEqual([11, 26, 28]);
});

test("a BH1750 takes a measurement time, and has its result after the typical time", () => {
  const part = Object.assign(new Bh1750(I2C), { lux: 34, measureMs: 120 });
  expect(replay(new PartBench(part), i2cTransfersIn("bh1750_hresolutionmode.sr"))).toBe(1);
});

test("a DS3231 has the same status, date and temperature", () => {
  const part = new Ds3231(I2C);
  const bench = new PartBench(part);
  Object.assign(part, { celsius: 25, timeMs: Date.UTC(2020, 8, 7, 14, 5, 53) });
  // The recorded clock had both alarms enabled, and shared its bus with an EEPROM.
  bench.write(0x68, [0x0e, 0x1f]);
  const own = i2cTransfersIn("ds3231_ex1.sr").filter(({ bytes: [first = 0] }) => first >> 1 === 0x68);
  expect(replay(bench, own)).toBe(4);
});

test.each([
  ["dht11_1mhz.sr", Dht11, { celsius: 27, humidity: 36 }],
  ["am2302_1mhz.sr", Dht22, { celsius: 23.8, humidity: 72.1 }],
])("each pulse of %s is matched to within 20 µs", (file, Class, air) => {
  const { startUs, phasesUs } = dhtAnswerIn(file);
  const bench = new PartBench(Object.assign(new Class({ pin: 0 }), air));
  const edgesUs: number[] = [];
  bench.set(0, 0, startUs);
  bench.circuit.connect(new Lead(0, { onChange: () => edgesUs.push(bench.circuit.time.nowNs / 1000) }));
  bench.set(0, undefined, 10_000);
  const errorsUs = phasesUs.map((us, at) => Math.abs(Number(edgesUs[at + 1]) - Number(edgesUs[at]) - us));
  expect(errorsUs).toHaveLength(84);
  expect(Math.max(...errorsUs)).toBeLessThanOrEqual(20);
});

test("two DS18B20 answer three searches and a read with the same bits", () => {
  const parts = [0x0116_27f7_94ee, 0x0216_2554_87ee].map((serial) => new Ds18b20({ pin: 0, serial }));
  const bench = new PartBench(...parts.map((part) => Object.assign(part, { celsius: 24.125 })));
  const slot = (lowUs: number): number => {
    bench.set(0, 0, lowUs);
    const level = lowUs < 12 ? bench.set(0, undefined, 12 - lowUs) : 0;
    bench.set(0, undefined, lowUs > 400 ? 500 : 60);
    return level;
  };
  // The recorded sensors had converted before, so these get Skip ROM and Convert T.
  slot(480);
  for (let bit = 0; bit < 16; bit += 1) slot((0x44cc >> bit) & 1 ? 2 : 60);
  bench.wait(750_000);
  const changes = changesIn("2xds18b20.sr", ["0"]);
  // The comparison ends before the scratchpad's reserved byte 6, which differs between makes.
  const slots = 3 * (1 + 8 + 3 * 64) + (1 + 8 + 64) + 8 + 6 * 8;
  const lowsUs = changes
    .flatMap(({ us, levels }, at) => (levels === 0 ? [Number(changes[at + 1]?.us) - us] : []))
    .filter((_, at, all) => !(Number(all[at - 1]) > 400))
    .slice(0, slots);
  expect(lowsUs).toHaveLength(slots);
  // Presence pulses are left out above. A low of medium length is a sensor's 0, which the part must make.
  expect(lowsUs.map((us) => slot(us < 45 ? 2 : us))).toEqual(lowsUs.map((us) => Number(us < 15)));
});

test("an HD44780 shows the recorded greeting", { timeout: 60_000 }, () => {
  const lcd = new Hd44780Controller(0);
  let pins = 0;
  for (const { us, levels } of changesIn("hd44780-reset-init-hello.sr", "rs rw e d4 d5 d6 d7".split(" "))) {
    const strobe = { isData: (pins & 1) !== 0, isRead: (pins & 2) !== 0, nibble: pins >> 3 };
    if (pins & ~levels & 4) lcd.latch(strobe, us * 1000);
    pins = levels;
  }
  const textOf = (line: number) =>
    String.fromCharCode(...new Uint8Array(11).map((_, at) => lcd.codeAt(line, at)));
  expect([0, 1].map(textOf)).toEqual(["Hello LCD  ", "00unter 0x0"]);
});
