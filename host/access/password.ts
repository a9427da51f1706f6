/**
 * What people type to log in. One place says what is a password, for setting one and for logging in, so that
 * whatever is accepted opens. Names have no letter case, since phones begin with a capital.
 */
import { requestError } from "../../protocols/error.ts";

export const PASSWORD_CHARS_MIN = 12;
/** Longer ones would only cost time to hash. */
export const PASSWORD_CHARS_MAX = 512;
/** Many firmwares keep only 23 to 32 characters of a password. Twenty letters and digits have 119 random bits. */
export const DEVICE_PASSWORD_CHARS = 20;
const NAME_CHARS_MAX = 64;

/** The name that a typed one means; undefined when it can be nobody's. */
export function loginName(typed: string): string | undefined {
  const name = typed.trim().toLowerCase();
  return name.length > 0 && name.length <= NAME_CHARS_MAX ? name : undefined;
}

/** Whether it could be one; a log-in with anything else hashes nothing. */
export function isPassword(typed: string): boolean {
  const chars = charsOf(typed);
  return chars > 0 && chars <= PASSWORD_CHARS_MAX;
}

/**
 * Keyboards compose accents in two ways (NFC and NFD); one of them is stored (RFC 8265, 4.2). Throws
 * REQUEST_INVALID.
 */
export function newPassword(typed: string): string {
  const chars = charsOf(typed);
  if (chars >= PASSWORD_CHARS_MIN && chars <= PASSWORD_CHARS_MAX) return storedForm(typed);
  throw requestError(
    `Nothing was changed: a password must have ${PASSWORD_CHARS_MIN} to ${PASSWORD_CHARS_MAX} ` +
      `characters, but this one has ${chars}.`,
  );
}

/** `secret` returns random base64url. Its two signs are left out, because some firmwares' forms refuse them. */
export function newDevicePassword(secret: () => string): string {
  let password = "";
  while (password.length < DEVICE_PASSWORD_CHARS) password += secret().slice(0, -1).replace(/[-_]/g, "");
  return password.slice(0, DEVICE_PASSWORD_CHARS);
}

/** What a typed one may be stored as: version 0.1.0 kept it as it was typed. */
export function passwordForms(typed: string): readonly string[] {
  const stored = storedForm(typed);
  return stored === typed ? [stored] : [stored, typed];
}

function storedForm(typed: string): string {
  return typed.normalize("NFC");
}

/** Code points, as people and JSON Schema count. */
function charsOf(typed: string): number {
  return [...typed].length;
}
