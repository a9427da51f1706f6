/** The layouts of other products' exports. The samples have their forms, and made-up values. */
import { expect, test } from "vitest";
import type { ImportOptions } from "../../../../host/client/import/options.ts";
import { workbookOf } from "../../../../host/observe/workbook.ts";
import { readFile } from "../../../support/imported-file.ts";

type Options = Partial<ImportOptions>;

/** Writes each series as `metric [unit] time=value`, with the times of 13 March 2026 in UTC. */
async function shown(text: string | Uint8Array, options: Options = {}): Promise<string> {
  const { series } = await readFile(text, { timeZone: "UTC", device: "t-freezer", ...options });
  const timeOf = (ms = 0): string => new Date(ms).toISOString().replace(/^2026-03-13T|(:00)?\.000Z$/g, "");
  return series
    .map(({ metric, unit, rows, lengths }) => {
      const period = lengths ? ` for ${(lengths[0] ?? 0) / 60_000} min` : "";
      const some = rows.slice(0, 3).map(([ms, value]) => `${timeOf(ms)}=${value}`);
      return `${metric}${unit && ` [${unit}]`}${period} ${some.join(" ")}`;
    })
    .join("; ");
}

const HOME_ASSISTANT = `entity_id,state,last_changed
sensor.freezer_temperature,-18,2026-03-13T10:00:00.000Z
sensor.freezer_temperature,unavailable,2026-03-13T10:30:00.000Z
sensor.freezer_temperature,-17.5,2026-03-13T11:00:00.000Z
sensor.kitchen_temperature,22,2026-03-13T10:00:07.000Z
binary_sensor.door,on,2026-03-13T10:01:00.000Z`;
const RANGE = "2026-03-13T00:00:00Z,2026-03-14T00:00:00Z";
const FLUX = `#group,false,false,true,true,false,false,true,true
#datatype,string,long,dateTime:RFC3339,dateTime:RFC3339,dateTime:RFC3339,double,string,string
#default,mean,,,,,,,
,result,table,_start,_stop,_time,_value,_field,_measurement
,,0,${RANGE},2026-03-13T10:00:00Z,4,temp,climate
,,1,${RANGE},2026-03-13T10:05:00Z,60,hum,climate`;
const hours = Array.from({ length: 24 }, (_, at) => at + 1);
const ROOMS = "time,spot,t\n2026-03-13 10:00,attic,1\n2026-03-13 10:01,cellar,2\n2026-03-13 10:07,attic,3";
const NUMBERED = "time,n,t\n2026-03-13 10:00,1,1.5\n2026-03-13 10:00,2,2.5";
const OVERLAP = "time,t\n2026-03-13 10:00,2\n2026-03-13 10:01,5\n2026-03-13 10:00,3\n2026-03-13 10:00,1";
const nem12 = (register: string, unit: string): string =>
  `200,4100000001,E1B1,1,${register},,77,${unit},30,\n300,20260314,${Array.from({ length: 48 }, (_, at) => at / 2)},A,,,`;
const TWO_TIMES = "sent,received,t\n2026-03-13 10:00,2026-03-13 10:04,1";

