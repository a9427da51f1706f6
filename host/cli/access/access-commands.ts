/**
 * `tardi user|token|device …` and `tardi access`: they change files in the data folder, which a running
 * gateway reads again within half a second. A secret is printed when it is made and never again.
 */
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import {
  type AccessFile,
  EMPTY_ACCESS,
  parseAccess,
  ROLES,
  type Role,
  serializeAccess,
  withDevice,
  withNewKey,
  without,
  withPassword,
  withRole,
  withToken,
  withUser,
} from "../../gateway/access/access-file.ts";
import { hasSomebody, WAYS_IN, type WayIn } from "../../gateway/access/authentication.ts";
import { loginName, newPassword } from "../../gateway/access/password.ts";
import { changeText, readText } from "../../io/access-store.ts";
import { systemClock } from "../../io/clock.ts";
import { systemSecrets } from "../../io/secrets.ts";
import { accessPath, noteAuthentication, readAccess, readAuthentication } from "../../server/setup/access.ts";
import { readMembership } from "../../server/site/membership-file.ts";
import { age, counted, note, print, printJson, table } from "../../terminal/output.ts";
import { firstLine } from "./first-line.ts";
import { auditCommand } from "./local-actor.ts";

const DAY_MS = 86_400_000;

export interface AccessOptions {
  /** Data folder of the gateway. */
  readonly data: string;
  readonly json?: boolean;
}

/** What somebody got for asking; where the disk is the reason, there is no audit to write to either. */
const REFUSALS: ReadonlySet<string> = new Set(["REQUEST_INVALID", "NOT_FOUND"]);

type Change = (access: AccessFile) => AccessFile;

async function change(options: AccessOptions, action: string, target: string, edit: Change): Promise<void> {
  const { data } = options;
  const path = accessPath(data);
  const record = (outcome?: string): Promise<void> =>
    // It is done, or refused: the password must be seen, and the reason.
    auditCommand(data, action, target, outcome).catch((error: unknown) =>
      note(`This action could not be written to the audit log: ${(error as Error).message}`),
    );
  try {
    const { access, noted } = await changeText(path, async (text) => {
      const changed = edit(text === undefined ? EMPTY_ACCESS : parseAccess(text, path));
      // As the file of before tells it, where nothing is noted yet.
      return { text: serializeAccess(changed), result: { access: changed, noted: readAuthentication(data) } };
    });
    const asking = WAYS_IN.filter((way) => hasSomebody(access, way)).map((way) => [way, "required"]);
    if (asking.length > 0)
      await noteAuthentication(data, { ...noted, ...Object.fromEntries(asking) }).catch(() => undefined);
  } catch (error) {
    if (isTardigradeError(error) && REFUSALS.has(error.code)) await record(error.code);
    throw error;
  }
  await record();
}

function roleNamed(name: string): Role {
  const role = ROLES.find((known) => known === name);
  if (role !== undefined) return role;
  throw new TardigradeError(
    "REQUEST_INVALID",
    `"${name.slice(0, 20)}" is not a role: use ${ROLES.join(", ")}.`,
  );
}

export async function userAdd(
  typed: string,
  options: AccessOptions & PasswordOptions & { readonly role: string },
): Promise<void> {
  const name = loginName(typed) ?? "";
  const role = roleNamed(options.role);
  const { made, ...password } = await passwordFrom(options);
  const user = { name, role, ...password, createdMs: systemClock().wallMs() };
  await change(options, "user add", `${name} ${role}`, (access) => withUser(access, user));
  if (options.json) return printJson({ name, role, ...(made === undefined ? {} : { password: made }) });
  print(`User ${name} has the role ${role}.`);
  if (made !== undefined) print(`Password (shown only once): ${made}`);
}

