/** Shows the boards of a device's group, and which of them has the duty. */
import {
  bestView,
  isOutdated,
  MEMBER_ROLES,
  membershipIn,
  riskOf,
  type Viewer,
} from "../../model/board-groups.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import { store, useStore } from "../store.ts";
import { DeviceLink } from "./device-link.tsx";

interface Member extends Viewer {
  readonly device: DeviceSummary;
}

/** Returns whether another board has missed this one since its last report, even if the gateway has not. */
export function isLostToGroup({ reported, lastSeenMs }: DeviceSummary): boolean {
  const membership = membershipIn(reported);
  return membership !== undefined && isOutdated({ membership, lastSeenMs }, membersOf(membership.id));
}

export function BoardGroup({ device }: { readonly device: DeviceSummary }) {
  useStore();
  const own = membershipIn(device.reported);
  if (own === undefined) return null;
  const members = membersOf(own.id);
  const view = bestView(members.filter(isOnline))?.membership;
  const risk = view && riskOf(view);
  return (
    <section class="panel" aria-label={`Group "${own.name}"`}>
      <h2>Group "{own.name}"</h2>
      {view === undefined && (
        <p>No board of this group is online, so these are the last roles that this one has reported.</p>
      )}
      {risk && (
        <p role="alert" class={risk.isStopped ? "said bad" : "said warned"}>
          {risk.isStopped ? "The group has stopped." : "One more failure would stop the group."} {risk.reason}
        </p>
      )}
      <ul>
        {(view ?? own).roles.map((role, at) => {
          const boards = members
            .filter(({ membership }) => membership.number === at + 1)
            .map((one) => one.device);
          // A board that was replaced keeps its last report.
          const board = boards.toSorted((a, b) => b.lastSeenMs - a.lastSeenMs)[0];
          return (
            <li key={at}>
              Board {at + 1}
              {board && (
                <>
                  , <DeviceLink id={board.id} />,
                </>
              )}{" "}
              {role === "duty" ? <strong>{MEMBER_ROLES[role]}</strong> : MEMBER_ROLES[role]}.
            </li>
          );
        })}
      </ul>
    </section>
  );
}

function membersOf(id: string): readonly Member[] {
  return [...store.model.devices.values()].flatMap((device) => {
    const membership = membershipIn(device.reported);
    return membership?.id === id ? { device, membership, lastSeenMs: device.lastSeenMs } : [];
  });
}

function isOnline({ device }: Member): boolean {
  return device.state === "online";
}
