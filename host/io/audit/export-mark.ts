/** Mark of how far the audit was exported: files before it may be deleted to make room. */
import { join } from "node:path";
import { changeText, readText } from "../access-store.ts";
import { inOrder } from "./chain.ts";

const FILE = "audit-read.json";

export interface AuditExportMark {
  /** Newest closed file that was taken out. */
  readonly upTo: string;
  /** An export that begins there leaves nothing out. */
  readonly untilMs: number;
}

export function readExportMark(folder: string): AuditExportMark | undefined {
  try {
    const { upTo, untilMs } = JSON.parse(readText(join(folder, FILE)) ?? "") as Partial<AuditExportMark>;
    return typeof upTo === "string" && typeof untilMs === "number" ? { upTo, untilMs } : undefined;
  } catch {
    return undefined;
  }
}

export function saveExportMark(folder: string, read: AuditExportMark): Promise<void> {
  return changeText(join(folder, FILE), async () => {
    const before = readExportMark(folder);
    const isNewer = before === undefined || inOrder(before.upTo, read.upTo) < 0;
    return { text: JSON.stringify(isNewer ? read : before), result: undefined };
  });
}
