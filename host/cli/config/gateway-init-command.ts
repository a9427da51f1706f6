/** `tardi gateway init`: a configuration with TLS, a certificate authority and a first admin. */
import { existsSync, unlinkSync, writeFileSync } from "node:fs";
import { TardigradeError } from "../../../protocols/error.ts";
import { CONFIG_FILES } from "../../config/config-file.ts";
import { loadConfig } from "../../config/load.ts";
import { loginName } from "../../gateway/access/password.ts";
import { systemClock } from "../../io/clock.ts";
import { Credentials } from "../../server/access/credentials.ts";
import { writePrivately } from "../../server/data/private-files.ts";
import { authorityPath, hostsOf, prepareAuthority } from "../../server/setup/authority.ts";
import { note, print, printJson } from "../../terminal/output.ts";

export interface GatewayInitOptions {
  readonly site: string;
  readonly admin: string;
  readonly data: string;
  readonly name?: readonly string[];
  readonly config?: string;
  readonly json?: boolean;
}

function configText({ site, data, name = [] }: GatewayInitOptions, host: string): string {
  return `site: ${JSON.stringify(site)}
data: ${JSON.stringify(data)}
# The gateway issues and renews its own certificate, for this machine's names and addresses and for these.
authority:
  names: ${JSON.stringify(name)}
mqtt:
  host: ${host}
  port: 8883
  tls: { cert: auto, key: auto }
http:
  host: ${host}
  port: 8443
  tls: { cert: auto, key: auto }
# A password or token must be entered again when the address of its server changes.
bindSecrets: true
`;
}

export async function gatewayInitCommand(options: GatewayInitOptions): Promise<void> {
  const { data, config: path = CONFIG_FILES.find(existsSync) ?? "tardigrade.yaml" } = options;
  if (existsSync(path))
    throw new TardigradeError(
      "ARGUMENT",
      `${path} exists already, and was not changed. \`tardi doctor\` lists what would make it more secure.`,
    );
  // On loopback, the options can be checked before anybody can log in.
  const config = loadConfig(configText(options, "127.0.0.1"), path);
  writePrivately();
  const admin = loginName(options.admin) ?? "";
  const credentials = new Credentials(data, (error) =>
    note(`The audit log cannot be written: ${error.message}`),
  );
  await prepareAuthority(config, systemClock().wallMs());
  // The file holds no secret, and a service's account may have to read it.
  process.umask(0o022);
  writeFileSync(path, configText(options, "0.0.0.0"), { flag: "wx" });
  writePrivately();
  const password = await credentials.addUser(admin, "admin", undefined).catch((error: unknown) => {
    unlinkSync(path);
    throw error;
  });
  const [authority, names] = [authorityPath(data), hostsOf(config)];
  if (options.json) return printJson({ config: path, authority, names, admin, password });
  print(`Wrote ${path}. The gateway will accept only TLS, and only with a log-in.`);
  print(`Its certificate is valid for ${names.join(", ")}, and renews itself.`);
  print(`Boards, browsers and commands must trust ${authority}`);
  print(`User ${admin} has the role admin.`);
  print(`Password (shown only once): ${password}`);
  print(
    "Give each device a password with `tardi device add ID`. Run `tardi gateway run`, and open https://localhost:8443",
  );
}
