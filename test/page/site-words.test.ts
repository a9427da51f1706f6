import { describe, expect, test } from "vitest";
import { timeText } from "../../host/api/ui/format.ts";
import { newModel } from "../../host/api/ui/model.ts";
import { boxesOf, copiesWords, placeWords, siteWords } from "../../host/api/ui/site-words.ts";
import type { GatewayInfo } from "../../host/gateway/service.ts";
import { device, fakeService } from "../support/fake-service.ts";
import { type BoxesGiven, siteBoxes } from "../support/site/some-boxes.ts";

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
  test.each<[string, string, BoxesGiven]>([
    ["good", "Three boxes, all level; any one may die.", {}],
    [
      "good",
      "Two boxes, both level: nothing is lost if one dies, but without attic no device is served.",
      { names: two },
    ],
    ["good", "Two boxes and a witness, all level; any one may die.", { witness: "cellar" }],
    [
      "warned",
      "No answer from cellar: look there before another dies.",
      { witness: "cellar", silent: ["cellar"] },
    ],
    ["plain", "Three boxes; behind, and catching up: barn 3 MB.", { behindBytes: { barn: 3_000_000 } }],
    ["plain", "Three boxes; older history is still on its way to barn.", { lacksHistory: "barn" }],
    ["warned", "No answer from barn: look there before another dies.", { silent: ["barn"] }],
    [
      "warned",
      "No answer from barn and yard: look there before another dies.",
      {
        names: five,
        silent: ["barn", "yard"],
      },
    ],
    [
      "warned",
      "Only one copy since 14:02: look after barn.",
      {
        names: two,
        silent: ["barn"],
        more: { attic: alone },
      },
    ],
    ["warned", "Only one copy since 14:02: the others catch up.", { more: { attic: alone } }],
    ["warned", "One box, one copy: let another join, by `tardi cluster invite`.", { names: ["attic"] }],
    [
      "bad",
      "No device is served, too few boxes answer: look after attic and barn.",
      {
        silent: ["attic", "barn"],
        leader: null,
      },
    ],
    ["warned", "The boxes choose who leads; wait a moment.", { leader: null }],
  ])("%s: %s", (mood, text, given) => {
    expect(siteWords(siteBoxes(given), NOW_MS)).toEqual({ mood, text });
  });

  test("a leader that this box alone cannot reach leads nevertheless", () => {
    const { boxes } = siteBoxes({ leader: "attic", silent: ["attic"] });
    expect(siteWords({ site: "plant", leader: null, boxes }, NOW_MS).text).toMatch(/^No answer from attic:/);
  });
});

test("a box's copies", () => {
  const given = { silent: ["barn"], behindBytes: { cellar: 3_000_000 }, more: { attic: alone } };
  const { boxes } = siteBoxes(given);
  expect(boxes.map((box) => copiesWords(box, boxes, NOW_MS).text)).toEqual([
    "one copy since 14:02",
    "not heard",
    "3 MB behind",
  ]);
});

describe("a device", () => {
  const said = (more: Parameters<typeof device>[1], given: BoxesGiven = {}): string =>
    placeWords(device("one", more), { own: "attic", site: siteBoxes(given), nowMs: NOW_MS }).text;

  test("is served here or there, and copied at those that are heard", () => {
    expect(said({})).toBe("Served at attic, copied at barn and cellar.");
    expect(said({ servedBy: "barn" }, { silent: ["cellar"] })).toBe("Served at barn, copied at attic.");
    expect(said({ servedBy: "barn" }, { silent: ["barn"] })).toBe("Served at barn, which does not answer.");
    expect(said({}, { silent: ["barn", "cellar"] })).toBe("Served at attic, copied nowhere now.");
    expect(said({}, { silent: ["barn", "cellar"], leader: null })).toMatch(/^Served nowhere:/);
    expect(said({}, { more: { attic: alone } })).toBe("Served at attic, and copied nowhere since 14:02.");
  });

  test("at a port stays where it hangs", () => {
    expect(said({ servedBy: "barn", hangsAt: "barn" })).toBe(
      "Served at barn, copied at attic and cellar. It cannot move: it hangs at a serial port of barn.",
    );
  });
});

describe("gateways that are no boxes", () => {
  const info = (shared?: GatewayInfo["shared"]): GatewayInfo => ({
    ...fakeService().info(),
    ...(shared && { shared }),
  });
  const shared = { gateway: "attic", gateways: ["attic", "barn"], isSettled: true, serves: 2 };
  const wordsOf = (given: GatewayInfo["shared"]): string | undefined => {
    const site = boxesOf({ ...newModel(), info: info(given) });
    return site && siteWords(site, NOW_MS).text;
  };

  test("stand there as this one sees them", () => {
    const barn = { gateway: "barn", isHeard: true, behindBytes: 0 };
    const cellar = { gateway: "cellar", isHeard: false, behindBytes: 5 };
    expect(wordsOf(undefined)).toBeUndefined();
    expect(wordsOf(shared)).toBe("Two boxes, no copies: what one stored is lost with its disk.");
    expect(wordsOf({ ...shared, copies: [barn] })).toBe("Two boxes, all level; any one may die.");
    expect(wordsOf({ ...shared, copies: [barn, cellar] })).toBe(
      "No answer from cellar: look there before another dies.",
    );
  });
});
