/** `tardi fleet run`: runs one instance of the fleet server until it gets a signal. */
import { statSync } from "node:fs";
import { openFleetServer } from "../../fleet/fleet-server.ts";
import { readFleetConfig } from "../../fleet/settings/config.ts";
import { watchFileUsers } from "../../fleet/users/file-users.ts";
import { systemClock } from "../../io/clock.ts";
import { withoutSecrets } from "../../io/yaml/secrets.ts";
import { createLogger } from "../../observe/logger.ts";
import { print } from "../../terminal/output.ts";
import { endWithin, STOP_MS } from "../machine/end-within.ts";
import { packageVersion } from "../machine/package-version.ts";

export async function fleetCommand(options: {
  readonly config?: string;
  readonly json?: boolean;
}): Promise<void> {
  const clock = systemClock();
  const logger = createLogger({ clock });
  const config = readFleetConfig(options.config);
  const path = options.config ?? "fleet.yaml";
  // A pipe can be read only once.
  const users = statSync(path, { throwIfNoEntry: false })?.isFile()
    ? watchFileUsers(path, config.users ?? [], { clock, logger })
    : () => config.users;
  const server = await openFleetServer(config, { clock, logger, users, version: packageVersion() });
  const signalled = new Promise((resolve) => process.once("SIGINT", resolve).once("SIGTERM", resolve));
  const [url, broker] = [server.httpUrl, withoutSecrets(server.brokerUrl)];
  print(
    options.json
      ? JSON.stringify({ type: "ready", url, broker })
      : `The fleet's dashboard is at ${url}. Give each site: forward: { preset: fleet, url: "${broker}" }`,
  );
  await signalled;
  endWithin(STOP_MS, 0);
  await server.close();
}
