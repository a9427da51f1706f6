/** Bugs in compressing the history, and in sharing syncs with the broker. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "a packed number loses its last bits",
    file: "host/store/history/columns.ts",
    find: "form |= HAS_DIFFERENCES;",
    replace: "",
    test: "test/host/store/history/packing.test.ts",
  },
  {
    name: "a migration joins the chunks of different clocks",
    file: "host/store/history/migration.ts",
    find: "{headerOf(chunk).clock}",
    replace: "{0}",
    test: "test/host/store/history/packing.test.ts",
  },
  {
    name: "readings expire with the minutes that they stand for",
    file: "host/store/history/expiry.ts",
    find: " || READINGS_OF[one].includes(stream)",
    replace: "",
    test: "test/host/store/history/packing.test.ts",
  },
  {
    name: "a budget is forgotten",
    file: "host/store/history/budget.ts",
    find: "sinceMs > 0",
    replace: "false",
    test: "test/host/store/history/packing.test.ts",
  },
  {
    name: "a start does not read what the log has carried",
    file: "host/broker/journal.ts",
    find: "String(own) !== String(mark)",
    replace: "true",
    test: "test/host/broker/carried-journal.test.ts",
  },
  {
    name: "a second crash takes what the first start has found",
    file: "host/broker/journal.ts",
    find: "[...options.carried]",
    replace: "[]",
    test: "test/host/broker/carried-journal.test.ts",
  },
  {
    name: "a carried message is acknowledged before its sync",
    file: "host/gateway/ingest/carried-journal.ts",
    find: "return log.durable(",
    replace: "return (async (_: number) => undefined)(",
    test: "test/host/broker/carried-journal.test.ts",
  },
  {
    name: "the log deletes what it carries",
    file: "host/broker/journal.ts",
    find: "Math.min(this.#neededFrom, end)",
    replace: "Number.POSITIVE_INFINITY",
    test: "test/host/broker/carried-journal.test.ts",
  },
  {
    name: "each retained message has a sync of its own",
    file: "host/broker/broker-store.ts",
    find: "!MAY_WAIT.has(entry[0])",
    replace: "true",
    test: "test/host/broker/carried-journal.test.ts",
  },
  {
    name: "a wave of hellos saves all devices again and again",
    file: "host/gateway/state/projection.ts",
    find: "waitMs: 30_000",
    replace: "waitMs: 0",
    test: "test/host/gateway/checkpoints.test.ts",
  },
  {
    name: "compression: a returning node gets the history uncompressed",
    file: "host/gateway/copies/backfill.ts",
    find: "peer.version >= PACKED_PAGES_VERSION",
    replace: "false",
    test: "test/host/gateway/site/catch-up.test.ts",
  },
  {
    name: "compression: an older node gets pages that it cannot read",
    file: "host/gateway/copies/backfill.ts",
    find: "peer.version >= PACKED_PAGES_VERSION",
    replace: "true",
    test: "test/host/gateway/site/catch-up.test.ts",
  },
];
