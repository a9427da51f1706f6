/** `tardi user|token|device …` and `tardi access`. A secret is printed when it is made and never again. */

import { requestError } from "../../../protocols/error.ts";
import {
  hasSuspended,
  isLimited,
  isSuspended,
  ROLES,
  type Role,
  SUSPENDED,
  type Token,
  type User,
  uncheckedDevices,
} from "../../access/access-file.ts";
import { type Accounts, ALL_SITES, type CredentialKind, type Limits } from "../../access/accounts.ts";
import type { WayIn } from "../../access/authentication.ts";
import { secretsKnownTo } from "../../access/known-secrets.ts";
import { loginName } from "../../access/password.ts";
import { screenTags } from "../../access/principal.ts";
import { systemClock } from "../../io/clock.ts";
import { Credentials } from "../../server/access/credentials.ts";
import { nextStep } from "../../terminal/next-step.ts";
import { age, counted, note, print, printJson, table } from "../../terminal/output.ts";
import { firstLine } from "./first-line.ts";

export interface AccessOptions {
  /** Data folder of the gateway. */
  readonly data: string;
  readonly json?: boolean;
}

/** Users and tokens are in a gateway's data folder, or in a fleet's database. */
export type AccountPlace = { readonly data: string } | { readonly fleet: Accounts; readonly config?: string };
type AccountOptions = AccountPlace & Limits & { readonly json?: boolean };

function accounts(place: AccountPlace): Accounts {
  return "fleet" in place ? place.fleet : credentials(place).accounts;
}

function credentials({ data }: AccessOptions): Credentials {
  return new Credentials(data, (error) =>
    note(`This action could not be written to the audit log: ${error.message}`),
  );
}

function roleNamed(name: string): Role {
  const role = ROLES.find((known) => known === name);
  if (role !== undefined) return role;
  throw requestError(`"${name.slice(0, 20)}" is not a role: use ${ROLES.join(", ")}.`);
}

export async function userAdd(
  typed: string,
  options: AccountOptions & PasswordOptions & { readonly role: string },
): Promise<void> {
  const name = loginName(typed) ?? "";
  const role = roleNamed(options.role);
  const made = await accounts(options).addUser(name, role, await typedPassword(options), options);
  const tags = tagsOfUser(name, options);
  if (options.json) return printJson({ name, role, tags, ...(made === undefined ? {} : { password: made }) });
  print(`User ${name} has the role ${role}${limitText(tags)}.`);
  if (made !== undefined) print(`Password (shown only once): ${made}`);
}

export async function userPassword(typed: string, options: AccountOptions & PasswordOptions): Promise<void> {
  const name = loginName(typed) ?? "";
  const made = await accounts(options).setPassword(name, await typedPassword(options));
  if (options.json) printJson({ name, ...(made === undefined ? {} : { password: made }) });
  else {
    print(
      `User ${name} has a new password. Anyone who is logged in with the old one is logged out within three seconds.`,
    );
    if (made !== undefined) print(`Password (shown only once): ${made}`);
  }
  await confirmInSite(options, "the old password");
}

export async function userRole(typed: string, roleName: string, options: AccountOptions): Promise<void> {
  const name = loginName(typed) ?? "";
  const role = roleNamed(roleName);
  await accounts(options).changeUser(name, { role, sites: options.sites, tags: options.tags });
  const tags = tagsOfUser(name, options);
  if (options.json) printJson({ name, role, tags });
  else if (options.sites)
    print(`User ${name} now has the role ${role} for these sites: ${options.sites.join(", ")}.`);
  else
    print(
      `User ${name} now has the role ${role}${limitText(tags)}. The password is unchanged, but the user must log in again.`,
    );
  if (options.tags && tags)
    note(
      `An external broker gives ${name} all devices until you run \`tardi device acl <file>\` again, and reload it.`,
    );
  await confirmInSite(options, "the old role");
}

function tagsOfUser(name: string, place: AccountPlace): Limits["tags"] {
  return accounts(place)
    .read()
    .users.findLast((user) => user.name === name)?.tags;
}

