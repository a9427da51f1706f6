/** docs/reference/commands.md: every command with what it takes, as its own help tells it. */
import type { Command, Option } from "commander";
import { buildProgram } from "../../host/cli/main.ts";
import { code, page, prose, table } from "./markdown.ts";

/** Commands that share an option before it stands once, above the table. */
const SHARED_MIN = 6;

const INTRO = `This page lists every command, and \`tardi COMMAND --help\` shows the same in a terminal. In a clone of the repository you can write \`npm run tardi --\` in place of \`tardi\`. Options in bold are required. A command exits with code 0 when it has succeeded.

Many commands share the following options, so the table gives only their names:`;

export function commandPage(): string {
  const commands = leavesOf(buildProgram());
  const shared = new Map<string, Option>();
  const counts = new Map<string, number>();
  for (const option of commands.flatMap(({ options }) => options.filter(({ hidden }) => !hidden))) {
    const text = optionOf(option);
    counts.set(text, (counts.get(text) ?? 0) + 1);
    if ((counts.get(text) ?? 0) >= SHARED_MIN) shared.set(text, option);
  }
  const optionsOf = (command: Command): string => {
    const options = command.options
      .filter(({ hidden }) => !hidden)
      .map((option) => ({ option, text: optionOf(option) }));
    const own = options.filter(({ text }) => !shared.has(text)).map(({ text }) => text);
    const names = options.filter(({ text }) => shared.has(text)).map(({ option }) => code(option.long ?? ""));
    return [...own, names.join(", ")].filter(Boolean).join("<br>");
  };
  const common = [...shared.keys()].map((text) => `- ${text}`).join("\n");
  const rows = table(commands, [
    { title: "command", of: (command) => code(usageOf(command)) },
    { title: "description", of: (command) => prose(command.description()) },
    { title: "options", of: optionsOf },
  ]);
  return page("the commands' own help", "Commands", [INTRO, common, rows]);
}

function leavesOf(command: Command): readonly Command[] {
  return command.commands.length === 0 ? [command] : command.commands.flatMap(leavesOf);
}

function usageOf(command: Command): string {
  const words = command.registeredArguments.map((argument) => {
    const name = `${argument.name()}${argument.variadic ? "..." : ""}`;
    return argument.required ? `<${name}>` : `[${name}]`;
  });
  return [pathOf(command), ...words].join(" ");
}

function pathOf(command: Command): string {
  return command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;
}

function optionOf({ flags, mandatory, description, defaultValue, defaultValueDescription }: Option): string {
  const initial = defaultValueDescription ?? defaultValue;
  const told = initial === undefined || typeof initial === "boolean" ? "" : ` (${prose(String(initial))})`;
  const name = mandatory ? `**${code(flags)}**` : code(flags);
  return `${name} ${prose(description)}${told}`.trimEnd();
}
