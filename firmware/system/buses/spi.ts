/** An SPI controller made of four lines: highest bit first, chip select active low. */
import { hal_line } from "../hal";
import { LINE_HIGH, LINE_LOW, LINE_RELEASED } from "./line";

/**
 * Exchanges bytes in place. `pins` are SCK, MOSI, MISO and CS, from the lowest byte; `mode` is CPOL, CPHA.
 */
export function spiTransfer(pins: u32, hz: u32, mode: u32, bytes: usize, length: u32): void {
  const sck = pins & 0xff;
  const mosi = (pins >> 8) & 0xff;
  const miso = (pins >> 16) & 0xff;
  const select = pins >> 24;
  const halfNs = 500_000_000 / hz;
  const idle = mode >> 1;
  const shifting = idle ^ (mode & 1);
  hal_line(sck, idle, halfNs);
  hal_line(select, LINE_LOW, halfNs);
  for (let at = bytes; at < bytes + length; at += 1) {
    let byte = <u32>load<u8>(at);
    for (let bit = 0; bit < 8; bit += 1) {
      hal_line(sck, shifting, 0);
      hal_line(mosi, (byte >> 7) & 1, halfNs);
      byte = (byte << 1) | <u32>hal_line(miso, LINE_RELEASED, 0);
      hal_line(sck, shifting ^ 1, halfNs);
    }
    store<u8>(at, <u8>byte);
  }
  hal_line(sck, idle, halfNs);
  hal_line(select, LINE_HIGH, halfNs);
}
