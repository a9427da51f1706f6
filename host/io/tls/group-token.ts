/** The secret that all members of a group have, and the keys that are made of it. */
import { createHmac } from "node:crypto";
import { TardigradeError } from "../../../protocols/error.ts";
import { GROUP_TOKEN_CHARS_MIN } from "./token-length.ts";

/** 32 bytes, others for each purpose. Throws ARGUMENT. */
export function groupKey(token: unknown, purpose: string): Buffer {
  if (typeof token !== "string" || token.length < GROUP_TOKEN_CHARS_MIN)
    throw new TardigradeError(
      "ARGUMENT",
      `token must have at least ${GROUP_TOKEN_CHARS_MIN} random characters, and be the same on all ` +
        "members. Generate one with: openssl rand -hex 16",
    );
  return createHmac("sha256", token).update(`tardigrade ${purpose}`).digest();
}
