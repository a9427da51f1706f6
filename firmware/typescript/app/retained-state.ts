/** Keeps the value of a state through a power-down. */
import { retainObject } from "../library/primitives";
import type { Plain } from "./shadow-entry.ts";

/** This is the kind of the app's own memory in sdk/retained.ts. */
const OWN = 0;
/** A string's length in one byte, and up to 48 bytes of UTF-8. */
const TEXT_BYTES = 49;

export class RetainedState {
  private readonly number: Float64Array | undefined = undefined;
  private readonly text: Uint8Array | undefined = undefined;

  constructor(name: string, initial: Plain) {
    if (typeof initial === "string") this.text = retainObject(bytesOf(initial), OWN, name);
    else {
      const number = new Float64Array(1);
      number[0] = Number(initial);
      this.number = retainObject(number, OWN, name);
    }
  }

  /** `initial` only says which type the state has. */
  read(initial: Plain): Plain {
    const { number, text } = this;
    if (text !== undefined) return new TextDecoder().decode(text.slice(1, 1 + text[0]));
    if (number === undefined) return initial;
    return typeof initial === "boolean" ? number[0] !== 0 : number[0];
  }

  write(value: Plain): void {
    const { number, text } = this;
    if (typeof value === "string") text?.set(bytesOf(value));
    else if (number !== undefined) number[0] = Number(value);
  }
}

function bytesOf(value: string): Uint8Array {
  const encoded = new TextEncoder().encode(value);
  const bytes = new Uint8Array(TEXT_BYTES);
  bytes[0] = Math.min(encoded.length, TEXT_BYTES - 1);
  for (let at = 0; at < bytes[0]; at += 1) bytes[1 + at] = encoded[at];
  return bytes;
}
