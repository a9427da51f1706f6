#!/usr/bin/env node
/** The command line: what each command takes, and the one place where errors become words and exit codes. */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { Command, InvalidArgumentError, Option } from "commander";
import { packageRoot } from "../../boards/toolchain/compile.ts";
import { TardigradeError } from "../../protocols/error.ts";
import { addAlerts } from "./alert-options.ts";
import { brokerUrl, integer, MQTT_PORT, seconds, withPassword } from "./arguments.ts";
import { addCheck } from "./check/check-options.ts";
import { addCluster } from "./cluster-options.ts";
import { addConfig } from "./config-options.ts";
import { addDevelop } from "./develop/options.ts";
import { addEnrol, enrolOption } from "./enrol/enrol-options.ts";
import { addExport } from "./export/export-options.ts";
import { addFleet } from "./fleet-options.ts";
import { addGossip } from "./gossip/gossip-options.ts";
import { addInspect } from "./inspect/options.ts";
import { printError } from "./output.ts";
import { addProxy } from "./proxy/proxy-options.ts";
import { addRelease, trustOption } from "./release/options.ts";
import { addRollout } from "./rollout/rollout-options.ts";
import { becomeSmall } from "./small-process.ts";
import { addTest } from "./test-options.ts";
import { hintUsage } from "./usage-hint.ts";
import { addWifi } from "./wifi/options.ts";
import { addWorld } from "./world-options.ts";

const HTTP_PORT = 8080;

function ports(text: string, list: readonly number[] = []): readonly number[] {
  return [...list, integer(1, 65535)(text)];
}

/** `temp_max:-40:85`: column, value at zero, value at full scale. */
function column(text: string, list: readonly ColumnOption[] = []): readonly ColumnOption[] {
  const [name, low, high] = text.split(":");
  const scale = { column: name ?? "", low: Number(low), high: Number(high) };
  if (scale.column === "" || !(scale.low < scale.high))
    throw new InvalidArgumentError("must be NAME:LOW:HIGH, such as temp_max:-40:85.");
  return [...list, scale];
}

interface ColumnOption {
  readonly column: string;
  readonly low: number;
  readonly high: number;
}

/** Greenhouse's scales: 0 is temperature, 1 is moisture (rain stands for it, above a dry ground of 25 %). */
const WEATHER_COLUMNS: readonly ColumnOption[] = [
  { column: "temp_max", low: -40, high: 85 },
  { column: "precipitation", low: -20, high: 60 },
];

function weatherCsv(): string {
  try {
    return createRequire(import.meta.url).resolve("@observablehq/sample-datasets/weather.csv");
  } catch (cause) {
    throw new TardigradeError(
      "DEPENDENCY_MISSING",
      "The sample series are not installed with the package. Give your own: --csv FILE --column NAME:LOW:HIGH, or npm install @observablehq/sample-datasets.",
      { cause },
    );
  }
}

function version(): string {
  return JSON.parse(readFileSync(join(packageRoot(), "package.json"), "utf8")).version;
}

