/** `tardi device acl`: the files that make mosquitto enforce the same rules. */
import { EMPTY_ACCESS } from "../../gateway/access/access-file.ts";
import { aclFile, passwordFile } from "../../gateway/access/acl.ts";
import { writeForMosquitto } from "../../server/data/mosquitto-file.ts";
import { readAccess } from "../../server/setup/access.ts";
import { print, printJson } from "../../terminal/output.ts";

export function mosquittoFiles(options: {
  readonly data: string;
  readonly site: string;
  readonly acl: string;
  readonly passwords?: string;
  /** User name of the gateway at mosquitto. */
  readonly gateway: string;
  readonly json?: boolean;
}): void {
  const { data, site, acl, passwords, gateway, json } = options;
  const access = readAccess(data) ?? EMPTY_ACCESS;
  writeForMosquitto(acl, aclFile(site, { gateway }, access));
  if (passwords !== undefined) writeForMosquitto(passwords, passwordFile(access));
  if (json) return printJson({ acl, passwords });
  print(`Written: ${[acl, passwords].filter((path) => path !== undefined).join(", ")}.`);
  print(
    "In mosquitto.conf, set allow_anonymous false, acl_file and password_file. Then add the gateway's password with",
  );
  print(`mosquitto_passwd for the user ${gateway}, and reload mosquitto (SIGHUP) after each change.`);
}
