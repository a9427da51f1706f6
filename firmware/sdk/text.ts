/**
 * Text without allocation: string literals are static UTF-16 and are encoded into one fixed UTF-8 buffer;
 * numbers are formatted into it. What does not fit is cut, at a character's boundary.
 */
const TEXT_BYTES: i32 = 160;
const shared: usize = memory.data(160);
const digits: usize = memory.data(24);
let buffer: usize = shared;
let capacity: i32 = TEXT_BYTES;
let length: i32 = 0;
let sharedLength: i32 = 0;

/** Redirects appends to another buffer until textLeave(). A half-built log line is kept. */
export function textEnter(ptr: usize, bytes: i32, used: i32): void {
  sharedLength = length;
  buffer = ptr;
  capacity = bytes;
  length = used;
}
/** Ends the redirection of textEnter(), and returns the length of the other buffer. */
export function textLeave(): i32 {
  const used = length;
  buffer = shared;
  capacity = TEXT_BYTES;
  length = sharedLength;
  return used;
}

export function textStart(): void {
  length = 0;
}
export function textPtr(): usize {
  return buffer;
}
export function textLength(): i32 {
  return length;
}

function put(byte: u32): void {
  store<u8>(buffer + <usize>length, <u8>byte);
  length += 1;
}

export function textAppend(text: string): void {
  const from = changetype<usize>(text);
  const units = text.length;
  for (let unit = 0; unit < units; unit += 1) {
    let point = <u32>load<u16>(from + ((<usize>unit) << 1));
    if (point < 0x80) {
      if (length >= capacity) return;
      put(point);
      continue;
    }
    let following = point >> 11 == 0 ? 1 : 2;
    if (point >> 11 == 0xd800 >> 11) {
      unit += 1;
      if (unit >= units) return;
      const low = <u32>load<u16>(from + ((<usize>unit) << 1));
      point = (((point & 0x3ff) + 0x40) << 10) + (low & 0x3ff);
      following = 3;
    }
    if (length + following >= capacity) return;
    // The first byte begins with as many ones as the character has bytes.
    let shift = 6 * following;
    put((-0x80 >> following) | (point >> shift));
    while ((shift -= 6) >= 0) put(0x80 | ((point >> shift) & 63));
  }
}

/** Takes much less flash than textAppendInt(), but cuts a number that does not fit. */
export function textAppendCount(value: u32): void {
  let at = digits;
  do {
    const tenth = value / 10;
    store<u8>(at++, value - 10 * tenth);
    value = tenth;
  } while (value != 0);
  while (at != digits && length < capacity) put(0x30 + load<u8>(--at));
}

export function textAppendBytes(from: usize, bytes: i32): void {
  let count = min(bytes, capacity - length);
  while (count > 0 && count < bytes && (load<u8>(from + count) & 0xc0) == 0x80) count -= 1;
  memory.copy(buffer + length, from, count);
  length += count;
}

export function textAppendInt(value: i64): void {
  let rest = value < 0 ? <u64>-value : <u64>value;
  let count = 0;
  do {
    store<u8>(digits + <usize>count, <u8>(0x30 + (rest % 10)));
    rest /= 10;
    count += 1;
  } while (rest != 0);
  if (length + count + i32(value < 0) > capacity) return;
  if (value < 0) put(0x2d);
  while (count > 0) {
    count -= 1;
    put(load<u8>(digits + <usize>count));
  }
}

/** Appends a number with `decimals` (0 to 6) digits after the point, rounded half away from zero. */
export function textAppendNumber(value: f64, decimals: i32): void {
  if (isNaN(value)) return textAppend("NaN");
  let scale: i64 = 1;
  const places = decimals < 0 ? 0 : decimals > 6 ? 6 : decimals;
  for (let place = 0; place < places; place += 1) scale *= 10;
  if (Math.abs(value) > 9_000_000_000_000) return textAppend(value < 0 ? "-large" : "large");
  const scaled = <i64>(value * <f64>scale + (value < 0 ? -0.5 : 0.5));
  const positive = scaled < 0 ? -scaled : scaled;
  if (scaled < 0 && length < capacity) put(0x2d);
  const before = length;
  textAppendInt(positive / scale);
  // Decimals without their whole part would be another number.
  if (places == 0 || length == before || length + 1 + places > capacity) return;
  put(0x2e);
  let rest = positive % scale;
  for (let place = 0; place < places; place += 1) {
    scale /= 10;
    put(0x30 + <u32>(rest / scale));
    rest %= scale;
  }
}
