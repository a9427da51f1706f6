/**
 * Orders the test files by their tags. A fresh clone knows no durations, so Vitest would go by a file's size,
 * and a short file that runs for a minute could end alone while a core is idle.
 */
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { readTestFile } from "../../scripts/testing/test-files.ts";

export class LongFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files))
      .map((file) => ({ file, rank: rankOf(file) }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ file }) => file);
  }
}

function rankOf({ moduleId }: TestSpecification): number {
  const { tags, needs } = readTestFile(moduleId);
  // A worker is kept only while the next file shares processes too, so the others must not come between.
  if (tags.includes("own-process")) return 0;
  if (tags.includes("long") || tags.includes("main-job")) return 1;
  return tags.length + needs.length > 0 ? 2 : 3;
}
