/**
 * Changes the Wi-Fi settings of an ESP32 or Pico W and reads its status, by talking to the firmware over the
 * board's console.
 */

import { readFile } from "node:fs/promises";
import { wifiBoard } from "../../../boards/definitions/targets.ts";
import {
  APP_LINE,
  type AppAnswer,
  answersIn,
  appAnswerIn,
  authorityOf,
  type BrokerPlace,
  checkBrokerPlace,
  FORGET_LINE,
  STATUS_LINE,
  settingsLine,
} from "../../../boards/flashers/wifi-console.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { ERRORS } from "../../../protocols/table.ts";
import {
  ANSWER_MS,
  BOOT_LOADER_ADVICE,
  openConsole,
  pause,
  quoted,
  waitsInBootLoader,
} from "../text-console.ts";
import { type Computer, usbBoard } from "../usb-boards.ts";
import { REMEDIES } from "./status.ts";

export interface Esp32Options {
  readonly board?: string;
  readonly port?: string | undefined;
}
export interface Esp32SetOptions
  extends Esp32Options,
    Pick<BrokerPlace, "network" | "country" | "will" | "willTopic"> {
  readonly gateway: string;
  readonly tls: boolean;
  readonly site?: string | undefined;
  readonly ca?: string | undefined;
}

const SETTLE_MS = 60_000;
const PASSING = new Set(["joining", "waiting for an address", "connecting", "resting"]);
const CHANGES = new Set(["saved", "forgotten", "damaged", "not saved"]);
/** A first attempt to join often fails, and the board repeats it after five seconds. */
const JOIN_PATIENCE_MS = 12_000;
/** After two attempts without an answer, an ESP32 tries less transmit power. */
const POWER_PATIENCE_MS = 40_000;
/** These are the commonest numbers of ESP-IDF's wifi_err_reason_t. */
const DRIVER_REASONS: Readonly<Record<string, string>> = {
  2: "AUTH_EXPIRE",
  4: "ASSOC_EXPIRE",
  5: "ASSOC_TOOMANY",
  15: "4WAY_HANDSHAKE_TIMEOUT",
  200: "BEACON_TIMEOUT",
  201: "NO_AP_FOUND",
  202: "AUTH_FAIL",
  203: "ASSOC_FAIL",
  204: "HANDSHAKE_TIMEOUT",
  205: "CONNECTION_FAIL",
  210: "NO_AP_FOUND_W_COMPATIBLE_SECURITY",
  211: "NO_AP_FOUND_IN_AUTHMODE_THRESHOLD",
};

/** `askPasswords` returns the password of the network and that of the device. */
export async function saveEsp32Wifi(
  device: string,
  options: Esp32SetOptions,
  computer: Computer,
  askPasswords: () => Promise<readonly string[]>,
): Promise<void> {
  const place = await brokerPlaceOf(device, options);
  const { network } = place;
  await withConsole(options, computer, async (send) => {
    if (network === undefined && (await send(STATUS_LINE)) !== "no gateway")
      throw new TardigradeError(
        "ARGUMENT",
        "Name the Wi-Fi network with --network. You can leave it out only for a new board that has joined one through Improv.",
      );
    const [password = "", secret = ""] = await askPasswords();
    await change(send, settingsLine(place, password, secret.trim()), "saved");
  });
}

/** Reads and checks the options. Throws ARGUMENT or FILE_UNREADABLE. */
export async function brokerPlaceOf(device: string, options: Esp32SetOptions): Promise<BrokerPlace> {
  const { network, tls, site = "home", ca, will, willTopic } = options;
  if (ca !== undefined && !tls) throw new TardigradeError("ARGUMENT", "--ca has no effect with --no-tls.");
  if (ca === undefined && tls && isPicoW(options))
    throw new TardigradeError(
      "ARGUMENT",
      "A Pico W knows no public authorities. Name the one that signed the broker's certificate, such as --ca data/authority.pem",
    );
  const brokers = brokersOf(options.gateway, tls);
  const authority = ca === undefined ? "" : await readAuthority(ca);
  const country = options.country?.toUpperCase();
  const place = { device, network, country, brokers, tls, site, authority, will, willTopic };
  checkBrokerPlace(place);
  return place;
}

/** Returns the board's own words, which are "off" if it has no network. */
export function askEsp32Status(options: Esp32Options, computer: Computer): Promise<string> {
  return withConsole(options, computer, (send) => send(STATUS_LINE));
}

/** Resolves once the broker has accepted the board, and rejects with what is in the way. With `asksApp`, the result says what it runs. */
export async function awaitEsp32Online(
  options: Esp32Options,
  computer: Computer,
  { isRestarting = false, asksApp = false } = {},
): Promise<AppAnswer | undefined> {
  if (isRestarting) await pause(computer, ANSWER_MS);
  return withConsole(options, computer, async (send, askApp) => {
    const startMs = computer.clock.monotonicMs();
    for (;;) {
      const status = await send(STATUS_LINE);
      const waitedMs = computer.clock.monotonicMs() - startMs;
      if (status === "online") return asksApp ? askApp() : undefined;
      const [words, reason] = wordsAndReason(status);
      const patienceMs = words === "cannot join" && reason ? POWER_PATIENCE_MS : JOIN_PATIENCE_MS;
      const mayPass = status !== "off" && REMEDIES.has(words) && waitedMs < patienceMs;
      if (!PASSING.has(status) && !mayPass) throw new TardigradeError("CONNECTION_FAILED", explained(status));
      if (waitedMs >= SETTLE_MS)
        throw new TardigradeError(
          "TIMED_OUT",
          `After ${SETTLE_MS / 1000} s, the board's Wi-Fi status is still: ${status}.`,
        );
      await pause(computer, ANSWER_MS);
    }
  });
}

