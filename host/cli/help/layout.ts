/** The layout of `--help`: the groups of commands, their one-line summaries, and examples. */
import type { Command } from "commander";
import { ARGUMENTS } from "./arguments.ts";
import { EXAMPLES, NOTES } from "./examples.ts";

/** Every top-level command, in the order in which `tardi --help` lists it. */
const GROUPS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "Get started:": {
    start: "run a demo with a gateway and simulated boards",
    init: "create a firmware project",
    doctor: "check this machine and the configuration",
  },
  "Develop firmware:": {
    dev: "run an app in simulation, restarting on each save",
    run: "build an app and run it on a board",
    build: "compile an app",
    test: "test an app or a site's rules",
    simulate: "run your whole site in simulated time",
    inspect: "show the pins and resources that an app uses",
  },
  "Set up boards:": {
    ports: "list serial ports and connected boards",
    flash: "write firmware to a board",
    wifi: "set up or change a board's Wi-Fi",
    boards: "run virtual boards, or test a real board",
  },
  "Update firmware:": {
    key: "create a signing key",
    release: "compile and sign an app",
    update: "install a release on devices",
    rollout: "list, pause, resume and roll back updates",
  },
  "Run a gateway or a site:": {
    gateway: "run a gateway",
    config: "show, change and roll back settings",
    cluster: "add, remove and inspect the nodes of a site",
    authority: "rotate the site's certificate authority",
    fleet: "run a server for many sites",
    backup: "back up a gateway's data",
    restore: "restore a backup",
    repair: "check and repair a gateway's data",
  },
  "Work with devices:": {
    devices: "list devices",
    monitor: "show a live table of devices",
    device: "manage labels, tags and device passwords",
    command: "send a command to devices",
    output: "show why an output is on, or override it",
    shadow: "show or change a device's settings",
    logs: "search and follow device logs",
    report: "show each metric's figures by day or month",
    consumption: "show a meter's consumption by hour, day or month",
    history: "import, join or delete stored readings",
    corrections: "exclude or correct a meter's readings",
    export: "export readings or states to a file",
    plugin: "build and test decoders for third-party devices",
  },
  "Find problems:": {
    health: "show health checks and resource use",
    alerts: "list, acknowledge and silence alerts",
    "what-if": "simulate each single failure, and show who is told",
    why: "show the likely causes of an alert",
    trace: "show message latency for each hop",
    topology: "show dependencies and recent changes",
    forecast: "predict when disks and batteries run out",
    odd: "list devices with outlying readings",
    recovery: "show and configure automatic restarts",
  },
  "Control access:": {
    login: "remember a gateway for later commands",
    logout: "forget that gateway",
    user: "manage users",
    token: "manage API tokens",
    enrol: "accept or revoke boards",
    access: "show or turn off authentication",
    audit: "search the audit log",
  },
  "Advanced:": {
    tuning: "show automatically tuned device settings",
    gossip: "list live nodes across sites",
    proxy: "run a reverse proxy for HTTP services",
    world: "simulate a cluster or a site under faults",
  },
};

/** Groups the commands, and adds arguments, notes and examples. Call it after all commands exist. */
export function layOutHelp(program: Command): void {
  const listed = Object.entries(GROUPS).flatMap(([heading, summaries]) =>
    Object.entries(summaries).map(([name, summary]) =>
      commandAt(program, name).helpGroup(heading).summary(summary),
    ),
  );
  const ungrouped = program.commands.find((command) => !listed.includes(command));
  if (ungrouped !== undefined)
    throw new Error(
      `The command ${ungrouped.name()} is missing from the groups of commands in help/layout.ts.`,
    );
  // Commander lists commands in the order of this array, and has no other way to order groups.
  (program.commands as Command[]).sort((a, b) => listed.indexOf(a) - listed.indexOf(b));
  program.commandsGroup("Help:").helpCommand("help [command]", "show a command's options and examples");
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
