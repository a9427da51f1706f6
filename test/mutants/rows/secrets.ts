/** Bugs in keeping secrets and in renewing certificates. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "a receiver's URL is shown",
    file: "host/config/secrets.ts",
    find: 'schema?.secret === "path"',
    replace: "false",
    test: "test/host/server/secrets.test.ts",
  },
  {
    name: "the audit log gets a receiver's URL",
    file: "host/api/audit-hook.ts",
    find: 'masked("alerts.receivers[0]", entry)',
    replace: "entry",
    test: "test/host/server/secrets.test.ts",
  },
  {
    name: "a password follows a changed address",
    file: "host/config/secrets.ts",
    find: "hasMoved && hasMask(item)",
    replace: "false",
    test: "test/host/server/secrets.test.ts",
  },
  {
    name: "a foreign page can start a backup",
    file: "host/api/identity.ts",
    find: "caller !== undefined && !isByToken",
    replace: "false",
    test: "test/host/server/secrets.test.ts",
  },
  {
    name: "the gateway's certificate is never renewed",
    file: "host/server/setup/authority.ts",
    find: "Math.abs(trustedMs - issuedMs) < RENEW_MS",
    replace: "true",
    test: "test/host/server/secure-setup.test.ts",
  },
  {
    name: "a start in 1970 issues a certificate for 1970",
    file: "host/server/setup/authority.ts",
    find: "nowMs < SET_MS ? issuedMs : nowMs",
    replace: "nowMs",
    test: "test/host/server/secure-setup.test.ts",
  },
];
