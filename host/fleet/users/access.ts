/** Gives the gateway's access control the users of fleet.yaml and of the database. */
import { setTimeout as wait } from "node:timers/promises";
import { AccessControl } from "../../access/access-control.ts";
import { type AccessFile, EMPTY_ACCESS } from "../../access/access-file.ts";
import { asToken, asUser } from "../../access/credentials.ts";
import { ADDRESS_FAILURES, FAILURES, limiter } from "../../access/keyed-limiter.ts";
import { ANONYMOUS, type Principal } from "../../access/principal.ts";
import { accountService } from "../../api/admin/account-service.ts";
import type { AccountService } from "../../api/admin/schemas.ts";
import type { GuardOptions } from "../../api/guarded-app.ts";
import { SESSION_MS, type SessionStore } from "../../api/sessions.ts";
import type { Core } from "../../core/core.ts";
import { LOOK_MS } from "../../io/access-store.ts";
import type { Clock } from "../../io/seams.ts";
import { systemSecrets } from "../../io/secrets.ts";
import { readNames } from "../identity/names.ts";
import type { Sites } from "../queries/queries.ts";
import type { FleetUser } from "../settings/config.ts";
import type { Connections, Query } from "../storage/database.ts";
import { openStoredAccounts, type StoredAccounts, SUSPENDED } from "./stored-accounts.ts";

/** Beyond it, the oldest log-in with the same token ends. */
const USER_SESSIONS_MAX = 256;
const secrets = systemSecrets();

export interface FleetAccess extends Pick<GuardOptions, "access" | "secrets" | "requests" | "sessionStore"> {
  readonly service: AccountService;
  /** Returns the ids of the sites that it may use. */
  sitesOf(principal: Principal | undefined): Sites;
  idOf(siteName: string): string;
  isFileToken(text: string): boolean;
  /** Reads the log-ins and the sites' names again, unless they were read within `ageMs`. */
  refresh(ageMs: number): Promise<void>;
}

export interface FleetAccessParts {
  /** Returns the users of fleet.yaml, as the same array until they change. */
  readonly users: () => readonly FleetUser[] | undefined;
  readonly requestsPerSecond: number;
  readonly control: Connections;
  readonly core: Core;
  readonly clock: Clock;
}

export async function openFleetAccess(parts: FleetAccessParts): Promise<FleetAccess> {
  const { users, requestsPerSecond, control, clock } = parts;
  const { query } = control;
  const store = await openStoredAccounts(control);
  let names = await readNames(query);
  let readMs = clock.monotonicMs();
  let reading: Promise<void> | undefined;
  const read = async (): Promise<void> => {
    const startMs = clock.monotonicMs();
    await store.refresh();
    names = await readNames(query);
    readMs = startMs;
  };
  let known = accountsOf(users(), EMPTY_ACCESS);
  const current = (): typeof known => {
    const stored = store.state().isSuspended ? EMPTY_ACCESS : store.read();
    if (known.users !== users() || known.stored !== stored) known = accountsOf(users(), stored);
    return known;
  };
  const access = new AccessControl({
    access: () => current().file,
    authentication: () => (store.state().revision > 0 ? { http: "required" } : {}),
    noteRequired: () => undefined,
    chosenTokens: () => current().chosen,
    secrets,
    nowMs: () => clock.wallMs(),
    failures: limiter(parts, FAILURES),
    addressFailures: limiter(parts, ADDRESS_FAILURES),
  });
  if (access.hasSomebody("http")) access.require("http");
  return {
    access,
    secrets,
    requests: limiter(parts, { limit: requestsPerSecond, burst: 2 * requestsPerSecond }),
    sessionStore: sessionsIn(query),
    service: serviceOf(store, parts),
    idOf: (name) => names.idOf(name),
    isFileToken: (text) =>
      current()
        .chosen.map(({ hash }) => hash)
        .includes(secrets.hash(text)),
    refresh: async (ageMs) => {
      if (clock.monotonicMs() - readMs < ageMs) return;
      reading ??= read().finally(() => {
        reading = undefined;
      });
      await reading;
    },
    sitesOf: (principal) => {
      const sites = principal === ANONYMOUS ? null : current().sites.get(principal?.credential ?? "");
      return sites === undefined ? [] : (sites?.map(names.idOf) ?? null);
    },
  };
}

function serviceOf(store: StoredAccounts, { users, clock }: FleetAccessParts): AccountService {
  const service = accountService({
    store,
    secrets,
    clock,
    // The caller's next request may go to another instance.
    applied: (secret) => wait(LOOK_MS + 1, { secret, unconfirmed: [] }),
    hasOtherAdmin: () => users()?.some(({ role }) => role === "admin") ?? false,
  });
  return {
    ...service,
    access: () => ({
      ...service.access(),
      configured: (users() ?? []).map(({ name, role, sites }) => ({ name, role, sites })),
      ...(store.state().isSuspended && { suspended: `${SUSPENDED.summary}. ${SUSPENDED.advice}` }),
    }),
    revoke: async (kind, id) => {
      const { warnings = [], ...changed } = await service.revoke(kind, id);
      const isInFile = kind === "user" && users()?.some(({ name }) => name === id);
      return { ...changed, warnings: warnings.concat(isInFile ? `Remove ${id} from fleet.yaml too.` : []) };
    },
  };
}

/** The id of a token in the file changes with the token, so that its log-ins end then. */
function accountsOf(users: readonly FleetUser[] | undefined, stored: AccessFile) {
  const chosen = (users ?? []).map(({ token = "", tokenEnv, ...user }) => {
    const hash = secrets.hash(token);
    return { ...user, id: `${user.name}-${hash.slice(0, 8)}`, hash, createdMs: 0 };
  });
  const tokens = [...chosen, ...stored.tokens];
  const sites = new Map([
    ...tokens.map((token) => [asToken(token).credential, token.sites ?? null] as const),
    ...stored.users.map((user) => [asUser(user).credential, user.sites ?? null] as const),
  ]);
  return { users, stored, chosen, sites, file: { ...stored, tokens } };
}

function sessionsIn(query: Query): SessionStore {
  return {
    add: (hash, principal) =>
      query(
        `with oldest as (delete from fleet.sessions where hash in (
           select hash from fleet.sessions where principal::text = $2 order by ends desc offset ${USER_SESSIONS_MAX - 1}))
         insert into fleet.sessions values ($1, $2::text::json, now() + interval '${SESSION_MS} milliseconds')`,
        [hash, JSON.stringify(principal)],
      ),
    find: async (hash) => {
      const sql = "select principal from fleet.sessions where hash = $1 and ends > now()";
      return (await query<{ principal: Principal }>(sql, [hash]))[0]?.principal;
    },
    remove: (hash) => query("delete from fleet.sessions where hash = $1", [hash]),
  };
}
