// @module-tag release
// @needs namespaces
/** The data folders of each release open whole. data-folders.ts made them, and says what they hold. */
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { runIsolated } from "../support/namespaces.ts";
import { MAIN, ROOT } from "../support/processes.ts";
import { IS_HUNT } from "../support/tier.ts";
import { releasedSince } from "./versions.ts";

const VERSIONS = releasedSince("0.2.0");
const KINDS = [
  ["gateway", "1"],
  ["site", "3"],
] as const;

describe.each(VERSIONS)("version %s", (version) => {
  const archiveOf = (name: string): string => join(ROOT, `test/fixtures/released/${name}-${version}.tar.gz`);

  // A site needs three servers, so the short run opens the newest site, and the gateways of the older versions.
  test.each(KINDS.filter(([name]) => IS_HUNT || (name === "site") === (version === VERSIONS.at(-1))))(
    "a %s keeps its readings, shadow and credentials, and forwards the rest once",
    async (name, nodes) => {
      const program = join(import.meta.dirname, "data-folders.ts");
      const ran = await runIsolated([process.execPath, program, "check", MAIN, nodes, archiveOf(name)]);
      expect(ran.stdout, ran.stderr).toBe("480 stored, 320 forwarded\n");
    },
  );
});
