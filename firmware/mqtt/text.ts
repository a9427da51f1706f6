/** Compares and copies ASCII constants, which the compiler stores with two bytes a character. */

/** Returns the count of bytes written. */
export function writeAscii(to: usize, text: string): i32 {
  for (let index = 0; index < text.length; index += 1) store<u8>(to + <usize>index, characterOf(text, index));
  return text.length;
}

export function startsWith(at: usize, length: i32, text: string): bool {
  if (length < text.length) return false;
  for (let index = 0; index < text.length; index += 1)
    if (load<u8>(at + <usize>index) != characterOf(text, index)) return false;
  return true;
}

function characterOf(text: string, index: i32): u8 {
  return load<u8>(changetype<usize>(text) + <usize>index * 2);
}
