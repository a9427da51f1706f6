/**
 * The release files of 0.7.0 and before. One without hardware revisions is a single build (../build.ts), whose sections
 * may be deflated under names that begin with tardigrade.deflated. One with revisions has its builds in the section
 * tardigrade.revisions, compressed with Brotli.
 */
import { brotliDecompressSync, inflateRawSync } from "node:zlib";
import { customSection } from "../../wasm/edit.ts";
import { type StoredBuild, sectionIn, storedBuildsIn } from "../build.ts";

/** These are the limits that 0.7.0 had. */
const INFLATED_BYTES_MAX = 4 * 2 ** 20;
const REVISIONS_BYTES_MAX = 16 * 2 ** 20;

const NOTICE = "This release needs a later version than 0.7.0, so upgrade Tardigrade on the gateway first";

/** A gateway of 0.7.0 or before looks for this section, and quotes the unknown key in its refusal. */
export const NOTICE_FOR_EARLIER_GATEWAYS: Uint8Array = customSection(
  "tardigrade.release",
  Buffer.from(JSON.stringify({ manifest: { [NOTICE]: true } })),
);

export function earlierBuildsIn(file: Uint8Array<ArrayBuffer>, module: WebAssembly.Module): StoredBuild[] {
  const revisions = sectionIn(module, "revisions");
  if (revisions !== undefined)
    return storedBuildsIn(brotliDecompressSync(revisions, { maxOutputLength: REVISIONS_BYTES_MAX }));
  let roomBytes = INFLATED_BYTES_MAX;
  const inflated = (name: string): Uint8Array | undefined => {
    const deflated = sectionIn(module, `deflated.${name}`);
    if (deflated === undefined) return undefined;
    const content = new Uint8Array(inflateRawSync(deflated, { maxOutputLength: roomBytes }));
    roomBytes -= content.length;
    return content;
  };
  return [{ bytes: file, section: (name) => sectionIn(module, name) ?? inflated(name) }];
}
