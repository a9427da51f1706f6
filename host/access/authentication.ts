/**
 * Whether a way in asks who comes. One that has ever asked goes on asking, whatever becomes of its users and
 * their file, until somebody on the machine itself turns it off: else revoking the last user would make
 * everybody an admin.
 *
 *   somebody is known for it --> asks, and this is noted    nobody is known --> as noted before
 */
import type { AccessFile } from "./access-file.ts";

export const WAYS_IN = ["http", "mqtt"] as const;
export type WayIn = (typeof WAYS_IN)[number];

/** As noted beside the file of users; absent where it never asked. */
export type Authentication = Readonly<Partial<Record<WayIn, "required" | "off">>>;

const REQUIRED: Authentication = { http: "required", mqtt: "required" };

/** Whether the file names somebody who could log in there. */
export function hasSomebody({ users, tokens, devices }: AccessFile, way: WayIn): boolean {
  return users.length + (way === "http" ? tokens : devices).length > 0;
}

/**
 * What is noted. Damage means that all ask. Version 0.1.0 noted nothing: a file of users that has nobody left
 * in it tells that there was somebody.
 */
export function parseAuthentication(
  text: string | undefined,
  access: AccessFile | undefined,
): Authentication {
  if (text === undefined) {
    const { users = [], tokens = [], devices = [] } = access ?? {};
    return access !== undefined && users.length + tokens.length + devices.length === 0 ? REQUIRED : {};
  }
  try {
    const value = JSON.parse(text) as Authentication;
    const right = WAYS_IN.every((way) => [undefined, "required", "off"].includes(value[way]));
    return right ? value : REQUIRED;
  } catch {
    return REQUIRED;
  }
}

export function serializeAuthentication(authentication: Authentication): string {
  return `${JSON.stringify(authentication)}\n`;
}
