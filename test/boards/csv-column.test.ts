/** Tables as people and spreadsheets save them. */
import { describe, expect, test } from "vitest";
import { columnOf, readColumn } from "../../boards/simulators/virtual/csv-column.ts";
import { savedText } from "../../protocols/saved-text.ts";

const utf16 = (text: string, isBig = false): Uint8Array => {
  const bytes = new Uint8Array(text.length * 2);
  const view = new DataView(bytes.buffer);
  for (let at = 0; at < text.length; at += 1) view.setUint16(at * 2, text.charCodeAt(at), !isBig);
  return bytes;
};

describe("a column is read", () => {
  test.each<[string, string | Uint8Array, string, readonly number[]]>([
    ["plain", "time,temp\n1,20.5\n2,21\n", "temp", [20.5, 21]],
    ["from German Excel", "\ufeffZeit;Temperatur\r\n0:00;25,5\r\n0:10;20\r\n", "Temperatur", [25.5, 20]],
    ["with thousands", "a;b\n1;1.234,5\n2;-7\n", "b", [1234.5, -7]],
    ["with quoted thousands", 'a,b\n1,"1,234.5"\n2,"12,000"\n', "b", [1234.5, 12000]],
    ["with spaces as thousands", "a;b\n1;1 234,5\n2;12 000\n", "b", [1234.5, 12000]],
    ["with tabs, a title and empty rows", "Garden 2026\n\ntime\ttemp\n1\t20\n\n2\t21\n\n", "temp", [20, 21]],
    ["in another case", "Time , Temp \n1,20\n", "temp", [20]],
    ["with mixed line ends", "a,b\r\n1,2\n2,3\r3,4", "b", [2, 3, 4]],
    ["with what was not measured", "a,b\n1,\n2,NaN\n3,-\n4,5\n", "b", [5]],
    ["in UTF-16 with a mark", utf16("\ufeffa;b\r\n1;2,5\r\n"), "b", [2.5]],
    ["in UTF-16 without one", utf16("a,b\n1,2.5\n", true), "b", [2.5]],
    [
      "in a code page",
      new Uint8Array([...Buffer.from("Temp \xb0C;n\n25,5;1\n", "latin1")]),
      "Temp °C",
      [25.5],
    ],
    ["of minus signs", "a,b\n1,\u22125\n", "b", [-5]],
    ["in exponents", "a,b\n1,1.5e3\n", "b", [1500]],
  ])("%s", (_, csv, column, numbers) => expect([...readColumn(csv, column)]).toEqual(numbers));
});

test("lines without a number are named, empty ones are none", () => {
  expect(columnOf("a,b\n1,2\n2,\n\n3,n/a\n4,5\n,\n", "b").missing).toEqual([3, 5]);
});

describe("a table is refused with line and value", () => {
  test.each([
    ["a,b\n1,20\n2,2O.5\n", /line 3 has "2O.5" in "b", which is not a number/],
    ['a,b\n1,"1,234"\n', /line 2 has 1,234 in "b", which could mean 1.234 or 1234/],
    ["a;b\n1;20.5\n2;20,5\n", /line 2 has 20.5, line 3 has 20,5/],
    ["a,b,b\n1,2,3\n", /has 2 columns "b"/],
    ["a;c\n1;2\n", /has no column "b"; it has a, c/],
    ["", /has no column "b"; it has none/],
    ["a,b\n1,2\n2,3\n3,4\nTotal,9\n", /line 5 has the sum of the values above it in "b"; remove that line/],
  ])("%j", (csv, message) => expect(() => readColumn(csv, "b")).toThrow(message));
});

test("text that is no UTF-8 names its line and what to do", () => {
  const latin = new Uint8Array(Buffer.from("site: home\r\nname: K\xfcche\r\n", "latin1"));
  expect(() => savedText(latin, { name: "tardigrade.yaml" })).toThrow(
    "tardigrade.yaml:2 contains bytes that are not valid UTF-8: save the file as UTF-8.",
  );
});
