/** Tries generated mutants of the core. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { type CoreResult, runCore } from "./mutants-core.ts";

const { values: options } = parseArgs({
  options: {
    operators: { type: "string" },
    seed: { type: "string", default: "1" },
    file: { type: "string" },
    json: { type: "string" },
  },
});
const folder = mkdtempSync(join(tmpdir(), "tardi-mutants-"));
try {
  const count = Number(options.operators ?? 240);
  const core = await runCore({ count, seed: Number(options.seed), file: options.file ?? "", folder });
  if (options.json !== undefined) writeFileSync(options.json, `${JSON.stringify({ core }, null, 2)}\n`);
  printCore(core);
} finally {
  rmSync(folder, { recursive: true, force: true });
}

function printCore(results: readonly CoreResult[]): void {
  const survivors = results.filter(({ outcome }) => outcome !== "caught");
  for (const { place, change, text, outcome, note } of survivors)
    console.log(`${outcome}  ${place}  ${change}\n    ${text}${note === "" ? "" : `\n    ${note}`}`);
  const caught = results.length - survivors.length;
  const explained = survivors.filter(({ outcome }) => outcome === "explained").length;
  const counted = results.length - explained;
  const share = (of: number) => (of === 0 ? "-" : `${((100 * caught) / of).toFixed(1)} %`);
  console.log(
    `mutants by rule: ${caught} of ${results.length} caught, ${share(results.length)}; without the ${explained} that are explained, ` +
      `${caught} of ${counted}, ${share(counted)}`,
  );
}
