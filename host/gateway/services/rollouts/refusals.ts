/**
 * The refusals of a rollout's requests on which a program can act. Their error code is REQUEST_INVALID, on
 * which existing programs rely, so the code that tells them apart is in the context as `reason`.
 */
import { isTardigradeError, TardigradeError } from "../../../../protocols/error.ts";

const REASONS = ["UPLOAD_INCOMPLETE", "ALREADY_INSTALLED", "NO_DEVICE_FITS"] as const;

export type RefusalReason = (typeof REASONS)[number];

export function refusal(reason: RefusalReason, message: string): TardigradeError {
  return new TardigradeError("REQUEST_INVALID", message, { context: { reason } });
}

/** Returns the reason of a site's error, or undefined if it is any other error. */
export function refusalReasonOf(error: unknown): RefusalReason | undefined {
  if (!isTardigradeError(error) || error.code !== "REQUEST_INVALID") return undefined;
  return REASONS.find((one) => one === error.context.reason);
}
