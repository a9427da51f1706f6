/** Writes the messages `appData` that an app sends to its gateway. protocols/app-data.ts draws them. */
import * as sdk from "tardigrade/firmware";
import { bitsOfFloat, sendAppData } from "../library/primitives";
import type { Plain } from "./shadow-entry.ts";

export const DECLARATION = 1;
export const TABLE = 2;
export const REFUSAL = 3;
export const ZONE = 4;
export const TABLE_REQUEST = 5;
export const TIME = 7;
export const PACKET_BYTES_MAX = 1026;
/** setFactBit() takes this plus an entry's slot to say that the entry is about to change. */
export const WAITING = 80;

const REFUSAL_BYTES_MAX = 300;
const text = new sdk.Text(160);

/** What does not fit is counted, and not written. */
export class Packet {
  readonly bytes: Uint8Array;
  length = 0;

  constructor(type: number, capacity: number) {
    this.bytes = new Uint8Array(capacity);
    this.addByte(type);
  }

  get fits(): boolean {
    return this.length <= this.bytes.length;
  }

  /** Each caller passes a signed integer of 32 bits, so that `byte` needs no box. */
  addByte(byte: number): void {
    this.bytes[this.length] = byte;
    this.length = (this.length + 1) | 0;
  }

  /** Adds an item, which `letter` names. A string is cut after 160 bytes, and undefined adds nothing. */
  add(letter: string, value: Plain | undefined): void {
    if (value === undefined) return;
    this.addByte(letter.charCodeAt(0) | 0);
    if (typeof value === "string") {
      this.addByte(text.clear().text(value).length);
      for (let at = 0; at < text.length; at += 1) this.addByte(text.at(at));
    } else if (typeof value === "boolean") this.addByte(value ? 0xfd : 0xfc);
    else {
      this.addByte(0xfe);
      for (let at = 0; at < 8; at += 1) this.addByte(bitsOfFloat(value, 8, at >= 4) >> (8 * (at & 3)));
    }
  }

  /** Returns false if the link does not take it. */
  send(): boolean {
    return this.fits && sendAppData(this.bytes, this.length) === 0;
  }
}

/** Tells the gateway why a command is about to fail. */
export function refuseCommand(name: string, reason: string): void {
  refusalOf("C", name, reason).send();
}

/** Tells the gateway why a setting keeps its value. If that is not possible, it gets the warning ARGUMENT. */
export function refuseValue(name: string, reason: string, refused: Plain, kept: Plain): void {
  const packet = refusalOf("S", name, reason);
  packet.add("v", refused);
  packet.add("k", kept);
  if (!packet.send()) sdk.reportError(sdk.ARGUMENT, name, 0, sdk.WARNING);
}

function refusalOf(letter: string, name: string, reason: string): Packet {
  const packet = new Packet(REFUSAL, REFUSAL_BYTES_MAX);
  packet.add(letter, name);
  packet.add("w", reason);
  return packet;
}

/** Continues FNV-1a over the first `count` bytes. */
export function digestOf(bytes: Uint8Array, count: number, before = 0x811c9dc5): number {
  let digest = before | 0;
  for (let at = 0; at < count; at += 1) digest = Math.imul(digest ^ bytes[at], 0x01000193);
  return digest >>> 0;
}
