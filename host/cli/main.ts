#!/usr/bin/env node
/** The command line: what each command takes, and the one place where errors become words and exit codes. */

import { join } from "node:path";
import { Command, InvalidArgumentError, Option } from "commander";
import { WIFI_BOARD_NAMES, wifiBoard } from "../../boards/definitions/targets.ts";
import { packageRoot } from "../../boards/package-files.ts";
import { packageVersion } from "../server/machine/package-version.ts";
import { becomeSmall } from "../server/process/restart-in-place.ts";
import { printError } from "../terminal/output.ts";
import { addAccess, addAudit } from "./access/access-options.ts";
import { addAuthority } from "./access/authority-options.ts";
import { addAlerts } from "./alerts/alert-options.ts";
import { brokerUrl, commaList, integer, MQTT_PORT, seconds, withPassword } from "./arguments.ts";
import { addCheck } from "./boards/check-options.ts";
import { addCluster } from "./cluster/cluster-options.ts";
import { addConfig } from "./config/config-options.ts";
import { addDevelop } from "./develop/options.ts";
import { addEnrol, enrolOption } from "./enrol/enrol-options.ts";
import { addExport } from "./export/export-options.ts";
import { addFleetServer } from "./fleet/server-options.ts";
import { addGossip } from "./gossip/gossip-options.ts";
import { layOutHelp } from "./help/layout.ts";
import { hintUsage } from "./help/usage-hint.ts";
import { addInspect } from "./inspect/options.ts";
import { addLogin } from "./login/login-options.ts";
import { outliveReaders } from "./lost-reader.ts";
import { addProvision } from "./provision/provision-options.ts";
import { addProxy } from "./proxy/proxy-options.ts";
import { addRelease, baseOption, revisionOption, trustOption, withRevision } from "./release/options.ts";
import { addRollout } from "./rollout/rollout-options.ts";
import { addSimulate, addWhatIf } from "./simulate/simulate-options.ts";
import { addTest } from "./simulate/test-options.ts";
import { addWorld } from "./simulate/world-options.ts";
import { addSite } from "./site-options.ts";
import { addWifi } from "./wifi/options.ts";

const HTTP_PORT = 8080;

function ports(text: string, list: readonly number[] = []): readonly number[] {
  return [...list, integer(1, 65535)(text)];
}

/** `temp_max:-40:85`: column, value at zero, value at full scale. The name may have colons too. */
function column(text: string, list: readonly ColumnOption[] = []): readonly ColumnOption[] {
  const [, name = "", low, high] = /^(.*):([^:]+):([^:]+)$/s.exec(text) ?? [];
  const scale = { column: name, low: Number(low), high: Number(high) };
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
  { column: "precipitation", low: -40, high: 120 },
];

