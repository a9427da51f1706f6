/** Opens Node's inspector for the option --inspect. The app runs in this process. */
import { TardigradeError } from "../../protocols/error.ts";
import { note } from "../terminal/output.ts";

/** Whoever connects can run code in this process, so it listens on this machine only. */
const HOST = "127.0.0.1";
const DEFAULT_PORT = 9229;
const DEV_ADVICE =
  "Type restart-app to run setup() again.\nTo read the values of an app in TypeScript, add the watch expression variables(locals).";

export async function openDebugger(port = DEFAULT_PORT, advice = DEV_ADVICE): Promise<Disposable> {
  const inspector = await import("node:inspector");
  const isOpenAlready = inspector.url() !== undefined;
  if (!isOpenAlready) inspector.open(port, HOST);
  const url = inspector.url();
  if (url === undefined)
    throw new TardigradeError(
      "ARGUMENT",
      `The debugger cannot listen on port ${port}. End the program that uses it, or choose another with --inspect-port.`,
    );
  note(`Attach VS Code to port ${new URL(url).port}, or open chrome://inspect in Chrome. ${advice}`);
  return { [Symbol.dispose]: () => (isOpenAlready ? undefined : inspector.close()) };
}