function addStart(program: Command): void {
  program
    .command("start")
    .description("run a gateway and virtual boards that replay real series; count everything at the end")
    .option("--for <seconds>", "end after so long; without it Ctrl-C ends", seconds)
    .option("--report <file>", "write the report as JSON")
    .option("--port <n>", "MQTT port", integer(1, 65535), MQTT_PORT)
    .option("--http-port <n>", "HTTP port", integer(1, 65535), HTTP_PORT)
    .option("--virtual <n>", "virtual boards", integer(1, 5000), 10)
    .option("--pico <n>", "emulated Picos", integer(0, 16), 1)
    .option("--no-uno", "without the emulated Arduino Uno")
    .option("--no-weather", "without the weather station")
    .option(
      "--gateways <n>",
      "gateways that share the devices and copy each other's logs; of those that are killed every second loses its disk",
      integer(1, 5),
      1,
    )
    .addOption(
      new Option(
        "--coordination <what>",
        "what says which gateway serves which device: our replicated store, or etcd, which must be installed",
      )
        .choices(["store", "etcd"])
        .default("store"),
    )
    .addOption(
      new Option(
        "--own-brokers",
        "a broker in each of 3 or more gateways, killed with it, in the place of one for all",
      ).conflicts("coordination"),
    )
    .option("--kill-gateway <seconds>", "kill -9 a gateway on that beat and start it again", seconds)
    .option(
      "--apply <runs>",
      "run `config apply` on the virtual boards so often, check each, and end",
      integer(1, 1000),
    )
    .addOption(
      new Option(
        "--rollout",
        "update 200 boards and two Picos in waves, then try a faulty version; of three gateways the leading one is killed in each wave",
      )
        .implies({ virtual: 200, pico: 2, gateways: 3, uno: false, weather: false })
        .conflicts(["apply", "killGateway", "app"]),
    )
    .option("--app <file>", "firmware", "firmware/apps/greenhouse/app.ts")
    .option("--csv <file>", "series to replay, with a header line")
    .option(
      "--column <name:low:high>",
      "column for the next ADC channel and its scale; repeat for more",
      column,
    )
    .option("--site <name>", "site", "home")
    .option("--data <folder>", "keep the data here instead of in a temporary folder")
    .option("--json", "the report as JSON on standard output")
    .option(
      "--drill",
      "instead: inject faults into a simulated site and show each one's alert; then a week, or --for, without",
    )
    .option(
      "--seed <n>",
      "with --drill: draw the faults, some with causes elsewhere",
      integer(0, 0xffff_ffff),
    )
    .action(async (options) => {
      if (options.drill) {
        process.exitCode = await (await import("./start/drill-command.ts")).drillCommand(options);
        return;
      }
      const { startCommand } = await import("./start/start-command.ts");
      const csv = options.csv ?? weatherCsv();
      if (!existsSync(csv))
        throw new TardigradeError(
          "FILE_UNREADABLE",
          `There is no file ${csv}. --csv names a table with a header line.`,
        );
      const app = options.app.startsWith("firmware/") ? join(packageRoot(), options.app) : options.app;
      process.exitCode = await startCommand({
        ...options,
        csv,
        app,
        columns: options.column ?? WEATHER_COLUMNS,
      });
    });
}

function addBuild(program: Command): void {
  program
    .command("build <app>")
    .description("compile an app.ts for a board")
    .addOption(new Option("--board <name>", "board").default("virtual"))
    .option("--out <folder>", "write the image")
    .addOption(trustOption().conflicts("raft"))
    .option("--stats", "what takes flash and RAM, function by function")
    .option("--json", "sizes and capabilities as JSON")
    .option("--raft", "for a board that agrees with two others, and has no gateway")
    .action(async (app, options) => (await import("./build-command.ts")).buildCommand(app, options));
  program
    .command("flash <app>")
    .description(
      "put on a board: an app.ts, one of ours by name (blink, check), firmata, or a .uf2, .hex or .bin",
    )
    .requiredOption("--board <name>", "pico; for images also pico2, uno, nano, esp32")
    .addOption(trustOption())
    .addOption(enrolOption())
    .option("--drive <path>", "drive of its boot loader; found by itself without")
    .option("--port <path>", "serial port of an Uno or ESP32, or of one among several Picos")
    .option("--baud <n>", "instead of the boot loader's usual rates", integer(1200, 4_000_000))
    .option("--address <n>", "where an ESP32's image goes, such as 0x10000", integer(0, 2 ** 27))
    .option("--json", "JSON on standard output")
    .action(async (app, options, command: Command) => {
      const { isImage, flashImageCommand } = await import("./flash-image.ts");
      if (options.enrol && options.trust === undefined)
        command.error("error: --enrol needs the base that takes updates: add --trust KEY");
      if (options.trust !== undefined && isImage(app, options.board))
        command.error("error: --trust is for an app.ts on a pico; a ready image is flashed as it is");
      if (isImage(app, options.board)) await flashImageCommand(app, options);
      else await (await import("./flash-command.ts")).flashCommand(app, options);
    });
  const boards = program.command("boards").description("run virtual boards, check a real one");
  addCheck(boards, version);
  boards
    .command("run")
    .description("run virtual boards against a broker; JSON lines, or in a terminal keys for their parts")
    .requiredOption("--image <folder>", "what `tardi build --out` wrote")
    .option("--url <url>", "MQTT broker", brokerUrl, `mqtt://127.0.0.1:${MQTT_PORT}`)
    .option("--site <name>", "site", "home")
    .option("--count <n>", "boards", integer(1, 5000), 1)
    .option("--prefix <name>", "device ids are PREFIX-01, PREFIX-02, …", "board")
    .option("--csv <file>", "series to replay")
    .option("--column <name:low:high>", "column for the next ADC channel and its scale", column)
    .option("--row-ms <n>", "milliseconds a row", integer(1, 86_400_000), 1000)
    .option(
      "--pico-image <file>",
      "flash image of emulated Picos, `tardi build --board pico --out` writes it",
    )
    .option("--pico-port <n>", "an emulated Pico, with its UART on that TCP port; repeat for more", ports)
    .option("--weather-image <folder>", "one board more, weather-01, whose BME280 gets changing weather")
    .option("--uno-hex <file>", "sketch of an emulated Arduino Uno, Intel HEX")
    .option("--uno-port <n>", "its serial port as a TCP port", integer(1, 65535))
    .option("--username <name>", "for the broker; the password comes from TARDIGRADE_MQTT_PASSWORD")
    .action(async (options) => {
      const { runBoards } = await import("./boards-run.ts");
      await runBoards(withPassword({ ...options, columns: options.column ?? [] }));
    });
}

