/**
 * The life of a gateway process: it serves until it gets a signal, restarts the gateway when the settings or
 * the membership change, and exits with 1 when the log has failed.
 */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import type { ConfigPlace } from "../../config/config-file.ts";
import type { Config } from "../../config/load.ts";
import { isMember } from "../../config/membership-file.ts";
import { systemClock } from "../../io/clock.ts";
import { leaveLocks } from "../../io/machine/lock-file.ts";
import { collectGarbageNow } from "../../io/machine/small-heap.ts";
import { codeOf } from "../../model/ports.ts";
import { note, progress } from "../../terminal/output.ts";
import { saveCodeCache, useCodeCache } from "../data/code-cache.ts";
import { endWithin, FAILED_MS, STOP_MS } from "../machine/end-within.ts";
import { whenSiteChanged } from "../node/site-change.ts";
import type { GatewayProcess } from "../run-gateway.ts";
import { SettingsKeeper } from "../settings/keeper.ts";
import { type Hangups, listenForHangups } from "./hangup.ts";
import { endWithStarter } from "./lifeline.ts";
import { becomeCommand } from "./restart-in-place.ts";
import { type Supervised, systemd } from "./systemd.ts";

/** By then the devices have connected, and the code that they need is loaded. */
const LOADED_MS = 15_000;
interface GatewayRunOptions extends ConfigPlace {
  readonly announce?: boolean;
}

export async function gatewayCommand(options: GatewayRunOptions): Promise<number> {
  endWithStarter();
  const hangups = listenForHangups();
  const settings = new SettingsKeeper(options);
  const signal = signalled();
  const supervisor = systemd();
  for (;;) {
    const ended = await serve(options, { hangups, settings, signal, supervisor });
    if (ended !== "again") return ended;
  }
}

interface Process {
  readonly hangups: Hangups;
  readonly settings: SettingsKeeper;
  readonly signal: Signal;
  readonly supervisor: Supervised;
}

/** Runs the gateway once. Returns the exit code of the process, or "again" if the gateway must restart. */
async function serve(
  options: GatewayRunOptions,
  { hangups, settings, signal, supervisor }: Process,
): Promise<number | "again"> {
  const { config, source } = await settings.begin();
  // Whoever wants the announcement says in its own words that it waits.
  const line = options.announce
    ? undefined
    : progress(`Gateway of site ${config.site} (${source})`, { isLogging: true });
  const wasAlone = !isMember(config.data);
  // Told to end, a trial is repeated at the next start instead of being held against the version.
  if (settings.isTrying) signal.listen();
  settings.guard(() => becomeAnew(options));
  let running: GatewayProcess;
  try {
    await useCodeCache(config.data, import.meta.url);
    const { runGateway } = await import("../run-gateway.ts");
    running = await runGateway(config, options).catch((error: unknown) => {
      // The second start checks the state database, and repairs it.
      if (codeOf(error) !== "STATE_CORRUPT") throw error;
      return runGateway(config, options);
    });
  } catch (error) {
    if (await settings.failed(error)) return "again";
    endWithin(0, 1);
    throw error;
  }
  // Before anybody hears that it serves: a signal that comes sooner would end it without order.
  const signalled = signal.listen();
  const mqtt =
    config.mqtt.mode === "embedded"
      ? `mqtt${secure(config.mqtt)}://${config.mqtt.host}:${config.mqtt.port}`
      : config.mqtt.url;
  line?.done(`MQTT ${mqtt}, HTTP http${secure(config.http)}://${config.http.host}:${running.httpPort}`);
  if (options.announce)
    process.stdout.write(`${JSON.stringify({ type: "ready", httpPort: running.httpPort })}\n`);
  supervisor.ready(`Serving site ${config.site}`, () => running.gateway.health().live);
  hangups.reload = running.reload;
  systemClock().alarm(LOADED_MS, finishLoading, { background: true });
  const changed = whenSiteChanged(config.data, wasAlone, systemClock());
  const followed = settings.follow(running);
  const how = await Promise.race([
    running.failed,
    running.damaged,
    signalled,
    hangups.terminalClosed,
    changed.promise,
    followed.promise,
  ]);
  supervisor.restarting();
  changed.stop();
  followed.stop();
  hangups.reload = () => undefined;
  if (how === "changed" || how === "settings" || how === "damaged") {
    const reasons = {
      settings: "with new settings",
      damaged: "to repair its state database",
      changed: wasAlone ? "as the first node of its site" : "alone",
    };
    note(`The gateway is restarting ${reasons[how]}.`);
    await closeOrLeave(running, options);
    return "again";
  }
  if (how === "signal") {
    endWithin(STOP_MS, 0);
    await settings.interrupted();
    await running.close();
    return 0;
  }
  if (await settings.failed(how)) {
    await closeOrLeave(running, options);
    return "again";
  }
  note(`The gateway is stopping: ${how.message}`);
  endWithin(FAILED_MS, 1);
  await running.close().catch(ignoring(OUTAGES, DISK_FAILURES));
  return 1;
}

/** Saving comes first, because it frees the memory in which Node.js holds the compiled code. */
function finishLoading(): void {
  saveCodeCache();
  collectGarbageNow();
}

/** What does not close in time goes with the process, which then begins again in its place. */
async function closeOrLeave(running: GatewayProcess, options: GatewayRunOptions): Promise<void> {
  const late = setTimeout(becomeAnew, STOP_MS, options);
  await running
    .close()
    .catch((error: Error) => note(`The gateway did not shut down cleanly: ${error.message}`));
  clearTimeout(late);
}

/** It may have begun as `tardi cluster join`, which is done once. */
function becomeAnew({ config, data, announce }: GatewayRunOptions): void {
  const place = [...(config ? ["--config", config] : []), ...(data ? ["--data", data] : [])];
  leaveLocks();
  becomeCommand(["gateway", "run", ...place, ...(announce ? ["--announce"] : [])]);
}

const secure = ({ tls }: Config["mqtt"] | Config["http"]): string => (tls ? "s" : "");

interface Signal {
  /** After the first call, a signal resolves this promise instead of ending the process. */
  listen(): Promise<"signal">;
}

function signalled(): Signal {
  const { promise, resolve: told } = Promise.withResolvers<"signal">();
  let isHeard = false;
  return {
    listen: () => {
      if (isHeard) return promise;
      isHeard = true;
      process.once("SIGTERM", () => told("signal"));
      process.once("SIGINT", () => told("signal"));
      return promise;
    },
  };
}