/** Whatever the old one opened ends: the page's log-ins, event streams, MQTT connections. */
export async function userPassword(typed: string, options: AccessOptions & PasswordOptions): Promise<void> {
  const name = loginName(typed) ?? "";
  const { made, ...password } = await passwordFrom(options);
  await change(options, "user password", name, (access) => withPassword(access, name, password));
  if (options.json) printJson({ name, ...(made === undefined ? {} : { password: made }) });
  else {
    print(
      `User ${name} has a new password. Anyone who is logged in with the old one is logged out within three seconds.`,
    );
    if (made !== undefined) print(`Password (shown only once): ${made}`);
  }
  await confirmInSite(options, "the old password");
}

export async function userRole(typed: string, roleName: string, options: AccessOptions): Promise<void> {
  const name = loginName(typed) ?? "";
  const role = roleNamed(roleName);
  await change(options, "user role", `${name} ${role}`, (access) => withRole(access, name, role));
  if (options.json) printJson({ name, role });
  else
    print(
      `User ${name} now has the role ${role}. The password is unchanged, but the user must log in again.`,
    );
  await confirmInSite(options, "the old role");
}

interface PasswordOptions {
  readonly passwordStdin?: boolean;
}

async function passwordFrom({ passwordStdin }: PasswordOptions) {
  const secrets = systemSecrets();
  if (passwordStdin) return { password: await secrets.hashPassword(newPassword(await firstLine())) };
  const made = secrets.secret();
  return { password: await secrets.hashPassword(made), mosquitto: secrets.mosquittoHash(made), made };
}

export async function tokenAdd(
  typed: string,
  options: AccessOptions & { readonly role: string; readonly days?: number },
): Promise<void> {
  const secrets = systemSecrets();
  const secret = secrets.secret();
  const id = secrets.id();
  const name = loginName(typed) ?? "";
  const role = roleNamed(options.role);
  const createdMs = systemClock().wallMs();
  const expires = options.days === undefined ? {} : { expiresMs: createdMs + options.days * DAY_MS };
  const token = { id, name, role, hash: secrets.hash(secret), createdMs, ...expires };
  await change(options, "token add", `${id} ${name} ${role}`, (access) => withToken(access, token));
  const text = `tardi_${id}_${secret}`;
  if (options.json) return printJson({ id, name, role, token: text, ...expires });
  print(
    `Token ${id} (${name}) has the role ${role}${options.days === undefined ? "" : ` for ${options.days} days`}.`,
  );
  print(`Token (shown only once): ${text}`);
}

export async function deviceAdd(
  id: string,
  options: AccessOptions & { readonly topic?: readonly string[] },
): Promise<void> {
  const { password, ...hashes } = deviceSecret();
  const device = { id, ...hashes, topics: options.topic ?? [], createdMs: systemClock().wallMs() };
  await change(options, "device add", id, (access) => withDevice(access, device));
  showSecret(id, password, options);
}

/** A new password; the connection that was opened with the old one ends. */
export async function deviceRekey(id: string, options: AccessOptions): Promise<void> {
  const { password, ...hashes } = deviceSecret();
  await change(options, "device rekey", id, (access) => withNewKey(access, id, hashes));
  showSecret(id, password, options);
  await confirmInSite(options, "the old password");
}

function deviceSecret() {
  const secrets = systemSecrets();
  const password = secrets.secret();
  return { password, hash: secrets.hash(password), mosquitto: secrets.mosquittoHash(password) };
}

function showSecret(id: string, password: string, { json }: AccessOptions): void {
  if (json) return printJson({ id, username: id, password });
  print(`Device ${id} logs in to MQTT with user name ${id}.`);
  print(`Password (shown only once): ${password}`);
}

/** Whether HTTP and MQTT ask who comes, and who could log in. */
export function accessShow(options: AccessOptions): void {
  const access = readAccess(options.data) ?? EMPTY_ACCESS;
  const noted = readAuthentication(options.data);
  const { users, tokens, devices } = access;
  const asks = (way: WayIn): boolean => hasSomebody(access, way) || noted[way] === "required";
  const known = { users: users.length, tokens: tokens.length, devices: devices.length };
  if (options.json) return printJson({ http: asks("http"), mqtt: asks("mqtt"), ...known });
  const state = (way: WayIn): string => (asks(way) ? "log-in required" : "no log-in on this machine");
  print(
    table(
      ["interface", "state", "credentials"],
      [
        ["HTTP", state("http"), `${counted(users.length, "user")}, ${counted(tokens.length, "token")}`],
        ["MQTT", state("mqtt"), `${counted(users.length, "user")}, ${counted(devices.length, "device")}`],
      ],
    ),
  );
}

