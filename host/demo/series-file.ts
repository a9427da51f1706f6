/** Finds the CSV file that the demo's boards replay. */
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { TardigradeError } from "../../protocols/error.ts";

/** Returns the given file, or else the sample data. Throws if it does not exist. */
export function seriesFile(given: string | undefined): string {
  const csv = given ?? weatherCsv();
  if (!existsSync(csv))
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `There is no file ${csv}. --csv needs a CSV file with a header line.`,
    );
  return csv;
}

function weatherCsv(): string {
  try {
    return createRequire(import.meta.url).resolve("@observablehq/sample-datasets/weather.csv");
  } catch (cause) {
    throw new TardigradeError(
      "DEPENDENCY_MISSING",
      "The sample data is not installed. Give your own with --csv FILE --column NAME:LOW:HIGH, or run " +
        "npm install @observablehq/sample-datasets.",
      { cause },
    );
  }
}
