/** What `tardi update` and `tardi rollout` take. */
import { type Command, InvalidArgumentError, Option } from "commander";
import type { RolloutAction, RolloutPolicy } from "../../model/service/rollouts.ts";
import { duration, integer, withPassword } from "../arguments.ts";
import { withSite } from "../with-site.ts";

const ACTIONS: readonly (readonly [RolloutAction, string])[] = [
  ["pause", "pause a rollout; devices that already have the release keep it"],
  ["resume", "resume a paused rollout"],
  ["revert", "roll back a rollout, so that its devices return to their previous firmware"],
  ["unkeep", "stop giving a rollout's release to the new and returning devices of its tag"],
];
const IGNORE_HOLDS = [
  "--ignore-holds",
  "restart boards even if their apps postpone it with holdUpdates()",
] as const;

export function addRollout(program: Command): void {
  const commands = () => import("./rollout-commands.ts");
  withSite(program.command("update <device> <release>"))
    .description(
      "install a release on devices; a release (a file or an id) goes to one device, or in waves to all devices in tag:NAME",
    )
    .option(
      "--waves <percentages>",
      "percentage of devices that are updated after each wave (default: 5,10,50, then all)",
      waves,
    )
    .addOption(
      new Option("--wave-sizes <counts>", "like --waves, but as numbers of devices, such as 2,10")
        .argParser(waveSizes)
        .conflicts("waves"),
    )
    .option(
      "--watch <time>",
      "how long to monitor each wave; a board that states its sleep is monitored for at least that long (default: 10m)",
      duration,
    )
    .option(
      "--patience <time>",
      "how long to wait for a device that is offline or postpones the update, beyond its stated sleep (default: 1h)",
      duration,
    )
    .option(
      "--failures <n>",
      "number of devices that may fail before the whole rollout is rolled back (default: 0)",
      integer(0, 100_000),
    )
    .option(
      "--metric <name:percent>",
      "roll back if this metric's mean changes by more than this percentage, such as flow:20",
      metric,
    )
    .option(
      "--site-hours <from-to>",
      "send updates only during these hours, in the site's time zone, such as 02:00-05:00",
      hours,
    )
    .option("--dry-run", "print the plan, and start nothing")
    .option("--keep", "keep the release for the tag, so that its new and returning devices get it too")
    .option("--revision <name>", "hardware revision of the devices that do not report one")
    .option(
      "--skip-unfit",
      "leave out devices with another key, board or app, instead of refusing the rollout",
    )
    .option(
      "--force",
      "allow a different app, a lower version, additional capabilities, other pins, other C functions, or giving up a saved value",
    )
    .option(...IGNORE_HOLDS)
    .option("--detach", "start the rollout and exit without waiting for it to finish")
    .action(async (target, release, options) => {
      process.exitCode = await (await commands()).updateCommand({ target, release }, withPassword(options));
    });
  const rollout = program
    .command("rollout")
    .description("list, pause, resume and roll back firmware rollouts");
  withSite(
    rollout.command("list", { isDefault: true }).description("list releases and rollouts, newest first"),
  ).action(async (options) => (await commands()).listCommand(withPassword(options)));
  for (const [action, description] of ACTIONS) {
    const command = withSite(rollout.command(action).description(description));
    if (action === "resume" || action === "revert") command.option(...IGNORE_HOLDS);
    command
      .argument("<id>", "number of the rollout", integer(1, 999_999_999))
      .action(async (id, options) => (await commands()).steerCommand(id, action, withPassword(options)));
  }
}

function waves(text: string): readonly number[] {
  return text
    .split(/[\s,;%]+/)
    .filter(Boolean)
    .map(integer(1, 100));
}

function waveSizes(text: string): readonly number[] {
  return text
    .split(/[\s,;]+/)
    .filter(Boolean)
    .map(integer(1, 1_000_000));
}

function metric(text: string): RolloutPolicy["metric"] {
  const [, name, percent = ""] = /^(.+)[:=]\s*(\d+(?:[.,]\d{1,2})?)\s*%?$/.exec(text) ?? [];
  if (name === undefined) throw new InvalidArgumentError("must be NAME:PERCENT, such as flow:20.");
  return { name, percent: Number(percent.replace(",", ".")) };
}

function hours(text: string): { readonly from: string; readonly to: string } {
  const [from, to, ...more] = text.split(/[-–]/).map((time) => {
    const [, hour, minute = "00"] = /^\s*([01]?\d|2[0-4])(?::([0-5]\d))?\s*$/.exec(time) ?? [];
    return hour && `${String(Number(hour) % 24).padStart(2, "0")}:${minute}`;
  });
  if (!from || !to || more.length > 0)
    throw new InvalidArgumentError("must be two times of day, such as 02:00-05:00.");
  return { from, to };
}
