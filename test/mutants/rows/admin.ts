/** Bugs in the routes for admins. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "the last admin can become an operator",
    file: "host/server/admin/access-service.ts",
    find: 'role !== undefined && role !== "admin"',
    replace: 'role === "viewer"',
    test: "test/host/server/admin-routes.test.ts",
  },
  {
    name: "an operator can download a backup",
    file: "host/api/admin/routes.ts",
    find: '"/api/backups", { config, schema }',
    replace: '"/api/backups", { config: { role: "operator" }, schema }',
    test: "test/host/server/admin-routes.test.ts",
  },
  {
    name: "a secret that was made through a leaver's token is not named",
    file: "host/gateway/access/known-secrets.ts",
    find: "?.shownTo ?? nameOf",
    replace: "?.name ?? nameOf",
    test: "test/host/server/admin-routes.test.ts",
  },
  {
    name: "a command in a stopped gateway's folder goes to the remembered one",
    file: "host/cli/login/find-gateway.ts",
    find: 'if (state === "stopped") return undefined;',
    replace: "",
    test: "test/host/cli/login.test.ts",
  },
];
