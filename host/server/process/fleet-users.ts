/** Opens the fleet's users and tokens for `tardi fleet user` and `tardi fleet token`. */

import { Accounts } from "../../access/accounts.ts";
import { readDespiteMistakes } from "../../fleet/settings/config.ts";
import { openDatabase } from "../../fleet/settings/open-database.ts";
import { appendAudit } from "../../fleet/storage/audit-table.ts";
import { openStoredAccounts, type StoredAccounts, SUSPENDED } from "../../fleet/users/stored-accounts.ts";
import { systemClock } from "../../io/clock.ts";
import { systemSecrets } from "../../io/secrets.ts";
import { silentLogger } from "../../observe/logger.ts";
import { counted, note, print, printJson } from "../../terminal/output.ts";
import { personHere, whoIsHere } from "../access/local-actor.ts";

interface Options {
  readonly config?: string;
  readonly json?: boolean;
}

export async function withFleetAccounts(
  options: Options,
  work: (accounts: Accounts, store: StoredAccounts) => unknown,
): Promise<void> {
  const clock = systemClock();
  const config = readDespiteMistakes(options.config, note);
  const database = await openDatabase(config, silentLogger, { onEffect: note });
  try {
    const store = await openStoredAccounts(database, (query, action, target) =>
      appendAudit(query, [
        { timeMs: clock.wallMs(), who: whoIsHere(), via: "cli", action, target, outcome: "ok" },
      ]),
    );
    await work(new Accounts({ store, clock, secrets: systemSecrets(), shownTo: personHere() }), store);
    if (store.state().isSuspended) note(`${SUSPENDED.summary}. ${SUSPENDED.advice}`);
  } finally {
    await database.close();
    const names = config.users?.map(({ name }) => name) ?? [];
    if (names.length > 0)
      note(
        `These users are in ${options.config ?? "fleet.yaml"}, and can be changed only there: ${names.join(", ")}.`,
      );
  }
}

export function resumeCommand(options: Options): Promise<void> {
  return withFleetAccounts(options, async (_accounts, store) => {
    await store.resume();
    const { users, tokens } = store.read();
    if (options.json) printJson({ users: users.length, tokens: tokens.length });
    else print(`${counted(users.length, "user")} and ${counted(tokens.length, "token")} can log in.`);
  });
}
