/** Graphics on an OLED with an SSD1306 or an SH1106. For text alone, the driver ssd1306 is smaller. */
import { ARGUMENT, Driver, I2c, Steps, Text } from "tardigrade/firmware";
import { GLYPH_COLUMNS, glyphColumn, glyphOf } from "./font";

/** The controllers. Modules of 1.3 inches usually have an SH1106, even where they are sold as SSD1306. */
export const SSD1306: u32 = 0;
export const SH1106: u32 = 1;

const WIDTH: i32 = 128;
const COMMANDS: u32 = 0x00;
const DATA: u8 = 0x40;
const DISPLAY_ON: u32 = 0xaf;
/** An SH1106 has 132 columns, and the panel shows the middle ones. */
const SH1106_FIRST_COLUMN: u32 = 2;
/** Lines and circles beyond this are not drawn, so that a wild value cannot hang the app. */
const REACH: u32 = 4096;

const bytes = new StaticArray<u8>(1 + WIDTH);

/**
 * A display of 128 × 64 or 128 × 32 pixels over I2C, at 0x3c or 0x3d. The origin is at the top left, and what
 * lies outside is cut off. You draw into memory, and `show()` sends the picture.
 */
export class Oled implements Driver {
  /** Whether drawing lights pixels, or darkens them. */
  ink: bool = true;
  readonly height: i32;
  /** Pages of eight rows. A byte is a column of a page, with the top pixel in its lowest bit. */
  private readonly pixels: StaticArray<u8>;
  private readonly steps: Steps;

