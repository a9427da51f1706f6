/** Secrets are typed unseen, or piped: arguments stand in the list of processes and the shell's history. */
import { createInterface } from "node:readline";
import { TardigradeError } from "../../protocols/error.ts";
import { inputLines } from "./access/first-line.ts";

/** A line for each question. */
export async function askSecrets(questions: readonly string[]): Promise<readonly string[]> {
  const { stdin, stderr } = process;
  // Without an output it echoes nothing.
  const reader = stdin.isTTY ? createInterface({ input: stdin, terminal: true, historySize: 0 }) : undefined;
  const lines = reader?.[Symbol.asyncIterator]() ?? inputLines();
  const answers: string[] = [];
  try {
    for (const question of questions) {
      if (stdin.isTTY) stderr.write(`${question}: `);
      const { done, value } = await lines.next();
      if (stdin.isTTY) stderr.write("\n");
      if (done)
        throw new TardigradeError(
          "ARGUMENT",
          `Nothing was changed, because standard input had no line for "${question}".`,
        );
      answers.push(value);
    }
    return answers;
  } finally {
    reader?.close();
    await lines.return?.(undefined);
  }
}

export function passwordQuestions(network: string, device: string): readonly string[] {
  return [`Password of the network ${network}`, `Password of the device ${device}`];
}
