/**
 * `tardi repair`: what is damaged or set aside in a gateway's data folder, and what can be done about it. It
 * changes nothing unless it is told to, and deletes nothing then either.
 */
import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { open } from "node:fs/promises";
import { join, resolve } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import { SavedRows } from "../../gateway/state/saved-rows.ts";
import { systemClock } from "../../io/clock.ts";
import { nodeDisk } from "../../io/disk.ts";
import { renameWhenFreeSync } from "../../io/machine/busy-files.ts";
import { createLogger } from "../../observe/logger.ts";
import { BLOCKS_PREFIX } from "../../store/history/batches.ts";
import { mergeAll } from "../../store/history/merge.ts";
import { clockOf, salvageBlock, salvageChunk } from "../../store/history/salvage.ts";
import { entriesOfPages } from "../../store/lmdb-pages.ts";
import { examineLog } from "../../store/read-only-log.ts";
import type { StateStore } from "../../store/state-store.ts";
import { green, print, printJson, progress, red, table, yellow } from "../../terminal/output.ts";
import { DATABASE, isStateWhole, openState } from "./state-database.ts";

/** What a fresh start moves away; users, keys, the audit and the stamps' bound stay. */
const DATA = ["log", "state", "forwarder"] as const;
const HISTORY = "readings/";
const CLOCK = "readings/clock/";
/** History of both formats, and devices that the log says nothing of any more. */
const SALVAGED = [HISTORY, BLOCKS_PREFIX, "history/", "gateway/device/"];
const BATCH = 500;
const READ_BYTES = 64 * 2 ** 20;

interface Part {
  readonly part: string;
  readonly isWhole: boolean;
  readonly found: string;
  readonly remedy: string;
}

export async function repairCommand(
  folder: string,
  options: {
    readonly salvage?: boolean;
    readonly fresh?: boolean;
    readonly merge?: boolean;
    readonly json?: boolean;
  },
): Promise<number> {
  const data = resolve(folder);
  if (!existsSync(join(data, "log")) && !existsSync(join(data, "state")))
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `${folder} is not a gateway's data folder; give the right one with --data or --config.`,
    );
  // A running gateway has both.
  const locks = [await nodeDisk(data).lock("lock"), await nodeDisk(data).lock("log/lock")];
  try {
    if (options.fresh) await startAfresh(data);
    if (options.salvage) await salvage(data);
    if (options.merge) await merge(data);
    const parts = [await logPart(data), await statePart(data), ...asidePart(data)];
    if (options.json) printJson({ data, parts });
    else
      print(
        table(
          ["part", "", "found", "what to do"],
          parts.map(({ part, isWhole, found, remedy }) => [
            part,
            isWhole ? green("whole") : part === "set aside" ? yellow("kept") : red("damaged"),
            found,
            remedy,
          ]),
        ),
      );
    return parts.every(({ isWhole }) => isWhole) ? 0 : 1;
  } finally {
    for (const lock of locks) await lock.release();
  }
}

/** Reads as a start does, and writes nothing. */
async function logPart(data: string): Promise<Part> {
  const { damage = [], records = 0, segments = [] } = (await examineLog(nodeDisk(data), "log")) ?? {};
  const places = damage.map(({ segment, position, bytes }) => `${bytes} bytes of ${segment} at ${position}`);
  const found = `${records} records in ${segments.length} segments`;
  return {
    part: "log",
    isWhole: damage.length === 0,
    found: damage.length === 0 ? found : `${found}; unreadable: ${places.join(", ")}`,
    remedy:
      damage.length === 0
        ? ""
        : "check the disk; the gateway runs with the rest of the log, and retention deletes the damaged segment in time",
  };
}

async function statePart(data: string): Promise<Part> {
  const isWhole = !existsSync(join(data, "state/data.mdb")) || (await isStateWhole(join(data, "state")));
  return {
    part: "state",
    isWhole,
    found: isWhole ? "readable from end to end" : "cannot be read from end to end",
    remedy: isWhole
      ? ""
      : "start the gateway, which moves the damaged state aside and rebuilds it from the log",
  };
}

