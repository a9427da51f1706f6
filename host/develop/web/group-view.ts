/** The boards of a group, as the page shows them. */
import { isMembersState } from "../../model/board-groups.ts";
import type { LocalGroup } from "../local-group.ts";
import { type RunningApp, runningViewOf } from "./app-controls.ts";
import type { GroupView, MemberView, SettingView } from "./types.ts";
import type { Workbench } from "./workbench.ts";

export function groupViewOf(
  group: LocalGroup,
  benches: readonly Workbench[],
  running: readonly RunningApp[],
): GroupView {
  const { name } = group;
  // The page shows the roles above the other states.
  const isOther = (one: SettingView): boolean => one.name !== name && !isMembersState(one.name, one.value);
  const members = benches.map((bench, at): MemberView => {
    const app = running[at] && runningViewOf(running[at]);
    return {
      number: at + 1,
      role: app?.settings.find((one) => one.name === name)?.value?.toString(),
      isOnLine: group.isOnLine(at + 1),
      board: bench.view(),
      app: app && { ...app, settings: app.settings.filter(isOther) },
    };
  });
  return { name, members };
}
