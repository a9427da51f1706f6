/** What the commands take that ask a running gateway. */

import { Argument, type Command, Option } from "commander";
import { isGroup } from "../model/tags.ts";
import { duration, seconds, withPassword } from "./arguments.ts";
import { addConsumption } from "./consumption/consumption-options.ts";
import { addCrashes } from "./crashes/crash-options.ts";
import { addHistory } from "./history/history-options.ts";
import { addInsight } from "./insight/insight-options.ts";
import { pastMoment } from "./moment.ts";
import { addReport } from "./report/report-options.ts";
import { withSite } from "./with-site.ts";

export function addSite(program: Command): void {
  const commands = () => import("./site/site-commands.ts");
  const groups = () => import("./site/group-commands.ts");
  withSite(program.command("devices").description("list the devices that a gateway knows")).action(
    async (options) => (await commands()).devicesCommand(withPassword(options)),
  );
  withSite(
    program.command("monitor").description("show a live table of devices; it works through any MQTT broker"),
  )
    .option("--for <seconds>", "stop after this many seconds", seconds)
    .action(async (options) => (await commands()).monitorCommand(withPassword(options)));
  withSite(
    program
      .command("command <device> <name> [args...]")
      .description("send a command to a device, or to all devices in tag:NAME"),
  )
    .option(
      "--timeout <seconds>",
      "how long to wait for the device, such as 30 or 2d (default: 10, or until a sleeping board wakes)",
      seconds,
    )
    .option("--key <text>", "idempotency key: repeating the command with the same key runs it only once")
    .action(async (device, name, args, options) =>
      isGroup(device)
        ? (await groups()).commandGroupCommand(device, name, args, withPassword(options))
        : (await commands()).commandCommand(device, name, args, withPassword(options)),
    );
  addDevice(program);
  addHealth(program);
  const shadow = program
    .command("shadow")
    .description("show or change a device's desired and reported settings");
  withSite(
    shadow.command("get <device>").description("show a device's desired and reported settings"),
  ).action(async (device, options) => (await commands()).shadowGetCommand(device, withPassword(options)));
  withSite(
    shadow
      .command("set <device> <values...>")
      .description(
        "change the desired settings of a device, or of all devices in tag:NAME; the value null removes a setting",
      )
      .option("--enforce", "undo changes that are made at the device"),
  ).action(async (device, values, options) =>
    isGroup(device)
      ? (await groups()).shadowSetGroupCommand(device, values, withPassword(options))
      : (await commands()).shadowSetCommand(device, values, withPassword(options)),
  );
  addOutput(program);
}

function addOutput(program: Command): void {
  const commands = () => import("./site/output-commands.ts");
  const output = program
    .command("output")
    .description("show who has decided an output, or override it for a time");
  withSite(
    output
      .command("why <device>")
      .description("show who has decided each output, until when, and who was overruled"),
  ).action(async (device, options) => (await commands()).whyCommand(device, withPassword(options)));
  withSite(
    output
      .command("override <device> <values...>")
      .description("set outputs for a time in which no automation changes them")
      .requiredOption("--for <time>", "how long the override lasts, such as 40m; at most 7d", duration),
  ).action(async (device, values, options) =>
    (await commands()).overrideCommand(device, values, withPassword(options)),
  );
  withSite(
    output.command("release <device> <states...>").description("end the overrides of outputs early"),
  ).action(async (device, states, options) =>
    (await commands()).releaseCommand(device, states, withPassword(options)),
  );
  withSite(
    output.command("reset <device> <states...>").description("reset a board's switches that have tripped"),
  ).action(async (device, states, options) =>
    (await commands()).resetCommand(device, states, withPassword(options)),
  );
}

