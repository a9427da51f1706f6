/** Adds a tag to several devices, or removes it from them. */
import { TardigradeError } from "../../protocols/error.ts";
import type { Registration } from "../model/schemas/registrations.ts";
import type { DeviceSummary } from "../model/service/devices.ts";
import type { BridgeClient } from "./bridge-client.ts";
import { expectedDevices } from "./registration-client.ts";

/**
 * Changes no device if one of them is unknown. For one that is expected but has not connected yet, the result is its
 * registration.
 */
export async function tagDevices(
  bridge: BridgeClient,
  group: string,
  wanted: readonly string[],
  options: { readonly isRemoved?: boolean; readonly yes?: boolean },
): Promise<readonly (DeviceSummary | Registration)[]> {
  const known = await bridge.request("devices");
  const absent = wanted.filter((id) => !known.some((device) => device.id === id));
  const expected = absent.length === 0 ? [] : await expectedDevices(bridge);
  for (const id of absent) if (!expected.includes(id)) unknown(id, group);
  const change = options.isRemoved ? { removeTags: [group] } : { addTags: [group] };
  const done: (DeviceSummary | Registration)[] = [];
  for (const device of wanted)
    done.push(
      await (absent.includes(device)
        ? bridge.request("device/prepare", { device, ...change })
        : bridge.request("device/note", { device, ...change, ...(options.yes && { isConfirmed: true }) })),
    );
  return done;
}

function unknown(id: string, tag: string): never {
  const message = `There is no device "${id}". The tag comes first: tardi device tag ${tag} greenhouse-01`;
  throw new TardigradeError("DEVICE_UNKNOWN", message, { context: { device: id } });
}
