/** What `tardi alerts` takes. */
import type { Command } from "commander";
import { duration, withPassword } from "./arguments.ts";
import { fleet } from "./fleet-options.ts";
import { moment } from "./moment.ts";

export function addAlerts(program: Command): void {
  const commands = () => import("./alert-commands.ts");
  const alerts = program.command("alerts").description("what is wrong, and answers to it");
  fleet(alerts.command("list", { isDefault: true }).description("open alerts and silences"))
    .option("--all", "those that have ended too")
    .action(async (options) => (await commands()).listCommand(withPassword(options)));
  fleet(alerts.command("ack <id...>").description("say that you look after it: alerts ack silent pump-1"))
    .option("--comment <text>", "for the others")
    .action(async (id, options) =>
      (await commands()).acknowledgeCommand(id.join(" "), withPassword(options)),
    );
  for (const [kind, description] of [
    ["silence", "send nothing of an alert, or of all that fit: alerts silence --tag barn --for 8h"],
    ["maintenance", "the same for planned work; without a choice, of the whole site"],
  ] as const)
    fleet(alerts.command(`${kind} [id...]`).description(description))
      .requiredOption("--for <time>", "such as 30m, 8h or 7d", duration)
      .option("--from <time>", "such as 2027-03-01T08:00; now without", moment)
      .option("--device <id>", "only this device")
      .option("--tag <tag>", "only devices with this tag")
      .option("--place <place>", "only devices at this place")
      .option("--gateway <name>", "only this box")
      .option("--code <code>", "only this kind, such as BATTERY_LOW")
      .option("--comment <text>", "why")
      .action(async (id, options) =>
        (await commands()).silenceCommand(kind, id.join(" "), withPassword(options)),
      );
  fleet(alerts.command("unsilence <id>").description("end a silence or a maintenance window")).action(
    async (id, options) => (await commands()).unsilenceCommand(id, withPassword(options)),
  );
  fleet(alerts.command("test").description("send each receiver a test")).action(async (options) => {
    process.exitCode = await (await commands()).testCommand(withPassword(options));
  });
}
