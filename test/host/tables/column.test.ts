/** Tables as people and spreadsheets save them. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { buildProgram } from "../../../host/cli/main.ts";
import { seriesOf } from "../../../host/simulation/tools/live-boards/csv-series.ts";
import { columnOf, readColumn } from "../../../host/tables/column.ts";
import { savedText } from "../../../protocols/saved-text.ts";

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
    ["of minus signs", "a,b\n1,\u22125\n", "b", [-5]],
    ["in exponents", "a,b\n1,1.5e3\n", "b", [1500]],
  ])("%s", (_, csv, column, numbers) => expect([...readColumn(csv, column)]).toEqual(numbers));
});

const HOBO = `"Plot Title: Temp, north field"
"#","Date Time, GMT-07:00","Temp, °C (LGR S/N: 1, SEN S/N: 1)","RH, % (LGR S/N: 1)","Stopped (LGR S/N: 1)"
1,11/03/26 02:30:00 AM,15.328,80.1,
2,11/03/26 03:00:00 AM,15.413,80.2,
3,11/03/26 03:02:10 AM,,,Logged
`;
const CAMPBELL = `"TOA5","Field","CR1000","1","CR1000.Std.32","CPU:field.CR1","2","Hourly"
"TIMESTAMP","RECORD","AirT_Avg"
"TS","RN","Deg C"
"","","Avg"
"2026-06-25 10:00:00",0,23.4
"2026-06-25 11:00:00",1,"NAN"
"2026-06-25 12:00:00",2,25
`;
const LEVEL_LOGGER = `Serial_number:\n123\nLEVEL\nUNIT: m\nOffset: 0.000000 m\nTEMPERATURE\nUNIT: °C
Date,Time,ms,LEVEL,TEMPERATURE\n1/2/2026,10:00:00 am,0,9.81,4.5\n1/2/2026,10:15:00 am,0,9.82,4.6\n`;
const ASSISTANT = `entity_id,state,last_changed
sensor.t,21.5,2026-01-01T00:00:00.000Z
sensor.t,unavailable,2026-01-01T00:10:00.000Z
sensor.t,unknown,2026-01-01T00:11:00.000Z
sensor.t,21.7,2026-01-01T00:20:00.000Z
`;
const ENTITIES = `${ASSISTANT}binary_sensor.door,on,2026-01-01T00:00:00.000Z
binary_sensor.door,off,2026-01-01T00:05:00.000Z
`;
const INFLUX = `#group,false,false,false,false,true,true
#datatype,string,long,dateTime:RFC3339,double,string,string
,result,table,_time,_value,_field,_measurement
,,0,2026-01-01T00:00:00Z,20.5,temp,air

#group,false,false,false,true,false,true
#datatype,string,long,dateTime:RFC3339,string,long,string
,result,table,_time,_field,_value,_measurement
,,1,2026-01-01T00:00:00Z,rh,60,air
,,1,2026-01-01T00:01:00Z,rh,61,air
`;
const EXPORTED = "time,device,metric,value\n2026-01-01,a,t,1\n2026-01-01,a,h,2\n2026-01-01,b,t,3\n";

describe("an export is read", () => {
  test.each<[string, string, string, readonly number[]]>([
    ["of a HOBO logger", HOBO, "Temp, °C (LGR S/N: 1, SEN S/N: 1)", [15.328, 15.413]],
    ["by a name without its unit", HOBO, "temp", [15.328, 15.413]],
    ["with rows of units", CAMPBELL, "AirT_Avg", [23.4, 25]],
    ["whose preamble names the column", LEVEL_LOGGER, "LEVEL", [9.81, 9.82]],
    ["whose preamble ends with the column", LEVEL_LOGGER, "TEMPERATURE", [4.5, 4.6]],
    ["with a long preamble", `${"# Station, north\n".repeat(60)}a\tb\n1\t2\n`, "b", [2]],
    ["of Home Assistant", ASSISTANT, "state", [21.5, 21.7]],
    ["of several entities", ENTITIES, "state@sensor.t", [21.5, 21.7]],
    ["with a footer", `${ASSISTANT}End of export\n`, "state", [21.5, 21.7]],
    ["whose only numbers have units", "day,E\nMon,2 kWh\nTue,3 kWh\n", "E", [2, 3]],
    ["of a switch", ENTITIES, "state@binary_sensor.door", [1, 0]],
    ["of InfluxDB, whose second table has other columns", INFLUX, "_value@rh", [60, 61]],
    ["of tardi export", EXPORTED, "value@b/t", [3]],
    ["with an @ in a name", "a,T@2m\n1,2\n", "T@2m", [2]],
    ["whose column sensor has measurements", "sensor,b\n7,2\n7,3\n9,4\n", "b", [2, 3, 4]],
    [
      "with units in its cells",
      "sep=,\nTime,T\n2026-01-01 10:00,21.5 °C\n2026-01-01 10:01,-3 °C\n",
      "T",
      [21.5, -3],
    ],
    ["with a header as a comment", "# t,b\n1,2\n# restarted, at 5\n2,3\n", "t", [1, 2]],
    ["of a logger that restarted", "t,b\n1,2\nt,a,b\n1,9,3\n\0\0\0", "b", [2, 3]],
    ["with a summary below it", "t,b\n1,2\n2,4\n\nMin,2\nMax,4\nAverage,3\n", "b", [2, 4]],
  ])("%s", (_, csv, column, numbers) => expect([...readColumn(csv, column)]).toEqual(numbers));

  test.each([
    [
      ENTITIES,
      "state",
      'has 2 series in "state": sensor.t, binary_sensor.door. Choose one, as in "state@sensor.t"',
    ],
    [ENTITIES, "state@sensor.x", 'has no series "sensor.x"; it has sensor.t, binary_sensor.door'],
    [EXPORTED, "value@t", 'has 2 series in "value": a/t, b/t'],
    [INFLUX, "_value", "has 2 series"],
    ["a,b\n1,2\n", "b@x", "has only one series"],
    [HOBO, "wind", "it has #, Date Time, GMT-07:00, Temp, °C"],
    ["t,P (in),P (out)\n1,2,3\n", "P", "name one in full: P (in); P (out)"],
    ["t,P\n1,950 W\n2,1.2 kW\n", "P", "line 2 has 950 W, and line 3 has 1.2 kW"],
    ["t,b\n1,20,5\n", "b", "line 2 has 3 values, but its header has 2 names"],
    ['t,b,note\n1,2,"open\n2,3,\n3,4,\n', "b", "line 2 has a quote that is not closed"],
  ])("but not if that would be a guess: %#", (csv, column, message) =>
    expect(() => readColumn(csv, column)).toThrow(message),
  );

  test("the boards get it oldest first and without failure numbers, and each change is noted", async () => {
    const folder = mkdtempSync(join(tmpdir(), "tardi-csv-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, "log.csv");
    writeFileSync(file, "time,t\n2026-01-04,70\n2026-01-03,-9999\n2026-01-02,-127\n2026-01-01,5\n");
    const notes: string[] = [];
    const [series = []] = await seriesOf(file, [{ column: "t", low: -200, high: 50 }], (text) =>
      notes.push(text),
    );
    expect([...series]).toEqual([5, -127, 70]);
    expect(notes).toEqual([
      expect.stringContaining("no number in 1 of 4 rows, first in line 3"),
      expect.stringContaining("outside -200 to 50 in 1 of 3 rows, first with 70"),
      expect.stringContaining("newest row first"),
    ]);
  });

  test("--column takes a name with colons", () => {
    const start = buildProgram().commands.find((command) => command.name() === "start");
    start?.parseOptions(["--column", "Temp (S/N: 1):-40:85"]);
    expect(start?.opts().column).toEqual([{ column: "Temp (S/N: 1)", low: -40, high: 85 }]);
  });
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

test.each([
  ["a code page", Buffer.from("b\n1\nK\xfcche", "latin1")],
  ["UTF-16", Buffer.from("\ufeffb\n1", "utf16le")],
  ["UTF-16 without a mark", Buffer.from("b\n1", "utf16le")],
])("text in %s is refused with the file, the cause and the remedy", (_, bytes) => {
  expect(() => savedText(bytes, { name: "a.yaml" })).toThrow(/^a.yaml .*UTF-16.* Save it as UTF-8.$/);
  expect(() => readColumn(bytes, "b")).toThrow(/^The CSV .* Save it as UTF-8.$/);
});
