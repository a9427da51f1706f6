/** Strings that an app can change, for displays, settings, arguments and serial lines. */
import { textAppend, textAppendBytes, textAppendInt, textAppendNumber, textEnter, textLeave } from "./text";

const COMPARED_BYTES_MAX: i32 = 256;

/**
 * A UTF-8 string in a buffer of `capacity` bytes. Text that does not fit is cut off between two characters.
 */
export class Text {
  readonly bytes: StaticArray<u8>;
  /** The number of bytes in use. */
  length: i32 = 0;

  constructor(capacity: i32) {
    this.bytes = new StaticArray<u8>(capacity);
  }
  clear(): Text {
    this.length = 0;
    return this;
  }
  /** Appends a string. Calls can be chained: `row.clear().number(t, 1).text(" °C")`. */
  text(piece: string): Text {
    this.enter();
    textAppend(piece);
    return this.leave();
  }
  append(other: Text): Text {
    this.enter();
    textAppendBytes(changetype<usize>(other.bytes), other.length);
    return this.leave();
  }
  /** Appends an integer, padded with leading zeros to `digits` digits. */
  int(value: i64, digits: i32 = 1): Text {
    this.enter();
    if (value < 0) textAppend("-");
    let zeros = digits - 1;
    for (let rest = value / 10; rest != 0; rest /= 10) zeros -= 1;
    for (; zeros > 0; zeros -= 1) textAppend("0");
    textAppendInt(abs(value));
    return this.leave();
  }
  /** Appends a number with 0 to 6 decimals. */
  number(value: f64, decimals: i32 = 2): Text {
    this.enter();
    textAppendNumber(value, decimals);
    return this.leave();
  }
  /** Appends the lowest `digits` (1 to 16) hexadecimal digits of `value`. */
  hex(value: u64, digits: i32): Text {
    for (let digit = digits - 1; digit >= 0 && this.length < this.bytes.length; digit -= 1) {
      const nibble = <u8>(value >> (4 * digit)) & 15;
      this.bytes[this.length] = nibble + (nibble < 10 ? 0x30 : 0x57);
      this.length += 1;
    }
    return this;
  }
  /** Returns the byte at `index`, or -1 if the index is outside the string. */
  at(index: i32): i32 {
    return <u32>index < <u32>this.length ? <i32>this.bytes[index] : -1;
  }
  /** Compares this with a string of up to 256 bytes, byte for byte. */
  equals(other: string): bool {
    // Room for a character more, so that a longer one is seen to be longer.
    const encoded = memory.data(COMPARED_BYTES_MAX + 4);
    textEnter(encoded, COMPARED_BYTES_MAX + 4, 0);
    textAppend(other);
    const length = textLeave();
    return length == this.length && memory.compare(encoded, changetype<usize>(this.bytes), length) == 0;
  }

  private enter(): void {
    textEnter(changetype<usize>(this.bytes), this.bytes.length, this.length);
  }
  private leave(): Text {
    this.length = textLeave();
    return this;
  }
}
