/** The boards of a group side by side. Their roles and switches come first, so that a phone shows those together too. */
import type { GroupView, MemberView } from "../../develop/web/types.ts";
import { AppPanels } from "./app-panels.tsx";
import { Switch } from "./controls.tsx";
import type { Act } from "./exchange.ts";
import { BoardNumber } from "./panel.tsx";
import { PartCards } from "./part-card.tsx";
import { Pins } from "./pins.tsx";

interface MemberProps {
  readonly member: MemberView;
  readonly act: Act;
}

/** The other roles need attention. */
const MOODS: Readonly<Record<string, string>> = { duty: "good", standby: "plain", voter: "plain" };

export function GroupBoards({ members, act }: GroupView & { readonly act: Act }) {
  const each = (View: typeof Summary) =>
    members.map((member) => (
      <View key={member.number} member={member} act={(action) => act({ ...action, board: member.number })} />
    ));
  return (
    <>
      <div class="member-summaries">{each(Summary)}</div>
      <p class="quiet">Wire joins a board to the other boards, and Link joins it to this page.</p>
      <div class="member-details">{each(Details)}</div>
    </>
  );
}

function Summary({ member, act }: MemberProps) {
  const { number, board, isOnLine } = member;
  const role = roleOf(member);
  return (
    <section class="panel" aria-label={`Board ${number}`} data-role={role}>
      <h2>Board {number}</h2>
      <p role="status">
        <span class={`pill ${MOODS[role] ?? "warned"}`}>{role}</span>
      </p>
      <div class="actions">
        <Switch label="Power" isOn={board.isPowered} set={(isOn) => act({ kind: "power", isOn })} />
        <Switch label="Wire" isOn={isOnLine} set={(isOn) => act({ kind: "wire", isOn })} />
        <Switch label="Link" isOn={board.isLinked} set={(isOn) => act({ kind: "link", isOn })} />
      </div>
    </section>
  );
}

function Details({ member: { number, board, app }, act }: MemberProps) {
  return (
    <BoardNumber.Provider value={number}>
      <div>
        <h2>Parts and states of board {number}</h2>
        <PartCards board={board} act={act} />
        {app && <AppPanels app={app} board={board} act={act} />}
        <Pins board={board} file={`pins.vcd?board=${number}`} />
      </div>
    </BoardNumber.Provider>
  );
}

/** The last report of a board that cannot send would show a second board on duty. */
function roleOf({ board, app, role }: MemberView): string {
  if (!board.isPowered) return "no power";
  if (board.isLinked && app?.stopped) return "stopped";
  return board.isLinked && role !== undefined ? role : "unknown";
}
