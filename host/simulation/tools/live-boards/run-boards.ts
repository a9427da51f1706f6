/**
 * `tardi boards run`: virtual boards in a process of their own, as devices are apart from their gateway. It
 * talks to whoever started it in JSON lines: figures each second on standard output; `pause`, `figures`, `off ID`,
 * `on ID` and `stop` on standard input. In a terminal, an app with a wiring shows its parts and takes keys instead.
 */

import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { type BoardImage, VirtualBoard } from "../../../../boards/simulators/virtual/board.ts";
import { meterFactsOf } from "../../../../boards/simulators/virtual/meter.ts";
import { MqttLink, type MqttLinkStatus } from "../../../../boards/simulators/virtual/mqtt-link.ts";
import type { AnalogSource } from "../../../../boards/simulators/virtual/pins.ts";
import { type Channel, replay } from "../../../../boards/simulators/virtual/replay.ts";
import { HungApp } from "../../../../boards/simulators/virtual/running-app.ts";
import { VirtualSlots } from "../../../../boards/simulators/virtual/slots.ts";
import { requestError, TardigradeError } from "../../../../protocols/error.ts";
import { ERRORS } from "../../../../protocols/table.ts";
import { checkDeviceId } from "../../../../protocols/topic.ts";
import { systemClock } from "../../../io/clock.ts";
import { nodeNetwork } from "../../../io/network.ts";
import { systemRandom } from "../../../io/random.ts";
import type { Clock } from "../../../io/seams.ts";
import { LIFELINE } from "../../../server/process/lifeline.ts";
import { counted, note, rewriteLine } from "../../../terminal/output.ts";
import { powerProfile } from "../firmware/power-profile.ts";
import type { StatedPower } from "../firmware/stated-power.ts";
import { assemble, type Wiring } from "../firmware/wiring.ts";
import { setWeather } from "./changing-weather.ts";
import { seriesOf } from "./csv-series.ts";
import { type GroupOfBoards, groupOfBoards } from "./group-of-boards.ts";
import { playKeys } from "./keyboard.ts";
import { LinkConnection } from "./link-connection.ts";
import { readLogins } from "./logins.ts";
import type { PicoBoards, PicoFigures } from "./pico-boards.ts";
import { type PoweredBoard, PowerSwitches } from "./power-switches.ts";
import type { UnoBoard } from "./uno-boards.ts";

export interface BoardsRunOptions {
  readonly url: string;
  readonly site: string;
  readonly count: number;
  /** These replace `count` and `prefix`. */
  readonly ids?: readonly string[];
  /** Folder with system.wasm, app.wasm and image.json, as `tardi build --out` writes it. */
  readonly image: string;
  /** The same for one board more, whose BME280 gets changing weather. */
  readonly weatherImage?: string;
  readonly csv?: string;
  readonly columns: readonly Channel[];
  readonly rowMs: number;
  readonly prefix: string;
  readonly username?: string;
  readonly password?: string;
  /** A file with a log-in for each board. */
  readonly logins?: string;
  /** Emulated Picos: their flash image, and a TCP port for the UART of each. */
  readonly picoImage?: string;
  readonly picoPort?: readonly number[];
  /** An emulated Uno: its sketch (Intel HEX), and a TCP port for its serial port. */
  readonly unoHex?: string;
  readonly unoPort?: number;
}

/** Sums over all boards; `boards` are the virtual ones, `picos` the emulated ones. */
export interface BoardsFigures extends PicoFigures {
  readonly picos: number;
  /** Weather stations, beside `boards`. */
  readonly weather?: number;
  readonly batched: number;
  /** LED of the emulated Uno, as its processor drives it. */
  readonly unoLed?: 0 | 1;
}

/** Rows between two boards' places in the series, so that they do not say the same. */
const ROWS_APART = 137;
const WEATHER_STATION = "weather-01";
const REPORT_MS = 1_000;
/** Connections opened at a time: a broker takes some hundreds a second. */
const CONNECT_BATCH = 50;

export function deviceName(prefix: string, index: number): string {
  return `${prefix}-${String(index + 1).padStart(2, "0")}`;
}