function addPorts(program: Command): void {
  program
    .command("ports")
    .description("serial ports of this machine, and what is plugged in")
    .option("--json", "JSON on standard output")
    .action(async (options) => (await import("./ports-command.ts")).portsCommand(options));
}

function addGateway(program: Command): void {
  const config = (command: Command) =>
    command.option("--config <file>", "tardigrade.yaml (the one here when there is one)");
  config(program.command("gateway").description("the gateway").command("run"))
    .description("run a gateway until it is told to stop")
    .option("--data <folder>", "data folder, instead of the configuration's")
    .option("--announce", 'say {"type":"ready"} on standard output when it serves')
    .action(async (options) => {
      becomeSmall();
      process.exitCode = await (await import("./gateway-run.ts")).gatewayCommand(options);
    });
  config(program.command("doctor"))
    .description("check this machine, the configuration, and the brokers that it names")
    .option("--data <folder>", "data folder, instead of the configuration's")
    .option("--json", "JSON on standard output")
    .action(async (options) => {
      const { configOf } = await import("./config-file.ts");
      const { doctorCommand } = await import("./doctor.ts");
      const { config: loaded, source } = configOf(options.config, options.data);
      process.exitCode = await doctorCommand(loaded, source, options.json === true);
    });
  config(program.command("repair"))
    .description("show what is damaged in a stopped gateway's data, and mend what can be")
    .option("--data <folder>", "data folder, instead of the configuration's")
    .option("--salvage", "bring back the history that can be read of a state that was set aside")
    .option("--fresh", "set log and state aside and start without them; users and keys stay")
    .option("--json", "JSON on standard output")
    .action(async (options) => {
      const data = (await import("./config-file.ts")).dataOf(options);
      process.exitCode = await (await import("./repair.ts")).repairCommand(data, options);
    });
  config(program.command("backup <file>"))
    .description("write a gateway's data into one file; of a running one by way of a copy beside that file")
    .option("--data <folder>", "data folder, instead of the configuration's")
    .option("--json", "JSON on standard output")
    .action(async (file, options) => {
      const data = (await import("./config-file.ts")).dataOf(options);
      await (await import("./backup.ts")).backupCommand(data, file, options.json === true);
    });
  config(program.command("restore <file>"))
    .description("restore a backup, or a folder into which it was unpacked, into an empty data folder")
    .option("--data <folder>", "data folder, instead of the configuration's")
    .option("--json", "JSON on standard output")
    .action(async (file, options) => {
      const data = (await import("./config-file.ts")).dataOf(options);
      await (await import("./restore.ts")).restoreCommand(file, data, options.json === true);
    });
}

