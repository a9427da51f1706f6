/** Searches, verifies and exports the audit log in a data folder. */

import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { resolve } from "node:path";
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import { checkAudit } from "../../io/audit/check.ts";
import { exportAudit, searchAudit } from "../../io/audit/search.ts";
import { auditCsv } from "../../observe/audit-csv.ts";
import { auditCommand } from "./local-actor.ts";

const OWNER_ONLY = 0o600;

export function searchAuditIn(
  data: string,
  query: Parameters<typeof searchAudit>[1],
): ReturnType<typeof searchAudit> {
  return searchAudit(auditFolder(data), query);
}

export function checkAuditIn(data: string): ReturnType<typeof checkAudit> {
  return checkAudit(auditFolder(data));
}

/** A misspelt folder must not be reported as an intact, empty log. */
function auditFolder(data: string): string {
  if (existsSync(data)) return resolve(data);
  throw new TardigradeError(
    "FILE_UNREADABLE",
    `There is no folder ${data}; give the gateway's data folder with --data or --config.`,
  );
}

/** Writes the entries as CSV, records that in the audit log, and returns their number. */
export async function exportAuditFile(
  data: string,
  file: string,
  range: { readonly fromMs?: number; readonly toMs?: number },
): Promise<number> {
  const folder = auditFolder(data);
  let count = 0;
  const counted = async function* () {
    for await (const entries of exportAudit(folder, range)) {
      count += entries.length;
      yield entries;
    }
  };
  await writeFile(file, auditCsv(counted()), { mode: OWNER_ONLY }).catch((cause: unknown) => {
    if (isTardigradeError(cause)) throw cause;
    throw new TardigradeError("DISK_IO", `${file} could not be written: ${(cause as Error).message}`, {
      cause,
    });
  });
  await auditCommand(data, "audit export", `${count} entries`);
  return count;
}
