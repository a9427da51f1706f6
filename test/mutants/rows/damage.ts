/** Bugs in finding and repairing damage in a data folder. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "a flipped bit in the history goes unnoticed",
    file: "host/server/data/state-check.ts",
    find: "isIntact ? 0 : 1",
    replace: "0",
    test: "test/host/server/state-repair.test.ts",
  },
  {
    name: "a flipped digit in the state goes unnoticed",
    file: "host/server/data/lmdb-check.ts",
    find: "if (isCurrent && ",
    replace: "if (false && ",
    test: "test/host/server/state-repair.test.ts",
  },
  {
    name: "a repair does not take readings from the log",
    file: "host/server/data/state-repair.ts",
    find: "await restoreHistory(repair, copies, damagedPeriods.length > 0);",
    replace: "",
    test: "test/host/server/state-repair.test.ts",
  },
  {
    name: "a write by an earlier version counts as damage",
    file: "host/server/data/lmdb-check.ts",
    find: "stored.commit === lastCommitOf(database)",
    replace: "true",
    test: "test/host/server/state-repair.test.ts",
  },
  {
    name: "a running gateway does not repair its state",
    file: "host/server/data/scan.ts",
    find: 'if (part.split("/")[0] === "state") onDamagedState();',
    replace: "",
    test: "test/host/server/damaged-folder.test.ts",
  },
  {
    name: "the broker loses its last sector in silence",
    file: "host/broker/restore.ts",
    find: "notesEnd: true",
    replace: "notesEnd: false",
    test: "test/host/broker/restart.test.ts",
  },
  {
    name: "a decayed setting stays in use",
    file: "host/io/machine/spare-copies.ts",
    find: "!isUnwritten && isJson(bytes)",
    replace: "isJson(bytes)",
    test: "test/host/io/spare-copies.test.ts",
  },
  {
    name: "a node counts a repaired reading twice in its roll-ups",
    file: "host/store/history/exchange.ts",
    find: '!addUpTo(own.units("hour", hour), values)',
    replace: "true",
    test: "test/host/gateway/time/identity-and-time.test.ts",
  },
  {
    name: "a slow machine looks like a damaged database",
    file: "host/server/data/checked-lmdb.ts",
    find: "limitMs * slowness",
    replace: "limitMs",
    test: "test/host/server/state-database.test.ts",
  },
];
