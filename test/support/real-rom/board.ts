/**
 * A Pico or Pico 2 on rp2350js, which has the chips' real boot ROMs and a Cortex-M33. It uses nothing of
 * boards/simulators. Every boot begins at the ROM's reset vector, and the ROM's functions write the flash.
 * This file adds what that emulator lacks: a flash chip, resets, pull resistors, and waking from WFI.
 */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { PicoName } from "../../../boards/definitions/definition.ts";
import { unpacked } from "../component/npm-packages.ts";
import {
  CHIP_ID,
  type Peripheral,
  rp2040FlashInterface,
  rp2350FlashInterface,
  SpiFlash,
} from "./spi-flash.ts";
import { wrapStores } from "./wrapped-stores.ts";

interface Core {
  readonly PC: number;
  waiting: boolean;
  executeInstruction(): number;
}

/** What this file uses of rp2350js, whose own types are not installed. */
interface Chip {
  readonly core: readonly [Core, Core];
  readonly clock: { readonly nanos: number; readonly nanosToNextAlarm: number; tick(nanos: number): void };
  readonly flash: Uint8Array;
  readonly sram: Uint8Array;
  readonly peripherals: Record<number, Peripheral>;
  readonly uart: readonly [{ onByte(byte: number): void; feedByte(byte: number): void }];
  readonly adc: { onADCRead(channel: number): void; completeADCRead(value: number, isError: boolean): void };
  readonly gpio: readonly Pin[];
  readonly qspi: readonly [Pin, Pin];
  readonly pio: readonly [{ step(): void }];
  logger: unknown;
  writeUint16(address: number, value: number): void;
  writeUint8(address: number, value: number): void;
  readUint32(address: number): number;
}
interface Pin {
  padValue: number;
  readonly functionSelect: number;
  readonly outputValue: boolean;
  readonly outputEnable: boolean;
  readonly pullupEnabled: boolean;
  setInputValue(isHigh: boolean): void;
  addListener(listener: () => void): void;
}
interface Watchdog extends Peripheral {
  reason: number;
  readonly scratchData: Uint32Array;
  readonly timer: { frequency: number };
  onWatchdogTrigger(): void;
}

export interface RealRomOptions {
  readonly board: PicoName;
  readonly flash: Uint8Array;
  readonly analog?: (channel: number) => number;
  readonly onUart?: (uart: 0, bytes: Uint8Array) => void;
}

const emulator = await import(pathToFileURL(join(await unpacked("rp2350js"), "dist/esm/index.js")).href);

const PAGES = {
  pico: { watchdog: 0x40058, crystal: 0x40024, pwm: 0x40050, psm: 0x40010 },
  pico2: { watchdog: 0x400d8, crystal: 0x40048, pwm: 0x400a8, psm: 0x40018 },
};
const CHIP_RESET_PAGE = 0x40064;
const PSM_WDSEL = 8;
const OTP_DATA_PAGE = 0x40130;
const NVIC_ISER = 0xe000_e100;
const NVIC_ISPR = 0xe000_e200;
const ROM_END = 0x8000;
const REASON_FORCE = 2;
const FUNCTION_PWM = 4;
const PAD_INPUT = 0x40;
const CYCLE_NS = 8;
const STEP_US = 1000;
/** A hung board fails its test after this time, which would otherwise take minutes. */
const BUSY_US_MAX = 2_000_000;
/** About what 115,200 baud carry in a step. */
const BYTES_A_STEP = 11;

export class RealRomBoard {
  state: "off" | "running" | "usb-boot" = "off";
  nowUs = 0;
  readonly #options: RealRomOptions;
  readonly #incoming: number[] = [];
  readonly #sent: number[] = [];
  readonly #driven = new Map<number, boolean>();
  #chip!: Chip;
  #flash: Uint8Array;
  #isResetDue = false;
  #sleptAtUs = 0;

  constructor(options: RealRomOptions) {
    this.#options = options;
    this.#flash = options.flash;
  }

