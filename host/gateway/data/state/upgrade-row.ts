/**
 * Brings a device's row to today's shape, so that no other code has to know what earlier versions left out. Every
 * stored row passes through here: one of a checkpoint, one that introduces a device in a log, and one of another node.
 */
import { splitVersion } from "../../../../protocols/revision.ts";
import { lifeOfIds } from "../ingest/life.ts";
import { withoutLiveStates } from "./app-states.ts";
import type { DeviceRow } from "./device-row.ts";

type Added = "numbers" | "arguments" | "stopped" | "label" | "chipId" | "journalId" | "life";

/** A row as any version has stored it. */
export type StoredRow = Omit<DeviceRow, Added> & Partial<Pick<DeviceRow, Added>>;

export function parseRow(json: string): DeviceRow {
  return upgradeRow(JSON.parse(json) as StoredRow);
}

/** A row of today keeps its fields and their order, on which the next checkpoint relies (row-update.ts). */
export function upgradeRow(stored: StoredRow): DeviceRow {
  const { stopped = 0, label = "", chipId = "", journalId = 0, lifeJournalId = 0 } = stored;
  // Version 0.1.0 kept only the last sequence number.
  const { numbers = stored.seq > 0 ? [{ boot: stored.boot, to: stored.seq }] : [] } = stored;
  // Version 0.3.0 knew no lives, and kept a later version's unchanged when a board was replaced.
  const life = lifeJournalId === journalId ? stored.life : undefined;
  const row: DeviceRow = {
    ...stored,
    // Up to version 0.6.0, the hardware revision stayed in the version.
    ...splitVersion(stored.version),
    numbers,
    arguments: stored.arguments ?? [],
    stopped,
    label,
    chipId,
    journalId,
    life: life ?? lifeOfIds(chipId, journalId),
    lifeJournalId: journalId,
  };
  // Up to version 0.6.0, a stopped app's last states were kept.
  if (stopped !== 0) row.reported = withoutLiveStates(row.reported);
  // Version 0.3.0 kept the forwarded numbers of a replaced board, which would hide the messages of its successor.
  if (life === undefined && row.forwarded !== undefined)
    row.forwarded = row.forwarded.flatMap((one) => {
      const reached = numbers.find(({ boot }) => boot === one.boot);
      return reached === undefined ? [] : { ...one, to: Math.min(one.to, reached.to) };
    });
  return row;
}
