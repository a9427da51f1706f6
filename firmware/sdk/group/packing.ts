/**
 * Leaves out zero bytes. The core's fields have 64 bits and small values, so a heartbeat shrinks from 64 bytes to about 20.
 * Each eight bytes become a mask, whose lowest bit stands for the first of them, and then the bytes that are not zero.
 */

/** Returns the packed length, which is at most an eighth more. `to` may lie that much before `from`. */
export function pack(from: usize, length: u32, to: usize): u32 {
  let end = to;
  let mask = to;
  for (let at: u32 = 0; at < length; at += 1) {
    const byte = load<u8>(from + at);
    if ((at & 7) == 0) {
      mask = end;
      end += 1;
      store<u8>(mask, 0);
    }
    if (byte == 0) continue;
    store<u8>(mask, load<u8>(mask) | <u8>((<u32>1) << (at & 7)));
    store<u8>(end, byte);
    end += 1;
  }
  return <u32>(end - to);
}

/** Returns the unpacked length, which is a multiple of eight. It is 0 if the bytes end early or do not fit. */
export function unpack(from: usize, length: u32, to: usize, capacity: u32): u32 {
  const end = from + length;
  let count: u32 = 0;
  let mask: u32 = 0;
  for (let at = from; at < end || (count & 7) != 0; count += 1) {
    if ((count & 7) == 0) {
      mask = load<u8>(at);
      at += 1;
    }
    const isPresent = (mask >> (count & 7)) & 1;
    if (count == capacity || at + isPresent > end) return 0;
    store<u8>(to + count, isPresent != 0 ? load<u8>(at) : 0);
    at += isPresent;
  }
  return count;
}

/** The words of a frame are not aligned, and a Cortex-M0+ would fault on each. */
export function storeWord(at: usize, word: u32): void {
  for (let byte: u32 = 0; byte < 4; byte += 1) store<u8>(at + byte, <u8>(word >> (8 * byte)));
}

export function loadWord(at: usize): u32 {
  let word: u32 = 0;
  for (let byte: u32 = 0; byte < 4; byte += 1) word |= (<u32>load<u8>(at + byte)) << (8 * byte);
  return word;
}
