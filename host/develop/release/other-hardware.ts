/** Keeps a release file that a new one would replace, if it is the only build for some hardware. */
import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { readRelease } from "../../../boards/toolchain/release/file.ts";
import type { ReleaseInfo } from "../../../protocols/manifest.ts";
import type { BuildNeeds } from "../../../protocols/release-needs.ts";
import { writeNamedFile } from "./write-file.ts";

/** Copies the file at `out` if it has a build whose revision or pins `next` lacks. Returns the warning about that. */
export function keepOtherHardware(out: string, next: Pick<ReleaseInfo, "needs">): string[] {
  const before = releaseAt(out);
  const served = new Set(next.needs?.map(hardwareOf));
  const lost = before?.needs.find((build) => !served.has(hardwareOf(build)));
  if (before === undefined || lost === undefined) return [];
  const copy = `${out.replace(/\.wasm$/, "")}.${hash("sha256", before.file).slice(0, 12)}.wasm`;
  writeNamedFile(copy, before.file);
  const hasItsRevision = next.needs?.some(({ revision }) => revision === lost.revision);
  const what =
    hasItsRevision || lost.revision === undefined ? "other pins" : `the hardware revision ${lost.revision}`;
  return [
    `${out} held a build for ${what}, which is now kept as ${copy}. If your boards differ in their pins, give each kind a revision in app.json, and release them together.`,
  ];
}

function hardwareOf({ revision, pins }: BuildNeeds): string {
  return JSON.stringify([revision, pins.map(({ pin, use }) => `${pin} ${use}`).sort()]);
}

function releaseAt(path: string): { file: Uint8Array; needs: readonly BuildNeeds[] } | undefined {
  try {
    const file = readFileSync(path);
    return { file, needs: readRelease(file).needs ?? [] };
  } catch {
    // There is no file, or it is no release that a board could take.
    return undefined;
  }
}
