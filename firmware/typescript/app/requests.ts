/** Answers the messages `appData` that a gateway sends. It keeps asking until the app's report shows what it expects. */
import { appDataBytes, readAppData, setAppDataListener } from "../library/primitives";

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
  const bytes = new Uint8Array(appDataBytes());
  if (readAppData(bytes) < 0) return;
  for (const { type, index, take } of handlers)
    if (bytes[0] === type && bytes[1] === index) take(bytes.slice(2));
}
