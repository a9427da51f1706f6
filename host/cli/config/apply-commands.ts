/** `tardi config apply` and `tardi device at`. */
import { TardigradeError } from "../../../protocols/error.ts";
import { checkDeviceId } from "../../../protocols/topic.ts";
import { BridgeClient } from "../../client/bridge-client.ts";
import {
  type ApplyReport,
  type ApplyRequest,
  type DevicePast,
  PAST_PARTS,
} from "../../gateway/apply-service.ts";
import { codeOf } from "../../gateway/ports.ts";
import { tagOf } from "../../gateway/tags.ts";
import { systemClock } from "../../io/clock.ts";
import { localTime, oneLine } from "../../observe/alert-text.ts";
import { print, printJson, progress, red, table } from "../../terminal/output.ts";
import { type FleetOptions, parsePairs, withBridge } from "../fleet/fleet-commands.ts";

const ASK_MS = 5_000;
/** A takeover, the votes, and another takeover. */
const PATIENCE_MS = 90_000;
const PASSING = /^(GATEWAY_UNREACHABLE|LINK_DOWN|TIMED_OUT|QUEUE_FULL|KV_SESSION_EXPIRED)$/;

export async function applyCommand(
  group: string,
  pairs: readonly string[],
  options: FleetOptions & { readonly id?: string },
): Promise<number> {
  const [tag, desired] = [tagOf(group), parsePairs(pairs, true) as ApplyRequest["desired"]];
  const bridge = await BridgeClient.open(options, true);
  const line = options.json ? undefined : progress(`Sending to tag:${tag}`);
  try {
    // A wrong site is told at once, and not as an outcome that is not known.
    await bridge.request("info");
    const report = await askUntilDecided(bridge, tag, { desired, id: options.id ?? crypto.randomUUID() });
    line?.clear();
    if (options.json) printJson(report);
    else if (report.state === "committed")
      print(`All ${report.devices} devices in tag:${tag} now have the desired settings ${pairs.join(" ")}.`);
    else print(`${red("No device was changed.")} ${oneLine(report.reason ?? "")}`);
    return report.state === "committed" ? 0 : 1;
  } finally {
    line?.clear();
    await bridge.close();
  }
}

/** Under one id, so that whichever box speaks for the site by then gives the one outcome. */
export async function askUntilDecided(
  bridge: BridgeClient,
  tag: string,
  request: Required<ApplyRequest>,
): Promise<ApplyReport> {
  const clock = systemClock();
  for (const endMs = clock.monotonicMs() + PATIENCE_MS; clock.monotonicMs() < endMs; )
    try {
      return (await bridge.request(
        "config/apply",
        { tag, ...request },
        { timeoutMs: ASK_MS, isRepeatable: true },
      )) as ApplyReport;
    } catch (error) {
      if (!PASSING.test(codeOf(error))) throw error;
      await new Promise<void>((resolve) => clock.alarm(500, resolve));
    }
  throw new TardigradeError(
    "COMMAND_OUTCOME_UNKNOWN",
    "The site does not respond. The change is applied to all devices or to none; to find out which, " +
      `run this again with --id ${request.id}`,
  );
}

export async function deviceAtCommand(device: string, timeMs: number, options: FleetOptions): Promise<void> {
  checkDeviceId(device);
  const past = (await withBridge(options, (bridge) =>
    bridge.request("device/at", { device, timeMs }),
  )) as DevicePast;
  if (options.json) return printJson(past);
  const rows = PAST_PARTS.flatMap((name) =>
    past[name] ? [[name, localTime(past[name].sinceMs), oneLine(textOf(past[name].value))]] : [],
  );
  if (rows.length === 0) return print(`There is no record of ${device} before ${localTime(timeMs)}.`);
  print(`${device} at ${localTime(timeMs)}\n${table(["", "since", "was"], rows)}`);
}

function textOf(value: unknown): string {
  if (typeof value === "string") return value;
  return (Array.isArray(value) ? value : Object.entries(Object(value)).map((entry) => entry.join("="))).join(
    " ",
  );
}
