/** Asks the gateway on this machine what it knows from gossip. */
import { TardigradeError } from "../../protocols/error.ts";
import { type ConfigPlace, configOf } from "../config/config-file.ts";
import { askGossip } from "../library/gossip/open-gossip.ts";

const OWN: Readonly<Record<string, string>> = { "0.0.0.0": "127.0.0.1", "::": "::1" };

export async function askOwnGossip(options: ConfigPlace): ReturnType<typeof askGossip> {
  const { config, source } = configOf(options.config, options.data);
  if (config.gossip === undefined)
    throw new TardigradeError(
      "CONFIG_INVALID",
      `There is no section gossip in ${source}. Add one on each node, with the same token, the node's ` +
        "own host, and some other nodes as seeds.",
    );
  const { token = "", port } = config.gossip;
  const host = OWN[config.gossip.host] ?? config.gossip.host;
  return askGossip(`${host.includes(":") ? `[${host}]` : host}:${port}`, { token, host });
}
