/** A real gateway whose boards log in over TLS, at its embedded broker or at mosquitto. */
import { pbkdf2Sync } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { expect } from "vitest";
import { type Gateway, startGateway } from "../../../host/exports/gateway.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import type { KeyPair } from "../certificates.ts";
import { startMosquitto } from "../mqtt/brokers.ts";
import { until } from "../until.ts";

export const LOGIN = { username: "boards", password: "a-long-enough-password" } as const;
export const SITE = "lab";
export const BROKER_KINDS = ["embedded", "mosquitto"] as const;
export type BrokerKind = (typeof BROKER_KINDS)[number];
/** The greenhouse sends a batch every two seconds, so an outage of this length leaves one in its outbox. */
const LONG_OUTAGE_MS = 2500;

export interface TlsBroker {
  readonly port: number;
  restart(whileDown: () => Promise<void>): Promise<void>;
  close(): Promise<void>;
}

export interface TlsSite extends TlsBroker {
  gateway(): Gateway;
}

/** Starts mosquitto with TLS on `port`, and without it on `plainPort`. */
export async function startTlsMosquitto(
  server: (KeyPair & { readonly clientCa?: string }) | { readonly psk: string },
): Promise<TlsBroker & { readonly plainPort: number }> {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-tls-"));
  const plainPort = await freePort();
  const tls =
    "psk" in server
      ? { psk_hint: "test", psk_file: written(folder, "psk", `${server.psk}\n`) }
      : { certfile: written(folder, "cert", server.cert), keyfile: written(folder, "key", server.key) };
  const ca = "clientCa" in server && {
    cafile: written(folder, "ca", server.clientCa),
    require_certificate: "true",
  };
  // This is how mosquitto_passwd stores a password.
  const salt = Buffer.from("0123456789ab");
  const hash = pbkdf2Sync(LOGIN.password, salt, 101, 64, "sha512").toString("base64");
  const broker = await startMosquitto({
    anonymous: false,
    passwords: `${LOGIN.username}:$7$101$${salt.toString("base64")}$${hash}\n`,
    settings: { ...tls, ...ca, listener: `${plainPort} 127.0.0.1` },
  });
  const close = async (): Promise<void> => {
    await broker.close();
    rmSync(folder, { recursive: true, force: true });
  };
  return {
    port: broker.port,
    plainPort,
    restart: (whileDown) => broker.restart(undefined, whileDown),
    close,
  };
}

export async function startTlsSite(
  kind: BrokerKind,
  server: KeyPair,
  settings: object = {},
): Promise<TlsSite> {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-tls-"));
  const mosquitto = kind === "mosquitto" ? await startTlsMosquitto(server) : undefined;
  const port = mosquitto?.port ?? (await freePort());
  const tls = { cert: written(folder, "cert", server.cert), key: written(folder, "key", server.key) };
  const mqtt = mosquitto
    ? { ...LOGIN, mode: "external", url: `mqtt://127.0.0.1:${mosquitto.plainPort}` }
    : { ...LOGIN, port, tls };
  const config = {
    site: SITE,
    data: join(folder, "data"),
    mqtt,
    http: { port: 0 },
    log: { level: "silent" },
    ...settings,
  };
  let running = await startGateway(config);
  return {
    port,
    gateway: () => running.gateway,
    restart: async (whileDown) => {
      if (mosquitto) return await mosquitto.restart(whileDown);
      await running.close();
      await whileDown();
      running = await startGateway(config);
    },
    close: async () => {
      await running.close();
      await mosquitto?.close();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/**
 * Restarts the broker ten times under a greenhouse whose thermometer reads 1, 2, 3 and so on, of 65535. Each
 * number must be stored exactly once. `connections` counts how often the board has connected.
 */
export async function expectNoLossThroughRestarts(
  site: TlsSite,
  device: string,
  connections: () => number,
): Promise<void> {
  const stored = (): number[] =>
    site.gateway().device(device) === undefined
      ? []
      : site
          .gateway()
          .history({
            device,
            metric: "temperature",
            fromMs: 0,
            toMs: 2 ** 45,
            resolution: "raw",
            limit: 10_000,
          })
          .map(({ value }) => Math.round((((value ?? 0) + 40) / 125) * 65_535));
  const patience = { limitMs: 120_000 };
  await until("readings arrive", () => stored().length > 0, patience);
  for (let restart = 0; restart < 10; restart += 1) {
    const before = connections();
    await site.restart(() => setTimeout(restart % 4 === 0 ? LONG_OUTAGE_MS : 0));
    await until("the board connects again", () => connections() > before, patience);
    const count = stored().length;
    await until("readings arrive again", () => stored().length > count, patience);
  }
  const numbers = stored().sort((a, b) => a - b);
  expect(numbers).toEqual(numbers.map((_, index) => index + 1));
  expect(numbers.length).toBeGreaterThan(10);
}

function written(folder: string, name: string, text: string): string {
  writeFileSync(join(folder, name), text, { mode: 0o600 });
  return join(folder, name);
}
