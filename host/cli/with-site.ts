/** The options by which a command reaches a running gateway. */
import { type Command, Option } from "commander";
import { brokerUrl, commaList, MQTT_PORT, SEED_HELP } from "./arguments.ts";

/** With `onlyWith`, the command needs its gateway only if that option is given. */
export function withSite(command: Command, onlyWith?: string): Command {
  return command
    .option(
      "--url <url>",
      "URL of the MQTT broker; not needed in a gateway's folder, or after `tardi login`",
      brokerUrl,
      `mqtt://127.0.0.1:${MQTT_PORT}`,
    )
    .addOption(
      new Option(
        "--config <file>",
        "configuration file (default: ./tardigrade.yaml, if it exists)",
      ).conflicts(["url", "find"]),
    )
    .addOption(
      new Option(
        "--find <fingerprints>",
        "find one of the nodes with these certificate fingerprints on the network, and use its broker",
      )
        .argParser(commaList)
        .conflicts("url"),
    )
    .option("--seed <names>", SEED_HELP, commaList)
    .hook("preAction", (own) =>
      onlyWith && own.getOptionValue(onlyWith) === undefined ? undefined : findUrl(own),
    )
    .option("--site <name>", "site name", "home")
    .option(
      "--username <name>",
      "user name for the broker; the password is read from TARDIGRADE_MQTT_PASSWORD",
    )
    .option("--json", "print the result as JSON");
}

async function findUrl(command: Command): Promise<void> {
  const { find, seed } = command.opts<{ find?: readonly string[]; seed?: readonly string[] }>();
  if (find === undefined) {
    if (seed !== undefined)
      command.error("error: --seed needs --find, which gives the fingerprints of the nodes to look for.");
    return (await import("./login/find-gateway.ts")).findGateway(command);
  }
  const { url, site } = await (await import("../server/site/find-nodes.ts")).findBroker(find, seed);
  command.setOptionValue("url", url);
  if (command.getOptionValueSource("site") === "default") command.setOptionValue("site", site);
}
