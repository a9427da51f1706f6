import { describe, expect, test } from "vitest";
import type { GatewayInfo } from "../../host/model/service/service.ts";
import { timeText } from "../../host/ui/format.ts";
import { newModel } from "../../host/ui/model.ts";
import { copiesWords, nodesOf, placeWords, siteWords } from "../../host/ui/site-words.ts";
import { device, fakeService } from "../support/gateway/fake-service.ts";
import { type NodesGiven, siteNodes } from "../support/site/some-nodes.ts";

/** The reader's own time zone. */
const SINCE_MS = new Date(2026, 0, 5, 14, 2).getTime();
const NOW_MS = new Date(2026, 0, 5, 23, 30).getTime();
const alone = { oneCopySinceMs: SINCE_MS };

test("a time of another day names the day", () => {
  expect(timeText(SINCE_MS, NOW_MS)).toBe("14:02");
  expect(timeText(SINCE_MS, NOW_MS + 3_600_000)).toBe("2026-01-05 14:02");
});

describe("the sentence on top", () => {
  const two = ["attic", "barn"];
  const five = ["attic", "barn", "cellar", "shed", "yard"];
  test.each<[string, string, NodesGiven]>([
    ["good", "Three nodes, all in sync. Any one of them can fail without data loss.", {}],
    [
      "good",
      "Two nodes, both in sync. No stored data is lost if one fails, but commands, settings and forwarding need attic.",
      { names: two },
    ],
    [
      "good",
      "Two nodes and a witness, all in sync. Any one of them can fail without data loss.",
      { witness: "cellar" },
    ],
    [
      "warned",
      "No answer from cellar: repair this before another node fails.",
      { witness: "cellar", silent: ["cellar"] },
    ],
    ["plain", "Three nodes. Catching up: barn (3 MB behind).", { behindBytes: { barn: 3_000_000 } }],
    ["plain", "Three nodes. Older history is still being copied to barn.", { lacksHistory: "barn" }],
    ["warned", "No answer from barn: repair this before another node fails.", { silent: ["barn"] }],
    [
      "warned",
      "No answer from barn and yard: repair this before another node fails.",
      {
        names: five,
        silent: ["barn", "yard"],
      },
    ],
    [
      "warned",
      "New readings have been stored on only one node since 14:02. Check barn.",
      {
        names: two,
        silent: ["barn"],
        more: { attic: alone },
      },
    ],
    [
      "warned",
      "New readings have been stored on only one node since 14:02. The other nodes are catching up.",
      { more: { attic: alone } },
    ],
    [
      "warned",
      "This site has one node, so its data is not replicated. Add a node with `tardi cluster invite`.",
      { names: ["attic"] },
    ],
    [
      "bad",
      "No majority: readings are still stored, but commands, settings and forwarding wait. Check attic and barn.",
      {
        silent: ["attic", "barn"],
        leader: null,
      },
    ],
    ["warned", "The nodes are electing a leader. Wait a moment.", { leader: null }],
  ])("%s: %s", (mood, text, given) => {
    expect(siteWords(siteNodes(given), NOW_MS)).toEqual({ mood, text });
  });

  test("a leader that this node alone cannot reach leads nevertheless", () => {
    const { boxes: nodes } = siteNodes({ leader: "attic", silent: ["attic"] });
    expect(siteWords({ site: "plant", leader: null, boxes: nodes }, NOW_MS).text).toMatch(
      /^No answer from attic:/,
    );
  });
});

test("a node's copies", () => {
  const given = { silent: ["barn"], behindBytes: { cellar: 3_000_000 }, more: { attic: alone } };
  const { boxes: nodes } = siteNodes(given);
  expect(nodes.map((node) => copiesWords(node, nodes, NOW_MS).text)).toEqual([
    "not replicated since 14:02",
    "unreachable",
    "3 MB behind",
  ]);
});

describe("a device", () => {
  const said = (more: Parameters<typeof device>[1], given: NodesGiven = {}): string =>
    placeWords(device("one", more), { own: "attic", site: siteNodes(given), nowMs: NOW_MS }).text;

  test("is served here or there, and copied at those that are heard", () => {
    expect(said({})).toBe("Served by attic, replicated to barn and cellar.");
    expect(said({ servedBy: "barn" }, { silent: ["cellar"] })).toBe("Served by barn, replicated to attic.");
    expect(said({ servedBy: "barn" }, { silent: ["barn"] })).toBe("Served by barn, which does not answer.");
    expect(said({}, { silent: ["barn", "cellar"] })).toBe(
      "Served by attic, and not replicated at the moment.",
    );
    expect(said({}, { silent: ["barn", "cellar"], leader: null })).toMatch(/^The site has no majority\./);
    expect(said({}, { more: { attic: alone } })).toBe("Served by attic, and not replicated since 14:02.");
  });

  test("at a port stays where it hangs", () => {
    expect(said({ servedBy: "barn", hangsAt: "barn" })).toBe(
      "Served by barn, replicated to attic and cellar. It cannot move to another node, because it is connected to a serial port of barn.",
    );
  });
});

describe("gateways that are no nodes", () => {
  const info = (shared?: GatewayInfo["shared"]): GatewayInfo => ({
    ...fakeService().info(),
    ...(shared && { shared }),
  });
  const shared = { gateway: "attic", gateways: ["attic", "barn"], isSettled: true, serves: 2 };
  const wordsOf = (given: GatewayInfo["shared"]): string | undefined => {
    const site = nodesOf({ ...newModel(), info: info(given) });
    return site && siteWords(site, NOW_MS).text;
  };

  test("stand there as this one sees them", () => {
    const barn = { gateway: "barn", isHeard: true, behindBytes: 0 };
    const cellar = { gateway: "cellar", isHeard: false, behindBytes: 5 };
    expect(wordsOf(undefined)).toBeUndefined();
    expect(wordsOf(shared)).toBe(
      "Two nodes, without replication: if a disk fails, the readings on it are lost.",
    );
    expect(wordsOf({ ...shared, copies: [barn] })).toBe(
      "Two nodes, all in sync. Any one of them can fail without data loss.",
    );
    expect(wordsOf({ ...shared, copies: [barn, cellar] })).toBe(
      "No answer from cellar: repair this before another node fails.",
    );
  });
});
