/** Bugs in the embedded broker's ports. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "a listener admits every kind of log-in",
    file: "host/gateway/access/broker-login.ts",
    find: '!allowed.includes(kind ?? "users")',
    replace: "false",
    test: "test/host/server/listeners.test.ts",
  },
  {
    name: "a listener admits anonymous clients",
    file: "host/gateway/access/broker-login.ts",
    find: "allowed === undefined && isOpen",
    replace: "isOpen",
    test: "test/host/server/listeners.test.ts",
  },
  {
    name: "a listener for devices carries a board's topics",
    file: "host/gateway/access/acl.ts",
    find: "principal.isNoBoard === true",
    replace: "false",
    test: "test/host/server/listeners.test.ts",
  },
  {
    name: "a listener prefers RSA",
    file: "host/io/tls/server-options.ts",
    find: ":+aRSA",
    replace: "",
    test: "test/host/server/listeners.test.ts",
  },
  {
    name: "a listener's key is lost with its certificate",
    file: "host/server/setup/authority.ts",
    find: "privateKeyIn(lastingKeyPath(data, kind)) ??",
    replace: "",
    test: "test/host/server/listeners.test.ts",
  },
  {
    name: "a listener's refusals flood the log",
    file: "host/server/access/refused-clients.ts",
    find: "this.#logged.size >= LINES_MAX",
    replace: "false",
    test: "test/host/server/listeners.test.ts",
  },
];
