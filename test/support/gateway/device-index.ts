/** Builds the rows of a stand-in for a gateway's projection. */
import { DeviceIndex, type TaggedDevice } from "../../../host/model/device-index.ts";

export function indexOf<Device extends TaggedDevice>(
  entries: Iterable<readonly [string, Device]>,
): DeviceIndex<Device> {
  const index = new DeviceIndex<Device>();
  for (const [id, device] of entries) index.set(id, device);
  return index;
}
