/** `tardi device acl`: the files that make mosquitto enforce the same rules. */

import { type MosquittoFiles, writeMosquittoFiles } from "../../server/access/mosquitto-files.ts";
import { note, print, printJson } from "../../terminal/output.ts";

export function mosquittoFiles(options: MosquittoFiles & { readonly json?: boolean }): void {
  const { acl, passwords, gateway, json } = options;
  const refused = writeMosquittoFiles(options);
  if (refused.length > 0)
    note(
      `Mosquitto cannot keep a limit to tags, so it will refuse these users: ${refused.join(", ")}. They can use the dashboard and HTTP.`,
    );
  if (json) return printJson({ acl, passwords });
  print(`Written: ${[acl, passwords].filter((path) => path !== undefined).join(", ")}.`);
  print(
    "In mosquitto.conf, set allow_anonymous false, acl_file and password_file. Then add the gateway's password with",
  );
  print(`mosquitto_passwd for the user ${gateway}, and reload mosquitto (SIGHUP) after each change.`);
}
