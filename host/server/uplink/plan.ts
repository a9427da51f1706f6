/** Works out how to talk to the upstream broker, from the section `forward` and its preset. */
import { createHmac } from "node:crypto";
import type { BatchOptions } from "../../gateway/services/forwarding/batch.ts";
import type { ForwardConfig } from "../../gateway/services/forwarding/config.ts";
import { nativeFormat, type UplinkFormat } from "../../gateway/services/forwarding/format.ts";
import type { ForwardLinkOptions } from "../../io/mqtt/forward-connection.ts";
import type { Probe } from "../../io/mqtt/raw-connection.ts";
import { iotHubFormat } from "./presets/azure-iot-hub.ts";
import { countPoints, thingsboardFormat } from "./presets/thingsboard.ts";

const KB = 1024;
const BATCH: BatchOptions = { bytes: 32 * KB, waitMs: 1000 };
/** A live message waits behind the batches that are on the wire. */
const BATCHES_IN_FLIGHT = 8;
/** A batch takes at most this share of a second's bytes, or the pacer could not stay within the limit. */
const BATCH_SHARE = 0.06;
/** The hub closes the connection when its token expires, and the next connection gets a new one. */
const TOKEN_SECONDS = 86_400;

type LinkPlan = Omit<ForwardLinkOptions, "logger">;

export interface UplinkPlan {
  readonly link: LinkPlan & { readonly probe: Probe };
  readonly format: UplinkFormat;
  readonly batch: BatchOptions | undefined;
}

interface Preset extends Partial<LinkPlan> {
  readonly format?: UplinkFormat;
}

/** docs/guides/forwarding.md names the source of each limit. */
const PRESETS: Readonly<
  Record<NonNullable<ForwardConfig["preset"]>, (forward: ForwardConfig, site: string) => Preset>
> = {
  "aws-iot": ({ url, tls }, site) => {
    const { port, protocol } = new URL(url);
    const alpn = tls?.cert === undefined ? "mqtt" : "x-amzn-mqtt-ca";
    return {
      clientId: site,
      version: 5,
      limits: { publishesPerSecond: 100, bytesPerSecond: 512_000, packetBytes: 128 * KB },
      ...(port === "443" && protocol !== "wss:" && { tls: { alpn } }),
    };
  },
  fleet: () => ({ version: 5 }),
  "azure-iot-hub": iotHub,
  // At most 64 KB may be in flight.
  "azure-event-grid": ({ clientId }, site) => ({
    clientId: site,
    username: clientId ?? site,
    version: 5,
    limits: { publishesPerSecond: 100, bytesPerSecond: 1_000_000, packetBytes: 16_000, inFlight: 4 },
  }),
  thingsboard: (_forward, site) => ({
    format: thingsboardFormat(site),
    countPoints,
    limits: { packetBytes: 64 * KB },
  }),
};

export function planUplink(forward: ForwardConfig, site: string): UplinkPlan {
  const preset = forward.preset && PRESETS[forward.preset](forward, site);
  const format = preset?.format ?? nativeFormat(site, forward.topicPrefix);
  const isBatched = (forward.batch ?? preset) !== undefined;
  const limits = { ...(isBatched && { inFlight: BATCHES_IN_FLIGHT }), ...preset?.limits, ...forward.limits };
  const { bytes = BATCH.bytes, waitMs = BATCH.waitMs, holdSeconds } = forward.batch ?? {};
  const paced = Math.max(KB, (limits.bytesPerSecond ?? Number.POSITIVE_INFINITY) * BATCH_SHARE);
  return {
    format,
    batch: isBatched ? { bytes: Math.floor(Math.min(bytes, paced)), waitMs } : undefined,
    link: {
      ...preset,
      ...forward,
      ...(preset?.tls && { tls: { ...preset.tls, ...forward.tls } }),
      qos: preset === undefined ? (forward.qos as LinkPlan["qos"]) : 1,
      limits,
      holdMs: holdSeconds && holdSeconds * 1000,
      probe: format.probe(isBatched),
    },
  };
}

/** The password may be the device's connection string, its key alone, or a token that was made from it. */
function iotHub({ url, tls, clientId, password = "" }: ForwardConfig, site: string): Preset {
  const field = (name: string): string | undefined =>
    new RegExp(`(?:^|;)${name}=([^;]+)`).exec(password.trim())?.[1];
  const host = field("HostName") ?? tls?.serverName ?? new URL(url).hostname;
  const deviceId = clientId ?? field("DeviceId") ?? site;
  const key = field("SharedAccessKey") ?? /^[A-Za-z0-9+/]+=*$/.exec(password.trim())?.[0];
  const signed = (secret: string): string => {
    const resource = encodeURIComponent(`${host}/devices/${deviceId}`);
    const expiry = Math.floor(Date.now() / 1000) + TOKEN_SECONDS;
    const signature = createHmac("sha256", Buffer.from(secret, "base64"))
      .update(`${resource}\n${expiry}`)
      .digest("base64");
    return `SharedAccessSignature sr=${resource}&sig=${encodeURIComponent(signature)}&se=${expiry}`;
  };
  return {
    clientId: deviceId,
    username: `${host}/${deviceId}/?api-version=2021-04-12`,
    ...(password !== "" && {
      freshPassword: () => (key ? signed(key) : (field("SharedAccessSignature") ?? password)),
    }),
    version: 4,
    format: iotHubFormat(site, deviceId),
    // A hub that throttles delays its acknowledgements.
    limits: { publishesPerSecond: 100, packetBytes: 255 * KB, answerSeconds: 60 },
  };
}
