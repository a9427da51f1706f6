/**
 * The reviewed list of results that today's code has corrected since the last release. An entry stays only if the old
 * result was wrong. Empty the list when you pin a release.
 *
 * An entry tests as narrowly as it can, because all that it matches is hidden. It may allow a new kind of alert, but never
 * a whole kind of missing actions or alerts.
 */
import type { Correction } from "./judge.ts";

export const CORRECTIONS: readonly Correction[] = [];
