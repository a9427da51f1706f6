/** Bugs in sharing and rotating the certificate authority. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "a node changes its authority without a switch",
    file: "host/server/authority/authorities.ts",
    find: ".find(isOwn)",
    replace: ".at(0)",
    test: "test/host/server/authority.test.ts",
  },
  {
    name: "two nodes retire each other's authority",
    file: "host/server/authority/authorities.ts",
    find: "at === 0 || ",
    replace: "",
    test: "test/host/server/authority.test.ts",
  },
  {
    name: "a retired authority stays trusted",
    file: "host/server/authority/authorities.ts",
    find: "!retired.includes(id)",
    replace: "true",
    test: "test/host/server/authority.test.ts",
  },
  {
    name: "a witness gets the authority's key",
    file: "host/server/site/shared-authority.ts",
    find: "isWitness !== true",
    replace: "true",
    test: "test/host/server/authority.test.ts",
  },
];
