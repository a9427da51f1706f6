/** What `tardi alerts` takes. */
import type { Command } from "commander";
import { duration, withPassword } from "../arguments.ts";
import { moment } from "../moment.ts";
import { withSite } from "../with-site.ts";

export function addAlerts(program: Command): void {
  const commands = () => import("./alert-commands.ts");
  const alerts = program.command("alerts").description("list, acknowledge and silence alerts");
  withSite(alerts.command("list", { isDefault: true }).description("list open alerts and silences"))
    .option("--all", "also list alerts that have ended")
    .action(async (options) => (await commands()).listCommand(withPassword(options)));
  withSite(alerts.command("ack <id...>").description("acknowledge an alert, so that it is not escalated"))
    .option("--comment <text>", "note for other users")
    .action(async (id, options) =>
      (await commands()).acknowledgeCommand(id.join(" "), withPassword(options)),
    );
  for (const [kind, description] of [
    ["silence", "suppress notifications for one alert, or for all alerts that match the options"],
    [
      "maintenance",
      "suppress notifications during planned work; if you select no alerts or devices, it covers the whole site",
    ],
  ] as const)
    withSite(alerts.command(`${kind} [id...]`).description(description))
      .requiredOption("--for <time>", "how long the silence lasts, such as 30m, 8h or 7d", duration)
      .option("--from <time>", "when the silence starts, such as 2027-03-01T08:00 (default: now)", moment)
      .option("--device <id>", "only alerts about this device")
      .option("--tag <tag>", "only alerts about devices with this tag")
      .option("--place <place>", "only alerts about devices at this place")
      .option("--gateway <name>", "only alerts about this node")
      .option("--code <code>", "only alerts with this code, such as BATTERY_LOW")
      .option("--comment <text>", "reason for the silence")
      .action(async (id, options) =>
        (await commands()).silenceCommand(kind, id.join(" "), withPassword(options)),
      );
  withSite(alerts.command("unsilence <id>").description("end a silence or a maintenance window")).action(
    async (id, options) => (await commands()).unsilenceCommand(id, withPassword(options)),
  );
  withSite(alerts.command("test").description("send a test notification to every alert receiver")).action(
    async (options) => {
      process.exitCode = await (await commands()).testCommand(withPassword(options));
    },
  );
}