function limitText(tags: Limits["tags"]): string {
  return tags === undefined ? "" : ` for the devices with the tag ${tags.join(" or ")}`;
}

interface PasswordOptions {
  readonly passwordStdin?: boolean;
}

async function typedPassword({ passwordStdin }: PasswordOptions): Promise<string | undefined> {
  return passwordStdin ? await firstLine() : undefined;
}

export async function tokenAdd(
  typed: string,
  options: AccountOptions & { readonly role: string; readonly days?: number },
): Promise<void> {
  const name = loginName(typed) ?? "";
  const role = roleNamed(options.role);
  const { id, token, ...expires } = await accounts(options).addToken(name, role, options.days, options);
  const tags = accounts(options)
    .read()
    .tokens.find((one) => one.id === id)?.tags;
  if (options.json) return printJson({ id, name, role, tags, token, ...expires });
  print(
    `Token ${id} (${name}) has the role ${role}${limitText(tags)}${options.days === undefined ? "" : ` for ${options.days} days`}.`,
  );
  print(`Token (shown only once): ${token}`);
}

export async function deviceAdd(
  id: string,
  options: AccessOptions & PasswordOptions & { readonly topic?: readonly string[] },
): Promise<void> {
  const password = await credentials(options).addDevice(
    id,
    options.topic ?? [],
    await typedPassword(options),
  );
  showSecret(id, password, options);
}

export async function deviceRekey(id: string, options: AccessOptions & PasswordOptions): Promise<void> {
  const password = await credentials(options).rekeyDevice(id, await typedPassword(options));
  showSecret(id, password, options);
  await confirmInSite(options, "the old password");
}

function showSecret(
  id: string,
  password: string,
  { json, passwordStdin }: AccessOptions & PasswordOptions,
): void {
  if (json) return printJson({ id, username: id, ...(!passwordStdin && { password }) });
  print(`Device ${id} logs in to MQTT with user name ${id}.`);
  if (passwordStdin)
    note("A Pico W cannot use a chosen password, because its key is made from a generated one.");
  else print(`Password (shown only once): ${password}`);
}

export async function userResume(options: AccessOptions): Promise<void> {
  // A new file without anybody in it would turn authentication on.
  const access = credentials(options).read();
  if (hasSuspended(access) || uncheckedDevices(access).length > 0) await credentials(options).resume();
  const { users, tokens } = credentials(options).describe();
  if (options.json) printJson({ users, tokens });
  else print(`${counted(users, "user")} and ${counted(tokens, "token")} can log in.`);
}

/** Whether HTTP and MQTT ask who comes, and who could log in. */
export function accessShow(options: AccessOptions): void {
  const described = credentials(options).describe();
  if (hasSuspended(credentials(options).read())) note(SUSPENDED);
  if (options.json) return printJson(described);
  const { users, tokens, devices } = described;
  const state = (way: WayIn): string => (described[way] ? "log-in required" : "no log-in on this machine");
  print(
    table(
      ["interface", "state", "credentials"],
      [
        ["HTTP", state("http"), `${counted(users, "user")}, ${counted(tokens, "token")}`],
        ["MQTT", state("mqtt"), `${counted(users, "user")}, ${counted(devices, "device")}`],
      ],
    ),
  );
}

/** Lets everybody on this machine in again; only where nobody is left who would have to log in. */
export async function accessOpen(options: AccessOptions): Promise<void> {
  await credentials(options).turnOffAuthentication();
  if (options.json) return printJson({ http: false, mqtt: false });
  print(
    "Authentication is off: everyone on this machine is now an admin. A gateway that other machines " +
      "can reach still requires a log-in.",
  );
}

