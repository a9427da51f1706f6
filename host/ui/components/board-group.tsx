/** Shows the boards of a device's group, and which of them has the duty. */
import { bestView, MEMBER_ROLES, riskOf } from "../../model/board-group-health.ts";
import { membershipIn } from "../../model/board-groups.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import { type Member, membersOf } from "../group-members.ts";
import { useStore } from "../store.ts";
import { DeviceLink } from "./device-link.tsx";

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

function isOnline({ device }: Member): boolean {
  return device.state === "online";
}
