/** Checks a command line against the program, without running it. */
import type { Command } from "commander";
import { buildProgram } from "../../host/cli/main.ts";

export function descendantsOf(command: Command): readonly Command[] {
  return command.commands.flatMap((child) => [child, ...descendantsOf(child)]);
}

/** Parses a command line without running the command, and returns what it printed. */
export async function parse(words: readonly string[]): Promise<string> {
  let printed = "";
  const write = (text: string) => {
    printed += text;
  };
  const program = buildProgram((root) =>
    root.exitOverride().configureOutput({ writeOut: write, writeErr: write, getOutHelpWidth: () => 80 }),
  );
  for (const command of descendantsOf(program))
    if (command.commands.length === 0 && command.name() !== "help") command.action(() => {});
  await program.parseAsync(words, { from: "user" }).catch((error) => {
    if (error.exitCode !== 0) throw new Error(printed, { cause: error });
  });
  return printed;
}
