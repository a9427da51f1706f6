/** Bugs in keeping secrets, renewing certificates and limiting input. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "a request can be nested without limit",
    file: "host/io/outside-json.ts",
    find: "depth > JSON_DEPTH_MAX",
    replace: "false",
    test: "test/host/gateway/uplink/live.test.ts",
  },
  {
    name: "a template can copy a large text without limit",
    file: "host/io/templates.ts",
    find: "this.#passedBytes > PASSED_BYTES_MAX",
    replace: "false",
    test: "test/host/io/templates.test.ts",
  },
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
    find: "nowMs < BELIEVED_FROM_MS.certificate ? issuedMs : nowMs",
    replace: "nowMs",
    test: "test/host/server/secure-setup.test.ts",
  },
  {
    name: "backup: a download has the machine's other keys",
    file: "host/server/data/backup-config.ts",
    find: "resolve(dirname(config)) + sep",
    replace: '""',
    test: "test/host/server/restore-config.test.ts",
  },
];
