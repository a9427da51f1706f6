/**
 * What a new node and one that is there say to each other, a line of JSON each:
 *
 *   {"version":1,"secret":"…","gateway":"barn","port":7300}      with host, where that must not be guessed
 *   {"site":"plant","node":2,"address":"10.0.0.8:7300","members":[…],"settings":{…}}
 *   or {"code":"MEMBER_TAKEN","message":"…"}
 *
 * A node that brings readings of its own adds "devices", and says version 2. A node that cannot check them
 * then hangs up, instead of taking it in unchecked.
 */
import { isTardigradeError, messageOf, TardigradeError } from "../../../protocols/error.ts";
import { ERRORS, type ErrorCode } from "../../../protocols/table.ts";
import type { ByteStream, Clock } from "../../io/seams.ts";
import type { Member } from "./member.ts";

const VERSION = 1;
const VERSION_WITH_DEVICES = 2;
const LINE_BYTES_MAX = 256 * 1024;
const ANSWER_MS = 30_000;
const NAME = /^[a-zA-Z0-9][a-zA-Z0-9._-]{0,62}$/;
const HOST = /^[^\s/]{1,253}$/;
const utf8 = new TextEncoder();

export interface Request {
  readonly secret: string;
  readonly gateway: string;
  /** On which the others will reach it. */
  readonly port: number;
  /** Where it is not the address that the request comes from. */
  readonly host?: string;
  /** It will only vote. */
  readonly isWitness?: boolean;
  /** Devices whose messages it numbered while it ran alone. It is refused if the site knows one of them. */
  readonly devices?: readonly string[];
}

export interface Admission {
  readonly site: string;
  readonly node: number;
  /** Its own, host:port. */
  readonly address: string;
  /** All nodes, the new one too. */
  readonly members: readonly Member[];
  /** Of the site, for the new node's configuration. */
  readonly settings: Readonly<Record<string, unknown>>;
  /** The key and certificate of the site's own certificate authority. A witness does not get them. */
  readonly authority?: string | undefined;
}

/** Rejects with what the node there says, or TIMED_OUT, LINK_DOWN. */
export async function ask(stream: ByteStream, request: Request, clock: Clock): Promise<Admission> {
  try {
    const answer = lineOf(stream, clock);
    const version = request.devices === undefined ? VERSION : VERSION_WITH_DEVICES;
    stream.write(utf8.encode(`${JSON.stringify({ version, ...request })}\n`));
    const said = JSON.parse(await answer) as Admission | { readonly code: string; readonly message: string };
    if (!("code" in said)) return said;
    throw new TardigradeError(
      said.code in ERRORS ? (said.code as ErrorCode) : "REQUEST_INVALID",
      said.message,
    );
  } finally {
    stream.close();
  }
}

/** Answers one request. Never rejects: whatever is no request gets no answer. */
export async function answer(
  stream: ByteStream,
  admit: (request: Request) => Promise<Admission>,
  clock: Clock,
): Promise<void> {
  try {
    const request = requestOf(JSON.parse(await lineOf(stream, clock)));
    if (request === undefined) return;
    const said = await admit(request).catch((error: unknown) => ({
      code: isTardigradeError(error) ? error.code : "INTERNAL",
      message: messageOf(error),
    }));
    stream.write(utf8.encode(`${JSON.stringify(said)}\n`));
  } catch {
    // No line, or none of ours.
  } finally {
    stream.close();
  }
}

function requestOf(value: unknown): Request | undefined {
  const { version, secret, gateway, port, host, isWitness, devices } = Object(value) as Partial<
    Request & { version: number }
  >;
  const isWhole =
    version === (devices === undefined ? VERSION : VERSION_WITH_DEVICES) &&
    (devices === undefined || (Array.isArray(devices) && devices.every((id) => typeof id === "string"))) &&
    typeof secret === "string" &&
    typeof gateway === "string" &&
    NAME.test(gateway) &&
    Number.isInteger(port) &&
    (host === undefined || (typeof host === "string" && HOST.test(host)));
  if (!isWhole) return undefined;
  return {
    ...{ secret, gateway, port: port as number },
    ...(host === undefined ? {} : { host }),
    ...(isWitness === true ? { isWitness } : {}),
    ...(devices === undefined ? {} : { devices }),
  };
}

/** Rejects with TIMED_OUT, LINK_DOWN, FRAME_OVERSIZE. */
export function lineOf(stream: ByteStream, clock: Clock): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const decoder = new TextDecoder();
  let text = "";
  const disposers = [
    stream.onData((bytes) => {
      text += decoder.decode(bytes, { stream: true });
      const end = text.indexOf("\n");
      if (end >= 0) resolve(text.slice(0, end));
      else if (text.length > LINE_BYTES_MAX)
        reject(new TardigradeError("FRAME_OVERSIZE", "The other node's handshake is too long."));
    }),
    stream.onClose(() => reject(new TardigradeError("LINK_DOWN", "The other node closed the connection."))),
    clock.alarm(
      ANSWER_MS,
      () => reject(new TardigradeError("TIMED_OUT", "The other node does not answer.")),
      {
        background: true,
      },
    ),
  ];
  return promise.finally(() => {
    for (const dispose of disposers) dispose();
  });
}