interface Running extends PoweredBoard {
  readonly connection: LinkConnection;
  /** Counted in the boots before this one. */
  readonly before: { produced: number; dropped: number; traps: number };
}

/** An input that ends so soon was none. */
const NO_INPUT_MS = 1000;

export async function runBoards(options: BoardsRunOptions): Promise<void> {
  const opened = await openBoards(options);
  const { boards, picos, uno, wiring, station } = opened;
  const clock = systemClock();
  const power = new PowerSwitches(boards);
  const hasKeys = process.stdin.isTTY && process.stdout.isTTY && wiring.length > 0 && boards.length > 0;
  let cancel = () => {};
  const report = () => {
    if (station !== undefined) setWeather(station.parts, station.board.uptimeUs / 1000);
    // A program that reads the output gets JSON, and a person gets one line that rewrites itself.
    if (!process.stdout.isTTY) say("figures", figuresOf(opened));
    else if (!hasKeys) rewriteLine(statusOf(figuresOf(opened)));
    cancel = clock.alarm(REPORT_MS, report);
  };
  report();
  if (hasKeys) {
    const own = boards.filter((one) => one !== station).map(({ parts }) => parts);
    await playKeys({ wiring, clock, power, boards: own, status: () => statusOf(figuresOf(opened)) });
  } else await obeyLines(opened, clock, power);
  cancel();
  if (!process.stdout.isTTY) say("final", figuresOf(opened));
  else rewriteLine(`${statusOf(figuresOf(opened))}. Stopped.\n`);
  opened.group?.close();
  await picos?.close();
  await uno?.close();
  for (const { board } of boards) board.powerCut();
  await Promise.all(boards.map(({ connection }) => connection.closed()));
  // An open standard input would keep the process.
  process.stdin.destroy();
}

function statusOf({ boards, picos, weather = 0, connected, produced, traps }: BoardsFigures): string {
  return `${connected} of ${boards + picos + weather} boards connected, ${counted(produced, "reading")}, ${counted(traps, "trap")}`;
}

/** Resolves when it is to stop. */
function obeyLines(opened: Opened, clock: Clock, power: PowerSwitches): Promise<void> {
  const { boards, picos, uno } = opened;
  return new Promise<void>((resolve) => {
    const lines = createInterface({ input: process.stdin });
    lines.on("line", (line) => {
      if (line === "pause") {
        for (const { board } of boards) board.pauseApp();
        picos?.pause();
        uno?.mute();
      }
      // Whoever waits for an end must not take figures of before for it.
      if (line === "pause") say("paused", figuresOf(opened));
      if (line === "figures") say("figures", figuresOf(opened));
      if (line === "stop") resolve();
      const [, level, id] = /^\s*(on|off) +(\S+)\s*$/.exec(line) ?? [];
      if (id !== undefined && !power.set(id, level === "on"))
        note(`There is no virtual board "${id.slice(0, 40)}". The first is ${boards[0]?.id ?? "missing"}.`);
      if (id === undefined && !["", "pause", "figures", "stop"].includes(line))
        note(`"${line.slice(0, 40)}" is no command. Type \`off ID\` or \`on ID\` to switch a board's power.`);
    });
    // Whoever started it is gone. In a container, a CI step or the background there is no input from the
    // first.
    const openedMs = clock.monotonicMs();
    lines.on("close", () => {
      if (LIFELINE in process.env || clock.monotonicMs() - openedMs > NO_INPUT_MS) resolve();
    });
    process.once("SIGTERM", resolve).once("SIGINT", resolve);
  });
}

function say(type: string, figures: BoardsFigures): void {
  process.stdout.write(`${JSON.stringify({ type, ...figures })}\n`);
}

interface Opened {
  readonly boards: readonly Running[];
  /** The last of them, where there is one. */
  readonly station: Running | undefined;
  readonly wiring: Wiring;
  readonly group: GroupOfBoards | undefined;
  readonly picos: PicoBoards | undefined;
  readonly uno: UnoBoard | undefined;
}