/** With `all`, a user's revocation includes each log-in whose secret they have seen. */
export async function revoke(
  what: CredentialKind,
  name: string,
  options: AccountOptions & { readonly all?: boolean },
): Promise<void> {
  const known = what === "user" ? (loginName(name) ?? "") : name;
  const access = accounts(options).read();
  const secrets = what === "user" ? secretsKnownTo(access, known) : [];
  const isFollowUp = options.all && secrets.length > 0 && !access.users.some((user) => user.name === known);
  if (!isFollowUp) await accounts(options).revoke(what, known);
  if (options.all) for (const { kind, id } of secrets) await accounts(options).revoke(kind, id);
  const unconfirmed = await confirmInSite(options, `the ${what}`);
  if (!options.json) {
    const where = unconfirmed?.length ? ", but not at every node yet" : "";
    print(`The ${what} ${known} is revoked${where}. Its open connections are closed within three seconds.`);
    if (secrets.length > 0) print(options.all ? "These are revoked too:" : `${known} may still know these:`);
    for (const { description } of secrets) print(`  ${description}`);
    if (secrets.length > 0 && !options.all)
      print(
        "Give new passwords to the users and devices that must stay. Then repeat this command with --all to revoke the rest.",
      );
  }
  const others = secrets.length > 0 && { [options.all ? "alsoRevoked" : "stillKnown"]: secrets };
  if (options.json) printJson({ revoked: known, ...others, ...(unconfirmed && { unconfirmed }) });
}

/**
 * Names each other node that may still accept `what`, and then lets the command fail. Returns their names, or
 * undefined outside a site.
 */
async function confirmInSite(options: AccountOptions, what: string): Promise<readonly string[] | undefined> {
  const nodes = "fleet" in options ? undefined : await credentials(options).unconfirmedNodes();
  if (nodes === undefined) return undefined;
  for (const { node, reason } of nodes) note(`The node ${node} may still accept ${what}: ${reason}.`);
  if (nodes.length > 0) {
    process.exitCode = 1;
    note(
      "A node gets the change as soon as it and this node reach a majority of the site. If that cannot wait, run this command on that node too, or stop it.",
    );
  }
  return nodes.map(({ node }) => node);
}

export function list(what: CredentialKind, options: AccountOptions): void {
  const access = accounts(options).read();
  const nowMs = systemClock().wallMs();
  const since = (ms: number) => `${age(nowMs - ms)} ago`;
  const left = (ms: number | undefined): string =>
    ms === undefined ? "never" : ms <= nowMs ? "expired" : `in ${age(ms - nowMs)}`;
  const hasTags = (what === "token" ? access.tokens : access.users).some(isLimited);
  const limit = ({ sites = [ALL_SITES], tags = [ALL_SITES] }: Limits) =>
    "fleet" in options ? { sites: sites.join() } : hasTags && { tags: tags.join() };
  const state = (login: User | Token) =>
    hasSuspended(access) && { state: isSuspended(login) ? "suspended" : "active" };
  const rows = {
    user: () =>
      access.users.map((user) => ({
        name: user.name,
        role: user.role,
        ...limit(user),
        ...state(user),
        created: since(user.createdMs),
      })),
    token: () =>
      access.tokens.map((token) => ({
        id: token.id,
        name: token.name,
        role: token.role,
        ...limit(token.dashboard === undefined ? token : { tags: screenTags(token.dashboard) }),
        ...state(token),
        created: since(token.createdMs),
        expires: left(token.expiresMs),
        creator: token.shownTo ?? "unknown",
      })),
    device: () =>
      access.devices.map(({ id, topics, createdMs }) => ({
        id,
        topics: topics.join(" "),
        created: since(createdMs),
      })),
  }[what]();
  if (what !== "device" && hasSuspended(access)) note(SUSPENDED);
  if (options.json) return printJson(rows);
  const first = rows[0];
  if (first === undefined) {
    const role = what === "device" ? undefined : "ROLE";
    const add =
      "fleet" in options
        ? nextStep`tardi fleet ${what} add NAME ${{ role, config: options.config }}`
        : nextStep`tardi ${what} add NAME ${{ role, data: options.data }}`;
    return print(`There is no ${what}. Add one with \`${add}\`.`);
  }
  print(
    table(
      Object.keys(first),
      rows.map((row) => Object.values(row)),
    ),
  );
}
