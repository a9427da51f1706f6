/**
 * Passes the message `appData` between the link and the app. The system does not read it, and does not repeat it.
 * protocols/app-data.ts says what the app and the gateway exchange in it.
 */
import { AppDataKey } from "../../assembly/codec/keys.generated";
import { APP_DATA_BYTES_MAX, KIND_APP_DATA } from "../../assembly/codec/schema.generated";
import { ARGUMENT } from "../../assembly/errors/codes.generated";
import { buildAppBytes, buildEnd, buildStart, built } from "./build";
import { hal_app_write } from "./hal";
import { linkSend } from "./link";
import { parseFind, parseLength, parsePointer } from "./parse";
import { CARRIED_BYTES_MAX } from "./sizes";

/** The heads of the message and of its field. */
const HEAD_BYTES: i32 = 8;

/** Returns 0 if the link has taken the bytes. */
export function appDataSend(app: usize, length: u32): i32 {
  if (length > <u32>min(APP_DATA_BYTES_MAX, CARRIED_BYTES_MAX - HEAD_BYTES)) return -ARGUMENT;
  buildStart(KIND_APP_DATA);
  const status = buildAppBytes(AppDataKey.bytes, app, length);
  return status < 0 ? status : linkSend(built(), buildEnd());
}

/** Returns the count of the parsed message's bytes, but at least 1. */
export function appDataLength(): i32 {
  const field = parseFind(AppDataKey.bytes);
  return field < 0 ? 1 : max(<i32>parseLength(field), 1);
}

/** Copies the parsed message's bytes, and returns their count. The app must ask before it sends anything. */
export function appDataRead(app: usize): i32 {
  const field = parseFind(AppDataKey.bytes);
  const isThere = field >= 0 && parseLength(field) <= <u32>APP_DATA_BYTES_MAX;
  const status = !isThere ? -ARGUMENT : hal_app_write(app, parsePointer(field), parseLength(field));
  return status < 0 ? status : parseLength(field);
}
