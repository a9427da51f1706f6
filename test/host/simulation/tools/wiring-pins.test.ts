/** The pins that a wiring file may name. */
import { expect, test } from "vitest";
import { PIN_MAX, pinIn } from "../../../../host/simulation/tools/firmware/wiring-file.ts";
import type { YamlEntry } from "../../../../host/simulation/tools/firmware/yaml-entry.ts";

function pinOf(text: string): number {
  const entry: Pick<YamlEntry, "text" | "refuse"> = {
    text: () => text,
    refuse: (why) => expect.unreachable(why),
  };
  return pinIn(entry as YamlEntry, PIN_MAX);
}

test("the first and the last pin can be named in each notation, and no other", () => {
  expect(["0", "GP29", "gpio29"].map(pinOf)).toEqual([0, 29, 29]);
  for (const text of ["30", "D5"]) expect(() => pinOf(text)).toThrow("is not a pin");
});
