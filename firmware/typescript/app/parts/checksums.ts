/** The checksums of sensors. Each covers the bytes from `start` to before `end`. */

export function sumOf(bytes: DataView, start: number, end: number): number {
  let sum = 0;
  for (let at = start; at < end; at += 1) sum += bytes.getUint8(at);
  return sum;
}

/** Returns the CRC of Sensirion and Aosong, which has the polynomial 0x31 and starts from 0xff. */
export function crc8Of(bytes: DataView, start: number, end: number): number {
  let crc = 0xff;
  for (let at = start; at < end; at += 1) {
    crc ^= bytes.getUint8(at);
    for (let bit = 0; bit < 8; bit += 1) crc = crc & 0x80 ? (crc << 1) ^ 0x131 : crc << 1;
  }
  return crc;
}

export function modbusCrcOf(bytes: DataView, start: number, end: number): number {
  let crc = 0xffff;
  for (let at = start; at < end; at += 1) {
    crc ^= bytes.getUint8(at);
    for (let bit = 0; bit < 8; bit += 1) crc = crc & 1 ? (crc >> 1) ^ 0xa001 : crc >> 1;
  }
  return crc;
}
