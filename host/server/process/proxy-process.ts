/**
 * `tardi proxy`: runs the reverse proxy for HTTP services as a process of its own, and applies changes of its
 * configuration while it runs. The guide is docs/guides/proxy.md.
 */
import type { ConfigPlace } from "../../config/config-file.ts";
import { print } from "../../terminal/output.ts";
import { openProxy } from "../proxy/proxy-setup.ts";
import { listenForHangups } from "./hangup.ts";

export async function proxyCommand(options: ConfigPlace & { readonly json?: boolean }): Promise<void> {
  const hangups = listenForHangups();
  const told = new Promise((resolve) => {
    process.once("SIGINT", resolve);
    process.once("SIGTERM", resolve);
  });
  const proxy = await openProxy(options);
  hangups.reload = proxy.reload;
  const { url } = proxy;
  print(
    options.json
      ? JSON.stringify({ type: "listening", url })
      : `The proxy listens at ${url}; press Ctrl-C to stop it.`,
  );
  await Promise.race([told, hangups.terminalClosed]);
  await proxy.close();
}
