/** What `tardi update` and `tardi rollout` take. */
import { type Command, InvalidArgumentError } from "commander";
import type { RolloutAction, RolloutPolicy } from "../../gateway/rollout-service.ts";
import { duration, integer, withPassword } from "../arguments.ts";
import { fleet } from "../fleet-options.ts";

const ACTIONS: readonly (readonly [RolloutAction, string])[] = [
  ["pause", "send nothing more; who has the release keeps it"],
  ["resume", "go on with a paused one"],
  ["revert", "take it back: its devices run what they ran before"],
];

export function addRollout(program: Command): void {
  const commands = () => import("./rollout-commands.ts");
  fleet(program.command("update <device> <release>"))
    .description("bring a release, its file or id, onto a device or all of tag:NAME, in waves")
    .option("--waves <percentages>", "that have it after each wave; 5,10,50 and then all without", waves)
    .option(
      "--watch <time>",
      "judge each wave for so long, more than any device sleeps; 10m without",
      duration,
    )
    .option(
      "--patience <time>",
      "wait so long for a device that is away or holds it off; 1h without",
      duration,
    )
    .option(
      "--failures <n>",
      "so many devices may fail before all is reverted; 0 without",
      integer(0, 100_000),
    )
    .option("--metric <name:percent>", "revert if its mean changes by more, such as flow:20", metric)
    .option("--hours <from-to>", "send only then, by this machine's zone, such as 02:00-05:00", hours)
    .option("--force", "allow another app, a lower version, or more capabilities")
    .option("--detach", "start it, and do not follow it to its end")
    .action(async (target, release, options) => {
      process.exitCode = await (await commands()).updateCommand({ target, release }, withPassword(options));
    });
  const rollout = program.command("rollout").description("releases that the site keeps, and their rollouts");
  fleet(rollout.command("list", { isDefault: true }).description("the newest first")).action(
    async (options) => (await commands()).listCommand(withPassword(options)),
  );
  for (const [action, description] of ACTIONS)
    fleet(rollout.command(action).description(description))
      .argument("<id>", "its number", integer(1, 999_999_999))
      .action(async (id, options) => (await commands()).steerCommand(id, action, withPassword(options)));
}

function waves(text: string): readonly number[] {
  return text
    .split(/[\s,;%]+/)
    .filter(Boolean)
    .map(integer(1, 100));
}

function metric(text: string): RolloutPolicy["metric"] {
  const [, name, percent = ""] = /^(.+)[:=]\s*(\d+(?:[.,]\d{1,2})?)\s*%?$/.exec(text) ?? [];
  if (name === undefined) throw new InvalidArgumentError("must be NAME:PERCENT, such as flow:20.");
  return { name, percent: Number(percent.replace(",", ".")) };
}

function hours(text: string): RolloutPolicy["hours"] {
  const [from, to, ...more] = text.split(/[-–]/).map((time) => {
    const [, hour, minute = "00"] = /^\s*([01]?\d|2[0-4])(?::([0-5]\d))?\s*$/.exec(time) ?? [];
    return hour && `${String(Number(hour) % 24).padStart(2, "0")}:${minute}`;
  });
  if (!from || !to || more.length > 0)
    throw new InvalidArgumentError("must be two times of day, such as 02:00-05:00.");
  return { from, to, zone: Intl.DateTimeFormat().resolvedOptions().timeZone };
}