test.each<[string, string, string, Options?]>([
  [
    "Home Assistant",
    HOME_ASSISTANT,
    "freezer_temperature 10:00=-18 11:00=-17.5; kitchen_temperature 10:00:07=22",
  ],
  [
    "Home Assistant, for the device that one entity is named after",
    HOME_ASSISTANT,
    "temperature 10:00=-18 11:00=-17.5; kitchen_temperature 10:00:07=22",
    { column: ["state=temperature"] },
  ],
  [
    "Home Assistant, for another device",
    HOME_ASSISTANT,
    "freezer_temperature t 10:00=-18 11:00=-17.5; kitchen_temperature t 10:00:07=22",
    { column: ["state=t"], device: "a" },
  ],
  [
    "one entity",
    HOME_ASSISTANT,
    "t [Cel] 10:00:07=22",
    { column: ["sensor.kitchen_temperature=t"], unit: ["°C"] },
  ],
  [
    "some rows",
    HOME_ASSISTANT,
    "kitchen_temperature 10:00:07=22",
    { where: ["entity_id=sensor.kitchen_temperature"] },
  ],
  ["InfluxDB 2", FLUX, "temp 10:00=4; hum 10:05=60"],
  [
    "InfluxDB 2, with a further tag in a later table",
    `${FLUX}\n\n#group,false\n,result,table,_start,_stop,_time,_value,_field,_measurement,shelf\n,,2,${RANGE},2026-03-13T10:10:00Z,5,temp,climate,top`,
    "temp 10:00=4; hum 10:05=60; top temp 10:10=5",
  ],
  [
    "InfluxDB 1",
    "name,tags,time,mean\ncpu,host=a,1773396000000000000,1\ncpu,host=b,1773396060000000000,2",
    "a mean 10:00=1; b mean 10:01=2",
  ],
  [
    "InfluxDB 1, as Home Assistant fills it",
    "name,time,domain,entity_id,value\n°C,1773396000123456789,sensor,hall,20.5",
    "hall [Cel] 10:00:00.123Z=20.5",
  ],
  [
    "Grafana's rows",
    "sep=;\nSeries;Time;Value\ninside;2026-03-13T11:00:00+01:00;21\noutside;2026-03-13T11:00:00+01:00;null\noutside;2026-03-13T11:01:00+01:00;3",
    "inside 10:00=21; outside 10:01=3",
  ],
  [
    "Grafana's formatted cells",
    '"Time","power","room"\n2026-03-13 10:00:00,800 W,21.5 °C\n2026-03-13 10:01:00,1.20 kW,21.6 °C',
    "power [W] 10:00=800 10:01=1200; room [Cel] 10:00=21.5 10:01=21.6",
  ],
  [
    "Govee",
    "Timestamp for sample frequency every 1 min min,Temperature_Fahrenheit,Relative_Humidity\n2026-03-13 10:00:00,68.9,50",
    "Temperature [[degF]] 10:00=68.9; Relative_Humidity 10:00=50",
  ],
  [
    "Aranet",
    'Time(MM/DD/YYYY h:mm:ss A),Carbon dioxide(ppm)\n"03/04/2026 1:00:00 PM","612"',
    "Carbon dioxide [[ppm]] 2026-03-04T13:00=612",
  ],
  [
    "HOBOware",
    '"Plot Title: pond"\n"#","Date Time, GMT-05:00","Temp, °F (LGR S/N: 1, SEN S/N: 1, LBL: in)","Temp, °F (LGR S/N: 1, SEN S/N: 2, LBL: out)","End Of File (LGR S/N: 1)"\n1,03/13/26 05:00:00 AM,50,51,\n2,03/13/26 05:01:00 AM,,,Logged',
    "Temp in [[degF]] 10:00=50; Temp out [[degF]] 10:00=51",
  ],
  [
    "Shelly",
    "Date/time UTC,Active energy Wh (A),Voltage (A),Voltage (B),Energy (L1) (Wh)\n2026-03-13 10:00,12.5,230,231,7",
    "Active energy A [W.h] 10:00=12.5; Voltage A 10:00=230; Voltage B 10:00=231; Energy L1 [W.h] 10:00=7",
    { timeZone: "Asia/Tokyo" },
  ],
  [
    "a row of units and a footer",
    "Logger,7,v2,x\nTIMESTAMP,RECORD,Air,Batt\nTS,RN,Deg C,Volts\n,,Avg,Smp\n2026-03-13 10:00:00,1,4.5,12\nTotal,,4.5,12",
    "Air [Cel] 10:00=4.5; Batt [V] 10:00=12",
  ],
  [
    "a portal with dates above its header",
    "Meter;Kind;Begin;End;Unit\n123;use;13.03.2026;14.03.2026;W\nHorodate;Valeur\n2026-03-13T11:00:00+01:00;5\n2026-03-13T11:30:00+01:00;6",
    "Valeur 10:00=5 10:30=6",
  ],
  [
    "a portal with a start and an end",
    "Name,A\nUOM,kWh\n\nTYPE,DATE,START TIME,END TIME,USAGE,UNITS,COST,NOTES\nElectric usage,2026-03-13,10:00,10:14,0.25,kWh,$0.05,",
    "USAGE [kW.h] for 14 min 10:00=0.25; COST [$] for 14 min 10:00=0.05",
  ],
  [
    "a period in one cell",
    "Zeitraum;kWh\n13.03.2026 10:00 - 13.03.2026 10:15;0,5",
    "kWh [kW.h] for 15 min 10:00=0.5",
  ],
  [
    "a period over midnight",
    "Datum;Zeit;Bezug in kWh\n13.03.2026;23:45-00:00;0,5",
    "Bezug [kW.h] for 15 min 23:45=0.5",
  ],
  [
    "a column for each hour",
    `Date,${hours.map((hour) => `${hour}:00`)},Total\n2026-03-13,${hours},300`,
    "value for 60 min 00:00=1 01:00=2 02:00=3",
  ],
  [
    "registers",
    "Zählpunkt;OBIS;Zeit;Wert;Einheit;Status\nDE1;1.8.0;13.03.2026 10:00;5;kWh;W\nDE1;2.8.0;13.03.2026 10:00;6;kWh;E",
    "1.8.0 [kW.h] 10:00=5; 2.8.0 [kW.h] 10:00=6",
  ],
  [
    "any column that differs at one time",
    "time,spot,t\n2026-03-13 10:00,attic,1\n2026-03-13 10:00,cellar,2",
    "attic t 10:00=1; cellar t 10:00=2",
  ],
  [
    "numbered sensors",
    "time,sensor_id,t\n2026-03-13 10:00,1,1\n2026-03-13 10:01,2,2\n2026-03-13 10:02,1,3\n2026-03-13 10:03,2,4",
    "sensor_id 1 t 10:00=1 10:02=3; sensor_id 2 t 10:01=2 10:03=4",
  ],
  [
    "a word that changes within a regular log",
    `time,tariff,t\n${["low", "low", "high", "high"].map((word, at) => `2026-03-13 10:0${at},${word},${at}`).join("\n")}`,
    "t 10:00=0 10:01=1 10:02=2",
  ],
  [
    "a doubtful column that names series",
    ROOMS,
    "attic t 10:00=1 10:07=3; cellar t 10:01=2",
    { series: ["spot"] },
  ],
  ["a doubtful column that does not", ROOMS, "t 10:00=1 10:01=2 10:07=3", { ignore: ["spot"] }],
  ["a number that names series", NUMBERED, "n 1 t 10:00=1.5; n 2 t 10:00=2.5", { series: ["n"] }],
  [
    "units in the names of series",
    "MPRN,Read Value,Read Type,End Time\n1,0.5,Import (kWh),13-03-2026 10:00\n1,0.1,Export (kWh),13-03-2026 10:00",
    "Import [kW.h] 10:00=0.5; Export [kW.h] 10:00=0.1",
  ],
  [
    "a header of several rows",
    ",Inverter,Inverter\n,In,Out\n,Analog,Analog\nDD.MM.YYYY hh:mm,[Wh],[Wh]\n13.03.2026 10:00,1,2",
    "In [W.h] 10:00=1; Out [W.h] 10:00=2",
  ],
  [
    "a total with a period of its own",
    "from,to,e\n2026-03-13 10:00,2026-03-13 11:00,1\n2026-03-13 11:00,2026-03-13 12:00,2\n2026-03-13 10:00,2026-03-13 12:00,3",
    "e for 60 min 10:00=1 11:00=2",
  ],
  [
    "a unit for each cell",
    "time,a,Units,b,Units\n2026-03-13 10:00,1,kwh,5,V\n2026-03-13 10:15,500,Wh,-,-",
    "a [kW.h] 10:00=1 10:15=0.5; b [V] 10:00=5",
  ],
  [
    "two quantities that only their units tell apart",
    "time,e,unit\n2026-03-13 10:00,1,kWh\n2026-03-13 10:00,2,kvarh\n2026-03-13 10:15,500,Wh",
    "e kW.h [kW.h] 10:00=1 10:15=0.5; e kvar.h [kvar.h] 10:00=2",
  ],
  [
    "a repeated hour that is sorted by local time",
    `time,t\n${["00", "00", "30", "30"].map((minute, at) => `2026-10-25 02:${minute},${at}`).join("\n")}`,
    "t 2026-10-25T00:00=0 2026-10-25T00:30=2 2026-10-25T01:00=1",
    { timeZone: "Europe/Berlin" },
  ],
  [
    "the instant at which summer time begins",
    "time,t\n2026-03-29 01:45,1\n2026-03-29 02:00,2\n2026-03-29 03:15,3",
    "t 2026-03-29T00:45=1 2026-03-29T01:00=2 2026-03-29T01:15=3",
    { timeZone: "Europe/Berlin" },
  ],
  ["an accountant's negative numbers", "time,a,b\n2026-03-13 10:00,(1.5),2-", "a 10:00=-1.5; b 10:00=-2"],
  ["equal headings", "time,t,t\n2026-03-13 10:00,1,2", "t 10:00=1; t 2 10:00=2"],
  [
    "a later part",
    "time,t\n2026-03-13 10:00,1\nSold,5\ntime,t\n2026-03-13 10:00,2",
    "t 10:00=2",
    { part: "2" },
  ],
  ["a long number", "code,time,t\n871687120061402458,2026-03-13 10:00,1", "t 10:00=1"],
  ["a chosen time", TWO_TIMES, "t 10:04=1", { time: ["received"] }],
  ["one time in two zones", "local,epoch time,t\n2026-03-13 11:00,1773396000,1", "t 10:00=1"],
  [
    "overlapping exports",
    "time,t\n2026-03-13 10:00,1\n2026-03-13 10:01,2\ntime,t\n2026-03-13 10:00,1",
    "t 10:00=1 10:01=2",
  ],
  ["a logger's number for no value", "MESS_DATUM;t\n2026031310;-999\n2026031311;2.5", "t 11:00=2.5"],
  [
    "a word for no value",
    "time,t\n2026-03-13 10:00,ERR\n2026-03-13 11:00,2",
    "t 11:00=2",
    { missing: ["ERR"] },
  ],
  ["exports that overlap", OVERLAP, "t 10:00=2 10:01=5", { duplicates: "first" }],
  ["a later correction", OVERLAP, "t 10:00=1 10:01=5", { duplicates: "last" }],
  ["periods that an export has cut short", OVERLAP, "t 10:00=3 10:01=5", { duplicates: "largest" }],
  [
    "NEM12",
    `100,NEM12,202603140100,A,B\n${nem12("E1", "KWH")}\n400,1,48,A,,\n${nem12("B1", "Wh")}\n900`,
    "E1 [kW.h] for 30 min 14:00=0 14:30=0.5 15:00=1; B1 [W.h] for 30 min 14:00=0 14:30=0.5 15:00=1",
  ],
  ["no header", "2026-03-13 10:00,1,2", "a 10:00=1; b 10:00=2", { header: "time,a,b" }],
  ["aligned columns", "date       time   t\n2026-03-13 10:00  1.5", "t 10:00=1.5"],
  [
    "a time in several columns",
    "y,m,d,h,t\n2026,3,13,10,1\n2026,3,13,11,2",
    "t 10:00=1 11:00=2",
    { time: ["y", "m", "d", "h"], timeFormat: "YYYY MM DD HH" },
  ],
])("%s", async (_, text, wanted, options) => expect(await shown(text, options)).toBe(wanted));

