/** Checks a next step against the command line's declarations, without running it. */
import type { Command } from "commander";
import { buildProgram } from "../../../host/cli/main.ts";
import { parse } from "../parse-command.ts";

export function isOurs(step: string): boolean {
  return /^(npx )?tardi /.test(step);
}

/** Fails unless the step parses. An ellipsis may stand for a value, for a group of commands or for nothing. */
export async function parseStep(step: string): Promise<void> {
  const words = step.replace(/^(npx )?tardi /, "").split(/ +/);
  const refusals: unknown[] = [];
  for (const filled of fillingsOf(words, buildProgram(), [])) {
    try {
      await parse(filled);
      return;
    } catch (error) {
      refusals.push(error);
    }
  }
  throw refusals[0];
}

function fillingsOf(words: readonly string[], command: Command, before: readonly string[]): string[][] {
  const [word, ...rest] = words;
  if (word === undefined) return [[...before]];
  const candidates = word.includes("…") ? valuesBetween(before.at(-1), rest[0], command) : [word];
  return candidates.flatMap((value) => {
    const child = command.commands.find((one) => one.name() === value);
    return fillingsOf(rest, child ?? command, value === "" ? before : [...before, value]);
  });
}

function valuesBetween(
  last: string | undefined,
  next: string | undefined,
  command: Command,
): readonly string[] {
  const option = command.options.find(({ long }) => long === last);
  if (option?.required) return [option.argChoices?.[0] ?? "1"];
  const parents = command.commands.filter((child) => child.commands.some((one) => one.name() === next));
  return parents.length > 0 ? parents.map((child) => child.name()) : ["", "1"];
}
