/**
 * Who may use a gateway: users, tokens and devices, as one JSON file in the data folder. Pure: text in, value
 * out; each change gives a new value. Nothing in it opens anything: passwords are there as scrypt, secrets of
 * many random bits as SHA-256 (there is nothing to guess, so a slow hash would only help who floods us), and,
 * for mosquitto, as its own salted hash.
 *
 * Users and tokens that are limited to tags are stored in lists of their own. Versions up to 0.6.0 would ignore the
 * field `tags` and give them every device, whereas they skip these lists, and so refuse the log-in.
 */

import { TardigradeError } from "../../protocols/error.ts";
import { TAG_PATTERN } from "../../protocols/tag.ts";
import { isDeviceId } from "../../protocols/topic.ts";
import type { HashedPassword } from "../io/seams.ts";

export const ROLES = ["viewer", "operator", "admin"] as const;
/** viewer reads, operator also commands and changes shadows, admin also sees who did what. */
export type Role = (typeof ROLES)[number];

export const USERS_MAX = 1000;
export const TOKENS_MAX = 1000;
export const DEVICES_MAX = 100_000;
/** Tags of one log-in. */
export const LIMIT_TAGS_MAX = 64;
/** Topics of a device that does not speak our protocol. */
export const DEVICE_TOPICS_MAX = 8;
const NAME = /^[a-z0-9][a-z0-9._-]{0,30}$/;

interface Shown {
  /** The person who chose the secret, or saw it when it was made. Versions up to 0.4.0 did not note that. */
  readonly shownTo?: string;
}

interface Limited {
  /** At a fleet server, these are the ids of the only sites that it may use. */
  readonly sites?: readonly string[];
  /** At a gateway, it may use only the devices that have one of these tags. */
  readonly tags?: readonly string[];
}

interface Restorable {
  /** It comes from a backup, so it may have been revoked. It opens nothing until an admin resumes it. */
  readonly isSuspended?: true;
}

export interface User extends Shown, Limited, Restorable {
  readonly name: string;
  readonly role: Role;
  readonly password?: HashedPassword;
  /** As mosquitto_passwd writes it; of generated passwords only, for its few rounds protect no chosen one. */
  readonly mosquitto?: string;
  readonly createdMs: number;
}

export interface Token extends Shown, Limited, Restorable {
  /** Public part, by which it is found and revoked. */
  readonly id: string;
  readonly name: string;
  readonly role: Role;
  /** SHA-256 of the secret part, hexadecimal. */
  readonly hash: string;
  readonly createdMs: number;
  readonly expiresMs?: number;
  /**
   * A wall screen's token may read only the devices of this dashboard. It also has a tag that no device has, so that a
   * node which ignores this field shows it nothing.
   */
  readonly dashboard?: string;
}

export interface DeviceCredential extends Shown {
  readonly id: string;
  /** SHA-256 of a generated password. With a chosen one, it is of a secret that nobody knows. */
  readonly hash: string;
  /** A chosen password, which may be guessable and so needs the slow hash. */
  readonly password?: HashedPassword;
  readonly mosquitto: string;
  /**
   * Filters it may publish and subscribe besides its own topics: a Tasmota plug's `tele/plug/#` and two more.
   */
  readonly topics: readonly string[];
  readonly createdMs: number;
  /** It comes from a backup, and no admin has checked it since. It works, so that the site loses no readings. */
  readonly isUnchecked?: true;
}

export interface AccessFile {
  readonly version: 1;
  readonly users: readonly User[];
  readonly tokens: readonly Token[];
  readonly devices: readonly DeviceCredential[];
}

/** The names under which limited log-ins are stored. */
export const LIMITED_LISTS = { users: "limitedUsers", tokens: "limitedTokens" } as const;

export const SUSPENDED =
  "The restored users and tokens are suspended, because a restore may have brought revoked ones back. On the " +
  "gateway's machine, check `tardi user list`, `tardi token list` and `tardi device list`, repeat the changes " +
  "since the backup, and run `tardi user resume`.";

export const EMPTY_ACCESS: AccessFile = { version: 1, users: [], tokens: [], devices: [] };

