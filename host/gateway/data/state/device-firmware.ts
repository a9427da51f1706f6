/** The lasting part of a board's update status: what it runs, and not how far a download is. */

import { hexOf } from "../../../../protocols/bytes.ts";
import { errorCodeOf } from "../../../../protocols/error.ts";
import type { UpdateStatus } from "../../../../protocols/messages.generated.ts";
import { UPDATE_STATES } from "../../../../protocols/table.ts";
import type { DeviceFirmware } from "../../../model/service/updates.ts";
import type { DeviceRow } from "./device-row.ts";

export function firmwareOf(row: DeviceRow): DeviceFirmware | undefined {
  return row.takesUpdates ? row.firmware : undefined;
}

export function firmwareIn(status: UpdateStatus): DeviceFirmware {
  const {
    running,
    state,
    keyId,
    previous,
    failed,
    failedCode,
    repairs = 0,
    floor = 0,
    baseCrc = 0,
    appCrc,
  } = status;
  return {
    sequence: running,
    isOnTrial: UPDATE_STATES[state] === "trial",
    keyId: hexOf(keyId),
    ...(appCrc !== undefined && { image: { baseCrc, appCrc } }),
    ...(previous !== undefined && { previous }),
    ...(floor > running && { floor }),
    ...(repairs > 0 && { repairs }),
    ...(failedCode !== 0 && {
      reverted: { sequence: failed, code: errorCodeOf(failedCode) ?? String(failedCode) },
    }),
  };
}

/** The row may lag behind the log, so what a board says unasked is always logged. */
export function isFirmwareNews(row: DeviceRow | undefined, status: UpdateStatus): boolean {
  if (UPDATE_STATES[status.state] === "restarting") return false;
  return status.request === 0 || JSON.stringify(row?.firmware) !== JSON.stringify(firmwareIn(status));
}
