/** Secrets are typed unseen, or piped: arguments stand in the list of processes and the shell's history. */
import { createInterface } from "node:readline";
import { TardigradeError } from "../../protocols/error.ts";

/** A line for each question. */
export async function askSecrets(questions: readonly string[]): Promise<readonly string[]> {
  const { stdin, stderr } = process;
  // Without an output it echoes nothing.
  const reader = createInterface({
    input: stdin,
    terminal: stdin.isTTY,
    historySize: 0,
    crlfDelay: Number.POSITIVE_INFINITY,
  });
  const lines = reader[Symbol.asyncIterator]();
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
      answers.push(value.replace(/^\uFEFF/, ""));
    }
    return answers;
  } finally {
    reader.close();
  }
}

export function passwordQuestions(network: string, device: string): readonly string[] {
  return [`Password of the network ${network}`, `Password of the device ${device}`];
}