function addDevice(program: Command): void {
  const commands = () => import("./site/device-commands.ts");
  const device = program
    .command("device")
    .description("label, tag, inspect and remove devices, and set passwords");
  withSite(
    device
      .command("rename <id> [label]")
      .description(
        "set the label that is shown beside a device's id; omit the label to use the device's own name again",
      ),
  ).action(async (id, label, options) =>
    (await commands()).deviceRenameCommand(id, label ?? "", withPassword(options)),
  );
  withSite(
    device
      .command("label <id> <value> [label]")
      .description("set the label of a metric, state or event; omit the label to use the declared one again"),
  ).action(async (id, value, label, options) =>
    (await commands()).valueLabelCommand(id, value, label ?? "", withPassword(options)),
  );
  withSite(
    device
      .command("remove <id>")
      .description("remove a device from all lists; it reappears if it sends another message"),
  ).action(async (id, options) => (await commands()).deviceRemoveCommand(id, withPassword(options)));
  withSite(
    device
      .command("confirm <id>")
      .description("confirm a device's values that are in doubt, after you have checked them on the spot"),
  ).action(async (id, options) => (await commands()).deviceConfirmCommand(id, withPassword(options)));
  withSite(
    device
      .command("replaced <id> [names...]")
      .description(
        "show the values that a new board lacks from the one that it replaces, or decide about them",
      ),
  )
    .addOption(
      new Option("--use <board>", "take over the old board's values, or keep those of the new one").choices([
        "old",
        "new",
      ]),
    )
    .action(async (id, names, options) =>
      (await commands()).deviceReplacedCommand(id, names, withPassword(options)),
    );
  withSite(
    device
      .command("inspect [id]")
      .description(
        "show a third-party device's last raw messages and what became of each field; without an id, show the MQTT topics that nothing matched",
      ),
  ).action(async (id, options) =>
    (await import("./site/inspect-command.ts")).inspectDeviceCommand(id, withPassword(options)),
  );
  withSite(
    device
      .command("tag <tag> <devices...>")
      .description("add a tag to devices, so that you can address them together as tag:NAME")
      .option("--yes", "show a device's history to the tag's log-ins, although another customer has had it"),
  ).action(async (tag, ids, options) => (await commands()).deviceTagCommand(tag, ids, withPassword(options)));
  withSite(
    device.command("at").description("show the firmware and settings that a device had at an earlier time"),
  )
    .argument("<id>")
    .argument(
      "<time>",
      "time to look up, such as 2027-03-01T08:00, 3d (three days ago) or yesterday",
      (text) => pastMoment(text),
    )
    .action(async (id, timeMs, options) =>
      (await import("./config/apply-commands.ts")).deviceAtCommand(id, timeMs, withPassword(options)),
    );
  withSite(
    device
      .command("registrations")
      .description("list the provisioned boards, and the tags and settings that wait for a first connection"),
  ).action(async (options) => (await commands()).registrationsCommand(withPassword(options)));
  withSite(device.command("untag <tag> <devices...>").description("remove a tag from devices")).action(
    async (tag, ids, options) =>
      (await commands()).deviceTagCommand(tag, ids, { ...withPassword(options), isRemoved: true }),
  );
  withSite(
    device
      .command("place <id> [place]")
      .description("record where a device is installed; omit the place to clear it"),
  ).action(async (id, place, options) =>
    (await commands()).devicePlaceCommand(id, place ?? "", withPassword(options)),
  );
  withSite(
    device
      .command("out-of-service <id>")
      .description("stop the alerts and automations of a device that is idle"),
  ).action(async (id, options) => (await commands()).deviceServiceCommand(id, true, withPassword(options)));
  withSite(device.command("in-service <id>").description("put a device back into service")).action(
    async (id, options) => (await commands()).deviceServiceCommand(id, false, withPassword(options)),
  );
}

function addHealth(program: Command): void {
  const commands = () => import("./site/health-commands.ts");
  withSite(program.command("health [device]"))
    .description(
      "show health checks and resource use; it covers the gateway and its site, or one device, with the history of their health",
    )
    .action(async (device, options) =>
      device === undefined
        ? (await commands()).healthCommand(withPassword(options))
        : (await commands()).deviceHealthCommand(device, withPassword(options)),
    );
  addCrashes(program);
  withSite(program.command("trace [id]"))
    .description("show message latency for each hop; given a trace id, show the path of that message")
    .option("--device <id>", "show only this device's traces, fetched from the node that owns it")
    .action(async (id, options) =>
      (await import("./trace/trace-command.ts")).traceCommand(id, withPassword(options)),
    );
  addConsumption(program);
  addHistory(program);
  addReport(program);
  addInsight(program);
  const recovery = program.command("recovery").description("show and configure automatic recovery actions");
  withSite(recovery.command("list", { isDefault: true }))
    .description("list automatic restarts of apps, links and plugins, and takeovers by other nodes")
    .action(async (options) => (await commands()).recoveryCommand(withPassword(options)));
  for (const [name, enabled, description] of [
    [
      "on",
      true,
      "turn automatic restarts on; an app is restarted up to three times a day, and then drives its outputs unattended",
    ],
    ["off", false, "turn automatic restarts off, so that a failed app, link or plugin stays stopped"],
    ["default", null, "return to the default, which restarts links and plugins but not stopped apps"],
  ] as const)
    withSite(recovery.command(name).description(description))
      .addArgument(new Argument("<kind>", "what to restart").choices(["app", "link", "plugin"]))
      .argument("[target]", "device or plugin (default: all links or all plugins)")
      .action(async (kind, target, options) =>
        (await commands()).recoveryCommand(withPassword(options), { kind, target, enabled }),
      );
}
