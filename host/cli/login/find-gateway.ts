/**
 * Chooses the gateway of a command that has no --url: that of --config, the one of this folder, or
 * the remembered one. A saved password goes only to the address with which it was saved.
 */

import type { Command } from "commander";
import type { BridgeOptions } from "../../client/bridge-client.ts";
import { readLogin, withSavedLogin } from "../../client/saved-login.ts";
import { configFilesHere } from "../../config/file-names.ts";
import { note } from "../../terminal/output.ts";

export async function findGateway(command: Command): Promise<void> {
  if (command.getOptionValueSource("url") !== "default") return;
  const given = command.opts<{ site: string; username?: string; config?: string }>();
  const site = command.getOptionValueSource("site") === "default" ? undefined : given.site;
  const found = await gatewayFor(given.config, site);
  if (found === undefined) return;
  const { username, password, ...address } = found;
  // A password in the environment replaces the saved one. If it is a token, the broker ignores the user's name.
  const isSameUser = (given.username ?? username) === username;
  const keepsPassword = isSameUser && process.env.TARDIGRADE_MQTT_PASSWORD === undefined;
  const values = {
    ...address,
    ...(site && { site }),
    ...(isSameUser && { username }),
    ...(keepsPassword && { password }),
  };
  const foundBy = { config: given.config, site, username: given.username };
  for (const [name, value] of Object.entries({ ...values, foundBy }))
    if (value !== undefined) command.setOptionValue(name, value);
}

async function gatewayFor(
  config: string | undefined,
  site: string | undefined,
): Promise<BridgeOptions | undefined> {
  const fits = (found: BridgeOptions): boolean => (site ?? found.site) === found.site;
  // Loading the configuration's schema takes a moment, so that waits until there is a file.
  if (config !== undefined || configFilesHere().length > 0) {
    const { gatewayOfFolder, stateOfFolder } = await import("../../server/data/folder-gateway.ts");
    if (config !== undefined) return withSavedLogin(gatewayOfFolder({ config }));
    const state = stateOfFolder();
    if (state !== "unused")
      try {
        const found = gatewayOfFolder({});
        // Without TLS, another program on a stopped gateway's port would get the token. And in a folder
        // that has no token, commands keep their default.
        if (state === "stopped" && !(found.tls && found.password)) return undefined;
        return [withSavedLogin(found)].find(fits);
      } catch (error) {
        return void note(`The configuration in this folder is not used: ${(error as Error).message}`);
      }
  }
  const login = readLogin();
  if (login === undefined || !fits(login)) return undefined;
  note(`Site ${login.site} at ${login.url}`);
  return login;
}
