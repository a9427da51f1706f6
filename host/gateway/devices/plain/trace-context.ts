/** Finds the W3C trace context that a third-party device has sent with a message. */
import { parseTraceparent } from "../../../../protocols/trace.ts";
import type { Delivery } from "../../../io/seams.ts";

const KEY = new TextEncoder().encode('traceparent"');
/** The length of the header's version 00. */
const HEADER_CHARS = 55;

/** Returns it in version 00. A user property of MQTT 5 comes before a field of a JSON payload. */
export function traceContextOf({ traceparent, payload }: Delivery): string | undefined {
  const given = traceparent ?? fieldOf(payload);
  const context = typeof given === "string" ? parseTraceparent(given) : undefined;
  return context && `00-${context.traceId}-${context.parentId}-0${Number(context.isSampled)}`;
}

function fieldOf(payload: Uint8Array): unknown {
  try {
    return hasKey(payload) ? JSON.parse(new TextDecoder().decode(payload)).traceparent : undefined;
  } catch {
    // A plugin may decode what is not JSON.
    return undefined;
  }
}

/** Few payloads have the key, and the others should not be parsed a second time. */
function hasKey(payload: Uint8Array): boolean {
  for (let at = payload.length - KEY.length - HEADER_CHARS; at > 0; at -= 1) {
    let same = 0;
    while (same < KEY.length && payload[at + same] === KEY[same]) same += 1;
    if (same === KEY.length) return true;
  }
  return false;
}
