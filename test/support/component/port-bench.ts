/**
 * Gives a virtual board the real drivers of a port in place of its own. They are compiled for this machine over a
 * stand-in for their SDK (test/fixtures/port-bench), and run in another process. The two take turns, so the
 * simulated time stays exact. Neither the app nor the system is compiled to C, which makes a port cost a second.
 */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import {
  closeSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmSync,
  writeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { type AdcRange, PICO_ADC } from "../../../boards/definitions/board-pins.ts";
import {
  type PeripheralsOptions,
  VirtualPeripherals,
} from "../../../boards/simulators/virtual/peripherals.ts";
import { cacheFolder, digestOf } from "../../../boards/toolchain/cache/cache.ts";
import { defines, firmwareFile, writeComponent } from "../../../boards/toolchain/component/files.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { cachedOnce } from "../build-once.ts";
import { benchWires, type Request, type Values } from "./bench-wires.ts";

const FIXTURES = join(import.meta.dirname, "../../fixtures");
const PORT_FILES = {
  "esp-idf": "esp-idf.c esp-idf.h esp-idf-drivers.c esp-idf-timed-pins.c tardigrade-esp-idf.h wifi-console.h",
  "pico-sdk": "pico-sdk.h pico-sdk-drivers.c pico-sdk-interrupts.c pico-sdk-timed-pins.c wifi-console.h",
  zephyr: "zephyr-port.h zephyr-drivers.c",
};
export type BenchSdk = keyof typeof PORT_FILES;
const SHARED_FILES = [
  "ports/vendor/drivers.h",
  ...["component.h", "edge-queue.c", "peripherals.c", "tardigrade.h", "tardigrade-program.h"].map(
    (one) => `component/${one}`,
  ),
  ...["image.h", "peripherals.h", "port.h", "ring.h", "table.generated.h"].map(
    (one) => `ports/bare/common/${one}`,
  ),
];

/** This is `struct message` of bench.c. */
const AT = { ns: 24, values: 32, bytes: 64, end: 320 };
/** The system's calls that reach the port. For each that has bytes, it says where they are and how many. */
const CALLS: Readonly<Record<string, ((values: Values) => readonly [number, number]) | undefined>> = {
  ...Object.fromEntries(
    "pin_mode pin_write pin_read adc_read adc_microvolts peripherals_reset line line_pulse pwm_frequency edge_watch edge_take uart_open uart_discard uart_flush"
      .split(" ")
      .map((name) => [`hal_${name}`, undefined]),
  ),
  hal_i2c_driver: ([, , , , at, writes, reads]) => [at, Math.max(writes, reads)],
  hal_spi_driver: ([, , , at, length]) => [at, length],
  hal_pulses_read: ([, , at, capacity]) => [at, capacity],
  hal_strip_write: ([, at, pixels]) => [at, 3 * pixels],
  hal_uart_write: ([at, length]) => [at, length],
  hal_uart_read: ([at, capacity]) => [at, capacity],
};

export interface PortBench extends AsyncDisposable {
  /** It serves one board at a time. A new board ends the one before. */
  readonly peripherals: typeof VirtualPeripherals;
}

export async function openPortBench(sdk: BenchSdk, adc: AdcRange = PICO_ADC): Promise<PortBench> {
  const program = await benchProgram(sdk, adc);
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-bench-"));
  const paths = [join(folder, "calls"), join(folder, "answers")] as const;
  execFileSync("mkfifo", paths);
  const ended = once(spawn(program, paths, { stdio: ["ignore", "ignore", "inherit"] }), "close");
  const [output, input] = [openSync(paths[0], "w"), openSync(paths[1], "r")];

  class PortPeripherals extends VirtualPeripherals {
    readonly #options: PeripheralsOptions;
    readonly #requests: Readonly<Record<string, Request>>;

    constructor(options: PeripheralsOptions) {
      super(options);
      this.#options = options;
      this.#requests = benchWires(options, (name, values) => this.#call(name, values));
      this.#send("end", []);
    }

    override hal(): ReturnType<VirtualPeripherals["hal"]> {
      const { appBytes, systemBytes } = this.#options;
      const forwarded = Object.entries(CALLS).map(([name, placeOf]) => [
        name,
        (...values: Values) => {
          const bytes = placeOf && (name === "hal_strip_write" ? appBytes : systemBytes)(...placeOf(values));
          const result = this.#call(name, values, bytes);
          return name === "hal_edge_take" ? result : Number(result);
        },
      ]);
      return { ...super.hal(), ...Object.fromEntries(forwarded) };
    }

    /** Calls the port, and serves its requests until it returns. */
    #call(name: string, values: readonly number[], bytes?: Uint8Array): bigint {
      this.#send(name, values, bytes);
      for (const message = Buffer.alloc(AT.end); ;) {
        if (readSync(input, message) !== AT.end)
          throw new Error(`The port of ${sdk} has crashed in ${name}.`);
        const waitedNs = message.readDoubleLE(AT.ns);
        if (waitedNs > 0) this.#options.clock.spend(waitedNs);
        const request = this.#requests[message.toString("latin1", 0, message.indexOf(0))];
        const payload = message.subarray(AT.bytes);
        if (request === undefined) {
          bytes?.set(payload.subarray(0, bytes.length));
          return message.readBigInt64LE(AT.values);
        }
        const word = (index: number): number => message.readInt32LE(AT.values + 4 * index);
        const result = request([word(0), word(1), word(2), word(3), word(4), word(5), word(6)], payload);
        this.#send("return", [typeof result === "number" ? result : 0], payload);
      }
    }

    #send(name: string, values: readonly number[], bytes?: Uint8Array): void {
      const message = Buffer.alloc(AT.end);
      message.write(name);
      message.writeDoubleLE(this.#options.circuit.time.nowNs - this.#options.bootedNs(), AT.ns);
      for (const [index, value] of values.entries()) message.writeInt32LE(value | 0, AT.values + 4 * index);
      message.set(bytes ?? [], AT.bytes);
      writeSync(output, message);
    }
  }

  return {
    peripherals: PortPeripherals,
    [Symbol.asyncDispose]: async () => {
      for (const file of [output, input]) closeSync(file);
      await ended;
      rmSync(folder, { recursive: true });
    },
  };
}

