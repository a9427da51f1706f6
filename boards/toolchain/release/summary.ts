/** What a gateway and a fleet server list about a release file. */

import { hash } from "node:crypto";
import { usesLargeTables } from "../../definitions/app-limits.ts";
import { readRelease } from "./file.ts";
import { takesFirmware } from "./targets.ts";

export function summarizeRelease(file: Uint8Array) {
  const { name, version, sequence, capabilities, boards, key, nextKey, isFinal, builds, parts, needs } =
    readRelease(file);
  const withoutBase = boards.filter((board) => parts.get(board)?.manifest.baseBytes === 0);
  const bringsFirmware = boards.some((board) => takesFirmware(board) && !withoutBase.includes(board));
  const programs = builds.flatMap(({ symbols }) =>
    symbols ? { buildId: symbols.buildId, version: symbols.version } : [],
  );
  return {
    id: hash("sha256", file).slice(0, 12),
    name,
    version,
    sequence,
    capabilities,
    boards,
    key,
    nextKey,
    isFinal,
    ...(needs && { needs }),
    ...(bringsFirmware && { bringsFirmware }),
    ...(programs.length > 0 && { programs }),
    ...(builds.some(({ app }) => usesLargeTables(app.wasm)) && { needsLargeTablesOn: withoutBase }),
  };
}
