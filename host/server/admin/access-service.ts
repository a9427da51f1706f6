/** Users, tokens and device passwords, as the HTTP API changes them. */

import { setTimeout as wait } from "node:timers/promises";
import { personBehind } from "../../access/known-secrets.ts";
import type { Principal } from "../../access/principal.ts";
import { accountService } from "../../api/admin/account-service.ts";
import type { AccessService, Changed } from "../../api/admin/schemas.ts";
import { LOOK_MS } from "../../io/access-store.ts";
import { systemClock } from "../../io/clock.ts";
import { systemSecrets } from "../../io/secrets.ts";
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
  return {
    ...accountService({ store: credentials.store, secrets: systemSecrets(), clock: systemClock(), applied }),
    addDevice: async ({ id, topics = [], password: chosen }, caller) => {
      const password = await seenBy(caller).addDevice(id, topics, chosen);
      return applied(chosen === undefined ? password : undefined);
    },
  };
}
