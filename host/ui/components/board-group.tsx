/** Shows the boards of a device's group, and which of them has the duty. */
import { bestView, MEMBER_ROLES, membershipIn, riskOf } from "../../model/board-groups.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import { useStore } from "../store.ts";
import { DeviceLink } from "./device-link.tsx";

export function BoardGroup({ device }: { readonly device: DeviceSummary }) {
  const { model } = useStore();
  const own = membershipIn(device.reported);
  if (own === undefined) return null;
  const members = [...model.devices.values()].flatMap((one) => {
    const membership = membershipIn(one.reported);
    return membership?.id === own.id ? { device: one, membership } : [];
  });
  const view = bestView(members.filter((one) => one.device.state === "online"))?.membership;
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
