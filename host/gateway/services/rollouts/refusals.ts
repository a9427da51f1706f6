/**
 * The refusals of a rollout's requests on which a program can act. Their error code is REQUEST_INVALID, on
 * which existing programs rely, so the code that tells them apart is in the context as `reason`.
 */
import { isTardigradeError, TardigradeError } from "../../../../protocols/error.ts";

const REASONS = ["UPLOAD_INCOMPLETE", "ALREADY_INSTALLED", "NO_DEVICE_FITS"] as const;

export type RefusalReason = (typeof REASONS)[number];

/** Sites of 0.3.0 send no reason. Fleet servers of 0.3.0 look for these words, so our messages keep them. */
const MESSAGES_OF_0_3_0: Partial<Record<RefusalReason, RegExp>> = {
  UPLOAD_INCOMPLETE: /; upload (the file|it) again from the beginning\.$/,
  ALREADY_INSTALLED: /^\S+ runs .* already\.$/,
};

export function refusal(reason: RefusalReason, message: string): TardigradeError {
  return new TardigradeError("REQUEST_INVALID", message, { context: { reason } });
}

/** Returns the reason of a site's error, or undefined if it is any other error. */
export function refusalReasonOf(error: unknown): RefusalReason | undefined {
  if (!isTardigradeError(error) || error.code !== "REQUEST_INVALID") return undefined;
  const { reason } = error.context;
  return REASONS.find((one) =>
    reason === undefined ? MESSAGES_OF_0_3_0[one]?.test(error.message) : one === reason,
  );
}
