/** Lines of standard input, for as long as a command runs. */
import { createInterface } from "node:readline";
import type { Ending } from "../../terminal/ending.ts";

/** One at a time. The end of the input ends nothing: in CI there is none. */
export async function eachTypedLine(ending: Ending, take: (line: string) => unknown): Promise<void> {
  const lines = createInterface({ input: process.stdin });
  void ending.over.then(() => process.stdin.destroy());
  for await (const line of lines) if (!ending.isOver) await take(line);
}
