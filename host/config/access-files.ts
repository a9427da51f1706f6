/** The files in a data folder that say who may use the gateway. An open address needs somebody in them. */
import { join, resolve } from "node:path";
import { type AccessFile, EMPTY_ACCESS, parseAccess } from "../access/access-file.ts";
import type { Authentication, WayIn } from "../access/authentication.ts";
import { hasSomebody, parseAuthentication, serializeAuthentication } from "../access/authentication.ts";
import { changeText, readText } from "../io/access-store.ts";
import type { Known } from "./load.ts";
import { isMember } from "./membership-file.ts";

export function accessPath(data: string): string {
  return join(resolve(data), "access.json");
}

export function authenticationPath(data: string): string {
  return join(resolve(data), "authentication.json");
}

/** The file with the topics of all devices whose discovery messages may be retained. */
export function grantsPath(data: string): string {
  return join(resolve(data), "granted-topics.json");
}

/** Throws ACCESS_INVALID, FILE_UNREADABLE. */
export function readAccess(data: string): AccessFile | undefined {
  const path = accessPath(data);
  const text = readText(path);
  return text === undefined ? undefined : parseAccess(text, path);
}

/** Throws ACCESS_INVALID, FILE_UNREADABLE. */
export function readAuthentication(data: string): Authentication {
  return parseAuthentication(readText(authenticationPath(data)), readAccess(data));
}

export function noteAuthentication(data: string, noted: Authentication): Promise<void> {
  return changeText(authenticationPath(data), async (text) => {
    const before = parseAuthentication(text, undefined);
    return { text: serializeAuthentication({ ...before, ...noted }), result: undefined };
  });
}

/** Throws ACCESS_INVALID, FILE_UNREADABLE. */
export function knownIn(data: string): Known {
  const access = readAccess(data) ?? EMPTY_ACCESS;
  const noted = readAuthentication(data);
  const asks = (way: WayIn): boolean => hasSomebody(access, way) || noted[way] === "required";
  // A new node gets its site's devices and users only once it runs; beyond loopback it refuses all until then.
  return { people: asks("http") || isMember(data), clients: asks("mqtt") || isMember(data) };
}