async function readImage(folder: string) {
  const refusal = (problem: string) =>
    new TardigradeError(
      "FILE_UNREADABLE",
      `${folder} ${problem}. Build one with: tardi build app.ts --out ${folder}`,
    );
  if (!["system.wasm", "watched.wasm"].every((name) => existsSync(join(folder, name))))
    throw refusal("holds no firmware image");
  const system = await WebAssembly.compile(await readBytes(join(folder, "system.wasm")));
  const app = await WebAssembly.compile(await readBytes(join(folder, "watched.wasm")));
  if (meterFactsOf(app) === undefined) throw refusal("holds no firmware image that this version can run");
  const about: Omit<BoardImage, "app"> & {
    readonly wiring?: Wiring;
    readonly power?: StatedPower;
    readonly key?: string;
  } = JSON.parse(await readFile(join(folder, "image.json"), "utf8"));
  return { system, image: { ...about, app }, wiring: about.wiring ?? [] };
}

function idsOf({
  ids,
  count,
  prefix,
  picoImage,
  picoPort,
  unoHex,
  unoPort,
  weatherImage,
}: BoardsRunOptions): readonly string[] {
  const all =
    ids?.map(checkDeviceId) ?? Array.from({ length: count }, (_, index) => deviceName(prefix, index));
  const twice = all.find((id, at) => all.indexOf(id) !== at);
  if (twice !== undefined) throw requestError(`--ids names ${twice} twice. Give each board its own id.`);
  if (all.length === 0 && !((picoImage && picoPort) || (unoHex && unoPort) || weatherImage))
    throw requestError("There is no board to run. Give --count 1 or more, or --pico-image and --pico-port.");
  return all;
}

async function openBoards(options: BoardsRunOptions): Promise<Opened> {
  const ids = idsOf(options);
  const common = await readImage(options.image);
  const weather = options.weatherImage === undefined ? undefined : await readImage(options.weatherImage);
  const logins =
    options.logins === undefined
      ? undefined
      : await readLogins(options.logins, weather ? [...ids, WEATHER_STATION] : ids);
  const series = options.csv === undefined ? [] : await seriesOf(options.csv, options.columns, note);
  const clock = systemClock();
  const random = systemRandom();
  const boards: Running[] = [];
  let isHungTold = false;
  const analogOf = (index: number) =>
    replay({
      series,
      channels: options.columns,
      rowMs: options.rowMs,
      firstRow: index * ROWS_APART,
    });
  const picos = await openPicos(options, common.wiring, (index) => analogOf(ids.length + index));
  const uno = await openUno(options, analogOf(0));
  const reportStatus = statusReporter(options);
  const group = groupOfBoards(common.image, common.wiring, ids.length);
  const open = (id: string, { system, image, wiring }: typeof common, ownGroup?: GroupOfBoards): Running => {
    const { circuit, parts } = assemble(wiring);
    const link = new MqttLink({
      url: options.url,
      site: options.site,
      device: id,
      unit: () => random.unit(),
      onStatus: (status) => reportStatus(id, status),
      onWarning: (code) => reportStatus(id, code),
      ...(options.username === undefined ? {} : { username: options.username }),
      ...(options.password === undefined ? {} : { password: options.password }),
      ...logins?.get(id),
    });
    const connection = new LinkConnection(link, () => board);
    const before = { produced: 0, dropped: 0, traps: 0 };
    const keep = ({
      readingsProduced,
      readingsDropped,
      traps,
    }: ReturnType<VirtualBoard["figures"]>): void => {
      before.produced += readingsProduced;
      before.dropped += readingsDropped;
      before.traps += traps;
    };
    const board: VirtualBoard = new VirtualBoard({
      ...(image.key && { slots: new VirtualSlots({ key: image.key }) }),
      onReset: keep,
      id,
      system,
      image,
      circuit,
      clock: ownGroup?.clock ?? clock,
      random: () => random.u32(),
      link,
      radio: { ...powerProfile(image, image.power ?? {}).timing, connection },
      analog: analogOf(boards.length),
      onTrap: (error) => {
        // All boards run one app: the first that hangs says it for them. Traps come as error records.
        if (error instanceof HungApp && !isHungTold) process.stderr.write(`${error.message}\n`);
        isHungTold ||= error instanceof HungApp;
      },
    });
    ownGroup?.join(board, parts);
    board.powerOn();
    return { id, board, connection, parts, before, keepFigures: () => keep(board.figures()) };
  };
  for (const [index, id] of ids.entries()) {
    boards.push(open(id, common, group));
    if (index % CONNECT_BATCH === CONNECT_BATCH - 1)
      await new Promise<void>((resolve) => clock.alarm(100, resolve));
  }
  const station = weather && open(WEATHER_STATION, weather);
  return {
    boards: station ? [...boards, station] : boards,
    station,
    group,
    picos,
    uno,
    wiring: common.wiring,
  };
}