/** With the data folder, in which whatever the command writes is its owner's alone. */
async function located<T extends { readonly data?: string; readonly config?: string }>(options: T) {
  (await import("./private-files.ts")).writePrivately();
  return { ...options, data: (await import("./config-file.ts")).dataOf(options) };
}

function addAccess(program: Command): void {
  const commands = () => import("./access-commands.ts");
  const folder = (command: Command) =>
    command
      .option("--config <file>", "tardigrade.yaml (the one here when there is one)")
      .option("--data <folder>", "data folder, instead of the configuration's")
      .option("--json", "JSON on standard output");
  const all = (value: string, before: readonly string[] = []): readonly string[] => [...before, value];
  const user = program.command("user").description("people who may use a gateway");
  folder(user.command("add <name>").description("add one; without --password-stdin a password is made"))
    .requiredOption("--role <role>", "viewer reads, operator also commands, admin also sees the audit")
    .option("--password-stdin", "take the password from the first line of standard input")
    .action(async (name, options) => (await commands()).userAdd(name, await located(options)));
  folder(
    user.command("password <name>").description("a new password; who is logged in with the old one is out"),
  )
    .option("--password-stdin", "take it from the first line of standard input; one is made without")
    .action(async (name, options) => (await commands()).userPassword(name, await located(options)));
  folder(user.command("role <name> <role>").description("make somebody viewer, operator or admin")).action(
    async (name, role, options) => (await commands()).userRole(name, role, await located(options)),
  );
  const token = program.command("token").description("tokens of programs: scripts, Prometheus, CI");
  folder(token.command("add <name>").description("make one; it is shown once"))
    .requiredOption("--role <role>", "viewer, operator or admin")
    .option("--days <days>", "valid for so long; for ever without", integer(1, 36_500))
    .action(async (name, options) => (await commands()).tokenAdd(name, await located(options)));
  const device = program.commands.find((command) => command.name() === "device") as Command;
  folder(device.command("add <id>").description("make a password for a device; it is shown once"))
    .option(
      "--topic <filter>",
      "of a device that speaks no Tardigrade, such as tele/plug/#; once or more",
      all,
    )
    .action(async (id, options) => (await commands()).deviceAdd(id, await located(options)));
  folder(device.command("acl <file>").description("write mosquitto's acl_file"))
    .option("--passwords <file>", "and its password_file")
    .option("--gateway <name>", "user name of the gateway at mosquitto", "tardigrade")
    .action(async (acl, options) => {
      const place = (await import("./config-file.ts")).placeOf(options);
      (await import("./mosquitto-files.ts")).mosquittoFiles({ ...options, ...place, acl });
    });
  folder(
    device.command("rekey <id>").description("a new password for a device; the old one ends at once"),
  ).action(async (id, options) => (await commands()).deviceRekey(id, await located(options)));
  const access = program.command("access").description("whether a gateway asks who comes");
  folder(access.command("show").description("who has to log in, and how many could")).action(
    async (options) => (await commands()).accessShow(await located(options)),
  );
  folder(
    access
      .command("open")
      .description("let everybody on this machine in, once no user, token or device is left"),
  ).action(async (options) => (await commands()).accessOpen(await located(options)));
  for (const [what, command] of Object.entries({ user, token, device }) as ["user", Command][]) {
    folder(command.command("list").description(`every ${what}`)).action(async (options) =>
      (await commands()).list(what, await located(options)),
    );
    folder(command.command(`revoke <${what === ("token" as string) ? "id" : "name"}>`))
      .description(`take a ${what}'s access away, at once`)
      .action(async (name, options) => (await commands()).revoke(what, name, await located(options)));
  }
}

