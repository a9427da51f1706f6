/** Who belongs to a site, and who of them votes. */
import { describe, expect, test } from "vitest";
import { readInvitation } from "../../../host/cluster/members/invitations.ts";
import { lagBytesOf } from "../../../host/cluster/members/site-nodes.ts";
import { nextRole, votersOf } from "../../../host/cluster/members/voters.ts";
import { mustLeaveMajority } from "../../../host/server/site/remove-node.ts";
import { siteNodes } from "../../support/site/some-nodes.ts";

describe("voters", () => {
  test("are an odd number, and one of two nodes", () => {
    expect([1, 2, 3, 4, 5, 6, 9].map(votersOf)).toEqual([1, 1, 3, 3, 5, 5, 5]);
  });

  const member = (id: number, role: "voter" | "learner") => ({ id, role });
  const ready = new Set([1, 2, 3]);

  test("come one by one, and only who has the log", () => {
    const members = [member(1, "voter"), member(2, "learner"), member(3, "learner")];
    expect(nextRole(members, { leader: 1, ready: new Set([1, 3]) })).toEqual({ id: 3, role: "voter" });
    expect(nextRole(members, { leader: 1, ready: new Set([1]) })).toBeUndefined();
  });

  test("give up their vote where one node is gone, the leader last", () => {
    expect(nextRole([member(1, "voter"), member(2, "voter")], { leader: 2, ready })).toEqual({
      id: 1,
      role: "learner",
    });
    const three = [member(1, "voter"), member(2, "voter"), member(3, "voter")];
    expect(nextRole(three, { leader: 1, ready })).toBeUndefined();
  });
});

test("an invitation is the whole line, whatever stands around it", () => {
  const secret = "tB81rAqUGtwAMXc9GdG5pd";
  const print = "DF9GRub-5xxGF9NBB8_J9I";
  expect(readInvitation(` 10.0.0.7:7300/${print}/${secret}\n`)).toEqual({
    ...{ address: { host: "10.0.0.7", port: 7300 }, fingerprint: print, secret },
  });
  expect(readInvitation(`[fd00::7]:7300/${print}/${secret}`)?.address.host).toBe("fd00::7");
  for (const wrong of [
    "",
    "10.0.0.7:7300",
    `10.0.0.7/${print}/${secret}`,
    `10.0.0.7:7300/${print}/${secret.slice(1)}`,
  ])
    expect(readInvitation(wrong)).toBeUndefined();
});

describe("a node is removed", () => {
  const node = (gateway: string, isThere: boolean) => ({
    ...{ gateway, node: 1, address: "10.0.0.1:7300", fingerprint: "" },
    status: isThere ? { node: { id: 1, role: "follower", leader: 1 } } : undefined,
  });

  test("only where those that are left can decide", () => {
    const nodes = [node("attic", false), node("barn", true), node("cellar", true)];
    expect(() => mustLeaveMajority(nodes, "attic")).not.toThrow();
    expect(() => mustLeaveMajority(nodes, "cellar")).toThrow(
      /attic does not answer: start that node, or remove it/,
    );
    expect(() => mustLeaveMajority([node("attic", true)], "attic")).not.toThrow();
  });
});

test("copies are as far behind as whoever sees them furthest behind says", () => {
  const { boxes: nodes } = siteNodes({ silent: ["barn"], behindBytes: { attic: 10_000, cellar: 3_000_000 } });
  expect(["attic", "barn", "cellar"].map((name) => lagBytesOf(name, nodes))).toEqual([
    0,
    Number.POSITIVE_INFINITY,
    3_000_000,
  ]);
  expect(lagBytesOf("attic", siteNodes({ names: ["attic"] }).boxes)).toBeUndefined();
});
