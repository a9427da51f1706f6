/**
 * firmware/apps/NAME/wiring.svg, from the wiring.yaml beside it. A part stands on the side of the Pico where
 * its first pin is, and each pin has a vertical lane there. Leads lie half a row beside the Pico's pins, so
 * that wires cross and never overlap. The picture brings its own paper, for dark pages too.
 */
import { globSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { PartTypeName } from "../../host/simulation/tools/firmware/part-types.ts";
import { partOf, type WiredPart, type Wiring } from "../../host/simulation/tools/firmware/wiring.ts";
import { wiringBeside } from "../../host/simulation/tools/firmware/wiring-file.ts";
import { escapeXml } from "../../host/simulation/tools/scenarios/junit.ts";
import { ROOT } from "../run-steps.ts";

/** Pins 1 to 40: down the left side, and up the right. */
const HEADER = [
  "GP0 GP1 GND GP2 GP3 GP4 GP5 GND GP6 GP7 GP8 GP9 GND GP10 GP11 GP12 GP13 GND GP14 GP15",
  "GP16 GP17 GND GP18 GP19 GP20 GP21 GND GP22 RUN GP26 GP27 AGND GP28 VREF 3V3 3V3_EN GND VSYS VBUS",
].flatMap((side) => side.split(" "));

/** What a real one needs beside its signals. */
const HARDWARE: Readonly<Record<PartTypeName, { supply?: string; pullUp?: string; note?: string }>> = {
  ads1115: { supply: "3V3", pullUp: "4.7 kΩ" },
  aht20: { supply: "3V3", pullUp: "4.7 kΩ" },
  bh1750: { supply: "3V3", pullUp: "4.7 kΩ" },
  bl0942: { supply: "3V3", note: "Use an isolated module. The chip itself is at mains voltage." },
  bme280: { supply: "3V3", pullUp: "4.7 kΩ" },
  button: { note: "The pin's own pull-up will do." },
  dht11: { supply: "3V3", pullUp: "4.7 kΩ" },
  dht22: { supply: "3V3", pullUp: "4.7 kΩ" },
  ds18b20: { supply: "3V3", pullUp: "4.7 kΩ" },
  ds3231: { supply: "3V3", pullUp: "4.7 kΩ" },
  gps: { supply: "3V3" },
  "hc-sr04": { supply: "VBUS", note: "ECHO through a divider of 1 kΩ and 2 kΩ." },
  hd44780: { supply: "VBUS", note: "SDA and SCL need a level shifter." },
  hx711: { supply: "3V3" },
  ina219: { supply: "3V3", pullUp: "4.7 kΩ" },
  jumpers: { supply: "3V3", note: "Each goes from its pin to 3V3." },
  max31855: { supply: "3V3" },
  max31865: { supply: "3V3" },
  mcp23017: { supply: "3V3", pullUp: "4.7 kΩ" },
  "mh-z19": { supply: "VBUS" },
  modbus: {
    supply: "3V3",
    note: "Through a MAX3485: /RE to DE, A and B to the device, 120 Ω at each end. Bias: 390 Ω from A to 3V3, and from B to GND.",
  },
  mpu6050: { supply: "3V3", pullUp: "4.7 kΩ" },
  ntc: { supply: "3V3", note: "The input is between the thermistor and its fixed resistor." },
  pcf8574: { supply: "3V3", pullUp: "4.7 kΩ" },
  pmsx003: { supply: "VBUS" },
  "pulse-meter": {},
  pzem004t: { supply: "VBUS", note: "TX and RX need a level shifter." },
  rc522: { supply: "3V3", note: "RST to 3V3." },
  relay: { supply: "VBUS", note: "A module whose input takes 3.3 V." },
  "rotary-encoder": {},
  rs485: {
    supply: "3V3",
    note: "A, B and GND to the other boards, 120 Ω at each end. Bias, at one place: 390 Ω from A to 3V3, and from B to GND.",
  },
  scd4x: { supply: "3V3", pullUp: "4.7 kΩ" },
  serial: { supply: "3V3" },
  servo: { supply: "5 V" },
  sht3x: { supply: "3V3", pullUp: "4.7 kΩ" },
  sht4x: { supply: "3V3", pullUp: "4.7 kΩ" },
  ssd1306: { supply: "3V3", pullUp: "4.7 kΩ" },
  stepper: { supply: "3V3", note: "The motor needs a supply of its own." },
  uln2003: { supply: "5 V" },
  ws2812: { supply: "5 V", note: "DIN through a 74AHCT125 and 330 Ω. A supply of its own, with 1000 µF." },
};

const FIRST_ADC_PIN = 26;
const ROW = 20;
const TOP = 100;
const LANE = 56;
const PICO_HALF = 85;
const PART_WIDTH = 270;
const SUPPLY_WIDTH = 85;
const NOTE_COLUMNS = 37;
const INK = "#1f2328";
const RED = "#c62828";
const COLORS = ["#0b62c4", "#b45f06", "#7b3fb8", "#00796b", "#b0267c"];

export function wiringPictures(): ReadonlyMap<string, string> {
  const folders = globSync("firmware/apps/*/wiring.yaml", { cwd: ROOT })
    .map((file) => dirname(file))
    .filter((at) => !("board" in JSON.parse(readFileSync(join(ROOT, at, "app.json"), "utf8"))));
  return new Map(
    folders.map((at) => [`${at}/wiring.svg`, picture(basename(at), wiringBeside(join(ROOT, at, "app.ts")))]),
  );
}

function picture(name: string, wiring: Wiring): string {
  const [left, right] = [side(wiring, -1), side(wiring, 1)];
  const used = new Set(
    wiring.flatMap((wired) => [hardwareOf(wired.type).supply, ...leadsOf(wired).map(({ net }) => net)]),
  );
  if (wiring.flatMap(leadsOf).some(({ pullUp }) => pullUp)) used.add("3V3");
  const [x, width] = [-left.width, left.width + right.width];
  const height = Math.max(left.bottom, right.bottom, TOP + 21 * ROW) + 30;
  const legend = "Ends of the same name are joined; wires only at dots. VBUS is USB's 5 V.";
  return [
    "<!-- Generated from wiring.yaml by `npm run generate`. Do not edit. -->",
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="${x} 0 ${width} ${height}" width="${width}" role="img" font-family="Helvetica, Arial, sans-serif" font-size="12">`,
    `<title>Wiring of ${escapeXml(name)} on a Raspberry Pi Pico</title>`,
    box({ x, y: 0, width, height }, "#fff"),
    text(x + 16, 28, `${name} on a Raspberry Pi Pico`, { isBold: true }),
    ...left.shapes,
    ...right.shapes,
    ...pico(used.add("GND")),
    text(x + 16, height - 14, legend),
    "</svg>\n",
  ].join("\n");
}

function pico(used: ReadonlySet<string | undefined>): readonly string[] {
  const pins = HEADER.flatMap((name, index) => {
    const { sign, y } = placeOf(index);
    const isBold = used.has(name);
    const label = sign < 0 ? `${index + 1} ${name}` : `${name} ${index + 1}`;
    return [
      dot(sign * PICO_HALF, y, isBold ? "#e0a800" : "#aab4ad"),
      text(sign * (PICO_HALF - 9), y + 4, label, {
        towards: -sign,
        isBold,
        color: isBold ? "#fff" : "#b5d6c0",
      }),
    ];
  });
  return [
    box({ x: -PICO_HALF, y: TOP - 30, width: 2 * PICO_HALF, height: 20 * ROW + 30 }, "#14592f"),
    box({ x: -22, y: TOP - 40, width: 44, height: 26 }, "#d0d7de"),
    text(0, TOP - 23, "USB", { towards: 0 }),
    ...pins,
  ];
}

/** `sign` is -1 for the left. */
function side(wiring: Wiring, sign: number) {
  const own = wiring.filter((wired) => leadsOf(wired)[0]?.header.sign === sign);
  const nets = [...new Set(own.flatMap(leadsOf).map(({ net }) => net))];
  const near = PICO_HALF + (nets.length + 1) * LANE;
  const rows = own.reduce((sum, wired) => sum + rowsOf(wired) + 1, 0);
  let bottom = TOP + Math.max(0, 20 - rows) * ROW;
  const shapes: string[] = [];
  const ends = own.flatMap((wired) => {
    const top = bottom;
    bottom += (rowsOf(wired) + 1) * ROW;
    shapes.push(...part(wired, { sign, near, top }));
    return leadsOf(wired).map((lead, at) => ({ ...lead, y: top + (at + 1.5) * ROW }));
  });
  const pullUpY = Math.min(...ends.flatMap(({ y, header }) => [y, header.y])) - 50;
  for (const [lane, net] of nets.entries()) {
    const joined = ends.filter((end) => end.net === net);
    const header = placeOf(HEADER.indexOf(net));
    if (header.sign !== sign) throw new RangeError(`${net} is across the Pico from its part's first pin.`);
    const [x, color] = [sign * (PICO_HALF + (lane + 1) * LANE), COLORS[lane % COLORS.length] as string];
    const pullUp = joined.find((end) => end.pullUp)?.pullUp;
    const ys = [header.y, ...joined.map(({ y }) => y), ...(pullUp ? [pullUpY] : [])].sort((a, b) => a - b);
    const branches = joined.map(({ y }) => `M${x} ${y}H${sign * near}`).join("");
    shapes.push(
      wire(`M${sign * PICO_HALF} ${header.y}H${x}M${x} ${ys[0]}V${ys.at(-1)}${branches}`, color),
      ...ys.slice(1, -1).map((y) => dot(x, y, color)),
      ...(pullUp ? resistor(x, pullUpY, pullUp) : []),
    );
  }
  return { shapes, bottom, width: own.length === 0 ? PICO_HALF + 30 : near + PART_WIDTH + SUPPLY_WIDTH };
}

function part(wired: WiredPart, { sign, near, top }: Record<"sign" | "near" | "top", number>): string[] {
  const far = near + PART_WIDTH;
  const x = Math.min(sign * near, sign * far);
  const baseline = (row: number): number => top + row * ROW + 14;
  const { supply } = hardwareOf(wired.type);
  const power = [
    ...(supply ? [{ name: "VCC", net: supply, color: RED }] : []),
    { name: "GND", net: "GND", color: INK },
  ];
  const notes = notesOf(wired);
  const title = [...new Set([wired.name, partOf(wired).title])].join(": ");
  return [
    box({ x, y: top - 4, width: PART_WIDTH, height: rowsOf(wired) * ROW + 8 }, "#f3f5f7"),
    text(x + PART_WIDTH / 2, baseline(0), title, { towards: 0, isBold: true }),
    ...leadsOf(wired).map(({ name }, at) =>
      text(sign * (near + 8), baseline(at + 1), name, { towards: sign }),
    ),
    ...power.flatMap(({ name, net, color }, at) => [
      text(sign * (far - 8), baseline(at + 1), name, { towards: -sign }),
      wire(`M${sign * far} ${baseline(at + 1) - 4}h${sign * 24}m0 -5v10`, color),
      text(sign * (far + 30), baseline(at + 1), net, { towards: sign, color, isBold: true }),
    ]),
    ...notes.map((line, at) =>
      text(x + 8, baseline(rowsOf(wired) - notes.length + at), line, { color: "#57606a" }),
    ),
  ];
}

function resistor(x: number, y: number, value: string): readonly string[] {
  return [
    wire(`M${x - 6} ${y}h12m-6 0v10`, RED),
    text(x, y - 6, "3V3", { towards: 0, color: RED, isBold: true }),
    `<rect x="${x - 5}" y="${y + 10}" width="10" height="26" fill="#fff" stroke="${INK}"/>`,
    text(x + 8, y + 27, value),
  ];
}

function leadsOf(wired: WiredPart) {
  const { leads, analog } = partOf(wired);
  const out = analog && { out: { pin: FIRST_ADC_PIN + analog.channel, hasPullUp: false } };
  return Object.entries({ ...leads, ...out }).map(([name, { pin, hasPullUp }]) => ({
    name: name.toUpperCase(),
    net: `GP${pin}`,
    header: placeOf(HEADER.indexOf(`GP${pin}`)),
    pullUp: hasPullUp ? (hardwareOf(wired.type).pullUp ?? "10 kΩ") : undefined,
  }));
}

function placeOf(index: number): { readonly sign: number; readonly y: number } {
  if (index < 0) throw new RangeError("GP23 to GP25 and GP29 are not on a Pico's header.");
  return index < 20 ? { sign: -1, y: TOP + index * ROW } : { sign: 1, y: TOP + (39 - index) * ROW };
}

function notesOf({ type, note }: WiredPart): readonly string[] {
  const line = new RegExp(`\\S.{0,${NOTE_COLUMNS - 1}}(?= |$)`, "g");
  return [hardwareOf(type).note, note].flatMap((words) => words?.match(line) ?? []);
}

function rowsOf(wired: WiredPart): number {
  return 1 + Math.max(leadsOf(wired).length, hardwareOf(wired.type).supply ? 2 : 1) + notesOf(wired).length;
}

function box({ x, y, width, height }: Record<"x" | "y" | "width" | "height", number>, fill: string): string {
  return `<rect x="${x}" y="${y}" width="${width}" height="${height}" rx="6" fill="${fill}" stroke="#8c959f"/>`;
}

function wire(path: string, color: string): string {
  return `<path d="${path}" fill="none" stroke="${color}" stroke-width="2" stroke-linecap="round"/>`;
}

function dot(x: number, y: number, color: string): string {
  return `<circle cx="${x}" cy="${y}" r="4" fill="${color}"/>`;
}

/** It runs from `x` to the right (1) or to the left (-1), or has it as its middle (0). */
function text(
  x: number,
  y: number,
  words: string,
  { towards = 1, color = INK, isBold = false } = {},
): string {
  const style = `text-anchor="${["end", "middle", "start"][towards + 1]}"${isBold ? ' font-weight="bold"' : ""}`;
  return `<text x="${x}" y="${y}" fill="${color}" ${style}>${escapeXml(words)}</text>`;
}

/** The example apps have only included parts. */
function hardwareOf(type: WiredPart["type"]) {
  return HARDWARE[type as PartTypeName];
}
