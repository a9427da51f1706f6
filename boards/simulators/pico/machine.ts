/**
 * One life of the chip, from a reset to the next: an rp2040js RP2040 with this board's bus, clocks, UARTs,
 * timer, watchdog, PWM and boot ROM in it. What outlives it (flash, RAM, scratch registers, driven pins)
 * belongs to the board. The files in rp2350/ turn it into the chip of a Pico 2.
 */

import { RP2040 } from "rp2040js";
import type { Timeline } from "../../parts/timeline.ts";
import type { AnalogSource } from "../virtual/pins.ts";
import { bootRom } from "./bootrom.ts";
import { type BusPeripheral, installBus, type RegisterBus } from "./bus.ts";
import { BusPins } from "./bus-pins.ts";
import { VirtualClock } from "./clock.ts";
import { CheckedClocks, Crystal, Pll, ROSC_HZ, ringOscillator } from "./clocks.ts";
import { installCore, strictLogger, wakes } from "./core.ts";
import { Dormant, WAKE_ENABLES } from "./dormant.ts";
import type { FlashCut, FlashOperation, NorFlash } from "./flash.ts";
import { FlashRom } from "./flash-rom.ts";
import { I2cController } from "./i2c.ts";
import { isIsolated } from "./pins.ts";
import { TimedPio } from "./pio.ts";
import { Pwm } from "./pwm.ts";
import { aliased } from "./registers.ts";
import { chipReset, RESET_BITS, Resets } from "./resets.ts";
import { extendProcessor } from "./rp2350/processor.ts";
import { rp2350Registers } from "./rp2350/registers.ts";
import { SpiController } from "./spi.ts";
import { systemControl } from "./system-control.ts";
import { createThumb, type Thumb } from "./thumb.ts";
import { Ticks, TimerBlock, Watchdog, type WatchdogState } from "./ticks.ts";
import { Uart } from "./uart.ts";
import { UsbController } from "./usb.ts";
import type { Violations } from "./violation.ts";
import { Xip } from "./xip.ts";

export interface MachineOptions {
  readonly isRp2350: boolean;
  readonly nanos: number;
  readonly time: Timeline;
  readonly flash: NorFlash;
  readonly ram: Uint8Array;
  readonly watchdog: WatchdogState;
  readonly chipReset: number;
  readonly isCrystalRunning: boolean;
  readonly seed: number;
  readonly violations: Violations;
  readonly analog: AnalogSource;
  readonly harsh: boolean;
  readonly onFlashOperation: (operation: FlashOperation) => FlashCut | undefined;
  readonly onUartByte: (uart: 0 | 1, byte: number) => void;
  readonly cutPower: () => void;
  readonly usbBoot: (noBoot: boolean) => void;
  /** `reason` is the watchdog's REASON; undefined for SYSRESETREQ, which leaves it. */
  readonly reset: (reason: number | undefined) => void;
}

const ROM = bootRom();
const RP2350_ROM = bootRom(true);
const IRQ_PWM = 4;
const IRQ_USB = 5;
const IRQ_UART0 = 20;
const FUNCTION_UART = 2;
/**
 * Pins a UART can have (RP2040 datasheet 1.4.3): the first of each four-pin group sends, the next receives.
 */
export const UART_PINS = {
  transmit: [
    [0, 12, 16, 28],
    [4, 8, 20, 24],
  ],
  receive: [
    [1, 13, 17, 29],
    [5, 9, 21, 25],
  ],
};
const ADC_CYCLES = 96;
/** The only clock that the converter is specified for (RP2040 datasheet 4.9). */
const ADC_HZ = 48_000_000;
const ADC_FULL_SCALE = 4095;
const ADC_START_ONE = 1 << 2;
const PSM_WDSEL = 8;
const PSM_CRYSTAL = 1 << 1;
/** The processors' bit: a watchdog that does not select it leaves them running. */
const PSM_PROCESSOR = 1 << 15;

/**
 * Without the 16 MB of flash that rp2040js erases as it is made, and this board never reads: half of what a
 * start cost.
 */
class Chip extends RP2040 {
  override reset(): void {
    this.core.reset();
    this.pwm.reset();
  }
}

export class Machine {
  readonly chip: RP2040;
  readonly isRp2350: boolean;
  readonly padsLeak: boolean;
  readonly clock: VirtualClock;
  readonly uarts: readonly [Uart, Uart];
  readonly usb: UsbController;
  readonly flashRom: FlashRom;
  readonly busPins: BusPins;
  readonly dormant: Dormant;
  nanosPerCycle: number;
  /** Common instructions in a row; undefined where they are executed one by one. */
  thumb: Thumb | undefined;
  readonly #options: MachineOptions;
  readonly #violations: Violations;
  readonly #pios: readonly [TimedPio, TimedPio];
  /** By the page of their address. */
  readonly #controllers: ReadonlyMap<number, I2cController | SpiController>;
  readonly #pwm: Pwm;
  readonly #timer: TimerBlock;
  readonly #watchdog: Watchdog;
  readonly #ticks: Ticks;
  readonly #watchdogTicks: Ticks;
  readonly #xip: Xip;
  readonly #clocks: CheckedClocks;
  readonly #plls: readonly [Pll, Pll];
  readonly #crystal: Crystal;
  #systemHz = ROSC_HZ;

