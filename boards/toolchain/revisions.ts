/**
 * Hardware revisions of one app. app.json names an entry file for each, which passes its pins to the shared code. So
 * a path says which revision is meant, and everything that takes an app's path works for a revision too.
 */
import { dirname, join } from "node:path";
import { TardigradeError } from "../../protocols/error.ts";
import { type Manifest, readManifest } from "./manifest.ts";

/** Returns the entry file of a revision of the app at `path`, or `path` if none is asked for. Throws BUILD_MANIFEST. */
export function revisionPath(path: string, revision: string | undefined): string {
  if (revision === undefined) return path;
  const { name, revisions } = readManifest(path);
  if (revisions !== undefined && Object.hasOwn(revisions, revision))
    return join(dirname(path), revisions[revision] as string);
  throw new TardigradeError(
    "BUILD_MANIFEST",
    revisions === undefined
      ? `${name} has no hardware revisions. Leave the revision out, or add "revisions" to app.json.`
      : `${name} has no revision "${revision}". Its revisions are ${Object.keys(revisions).join(", ")}.`,
  );
}

/** Returns the entry file of each revision, or only `path` if the app has no revisions. */
export function revisionPaths(path: string): string[] {
  const { revisions } = readManifest(path);
  return revisions === undefined ? [path] : Object.values(revisions).map((file) => join(dirname(path), file));
}

/** Throws BUILD_MANIFEST if the app has revisions, and none is chosen. A guess could drive the wrong pins. */
export function checkRevisionIsChosen({ name, revisions, revision }: Manifest): void {
  if (revisions === undefined || revision !== undefined) return;
  const names = Object.keys(revisions);
  throw new TardigradeError(
    "BUILD_MANIFEST",
    `${name} has a build for each hardware revision (${names.join(", ")}), so choose one. ` +
      `Add --revision ${names[0]} to the command, or { revision: "${names[0]}" } to the options in a test.`,
  );
}
