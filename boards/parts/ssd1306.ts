/**
 * An OLED module with a Solomon Systech SSD1306 on I2C (data sheet 1.1, chapters 8 to 10). Its panel is
 * mounted as modules have it: upright after the commands A1 and C8. Scrolling and contrast are taken, not
 * shown. An SH1106 differs in its 132 columns, its supply, and in having only page addressing.
 */
import { checkOptions } from "../../protocols/options.ts";
import { type I2cPins, I2cTarget } from "./buses/i2c-target.ts";
import type { Part } from "./circuit.ts";

const WIDTH = 128;
const PAGES = 8;
const ONE_BYTE_FOLLOWS = 0x80;
const IS_DATA = 0x40;
const MODE = 0x20;
const COLUMNS = 0x21;
const PAGE_RANGE = 0x22;
const CHARGE_PUMP = 0x8d;
const MULTIPLEX = 0xa8;
const OFFSET = 0xd3;
const COM_PINS = 0xda;
const DC_DC = 0xad;
const SH1106_FIRST_COLUMN = 2;
const VERTICAL = 1;
const PAGED = 2;

/** Commands that have arguments, with the values after a reset (table 9-1). */
// biome-ignore format: a table
const SETTINGS: readonly (readonly [number, readonly number[]])[] = [
  [MODE, [PAGED]], [COLUMNS, [0, 127]], [PAGE_RANGE, [0, 7]], [CHARGE_PUMP, [0x10]], [MULTIPLEX, [63]],
  [OFFSET, [0]], [COM_PINS, [0x12]], [0x81, [0x7f]], [0xd5, [0x80]], [0xd9, [0x22]], [0xdb, [0x20]],
  [0x26, [0, 0, 0, 0, 0, 0]], [0x27, [0, 0, 0, 0, 0, 0]], [0x29, [0, 0, 0, 0, 0]], [0x2a, [0, 0, 0, 0, 0]],
  [0xa3, [0, 64]],
];
/** Pairs of commands: the first is in force after a reset. */
const SWITCHES = {
  mirrored: [0xa0, 0xa1],
  allOn: [0xa4, 0xa5],
  inverse: [0xa6, 0xa7],
  on: [0xae, 0xaf],
  flipped: [0xc0, 0xc8],
} as const;

export class Ssd1306 implements Part {
  readonly title: "SSD1306" | "SH1106";
  readonly i2c: I2cTarget;
  readonly leads: I2cTarget["leads"];
  readonly height: number;
  readonly #ram = new Uint8Array(WIDTH * PAGES);
  readonly #switched = new Set<string>();
  #settings = new Map(SETTINGS);
  #control: number | undefined;
  #command: number[] = [];
  #column = 0;
  #page = 0;
  #startLine = 0;

