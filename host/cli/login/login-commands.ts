/** `tardi login` and `tardi logout`. */
import { resolve } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import { BridgeClient, type BridgeOptions } from "../../client/bridge-client.ts";
import { forgetLogin, loginPath, readLogin, saveLogin } from "../../client/saved-login.ts";
import { note, print } from "../../terminal/output.ts";
import { brokerUrl, withPassword } from "../arguments.ts";
import { askSecrets } from "../ask-secrets.ts";

export interface LoginOptions {
  readonly site: string;
  readonly username?: string;
  readonly ca?: string;
}

/** Without a URL, it shows the remembered log-in. */
export async function loginCommand(url: string | undefined, { ca, ...options }: LoginOptions): Promise<void> {
  if (url === undefined) {
    const saved = readLogin();
    return print(
      saved ? describe(saved) : "No log-in is remembered. Give the URL of a gateway's broker to log in.",
    );
  }
  if (url.includes("@"))
    throw new TardigradeError("ARGUMENT", "Leave the user out of the URL, and give it with --username.");
  const given = withPassword({ ...options, url: brokerUrl(url) });
  const isAsked = given.username !== undefined && given.password === undefined;
  const [password] = isAsked
    ? await askSecrets([`Password or token of ${given.username}`])
    : [given.password];
  const paths = Object.entries({ ...given.tls, ...(ca && { ca }) }).flatMap(([name, path]) =>
    path ? [[name, resolve(path)]] : [],
  );
  const login: BridgeOptions = {
    ...given,
    ...(password !== undefined && { password }),
    ...(paths.length > 0 && { tls: Object.fromEntries(paths) }),
  };
  const bridge = await BridgeClient.open(login);
  await bridge
    .request("health")
    .catch((error: TardigradeError) => {
      // The gateway has accepted a log-in that is limited to tags, and refuses only this request.
      if (error.code !== "FORBIDDEN" || error.context.component !== "access") throw error;
    })
    .finally(() => bridge.close());
  await saveLogin(login);
  print(describe(login));
  if (password !== undefined)
    note(`The password is saved unencrypted in ${loginPath()}, which only you can read.`);
}

export async function logoutCommand(): Promise<void> {
  print((await forgetLogin()) ? "The log-in is forgotten." : "No log-in was remembered.");
}

/** Gives the commands in a gateway's folder a new token, and revokes their earlier one. */
export async function localLoginCommand(options: { readonly config?: string }): Promise<void> {
  const [{ dataOf }, { Credentials }] = await Promise.all([
    import("../../config/config-file.ts"),
    import("../../server/access/credentials.ts"),
  ]);
  const data = dataOf(options);
  const credentials = new Credentials(data, (error) =>
    note(`The audit log cannot be written: ${error.message}`),
  );
  // A first token would turn authentication on for the dashboard.
  if (!credentials.describe().http)
    throw new TardigradeError(
      "ARGUMENT",
      `The data folder "${data}" has no users. Add one first with \`tardi user add NAME --role admin\`, or run this in your gateway's folder.`,
    );
  await credentials.renewLocalToken();
  print("Commands in the gateway's folder now log in as an admin.");
}

function describe({ site, url, username }: BridgeOptions): string {
  return `Commands go to site ${site} at ${url}${username === undefined ? "" : `, as ${username}`}.`;
}
