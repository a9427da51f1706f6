/** What `tardi alerts` takes. */
import type { Command } from "commander";
import { duration, withPassword } from "../arguments.ts";
import { moment } from "../moment.ts";
import { withSite } from "../with-site.ts";

export function addAlerts(program: Command): void {
  const commands = () => import("./alert-commands.ts");
  const alerts = program.command("alerts").description("list, acknowledge and shelve alerts");
  withSite(alerts.command("list", { isDefault: true }).description("list open alerts, and what is quiet"))
    .option("--all", "also list alerts that have ended")
    .action(async (options) => (await commands()).listCommand(withPassword(options)));
  withSite(
    alerts
      .command("quiet")
      .description("list what is acknowledged, shelved or out of service, and until when"),
  ).action(async (options) => (await commands()).quietCommand(withPassword(options)));
  withSite(
    alerts
      .command("ack <id...>")
      .description("acknowledge an alert, so that it is neither escalated nor repeated"),
  )
    .option(
      "--for <time>",
      "how long that lasts (default: an hour if the alert is critical, otherwise until it ends)",
      duration,
    )
    .option("--comment <text>", "note for other users")
    .action(async (id, options) =>
      (await commands()).acknowledgeCommand(id.join(" "), withPassword(options)),
    );
  for (const [kind, name, aliases, description] of [
    [
      "silence",
      "shelve",
      ["silence"],
      "send nothing about an alert, or about all that match the options, for a time",
    ],
    ["maintenance", "maintenance", [], "shelve alerts for planned work; the default is --all"],
  ] as const)
    withSite(
      alerts
        .command(`${name} [id...]`)
        .aliases([...aliases])
        .description(description),
    )
      .requiredOption("--for <time>", "how long they stay shelved, such as 30m, 8h or 7d", duration)
      .option("--from <time>", "when that starts, such as 2027-03-01T08:00 (default: now)", moment)
      .option("--all", "all alerts of the site")
      .option("--device <id>", "only alerts about this device")
      .option("--tag <tag>", "only alerts about devices with this tag")
      .option("--place <place>", "only alerts about devices at this place")
      .option("--gateway <name>", "only alerts about this node")
      .option("--code <code>", "only alerts with this code, such as BATTERY_LOW")
      .option("--comment <text>", "reason, which other users see")
      .action(async (id, options) =>
        (await commands()).silenceCommand(kind, id.join(" "), withPassword(options)),
      );
  withSite(alerts.command("unshelve <id>").alias("unsilence").description("end a shelving early")).action(
    async (id, options) => (await commands()).unsilenceCommand(id, withPassword(options)),
  );
  withSite(alerts.command("test").description("send a test notification to every alert receiver")).action(
    async (options) => {
      process.exitCode = await (await commands()).testCommand(withPassword(options));
    },
  );
}