test.each<[string, string, Options?]>([
  [ROOMS, "If it does, add --series spot. If not, add --ignore spot."],
  [NUMBERED, "--series n"],
  [OVERLAP, "--duplicates first, last or largest"],
  [nem12("E1", "KWH").replace(",30,", ",15,"), "Line 2 of this NEM12 file is no whole day"],
  ["Fecha;Hora;kWh\n13/03/2026;1;0,1\n13/03/2026;2;0,2", 'The column "Hora" seems to have the hour'],
  [TWO_TIMES, "Choose one: --time sent, or --time received."],
  [
    "time,t\n2026-03-13 10:00,1\n2026-03-13 10:01,2\n2026-03-13 10:00,3",
    "different values for 2026-03-13T10:00",
  ],
  ["time,t\n2026-03-13 10:00,1\nnoon,2\n2026-03-13 10:02,3", 'Line 3: "noon" is not a time'],
  ["time,t\n2026-03-13 10:00,1 W\n2026-03-13 10:01,2 V", "does not have the unit of the cells above"],
  ["time,t\n2026-03-13 10:00,ERR\n2026-03-13 11:00,2", "--missing ERR"],
  ["time,a,b\n2026-03-13 10:00,1,2", 'Two columns are named "t"', { column: ["a=t", "b=t"] }],
  [HOME_ASSISTANT, "No row is", { where: ["entity_id=x"] }],
  [HOME_ASSISTANT, "It has: freezer_temperature, kitchen_temperature", { column: ["hall"] }],
])("file %# can be read in two ways, or not at all", async (text, message, options) => {
  await expect(shown(text, options)).rejects.toThrow(message);
});