  powerOn(): void {
    const { board, analog } = this.#options;
    const chip: Chip = board === "pico" ? new emulator.RP2040() : new emulator.RP2350({ coreArch: "arm" });
    this.#chip = chip;
    this.state = "running";
    this.#sleptAtUs = this.nowUs;
    this.#isResetDue = false;
    chip.logger = { debug() {}, info() {}, warn() {}, error() {} };
    wrapStores(chip);
    chip.sram.fill(0xa5);
    chip.flash.set(this.#flash);
    this.#flash = chip.flash.subarray(0, this.#flash.length);
    chip.uart[0].onByte = (byte) => this.#sent.push(byte);
    chip.adc.onADCRead = (channel) =>
      chip.adc.completeADCRead(Math.round(4095 * (analog?.(channel) || 0)), false);
    for (const [index, pin] of chip.gpio.entries()) pin.addListener(() => this.#settle(index));
    // The BOOTSEL button is not pressed.
    chip.qspi[1].padValue |= PAD_INPUT;
    chip.qspi[1].setInputValue(true);
    this.#completePeripherals();
  }

  powerCut(): void {
    this.state = "off";
    this.#incoming.length = 0;
  }

  /** Restarts as the watchdog does, which keeps the RAM, the scratch registers and WDSEL. */
  reset(reason = REASON_FORCE): void {
    const [{ sram }, { scratchData }] = [this.#chip, this.#watchdog];
    const selection = this.#block("psm").readUint32(PSM_WDSEL);
    this.powerOn();
    this.#block("psm").writeUint32(PSM_WDSEL, selection);
    this.#chip.sram.set(sram);
    this.#watchdog.scratchData.set(scratchData);
    this.#watchdog.reason = reason;
  }

  receiveUart(_uart: 0, bytes: Uint8Array): void {
    this.#incoming.push(...bytes);
  }

  advance(us: number): void {
    for (const endUs = this.nowUs + us; this.nowUs < endUs; this.nowUs += STEP_US) {
      if (this.state === "running") this.#step();
      if (this.#isResetDue) this.reset(this.#watchdog.reason);
    }
    if (this.#sent.length > 0) this.#options.onUart?.(0, Uint8Array.from(this.#sent.splice(0)));
  }

  flashImage(from?: number, until?: number): Uint8Array {
    return this.#flash.slice(from, until);
  }

  readWord(address: number): number {
    return this.#chip.readUint32(address);
  }

  /** Returns 0 or 1, or the compare value of a pin with PWM. */
  pinLevel(index: number): number {
    const pin = this.#chip.gpio[index] as Pin;
    if (pin.functionSelect !== FUNCTION_PWM)
      return Number(pin.outputEnable ? pin.outputValue : (this.#driven.get(index) ?? pin.pullupEnabled));
    const compare = this.#block("pwm").readUint32(0x0c + 0x14 * ((index >> 1) & 7));
    return (compare >>> (16 * (index & 1))) & 0xffff;
  }

  drivePin(index: number, level: 0 | 1): void {
    this.#driven.set(index, level === 1);
    this.#settle(index);
  }

  #settle(index: number): void {
    const pin = this.#chip.gpio[index] as Pin;
    if (pin.functionSelect !== FUNCTION_PWM) pin.setInputValue(this.pinLevel(index) === 1);
  }

  #block(name: keyof typeof PAGES.pico): Peripheral {
    return this.#chip.peripherals[PAGES[this.#options.board][name]] as Peripheral;
  }

  get #watchdog(): Watchdog {
    return this.#block("watchdog") as Watchdog;
  }

  #completePeripherals(): void {
    const { peripherals, core } = this.#chip;
    const isPico2 = this.#options.board === "pico2";
    const blocks = (isPico2 ? rp2350FlashInterface : rp2040FlashInterface)(new SpiFlash(this.#flash));
    for (const [page, block] of Object.entries(blocks))
      Object.assign(peripherals[Number(page)] as Peripheral, block);
    this.#watchdog.onWatchdogTrigger = () => {
      this.#isResetDue = true;
    };
    // A ROM starts the crystal only for its USB drive, which the emulator cannot run.
    this.#block("crystal").writeUint32 = () => {
      if (core[0].PC < ROM_END) this.state = "usb-boot";
    };
    if (!isPico2) {
      // The emulator reads all ones here, which the ROM takes for a debugger's request to halt.
      (peripherals[CHIP_RESET_PAGE] as Peripheral).readUint32 = () => 0;
      return;
    }
    // The emulator gives both chips the RP2040's erratum E1, and has no chip number.
    this.#watchdog.timer.frequency = 1e6;
    (peripherals[OTP_DATA_PAGE] as Peripheral).readUint32 = (offset) =>
      Number(BigInt.asUintN(32, CHIP_ID >> BigInt(8 * offset)));
  }

  /** The emulator does not end a WFI for an interrupt that is masked, or that was pending before it. */
  get #hasInterrupt(): boolean {
    const words = this.#options.board === "pico" ? [0] : [0, 4];
    return words.some((at) => this.readWord(NVIC_ISER + at) & this.readWord(NVIC_ISPR + at));
  }

  /** Runs only the first processor. The second would wait in the ROM. */
  #step(): void {
    const { clock, uart, pio } = this.#chip;
    const [core] = this.#chip.core;
    for (const byte of this.#incoming.splice(0, BYTES_A_STEP)) uart[0].feedByte(byte);
    const endNs = clock.nanos + 1000 * STEP_US;
    while (clock.nanos < endNs && !this.#isResetDue && this.state === "running") {
      if (!core.waiting) {
        const cycles = core.executeInstruction();
        for (let cycle = 0; cycle < cycles; cycle += 1) pio[0].step();
        clock.tick(cycles * CYCLE_NS);
      } else if (this.#hasInterrupt) core.waiting = false;
      else clock.tick(Math.min(clock.nanosToNextAlarm || 1000, endNs - clock.nanos));
    }
    if (core.waiting) this.#sleptAtUs = this.nowUs;
    if (this.nowUs - this.#sleptAtUs > BUSY_US_MAX)
      throw new Error(`The board hangs near 0x${core.PC.toString(16)}.`);
  }
}
