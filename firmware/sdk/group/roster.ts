/**
 * Decides which boards have a vote.
 *
 * A blank board cannot know whether it is one of a new group or replaces a board that has made promises. So it never takes a
 * vote by itself. Board 1 founds a group when it hears that all boards are blank. From then on, only a leader gives a vote to
 * a newcomer, by Raft's change of members, and only in place of a board with the same number that has fallen silent.
 */
import { MEMBER_COUNT, TERM, VOTE } from "../../../assembly/consensus/raft/layout";
import { MEMBER_ID, VOTER_IN, VOTER_OUT } from "../../../assembly/consensus/raft/member-layout";
import { configAdd, configBytes, configFlagsOf, memberAt } from "../../../assembly/consensus/raft/members";
import { changeMembers } from "../../../assembly/consensus/raft/membership";
import { raftRestore } from "../../../assembly/consensus/raft/node";
import { forgetUnsent } from "./ledger";
import { identity, isBlank, isLeader, NODE, nowMs, numberOf, ownId, QUIET_MS, WORK } from "./node";
import { BACKED, BLANK, peerAt, twinNumber } from "./peers";
import { appliedConfig, recordChanged, recordForget } from "./record";

/** Until this time, the board may not yet have heard all that are on the line. */
let listenUntilMs: u64 = 0;

export function rosterOpen(): void {
  listenUntilMs = nowMs() + QUIET_MS / 2;
}

/**
 * Returns whether the group can rely on this board's vote. A newcomer's counts only when its change of members has ended,
 * because until then the group still needs a majority of the boards that it had before.
 */
export function hasVote(id: u32): bool {
  const config = appliedConfig();
  const flags = configFlagsOf(config, id);
  return (flags & VOTER_OUT) != 0 || (flags != 0 && load<u32>(config) == identity.size);
}

export function rosterStep(): void {
  if (nowMs() < listenUntilMs) return;
  if (isLeader()) replaceSilent();
  else if (twinNumber() != 0) return;
  else if (isBlank()) found();
  else if (isStranger()) leaveGroup();
}

export function leaveGroup(): void {
  recordForget();
  forgetUnsent();
  rosterOpen();
}

/** The log begins with a snapshot, because only a snapshot or an entry brings a configuration to the others. */
function found(): void {
  if (identity.number != 1) return;
  store<u64>(WORK, 0);
  configAdd(WORK, ownId(), VOTER_IN);
  for (let number: u32 = 2; number <= identity.size; number += 1) {
    if (!peerAt(number).says(BLANK)) return;
    configAdd(WORK, peerAt(number).id, VOTER_IN);
  }
  const term = max<u64>(load<u64>(NODE, TERM), 1);
  raftRestore(NODE, term, load<u32>(NODE, VOTE), 1, 1, WORK, configBytes(identity.size));
  identity.origin = ownId();
  recordChanged();
}

/** Replaces one board at a time. The core refuses while an earlier change is under way. */
function replaceSilent(): void {
  let hasNewcomer = false;
  store<u64>(WORK, 0);
  for (let index: u32 = 0; index < load<u32>(NODE, MEMBER_COUNT); index += 1) {
    const id = load<u32>(memberAt(NODE, index), MEMBER_ID);
    const peer = peerAt(numberOf(id));
    const mayJoin = peer.says(BLANK) || (peer.isPresent && peer.origin == identity.origin);
    const isReplaced: bool = !hasNewcomer && mayJoin && peer.id != id;
    configAdd(WORK, isReplaced ? peer.id : id, VOTER_IN);
    if (isReplaced) hasNewcomer = true;
  }
  if (hasNewcomer) changeMembers(NODE, WORK, configBytes(load<u32>(WORK)));
}

/** Returns whether the board hears none of its own group, but a working group of the same name that lacks its number. */
function isStranger(): bool {
  let hearsOthers = false;
  for (let number: u32 = 1; number <= identity.size; number += 1) {
    const peer = peerAt(number);
    if (peer.isPresent && peer.origin == identity.origin) return false;
    if (peer.says(BACKED)) hearsOthers = true;
  }
  return hearsOthers;
}
