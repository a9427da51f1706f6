/** Answers the messages `appData` of a gateway, which keeps asking until the app's report shows what it expects. */
import { readAppData, setAppDataListener } from "../library/primitives";
import { PACKET_BYTES_MAX } from "./app-data.ts";

interface Handler {
  readonly type: number;
  readonly index: number;
  readonly take: (contents: Uint8Array) => void;
}

const handlers: Handler[] = [];

/** Calls `take` with the rest of each message that begins with these two bytes. */
export function onRequest(type: number, index: number, take: (contents: Uint8Array) => void): void {
  handlers.push({ type, index, take });
  setAppDataListener(receive);
}

function receive(): void {
  const bytes = new Uint8Array(PACKET_BYTES_MAX);
  const length = readAppData(bytes);
  for (const { type, index, take } of handlers)
    if (length >= 2 && bytes[0] === type && bytes[1] === index) take(bytes.slice(2, length));
}
