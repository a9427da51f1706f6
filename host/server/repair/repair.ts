/**
 * `tardi repair`: what is damaged or set aside in a gateway's data folder, and what can be done about it. It
 * changes nothing unless it is told to, and deletes nothing then either.
 */

import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import { systemClock } from "../../io/clock.ts";
import { nodeDisk } from "../../io/disk.ts";
import { renameWhenFreeSync } from "../../io/machine/busy-files.ts";
import { createLogger } from "../../observe/logger.ts";
import { HISTORY_FOLDER } from "../../store/files/file-reader.ts";
import { type HistoryFiles, STEP_CHUNKS } from "../../store/files/history-files.ts";
import { scanChunks } from "../../store/files/shared-times.ts";
import { usesFiles } from "../../store/history/format.ts";
import { idOfName, spanOf } from "../../store/history/periods.ts";
import type { PageEntry } from "../../store/lmdb-pages.ts";
import type { StateStore } from "../../store/state-store.ts";
import { green, print, printJson, progress, red, table, yellow } from "../../terminal/output.ts";
import { markForRepair } from "../data/checked-lmdb.ts";
import { DamagedState, inBatches } from "../data/damaged-state.ts";
import type { Part } from "../data/part.ts";
import { salvageHistory } from "../data/salvage.ts";
import { openState } from "../data/state-database.ts";
import { CORRECTIONS, isAggregate, isReadable } from "../data/state-entries.ts";
import { checkFolder } from "./folder-check.ts";

/** What a fresh start moves away; users, keys, the audit and the stamps' bound stay. */
const DATA = ["log", "state", "forwarder"] as const;
/** Besides the history, these are salvaged: that of version 0.1, and devices that have left the log. */
const ALSO_SALVAGED = /^(history|gateway\/device)\//;

export async function repairCommand(
  folder: string,
  options: {
    readonly salvage?: boolean;
    readonly fresh?: boolean;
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
    const parts = [...(await checkFolder({ data, disk: nodeDisk(data), mode: "alone" })), ...asidePart(data)];
    for (const { part, isWhole } of parts) if (!isWhole) markForRepair(data, part);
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

async function salvage(data: string): Promise<void> {
  const names = readdirSync(data).filter((name) => /^state\.set-aside-/.test(name));
  if (names.length === 0) return print("No state was set aside; there is nothing to salvage.");
  const clock = systemClock();
  const { store, historyFiles, close } = await openState(data, {
    clock,
    logger: createLogger({ level: "warn", clock }),
  });
  try {
    for (const name of names) {
      const line = progress(`Reading ${name}`);
      const added = await salvageFrom(join(data, name), store, historyFiles);
      renameWhenFreeSync(join(data, name), join(data, name.replace("set-aside", "salvaged")));
      line.done(`${added} readings and aggregates recovered`);
    }
  } finally {
    await close();
  }
}

async function salvageFrom(
  path: string,
  store: StateStore,
  files: HistoryFiles | undefined,
): Promise<number> {
  using old = new DamagedState(path);
  const found = old.pages.anywhere(({ key, read }) => isReadable(key, read()));
  await inBatches(store, found, (transaction, { key, read }) => {
    if (ALSO_SALVAGED.test(key) && transaction.get(key) === undefined) transaction.put(key, read());
  });
  const corrections = found.filter(({ key }) => key.startsWith(CORRECTIONS));
  const disk = nodeDisk(join(path, HISTORY_FOLDER));
  let added = 0;
  // As in salvageHistory(), all aggregates come before the readings.
  for (const areAggregates of [true, false]) {
    for (const name of await disk.list(".")) {
      const period = idOfName(name)?.period;
      if (period === undefined || spanOf(period).stream.unitMs > 1 !== areAggregates) continue;
      const entries: PageEntry[] = [];
      const save = async (): Promise<void> => {
        added += await salvageHistory(store, [...entries.splice(0), ...corrections]);
      };
      const file = await disk.open(name);
      await scanChunks(file, async (some) => {
        if (entries.push(...some.map(([key, value]) => ({ key, read: () => value }))) >= STEP_CHUNKS)
          await save();
      }).finally(() => file.close());
      await save();
      await store.flush();
      if (usesFiles(store)) await files?.write(period, Date.now());
    }
    added += await salvageHistory(store, [
      ...found.filter(({ key }) => isAggregate(key) === areAggregates),
      ...corrections,
    ]);
  }
  return added;
}
