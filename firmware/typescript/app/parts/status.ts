/** Turns the status of one of the SDK's drivers into a boolean. */
import * as sdk from "tardigrade/firmware";

/** Reports a call that the driver did not accept. The driver itself reports the failures of its part. */
export function succeeded(status: number, name: string): boolean {
  if (status === -sdk.PART_BUSY || status === -sdk.ARGUMENT) sdk.reportError(-status, name);
  return status >= 0;
}