function asidePart(data: string): Part[] {
  const states = readdirSync(data).filter((name) => /^state\.set-aside-/.test(name));
  const segments = readdirSync(join(data, "log")).filter((name) => name.endsWith(".set-aside"));
  const of = (found: string, remedy: string) => ({ part: "set aside", isWhole: false, found, remedy });
  return [
    ...states.map((name) => of(name, "run with --salvage to recover its readable history")),
    ...segments.map((name) =>
      of(`log/${name}`, "it belongs to a different log; delete it if you do not need it"),
    ),
  ];
}

async function startAfresh(data: string): Promise<void> {
  const to = join(data, `set-aside-${new Date().toISOString().replaceAll(/[:.]/g, "-")}`);
  mkdirSync(to);
  for (const name of DATA)
    if (existsSync(join(data, name))) renameWhenFreeSync(join(data, name), join(to, name));
  mkdirSync(join(data, "log"));
  print(
    `The old log and state were moved to ${to}, and the gateway will start empty. Users, keys and the audit log are kept.`,
  );
}

/** Leaves the state in the form that version 0.2.0 reads. */
async function merge(data: string): Promise<void> {
  const clock = systemClock();
  const { store, close } = await openState(data, { clock, logger: createLogger({ level: "warn", clock }) });
  try {
    const line = progress("Merging recent readings into the history");
    const rows = new SavedRows();
    rows.load(store);
    await store.transaction((transaction) => rows.saveInFull(transaction));
    await mergeAll(store);
    await store.flush();
    line.done("done");
  } finally {
    await close();
  }
}

async function salvage(data: string): Promise<void> {
  const names = readdirSync(data).filter((name) => /^state\.set-aside-/.test(name));
  if (names.length === 0) return print("No state was set aside; there is nothing to salvage.");
  const clock = systemClock();
  const { store, close } = await openState(data, { clock, logger: createLogger({ level: "warn", clock }) });
  try {
    for (const name of names) {
      const line = progress(`Reading ${name}`);
      const added = await salvageFrom(join(data, name), store);
      renameWhenFreeSync(join(data, name), join(data, name.replace("set-aside", "salvaged")));
      line.done(`${added} readings and aggregates recovered`);
    }
  } finally {
    await close();
  }
}

async function salvageFrom(path: string, store: StateStore): Promise<number> {
  const found = entriesOfPages(await readAll(join(path, DATABASE)), SALVAGED);
  const offMs = new Map<number, number>();
  for (const [key, value] of found)
    if (key.startsWith(CLOCK))
      offMs.set(
        Number(key.slice(CLOCK.length)),
        new DataView(value.buffer, value.byteOffset).getFloat64(0, true),
      );
  const entries = [...found].filter(([key]) => !key.startsWith(CLOCK));
  // Roll-ups first: they are compared with what is there, which readings would change.
  const isRollup = (key: string): boolean => /^readings\/([hm]\/|open\/.*\/[hm][^/]*$)/.test(key);
  // Blocks last: a free page may still hold one that was merged into the chunks.
  const rankOf = (key: string): number => Number(key.startsWith(BLOCKS_PREFIX)) - Number(isRollup(key));
  entries.sort(([a], [b]) => rankOf(a) - rankOf(b));
  let added = 0;
  for (let from = 0; from < entries.length; from += BATCH)
    await store.transaction((transaction) => {
      for (const [key, chunk] of entries.slice(from, from + BATCH)) {
        if (key.startsWith(BLOCKS_PREFIX)) added += salvageBlock(transaction, { key, block: chunk, offMs });
        else if (key.startsWith(HISTORY)) {
          const off = offMs.get(clockOf(chunk)) ?? 0;
          added += salvageChunk(transaction, { key, chunk, offMs: off });
        } else if (transaction.get(key) === undefined) transaction.put(key, chunk);
      }
    });
  return added;
}

/** Reads a file of any size: readFile() refuses more than 2 GiB. */
async function readAll(path: string): Promise<Uint8Array> {
  const file = await open(path);
  try {
    const bytes = new Uint8Array((await file.stat()).size);
    for (let at = 0; at < bytes.length; ) {
      const { bytesRead } = await file.read(bytes, at, Math.min(READ_BYTES, bytes.length - at), at);
      if (bytesRead === 0) break;
      at += bytesRead;
    }
    return bytes;
  } finally {
    await file.close();
  }
}
