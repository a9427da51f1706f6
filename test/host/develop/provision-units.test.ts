/** Tables of units, as people save them and get them wrong. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { serialOfChip } from "../../../host/develop/provision/bench-boards.ts";
import { appendRecords, type UnitRecord } from "../../../host/develop/provision/record-file.ts";
import { readUnitTable } from "../../../host/develop/provision/unit-table.ts";
import { checkUnits, type UnitDefaults } from "../../../host/develop/provision/units.ts";
import type { BuildNeeds, SavedDeclaration } from "../../../protocols/release-needs.ts";
import { scratchFolder } from "../../support/command-line.ts";

const folder = scratchFolder();
const point = (name: string) => ({ name, type: "number", min: 0, max: 1 });
const SAVED: readonly SavedDeclaration[] = [
  { name: "start", kind: "setting", type: "number", unit: "cm", min: 0, max: 3000 },
  { name: "gain", kind: "setting", type: "number", min: 0, max: Math.fround(0.7) },
  { name: "auto", kind: "setting", type: "boolean" },
  { name: "mode", kind: "setting", type: "string", choices: ["duty", "assist"] },
  { name: "probe", kind: "calibration", type: "record", fields: [point("first"), point("second")] },
  { name: "hours", kind: "total", type: "number" },
];
const NEEDS: readonly BuildNeeds[] = [
  { revision: "a", pins: [], checksSavedValues: true, saved: SAVED },
  { revision: "b", pins: [], checksSavedValues: true, saved: SAVED.slice(0, 1) },
];
const RELEASE = {
  name: "lift",
  version: "1.0.0",
  needs: NEEDS,
  builds: NEEDS.map((needs) => Object({ app: { needs, manifest: { revision: needs.revision } } })),
};

async function read(content: string | Buffer, defaults: UnitDefaults = { revision: "a" }) {
  const file = join(folder, "units.csv");
  writeFileSync(file, content);
  return checkUnits(await readUnitTable(file, {}), RELEASE, defaults);
}

const GERMAN =
  "id;label;tags;start;auto;probe.first;probe.second\r\np-1;Süd;a, b;1.250,5;WAHR;0,1;0,5\r\n;;;;;;\r\n";
test.each([
  ["commas", 'id,label,tags,start,auto,probe.first,probe.second\np-1,Süd,"a,b",1250.5,true,0.1,0.5'],
  ["a byte-order mark", `\uFEFF${GERMAN}`],
  ["tabs", GERMAN.replaceAll(";", "\t")],
  ["a title", `sep=;\r\nLift stations;;;;;;\r\n${GERMAN}`],
  [
    "units and remarks",
    'Device ID,# by,Label,Tag,Start [m],Auto,probe\nP-1,x,Süd,b a,12.505,yes,"{""first"":0.1,""second"":0.5}"',
  ],
])("a file with %s gives the same unit", async (_name, content) => {
  expect(await read(content)).toEqual([
    {
      id: "p-1",
      revision: "a",
      label: "Süd",
      tags: ["a", "b"],
      settings: { start: 1250.5, auto: true, probe: { first: 0.1, second: 0.5 } },
    },
  ]);
});

test.each([
  ["id\np-1\n\np-2\nP-1", "Row 5: The id p-1 is in row 2 already"],
  ["id,revision\np-1,c", 'Row 2: lift 1.0.0 has no revision "c". It has a, b'],
  ["id,strat\np-1,3", 'no setting "strat". Did you mean start?'],
  ["id,hours\np-1,3", 'no setting "hours"'],
  [
    "id,start\np-1,3001\np-2,high",
    /Row 2: start must be a number from 0 to 3000, not 3001.\n.*Row 3: .* not "high"/,
  ],
  ["id,revision,auto\np-1,b,true", "Row 2: The build for this revision has no setting auto"],
  ["id,mode\np-1,idle", "must be one of duty, assist"],
  ["id,probe.first\np-1,0.1", "second is missing"],
  ["id,probe.first,probe.second\np-1,0.1,2", "probe.second must be a number from 0 to 1"],
  ["id;start\np-1;1.250", "can be read in two ways"],
  ["id;start\np-1;1.5\np-2;2,5", "Write all alike"],
  ["id,start\np-1,2,5", "Row 2: It has a cell below no column's name"],
  ["id,start,gain\np-1,2,0,\np-2,3,", "Row 2: It has a cell below no column's name"],
  ["id,start (kg)\np-1,2", "given in kg, but the app has it in cm"],
  ["id,start,Start\np-1,2,3", "is there twice"],
  ["id,start\n,2", "Row 2: It has no id"],
  ["id,tags\np 1,ü", /Row 2: .*device id.*\n.*Row 2: .*not a valid tag/],
  ["name,start\np-1,2", 'no column "id"'],
  ["id,start\r\n,\r\n", "no units"],
])("%j is refused", async (content, problem) => {
  await expect(read(content)).rejects.toThrow(problem);
});

test("the command line fills what a row leaves empty", async () => {
  const defaults = {
    revision: "a",
    tag: ["lift"],
    set: ["start=2.5", "gain=0.7"],
    decimal: "comma",
  } as const;
  expect(await read("id;tags;start\np-1;north;1.250\np-2;;", defaults)).toMatchObject([
    { tags: ["lift", "north"], settings: { start: 1250, gain: Math.fround(0.7) } },
    { tags: ["lift"], settings: { start: 2.5 } },
  ]);
  await expect(read("id\np-1", {})).rejects.toThrow("Row 2: The hardware revision is missing");
});

test("a record keeps the separator with which it was saved, and no other file becomes one", async () => {
  const [file, other] = [join(folder, "record.csv"), join(folder, "other.csv")];
  const record = (id: string) => Object({ time: "now", id, label: "=1+1" }) as UnitRecord;
  await appendRecords(file, [record("p-1")]);
  writeFileSync(file, readFileSync(file, "utf8").replaceAll(",", ";").trimEnd());
  await appendRecords(file, [record("p-2")]);
  expect(readFileSync(file, "utf8")).toMatch(/^\uFEFFtime;id;.*\r\nnow;p-1;.*\r\nnow;p-2;.*"'=1\+1".*\r\n$/);
  writeFileSync(other, "id\np-1\n");
  await expect(appendRecords(other, [])).rejects.toThrow("has other columns");
  mkdirSync(join(folder, "folder"));
  await expect(appendRecords(join(folder, "folder"), [])).rejects.toThrow("cannot be written");
});

test("commands that begin a record at the same time give it one header", async () => {
  const file = join(folder, "shared.csv");
  await Promise.all(["p-1", "p-2", "p-3"].map((id) => appendRecords(file, [Object({ time: "now", id })])));
  expect(readFileSync(file, "utf8")).toMatch(/^\uFEFFtime,id,.*\r\n(now,p-\d,.*\r\n){3}$/);
});

test("the chip id of an ESP32-C6 has two more bytes in the middle of its address", () => {
  expect(serialOfChip("esp32-c6", "563412FEFFCA4C40")).toBe("40:4c:ca:12:34:56");
});

test("a file in a code page is refused with its name", () =>
  expect(read(Buffer.from(GERMAN, "latin1"))).rejects.toThrow("units.csv cannot be read as UTF-8"));

test("a row of totals is no unit, and a heading in capitals keeps its unit", async () => {
  await expect(read("id,start\np-1,5\nTotal,5")).rejects.toThrow('Row 3: "Total" looks like a row of totals');
  expect(await read("ID,START (CM)\np-1,5")).toMatchObject([{ settings: { start: 5 } }]);
});