function addAudit(program: Command): void {
  const commands = () => import("./audit-commands.ts");
  const folder = (command: Command) =>
    command
      .option("--config <file>", "tardigrade.yaml (the one here when there is one)")
      .option("--data <folder>", "data folder, instead of the configuration's");
  const audit = program
    .command("audit")
    .description("who did what on a gateway, from where, and how it ended");
  folder(audit.command("search [text]", { isDefault: true }))
    .description("newest first; text is part of an action, a command or its arguments")
    .option("--who <name>", "part of a name or an address")
    .option("--device <id>", "part of the device or name it was done to")
    .option("--on <day>", "that day, such as 2026-03-03")
    .option("--from <time>", "from that day or time on")
    .option("--to <time>", "up to that time, or the end of that day")
    .option("--via <way>", "http, mqtt or cli")
    .option("--failed", "only what was refused or did not end well")
    .option("--limit <entries>", "so many at most", integer(1, 1_000_000), 100)
    .option("--json", "JSON on standard output")
    .action(async (text, options) => (await commands()).auditSearch(text, await located(options)));
  folder(audit.command("export <file>"))
    .description("write all of it as a table (CSV); what was exported may make room")
    .option("--from <time>", "from that day or time on")
    .option("--to <time>", "up to that time, or the end of that day")
    .action(async (file, options) => (await commands()).auditExport(file, await located(options)));
  folder(audit.command("check"))
    .description("whether an entry was changed or taken out")
    .option("--json", "JSON on standard output")
    .action(async (options) => {
      process.exitCode = (await commands()).auditCheck(await located(options));
    });
}

function addPlugin(program: Command): void {
  const plugin = program.command("plugin").description("decoders of plain MQTT devices, as WebAssembly");
  plugin
    .command("build <source>")
    .description("AssemblyScript (.ts) or JavaScript (.js) to a component")
    .option("--out <file>", "where to write it; beside the source without")
    .option("--json", "JSON on standard output")
    .action(async (source, options) =>
      (await import("./plugin-commands.ts")).pluginBuildCommand(source, options),
    );
  plugin
    .command("run <file>")
    .description("show what a component makes of a message, within a gateway's bounds")
    .requiredOption("--topic <topic>", "topic of the message")
    .option("--payload <text>", "its payload as text")
    .option("--hex <digits>", "its payload as hexadecimal digits")
    .option("--set <state=value>", "show what is published to set a state of the device")
    .option("--device <name>", "that device; the one in the message without")
    .option("--family <name>", "first part of the id", "plugin")
    .option("--time <ms>", "longest time of a call", integer(1, 10_000), 50)
    .option("--memory <mb>", "memory it may have", integer(1, 256), 16)
    .option("--json", "JSON on standard output")
    .action(async (file, options) => (await import("./plugin-commands.ts")).pluginRunCommand(file, options));
}

/** `configure` comes before the commands are made, which take over what it sets. */
export function buildProgram(configure: (program: Command) => void = () => {}): Command {
  const program = new Command("tardi");
  configure(program);
  program
    .description("Tardigrade: firmware in TypeScript, a gateway that loses nothing, boards simulated.")
    .version(version())
    .showSuggestionAfterError();
  addStart(program);
  addBuild(program);
  addDevelop(program);
  addInspect(program);
  addRelease(program);
  addWifi(program);
  addTest(program);
  addPorts(program);
  addGateway(program);
  addConfig(program);
  addFleet(program);
  addAlerts(program);
  addRollout(program);
  addEnrol(program);
  addAccess(program);
  addAudit(program);
  addExport(program);
  addPlugin(program);
  addCluster(program);
  addGossip(program);
  addProxy(program);
  addWorld(program);
  hintUsage(program);
  return program;
}

export async function run(): Promise<void> {
  try {
    await buildProgram().parseAsync();
  } catch (error) {
    printError(error, process.argv.includes("--json"));
    process.exitCode = 1;
  }
}

if (process.argv[1] === import.meta.filename) await run();
