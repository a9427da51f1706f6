/**
 * Builds an app for a test on the virtual board. Optimizing takes most of a build's time and changes no
 * result, so an app in TypeScript gets a draft, unless a draft would mislead.
 */
import { isTardigradeError } from "../../protocols/error.ts";
import type { EditOptions } from "./assemblyscript/compile.ts";
import { appFileOf, type BuiltApp, buildApp } from "./build.ts";
import { readManifest } from "./manifest.ts";

export async function buildForTest(
  path: string,
  { lastBuild, ...reading }: Pick<EditOptions, "beforeRead" | "lastBuild"> = {},
): Promise<BuiltApp> {
  const options = { path, board: "virtual", ...reading };
  // A draft in AssemblyScript has other routines of `Math`.
  if (readManifest(appFileOf(path)).language !== "typescript") return buildApp(options);
  const draft = await buildApp({ ...options, isDraft: true, lastBuild }).catch((error) => {
    if (!isTardigradeError(error) || error.code !== "BUILD_IMPORT") throw error;
  });
  // A draft does not count the stack, which a recursion can exhaust. It also imports what dead code calls.
  const isTrue =
    draft && !draft.isRecursive && draft.used.every((one) => draft.manifest.capabilities.includes(one));
  return isTrue ? draft : buildApp(options);
}
