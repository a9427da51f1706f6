/** Answers the messages `appData` of a gateway, which keeps asking until the app's report shows what it expects. */
import { readAppData, setAppDataListener } from "../library/primitives";
import { PACKET_BYTES_MAX } from "./app-data.ts";

/** The contents lie in `message` from CONTENTS_AT up to `length`. An app that needs none has no code to copy them. */
type Take = (message: Uint8Array, length: number) => void;

export const CONTENTS_AT = 2;

interface Handler {
  readonly type: number;
  readonly index: number;
  readonly take: Take;
  readonly before: Handler | undefined;
}

let latest: Handler | undefined;

/** Calls `take` for each message that begins with these two bytes. */
export function onRequest(type: number, index: number, take: Take): void {
  latest = { type, index, take, before: latest };
  setAppDataListener(receive);
}

function receive(): void {
  const bytes = new Uint8Array(PACKET_BYTES_MAX);
  const length = readAppData(bytes);
  for (let one = latest; one !== undefined; one = one.before)
    if (length >= CONTENTS_AT && bytes[0] === one.type && bytes[1] === one.index) one.take(bytes, length);
}

/** Reads a little-endian number. */
export function numberAt(bytes: Uint8Array, start: number, count: number): number {
  let value = 0;
  for (let at = count - 1; at >= 0; at -= 1) value = 256 * value + bytes[start + at];
  return value;
}
