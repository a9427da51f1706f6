/** Reports the boards that have returned to their previous firmware by themselves, because the app kept crashing. */
import { firmwareOf } from "../../data/state/device-firmware.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { nameOf } from "../../data/state/summary.ts";
import type { Findings } from "../findings.ts";

/** `lastCrash` is what the device's latest crash said. It can arrive late, if the board was offline. */
export function lookAtRollback(findings: Findings, row: DeviceRow, lastCrash: string | undefined): void {
  const key = `rollback ${row.id}`;
  const firmware = firmwareOf(row);
  const reverted = firmware?.reverted;
  const known = findings.conditions.get(key);
  // A board whose previous image was damaged still runs the release, and APP_ISOLATED reports that.
  if (reverted?.code !== "UPDATE_STOPPED" || reverted.sequence === firmware?.sequence) {
    if (known !== undefined) findings.clear(key);
    return;
  }
  const summary =
    known?.summary ??
    `${nameOf(row)} has left ${releaseName(row, reverted.sequence)}, which kept crashing, and runs ${row.version} again`;
  const cause = known?.cause ?? lastCrash;
  findings.ofDevice(key, row, {
    code: "FIRMWARE_ROLLED_BACK",
    summary,
    ofMany: "have left a release that kept crashing",
    // The latest change is the rollback itself, which is not to blame.
    suspect: "",
    ...(cause !== undefined && { cause, version: "with its cause" }),
  });
}

/** The board names only the sequence number. The last boot that greeted before this one ran that release. */
function releaseName(row: DeviceRow, sequence: number): string {
  const before = row.boots.findLast(({ boot, isEstimated }) => boot < row.helloBoot && !isEstimated);
  return before?.app === undefined || before.version === row.version
    ? `the release with the sequence number ${sequence}`
    : `${before.app} ${before.version}`;
}
