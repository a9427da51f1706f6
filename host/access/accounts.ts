/** Adds, changes and revokes users and tokens, in a gateway's file or in a fleet's database. */

import { requestError } from "../../protocols/error.ts";
import { normalTag } from "../../protocols/tag.ts";
import type { Clock, Secrets } from "../io/seams.ts";
import {
  type AccessFile,
  type Role,
  type Token,
  type User,
  without,
  withPassword,
  withRole,
  withSites,
  withToken,
  withUser,
} from "./access-file.ts";
import { newPassword } from "./password.ts";

const DAY_MS = 86_400_000;
/** In a list of sites or tags, it stands for all of them. */
export const ALL_SITES = "*";

export type CredentialKind = "user" | "token" | "device";
type Sites = readonly string[] | undefined;

/** What a log-in is limited to, as it was typed. A fleet server knows only sites, and a gateway only tags. */
export interface Limits {
  readonly sites?: Sites;
  readonly tags?: readonly string[] | undefined;
  /** Only a viewer's token at a gateway can have it. */
  readonly dashboard?: string | undefined;
}

export interface AccountStore {
  read(): AccessFile;
  /** Applies `edit` under a lock. `action` and `target` are for the audit log. */
  change(action: string, target: string, edit: (access: AccessFile) => AccessFile): Promise<void>;
  /** Resolves with the ids of the named sites. Only a fleet has it. Rejects with NOT_FOUND. */
  findSites?(names: readonly string[]): Promise<string[]>;
}

export interface AccountParts {
  readonly store: AccountStore;
  readonly secrets: Secrets;
  readonly clock: Clock;
  /** The person who gets the new secrets. */
  readonly shownTo: string;
}

export class Accounts {
  readonly #parts: AccountParts;

  constructor(parts: AccountParts) {
    this.#parts = parts;
  }

  read(): AccessFile {
    return this.#parts.store.read();
  }

  /** Returns the generated password, if none was `chosen`. */
  async addUser(
    name: string,
    role: Role,
    chosen: string | undefined,
    limits: Limits = {},
  ): Promise<string | undefined> {
    const { store, clock } = this.#parts;
    const { made, ...password } = await this.#password(chosen);
    const user = {
      name,
      role,
      ...password,
      ...(await this.#sites(limits)),
      ...this.#tags(limits),
      createdMs: clock.wallMs(),
    };
    await store.change("user add", targetOf([name, role], limits), (access) => withUser(access, user));
    return made;
  }

  /** Returns the generated password, if none was `chosen`. Everything that the old one opened is closed. */
  async setPassword(name: string, chosen: string | undefined): Promise<string | undefined> {
    const { made, ...password } = await this.#password(chosen);
    await this.#parts.store.change("user password", name, (access) => withPassword(access, name, password));
    return made;
  }

  /** Makes all of the given changes, or none. */
  async changeUser(
    name: string,
    { role, password, ...limits }: Limits & { readonly role?: Role; readonly password?: string },
  ): Promise<void> {
    const secret = password === undefined ? undefined : await this.#password(password);
    const sites = await this.#sites(limits);
    const tags = limits.tags && this.#tags(limits);
    await this.#parts.store.change("user role", targetOf([name, role], limits), (access) => {
      const changed = withRole(secret ? withPassword(access, name, secret) : access, name, role, tags);
      return limits.sites ? withSites(changed, name, sites) : changed;
    });
  }

  async addToken(
    name: string,
    role: Role,
    days: number | undefined,
    limits: Limits = {},
  ): Promise<{ readonly id: string; readonly token: string; readonly expiresMs?: number }> {
    const { store, secrets, clock, shownTo } = this.#parts;
    const secret = secrets.secret();
    const id = secrets.id();
    const createdMs = clock.wallMs();
    const expires = days === undefined ? {} : { expiresMs: createdMs + days * DAY_MS };
    const limit = { ...(await this.#sites(limits)), ...this.#tags(limits), ...screenLimit(id, role, limits) };
    const token = { id, name, role, hash: secrets.hash(secret), shownTo, createdMs, ...expires, ...limit };
    await store.change("token add", targetOf([id, name, role], limits), (access) => withToken(access, token));
    return { id, token: `tardi_${id}_${secret}`, ...expires };
  }

  revoke(kind: CredentialKind, name: string): Promise<void> {
    return this.#parts.store.change(`${kind} revoke`, name, (access) => without(access, kind, name));
  }

  #tags({ tags }: Limits): Pick<User, "tags"> {
    if (tags === undefined || tags.join().trim() === ALL_SITES) return {};
    if (this.#parts.store.findSites) throw requestError("Only a gateway can limit a log-in to tags.");
    return { tags: [...new Set(tags.map(normalTag))].sort() };
  }

  async #sites({ sites: names }: Limits): Promise<Pick<User, "sites">> {
    if (names === undefined || names.join() === ALL_SITES) return {};
    const sites = await this.#parts.store.findSites?.(names);
    if (sites === undefined) throw requestError("Only a fleet server can limit a log-in to sites.");
    return { sites };
  }

  async #password(
    chosen: string | undefined,
  ): Promise<Pick<User, "password" | "mosquitto" | "shownTo"> & { readonly made?: string }> {
    const { secrets, shownTo } = this.#parts;
    if (chosen !== undefined) return { password: await secrets.hashPassword(newPassword(chosen)), shownTo };
    const made = secrets.secret();
    return {
      password: await secrets.hashPassword(made),
      mosquitto: secrets.mosquittoHash(made),
      shownTo,
      made,
    };
  }
}

function screenLimit(id: string, role: Role, { dashboard, tags }: Limits): Pick<Token, "dashboard" | "tags"> {
  if (dashboard === undefined) return {};
  if (role !== "viewer" || tags !== undefined)
    throw requestError("A token for a dashboard must have the role viewer, and no tags.");
  return { dashboard, tags: [`screen-${id}`] };
}

function targetOf(parts: readonly (string | undefined)[], { sites, tags, dashboard }: Limits): string {
  return [...parts, sites, tags && `tags ${tags}`, dashboard && `dashboard ${dashboard}`]
    .filter((part) => part !== undefined)
    .join(" ");
}