  constructor(
    options: I2cPins & {
      readonly address?: number;
      readonly height?: 32 | 64;
      readonly controller?: "ssd1306" | "sh1106";
    },
  ) {
    checkOptions("parts", options, {
      sda: "number",
      scl: "number",
      address: "number",
      height: "number",
      controller: "string",
    });
    this.title = options.controller === "sh1106" ? "SH1106" : "SSD1306";
    this.height = options.height ?? 64;
    this.i2c = new I2cTarget(options, options.address ?? 0x3c, {
      begin: () => {
        this.#control = undefined;
        return true;
      },
      write: (byte) => this.#write(byte),
      read: () => (this.#switched.has("on") ? 0 : 0x40),
    });
    this.leads = this.i2c.leads;
  }

  /** Whether the display is lit. It also stays dark while its charge pump is off. */
  get isOn(): boolean {
    const supply = this.title === "SH1106" ? this.#setting(DC_DC) & 1 : this.#setting(CHARGE_PUMP) & 4;
    return this.#switched.has("on") && supply !== 0;
  }

  /** Returns whether a pixel is lit. The origin is at the top left. */
  pixel(x: number, y: number): boolean {
    const rows = this.#setting(MULTIPLEX) + 1;
    const line = this.#scanLine(this.height - 1 - y);
    if (!this.isOn || line >= rows) return false;
    const row =
      ((this.#switched.has("flipped") ? rows - 1 - line : line) + this.#startLine + this.#setting(OFFSET)) %
      64;
    const isSet = (((this.#ram[(row >> 3) * WIDTH + WIDTH - 1 - x] ?? 0) >> (row & 7)) & 1) === 1;
    return this.#switched.has("allOn") || isSet !== this.#switched.has("inverse");
  }

  /** Returns the picture as block characters of two pixels each, for a snapshot test or a terminal. */
  picture(): string {
    const line = (_: unknown, row: number): string =>
      Array.from(
        { length: WIDTH },
        (_, x) => " ▀▄█"[Number(this.pixel(x, 2 * row)) + 2 * Number(this.pixel(x, 2 * row + 1))],
      )
        .join("")
        .trimEnd();
    return Array.from({ length: this.height / 2 }, line)
      .join("\n")
      .trimEnd();
  }

  reset(): void {
    this.i2c.reset();
    // Its memory comes up as noise.
    for (const at of this.#ram.keys()) this.#ram[at] = Math.imul(at + 1, 0x9e37_79b1) >>> 24;
    this.#switched.clear();
    this.#settings = new Map(SETTINGS);
    if (this.title === "SH1106") {
      for (const command of [MODE, COLUMNS, PAGE_RANGE, CHARGE_PUMP]) this.#settings.delete(command);
      this.#settings.set(DC_DC, [0x8b]);
    }
    this.#command = [];
    this.#column = 0;
    this.#page = 0;
    this.#startLine = 0;
  }

  /** Panels of 64 rows take them from both sides of the chip in turn (10.1.18). */
  #scanLine(panelRow: number): number {
    const com = this.height === 64 ? (panelRow >> 1) + 32 * (panelRow & 1) : panelRow;
    return this.#setting(COM_PINS) & 0x10 ? 2 * (com % 32) + (com >> 5) : com;
  }
  #setting(command: number, argument = 0): number {
    return this.#settings.get(command)?.[argument] ?? 0;
  }

  #write(byte: number): boolean {
    const control = this.#control;
    if (control === undefined) this.#control = byte;
    else if (control & IS_DATA) this.#store(byte);
    else this.#take(byte);
    if (control !== undefined && control & ONE_BYTE_FOLLOWS) this.#control = undefined;
    return true;
  }

  #take(byte: number): void {
    this.#command.push(byte);
    const [command = 0, ...given] = this.#command;
    if (given.length < (this.#settings.get(command)?.length ?? 0)) return;
    this.#command = [];
    if (given.length > 0) this.#settings.set(command, given);
    this.#point(command);
    for (const [name, [off, on]] of Object.entries(SWITCHES)) {
      if (command === on) this.#switched.add(name);
      if (command === off) this.#switched.delete(name);
    }
  }

  #point(command: number): void {
    if (command === COLUMNS) this.#column = this.#setting(COLUMNS) % WIDTH;
    if (command === PAGE_RANGE) this.#page = this.#setting(PAGE_RANGE) % PAGES;
    if (command >> 6 === 1) this.#startLine = command & 63;
    if (this.title === "SSD1306" && this.#setting(MODE) !== PAGED) return;
    if (command < 0x10) this.#column = (this.#column & 0x70) | command;
    else if (command < 0x20) this.#column = (this.#column & 15) | ((command & 7) << 4);
    else if ((command & 0xf8) === 0xb0) this.#page = command & 7;
  }

  /** The segment re-map acts on what is written after it (10.1.8). */
  #store(byte: number): void {
    const column = this.#column - (this.title === "SH1106" ? SH1106_FIRST_COLUMN : 0);
    const segment = this.#switched.has("mirrored") ? WIDTH - 1 - column : column;
    if (column >= 0 && column < WIDTH) this.#ram[this.#page * WIDTH + segment] = byte;
    if (this.title === "SH1106") this.#column += 1;
    else this.#advance();
  }

  #advance(): void {
    const mode = this.#setting(MODE);
    const isLastColumn = this.#column >= this.#setting(COLUMNS, 1);
    const isLastPage = this.#page >= this.#setting(PAGE_RANGE, 1);
    if (mode !== VERTICAL || isLastPage)
      this.#column = isLastColumn ? this.#setting(COLUMNS) : this.#column + 1;
    if (mode === VERTICAL || (mode !== PAGED && isLastColumn))
      this.#page = isLastPage ? this.#setting(PAGE_RANGE) : this.#page + 1;
  }
}
