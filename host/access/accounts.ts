/** Adds, changes and revokes users and tokens, in a gateway's file or in a fleet's database. */
import { requestError } from "../../protocols/error.ts";
import type { Clock, Secrets } from "../io/seams.ts";
import {
  type AccessFile,
  type Role,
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
/** In a list of sites, it stands for all of them. */
export const ALL_SITES = "*";

export type CredentialKind = "user" | "token" | "device";
type Sites = readonly string[] | undefined;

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
    sites?: Sites,
  ): Promise<string | undefined> {
    const { store, clock } = this.#parts;
    const { made, ...password } = await this.#password(chosen);
    const user = { name, role, ...password, ...(await this.#limit(sites)), createdMs: clock.wallMs() };
    await store.change("user add", targetOf(name, role, sites), (access) => withUser(access, user));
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
    { role, sites, password }: { readonly role?: Role; readonly sites?: Sites; readonly password?: string },
  ): Promise<void> {
    const secret = password === undefined ? undefined : await this.#password(password);
    const limit = await this.#limit(sites);
    await this.#parts.store.change("user role", targetOf(name, role, sites), (access) => {
      let changed = secret ? withPassword(access, name, secret) : access;
      if (role) changed = withRole(changed, name, role);
      return sites ? withSites(changed, name, limit) : changed;
    });
  }

  async addToken(
    name: string,
    role: Role,
    days: number | undefined,
    sites?: Sites,
  ): Promise<{ readonly id: string; readonly token: string; readonly expiresMs?: number }> {
    const { store, secrets, clock, shownTo } = this.#parts;
    const secret = secrets.secret();
    const id = secrets.id();
    const createdMs = clock.wallMs();
    const expires = days === undefined ? {} : { expiresMs: createdMs + days * DAY_MS };
    const limit = await this.#limit(sites);
    const token = { id, name, role, hash: secrets.hash(secret), shownTo, createdMs, ...expires, ...limit };
    await store.change("token add", targetOf(id, name, role, sites), (access) => withToken(access, token));
    return { id, token: `tardi_${id}_${secret}`, ...expires };
  }

  revoke(kind: CredentialKind, name: string): Promise<void> {
    return this.#parts.store.change(`${kind} revoke`, name, (access) => without(access, kind, name));
  }

  async #limit(names: Sites): Promise<Pick<User, "sites">> {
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

function targetOf(...parts: readonly (string | Sites)[]): string {
  return parts.filter((part) => part !== undefined).join(" ");
}
