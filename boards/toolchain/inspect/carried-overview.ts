/** Reads the analysis that a release carries (release-analysis.ts), without loading the analyser. */
import type { UnsignedBuild } from "../release/build.ts";
import type { Overview } from "./inspect.ts";

/** Returns undefined for the releases of 0.7.0 and before, and for those of tests. */
export function carriedOverview({ analysis }: Pick<UnsignedBuild, "analysis">): Overview | undefined {
  return analysis && JSON.parse(Buffer.from(analysis).toString());
}
