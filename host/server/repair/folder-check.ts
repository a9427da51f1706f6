/** Reads everything in a data folder, and says what is damaged. It changes nothing. */

import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { isTardigradeError } from "../../../protocols/error.ts";
import { checkAudit, lossesAmong } from "../../io/audit/check.ts";
import type { Disk } from "../../io/seams.ts";
import { HISTORY_FOLDER } from "../../store/files/file-reader.ts";
import { scanSortedFile } from "../../store/files/sorted-file.ts";
import { describePeriod, idOfName, MARKS } from "../../store/history/periods.ts";
import { DATABASE } from "../../store/lmdb-state.ts";
import { examineLog } from "../../store/read-only-log.ts";
import { isStateWhole } from "../data/checked-lmdb.ts";
import type { Part } from "../data/part.ts";
import { REPLACE_NODE } from "../data/replica-state.ts";
import { damagedSmallFiles } from "../data/small-files.ts";

export interface FolderCheck {
  readonly data: string;
  /** Reads the logs in that folder. */
  readonly disk: Disk;
  readonly mode: "beside" | "alone";
}

const PLACES_MAX = 3;
const STATE_REMEDY = "start the gateway, which repairs it from the log and the other nodes";
const LOG_REMEDIES: Readonly<Record<string, string>> = {
  log: "check the disk; history that was already saved is not affected, the gateway runs with the rest of the log, and retention deletes the damaged segment in time",
  broker: "check the disk; retained messages and sessions in that part are missing after a restart",
  "member/raft": REPLACE_NODE,
};

/** The log and the state are always listed, and other parts only if they are damaged. */
export async function checkFolder(check: FolderCheck): Promise<Part[]> {
  const { data } = check;
  const first = [await logPart(check, "log"), await statePart(check, "state", STATE_REMEDY)];
  const others = [await statePart(check, "member/state", REPLACE_NODE), ...(await damagedFiles(check))];
  for (const folder of ["member/raft", ...readdirSync(data)])
    if (folder !== "log" && (await hasSegments(check.disk, folder)))
      others.push(await logPart(check, folder));
  const rest = await confirmed(async () => [...damagedSmallFiles(data), ...auditParts(data)]);
  return [...first, ...others.filter(({ isWhole }) => !isWhole), ...rest];
}

/** A file that is being written can seem damaged, but not twice in the same way. */
async function confirmed<Finding>(find: () => Promise<readonly Finding[]>): Promise<readonly Finding[]> {
  const once = new Set((await find()).map((finding) => JSON.stringify(finding)));
  return once.size === 0 ? [] : (await find()).filter((finding) => once.has(JSON.stringify(finding)));
}

async function hasSegments(disk: Disk, folder: string): Promise<boolean> {
  const names = await disk.list(folder).catch((): readonly string[] => []);
  return names.some((name) => name.endsWith(".segment"));
}

async function logPart({ disk }: FolderCheck, part: string): Promise<Part> {
  let size = "";
  const places = await confirmed(async () => {
    try {
      const { damage = [], records = 0, segments = [] } = (await examineLog(disk, part)) ?? {};
      size = `${records} records in ${segments.length} segments`;
      return damage.map(({ segment, position, bytes }) => `${bytes} bytes of ${segment} at ${position}`);
    } catch (error) {
      return [(error as Error).message];
    }
  });
  if (places.length === 0) return { part, isWhole: true, found: size, remedy: "" };
  const remedy =
    LOG_REMEDIES[part] ?? "check the disk, and restore this folder from a backup before the next start";
  return { part, isWhole: false, found: `${size}; unreadable: ${listed(places)}`, remedy };
}

async function statePart({ data, mode }: FolderCheck, part: string, remedy: string): Promise<Part> {
  const isWhole = !existsSync(join(data, part, DATABASE)) || (await isStateWhole(join(data, part), mode));
  return {
    part,
    isWhole,
    found: isWhole ? "readable from end to end" : "it fails its checks",
    remedy: isWhole ? "" : remedy,
  };
}

/** A reader has marked a file if it found it missing, or found another file in its place. */
async function damagedFiles({ disk }: FolderCheck): Promise<Part[]> {
  const folder = `state/${HISTORY_FOLDER}`;
  const names = await disk.list(folder);
  const parts: Part[] = [];
  for (const name of new Set(names.map((one) => one.replace(MARKS.suspect, "")))) {
    const id = idOfName(name);
    if (id === undefined) continue;
    const file = await disk.open(`${folder}/${name}`).catch((error: unknown) => {
      // The gateway may have replaced the file since it was listed. A file that cannot be opened is not known to be sound.
      if (!isTardigradeError(error) || error.code !== "NOT_FOUND") throw error;
    });
    const isWhole =
      file === undefined || (await scanSortedFile(file).finally(() => file.close())) !== undefined;
    if (isWhole && !names.includes(name + MARKS.suspect)) continue;
    const found = `the ${describePeriod(id.period)} ${file === undefined ? "are missing" : "fail their checksums"}`;
    parts.push({ part: `${folder}/${name}`, isWhole: false, found, remedy: STATE_REMEDY });
  }
  return parts;
}

function auditParts(data: string): Part[] {
  const problems = lossesAmong(checkAudit(data).problems);
  const remedy = "check the disk and who has access to it, and take those entries from a backup";
  return problems.length === 0
    ? []
    : [{ part: "audit.log", isWhole: false, found: listed(problems), remedy }];
}

function listed(places: readonly string[]): string {
  return (
    places.slice(0, PLACES_MAX).join(", ") +
    (places.length > PLACES_MAX ? ` and ${places.length - PLACES_MAX} more` : "")
  );
}
