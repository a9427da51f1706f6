/**
 * Writes the refusal (protocols/app-data.ts) of a setting that could not be saved. Every app with a setting has this
 * code. It is no TypeScript, because building a message there would give the smallest apps a heap.
 */
import { SEVERITY_ERROR } from "../../assembly/errors/codes.generated";
import { sendAppData } from "./app-data";
import * as tardi from "./tardi";
import { textAppend, textLength, textPtr, textStart } from "./text";

/** The message begins at +5 with its type and the head of the item `e`, so that the error code at +8 is aligned. */
const START: usize = 5;
const HEAD: u32 = 0xfe_65_03_00;
const CODE: usize = 8;
const ITEMS: usize = 16;
/** There is room for a name, the reason, and two strings of 48 bytes. */
const BUFFER_BYTES: i32 = 160;

let end: usize = 0;

/** The reason is for gateways that have no words of their own for the code. */
export function beginUnsaved(name: usize, code: i32): void {
  store<u32>(buffer(), HEAD, START - 1);
  store<f64>(buffer(), code, CODE);
  end = buffer() + ITEMS;
  addText(0x77, "Saving failed.");
  addText(0x53, changetype<string>(name));
}

/** Adds a value in the form in which typescript/app/saved-value.ts saves it. */
export function addUnsaved(letter: u32, value: usize, length: u32): void {
  const type = load<u8>(value);
  if (type == 0x62) add(letter, 0xfc + load<u8>(value, 1), value, 0);
  else add(letter, type == 0x6e ? 0xfe : length - 1, value + 1, length - 1);
}

/** If the link does not take the refusal, the gateway gets the error. */
export function sendUnsaved(): void {
  if (sendAppData(buffer() + START, <u32>(end - buffer() - START)) == 0) return;
  tardi.error(<u32>load<f64>(buffer(), CODE), SEVERITY_ERROR, textPtr(), textLength(), 0);
}

function addText(letter: u32, text: string): void {
  textStart();
  textAppend(text);
  add(letter, textLength(), textPtr(), textLength());
}

function add(letter: u32, head: u32, from: usize, length: u32): void {
  store<u8>(end, <u8>letter);
  store<u8>(end, <u8>head, 1);
  memory.copy(end + 2, from, length);
  end += 2 + length;
}

function buffer(): usize {
  return memory.data(BUFFER_BYTES, 8);
}