/** Throws ACCESS_INVALID: a file that is wrong anywhere lets nobody in. */
export function parseAccess(text: string, path: string): AccessFile {
  const invalid = (what: string, cause?: unknown): never => {
    throw new TardigradeError("ACCESS_INVALID", `${path} ${what}; restore it from a backup or remove it.`, {
      cause,
      context: { component: "access", file: path },
    });
  };
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    return invalid("is not valid JSON", cause);
  }
  const file = value as Readonly<Record<string, unknown>> | null;
  if (typeof file !== "object" || file === null || file.version !== 1)
    return invalid("is not in format version 1");
  const list = <T>(name: string, max: number, isOne: (it: T) => boolean): T[] => {
    const found = file[name];
    if (!Array.isArray(found) || found.length > max || !found.every((it) => isObject(it) && isOne(it as T)))
      return invalid(`has an invalid list of ${name}`);
    return found as T[];
  };
  // A file that version 0.6.0 has written since may have a user of the same name.
  // The limited one comes last, and so counts.
  const both = <T extends Limited>(name: "users" | "tokens", max: number, isOne: (it: T) => boolean): T[] => [
    ...list(name, max, isOne),
    ...(LIMITED_LISTS[name] in file
      ? list<T>(LIMITED_LISTS[name], max, (it) => isOne(it) && isLimited(it))
      : []),
  ];
  return {
    version: 1,
    users: both<User>("users", USERS_MAX, isUser),
    tokens: both<Token>("tokens", TOKENS_MAX, isToken),
    devices: list<DeviceCredential>("devices", DEVICES_MAX, isDevice),
  };
}

export function serializeAccess(access: AccessFile): string {
  const file: Record<string, unknown> = { ...access };
  for (const name of ["users", "tokens"] as const) {
    const all: readonly Limited[] = access[name];
    file[name] = all.filter((one) => !isLimited(one));
    if (all.some(isLimited)) file[LIMITED_LISTS[name]] = all.filter(isLimited);
  }
  return `${JSON.stringify(file, null, 2)}\n`;
}

export function isLimited({ tags }: Limited): boolean {
  return tags !== undefined;
}

/** Returns the tags to which a user or a token is limited. */
export function customerTagsOf({ users, tokens }: AccessFile): string[] {
  const logins = [...users, ...tokens.filter(({ dashboard }) => dashboard === undefined)];
  return [...new Set(logins.flatMap(({ tags }) => tags ?? []))];
}

export function isSuspended(login: Restorable): boolean {
  return login.isSuspended !== undefined;
}

export function hasSuspended({ users, tokens }: AccessFile): boolean {
  return users.some(isSuspended) || tokens.some(isSuspended);
}

export function uncheckedDevices({ devices }: AccessFile): string[] {
  return devices.filter(({ isUnchecked }) => isUnchecked).map(({ id }) => id);
}

/** Marks all device passwords as unchecked, or removes those marks. */
export function withUnchecked(access: AccessFile, isOn: boolean): AccessFile {
  const devices = access.devices.map(
    ({ isUnchecked: _before, ...device }): DeviceCredential =>
      isOn ? { ...device, isUnchecked: true } : device,
  );
  return { ...access, devices };
}

/** Suspends or resumes all users and tokens. */
export function withSuspension(access: AccessFile, isOn: boolean): AccessFile {
  const change = <T extends Restorable>({ isSuspended: _before, ...login }: T): T =>
    ({ ...login, ...(isOn && { isSuspended: true }) }) as T;
  return { ...access, users: access.users.map(change), tokens: access.tokens.map(change) };
}

/** Throws REQUEST_INVALID when the name is taken or is none. */
export function withUser(access: AccessFile, user: User): AccessFile {
  if (!NAME.test(user.name))
    throw refused(`"${user.name.slice(0, 40)}" is not a valid name: use a-z, 0-9, ., _ and -`);
  if (access.users.some(({ name }) => name === user.name)) {
    throw refused(`there is a user ${user.name} already; revoke it first`);
  }
  if (access.devices.some(({ id }) => id === user.name))
    throw refused(`${user.name} is already the id of a device`);
  if (access.users.length >= USERS_MAX) throw refused(`the limit of ${USERS_MAX} users is reached`);
  return { ...access, users: [...access.users, withValidLimit(user)] };
}

