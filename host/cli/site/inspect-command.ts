/** `tardi device inspect`: the raw messages of a third-party device, or the topics that nothing matched. */
import { checkDeviceId } from "../../../protocols/topic.ts";
import { systemClock } from "../../io/clock.ts";
import type { InspectedMessage } from "../../model/service/raw-messages.ts";
import { age, bold, counted, dim, print, printJson, table } from "../../terminal/output.ts";
import { type SiteOptions, withBridge } from "./site-commands.ts";

export async function inspectDeviceCommand(device: string | undefined, options: SiteOptions): Promise<void> {
  if (device === undefined) return unmatchedCommand(options);
  checkDeviceId(device);
  const answer = await withBridge(options, (bridge) => bridge.request("device/messages", { device }));
  if (options.json) return printJson(answer);
  if (answer.messages.length === 0)
    print(
      `The gateway has no raw message from ${device}. It keeps them only for third-party MQTT devices, and only until it restarts.`,
    );
  for (const message of answer.messages.toReversed()) printMessage(message);
}

function printMessage({ topic, timeMs, isRetained, payload, note, fields }: InspectedMessage): void {
  print(
    `${bold(topic)}  ${dim(`${age(systemClock().wallMs() - timeMs)} ago${isRetained ? ", retained" : ""}`)}`,
  );
  print(payload);
  if (note !== undefined) print(note);
  const rows = fields.map(({ path, became, name = "", value = "", unit = "", note: why = "" }) => [
    path || "(payload)",
    `${became} ${name}`.trim(),
    `${value} ${unit}`.trim(),
    why,
  ]);
  print(`${table(["field", "became", "value", "note"], rows)}\n`);
}

async function unmatchedCommand(options: SiteOptions): Promise<void> {
  const answer = await withBridge(options, (bridge) => bridge.request("topics/unmatched"));
  if (options.json) return printJson(answer);
  if (answer.topics.length === 0)
    print(
      "The gateway has used every message that it received. An external broker sends it only the topics that it subscribes to.",
    );
  for (const { topic, count, timeMs, reason, payload } of answer.topics.toReversed()) {
    print(
      `${bold(topic)}  ${dim(`${counted(count, "message")}, the last ${age(systemClock().wallMs() - timeMs)} ago`)}`,
    );
    if (payload !== "") print(payload);
    print(`${reason}\n`);
  }
}
