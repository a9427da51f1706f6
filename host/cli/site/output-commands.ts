/** `tardi output`: shows who has decided a device's outputs, overrides them for a time, and resets trips. */
import type { Value } from "../../../protocols/messages.generated.ts";
import { checkDeviceId } from "../../../protocols/topic.ts";
import type { BridgeClient } from "../../client/bridge-client.ts";
import type { OutputView } from "../../model/service/outputs.ts";
import { type Words, whySentences } from "../../model/wording/outputs.ts";
import { localTime } from "../../observe/alert-text.ts";
import { dim, green, print, printJson, red } from "../../terminal/output.ts";
import { parsePairs, type SiteOptions, withBridge } from "./site-commands.ts";

const WORDS: Words = { time: (ms) => localTime(ms, { withSeconds: true }), value: String };

export function whyCommand(device: string, options: SiteOptions): Promise<void> {
  return show(device, options, (bridge) => bridge.request("outputs", { device }));
}

export function overrideCommand(
  device: string,
  pairs: readonly string[],
  options: SiteOptions & { readonly for: number },
): Promise<void> {
  const values = parsePairs(pairs, false) as Record<string, Value>;
  return show(device, options, (bridge) =>
    bridge.request("output/override", { device, values, forSeconds: Math.ceil(options.for) }),
  );
}

export function releaseCommand(device: string, states: string[], options: SiteOptions): Promise<void> {
  return show(device, options, (bridge) => bridge.request("output/release", { device, states }));
}

export async function resetCommand(device: string, states: string[], options: SiteOptions): Promise<void> {
  checkDeviceId(device);
  const answer = await withBridge(options, (bridge) => bridge.request("output/reset", { device, states }));
  if (options.json) printJson(answer);
  else print(`${device} can switch ${states.join(", ")} on again.`);
}

async function show(
  device: string,
  options: SiteOptions,
  ask: (bridge: BridgeClient) => Promise<{ readonly outputs: readonly OutputView[] }>,
): Promise<void> {
  checkDeviceId(device);
  const { outputs } = await withBridge(options, ask);
  if (options.json) return printJson({ outputs });
  if (outputs.length === 0) print(`Nobody has set an output of ${device}, so it has its own values.`);
  for (const output of outputs) {
    const { state, decision, status, reported = "nothing" } = output;
    const remarks = {
      confirmed: green("confirmed"),
      pending: dim("not confirmed yet"),
      different: red(`the device reports ${reported}`),
    };
    print(`${state}=${decision.value}  ${remarks[status]}`);
    for (const sentence of whySentences(output, WORDS)) print(`  ${sentence}`);
  }
}
