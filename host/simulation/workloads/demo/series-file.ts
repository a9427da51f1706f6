/** Finds the CSV file that the demo's boards replay. */
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { packageRoot } from "../../../../boards/package-files.ts";
import { TardigradeError } from "../../../../protocols/error.ts";

/**
 * Daily weather from NOAA. It comes in a development dependency of 6 MB, so the build copies this one file
 * into the package, and adds its licence to the notices.
 */
export const SAMPLE_DATA = {
  source: "@observablehq/sample-datasets/weather.csv",
  packed: "dist/weather.csv",
};

/** Returns the given file, or else the sample data. Throws if it does not exist. */
export function seriesFile(given: string | undefined): string {
  const csv = given ?? sampleFile();
  if (!existsSync(csv))
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `There is no file ${csv}. --csv needs a CSV file with a header line.`,
    );
  return csv;
}

function sampleFile(): string {
  const packed = join(packageRoot(), SAMPLE_DATA.packed);
  if (existsSync(packed)) return packed;
  try {
    return createRequire(import.meta.url).resolve(SAMPLE_DATA.source);
  } catch (cause) {
    throw new TardigradeError(
      "DEPENDENCY_MISSING",
      "The demo needs the sample data and the compiler of the package tardigrade. Install that package.",
      { cause },
    );
  }
}
