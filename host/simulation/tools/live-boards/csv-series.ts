/** Reads the columns that boards replay, and warns of everything that the boards will not see as it is. */
import { readFile } from "node:fs/promises";
import type { Channel } from "../../../../boards/simulators/virtual/replay.ts";
import { savedText } from "../../../../protocols/saved-text.ts";
import { columnOf } from "../../../tables/column.ts";

export async function seriesOf(
  file: string,
  channels: readonly Channel[],
  warn: (text: string) => void,
): Promise<readonly Float64Array[]> {
  const csv = savedText(await readFile(file), { name: file });
  return channels.map(({ column, low, high }) => {
    const { numbers, missing, isNewestFirst } = columnOf(csv, column, { low, high });
    const subject = `${file}: column "${column}"`;
    if (missing.length > 0)
      warn(
        `${subject} has no number in ${missing.length} of ${missing.length + numbers.length} rows, first in ` +
          `line ${missing[0]}; the boards skip those rows.`,
      );
    const beyond = numbers.filter((number) => number < low || number > high);
    if (beyond.length > 0)
      warn(
        `${subject} is outside ${low} to ${high} in ${beyond.length} of ${numbers.length} rows, first with ` +
          `${beyond[0]}; the boards read those as the end of the scale.`,
      );
    if (!isNewestFirst) return numbers;
    warn(`${subject} has the newest row first; the boards replay it from the last row up.`);
    return numbers.toReversed();
  });
}
