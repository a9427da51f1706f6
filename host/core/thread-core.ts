/** One core for each thread, for code that is given none, as in `openGateway()`. It opens on first use. */
import { type Core, openCore } from "./core.ts";
import { readCoreBytes } from "./core-bytes.ts";

let core: Core | undefined;

export function threadCore(): Core {
  core ??= openCore(readCoreBytes());
  return core;
}
