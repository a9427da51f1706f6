/** Adds a tag to several devices, or removes it from them. */
import { TardigradeError } from "../../protocols/error.ts";
import type { DeviceSummary } from "../model/service/devices.ts";
import type { BridgeClient } from "./bridge-client.ts";

/** Changes no device if one of them is unknown. */
export async function tagDevices(
  bridge: BridgeClient,
  group: string,
  wanted: readonly string[],
  options: { readonly isRemoved?: boolean },
): Promise<readonly DeviceSummary[]> {
  const known = await bridge.request("devices");
  for (const id of wanted) if (!known.some((device) => device.id === id)) unknown(id, group);
  const change = options.isRemoved ? { removeTags: [group] } : { addTags: [group] };
  const done: DeviceSummary[] = [];
  for (const device of wanted) done.push(await bridge.request("device/note", { device, ...change }));
  return done;
}

function unknown(id: string, tag: string): never {
  const message = `There is no device "${id}". The tag comes first: tardi device tag ${tag} greenhouse-01`;
  throw new TardigradeError("DEVICE_UNKNOWN", message, { context: { device: id } });
}
