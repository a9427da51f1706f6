/** Sends a board new settings through its gateway, and confirms them once it answers over the new link. */
import { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
import {
  FRAME_MS,
  HEADER_BYTES,
  NONCE_AT,
  WIFI_STATES,
  type WifiAction,
} from "../../protocols/wifi-change.ts";
import { systemClock } from "../io/clock.ts";
import { systemRandom } from "../io/random.ts";
import type { Clock, Random } from "../io/seams.ts";
import { BridgeClient, type BridgeOptions } from "./bridge-client.ts";
import {
  type ChangedSettings,
  encodeChange,
  ID_BYTES,
  keyOfPassword,
  openAnswer,
  sealChange,
  sealKeep,
  type WifiAnswer,
} from "./wifi-seal.ts";

type Gateway = Pick<BridgeClient, "request">;

export interface WifiChange {
  readonly device: string;
  readonly key: Buffer;
  readonly settings: ChangedSettings;
  readonly gateway: Gateway;
  /** The gateway that the new settings lead to, if it is another one. */
  readonly newGateway?: Gateway | undefined;
  readonly trialSeconds: number;
  /** How long to wait for a board that is offline or asleep. */
  readonly waitSeconds: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly onStep: (step: "waiting" | "trying") => void;
}

/** `reason` has the board's words, or is "interrupted" if the board no longer knows of the change. */
export type WifiOutcome = { readonly isKept: true } | { readonly isKept: false; readonly reason: string };

/** The first frame is sent at least this often, however short the wait is. */
const ASKS_MIN = 2;
const OFFERS_MAX = 5;
const PAUSE_MS = 1000;
/** How long to wait for a board that returns to its old network. */
const RETURN_MS = 180_000;
const BY_CABLE = "Connect it by USB, and run `tardi wifi set`";
const REFUSALS: ReadonlyMap<string | undefined, string> = new Map([
  ["unsupported", `has a program that takes no settings from the gateway. ${BY_CABLE}.`],
  ["without TLS", `is connected without TLS, and refuses settings on such a link. ${BY_CABLE} with TLS.`],
  ["without password", `has no password with which to check new settings. ${BY_CABLE} with a password.`],
]);

/** Works like changeWifi(), over connections of its own. The broker at `newUrl` gets the same log-in. */
export async function connectAndChangeWifi(
  site: BridgeOptions,
  newUrl: string | undefined,
  change: Omit<WifiChange, "gateway" | "newGateway" | "clock" | "random">,
): Promise<WifiOutcome> {
  const gateway = await BridgeClient.open(site, true);
  let newGateway: BridgeClient | undefined;
  try {
    if (newUrl !== undefined) newGateway = await BridgeClient.open({ ...site, url: newUrl }, true);
    return await changeWifi({ ...change, gateway, newGateway, clock: systemClock(), random: systemRandom() });
  } finally {
    await Promise.all([gateway.close(), newGateway?.close()]);
  }
}

/** Rejects if the change cannot begin, or if the board is not heard again. */
export async function changeWifi(change: WifiChange): Promise<WifiOutcome> {
  const { device, gateway, newGateway, clock, trialSeconds } = change;
  const before = await reach(change);
  const id = change.random.bytes(ID_BYTES);
  const { pieces, order } = sealChange(before, id, encodeChange(change.settings), trialSeconds);
  const endMs = clock.monotonicMs() + (trialSeconds + change.waitSeconds) * 1000 + RETURN_MS;
  let confirmed: WifiAnswer | undefined;
  let answer: WifiAnswer | undefined = before;
  let via = gateway;
  let offers = 0;
  change.onStep("trying");
  while (clock.monotonicMs() < endMs) {
    if (answer !== undefined && !answer.id.equals(id)) {
      // The board has restarted, or it has not got the whole offer.
      if (confirmed?.fingerprint.equals(answer.fingerprint)) return { isKept: true };
      if (!answer.ticket.equals(before.ticket) || offers === OFFERS_MAX)
        return { isKept: false, reason: "interrupted" };
      offers += 1;
      for (const piece of pieces) await attempt(change, gateway, "piece", piece);
      answer = await attempt(change, gateway, "try", order);
    } else if (answer?.state === "ready") {
      return answer.reason === "" ? { isKept: true } : { isKept: false, reason: answer.reason };
    } else if (answer?.state === "trying") {
      confirmed = answer;
      answer = await attempt(change, via, "keep", sealKeep(answer));
    } else {
      if (answer !== undefined) await pause(clock);
      via = via === gateway ? (newGateway ?? gateway) : gateway;
      answer = await attempt(change, via, "ask");
    }
  }
  throw new TardigradeError(
    "TIMED_OUT",
    confirmed === undefined
      ? `${device} has not kept the new settings, and has not been heard since. It keeps trying its old ones, so check that its old network and gateway work.`
      : `The new settings worked, but ${device} fell silent before it said that it had saved them. Keep the old network and gateway running, and repeat the command.`,
  );
}

/** Returns the answer of a board that is ready for a change. */
async function reach(change: WifiChange): Promise<WifiAnswer> {
  const { device, gateway, clock, waitSeconds } = change;
  const endMs = clock.monotonicMs() + waitSeconds * 1000;
  let wasOnline = false;
  for (let asked = 0; asked < ASKS_MIN || clock.monotonicMs() < endMs; asked += 1) {
    const { wasSent, frame, answer } = await exchange(change, gateway, "ask");
    if (answer?.state === "ready") return answer;
    if (frame !== undefined) throw refusalOf(device, frame, answer);
    if (asked === 0) change.onStep("waiting");
    wasOnline ||= wasSent;
  }
  if (!wasOnline)
    throw new TardigradeError(
      "TIMED_OUT",
      `${device} was offline for ${waitSeconds} s, so nothing was changed. If it sleeps, give a longer --wait.`,
    );
  throw new TardigradeError(
    "NOT_SUPPORTED",
    `${device} did not answer although it seemed to be online, so nothing was changed. Try again, with a longer --wait if it sleeps. If its firmware is from before Tardigrade 0.7.0, update it first.`,
  );
}

function refusalOf(device: string, frame: Buffer, answer: WifiAnswer | undefined): TardigradeError {
  const refusal = REFUSALS.get(WIFI_STATES[frame.readUInt8(1)]);
  if (refusal !== undefined) return new TardigradeError("NOT_SUPPORTED", `${device} ${refusal}`);
  return answer === undefined
    ? new TardigradeError(
        "UNAUTHORIZED",
        `${device} has another password, so nothing was changed. Give the one from \`tardi device add\`, or name the gateway's data folder with --data.`,
      )
    : new TardigradeError(
        "QUEUE_FULL",
        `${device} is still trying the settings of another command. Repeat this one when that trial has ended.`,
      );
}

/** A change of the network can also cut this computer off, and a new gateway does not know the board yet. */
async function attempt(change: WifiChange, via: Gateway, action: WifiAction, body?: Buffer) {
  try {
    return (await exchange(change, via, action, body)).answer;
  } catch (error) {
    if (!isTardigradeError(error) || ["FORBIDDEN", "REQUEST_UNKNOWN"].includes(error.code)) throw error;
    await pause(change.clock);
    return undefined;
  }
}

async function exchange(
  { device, key, settings, random }: WifiChange,
  via: Gateway,
  action: WifiAction,
  body: Buffer = Buffer.alloc(0),
): Promise<{ wasSent: boolean; frame?: Buffer; answer?: WifiAnswer | undefined }> {
  const nonce = random.bytes(HEADER_BYTES - NONCE_AT);
  const base64 = Buffer.concat([nonce, body]).toString("base64");
  const options = { timeoutMs: 2 * FRAME_MS };
  const { wasSent, answer = "" } = await (action === "ask" || action === "piece"
    ? via.request("wifi/step", { device, action, base64 }, options)
    : via.request("wifi/change", { device, action, base64 }, options));
  const frame = Buffer.from(answer, "base64");
  if (!frame.subarray(NONCE_AT, HEADER_BYTES).equals(nonce)) return { wasSent };
  const keys = settings.secret === undefined ? [key] : [key, keyOfPassword(settings.secret)];
  return { wasSent, frame, answer: openAnswer(frame, keys) };
}

function pause(clock: Clock): Promise<void> {
  return new Promise((resolve) => void clock.alarm(PAUSE_MS, resolve));
}
