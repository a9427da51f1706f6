/** Displays and lights. Each class hides the buffers and status codes of one of the SDK's drivers. */
import type * as sdk from "tardigrade/firmware";
import { Oled as OledDriver, SH1106, SSD1306 } from "tardigrade/firmware/drivers/oled";
import { Ws2812 as Ws2812Driver } from "tardigrade/firmware/drivers/ws2812";
import { bufferOf } from "../buses/attempts.ts";
import { succeeded } from "./status.ts";

export interface OledOptions {
  /** The default is "ssd1306". Modules of 1.3 inches usually have an SH1106, whatever their label says. */
  readonly controller?: "ssd1306" | "sh1106";
  /** The default is 0x3c. */
  readonly address?: number;
  /** The default is 64. */
  readonly height?: 32 | 64;
}

/** An OLED on I2C, for graphics. It is 128 pixels wide, from the top left. Draw, and then call `show()`. */
export class Oled {
  private readonly driver: OledDriver;

  /** @setup */
  constructor(bus: sdk.I2c, options?: OledOptions) {
    const controller = options?.controller === "sh1106" ? SH1106 : SSD1306;
    this.driver = new OledDriver(bus, controller, options?.address ?? 0x3c, options?.height ?? 64);
  }
  /** Chooses whether drawing lights pixels, as it does at first, or darkens them. */
  setInk(ink: "light" | "dark"): void {
    this.driver.ink = ink === "light";
  }
  clear(): void {
    this.driver.clear();
  }
  pixel(x: number, y: number): void {
    this.driver.pixel(x, y);
  }
  line(x0: number, y0: number, x1: number, y1: number): void {
    this.driver.line(x0, y0, x1, y1);
  }
  rectangle(x: number, y: number, width: number, height: number): void {
    this.driver.rectangle(x, y, width, height);
  }
  fill(x: number, y: number, width: number, height: number): void {
    this.driver.fill(x, y, width, height);
  }
  circle(x: number, y: number, radius: number): void {
    this.driver.circle(x, y, radius);
  }
  /** Writes ASCII and ° in cells of 6 × 8 pixels times `scale`. Returns the x behind the text. */
  text(x: number, y: number, text: string, scale = 1): number {
    return this.driver.text(x, y, text, scale);
  }
  /** Draws the set bits of an image. Each row begins with a new byte, whose highest bit is on the left. */
  bitmap(x: number, y: number, width: number, rows: readonly number[] | Uint8Array): void {
    succeeded(this.driver.bitmap(x, y, width, bufferOf(rows, rows.length)), "oled");
  }
  /** Sends the picture. Wait for that before you draw the next. A failure is reported, and gives false. */
  async show(): Promise<boolean> {
    return succeeded(await this.driver.show(), "oled");
  }
}

/** A strip of up to 1,024 WS2812B pixels, which begins dark. It needs the capability `pulses`. */
export class Ws2812 {
  private readonly driver: Ws2812Driver;

  /** @setup */
  constructor(
    pin: number,
    readonly length: number,
  ) {
    this.driver = new Ws2812Driver(pin, length);
  }
  /** Sets a pixel for the next `show()`. `color` is 0xRRGGBB, and `brightness` is limited to 0 to 1. */
  set(pixel: number, color: number, brightness = 1): void {
    succeeded(this.driver.set(pixel, color, byteOf(brightness)), "ws2812");
  }
  fill(color: number, brightness = 1): void {
    this.driver.fill(color, byteOf(brightness));
  }
  /** Takes 0.4 ms, and 30 µs a pixel. */
  show(): void {
    this.driver.show();
  }
}

function byteOf(share: number): number {
  return share > 0 ? Math.round(Math.min(share, 1) * 255) : 0;
}
