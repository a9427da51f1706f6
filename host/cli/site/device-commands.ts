/** `tardi device`: what people say of a device. */

import { requestError } from "../../../protocols/error.ts";
import { checkDeviceId } from "../../../protocols/topic.ts";
import { ifExpected } from "../../client/registration-client.ts";
import { tagDevices } from "../../client/tag-client.ts";
import { questionIn } from "../../model/settings-question.ts";
import { tagOf } from "../../model/tags.ts";
import { labelOfValue } from "../../model/wording/labels.ts";
import { inheritedText } from "../../model/wording/replacements.ts";
import { print, printJson, table } from "../../terminal/output.ts";
import { type SiteOptions, withBridge } from "./site-commands.ts";

export async function deviceRenameCommand(
  device: string,
  label: string,
  options: SiteOptions,
): Promise<void> {
  checkDeviceId(device);
  const renamed = await withBridge(options, (bridge) => bridge.request("device/rename", { device, label }));
  if (options.json) return printJson(renamed);
  print(`${device} is called ${renamed.label ?? device}.`);
}

export async function valueLabelCommand(
  device: string,
  name: string,
  label: string,
  options: SiteOptions,
): Promise<void> {
  checkDeviceId(device);
  const noted = await withBridge(options, (bridge) =>
    bridge.request("device/note", { device, valueLabels: { [name]: label } }),
  );
  if (options.json) return printJson(noted);
  print(`${name} of ${device} is called ${labelOfValue(noted, name)}.`);
}

export async function deviceRemoveCommand(device: string, options: SiteOptions): Promise<void> {
  checkDeviceId(device);
  await withBridge(options, (bridge) =>
    bridge
      .request("device/remove", { device })
      .catch(ifExpected(bridge, device, () => bridge.request("device/unregister", { device }))),
  );
  if (options.json) return printJson({ removed: device });
  print(
    `${device} is removed. Its history is kept until it expires, and the device reappears if it sends another message.`,
  );
}

export async function deviceConfirmCommand(device: string, options: SiteOptions): Promise<void> {
  checkDeviceId(device);
  const answer = await withBridge(options, (bridge) => bridge.request("device/confirm", { device }));
  if (options.json) printJson(answer);
  else if (answer.confirmed.length === 0) print(`No value of ${device} is in doubt, so nothing has changed.`);
  else
    print(
      `These values of ${device} count again: ${answer.confirmed.join(", ")}. A load that waited for them may start.`,
    );
}

export async function deviceReplacedCommand(
  device: string,
  names: string[],
  options: SiteOptions & { readonly use?: "old" | "new" },
): Promise<void> {
  checkDeviceId(device);
  const { use } = options;
  if (use === undefined) {
    const { inherited = [] } = await withBridge(options, (bridge) => bridge.request("device", { device }));
    if (options.json) return printJson({ inherited });
    if (inherited.length === 0) return print(`${device} lacks no value of a replaced board.`);
    for (const one of inherited) print(inheritedText(one));
    if (inherited.some(({ isAsked }) => isAsked))
      print("Add --use old to take over what waits for your decision.");
    return print("Add --use new to keep the new board's values.");
  }
  const input = { device, use, ...(names.length > 0 && { names }) };
  const answer = await withBridge(options, (bridge) => bridge.request("device/replacement", input));
  if (options.json) printJson(answer);
  else if (answer.settled.length === 0)
    print(`No value of ${device} waits for this decision, so nothing has changed.`);
  else
    print(
      `${device} ${use === "old" ? "gets the old board's" : "keeps its own"} ${answer.settled.join(", ")}.`,
    );
}

export async function deviceTagCommand(
  tag: string,
  ids: readonly string[],
  options: SiteOptions & { readonly isRemoved?: boolean; readonly yes?: boolean },
): Promise<void> {
  const group = tagOf(tag);
  const wanted = [...new Set(ids)].map(checkDeviceId);
  const noted = await withBridge(options, (bridge) => tagDevices(bridge, group, wanted, options)).catch(
    (error: unknown) => {
      const question = questionIn(error);
      throw question === undefined
        ? error
        : requestError(`${question}\nIt has not got the tag. To confirm, add --yes.`);
    },
  );
  if (options.json) return printJson(noted);
  const who = noted.length === 1 ? `${wanted[0]} is` : `${noted.length} devices are`;
  print(`${who} ${options.isRemoved ? "no longer in" : "in"} tag:${group}.`);
  const absent = noted.flatMap((one) => ("device" in one ? one.device : []));
  if (absent.length > 0 && !options.isRemoved)
    print(`The tag waits for the first connection of ${absent.join(", ")}.`);
  const closed = noted.flatMap((one) => ("id" in one && one.closedTags?.includes(group) ? one.id : []));
  if (closed.length > 0)
    print(
      `A log-in for this tag will not see ${closed.join(", ")}, whose history is another customer's. To show it, add --yes.`,
    );
}

export async function registrationsCommand(options: SiteOptions): Promise<void> {
  const { registrations } = await withBridge(options, (bridge) => bridge.request("registrations"));
  if (options.json) return printJson(registrations);
  const rows = registrations.flatMap(({ device, board, tags = [], desired = {} }) => {
    const values = Object.entries(desired).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
    const waiting = [...tags.map((tag) => `tag:${tag}`), ...values].join(" ");
    const state = board?.isFinished === false ? " (unfinished)" : "";
    return board === undefined && waiting === "" ? [] : [[device, (board?.serial ?? "") + state, waiting]];
  });
  print(
    rows.length === 0
      ? "No board has been provisioned, and nothing waits for a device."
      : table(["device", "board", "waits for its first connection"], rows),
  );
  for (const { device, refused = [] } of registrations)
    for (const reason of refused) print(`${device} did not get a value that had waited for it. ${reason}`);
}

export async function devicePlaceCommand(device: string, place: string, options: SiteOptions): Promise<void> {
  checkDeviceId(device);
  const noted = await withBridge(options, (bridge) => bridge.request("device/note", { device, place }));
  if (options.json) return printJson(noted);
  print(noted.place === undefined ? `${device} has no place.` : `${device} is at: ${noted.place}`);
}

export async function deviceServiceCommand(
  device: string,
  isOutOfService: boolean,
  options: SiteOptions,
): Promise<void> {
  checkDeviceId(device);
  const noted = await withBridge(options, (bridge) =>
    bridge.request("device/note", { device, isOutOfService }),
  );
  if (options.json) return printJson(noted);
  print(
    noted.isOutOfService
      ? `${device} is out of service. It starts no automations, and raises alerts only for hazards and outputs.`
      : `${device} is in service.`,
  );
}
