/** Opens an MQTT client with a log-in: a password or token, certificates, and an HTTP proxy. */

import { isIP } from "node:net";
import querystring from "node:querystring";
import { type Duplex, PassThrough } from "node:stream";
import { connect as connectTls } from "node:tls";
import { connect, type IClientOptions, MqttClient } from "mqtt";
import { openTunnel } from "../http/tunnel.ts";
import { clientTlsOptions } from "../tls/client-options.ts";
import { type BrokerLogin, usesTls } from "./login.ts";
import { limitPackets } from "./packet-limit.ts";

/** The largest payload that any part reads is Zigbee2MQTT's list of devices. */
const PAYLOAD_BYTES_MAX = 128 * 1024 * 1024;
/** This limits what comes down an uplink, and from a Sparkplug host. */
export const DOWN_BYTES_MAX = 1024 * 1024;

/**
 * Works like connect() of mqtt.js. A certificate file that cannot be used is an `error` of the client. The
 * caller must refuse a payload beyond `payloadBytesMax`, because its end may have been cut off.
 */
export function connectBroker(
  login: BrokerLogin,
  more: IClientOptions,
  payloadBytesMax = more.properties?.maximumPacketSize ?? PAYLOAD_BYTES_MAX,
): MqttClient {
  const client = createClient(login, { ...more, manualConnect: true });
  limitPackets(client, payloadBytesMax);
  refuseMissingIds(client);
  return more.manualConnect ? client : client.connect();
}

/**
 * mqtt.js reads a packet identifier that is cut off as -1, and its acknowledgement of that throws where
 * nobody can catch it. So such a packet gets a type that mqtt.js ignores, and it ends the connection.
 */
function refuseMissingIds(client: MqttClient): void {
  client.on("packetreceive", (packet) => {
    if (packet.messageId !== -1) return;
    Object.assign(packet, { cmd: "malformed" });
    client.stream.destroy();
  });
}

function createClient(login: BrokerLogin, more: IClientOptions): MqttClient {
  const { url, token, username = token, password, tls, proxy } = login;
  const options = {
    ...more,
    ...(username !== undefined && { username }),
    ...(password !== undefined && { password }),
  };
  if (proxy === undefined && (tls === undefined || !usesTls(url))) return connect(url, options);
  const address = new URL(url);
  const host = address.hostname.replace(/^\[|\]$/g, "");
  if (address.protocol.startsWith("ws")) {
    const createConnection = (): Duplex =>
      openStream(login, host, Number(address.port) || (usesTls(url) ? 443 : 80));
    return connect(url, { ...options, wsOptions: { createConnection } });
  }
  // The address is read from the options, because a client that fails over to another node changes it there.
  const client = new MqttClient(({ options: now }) => openStream(login, String(now.host), Number(now.port)), {
    ...options,
    ...(address.username !== "" && { username: querystring.unescape(address.username) }),
    ...(address.password !== "" && { password: querystring.unescape(address.password) }),
    protocol: usesTls(url) ? "mqtts" : "mqtt",
    host,
    port: Number(address.port) || (usesTls(url) ? 8883 : 1883),
  });
  return client.on("error", () => undefined);
}

function openStream({ url, tls, proxy }: BrokerLogin, host: string, port: number): Duplex {
  try {
    if (proxy !== undefined && !usesTls(url)) return openTunnel(proxy, host, port);
    const options = { host, port, ...(isIP(host) === 0 && { servername: host }), ...clientTlsOptions(tls) };
    const socket = connectTls({
      ...options,
      ...(proxy !== undefined && { socket: openTunnel(proxy, host, port) }),
    });
    socket.on("error", (error: NodeJS.ErrnoException) => {
      // These are Node's words for a server that closes the connection gracefully at that point.
      if (error.code === "ECONNRESET" && !socket.authorized)
        error.message = "disconnected before secure TLS connection";
    });
    // An alert after the handshake, as TLS 1.3 sends for a refused certificate, leaves the socket open.
    return socket.on("error", () => socket.destroy());
  } catch (error) {
    const failed = new PassThrough();
    failed.cork();
    setImmediate(() => failed.destroy(error as Error));
    return failed;
  }
}
