// @module-tag slow
// @needs gcc
/**
 * Each driver gives the same results over each port's real files as on the virtual board. One app has all drivers, and
 * asks the test which of them to create. The stand-ins in test/fixtures/port-bench cite their facts.
 */
import { readFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { PICO_ADC } from "../../boards/definitions/board-pins.ts";
import { type WifiBoard, wifiBoard } from "../../boards/definitions/targets.ts";
import { Circuit } from "../../boards/parts/circuit.ts";
import { VirtualBoard, type VirtualBoardOptions } from "../../boards/simulators/virtual/board.ts";
import { buildApp } from "../../boards/toolchain/build.ts";
import * as kit from "../../host/exports/testing.ts";
import { virtualModules } from "../../host/simulation/tools/firmware/virtual-target.ts";
import { errorCodeOf } from "../../protocols/error.ts";
import { ERRORS } from "../../protocols/table.ts";
import { type BenchSdk, openPortBench, type PortBench } from "../support/component/port-bench.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { IS_HUNT } from "../support/tier.ts";
import { apiAppWriter } from "../support/typescript/app-api.ts";
import {
  CASES,
  DUST,
  line,
  PIN_NAMES,
  type Pins,
  type PortCase,
  PULSE_CASES,
  type Script,
  THERMISTOR,
} from "./port-cases.ts";

const napping = (made: string): Script => ({
  made: `${made}; const power = new Sleep()`,
  step: "[await it.measure(), power.powerDownFor(70_000)][0]",
});
const LAMP = "new Output(pin.a)";
const SCRIPTS = {
  analog: { made: "Analog(0)", step: "[it.volts(), it.measure()]" },
  garbled: {
    made: "Uint8Array(9); const line = uart(9600)",
    step: "[line.skipGarbled(), line.read(it) > 0, it[2]]",
  },
  buffer: {
    made: "Uint8Array(999); const line = uart(115200)",
    step: "[0, 1, 2, 3].map(() => line.read(it))",
  },
  co2: napping("MhZ19(uart(9600))"),
  co2WithOutput: napping(`MhZ19(uart(9600)); ${LAMP}`),
  co2KeepingPower: napping(`MhZ19(uart(9600), { keepsPower: true }); ${LAMP}`),
  dust: napping("Pmsx003(uart(9600))"),
} satisfies Record<string, Script>;
const ALL: readonly Script[] = [...CASES, ...PULSE_CASES, ...Object.values(SCRIPTS)];

/** callHost() gets one of these, or the index of a pin. */
const [ASK_SCRIPT, ASK_TURN] = [-1, -2];
const TURN_MS = 100;
const path = apiAppWriter()(
  `
const ask = (what: number) => callHost("test", what);
const pin = { ${PIN_NAMES.map((name, index) => `${name}: ask(${index})`).join(", ")} };
const i2c = () => new I2c(pin.sda, pin.scl);
const spi = (mode: number) => new Spi(pin.sck, pin.mosi, pin.miso, pin.cs, mode);
const uart = (baud: number, format = 0) => new Uart(pin.tx, pin.rx, baud, format);
let seen: number | undefined;
function serve(step: () => Promise<unknown>) {
  every(${TURN_MS}, async () => {
    if (ask(${ASK_TURN}) === 1) console.log(JSON.stringify((await step()) ?? null));
  });
}
export function setup() {
  const script = ask(${ASK_SCRIPT});
  ${ALL.map(({ made, step }, index) => `if (script === ${index}) { const it = new ${made}; serve(async () => ${step}); }`).join("\n")}
}`,
  { board: "esp32-c3" },
);
const modules = await virtualModules(await buildApp({ path, board: "virtual", isDraft: true }));

const PINS: Pins = { sda: 6, scl: 7, sck: 2, mosi: 3, miso: 4, cs: 5, tx: 8, rx: 9, a: 5, b: 10, pwm: 10 };
const ZEPHYR_PINS: Pins = { ...PINS, sda: 48, scl: 49, sck: 50, mosi: 51, miso: 52, tx: 53, rx: 54, pwm: 32 };
const named = (name: string) => wifiBoard(name) as WifiBoard;
type Stage = Partial<Pick<VirtualBoardOptions, "peripherals" | "target">> & {
  readonly pins?: Pins;
};

async function start(script: Script, part: kit.Part, { pins = PINS, ...stage }: Stage = {}) {
  const [clock, circuit] = [new ManualClock(), new Circuit([part])];
  const [results, errors]: [unknown[], unknown[]] = [[], []];
  let turns = 0;
  const answer = (what: number): number => {
    if (what === ASK_TURN) return turns > 0 ? turns-- : 0;
    return what === ASK_SCRIPT ? ALL.indexOf(script) : (PIN_NAMES.map((name) => pins[name])[what] as number);
  };
  const board = new VirtualBoard({
    ...modules,
    ...stage,
    id: "bench",
    clock,
    circuit,
    random: () => 0,
    link: { kind: "message", send: () => true },
    onTrap: (error) => errors.push(error),
    intercept: (imports, app) => ({
      ...imports,
      host_call: (at: number) => {
        const call = new Float64Array(app().memory.buffer, at, 4);
        call[3] = answer(call[0] as number);
        return 0;
      },
      log: (_level: number, at: number, length: number) =>
        results.push(JSON.parse(Buffer.from(app().memory.buffer, at, length).toString())) && 0,
      // The figures of the heap come this way too, with numbers that are no errors.
      error: (code: number) => {
        if (errorCodeOf(code) !== undefined) errors.push(errorCodeOf(code));
        return 0;
      },
    }),
  });
  const run = async (ms: number, isDone = () => false): Promise<void> => {
    for (const endMs = clock.nowMs + ms; clock.nowMs < endMs && !isDone();)
      await clock.advance(Math.max(0, Math.min(endMs - clock.nowMs, ...clock.waiting)));
  };
  const step = async (): Promise<unknown> => {
    turns = 1;
    await run(20_000, () => results.length > 0);
    return results.pop();
  };
  board.powerOn();
  return { board, circuit, errors, run, step };
}

async function expectWorking(script: PortCase, stage: Stage): Promise<void> {
  const { make, values, show, expected, missing } = script;
  const part = make(stage.pins ?? PINS);
  const { circuit, errors, run, step } = await start(script, part, stage);
  const result = async (): Promise<unknown> => {
    await run(1500);
    // A DHT gives the values of the measurement before.
    const value = PULSE_CASES.includes(script) ? await step().then(step) : await step();
    if (show !== undefined) await run(1000);
    return show === undefined ? value : show(part);
  };
  Object.assign(part, values);
  expect([await result(), errors]).toEqual([expected, []]);
  if (missing === undefined) return;
  const plugIn = circuit.unplug(part);
  expect([await step(), errors]).toEqual([null, [missing]]);
  plugIn();
  expect(await result()).toEqual(expected);
}

async function expectFreshDust(stage: Stage, seconds: readonly number[]): Promise<void> {
  const part = DUST.make(stage.pins ?? PINS);
  const { run, step } = await start(DUST, part, stage);
  for (const pm25 of seconds) {
    await run(1000 * pm25);
    Object.assign(part, { pm25 });
    expect(await step()).toMatchObject({ pm25 });
  }
}

async function readingsAt(volts: readonly number[], stage: Stage) {
  let now = 0;
  const source = { title: "source", leads: {}, analog: { channel: 0, supplyVolts: 1, share: () => now } };
  const { errors, step } = await start(SCRIPTS.analog, source, stage);
  const readings: unknown[] = [];
  for (now of volts) readings.push(await step());
  return { readings, errors };
}

const NRF52_ADC = { lowVolts: 0, highVolts: 3.6, fullScaleVolts: 3.6 };
const BOARDS: readonly { title: string; target: WifiBoard; sdk?: BenchSdk; cases: readonly PortCase[] }[] = [
  {
    title: "the virtual ESP32-C3",
    target: named("esp32-c3"),
    cases: IS_HUNT ? [...CASES, ...PULSE_CASES] : [THERMISTOR],
  },
  { title: "the virtual ESP32-C6", target: named("esp32-c6"), cases: [THERMISTOR] },
  {
    title: "ESP-IDF on an ESP32-C3",
    target: named("esp32-c3"),
    sdk: "esp-idf",
    cases: [...CASES, ...PULSE_CASES],
  },
  { title: "ESP-IDF on an ESP32-C6", target: named("esp32-c6"), sdk: "esp-idf", cases: [THERMISTOR] },
  { title: "the Pico SDK", target: named("pico-w"), sdk: "pico-sdk", cases: CASES },
  { title: "Zephyr", target: { ...named("pico-w"), adcRange: NRF52_ADC }, sdk: "zephyr", cases: CASES },
];

describe.each(BOARDS)("on $title", { timeout: 60_000 }, ({ target, sdk, cases }) => {
  const pins = sdk === "zephyr" ? ZEPHYR_PINS : PINS;
  const { adcRange = PICO_ADC, uartBufferBytes = 256 } = target;
  let bench: PortBench | undefined;
  let stage: Stage = { target, pins };
  beforeAll(async () => {
    bench = sdk && (await openPortBench(sdk, adcRange));
    if (bench) stage = { ...stage, peripherals: bench.peripherals };
  }, 60_000);
  afterAll(() => bench?.[Symbol.asyncDispose]());

  test.each(cases)("$made works", (one) => expectWorking(one, stage));

  // A C3 gives its last count at about 2.8 V (esp_efuse_rtc_calib.c). A C6 never does (test_common_adc.h).
  test("an input gives volts up to the end of the table's range, and raw readings as the table says", async () => {
    const inside = [0, 1, adcRange.highVolts - 0.02];
    const { readings, errors } = await readingsAt([...inside, adcRange.highVolts + 0.01, 3.7], stage);
    expect(readings).toEqual([
      ...inside.map((volts) => [
        expect.closeTo(volts, 2),
        expect.closeTo(volts / adcRange.fullScaleVolts, 2),
      ]),
      [null, expect.any(Number)],
      [null, expect.any(Number)],
    ]);
    expect(errors).toEqual(["SENSOR_RANGE"]);
  });

  // ESP-IDF does not report a full ring (uart.c), so old frames look like new ones.
  test("a sensor that streams gives a fresh frame, however full the buffer is", () =>
    expectFreshDust(stage, IS_HUNT ? [1, 5, 15, 30, 60, 90] : [1, 30]));

  test("the UART holds as many bytes as the table says, and reports a loss beyond them", async () => {
    const part = new kit.SerialDevice({ ...line(pins), baud: 115_200 });
    const { run, step } = await start(SCRIPTS.buffer, part, stage);
    const received = async (count: number): Promise<unknown> => {
      part.send(new Uint8Array(count));
      await run(200);
      return step();
    };
    const fitting = Math.min(uartBufferBytes, 1024);
    expect(await received(fitting)).toEqual([0, 1, 2, 3].map((at) => (256 * at < fitting ? 256 : 0)));
    expect(await received(uartBufferBytes + 1)).toEqual([-ERRORS.INPUT_LOST.number, 0, 0, 0]);
  });

  // The driver of an RS-485 line garbles a byte when it lets go, and the checksum must judge the rest.
  test("skipGarbled() keeps the intact bytes", async () => {
    const part = new kit.SerialDevice({ ...line(pins), baud: 9600 });
    const { circuit, run, step } = await start(SCRIPTS.garbled, part, stage);
    part.send([7, 8, 9]);
    await run(10);
    const repair = circuit.short(pins.rx);
    await run(2);
    repair();
    expect(await step()).toEqual([true, true, 9]);
  });
});

test("each driver of tardigrade/app has a case", () => {
  const index = readFileSync(new URL("../../firmware/typescript/app/index.ts", import.meta.url), "utf8");
  const lists = [...index.matchAll(/^export \{([^}]+)\} from "(?:.*\/(?:parts|drivers)\/|.\/sensors)/gm)];
  const drivers = lists.flatMap(([, names = ""]) => names.match(/(?<!type )\b[A-Z]\w+/g) ?? []);
  expect(drivers.length).toBeGreaterThan(30);
  expect(drivers.filter((name) => !ALL.some(({ made }) => made.startsWith(`${name}(`)))).toEqual([]);
});

describe("a board that measures once, and powers down for 70 s,", () => {
  async function wakes(script: Script, part: kit.Part, count: number) {
    const { board, errors, run, step } = await start(script, part);
    const hasValues: boolean[] = [];
    const wake = async (): Promise<void> => {
      hasValues.push((await step()) !== null);
      await run(70_000);
    };
    for (let left = count; left > 0; left -= 1) await wake();
    // A power cut restarts the sensor too.
    board.powerCut();
    board.powerOn();
    await wake();
    expect(errors).toEqual(hasValues.flatMap((hasValue) => (hasValue ? [] : "WARMING_UP")));
    return hasValues.map(Number).join("");
  }

  test.each([
    ["gets CO2 after the three minutes of its warm-up", SCRIPTS.co2, "000110"],
    ["gets none if an output may switch the sensor", SCRIPTS.co2WithOutput, "000000"],
    ["gets it if the app says that the sensor keeps its power", SCRIPTS.co2KeepingPower, "000110"],
  ])("%s", async (_title, script, expected) => {
    expect(await wakes(script, new kit.MhZ19(line(PINS)), 5)).toBe(expected);
  });

  test("gets dust once the fan has run through a power-down", async () => {
    expect(await wakes(SCRIPTS.dust, new kit.Pmsx003(line(PINS)), 3)).toBe("0110");
  });
});

test("one request that is lost does not restart the warm-up of an MH-Z19", async () => {
  const part = new kit.MhZ19(line(PINS));
  const { run, step } = await start(SCRIPTS.co2, part);
  await run(180_000);
  part.leads.rxd.isCut = true;
  part.leads.rxd.time.after(300e6, () => {
    part.leads.rxd.isCut = false;
  });
  expect(await step()).toEqual({ ppm: 500 });
});
