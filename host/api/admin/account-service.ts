/** Users and tokens, as the HTTP API of a gateway or of a fleet server changes them. */
import { requestError, TardigradeError } from "../../../protocols/error.ts";
import {
  type AccessFile,
  hasSuspended,
  isSuspended,
  SUSPENDED,
  type User,
} from "../../access/access-file.ts";
import { type AccountParts, type AccountStore, Accounts } from "../../access/accounts.ts";
import { personBehind, secretsKnownTo } from "../../access/known-secrets.ts";
import { ANONYMOUS, type Principal } from "../../access/principal.ts";
import type { AccountService, Changed } from "./schemas.ts";

export interface AccountServiceParts extends Omit<AccountParts, "shownTo"> {
  /** Resolves when the caller's next request will see the change. */
  applied(secret?: string): Promise<Changed>;
  /** Returns whether there is an admin outside the store. */
  hasOtherAdmin?(): boolean;
}

export function accountService(parts: AccountServiceParts): AccountService {
  const { applied, hasOtherAdmin } = parts;
  const store: AccountStore = {
    ...parts.store,
    // The check is under the store's lock, because two admins may demote each other at once.
    change: (action, target, edit) =>
      parts.store.change(action, target, (before) => {
        const after = edit(before);
        if (!hasOtherAdmin?.()) requireAdminLeft(before, after);
        return after;
      }),
  };
  const seenBy = (caller: Principal): Accounts =>
    new Accounts({ ...parts, store, shownTo: personBehind(store.read(), caller) });
  return {
    access: () => {
      const { users, tokens, devices } = store.read();
      return {
        users: users.map(({ name, role, sites, tags, createdMs, shownTo }) => ({
          name,
          role,
          sites,
          tags,
          createdMs,
          shownTo,
        })),
        tokens: tokens.map(({ id, name, role, sites, tags, dashboard, createdMs, expiresMs, shownTo }) => ({
          id,
          name,
          role,
          sites,
          ...(dashboard === undefined ? { tags } : { dashboard }),
          createdMs,
          expiresMs,
          shownTo,
        })),
        devices: devices.map(({ id, topics, createdMs, shownTo }) => ({ id, topics, createdMs, shownTo })),
        ...(hasSuspended(store.read()) && { suspended: SUSPENDED }),
      };
    },
    addUser: async ({ name, role, password, ...limits }, caller) =>
      applied(await seenBy(caller).addUser(name.trim().toLowerCase(), role, password, limits)),
    changeUser: async (name, change, caller) => {
      if (Object.keys(change).length === 0) throw requestError("Give a role, a password or both.");
      await seenBy(caller).changeUser(name, change);
      return confirmed(await applied(), `The user ${name} is changed`);
    },
    addToken: async ({ name, role, days, ...limits }, caller) =>
      applied((await seenBy(caller).addToken(name, role, days, limits)).token),
    revoke: async (kind, id) => {
      await seenBy(ANONYMOUS).revoke(kind, id);
      const known =
        kind === "user" ? secretsKnownTo(store.read(), id).map(({ description }) => description) : [];
      const warning = `${id} may still know ${known.join(", ")}. Revoke or change each of them.`;
      const changed = { ...(await applied()), ...(known.length > 0 && { warnings: [warning] }) };
      return confirmed(changed, `The ${kind} ${id} is revoked`);
    },
  };
}

/** A change that takes access away has failed as long as a node may still grant that access. */
function confirmed(changed: Changed, done: string): Changed {
  const { unconfirmed, warnings = [] } = changed;
  if (unconfirmed.length === 0) return changed;
  throw new TardigradeError(
    "TIMED_OUT",
    [
      `${done} at this node, but these nodes may still accept the old log-in: ${unconfirmed.join(", ")}.`,
      "They get the change when they reach the site. If that cannot wait, repeat it there, or stop them.",
      ...warnings,
    ].join(" "),
  );
}

function requireAdminLeft(before: AccessFile, after: AccessFile): void {
  const isAdmin = (user: User): boolean => user.role === "admin" && !isSuspended(user);
  const last = before.users.find(isAdmin);
  if (last !== undefined && !after.users.some(isAdmin))
    throw requestError(`${last.name} is the last user with the role admin. Add another admin first.`);
}
