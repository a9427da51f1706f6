/** Three example apps, each with the changes that people make, as releases. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildApp } from "../../boards/toolchain/build.ts";
import type { SigningKey } from "../../boards/toolchain/release/keys.ts";
import { makeRelease } from "../../boards/toolchain/release/make.ts";
import { ROOT } from "../support/child.ts";

type Edit = readonly [before: string, after: string];

export const CHANGES = {
  greenhouse: {
    "a constant": ["SAMPLE_MS = 1000", "SAMPLE_MS = 2000"],
    "an added line": [
      "  soilMoisture.record(percent);\n",
      '  soilMoisture.record(percent);\n  if (percent === undefined) event("probe-lost", { severity: "warning" });\n',
    ],
  },
  heating: {
    "a constant": ["WATER_CELSIUS_MAX = 50", "WATER_CELSIUS_MAX = 45"],
    "an added line": [
      "  pump.write(isWaterSafe",
      '  if (pump.isOn && !isWaterSafe) event("water-too-hot", { severity: "warning" });\n  pump.write(isWaterSafe',
    ],
  },
  "energy-meter": {
    "a constant": ["PULSES_A_KWH = 1000", "PULSES_A_KWH = 800"],
    "an added line": [
      "  voltage.record(",
      '  if (registers === undefined) console.log("The SDM120 does not answer.");\n  voltage.record(',
    ],
  },
} as const satisfies Record<string, Record<string, Edit>>;

/** Returns the release of an example. With an edit, it has the next version and sequence. */
export async function releaseOfExample(
  name: string,
  options: { readonly key: SigningKey; readonly boards: readonly string[]; readonly edit?: Edit },
): Promise<Uint8Array> {
  const { key, boards, edit } = options;
  const folder = mkdtempSync(join(ROOT, "build", "update-"));
  try {
    cpSync(join(ROOT, "firmware/apps", name), folder, { recursive: true });
    const path = join(folder, "app.ts");
    if (edit !== undefined) {
      replaceIn(path, edit);
      replaceIn(join(folder, "app.json"), ['.0",', '.1",']);
    }
    const app = await buildApp({ path, board: "virtual", takesUpdates: true, savesFlash: true });
    return await makeRelease(app, {
      key,
      boards,
      sequence: edit === undefined ? 1_800_000_000 : 1_800_086_400,
    });
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function replaceIn(path: string, [before, after]: Edit): void {
  const text = readFileSync(path, "utf8");
  if (!text.includes(before)) throw new Error(`${path} no longer has the text ${before}.`);
  writeFileSync(path, text.replace(before, after));
}
