/** Users, tokens and device passwords, as the HTTP API changes them. */

import { setTimeout as wait } from "node:timers/promises";
import { TardigradeError } from "../../../protocols/error.ts";
import type { AccessService, Changed } from "../../api/admin/schemas.ts";
import { personBehind, secretsKnownTo } from "../../gateway/access/known-secrets.ts";
import type { Principal } from "../../gateway/access/principal.ts";
import { LOOK_MS } from "../../io/access-store.ts";
import { Credentials } from "../access/credentials.ts";

export function accessService(data: string): AccessService {
  const credentials = new Credentials(data);
  const seenBy = (caller: Principal): Credentials =>
    new Credentials(data, undefined, personBehind(credentials.read(), caller));
  /** Waits until this gateway has read the file again, so that the caller's next request sees the change. */
  const applied = async (secret?: string): Promise<Changed> => {
    const [nodes = []] = await Promise.all([credentials.unconfirmedNodes(), wait(LOOK_MS + 1)]);
    return { secret, unconfirmed: nodes.map(({ node }) => node) };
  };
  // Two admins who demote each other at once must not both see another admin.
  let turn: Promise<void> = Promise.resolve();
  const inTurn = (change: () => Promise<void>): Promise<void> => {
    turn = turn.then(change, change);
    return turn;
  };
  const requireOtherAdmin = (name: string): void => {
    const admins = credentials.read().users.filter(({ role }) => role === "admin");
    if (admins.length === 1 && admins[0]?.name === name)
      throw new TardigradeError(
        "REQUEST_INVALID",
        `${name} is the last user with the role admin. Add another admin first.`,
      );
  };
  return {
    access: () => {
      const { users, tokens, devices } = credentials.read();
      return {
        users: users.map(({ name, role, createdMs, shownTo }) => ({ name, role, createdMs, shownTo })),
        tokens: tokens.map(({ id, name, role, createdMs, expiresMs, shownTo }) => ({
          id,
          name,
          role,
          createdMs,
          expiresMs,
          shownTo,
        })),
        devices: devices.map(({ id, topics, createdMs, shownTo }) => ({ id, topics, createdMs, shownTo })),
      };
    },
    addUser: async ({ name, role, password }, caller) =>
      applied(await seenBy(caller).addUser(name.trim().toLowerCase(), role, password)),
    changeUser: async (name, { role, password }, caller) => {
      if ((role ?? password) === undefined)
        throw new TardigradeError("REQUEST_INVALID", "Give a role, a password or both.");
      await inTurn(async () => {
        if (role !== undefined && role !== "admin") requireOtherAdmin(name);
        if (password !== undefined) await seenBy(caller).setPassword(name, password);
        if (role !== undefined) await credentials.setRole(name, role);
      });
      return applied();
    },
    addToken: async ({ name, role, days }, caller) =>
      applied((await seenBy(caller).addToken(name, role, days)).token),
    addDevice: async ({ id, topics = [] }, caller) => applied(await seenBy(caller).addDevice(id, topics)),
    revoke: async (kind, id) => {
      await inTurn(async () => {
        if (kind === "user") requireOtherAdmin(id);
        await credentials.revoke(kind, id);
      });
      const known =
        kind === "user" ? secretsKnownTo(credentials.read(), id).map(({ description }) => description) : [];
      const warning = `${id} may still know ${known.join(", ")}. Revoke or change each of them.`;
      return { ...(await applied()), ...(known.length > 0 && { warnings: [warning] }) };
    },
  };
}
