/** What a scenario finds on its serial monitor, and how its results are written for a CI server. */
import { expect, test } from "vitest";
import { junitOf } from "../../../../../host/simulation/tools/scenarios/junit.ts";
import { SerialOutput } from "../../../../../host/simulation/tools/scenarios/serial-output.ts";
import { standIn } from "../../../../support/stand-in.ts";

test("a text is found once, in a record or in a UART's bytes, also if it came in pieces", () => {
  const records: object[] = [{ type: "log", text: "ab" }];
  const received = [0x61, 0x62, 0xc3];
  const output = new SerialOutput(standIn(records), [standIn({ received })]);
  expect(["ab", "b", "b", "ä"].map((text) => output.take(text))).toEqual([true, true, false, false]);
  records.push({ type: "reading", name: "t", value: 0 }, { type: "event", name: "e" });
  received.push(0xa4);
  expect([output.take("ä"), output.text]).toEqual([true, "ab\nt 0\ne\nabä"]);
});

test("JUnit counts failures and errors apart, and escapes their text", () => {
  const result = { file: "f", name: "n", seconds: 0.25, output: "" };
  const xml = junitOf([
    result,
    { ...result, failure: "<\0" },
    { ...result, error: "e" },
    { ...result, error: "e" },
  ]);
  expect(xml).toContain('<testsuites tests="4" failures="1" errors="2" time="1.000">');
  expect(xml).toContain(
    'time="0.250">\n      <failure message="&#60;\ufffd">&#60;\ufffd</failure>\n      <system-out>',
  );
});