test("a workbook's dates are local times, and its column of offsets places them", async () => {
  async function* pages() {
    yield [0, 60].map((minute) => [new Date(Date.UTC(2026, 2, 13, 0, minute)), 1.234, -5.5]);
  }
  const sheet = {
    name: "Log",
    headers: ["time", "t (°C)", "utc_offset_hours"],
    dates: { column: 0, as: "time" },
  } as const;
  const pieces: Uint8Array[] = [];
  for await (const piece of workbookOf(sheet, pages())) pieces.push(piece);
  const bytes = Buffer.concat(pieces);
  for (const options of [{}, { sheet: "Log" }])
    expect(await shown(bytes, options)).toBe("t [Cel] 05:30=1.234 06:30=1.234");
  await expect(shown(bytes, { sheet: "Other" })).rejects.toThrow('on a sheet "Other"');
});

test("a file gives the same readings wherever its pieces end", async () => {
  const text =
    'time,"Kühl\r\nraum",note\r\n2026-03-13 10:00,1,"a,""b"""\r\n2026-03-13 10:01,2,\r\n2026-03-13 10:02,x,';
  for (const pieceBytes of [4, 5, 7, 11]) {
    const read = (options: Options) =>
      readFile(text, { timeZone: "UTC", device: "a", ...options }, pieceBytes);
    await expect(read({})).rejects.toThrow('Line 4: "x"');
    expect((await read({ missing: ["x"] })).series).toMatchObject([
      { metric: "Kühl raum", rows: { length: 2 } },
    ]);
  }
});