export function withToken(access: AccessFile, token: Token): AccessFile {
  if (!NAME.test(token.name))
    throw refused(`"${token.name.slice(0, 40)}" is not a valid name: use a-z, 0-9, ., _ and -`);
  if (access.tokens.length >= TOKENS_MAX)
    throw refused(`the limit of ${TOKENS_MAX} tokens is reached; revoke some`);
  return { ...access, tokens: [...access.tokens, withValidLimit(token)] };
}

export function withDevice(access: AccessFile, device: DeviceCredential): AccessFile {
  if (!isDeviceId(device.id))
    throw refused(
      `"${device.id.slice(0, 40)}" is not a valid device id: use lower-case letters, digits and hyphens`,
    );
  if (access.devices.some(({ id }) => id === device.id)) {
    throw refused(`there is a device ${device.id} already; revoke it first`);
  }
  if (access.users.some(({ name }) => name === device.id))
    throw refused(`${device.id} is already the name of a user`);
  if (access.devices.length >= DEVICES_MAX)
    throw refused(`the limit of ${DEVICES_MAX} device passwords is reached`);
  const wrong = device.topics.find((filter) => !isSafeFilter(filter));
  if (wrong !== undefined || device.topics.length > DEVICE_TOPICS_MAX) {
    throw refused(
      `"${wrong ?? device.topics.length}" cannot be a device's topic: give at most ${DEVICE_TOPICS_MAX} ` +
        "filters such as tele/plug/# or zigbee2mqtt/#, which do not begin with a wildcard, tardi/ or $",
    );
  }
  return { ...access, devices: [...access.devices, device] };
}

/** Throws NOT_FOUND. */
export function withPassword(
  access: AccessFile,
  name: string,
  password: Pick<User, "password" | "mosquitto" | "shownTo">,
): AccessFile {
  return withChanged(access, name, ({ mosquitto: _old, ...kept }) => ({ ...kept, ...password }));
}

/** Without `limit`, the user keeps the present tags. Throws NOT_FOUND or REQUEST_INVALID. */
export function withRole(
  access: AccessFile,
  name: string,
  role: Role | undefined,
  limit?: Pick<Limited, "tags">,
): AccessFile {
  return withChanged(access, name, ({ tags, ...user }) =>
    withValidLimit({ ...user, role: role ?? user.role, ...(limit ?? (tags && { tags })) }),
  );
}

function withValidLimit<T extends User | Token>(login: T): T {
  if (hasValidLimit(login)) return login;
  throw refused(
    login.role === "admin"
      ? "an admin always has all devices. Choose another role, or give * as the tags"
      : `give 1 to ${LIMIT_TAGS_MAX} tags of a-z, 0-9 and -, such as acme,north, or * alone for all devices`,
  );
}

/** An admin could lift its own limit. */
function hasValidLimit({ role, tags }: User | Token): boolean {
  if (tags === undefined) return true;
  const isList = Array.isArray(tags) && tags.length > 0 && tags.length <= LIMIT_TAGS_MAX;
  return role !== "admin" && isList && tags.every((tag) => typeof tag === "string" && TAG_PATTERN.test(tag));
}

/** Throws NOT_FOUND. */
export function withSites(access: AccessFile, name: string, limit: Limited): AccessFile {
  return withChanged(access, name, ({ sites: _old, ...kept }) => ({ ...kept, ...limit }));
}

function withChanged(access: AccessFile, name: string, edit: (user: User) => User): AccessFile {
  if (!access.users.some((known) => known.name === name)) throw unknown("user", name);
  return { ...access, users: access.users.map((known) => (known.name === name ? edit(known) : known)) };
}