  constructor(
    private readonly bus: I2c,
    private readonly controller: u32 = SSD1306,
    private readonly address: u32 = 0x3c,
    height: i32 = 64,
  ) {
    this.height = height == 32 ? 32 : 64;
    this.pixels = new StaticArray<u8>(WIDTH * (height == 32 ? 4 : 8));
    this.steps = new Steps("oled", address);
  }
  clear(): void {
    for (let at = 0; at < this.pixels.length; at += 1) this.pixels[at] = 0;
  }
  pixel(x: i32, y: i32): void {
    if (u32(x) >= u32(WIDTH) || u32(y) >= u32(this.height)) return;
    const at = (y >> 3) * WIDTH + x;
    const bit = 1 << (y & 7);
    const byte = i32(this.pixels[at]);
    this.pixels[at] = u8(this.ink ? byte | bit : byte & ~bit);
  }
  /** Draws a line that includes both ends. They must be within 4,096 pixels of the origin. */
  line(x0: i32, y0: i32, x1: i32, y1: i32): void {
    if (u32(abs(x0) | abs(y0) | abs(x1) | abs(y1)) >= REACH) return;
    const steps = max(max(abs(x1 - x0), abs(y1 - y0)), 1);
    for (let step = 0; step <= steps; step += 1)
      this.pixel(x0 + rounded((x1 - x0) * step, steps), y0 + rounded((y1 - y0) * step, steps));
  }
  /** Draws the outline of a rectangle. */
  rectangle(x: i32, y: i32, width: i32, height: i32): void {
    if (width <= 0 || height <= 0) return;
    this.fill(x, y, width, 1);
    this.fill(x, y + height - 1, width, 1);
    this.fill(x, y, 1, height);
    this.fill(x + width - 1, y, 1, height);
  }
  /** Fills a rectangle. */
  fill(x: i32, y: i32, width: i32, height: i32): void {
    for (let row = max(y, 0); row < min(y + height, this.height); row += 1)
      for (let column = max(x, 0); column < min(x + width, WIDTH); column += 1) this.pixel(column, row);
  }
  /** Draws the outline of a circle around `x` and `y`. */
  circle(x: i32, y: i32, radius: i32): void {
    if (u32(radius) >= REACH) return;
    let far = radius;
    for (let near = 0; near <= far; near += 1) {
      if (near * near + far * far > radius * radius + radius) far -= 1;
      for (let quarter = 0; quarter < 4; quarter += 1) {
        const right = (quarter & 1) * 2 - 1;
        const down = (quarter & 2) - 1;
        this.pixel(x + right * near, y + down * far);
        this.pixel(x + right * far, y + down * near);
      }
    }
  }
  /** Writes ASCII and ° in cells of 6 × 8 pixels times `scale`. Returns the x behind the text. */
  text(x: i32, y: i32, text: Text, scale: i32 = 1): i32 {
    let left = x;
    for (let at = 0; at < text.length; at += 1) {
      if ((text.at(at) & 0xc0) == 0x80) continue;
      const glyph = glyphOf(text.at(at), text.at(at + 1));
      for (let dot = 0; dot < 8 * GLYPH_COLUMNS; dot += 1)
        if (((i32(glyphColumn(glyph, dot >> 3)) >> (dot & 7)) & 1) != 0)
          this.fill(left + (dot >> 3) * scale, y + (dot & 7) * scale, scale, scale);
      left += (GLYPH_COLUMNS + 1) * scale;
    }
    return left;
  }
  /**
   * Draws the set bits of an image. Each row begins with a new byte, whose highest bit is on the left.
   * Returns 0, or -ARGUMENT if `rows` does not hold whole rows of that width.
   */
  bitmap(x: i32, y: i32, width: i32, rows: StaticArray<u8>): i32 {
    const rowBytes = (width + 7) >> 3;
    if (rowBytes < 1 || rows.length % rowBytes != 0) return -ARGUMENT;
    for (let row = 0; row < rows.length / rowBytes; row += 1)
      for (let column = 0; column < width; column += 1)
        if (((i32(rows[row * rowBytes + (column >> 3)]) << (column & 7)) & 0x80) != 0)
          this.pixel(x + column, y + row);
    return 0;
  }
  /**
   * Sends the picture, 16 rows every 26 ms, and calls `done` with 0 or a code of I2c. Draw the next picture
   * only after that. Returns 0 or -PART_BUSY.
   */
  show(done: (status: i32) => void): i32 {
    return this.steps.run(this, done);
  }
  /** @internal */
  step(step: i32): i32 {
    let status = step == 0 ? this.setUp() : 0;
    if (status == 0) status = this.sendPage(2 * step);
    if (status == 0) status = this.sendPage(2 * step + 1);
    if (status < 0) return status;
    return 16 * (step + 1) < this.height ? 1 : this.bus.writeRegister(this.address, COMMANDS, DISPLAY_ON);
  }

  private setUp(): i32 {
    let status = this.command(0xa8, this.height - 1); // multiplex ratio
    if (status == 0) status = this.command(0xda, this.height == 64 ? 0x12 : 0x02); // COM pins
    if (status == 0) status = this.command(0xa1, 0xc8); // Modules have the panel turned both ways.
    if (status < 0) return status;
    if (this.controller == SH1106) return this.command(0xad, 0x8b); // DC-DC converter
    status = this.command(0x20, 0x02); // page addressing
    return status < 0 ? status : this.command(0x8d, 0x14); // charge pump
  }
  private sendPage(page: i32): i32 {
    let status = this.bus.writeRegister(this.address, COMMANDS, 0xb0 | page);
    if (status == 0) status = this.command(this.controller == SH1106 ? SH1106_FIRST_COLUMN : 0, 0x10);
    bytes[0] = DATA;
    for (let x = 0; x < WIDTH; x += 1) bytes[1 + x] = this.pixels[page * WIDTH + x];
    return status < 0 ? status : this.bus.transfer(this.address, bytes, bytes.length);
  }
  private command(first: u32, second: u32): i32 {
    return this.bus.writeWord(this.address, COMMANDS, (first << 8) | second);
  }
}

function rounded(dividend: i32, divisor: i32): i32 {
  return (2 * dividend + (dividend < 0 ? -divisor : divisor)) / (2 * divisor);
}