export async function eraseEsp32Wifi(options: Esp32Options, computer: Computer): Promise<void> {
  await withConsole(options, computer, (send) => change(send, FORGET_LINE, "forgotten"));
}

/** Sends a line, and resolves to the board's answer. */
type Send = (line: string) => Promise<string>;

async function change(send: Send, line: string, done: string): Promise<void> {
  let answer = await send(line);
  if (answer === "damaged") answer = await send(line);
  if (answer === done) return;
  const remedy =
    answer === "damaged"
      ? "Try another cable. If the board's firmware is from before Tardigrade 0.7.0, update it first."
      : "Its NVS partition may be full.";
  throw new TardigradeError("FLASH_FAILED", `The board has not changed its settings (${answer}). ${remedy}`);
}

/** Calls `talk` once the firmware has answered, so that no password is sent to anything else. */
async function withConsole<Result>(
  options: Esp32Options,
  computer: Computer,
  talk: (send: Send, askApp: () => Promise<AppAnswer | undefined>) => Promise<Result>,
): Promise<Result> {
  const port = await portOf(options, computer);
  if (port === undefined)
    throw new TardigradeError(
      "ARGUMENT",
      "Name the board's serial port with --port. `tardi ports` lists the ports.",
    );
  using board = await openConsole(computer, port);
  let status = "";
  const send: Send = async (line) => {
    // A late answer to an earlier request for the status is no answer to a change.
    const answer = await board.ask(line, (printed) =>
      answersIn(printed).findLast((one) => CHANGES.has(one) === (line !== STATUS_LINE)),
    );
    if (answer === undefined) throw noAnswerAt(port, board.lastLines());
    if (line === STATUS_LINE) status = answer;
    return answer;
  };
  const askApp = () => board.ask(APP_LINE, appAnswerIn);
  await send(STATUS_LINE);
  try {
    return await talk(send, askApp);
  } catch (cause) {
    const app = status === "cannot start" ? await askApp() : undefined;
    if (app?.kind !== "problem") throw cause;
    throw new TardigradeError("CONNECTION_FAILED", `The board cannot start. ${app.text}`, { cause });
  }
}

function noAnswerAt(port: string, printed: readonly string[]): TardigradeError {
  const advice = waitsInBootLoader(printed)
    ? BOOT_LOADER_ADVICE
    : "Reset it, because it may sleep or wait in its boot loader. Otherwise flash it with `tardi flash`. In a project of your own, export the app with --sdk esp-idf --mqtt, and make this port the primary console in menuconfig.";
  return new TardigradeError(
    "TIMED_OUT",
    `The board at ${port} does not answer. ${advice}${quoted(printed)}`,
  );
}

/** Returns the port that was named, or that of the only Pico W. */
export async function portOf(options: Esp32Options, computer: Computer): Promise<string | undefined> {
  return options.port ?? (isPicoW(options) ? usbBoard(computer, undefined) : undefined);
}

function isPicoW({ board }: Esp32Options): boolean {
  return wifiBoard(board)?.sdk === "pico-sdk";
}

/** Reads the option --gateway. */
export function brokersOf(gateway: string, tls: boolean): BrokerPlace["brokers"] {
  return gateway.split(",").map((address) => {
    const [, host = "", port = tls ? 8883 : 1883] = /^([^:]*)(?::(\d+))?$/.exec(address.trim()) ?? [];
    return { host, port: Number(port) };
  });
}

/** Returns the cause and the remedy for a status of the board. */
export function explained(status: string): string {
  const [code, error] = Object.entries(ERRORS).find(([, { number }]) => status === `error ${number}`) ?? [];
  if (code === "POOL_FULL")
    return "Wi-Fi: joined, but the board has too little memory for a connection. Lower heapBytes in app.json, or use smaller arrays.";
  if (error !== undefined) return `Wi-Fi: joined, but not connected to the broker (${code}). ${error.help}`;
  const [words, reason] = wordsAndReason(status);
  const named =
    reason && ` (the driver's reason is ${[reason, DRIVER_REASONS[reason] ?? []].flat().join(", ")})`;
  return `Wi-Fi: ${words}${named ?? ""}. ${REMEDIES.get(words) ?? ""}`.trim();
}

/** An ESP32 adds its driver's number to the words, as in "cannot join 2". */
export function wordsAndReason(status: string): readonly [string, string | undefined] {
  const [, words = status, reason] = /^(?!error)(.+) (\d+)$/.exec(status) ?? [];
  return [words, reason];
}

export async function readAuthority(file: string): Promise<string> {
  const text = await readFile(file, "utf8").catch((cause: Error) => {
    throw new TardigradeError("FILE_UNREADABLE", `${file} cannot be read: ${cause.message}`, { cause });
  });
  return authorityOf(text, file);
}
