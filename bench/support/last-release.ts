/** The last release as a peer. */
import { join } from "node:path";
import { builtRelease, hasRelease } from "../../test/released/built-release.ts";
import { LAST_VERSION } from "../../test/released/versions.ts";

export const LAST_RELEASE = { name: "Tardigrade", version: LAST_VERSION } as const;

export function hasLastRelease(): boolean {
  return hasRelease(LAST_VERSION);
}

/** Returns the folder that has its sources and its dist/cli.js. */
export function lastRelease(say: (text: string) => void): string {
  return builtRelease(LAST_VERSION, say);
}

export function lastReleaseCli(say: (text: string) => void): string {
  return join(lastRelease(say), "dist/cli.js");
}
