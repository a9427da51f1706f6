/** Turns an HTTP request into the log-in and the messages that an MQTT client would have sent. */
import { requestError, TardigradeError } from "../../../protocols/error.ts";
import type { Post } from "../../broker/posts.ts";
import type { BrokerLogin } from "../../io/seams.ts";
import { parseLines } from "./line-protocol.ts";

const PUBLISH = "/publish/";
const BUCKET_CHARS_MAX = 128;
/** InfluxDB's routes, and the parameter with which each names the bucket. */
const WRITES: ReadonlyMap<string, string> = new Map([
  ["/write", "db"],
  ["/api/v2/write", "bucket"],
]);

export interface Content {
  readonly query: URLSearchParams;
  readonly type: string;
  readonly body: Buffer;
}

export interface Route {
  /** The status of success. InfluxDB's clients expect 204, and simple senders expect 200. */
  readonly status: number;
  postsOf(content: Content): Post[];
}

/** Throws NOT_FOUND. */
export function routeOf(method: string, path: string): Route {
  const key = WRITES.get(path);
  if (key !== undefined && method === "POST")
    return { status: 204, postsOf: (content) => postsOfLines(key, content) };
  if (path.startsWith(PUBLISH) && ["GET", "POST", "PUT"].includes(method))
    return { status: 200, postsOf: (content) => [{ topic: topicOf(path), payload: payloadOf(content) }] };
  throw new TardigradeError(
    "NOT_FOUND",
    "This port only takes readings. Send a POST to /publish/TOPIC, /write or /api/v2/write.",
  );
}

/** Returns the log-in, and the query without it, because the query may become a payload that others see. */
export function takeLogin(
  authorization: string | undefined,
  search: string,
): Pick<BrokerLogin, "username" | "password"> & Pick<Content, "query"> {
  const query = new URLSearchParams(search);
  const inQuery = { username: query.get("u") ?? undefined, password: query.get("p") ?? undefined };
  if (query.has("u")) for (const key of ["u", "p"]) query.delete(key);
  const [, scheme, given] = /^(basic|token|bearer) (.+)$/i.exec(authorization ?? "") ?? [];
  if (given === undefined) return { ...inQuery, query };
  const text = scheme?.toLowerCase() === "basic" ? Buffer.from(given, "base64").toString() : given;
  // A token from `tardi token add` comes without a name.
  const colon = text.indexOf(":");
  return { username: text.slice(0, Math.max(0, colon)), password: text.slice(colon + 1), query };
}

function topicOf(path: string): string {
  try {
    return decodeURIComponent(path.slice(PUBLISH.length));
  } catch (cause) {
    throw new TardigradeError("TOPIC_INVALID", "The path is not URL-encoded. Write % as %25.", { cause });
  }
}

function payloadOf({ query, type, body }: Content): Buffer {
  if (/^multipart\//i.test(type)) throw requestError("Send the form as application/x-www-form-urlencoded.");
  if (body.length === 0) return jsonOf(Object.fromEntries(query));
  // curl and many devices give this type to any body.
  const text = /^application\/x-www-form-urlencoded/i.test(type) ? body.toString().trim() : "";
  const isForm = text.includes("=") && !/^[[{]/.test(text);
  return isForm ? jsonOf(Object.fromEntries(new URLSearchParams(text))) : body;
}

function postsOfLines(key: string, { query, body }: Content): Post[] {
  const bucket = query.get(key) ?? "";
  if (bucket === "" || bucket.length > BUCKET_CHARS_MAX)
    throw requestError(
      `Give the parameter ${key} a name of 1 to ${BUCKET_CHARS_MAX} characters, such as that of the device.`,
    );
  const points = parseLines(new TextDecoder().decode(body), query.get("precision") || "ns");
  return points.map(({ measurement, tags, fields, timeMs }) => ({
    topic: `influx/${levelOf(bucket)}/${levelOf(measurement)}`,
    payload: jsonOf({ measurement, tags, fields, time: timeMs }),
  }));
}

/** Escapes what has a meaning in a topic. Some senders name a measurement after its unit, such as m/s. */
function levelOf(name: string): string {
  return name.replace(/[%/+#$\p{Cc}]/gu, encodeURIComponent);
}

function jsonOf(value: object): Buffer {
  return Buffer.from(JSON.stringify(value));
}
