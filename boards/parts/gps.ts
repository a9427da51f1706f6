/** A GPS receiver that sends the NMEA sentences GGA and RMC once a second. */
import { checkOptions } from "../../protocols/options.ts";
import { UartTransmitter } from "./buses/uart.ts";
import type { Part } from "./circuit.ts";
import { MS, SECOND, START_MS } from "./timeline.ts";
import type { Lead } from "./wire.ts";

const SATELLITES_FOR_A_FIX = 4;

/** Adds the dollar sign, the checksum and the end of the line. */
export function nmeaSentence(fields: string): string {
  const sum = [...fields].reduce((bits, character) => bits ^ character.charCodeAt(0), 0);
  return `$${fields}*${sum.toString(16).toUpperCase().padStart(2, "0")}\r\n`;
}

export class Gps implements Part {
  readonly title = "GPS receiver";
  readonly leads: { readonly txd: Lead };
  latitude = 51.4779;
  longitude = -0.0015;
  /** In metres. */
  altitude = 46;
  /** In metres a second. */
  speed = 0;
  /** With fewer than four, the receiver has no fix. */
  satellites = 8;
  /** The time at which the board was made. The default is that of a test, 2026-01-01T00:00Z. */
  startMs = START_MS;
  readonly #transmitter: UartTransmitter;
  readonly #baud: number;
  #stop = (): void => {};

  /** `rx` is the board's pin. The default `baud` is 9,600. */
  constructor(options: { readonly rx: number; readonly baud?: number }) {
    checkOptions("parts", options, { rx: "number", baud: "number" });
    this.#transmitter = new UartTransmitter(options.rx);
    this.#baud = options.baud ?? 9600;
    this.leads = { txd: this.#transmitter.lead };
  }

  reset(): void {
    this.#stop();
    this.#transmitter.abort();
    this.#stop = this.leads.txd.time.after(SECOND, () => this.#send());
  }

  #send(): void {
    this.reset();
    const iso = new Date(this.startMs + this.leads.txd.time.nowNs / MS).toISOString();
    const time = iso.slice(11, 22).replaceAll(":", "");
    const date = iso.slice(2, 10).split("-").reverse().join("");
    const place = `${angle(this.latitude, 2, "NS")},${angle(this.longitude, 3, "EW")}`;
    const count = `${this.satellites}`.padStart(2, "0");
    const knots = ((this.speed * 3600) / 1852).toFixed(3);
    const sentences =
      this.satellites < SATELLITES_FOR_A_FIX
        ? [`GNGGA,,,,,,0,${count},99.99,,,,,,`, "GNRMC,,V,,,,,,,,,,N"]
        : [
            `GNGGA,${time},${place},1,${count},1.00,${this.altitude.toFixed(1)},M,0.0,M,,`,
            `GNRMC,${time},A,${place},${knots},,${date},,,A`,
          ];
    this.#transmitter.send(new TextEncoder().encode(sentences.map(nmeaSentence).join("")), {
      baud: this.#baud,
    });
  }
}

function angle(degrees: number, digits: number, sides: string): string {
  const minutes = Math.round(Math.abs(degrees) * 60e5) / 1e5;
  const written = (Math.floor(minutes / 60) * 100 + (minutes % 60)).toFixed(5);
  return `${written.padStart(digits + 8, "0")},${sides[Number(degrees < 0)]}`;
}
