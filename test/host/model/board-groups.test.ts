import { expect, test } from "vitest";
import { waitingOf } from "../../../host/gateway/services/rollouts/group-turns.ts";
import { bestView, riskOf } from "../../../host/model/board-group-health.ts";
import { type Membership, membershipIn } from "../../../host/model/board-groups.ts";

/** A later one in a list was seen later. */
const viewerOf = (text: string, lastSeenMs = 0) => ({
  lastSeenMs,
  membership: membershipIn({ "pumps-members": `3f2a9c01/${text}` }) as Membership,
});

test("only a board that has joined a group is a member", () => {
  expect(viewerOf("2 duty ready later").membership).toEqual({
    name: "pumps",
    id: "3f2a9c01",
    number: 2,
    roles: ["duty", "ready", "new"],
  });
  for (const value of ["00000000/1 new away away", "Anna, Ben", 3, ""])
    expect(membershipIn({ "club-members": value })).toBeUndefined();
});

test.each([
  [["1 duty ready voter"], undefined],
  [["1 member member member"], undefined],
  [["1 duty ready away ready voter"], undefined],
  [["1 duty voter voter"], "at risk: Only board 1 can take the duty."],
  [["1 duty ready new"], "at risk: Only 2 of its 3 boards can vote, because board 3 has no vote yet."],
  [["1 voter voter voter"], "stopped: No board has the duty."],
  [["1 ready away away", "2 away duty voter"], "at risk: Only 2 of its 3"],
  [["1 ready away away", "2 ready duty voter"], "at risk: Only 2 of its 3"],
  [["2 away duty voter", "3 away away voter"], "stopped: Only 1 of its 3"],
  [
    ["1 duty ready voter", "2 away duty voter", "3 away away voter"],
    "stopped: Only 1 of its 3 boards can vote, because board 1 is not heard on the line and board 2 is not",
  ],
  [["1 duty ready voter", "2 duty ready voter", "3 away away voter"], "stopped: Only 1 of its 3"],
  [["1 duty ready away", "2 duty ready away", "3 away away voter"], "at risk: Only 2 of its 3"],
  [
    ["1 duty ready faulty"],
    "at risk: Only 2 of its 3 boards can vote, because board 3 cannot write to its flash.",
  ],
])("the views %j mean %s", (texts, wanted) => {
  const risk = riskOf(bestView(texts.map(viewerOf))?.membership as Membership);
  const text = risk && `${risk.isStopped ? "stopped" : "at risk"}: ${risk.reason}`;
  expect(text?.slice(0, wanted?.length)).toBe(wanted);
});

test.each([
  ["the first that is online goes first", false, ["waiting off", "waiting", "waiting"], "0,2"],
  [
    "one that has begun keeps its turn while it is away",
    false,
    ["waiting", "restarting off begun", "waiting"],
    "0,2",
  ],
  ["the next follows one that has ended", false, ["updated", "failed", "waiting"], ""],
  [
    "a revert passes over those that were not touched",
    true,
    ["untouched", "updated begun", "updated begun"],
    "2",
  ],
])("in a rollout, %s", (_, isReverting, boards, wanted) => {
  const members = boards.map((words, at) => ({
    ...{ device: `${at}`, group: "a", isReverting, isOnline: !words.includes("off") },
    report: { phase: words.split(" ")[0] as never, isBegun: words.includes("begun") },
  }));
  expect([...waitingOf(members)].join()).toBe(wanted);
});
