/** What a chip's controllers do on the wires, for the stand-ins in test/fixtures/port-bench. */
import {
  characterNs,
  type UartFormat,
  UartTransmitter,
  uartReceiver,
} from "../../../boards/parts/buses/uart.ts";
import { SECOND } from "../../../boards/parts/timeline.ts";
import type { Drive, PwmSignal } from "../../../boards/parts/wire.ts";
import type { PeripheralsOptions } from "../../../boards/simulators/virtual/peripherals.ts";

export type Values = readonly [number, number, number, number, number, number, number];
export type Request = (values: Values, bytes: Uint8Array) => unknown;

const FORMATS = [{}, { parity: "even" }, { parity: "odd" }, { stopBits: 2 }] as const;
const I2C = { done: 0, noPart: 1, refused: 2, stuck: 3 };
const STRETCH_LOOKS_MAX = 5000;
const SUPPLY_VOLTS = 3.3;

/** Returns the functions of bench.h by their names. `interrupt` calls the stand-in. */
export function benchWires(
  { circuit, clock, signal }: PeripheralsOptions,
  interrupt: (name: string, values: readonly number[]) => void,
): Readonly<Record<string, Request>> {
  const watched = new Set<number>();
  const signals = new Map<number, PwmSignal | undefined>();
  let line: { readonly transmitter: UartTransmitter; readonly format: UartFormat } | undefined;
  let cancelTimer = (): void => {};
  circuit.board.ignores = (pin) => !watched.has(pin);
  circuit.board.changed = (pin, level) => watched.has(pin) && interrupt("level", [pin, level]);
  circuit.board.pwm = (pin) => signals.get(pin);
  const set: SetLine = (pin, drive, ns) => {
    circuit.wire(pin).setBoard(drive, 1);
    clock.spend(ns);
    return circuit.wire(pin).level;
  };
  return {
    wake: signal,
    drive: ([pin, level, pull]) => circuit.wire(pin).setBoard(level < 0 ? undefined : bit(level), bit(pull)),
    level: ([pin]) => circuit.wire(pin).level,
    watch: ([pin]) => watched.add(pin),
    pwm: ([pin, hz, duty]) => {
      signals.set(pin, hz === 0 ? undefined : { hz, duty: duty / 65_535 });
      circuit.wire(pin).setBoard(bit(duty), 0);
    },
    microvolts: ([channel]) =>
      Math.round(1e6 * SUPPLY_VOLTS * (circuit.analogAt(channel, SUPPLY_VOLTS) ?? 0)),
    i2c: (values, bytes) => i2cTransfer(set, values, bytes),
    spi: (values, bytes) => spiTransfer(set, (pin) => circuit.wire(pin).level, values, bytes),
    openUart: ([tx, rx, baud, index]) => {
      const format = { baud, ...FORMATS[index] };
      line = { transmitter: new UartTransmitter(tx), format };
      const onByte = (byte: number, isWhole: boolean) => interrupt("byte", [byte, Number(isWhole)]);
      for (const pin of [tx, rx]) circuit.wire(pin).setBoard(undefined, 1);
      circuit.connect(line.transmitter.lead);
      circuit.connect(uartReceiver({ pin: rx, pullUp: false, format: () => format, onByte }));
    },
    send: ([length], bytes) => {
      if (line === undefined) return 0;
      line.transmitter.send(bytes.subarray(0, length), line.format);
      return Math.max(
        0,
        Math.ceil((line.transmitter.idleAtNs - circuit.time.nowNs) / characterNs(line.format)),
      );
    },
    timer: ([ns]) => {
      cancelTimer();
      cancelTimer = circuit.time.after(ns, () => interrupt("timer", []));
    },
  };
}

/** Drives or releases a pin, waits, and returns its level. */
type SetLine = (pin: number, drive: Drive, ns: number) => number;

const bit = (value: number): 0 | 1 => (value === 0 ? 0 : 1);

function i2cTransfer(set: SetLine, values: Values, bytes: Uint8Array): number {
  const [sda, scl, hz, address, writes, reads, holdsBus] = values;
  const halfNs = SECOND / hz / 2;
  const clock = (level: number): number => {
    set(scl, 0, 0);
    set(sda, level ? undefined : 0, halfNs);
    for (let looks = 0; looks < STRETCH_LOOKS_MAX && set(scl, undefined, halfNs) === 0;) looks += 1;
    return set(sda, level ? undefined : 0, 0);
  };
  const shift = (nineBits: number): number => {
    let heard = 0;
    for (let at = 8; at >= 0; at -= 1) heard = (heard << 1) | clock((nineBits >> at) & 1);
    return heard;
  };
  const send = (byte: number): boolean => (shift((byte << 1) | 1) & 1) === 0;
  const start = (isRead: number): boolean => {
    set(sda, 0, halfNs);
    return send((address << 1) | isRead);
  };
  const exchange = (): number => {
    if ((writes > 0 || reads === 0) && !start(0)) return I2C.noPart;
    if (!bytes.subarray(0, writes).every(send)) return I2C.refused;
    if (writes > 0 && (reads > 0 || holdsBus)) clock(1);
    if (reads > 0 && !start(1)) return I2C.noPart;
    for (let at = 0; at < reads; at += 1) bytes[at] = shift(0x1fe | Number(at === reads - 1)) >> 1;
    return I2C.done;
  };
  if (set(scl, undefined, 0) === 0 || set(sda, undefined, halfNs) === 0) return I2C.stuck;
  const result = exchange();
  if (result === I2C.done && holdsBus) return result;
  clock(0);
  set(sda, undefined, halfNs);
  return result;
}

function spiTransfer(
  set: SetLine,
  levelOf: (pin: number) => number,
  values: Values,
  bytes: Uint8Array,
): void {
  const [sck, mosi, miso, hz, mode, length] = values;
  const halfNs = SECOND / hz / 2;
  // The data changes while the clock has one level, and is sampled just before it gets the other.
  const shifting = bit((mode >> 1) ^ (mode & 1));
  set(miso, undefined, 0);
  set(sck, bit(mode >> 1), halfNs);
  for (let at = 0; at < 8 * length; at += 1) {
    const byte = bytes[at >> 3] as number;
    set(sck, shifting, 0);
    set(mosi, bit(byte >> 7), halfNs);
    bytes[at >> 3] = (byte << 1) | levelOf(miso);
    set(sck, bit(shifting ^ 1), halfNs);
  }
  set(sck, bit(mode >> 1), halfNs);
}
