/** The layout of `--help`: the groups of commands, their one-line summaries, and examples. */
import type { Command } from "commander";
import { ARGUMENTS } from "./arguments.ts";
import { EXAMPLES, NOTES } from "./examples.ts";

/** Every top-level command, in the order in which `tardi --help` lists it. */
const GROUPS: Readonly<Record<string, readonly string[]>> = {
  "Get started:": ["start", "init", "doctor"],
  "Develop firmware:": ["dev", "run", "build", "test", "simulate", "inspect"],
  "Set up boards:": ["ports", "flash", "wifi", "provision", "boards"],
  "Update firmware:": ["key", "release", "update", "rollout"],
  "Run a gateway or a site:": [
    "gateway",
    "config",
    "cluster",
    "authority",
    "fleet",
    "backup",
    "restore",
    "repair",
  ],
  "Work with devices:": [
    "devices",
    "monitor",
    "device",
    "command",
    "output",
    "shadow",
    "logs",
    "report",
    "consumption",
    "history",
    "corrections",
    "export",
    "plugin",
  ],
  "Find problems:": [
    "health",
    "crashes",
    "alerts",
    "what-if",
    "why",
    "trace",
    "topology",
    "forecast",
    "odd",
    "recovery",
  ],
  "Control access:": ["login", "logout", "user", "token", "enrol", "access", "audit"],
  "Advanced:": ["tuning", "gossip", "proxy", "world"],
};

/** Groups the commands, and adds arguments, notes and examples. Call it after all commands exist. */
export function layOutHelp(program: Command): void {
  const listed = Object.entries(GROUPS).flatMap(([heading, names]) =>
    names.map((name) => commandAt(program, name).helpGroup(heading)),
  );
  // A command's summary is its description up to the first semicolon, so the two cannot drift apart.
  for (const command of listed) command.summary(command.description().replace(/;.*/s, ""));
  const ungrouped = program.commands.find((command) => !listed.includes(command));
  if (ungrouped !== undefined)
    throw new Error(
      `The command ${ungrouped.name()} is missing from the groups of commands in help/layout.ts.`,
    );
  // Commander lists commands in the order of this array, and has no other way to order groups.
  (program.commands as Command[]).sort((a, b) => listed.indexOf(a) - listed.indexOf(b));
  addHelp(program);
  // Without its arguments, a command's name leaves space for the summary on the same line.
  program.configureHelp({ subcommandTerm: (command) => command.name() });
  for (const [path, descriptions] of Object.entries(ARGUMENTS))
    for (const [index, argument] of commandAt(program, path).registeredArguments.entries())
      argument.description = descriptions[index] ?? argument.description;
  for (const [path, note] of Object.entries(NOTES))
    commandAt(program, path).addHelpText("after", `\n${note}`);
  for (const [path, lines] of Object.entries(EXAMPLES))
    commandAt(program, path).addHelpText("after", ["\nExamples:", ...lines].join("\n  "));
}

/** Commander's own help command reads only one name, so it cannot reach `boards run`. */
function addHelp(program: Command): void {
  program
    .command("help")
    .helpGroup("Help:")
    .description("show a command's options and examples")
    .argument("[command...]", "name of the command, such as `flash` or `gateway init`")
    .allowUnknownOption()
    .action((words: readonly string[]) => {
      let command = program;
      for (const word of words.filter((one) => !one.startsWith("-"))) {
        const child = command.commands.find((one) => [one.name(), ...one.aliases()].includes(word));
        command = child ?? command.help({ error: command.commands.length > 0 });
      }
      command.help();
    });
}

/** Returns the command at a path such as `cluster status`. The empty path is the program itself. */
function commandAt(program: Command, path: string): Command {
  let command = program;
  for (const name of path.split(" ").filter(Boolean)) {
    const child = command.commands.find((candidate) => candidate.name() === name);
    if (child === undefined) throw new Error(`The help names the unknown command ${path}.`);
    command = child;
  }
  return command;
}
