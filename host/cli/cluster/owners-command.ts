/** `tardi cluster owners [device...]`: the gateways that share devices, and whose each device is. */
import type { MembershipView as RosterView } from "../../cluster/ownership/membership.ts";
import { readOwners } from "../../server/admin/read-owners.ts";
import { dim, green, print, printJson, table, yellow } from "../../terminal/output.ts";
import type { ClusterOptions } from "./cluster-commands.ts";

export interface OwnersOptions extends ClusterOptions {
  readonly prefix: string;
}

/** Exit code 1 while no gateway shares devices there. */
export async function ownersCommand(devices: readonly string[], options: OwnersOptions): Promise<number> {
  const { view, isSettled, owners } = await readOwners(options, options.prefix, devices);
  const { membership: roster, live } = view;
  if (options.json) {
    printJson({
      isSettled,
      members: roster.members.map((member) => ({
        ...member,
        isLive: live.some(({ id }) => id === member.id),
      })),
      joining: live.filter(({ id }) => !isNamed(view, id)).map(({ id }) => id),
      devices: Object.fromEntries(owners),
    });
    return roster.members.length > 0 ? 0 : 1;
  }
  if (roster.members.length === 0 && live.length === 0) {
    print(
      `No gateways are registered under "${options.prefix}/" in the store: give the site's name with --site.`,
    );
    return 1;
  }
  const all = roster.members.reduce((sum, { weight }) => sum + weight, 0);
  const named = roster.members.map(({ id, weight }) => {
    const serving = live.find((member) => member.id === id)?.serving;
    const state =
      serving === undefined
        ? dim("gone")
        : serving === roster.revision
          ? green("serves")
          : yellow("hands over");
    return [id, weight, `${((100 * weight) / all).toFixed(0)} %`, state];
  });
  const joining = live
    .filter(({ id }) => !isNamed(view, id))
    .map(({ id, weight }) => [id, weight, "-", yellow("joins")]);
  print(table(["gateway", "weight", "share", "state"], [...named, ...joining]));
  if (owners.size > 0) {
    print("");
    print(
      table(
        ["device", "gateway"],
        [...owners].map(([device, owner]) => [device, owner ?? dim("none")]),
      ),
    );
  }
  if (!isSettled)
    print(
      dim(
        "A handover is under way: devices that move to another gateway have no owner until all gateways have adopted the new member list.",
      ),
    );
  return roster.members.length > 0 ? 0 : 1;
}

function isNamed({ membership: roster }: RosterView, id: string): boolean {
  return roster.members.some((member) => member.id === id);
}