async function benchProgram(sdk: BenchSdk, adc: AdcRange): Promise<string> {
  const paths = [...SHARED_FILES, ...PORT_FILES[sdk].split(" ").map((name) => `ports/vendor/${name}`)];
  const files = new Map(paths.map((path) => [basename(path), firmwareFile(path)]));
  const sources = [...files.keys(), "port-bench/bench.c", `port-bench/${sdk}-bench.c`].filter((one) =>
    one.endsWith(".c"),
  );
  files.set("build.generated.h", factsOf(adc));
  for (const text of [...files.values()])
    for (const [, header = ""] of text.matchAll(/#include (?:"|<(?=zephyr))(.+)[">]/g))
      if (!files.has(header) && header !== "system.h") files.set(header, `#include "${sdk}-bench.h"\n`);
  for (const fixtures of ["port-bench", "wifi-ports"])
    for (const name of readdirSync(join(FIXTURES, fixtures)).filter((one) => /\.[ch]$/.test(one)))
      files.set(`${fixtures}/${name}`, readFileSync(join(FIXTURES, fixtures, name), "utf8"));
  // The Pico's calls of the PIO are declared, but never reached.
  const link = ["-ffunction-sections", "-fdata-sections", "-Wl,--gc-sections", "-no-pie"];
  const missing = sdk === "pico-sdk" ? ["-Wl,--unresolved-symbols=ignore-in-object-files"] : [];
  const args = ["-std=gnu11", "-Wall", "-Werror", "-I.", "-Iport-bench", ...link, ...missing, ...sources];
  const key = digestOf(["port bench", ...args, ...[...files].flat()]);
  await cachedOnce(key, [], async (folder) => {
    await writeComponent(folder, files);
    await run("gcc", [...args, "-o", "program"], folder);
  });
  return join(cacheFolder(), key, "program");
}

/** These are the definitions that the toolchain would generate for a Wi-Fi board with all drivers. */
function factsOf({ lowVolts, highVolts }: AdcRange): string {
  const used = ["ADC", "EDGES", "I2C", "ONE_WIRE", "PULSES", "SPI", "STRIPS", "UART"];
  return `#pragma once\n${defines({
    ...Object.fromEntries(used.map((name) => [`TARDI_APP_USES_${name}`, true])),
    ...Object.fromEntries(
      ["I2C", "ONE_WIRE", "PULSES", "SPI", "UART"].map((name) => [`CAPABILITY_${name}`, 0]),
    ),
    TARDI_BOARD_ADC_HIGH_MV: 1000 * highVolts,
    TARDI_BOARD_ADC_LOW_MV: 1000 * lowVolts,
    TARDI_BOARD_RESERVED_PINS: 0,
    TARDI_KEPT_BYTES: 8,
    TARDI_KNOWS_BOARD: true,
    TARDI_MEMORY_BYTES: 256,
    TARDI_USES_MQTT: true,
    RUNS_FROM_RAM: "",
  })}`;
}
