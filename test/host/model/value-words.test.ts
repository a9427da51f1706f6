/** The one definition of a value's equality. */
import { expect, test } from "vitest";
import { stateOf } from "../../../host/gateway/devices/plain/said.ts";
import { STATE_CLASSES } from "../../../host/model/value-classes.ts";
import { isSameValue, sentAsOf, wordOfValue } from "../../../host/model/value-words.ts";

test("what a decoder stores equals the word that the device sent, and not its opposite", () => {
  for (const pair of ["ON off", "true False", "online offline", "Open closed", "1 0", "wet dry"]) {
    const [sent = "", opposite = ""] = pair.split(" ");
    expect([isSameValue(stateOf(sent), sent), isSameValue(stateOf(sent), opposite)]).toEqual([true, false]);
  }
});

test("a value equals the word that a page shows for it, in every class and polarity", () => {
  for (const named of STATE_CLASSES)
    for (const isInverted of [false, true])
      for (const value of [false, true]) {
        const state = { class: named, isInverted };
        const word = wordOfValue(value, state);
        expect([isSameValue(value, word, state), isSameValue(!value, word, state)]).toEqual([true, false]);
      }
  expect(wordOfValue(false, { class: "door", isInverted: true })).toBe("open");
});

test("a device's own words count, and two different words stay different", () => {
  expect(isSameValue(true, "Lock", sentAsOf("UNLOCK", "LOCK"))).toBe(true);
  expect(isSameValue(false, "lock")).toBe(false);
  expect(isSameValue("open", "online")).toBe(false);
  expect(sentAsOf("OFF", "ON")).toEqual({});
});
