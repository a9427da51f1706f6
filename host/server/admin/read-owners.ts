/** Reads from the store which gateways share a site's devices, and works out who owns each device. */
import { TardigradeError } from "../../../protocols/error.ts";
import {
  isAdopted,
  type MembershipView as RosterView,
  readMembership as readRoster,
  membershipRange as rosterRange,
} from "../../cluster/ownership/membership.ts";
import { openCore } from "../../core/core.ts";
import { readCoreBytes } from "../../core/core-bytes.ts";
import { createPlacement } from "../../core/placement.ts";
import { openStore, type StoreAddress } from "./store-admin.ts";

export interface Owners {
  readonly view: RosterView;
  /** False during a handover. */
  readonly isSettled: boolean;
  readonly owners: ReadonlyMap<string, string | null>;
}

export async function readOwners(
  store: StoreAddress,
  prefix: string,
  devices: readonly string[],
): Promise<Owners> {
  const client = await openStore(store);
  try {
    const range = await client.range(rosterRange(prefix));
    if (range.more) throw new TardigradeError("KV_REFUSED", `There are too many keys under ${prefix}/.`);
    const view = readRoster(prefix, range);
    const isSettled = view.membership.members.length > 0 && isAdopted(view);
    return { view, isSettled, owners: ownersOf(view, devices) };
  } finally {
    client.close();
  }
}

function ownersOf(
  { membership: roster }: RosterView,
  devices: readonly string[],
): ReadonlyMap<string, string | null> {
  if (roster.members.length === 0) return new Map(devices.map((device) => [device, null]));
  const core = openCore(readCoreBytes());
  using placement = createPlacement(core, { kind: "rendezvous", nodes: roster.members });
  return new Map(devices.map((device) => [device, placement.owner(device)]));
}
