/**
 * A process that reads a state database from end to end, and ends with 0 when all of it is there, with
 * NOT_READ when something beside the file keeps it shut. LMDB trusts its file: damage can end the process
 * that reads it, which is why the gateway lets another one go first.
 */

import { isTardigradeError } from "../../../protocols/error.ts";
import { readBatches } from "../../store/history/batches.ts";
import { openLmdbState } from "../../store/lmdb-state.ts";

const PAGE_KEYS = 1000;
/** state-database.ts knows it too: who imports this file runs it. */
const NOT_READ = 2;

async function check(path: string): Promise<void> {
  const store = await openLmdbState({ path });
  const decoder = new TextDecoder("utf-8", { fatal: true });
  for (let from = "\u0001", more = true; more; ) {
    let count = 0;
    for (const [key, value] of store.range({ from, to: "\u{10ffff}", limit: PAGE_KEYS })) {
      // The gateway's own words about itself and its devices; history is decoded when it is asked for.
      if (/^gateway\/(applied$|alerts$|device(-update)?\/)/.test(key)) JSON.parse(decoder.decode(value));
      from = `${key}\0`;
      count += 1;
    }
    more = count === PAGE_KEYS;
  }
  readBatches(store);
  await store.close();
}

check(process.argv[2] ?? "").then(
  () => process.exit(0),
  (error: unknown) => {
    console.error(String(error));
    process.exit(isTardigradeError(error) && error.code !== "STATE_CORRUPT" ? NOT_READ : 1);
  },
);