/** Throws NOT_FOUND. */
export function withNewKey(
  access: AccessFile,
  id: string,
  key: Pick<DeviceCredential, "hash" | "password" | "mosquitto" | "shownTo">,
): AccessFile {
  if (!access.devices.some((known) => known.id === id)) throw unknown("device", id);
  return {
    ...access,
    devices: access.devices.map((known) => {
      const { password: _old, isUnchecked: _restored, ...kept } = known;
      return known.id === id ? { ...kept, ...key } : known;
    }),
  };
}

/** Throws NOT_FOUND. A token is named by its id. */
export function without(access: AccessFile, what: "user" | "token" | "device", name: string): AccessFile {
  const keep = <T>(list: readonly T[], isIt: (it: T) => boolean): T[] => {
    const kept = list.filter((it) => !isIt(it));
    if (kept.length === list.length) throw unknown(what, name);
    return kept;
  };
  switch (what) {
    case "user":
      return { ...access, users: keep(access.users, (user) => user.name === name) };
    case "token":
      return { ...access, tokens: keep(access.tokens, (token) => token.id === name) };
    case "device":
      return { ...access, devices: keep(access.devices, (device) => device.id === name) };
  }
}

/** Returns whether a device can be granted this filter. It must not reach the gateway's own topics. */
export function isSafeFilter(filter: string): boolean {
  if (filter.length > 128 || !/^[!-~]+$/.test(filter)) return false;
  const levels = filter.split("/");
  if (/^(?:$|tardi$|[$#+])/.test(levels[0] ?? "")) return false;
  return levels.every((level, at) => !/[#+]/.test(level) || isWildcard(level, at === levels.length - 1));
}

function isWildcard(level: string, last: boolean): boolean {
  return level === "+" || (level === "#" && last);
}

function unknown(what: string, name: string): TardigradeError {
  return new TardigradeError(
    "NOT_FOUND",
    `There is no ${what} ${name.slice(0, 40)}; see \`tardi ${what} list\`.`,
  );
}

function refused(what: string): TardigradeError {
  return new TardigradeError("REQUEST_INVALID", `Nothing was changed: ${what}.`, {
    context: { component: "access" },
  });
}

const isObject = (value: unknown): boolean => typeof value === "object" && value !== null;
const isText = (value: unknown): boolean =>
  typeof value === "string" && value.length > 0 && value.length <= 512;
const isHex = (value: unknown): boolean =>
  typeof value === "string" && /^(?:[0-9a-f]{2}){8,128}$/.test(value);
const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) > 0;
const isRole = (value: unknown): boolean => (ROLES as readonly unknown[]).includes(value);

function isUser(user: User): boolean {
  const { name, role, password, mosquitto, createdMs } = user;
  return (
    typeof name === "string" &&
    NAME.test(name) &&
    isRole(role) &&
    hasValidLimit(user) &&
    isHashedOrAbsent(password) &&
    (mosquitto === undefined || isText(mosquitto)) &&
    Number.isFinite(createdMs)
  );
}

function isHashedOrAbsent(password: HashedPassword | undefined): boolean {
  if (password === undefined) return true;
  return isObject(password) && isHex(password.salt) && isHex(password.hash) && isScryptCost(password);
}

/** A file that asks for gigabytes is no file of ours. */
function isScryptCost({ n, r, p }: HashedPassword): boolean {
  return isCount(n) && n <= 1 << 17 && isCount(r) && r <= 16 && isCount(p) && p <= 4;
}

function isToken(token: Token): boolean {
  const { id, name, role, hash, createdMs, expiresMs } = token;
  const expires = expiresMs === undefined || Number.isFinite(expiresMs);
  return (
    /^[0-9a-f]{8}$/.test(String(id)) &&
    isText(name) &&
    isRole(role) &&
    hasValidLimit(token) &&
    isHex(hash) &&
    expires &&
    createdMs >= 0
  );
}

function isDevice({ id, hash, password, mosquitto, topics, createdMs }: DeviceCredential): boolean {
  return (
    isDeviceId(String(id)) &&
    isHex(hash) &&
    isHashedOrAbsent(password) &&
    isText(mosquitto) &&
    Array.isArray(topics) &&
    topics.every((filter) => typeof filter === "string" && isSafeFilter(filter)) &&
    createdMs >= 0
  );
}