  constructor(options: MachineOptions) {
    this.#options = options;
    this.isRp2350 = options.isRp2350;
    this.padsLeak = options.isRp2350 && options.harsh;
    const { violations } = options;
    this.#violations = violations;
    const clock = new VirtualClock(options.nanos);
    this.clock = clock;
    const chip = new Chip(clock);
    this.chip = chip;
    chip.sram.set(options.ram);
    const setInterrupt = (irq: number) => (value: boolean) => chip.setInterrupt(irq, value);
    const clocksChanged = () => this.#clocksChanged();

    this.#crystal = new Crystal(clock, violations, clocksChanged);
    const pll = (name: string) =>
      new Pll({ name, clock, crystal: this.#crystal, violations, changed: clocksChanged });
    this.#plls = [pll("PLL_SYS"), pll("PLL_USB")];
    this.#clocks = new CheckedClocks(chip, violations, clocksChanged);
    this.#ticks = new Ticks(clock, () => chip.clocks.refFreq);
    this.#watchdogTicks = this.isRp2350 ? new Ticks(clock, () => chip.clocks.refFreq) : this.#ticks;
    this.#timer = new TimerBlock({
      clock,
      ticks: this.#ticks,
      violations,
      setInterrupt: (irq, value) => chip.setInterrupt(irq, value),
    });
    this.#watchdog = new Watchdog({
      clock,
      ticks: this.#watchdogTicks,
      stepsPerTick: this.isRp2350 ? 1 : 2,
      violations,
      state: options.watchdog,
      fire: (reason) => this.#watchdogFired(reason),
    });
    this.#pwm = new Pwm({
      clock,
      violations,
      systemHz: () => this.#systemHz,
      setInterrupt: setInterrupt(IRQ_PWM),
    });
    this.uarts = [this.#uart(0), this.#uart(1)];
    this.usb = new UsbController({
      clock,
      violations,
      usbHz: () => this.#clocks.usbHz,
      systemHz: () => this.#systemHz,
      setInterrupt: setInterrupt(IRQ_USB),
    });
    this.#xip = new Xip({ violations, systemHz: () => this.#systemHz, chipId: options.flash.chipId });
    this.flashRom = new FlashRom({
      clock,
      flash: options.flash,
      xip: this.#xip,
      violations,
      sram: chip.sram,
      readByte: (address) => chip.readUint8(address),
      onOperation: options.onFlashOperation,
      cutPower: options.cutPower,
      usbBoot: options.usbBoot,
      crystalRuns: () => this.#crystal.hz > 0,
    });
    this.nanosPerCycle = 1e9 / ROSC_HZ;
    const pio = (index: 0 | 1) => new TimedPio(chip, index, options.time, () => this.nanosPerCycle);
    this.#pios = [pio(0), pio(1)];
    this.busPins = new BusPins(chip);
    this.#controllers = this.#busControllers();
    const changed = () => this.#updateTicks();
    this.dormant = new Dormant({ chip, clock, violations, crystal: this.#crystal, changed });
    if (options.isCrystalRunning) this.#crystal.keepRunning();
    this.#install();
  }

  /** True while the processor executes nothing: WFI, WFE, or the ROM waiting for flash. */
  get sleeps(): boolean {
    const { core } = this.chip;
    if (core.waiting || this.dormant.state !== "awake") return true;
    return this.flashRom.waitUntilNanos !== undefined && !core.interruptsUpdated;
  }
  /** When it goes on by itself; Infinity without an alarm. */
  get wakeNanos(): number {
    if (this.dormant.isWakeDue) return this.clock.nanos;
    return Math.min(this.clock.dueNanos, this.flashRom.waitUntilNanos ?? Number.POSITIVE_INFINITY);
  }
  /** Frequency at which flash is read. */
  get flashHz(): number {
    return this.#xip.hz;
  }
  get uptimeUs(): number {
    return this.#timer.now;
  }
  isUartPin(pin: number): boolean {
    const gpio = this.chip.gpio[pin];
    return gpio?.functionSelect === FUNCTION_UART && !isIsolated(gpio);
  }
  pwmHz(pin: number): number {
    return this.#pwm.hz(pin);
  }
  duty(pin: number): number {
    return this.#pwm.duty(pin);
  }

  /** After a WFI: an interrupt that was pending already must not be slept through. */
  settleSleep(): void {
    if (this.dormant.isWakeDue) this.dormant.wake();
    const { core } = this.chip;
    if (!core.waiting || !wakes(core)) return;
    core.waiting = false;
    core.interruptsUpdated = true;
  }

  /** Whether a reset by the watchdog would leave the crystal running. */
  get keepsCrystal(): boolean {
    return this.#crystal.hz > 0 && !(this.#watchdogSelection() & PSM_CRYSTAL);
  }

  /** Takes the chip's events off the wires' timeline, which outlives it. */
  stop(): void {
    for (const pio of this.#pios) pio.stop();
    for (const controller of this.#controllers.values()) controller.reset();
  }

  #busControllers(): ReadonlyMap<number, I2cController | SpiController> {
    const { time, violations } = this.#options;
    const shared = { time, violations, pins: this.busPins, nanosPerCycle: () => this.nanosPerCycle };
    return new Map<number, I2cController | SpiController>([
      [0x4003c, new SpiController({ ...shared, name: "SPI0" })],
      [0x40040, new SpiController({ ...shared, name: "SPI1" })],
      [0x40044, new I2cController({ ...shared, name: "I2C0" })],
      [0x40048, new I2cController({ ...shared, name: "I2C1" })],
    ]);
  }

  #install(): void {
    const { chip } = this;
    const violations = this.#violations;
    const resets = new Resets(violations, (bits) => this.#enterReset(bits));
    resets.releaseFlashPins();
    const peripherals = new Map<number, BusPeripheral>([
      [0x14000, this.#xip.control],
      [0x18000, this.#xip.ssi],
      [0x40008, this.#clocks],
      [0x4000c, resets.registers],
      [0x40014, this.#pinFunctions()],
      [0x40018, this.#xip.pins],
      [0x40024, this.#crystal.registers],
      [0x40028, this.#plls[0].registers],
      [0x4002c, this.#plls[1].registers],
      [0x40034, this.uarts[0].registers],
      [0x40038, this.uarts[1].registers],
      [0x40050, this.#pwm.registers],
      [0x40054, this.#timer.registers],
      [0x40058, this.#watchdog.registers],
      [0x40060, ringOscillator(this.#options.seed, this.clock, violations)],
      [0x40064, chipReset(this.#options.chipReset, violations)],
      [0x50110, this.usb.registers],
      [0x50200, this.#pios[0]],
      [0x50300, this.#pios[1]],
      ...[...this.#controllers].map(([page, { registers }]) => [page, registers] as const),
    ]);
    // Assigned, not constructed: rp2040js builds its own, and its clock tree and pins look these up by name.
    Object.assign(chip, {
      pllSys: this.#plls[0],
      pllUsb: this.#plls[1],
      pwm: this.#pwm,
      flash: new Uint8Array(0),
      flash16: new Uint16Array(0),
      flashView: new DataView(new ArrayBuffer(0)),
    });
    Object.defineProperty(chip, "xoscFreq", { get: () => this.#crystal.hz });
    chip.roscFreq = ROSC_HZ;
    chip.logger = strictLogger(chip, violations);
    chip.onBreak = (number) => this.#breakpoint(number);
    chip.adc.onADCRead = (channel) => this.#convert(channel);
    chip.addClockListener((hz) => this.#systemClock(hz));
    const control = systemControl(violations, () => this.#options.reset(undefined));
    installBus({
      chip,
      rom: this.isRp2350 ? RP2350_ROM : ROM,
      rp2350: this.isRp2350 ? (model) => this.#rp2350Registers(model) : undefined,
      flash: this.#options.flash.view,
      flashTouched: this.#options.harsh ? (address) => this.#touch(address) : undefined,
      violations,
      xip: this.#xip,
      usb: this.usb,
      held: (bit) => resets.holds(bit),
      peripherals,
      systemControl: control,
    });
    violations.pc = installCore(chip, violations);
    if (this.isRp2350) extendProcessor(chip, violations);
    // On a harsh board every access to flash has its price.
    const { flash, harsh } = this.#options;
    if (!harsh) this.thumb = createThumb({ chip, flash: flash.bytes, xip: this.#xip, clock: this.clock });
    chip.core.VTOR = 0;
    chip.core.reset();
    chip.updateClocks();
  }

  #rp2350Registers(model: RegisterBus): RegisterBus {
    const { violations, flash } = this.#options;
    const ticks = { timerTicks: this.#ticks, watchdogTicks: this.#watchdogTicks };
    return rp2350Registers(model, { ...ticks, violations, xip: this.#xip, chipId: flash.chipId });
  }

  #uart(index: 0 | 1): Uart {
    const { chip, clock } = this;
    return new Uart({
      name: `UART${index}`,
      clock,
      violations: this.#violations,
      harsh: this.#options.harsh,
      peripheralHz: () => chip.clocks.periFreq,
      connected: (side) => (UART_PINS[side][index] as number[]).some((pin) => this.isUartPin(pin)),
      setInterrupt: (value) => chip.setInterrupt(IRQ_UART0 + index, value),
      sent: (byte) => this.#options.onUartByte(index, byte),
    });
  }

  /** rp2040js' IO_BANK0; a UART that gets its pin may take up what waits on the line. */
  #pinFunctions(): BusPeripheral {
    const block = this.chip.peripherals[0x40014] as BusPeripheral;
    const blockAt = (offset: number) => (WAKE_ENABLES.includes(offset) ? this.dormant.registers : block);
    return {
      readUint32: (offset) => blockAt(offset).readUint32(offset),
      writeUint32Atomic: (offset, value, alias) => {
        const gpio = offset & 4 ? this.chip.gpio[offset >> 3] : undefined;
        const isChanged = gpio && this.busPins.connect(gpio.index, aliased(alias, gpio.ctrl, value) & 31);
        blockAt(offset).writeUint32Atomic(offset, value, alias);
        if (isChanged) this.busPins.onChange(gpio.index);
        for (const uart of this.uarts) uart.poke();
      },
    };
  }

  #breakpoint(number: number): void {
    const { core } = this.chip;
    const inRom = core.PC <= ROM.length && this.chip.readUint16(core.PC - 2) >>> 8 === 0xbe;
    if (inRom && this.flashRom.hook(number, core)) return;
    this.#violations.report("hard-fault", "breakpoint or udf without a debugger");
  }

  #convert(channel: number): void {
    const { chip, clock } = this;
    const hz = this.#clocks.adcHz;
    if (hz === 0) {
      // On silicon the conversion never ends.
      this.#violations.report("clock", "ADC conversion started while clk_adc is off");
      return;
    }
    if (hz !== ADC_HZ) this.#violations.report("clock", `ADC converts at ${hz / 1e6} MHz, not at 48`);
    clock
      .createAlarm(() => {
        const share = this.#options.analog(channel, Math.round(clock.nanos / 1000));
        const value = Math.round(Math.min(1, Math.max(0, share || 0)) * ADC_FULL_SCALE);
        // rp2040js leaves it set: the next write through an alias would convert once more.
        chip.adc.cs &= ~ADC_START_ONE;
        chip.adc.completeADCRead(value, Number.isNaN(share));
      })
      .schedule((ADC_CYCLES * 1e9) / hz);
  }

  /** The processor waits for a line that is not in the cache. */
  #touch(address: number): void {
    const clocks = this.#xip.cache.touch(address);
    if (clocks > 0) this.chip.core.cycles += (clocks * this.#systemHz) / this.#xip.hz;
  }

  #clocksChanged(): void {
    const { chip } = this;
    if (chip.clocks.sysFreq === 0)
      this.#violations.report("clock", "clk_sys was switched to a source that does not run");
    chip.updateClocks();
    this.#updateTicks();
    this.usb.checkClocks();
    for (const uart of this.uarts) uart.poke();
  }
  #updateTicks(): void {
    this.#ticks.update();
    this.#watchdogTicks.update();
  }
  #systemClock(hz: number): void {
    this.#pwm.settle();
    this.#systemHz = hz;
    this.nanosPerCycle = 1e9 / hz;
    this.#pwm.resume();
    this.#xip.clockChanged();
  }

  #enterReset(bits: number): void {
    if (bits & (1 << 22)) this.uarts[0].reset();
    if (bits & (1 << 23)) this.uarts[1].reset();
    if (bits & (1 << 24)) this.usb.reset();
    if (bits & (1 << 21)) this.#timer.reset();
    if (bits & (1 << 10)) this.#pios[0].reset();
    if (bits & (1 << 11)) this.#pios[1].reset();
    for (const [page, controller] of this.#controllers)
      if (bits & (1 << (RESET_BITS.get(page) as number))) controller.reset();
    if (bits & (1 << 14)) this.#pwm.reset();
    if (bits & (1 << 12)) this.#plls[0].reset();
    if (bits & (1 << 13)) this.#plls[1].reset();
    if (bits & ((1 << 12) | (1 << 13))) this.#clocksChanged();
  }

  #watchdogSelection(): number {
    return this.chip.peripherals[0x40010]?.readUint32(PSM_WDSEL) ?? 0;
  }

  #watchdogFired(reason: number): void {
    if (!(this.#watchdogSelection() & PSM_PROCESSOR))
      this.#violations.report("watchdog", "the watchdog fired, but PSM_WDSEL does not select the processors");
    this.#options.reset(reason);
  }
}
