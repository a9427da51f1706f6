/** Solomon Systech SSD1306 (data sheet 1.1, chapters 8 to 10, and its note on the charge pump). */
import { ARGUMENT, Driver, I2c, Steps, Text } from "tardigrade/firmware";
import { GLYPH_COLUMNS, glyphColumn, glyphOf } from "./font";

const WIDTH: i32 = 128;
const CELL_COLUMNS: i32 = GLYPH_COLUMNS + 1;
const CELLS: i32 = WIDTH / CELL_COLUMNS;
const COMMANDS: u8 = 0x00;
const DATA: u8 = 0x40;
const DISPLAY_ON: u32 = 0xaf;

const bytes = new StaticArray<u8>(1 + WIDTH);

/**
 * An OLED of 128 × 64 or × 32 over I2C, at 0x3c or 0x3d, as 8 or 4 rows of 21 characters: ASCII and °, others
 * show as ?. Rows that changed are sent in the background, one each 26 ms.
 */
export class Ssd1306 implements Driver {
  private readonly steps: Steps;
  private readonly cells: StaticArray<u8> = new StaticArray<u8>(8 * CELLS);
  private readonly rows: i32;
  /** Bit set of the rows to send. The part's memory is noise at first, and after a fault it may be again. */
  private changed: i32 = -1;
  private row: i32 = -1;

  constructor(
    private readonly bus: I2c,
    private readonly address: u32 = 0x3c,
    height: i32 = 64,
  ) {
    this.steps = new Steps("ssd1306", address);
    this.rows = height == 32 ? 4 : 8;
  }
  /** 0, or the code of I2c that ended the last update; the next `print` tries again. */
  get status(): i32 {
    return this.steps.status;
  }
  /** Replaces a row, counted from 0; what is too long is cut. 0, or -ARGUMENT. */
  print(row: i32, text: Text): i32 {
    if (row < 0 || row >= this.rows) return -ARGUMENT;
    let at = 0;
    for (let cell = row * CELLS; cell < (row + 1) * CELLS; cell += 1) {
      const glyph = glyphOf(text.at(at), text.at(at + 1));
      do at += 1;
      while ((text.at(at) & 0xc0) == 0x80);
      if (this.cells[cell] != glyph) this.changed |= 1 << row;
      this.cells[cell] = glyph;
    }
    if (this.changed != 0) this.steps.run(this, null);
    return 0;
  }
  /** @internal */
  step(_step: i32): i32 {
    this.changed &= (1 << this.rows) - 1;
    // In turn, so that a row which changes all the time keeps no other waiting.
    do this.row = (this.row + 1) % this.rows;
    while (((this.changed >> this.row) & 1) == 0);
    this.changed ^= 1 << this.row;
    // Each time: a part that lost its supply for a moment acknowledges as before.
    let status = this.setUp();
    if (status == 0) status = this.sendRow(this.row);
    if (status == 0 && (this.changed == 0 || this.row == this.rows - 1)) status = this.command(DISPLAY_ON);
    if (status < 0) this.changed = this.row = -1;
    return status < 0 ? status : i32(this.changed != 0);
  }

  /** What differs from the values after a reset. */
  private setUp(): i32 {
    let status = this.command(0xa8, 8 * this.rows - 1); // multiplex ratio
    if (status == 0) status = this.command(0xda, this.rows == 8 ? 0x12 : 0x02); // COM pins
    if (status == 0) status = this.command(0xa1, 0xc8); // modules have the panel turned both ways
    if (status == 0) status = this.command(0x20, 0x02); // page addressing, whatever ran before
    return status < 0 ? status : this.command(0x8d, 0x14); // charge pump
  }
  private sendRow(row: i32): i32 {
    let status = this.command(0xb0 | row);
    if (status == 0) status = this.command(0x00, 0x10); // column 0
    bytes.fill(0);
    bytes[0] = DATA;
    for (let cell = 0; cell < CELLS; cell += 1)
      for (let column = 0; column < GLYPH_COLUMNS; column += 1)
        bytes[1 + cell * CELL_COLUMNS + column] = glyphColumn(this.cells[row * CELLS + cell], column);
    return status < 0 ? status : this.bus.transfer(this.address, bytes, bytes.length);
  }
  private command(first: u32, second: i32 = -1): i32 {
    bytes[0] = COMMANDS;
    bytes[1] = u8(first);
    bytes[2] = u8(second);
    return this.bus.transfer(this.address, bytes, second < 0 ? 2 : 3);
  }
}
