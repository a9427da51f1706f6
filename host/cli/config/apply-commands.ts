/** `tardi config apply` and `tardi device at`. */
import { checkDeviceId } from "../../../protocols/topic.ts";
import { askUntilDecided } from "../../client/apply-client.ts";
import { BridgeClient } from "../../client/bridge-client.ts";
import { type ApplyRequest, PAST_PARTS } from "../../model/service/apply.ts";
import { tagOf } from "../../model/tags.ts";
import { localTime, oneLine } from "../../observe/alert-text.ts";
import { print, printJson, progress, red, table } from "../../terminal/output.ts";
import { parsePairs, type SiteOptions, withBridge } from "../site/site-commands.ts";

export async function applyCommand(
  group: string,
  pairs: readonly string[],
  options: SiteOptions & { readonly id?: string },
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

export async function deviceAtCommand(device: string, timeMs: number, options: SiteOptions): Promise<void> {
  checkDeviceId(device);
  const past = await withBridge(options, (bridge) => bridge.request("device/at", { device, timeMs }));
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
