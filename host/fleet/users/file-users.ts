/** Follows the users of fleet.yaml. A file with a mistake can take rights away, but it cannot grant any. */

import { readFileSync } from "node:fs";
import { savedText } from "../../../protocols/saved-text.ts";
import { secretIn } from "../../../protocols/variable-secret.ts";
import { ROLES } from "../../access/access-file.ts";
import type { Environment } from "../../config/load.ts";
import { LOOK_MS } from "../../io/access-store.ts";
import type { Clock, Logger } from "../../io/seams.ts";
import { type FleetUser, loadFleetConfig } from "../settings/config.ts";
import { salvageKey } from "../settings/faulty-config.ts";

/** The function returns the same array until the file changes. `valid` has the users at the start. */
export function watchFileUsers(
  path: string,
  valid: readonly FleetUser[],
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): () => readonly FleetUser[] {
  let lastValid = valid;
  let users = valid;
  let seen: string | undefined;
  let lookedMs = clock.monotonicMs();
  return () => {
    if (clock.monotonicMs() - lookedMs < LOOK_MS) return users;
    lookedMs = clock.monotonicMs();
    let text = "";
    try {
      text = savedText(readFileSync(path), { name: path });
      if (text === seen) return users;
      users = loadFleetConfig(text, path, process.env).users ?? [];
      // An editor empties the file before it writes it.
      if (text !== "") lastValid = users;
    } catch (error) {
      if (text === seen) return users;
      users = remainingUsers(lastValid, text, process.env);
      logger.error(`${path} has a mistake, so it only takes rights away until you correct it`, {
        error,
        remaining: users.map(({ name }) => name).join(),
      });
    }
    seen = text;
    return users;
  };
}

/** Returns the rights that both the last valid file and the faulty text give. */
export function remainingUsers(
  valid: readonly FleetUser[],
  text: string,
  environment: Environment,
): FleetUser[] {
  const entries: Record<string, unknown>[] = [salvageKey(text, "users")].flat().map(Object);
  return valid.flatMap((user) => {
    const entry = entries.find(
      ({ name, token, tokenEnv }) =>
        name === user.name &&
        (typeof tokenEnv === "string" ? secretIn(environment, tokenEnv) : token) === user.token,
    );
    if (entry === undefined) return [];
    const { name, token, tokenEnv, role: asked, sites: listed, ...unknown } = entry;
    const role = ROLES[Math.min(ROLES.indexOf(user.role), (ROLES as readonly unknown[]).indexOf(asked))];
    // An unknown key may be a misspelt `sites`.
    if (role === undefined || Object.keys(unknown).length > 0) return [];
    if (listed === undefined) return { ...user, role };
    const sites = [listed]
      .flat()
      .map(String)
      .filter((site) => user.sites?.includes(site) ?? true);
    return { ...user, role: role === "admin" ? "operator" : role, sites };
  });
}