function addStart(program: Command): void {
  program
    .command("start")
    .description(
      "run a demo that needs no project and no hardware; it has a gateway and simulated boards, which replay recorded data, and it checks at the end that no reading was lost",
    )
    .option("--for <seconds>", "stop after this many seconds (default: run until Ctrl-C)", seconds)
    .option("--report <file>", "write the final report to this file as JSON")
    .option("--port <n>", "MQTT port", integer(1, 65535), MQTT_PORT)
    .option("--http-port <n>", "HTTP port", integer(1, 65535), HTTP_PORT)
    .option("--virtual <n>", "number of virtual boards", integer(1, 5000), 10)
    .option("--pico <n>", "number of emulated Picos", integer(0, 16), 1)
    .option("--no-uno", "do not start the emulated Arduino Uno")
    .option("--no-weather", "do not start the simulated weather station")
    .option("--no-group", "do not start the group of three boards with two pumps")
    .option("--no-crash", "with --kill-gateway: do not crash an app and replay that crash")
    .option(
      "--gateways <n>",
      "number of gateways, which share the devices and replicate each other's logs; with --kill-gateway, " +
        "every second kill also erases that gateway's disk",
      integer(1, 5),
      1,
    )
    .addOption(
      new Option(
        "--coordination <what>",
        "where the gateways record who owns each device: the built-in replicated store, or etcd (which must be installed)",
      )
        .choices(["store", "etcd"])
        .default("store"),
    )
    .addOption(
      new Option(
        "--own-brokers",
        "give each gateway its own embedded broker instead of one shared broker; needs 3 or more gateways",
      ).conflicts("coordination"),
    )
    .option(
      "--kill-gateway <seconds>",
      "kill a gateway with SIGKILL at this interval, and restart it; with one gateway, also cut the power of the group's duty board, and crash an app",
      seconds,
    )
    .option(
      "--apply <runs>",
      "run `config apply` on the virtual boards this many times, check each result, and exit",
      integer(1, 1000),
    )
    .addOption(
      new Option(
        "--rollout",
        "update 200 virtual boards and two Picos in waves, then try a faulty version; the leader of three " +
          "gateways is killed in each wave",
      )
        .implies({ virtual: 200, pico: 2, gateways: 3, uno: false, weather: false })
        .conflicts(["apply", "killGateway", "app"]),
    )
    .addOption(
      new Option(
        "--sites <n>",
        "run this many sites with virtual boards, and a fleet server that collects them",
      )
        .argParser(integer(1, 20))
        .conflicts([
          "gateways",
          "ownBrokers",
          "killGateway",
          "apply",
          "rollout",
          "drill",
          "pico",
          "site",
          "data",
        ]),
    )
    .option("--app <file>", "source file of the app that the boards run", "firmware/apps/greenhouse/app.ts")
    .option("--csv <file>", "CSV file of sensor values to replay, with a header line")
    .option(
      "--column <name:low:high>",
      "CSV column to feed to the next ADC channel, with its values at zero and at full scale; repeat the option for more channels",
      column,
    )
    .option("--site <name>", "site name", "home")
    .option("--data <folder>", "keep the data in this folder instead of a temporary one")
    .option("--json", "print the report as JSON")
    .option(
      "--drill",
      "run an alert drill instead: inject faults into a simulated site and show each alert, then " +
        "simulate a week (or --for) without faults",
    )
    .option(
      "--seed <n>",
      "with --drill: choose random faults from this seed, including faults with indirect causes",
      integer(0, 0xffff_ffff),
    )
    .action(async (options) => {
      if (options.drill) {
        process.exitCode = await (await import("../simulation/workloads/demo/drill.ts")).drillCommand(
          options,
        );
        return;
      }
      const { startCommand } = await (options.sites
        ? import("../simulation/workloads/demo/many-sites.ts")
        : import("../simulation/workloads/demo/run-demo.ts"));
      const csv = (await import("../simulation/workloads/demo/series-file.ts")).seriesFile(options.csv);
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
    .command("build [app]")
    .description(
      "compile an app for a board, or to C sources, which need no app; in place of an app.ts, the name `core` stands for the library for C, and `base` for an ESP32's firmware without an app",
    )
    .addOption(new Option("--board <name>", "type of board").default("virtual"))
    .addOption(
      new Option(
        "--sdk <name>",
        "write C sources for your own firmware instead: cmake, esp-idf, freertos, pico-sdk or zephyr",
      ).conflicts("stats"),
    )
    .option("--mqtt", "with --sdk: connect to an MQTT broker instead of a serial line")
    .option("--out <folder>", "write the firmware image or the C sources to this folder")
    .addOption(trustOption())
    .addOption(enrolOption())
    .addOption(baseOption().conflicts("sdk"))
    .addOption(revisionOption())
    .option("--stats", "show the flash and RAM that each function uses")
    .option("--json", "print sizes and capabilities as JSON")
    .action(async (app, options) =>
      (await import("./boards/build-command.ts")).buildCommand(
        app && (await withRevision(app, options)),
        options,
      ),
    );
  program
    .command("flash <app>")
    .description(
      "write firmware to a board; it can be an app.ts, a signed release, a bundled app (blink, check), firmata, or a .uf2, .hex or .bin image",
    )
    .requiredOption(
      "--board <name>",
      `type of board: pico, pico2, ${WIFI_BOARD_NAMES.join(", ")}, or for prebuilt images also uno or nano`,
    )
    .addOption(trustOption())
    .addOption(enrolOption())
    .addOption(baseOption())
    .addOption(revisionOption())
    .option("--drive <path>", "path of the board's boot loader drive (default: detected automatically)")
    .option("--port <path>", "serial port of an Uno or ESP32, or of a Pico if several are connected")
    .option(
      "--baud <n>",
      "baud rate to use instead of the boot loader's usual rates",
      integer(1200, 4_000_000),
    )
    .option("--erase", "also erase the board's Wi-Fi settings, stored values, backlog and enrolment")
    .option("--address <n>", "flash address for an ESP32 image, such as 0x10000", integer(0, 2 ** 27))
    .option("--json", "print the result as JSON")
    .action(async (named, options, command: Command) => {
      if (/\.wasm$/i.test(named))
        return (await import("./boards/flash-release-command.ts")).flashReleaseCommand(named, options);
      const app = await withRevision(named, options);
      const { isImage } = await import("../develop/flash/flash-image.ts");
      const board = wifiBoard(options.board);
      if (board && !isImage(app, board.name))
        return (await import("./boards/firmware-commands.ts")).flashFirmwareCommand(app, board, options);
      if (options.base !== undefined)
        command.error("error: --base works only for an app.ts on an ESP32-C3 or C6");
      if (options.enrol && options.trust === undefined)
        command.error("error: --enrol needs firmware that accepts signed updates: add --trust KEY");
      if (options.trust !== undefined && isImage(app, options.board))
        command.error("error: --trust works only for an app.ts; a prebuilt image keeps its own key");
      if (isImage(app, options.board))
        await (await import("./boards/flash-image-command.ts")).flashImageCommand(app, options);
      else await (await import("./boards/flash-command.ts")).flashCommand(app, options);
    });
  const boards = program
    .command("boards")
    .description("connect virtual boards to a gateway, or check a real board");
  addCheck(boards, packageVersion);
  boards
    .command("run")
    .description(
      "run virtual boards that connect to a broker; in a terminal, keys operate their simulated parts and their power; " +
        "otherwise it prints JSON lines, and the input lines `off ID` and `on ID` switch a board's power",
    )
    .requiredOption(
      "--image <folder>",
      "folder that `tardi build --out` wrote; the boards have the hardware revision of that build",
    )
    .option("--url <url>", "URL of the MQTT broker", brokerUrl, `mqtt://127.0.0.1:${MQTT_PORT}`)
    .option("--site <name>", "site name", "home")
    .option("--count <n>", "number of virtual boards; 0 runs only the emulated ones", integer(0, 5000), 1)
    .addOption(
      new Option("--ids <ids>", "ids of the virtual boards, separated by commas")
        .argParser(commaList)
        .conflicts(["count", "prefix"]),
    )
    .option(
      "--prefix <name>",
      "prefix of the device ids, which become PREFIX-01, PREFIX-02 and so on",
      "board",
    )
    .option("--csv <file>", "CSV file of sensor values to replay")
    .option(
      "--column <name:low:high>",
      "CSV column to feed to the next ADC channel, with its values at zero and at full scale",
      column,
    )
    .option("--row-ms <n>", "milliseconds between two rows of the CSV file", integer(1, 86_400_000), 1000)
    .option("--pico-image <file>", "flash image for emulated Picos, from `tardi build --board pico --out`")
    .option(
      "--pico-port <n>",
      "start an emulated Pico with its UART on this TCP port; repeat the option for more Picos",
      ports,
    )
    .option(
      "--weather-image <folder>",
      "also run this image as the board weather-01, with a simulated BME280 weather sensor",
    )
    .option("--uno-hex <file>", "run this sketch (Intel HEX) on an emulated Arduino Uno")
    .option("--uno-port <n>", "TCP port on which to expose the emulated Uno's serial port", integer(1, 65535))
    .option(
      "--username <name>",
      "user name for the broker; the password is read from TARDIGRADE_MQTT_PASSWORD",
    )
    .option(
      "--logins <file>",
      "file with the output of `tardi device add ID --json` for each board, instead of --username",
    )
    .action(async (options) => {
      const { runBoards } = await import("../simulation/tools/live-boards/run-boards.ts");
      await runBoards(withPassword({ ...options, columns: options.column ?? [] }));
    });
}

function addPorts(program: Command): void {
  program
    .command("ports")
    .description("list serial ports and connected boards")
    .option("--json", "print the result as JSON")
    .action(async (options) => (await import("./boards/ports-command.ts")).portsCommand(options));
}

function addGateway(program: Command): void {
  const config = (command: Command) =>
    command.option("--config <file>", "configuration file (default: ./tardigrade.yaml, if it exists)");
  const gateway = program.command("gateway").description("set up and run a gateway");
  gateway
    .command("init")
    .description(
      "set up a secure gateway here: TLS that renews itself, a first admin, and no shared password",
    )
    .option("--site <name>", "name of the site (default: the file's, or home)")
    .option("--admin <name>", "name of the first user", "admin")
    .option("--name <host...>", "DNS names or addresses for the certificate, besides this machine's own")
    .option(
      "--plain-port <port>",
      "further MQTT port without TLS, only for third-party devices",
      integer(1, 65535),
    )
    .option("--data <folder>", "data folder (default: the file's, or data)")
    .option("--config <file>", "configuration file to write or add to (default: ./tardigrade.yaml)")
    .option("--json", "print the result as JSON")
    .action(async (options) =>
      (await import("./config/gateway-init-command.ts")).gatewayInitCommand(options),
    );
  config(gateway.command("run"))
    .description("run a gateway until it is stopped")
    .option("--data <folder>", "data folder (default: the one in the configuration)")
    .option("--announce", 'print {"type":"ready"} on standard output once it accepts connections')
    .action(async (options) => {
      becomeSmall();
      process.exitCode = await (await import("../server/process/gateway-process.ts")).gatewayCommand(options);
    });
  config(program.command("doctor"))
    .description("check this machine, the configuration and its brokers")
    .option("--data <folder>", "data folder (default: the one in the configuration)")
    .option("--json", "print the result as JSON")
    .action(async (options) => {
      const { configOf } = await import("../config/config-file.ts");
      const { doctorCommand } = await import("./doctor-command.ts");
      process.exitCode = await doctorCommand(configOf(options.config, options.data), options.json === true);
    });
  config(program.command("repair"))
    .description("check and repair a stopped gateway's data")
    .option("--data <folder>", "data folder (default: the one in the configuration)")
    .option("--salvage", "recover the readable history from a damaged state database that was moved aside")
    .option("--fresh", "move the log and the state aside and start empty; users and keys are kept")
    .option("--json", "print the result as JSON")
    .action(async (options) => {
      const data = (await import("../config/config-file.ts")).dataOf(options);
      process.exitCode = await (await import("../server/repair/repair.ts")).repairCommand(data, options);
    });
  config(program.command("backup <file>"))
    .description(
      "back up a gateway's data, configuration and keys; they go into one file, and a running gateway's data is first copied next to that file",
    )
    .option("--data <folder>", "data folder (default: the one in the configuration)")
    .option("--json", "print the result as JSON")
    .action(async (file, options) => {
      const data = (await import("../config/config-file.ts")).dataOf(options);
      const { backupCommand } = await import("../server/backup/backup.ts");
      await backupCommand(data, file, options.json === true, { config: options.config });
    });
  config(program.command("restore <file>"))
    .description(
      "restore a backup into an empty data folder; the backup can be a file or unpacked, and its configuration is written if there is none",
    )
    .option("--data <folder>", "data folder (default: the one in the configuration)")
    .option("--json", "print the result as JSON")
    .action(async (file, options) => {
      const { restoreCommand, restoreFolderOf } = await import("../server/backup/restore.ts");
      await restoreCommand(file, restoreFolderOf(options), options.json === true, options.config);
    });
}

function addPlugin(program: Command): void {
  const plugin = program
    .command("plugin")
    .description("build and test decoders for third-party devices; a decoder is a WebAssembly plugin");
  plugin
    .command("build <source>")
    .description("compile AssemblyScript (.ts) or JavaScript (.js) into a plugin (a WebAssembly component)")
    .option("--out <file>", "output file (default: next to the source file)")
    .option("--json", "print the result as JSON")
    .action(async (source, options) =>
      (await import("./plugin-commands.ts")).pluginBuildCommand(source, options),
    );
  plugin
    .command("run <file>")
    .description("show how a plugin decodes one message, with the same limits as in a gateway")
    .requiredOption("--topic <topic>", "MQTT topic of the message")
    .option("--payload <text>", "payload of the message, as text")
    .option("--hex <digits>", "payload of the message, as hexadecimal digits")
    .option("--set <state=value>", "show what the plugin publishes to set this state on the device")
    .option("--device <name>", "device for --set (default: the device that sent the message)")
    .option("--family <name>", "prefix of the device ids", "plugin")
    .option("--time <ms>", "time limit for one call of the plugin, in milliseconds", integer(1, 10_000), 50)
    .option("--memory <mb>", "memory limit of the plugin, in megabytes", integer(1, 256), 16)
    .option("--json", "print the result as JSON")
    .action(async (file, options) => (await import("./plugin-commands.ts")).pluginRunCommand(file, options));
}

/** `configure` comes before the commands are made, which take over what it sets. */
export function buildProgram(configure: (program: Command) => void = () => {}): Command {
  const program = new Command("tardi");
  configure(program);
  program
    .description(
      "Tardigrade builds and simulates microcontroller firmware, and runs gateways that store device readings reliably.",
    )
    .version(packageVersion())
    .showSuggestionAfterError();
  addStart(program);
  addBuild(program);
  addDevelop(program);
  addInspect(program);
  addRelease(program);
  addWifi(program);
  addProvision(program);
  addTest(program);
  addPorts(program);
  addGateway(program);
  addConfig(program);
  addSite(program);
  addAlerts(program);
  addRollout(program);
  addEnrol(program);
  addAccess(program);
  addAuthority(program);
  addLogin(program);
  addAudit(program);
  addExport(program);
  addPlugin(program);
  addCluster(program);
  addGossip(program);
  addProxy(program);
  addFleetServer(program);
  addWorld(program);
  addSimulate(program);
  addWhatIf(program);
  layOutHelp(program);
  hintUsage(program);
  return program;
}

export async function run(): Promise<void> {
  outliveReaders();
  try {
    await buildProgram().parseAsync();
  } catch (error) {
    printError(error, process.argv.includes("--json"));
    process.exitCode = 1;
  }
}

if (process.argv[1] === import.meta.filename) await run();
