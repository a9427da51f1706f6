/**
 * Wires who may use a gateway: the file of users, tokens and devices, the limiters of the core, the audit
 * log.
 */

import { resolve } from "node:path";
import { ERRORS } from "../../../protocols/table.ts";
import { AccessControl } from "../../access/access-control.ts";
import { EMPTY_ACCESS, parseAccess } from "../../access/access-file.ts";
import { Audit } from "../../access/audit.ts";
import { parseAuthentication } from "../../access/authentication.ts";
import { ADDRESS_FAILURES, FAILURES, type KeyedLimiter, limiter } from "../../access/keyed-limiter.ts";
import { accessPath, authenticationPath, noteAuthentication, readAccess } from "../../config/access-files.ts";
import type { Config } from "../../config/load.ts";
import type { Core } from "../../core/core.ts";
import type { ErrorMonitor } from "../../gateway/data/errors/error-monitor.ts";
import { watchedFile } from "../../io/access-store.ts";
import type { AuditArchive } from "../../io/audit/entry.ts";
import { AuditLog } from "../../io/audit/log.ts";
import { exportAudit, searchAudit } from "../../io/audit/search.ts";
import type { Clock, Logger, Secrets } from "../../io/seams.ts";
import { systemSecrets } from "../../io/secrets.ts";
import { redact } from "../../observe/logger.ts";
import type { Machine } from "../machine/machine.ts";

const DAY_MS = 86_400_000;
const MB = 2 ** 20;

type AlertMonitor = Pick<ErrorMonitor, "raise" | "clear">;

export interface AccessParts {
  readonly access: AccessControl;
  readonly audit: Audit;
  readonly auditArchive: AuditArchive;
  readonly secrets: Secrets;
  readonly requests: KeyedLimiter;
  /** Alerts are raised there from now on. */
  notify(monitor: AlertMonitor): void;
  close(): Promise<void>;
}

/** Without the audit log, which is the gateway's. Throws ACCESS_INVALID, FILE_UNREADABLE. */
export function openAccessControl(options: {
  readonly data: string;
  readonly core: Core;
  readonly clock: Clock;
  readonly logger: Logger;
}): Pick<AccessParts, "access" | "secrets"> {
  const { data, clock, logger } = options;
  const path = accessPath(data);
  const secrets = systemSecrets();
  const access = new AccessControl({
    access: watchedFile({
      path,
      parse: (text) => (text === undefined ? EMPTY_ACCESS : parseAccess(text, path)),
      clock,
      logger,
    }),
    authentication: watchedFile({
      path: authenticationPath(data),
      parse: (text) => parseAuthentication(text, readAccess(data)),
      clock,
      logger,
    }),
    noteRequired: (way) =>
      void noteAuthentication(data, { [way]: "required" }).catch((error: unknown) =>
        logger.error("could not save that authentication is on", { way, error }),
      ),
    secrets,
    nowMs: () => clock.wallMs(),
    failures: limiter(options, FAILURES),
    addressFailures: limiter(options, ADDRESS_FAILURES),
  });
  return { access, secrets };
}

/** Throws ACCESS_INVALID, FILE_UNREADABLE. */
export function openAccess(options: {
  readonly data: string;
  readonly core: Core;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly requestsPerSecond: number;
  readonly kept: Config["audit"];
  readonly onKill?: Machine["onKill"];
}): AccessParts {
  const { data, clock, logger, requestsPerSecond, kept } = options;
  const { access, secrets } = openAccessControl(options);
  const folder = resolve(data);
  let isFull = false;
  let monitor: AlertMonitor | undefined;
  const notifyFull = (): void => {
    const { AUDIT_FULL } = ERRORS;
    if (isFull) monitor?.raise("audit", { code: "AUDIT_FULL", message: AUDIT_FULL.help });
    else monitor?.clear("audit");
  };
  const log = new AuditLog({
    folder,
    clock,
    logger,
    keepMs: kept.keepDays * DAY_MS,
    bytesMax: kept.maxMb * MB,
    onFull: (full) => {
      isFull = full;
      notifyFull();
    },
  });
  options.onKill?.(() => log.close());
  const audit = new Audit({ clock, write: (entry) => log.write(entry), clean: redact });
  const auditArchive: AuditArchive = {
    find: (query) => searchAudit(folder, query),
    export: (query) => exportAudit(folder, query),
  };
  const requests = limiter(options, { limit: requestsPerSecond, burst: 2 * requestsPerSecond });
  return {
    access,
    audit,
    auditArchive,
    secrets,
    requests,
    notify: (told) => {
      monitor = told;
      notifyFull();
    },
    close: () => {
      audit.flush();
      return log.close();
    },
  };
}
