/** 1-Wire: addresses, their search (Maxim application note 187) and the CRC (note 27). */
import { CAPABILITY_ONEWIRE } from "../../assembly/codec/limits.generated";
import { ARGUMENT, PART_DATA, PART_MISSING } from "../../assembly/errors/codes.generated";
import * as tardi from "./tardi";

const SEARCH_ROM: u32 = 0xf0;
const MATCH_ROM: u32 = 0x55;
const SKIP_ROM: u32 = 0xcc;

/**
 * A 1-Wire bus on any pin. It needs the capability `onewire` and a 4.7 kΩ pull-up to 3V3. Parasite power is
 * not supported. An address has the family code in its lowest byte and the CRC in its highest. Calls block
 * for 0.6 ms a byte, and fail with -PART_MISSING or -BUS_STUCK. `status` is 0, -PIN_INVALID,
 * -CAPABILITY_DENIED or -NOT_SUPPORTED.
 */
export class OneWire {
  readonly status: i32;
  constructor(private readonly pin: u32) {
    this.status = tardi.pin_claim(pin, CAPABILITY_ONEWIRE);
  }

  /** Resets the bus and sends `command` to the device at `address`. Address 0 sends it to all devices. */
  command(address: u64, command: u32): i32 {
    let status = this.begin(address == 0 ? SKIP_ROM : MATCH_ROM);
    for (let at: u64 = 0; at < 64 && address != 0 && status == 0; at += 8)
      status = this.write(<u32>(address >> at));
    return status < 0 ? status : this.write(command);
  }
  write(byte: u32): i32 {
    return min(this.bits(byte, 8), 0);
  }
  /** Reads one byte. Returns it, or a negative error code. */
  read(): i32 {
    return this.bits(0xff, 8);
  }
  /**
   * Reads `count` bytes, of which the last is a CRC. Returns -PART_DATA if the CRC is wrong, and
   * -PART_MISSING if all bits are 1.
   */
  readChecked(into: StaticArray<u8>, count: i32): i32 {
    if (<u32>count > <u32>into.length) return -ARGUMENT;
    let crc: u32 = 0;
    let common = 0xff;
    for (let at = 0; at < count; at += 1) {
      const byte = this.read();
      if (byte < 0) return byte;
      into[at] = <u8>byte;
      common &= byte;
      for (let bit = 0; bit < 8; bit += 1) crc = crcWith(crc, byte >> bit);
    }
    return common == 0xff ? -PART_MISSING : crc == 0 ? 0 : -PART_DATA;
  }
  /**
   * Fills `addresses` with the devices on the bus, which takes 16 ms for each. Returns their count,
   * -PART_DATA or -BUS_STUCK.
   */
  search(addresses: StaticArray<u64>): i32 {
    let address: u64 = 0;
    /** The last bit at which devices differed and the way of the 1 is still to go. */
    let fork = -1;
    for (let count = 0; count < addresses.length; count += 1) {
      const status = this.begin(SEARCH_ROM);
      if (status < 0) return count == 0 && status == -PART_MISSING ? 0 : status;
      const before = address;
      const turnAt = fork;
      let crc: u32 = 0;
      address = 0;
      fork = -1;
      for (let at = 0; at < 64; at += 1) {
        // The bit and its complement, each pulled low by whoever has a 0 there.
        const pair = this.bits(3, 2);
        if (pair < 0 || pair == 3) return pair < 0 ? pair : -PART_DATA;
        const chosen = at < turnAt ? <i32>(before >> at) & 1 : i32(at == turnAt);
        const bit = pair == 0 ? chosen : pair & 1;
        if (pair == 0 && bit == 0) fork = at;
        this.bits(bit, 1);
        address |= (<u64>bit) << at;
        crc = crcWith(crc, bit);
      }
      if (crc != 0 || address == 0) return -PART_DATA;
      addresses[count] = address;
      if (fork < 0) return count + 1;
    }
    return addresses.length;
  }

  private begin(romCommand: u32): i32 {
    const status = this.status < 0 ? this.status : tardi.onewire_reset(this.pin);
    return status < 0 ? status : this.write(romCommand);
  }
  private bits(bits: u32, count: u32): i32 {
    return this.status < 0 ? this.status : tardi.onewire_bits(this.pin, bits, count);
  }
}

/** x⁸ + x⁵ + x⁴ + 1, lowest bit first. */
function crcWith(crc: u32, bit: u32): u32 {
  return (crc >> 1) ^ (((crc ^ bit) & 1) * 0x8c);
}
