/** Bugs in the fleet's users, and in the names of its sites. */
import type { Mutant } from "../table.ts";

const USERS = "test/host/fleet/users.test.ts";
const SITES = "test/host/fleet/identity.test.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "a stored user has all sites",
    file: "host/fleet/users/access.ts",
    find: "user.sites ?? null",
    replace: "null",
    test: USERS,
  },
  {
    name: "a restored dump lets a leaver in",
    file: "host/fleet/users/stored-accounts.ts",
    find: "row.isSuspended || hasGoneBack",
    replace: "hasGoneBack",
    test: USERS,
  },
  {
    name: "log-ins go back unnoticed",
    file: "host/fleet/users/stored-accounts.ts",
    find: "row.revision < known.revision",
    replace: "false",
    test: USERS,
  },
  {
    name: "a faulty fleet.yaml keeps a leaver",
    file: "host/fleet/users/file-users.ts",
    find: "if (entry === undefined) return [];",
    replace: "if (entry === undefined) return user;",
    test: USERS,
  },
  {
    name: "a guesser locks a long token out",
    file: "host/gateway/access/access-control.ts",
    find: "text.length < LONG_TOKEN_CHARS",
    replace: "true",
    test: USERS,
  },
  {
    name: "a stranger continues a site under its old name",
    file: "host/fleet/identity/senders.ts",
    find: "names.isGivenUp(name)",
    replace: "false",
    test: SITES,
  },
  {
    name: "a twin sends its past again",
    file: "host/fleet/comparison.ts",
    find: "await isTwin(query, site)",
    replace: "false",
    test: SITES,
  },
  {
    name: "a merge of sites resolves an open alert",
    file: "host/fleet/identity/merge.ts",
    find: "[ids[0]]",
    replace: '["nobody"]',
    test: SITES,
  },
  {
    name: "a merged reading is stored again",
    file: "host/fleet/identity/merge.ts",
    find: "isRepaired: true",
    replace: "isRepaired: false",
    test: SITES,
  },
  {
    name: "open batches keep a site's old name",
    file: "host/gateway/features/forwarding/flow-book.ts",
    find: "{ ...flow, topic }",
    replace: "flow",
    test: SITES,
  },
  {
    name: "a new password leaves the log-in of an old name",
    file: "host/server/process/fleet-sites.ts",
    find: "await removeLogins(query, logins, name);",
    replace: "",
    test: SITES,
  },
  {
    name: "a merge of sites revives an older job",
    file: "host/fleet/identity/merge.ts",
    find: "await query(OVERTAKEN, ids);",
    replace: "",
    test: SITES,
  },
];
