/** Finds the boards of a group among the devices that the page knows. */
import { isOutdated, membershipIn, type Viewer } from "../model/board-groups.ts";
import type { DeviceSummary } from "../model/service/devices.ts";
import { store } from "./store.ts";

export interface Member extends Viewer {
  readonly device: DeviceSummary;
}

/** Returns whether another board has missed this one since its last report, even if the gateway has not. */
export function isLostToGroup({ reported, lastSeenMs }: DeviceSummary): boolean {
  const membership = membershipIn(reported);
  return membership !== undefined && isOutdated({ membership, lastSeenMs }, membersOf(membership.id));
}

export function membersOf(id: string): readonly Member[] {
  return [...store.model.devices.values()].flatMap((device) => {
    const membership = membershipIn(device.reported);
    return membership?.id === id ? { device, membership, lastSeenMs: device.lastSeenMs } : [];
  });
}
