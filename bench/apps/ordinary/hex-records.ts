/** Formats readings as the records of an Intel HEX file. */
import { samples } from "./input.ts";

const RECORD_BYTES = 16;

function hex(value: number, digits: number): string {
  return value.toString(16).toUpperCase().padStart(digits, "0");
}

function record(address: number): string {
  let text = `:${hex(RECORD_BYTES, 2)}${hex(address, 4)}00`;
  let sum = RECORD_BYTES + (address >> 8) + address;
  for (let at = 0; at < RECORD_BYTES; at++) {
    const byte = samples[address + at] & 0xff;
    text += hex(byte, 2);
    sum += byte;
  }
  return text + hex(-sum & 0xff, 2);
}

export function run(): number {
  let total = 0;
  for (let address = 0; address < samples.length; address += RECORD_BYTES) {
    const text = record(address);
    total += text.length + text.charCodeAt(12) + text.charCodeAt(text.length - 1);
  }
  return total;
}