/** Prints each cause once, because all boards use the same broker. The figures show an ordinary outage. */
function statusReporter({
  username,
  logins,
}: BoardsRunOptions): (id: string, status: MqttLinkStatus) => void {
  const skipped = new Set<string>(["MQTT_CLOSED", "MQTT_UNREACHABLE", "MQTT_SILENT"]);
  return (id, status) => {
    if (status === "connecting" || status === "connected" || status === "closed" || skipped.has(status))
      return;
    skipped.add(status);
    const isBorrowed = logins === undefined && username !== undefined && username !== id;
    const help =
      isBorrowed && (status === "MQTT_TOPIC_REFUSED" || status === "MQTT_LOGIN")
        ? `The broker refused the log-in ${username} for this board. If the password is right, give each board its own log-in with --logins.`
        : ERRORS[status].help;
    process.stderr.write(`${id}: ${status}: ${help}\n`);
  };
}

/** The emulator is loaded where a Pico is wanted. */
async function openPicos(
  { picoImage, picoPort = [] }: BoardsRunOptions,
  wiring: Wiring,
  analog: (index: number) => AnalogSource,
): Promise<PicoBoards | undefined> {
  if (picoImage === undefined || picoPort.length === 0) return undefined;
  const { openPicoBoards } = await import("./pico-boards.ts");
  return openPicoBoards({
    image: picoImage,
    ports: picoPort,
    circuit: () => assemble(wiring).circuit,
    analog,
    network: nodeNetwork(),
    clock: systemClock(),
    random: systemRandom(),
  });
}

async function openUno(
  { unoHex, unoPort, columns }: BoardsRunOptions,
  analog: AnalogSource,
): Promise<UnoBoard | undefined> {
  if (unoHex === undefined || unoPort === undefined) return undefined;
  const { celsiusOf, openUnoBoard } = await import("./uno-boards.ts");
  return openUnoBoard({
    hex: unoHex,
    port: unoPort,
    celsius: celsiusOf(analog, columns[0]),
    network: nodeNetwork(),
    clock: systemClock(),
  });
}

async function readBytes(path: string): Promise<Uint8Array<ArrayBuffer>> {
  return Uint8Array.from(await readFile(path));
}

function figuresOf({ boards, picos, uno, station }: Opened): BoardsFigures {
  const native = picos?.figures();
  const sum = {
    ...(station === undefined ? { boards: boards.length } : { boards: boards.length - 1, weather: 1 }),
    picos: native?.boards ?? 0,
    connected: native?.connected ?? 0,
    produced: native?.produced ?? 0,
    dropped: native?.dropped ?? 0,
    held: native?.held ?? 0,
    batched: 0,
    traps: native?.traps ?? 0,
    ...(uno === undefined ? {} : { unoLed: uno.led }),
  };
  for (const { board, before } of boards) {
    const figures = board.figures();
    sum.connected += figures.sessionOpen ? 1 : 0;
    sum.produced += before.produced + figures.readingsProduced;
    sum.dropped += before.dropped + figures.readingsDropped;
    sum.held += figures.messagesHeld;
    sum.batched += figures.readingsBatched;
    sum.traps += before.traps + figures.traps;
  }
  return sum;
}
