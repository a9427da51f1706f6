/**
 * A board's hardware revision is part of the version in its app's image, as build metadata of Semantic Versioning:
 * "1.2.0+hw.b". Every base passes that text on in its hello, so a board whose base is old reports its revision too.
 *
 * The board's side is firmware/system/update/manifest.ts.
 */

export const REVISION_NAME = /^[a-z0-9][a-z0-9.-]*$/;
export const REVISIONS_MAX = 8;
const MARK = "+hw.";

export interface VersionAndRevision {
  readonly version: string;
  readonly revision?: string | undefined;
}

export function versionWithRevision({ version, revision }: VersionAndRevision): string {
  return revision === undefined ? version : `${version}${MARK}${revision}`;
}

/** Takes apart what a board reports as its version. */
export function splitVersion(reported: string): VersionAndRevision {
  const at = reported.indexOf(MARK);
  const revision = reported.slice(at + MARK.length);
  return at > 0 && REVISION_NAME.test(revision)
    ? { version: reported.slice(0, at), revision }
    : { version: reported };
}
