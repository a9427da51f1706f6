/** The budget for the parts of a workbook that are held in memory. */
import { deflateRawSync } from "node:zlib";
import { expect, test } from "vitest";
import { sourcesOf } from "../../../host/tables/source.ts";

const MB = 2 ** 20;

function links(...targets: readonly (readonly [type: string, target: string])[]): string {
  return targets.map(([type, target]) => `<Relationship Type="x/${type}" Target="${target}"/>`).join("");
}

/** Its entries state no sizes, as when a program writes a workbook in one pass. */
function open(sizes: Readonly<Record<string, number>>): ReturnType<typeof sourcesOf> {
  const parts = {
    "_rels/.rels": links(["officeDocument", "/xl/book.xml"]),
    "xl/_rels/book.xml.rels": links(
      ["worksheet", "one.xml"],
      ["chartsheet", "two.xml"],
      ["styles", "looks.xml"],
      ["sharedStrings", "texts.xml"],
    ),
    ...Object.fromEntries(Object.entries(sizes).map(([name, mb]) => [name, " ".repeat(mb * MB)])),
  };
  const entries = Object.entries(parts).flatMap(([name, xml]) => {
    const header = Buffer.alloc(30);
    header.write("PK\u0003\u0004");
    header.writeUInt16LE(8, 8);
    header.writeUInt16LE(name.length, 26);
    return [header, Buffer.from(name), deflateRawSync(xml, { level: 1 })];
  });
  return sourcesOf(() => [Buffer.concat(entries)], {});
}

test.each<Record<string, number>>([
  { "xl/texts.xml": 6 },
  { "xl/looks.xml": 6 },
  { "[Content_Types].xml": 6 },
  { "xl/texts.xml": 2, "xl/looks.xml": 2, "xl/book.xml": 2 },
])("a workbook with these megabytes is refused: %j", async (sizes) => {
  await expect(open(sizes)).rejects.toThrow("too many different texts or styles");
});

test("sheets and unread parts do not count, and only the sheets that exist are tried", async () => {
  const sources = await open({ "xl/texts.xml": 4, "xl/one.xml": 6, "xl/calcChain.xml": 6 });
  expect(sources.map(({ sheet }) => sheet)).toEqual(["1", "2"]);
});