/** Lets everybody on this machine in again; only where nobody is left who would have to log in. */
export async function accessOpen(options: AccessOptions): Promise<void> {
  const access = readAccess(options.data) ?? EMPTY_ACCESS;
  const { users, tokens, devices } = access;
  if (users.length + tokens.length + devices.length > 0) {
    throw new TardigradeError(
      "REQUEST_INVALID",
      `Authentication stays on, because ${counted(users.length, "user")}, ${counted(tokens.length, "token")} and ` +
        `${counted(devices.length, "device")} can still log in; revoke them first.`,
    );
  }
  await noteAuthentication(options.data, { http: "off", mqtt: "off" });
  await auditCommand(options.data, "access open", "");
  if (options.json) return printJson({ http: false, mqtt: false });
  print(
    "Authentication is off: everyone on this machine is now an admin. A gateway that other machines " +
      "can reach still requires a log-in.",
  );
}

export async function revoke(
  what: "user" | "token" | "device",
  name: string,
  options: AccessOptions,
): Promise<void> {
  const known = what === "user" ? (loginName(name) ?? "") : name;
  await change(options, `${what} revoke`, known, (access) => without(access, what, known));
  if (!options.json)
    print(`The ${what} ${known} is revoked. Its open connections are closed within three seconds.`);
  const unconfirmed = await confirmInSite(options, `the ${what}`);
  if (options.json) printJson({ revoked: known, ...(unconfirmed && { unconfirmed }) });
}

/**
 * Warns of each other node that may still accept `what`, and returns their names. Undefined outside a site.
 */
async function confirmInSite({ data }: AccessOptions, what: string): Promise<readonly string[] | undefined> {
  const membership = readMembership(data);
  if (membership === undefined) return undefined;
  const { unconfirmedNodes } = await import("../../server/site/confirm-credentials.ts");
  const nodes = await unconfirmedNodes(data, membership);
  for (const { node, reason } of nodes) note(`Warning: node ${node} may still accept ${what}: ${reason}.`);
  if (nodes.length > 0)
    note(
      "A node gets the change as soon as it and this node reach a majority of the site. If that cannot wait, run this command on that node too, or stop it.",
    );
  return nodes.map(({ node }) => node);
}

export function list(what: "user" | "token" | "device", options: AccessOptions): void {
  const access = read(options);
  const nowMs = systemClock().wallMs();
  const since = (ms: number) => `${age(nowMs - ms)} ago`;
  const left = (ms: number | undefined): string =>
    ms === undefined ? "never" : ms <= nowMs ? "expired" : `in ${age(ms - nowMs)}`;
  const rows = {
    user: () => access.users.map(({ name, role, createdMs }) => ({ name, role, created: since(createdMs) })),
    token: () =>
      access.tokens.map(({ id, name, role, createdMs, expiresMs }) => ({
        id,
        name,
        role,
        created: since(createdMs),
        expires: left(expiresMs),
      })),
    device: () =>
      access.devices.map(({ id, topics, createdMs }) => ({
        id,
        topics: topics.join(" "),
        created: since(createdMs),
      })),
  }[what]();
  if (options.json) return printJson(rows);
  const first = rows[0];
  if (first === undefined) return print(`There is no ${what}. Add one with \`tardi ${what} add\`.`);
  print(
    table(
      Object.keys(first),
      rows.map((row) => Object.values(row)),
    ),
  );
}

function read(options: AccessOptions): AccessFile {
  const path = accessPath(options.data);
  const text = readText(path);
  return text === undefined ? EMPTY_ACCESS : parseAccess(text, path);
}
