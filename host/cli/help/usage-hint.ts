/**
 * What stands below a mistake on the command line: how the command is written, so that nobody has to ask a
 * second time.
 */
import type { Command } from "commander";

/** For the command and all below it. */
export function hintUsage(command: Command): void {
  command.showHelpAfterError(hintOf(command));
  for (const child of command.commands) hintUsage(child);
}

function hintOf(command: Command): string {
  const names = pathOf(command);
  const more = `Run ${names} --help for details.`;
  if (command.commands.length > 0) {
    const known = command.commands.map((child) => child.name()).join(", ");
    return `${names} has the commands ${known}. ${more}`;
  }
  const options = command.options.filter(({ hidden }) => !hidden);
  const needed = options.filter(({ mandatory }) => mandatory);
  const others = options.filter(({ mandatory }) => !mandatory).map(({ long, short }) => long ?? short);
  const words = command.registeredArguments.map((argument) => {
    const name = `${argument.name()}${argument.variadic ? "..." : ""}`;
    return argument.required ? `<${name}>` : `[${name}]`;
  });
  return [
    `Usage: ${[names, ...words, ...needed.map(({ flags }) => flags)].join(" ")}`,
    ...needed.map(({ flags, description }) => `  ${flags}: ${description}`),
    others.length === 0 ? "" : `Options: ${others.join(", ")}`,
    more,
  ]
    .filter((line) => line !== "")
    .join("\n");
}

function pathOf(command: Command): string {
  return command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;
}
