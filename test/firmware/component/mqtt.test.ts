// @needs gcc lwip mbedtls mosquitto openssl qemu-riscv riscv-gcc socat
/** A component with MQTT, at real brokers: over lwIP and Mbed TLS under QEMU, and over sockets on Linux. */
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { createServer } from "node:tls";
import { describe, expect, type TestContext, test } from "vitest";
import { freePort } from "../../../host/io/free-ports.ts";
import { certificateAuthority } from "../../support/certificates.ts";
import {
  emulatedBoard,
  linuxBoard,
  type NetworkedBoard,
  type NetworkedMachine,
  type NetworkSettings,
  QEMU_BROKER,
} from "../../support/component/networked.ts";
import {
  BROKER_KINDS,
  expectNoLossThroughRestarts,
  LOGIN,
  SITE,
  startTlsMosquitto,
  startTlsSite,
} from "../../support/gateway/tls-site.ts";
import { openTcpProxy } from "../../support/tcp-proxy.ts";
import { drawVariants, IS_HUNT } from "../../support/tier.ts";
import { until } from "../../support/until.ts";

/** Compiling lwIP and Mbed TLS is slow, so only the hunt does it, for one processor at a time. */
const MACHINES: readonly NetworkedMachine[] = drawVariants(["rv32imc", "cortex-m3"]);
const PATIENCE = { limitMs: 120_000 };
const SLOW = { timeout: 600_000 };
const authority = certificateAuthority("ours");
const server = authority.issue("broker");
const GOOD = { ...LOGIN, site: SITE, ca: authority.cert, serverName: "localhost" } as const;

async function kept<Resource extends { close(): Promise<void> }>(
  context: TestContext,
  opening: Promise<Resource>,
): Promise<Resource> {
  const resource = await opening;
  context.onTestFinished(() => resource.close());
  return resource;
}

/** Returns the first status after the board has got its address, and ends the board. */
async function outcomeOf(opening: Promise<NetworkedBoard>): Promise<string | undefined> {
  const board = await opening;
  const outcome = () => board.statuses().find((status) => status !== "NETWORK_NO_ADDRESS");
  await until("an attempt ends", () => outcome() !== undefined, PATIENCE).finally(() => board.close());
  return outcome();
}

describe.runIf(IS_HUNT).concurrent.each(MACHINES)("on %s with lwIP", (machine) => {
  const boardAt = (port: number, settings: Partial<NetworkSettings> = {}) =>
    emulatedBoard(machine, { ...GOOD, brokers: `mqtts://${QEMU_BROKER}:${port}`, ...settings }, port);

  test.for(BROKER_KINDS)(
    "the greenhouse gets an address, and loses no reading through ten restarts of the %s broker",
    SLOW,
    async (kind, context) => {
      const site = await kept(context, startTlsSite(kind, server));
      const board = await kept(context, boardAt(site.port));
      const connections = () => board.statuses().filter((status) => status === "connected").length;
      await expectNoLossThroughRestarts(site, "pot", connections);
      expect(board.statuses()[0]).toBe("NETWORK_NO_ADDRESS");
      // A gateway lists the errors since its own start, and it restarts with its embedded broker.
      if (kind === "embedded") return;
      const codes = site
        .gateway()
        .errors()
        .map(({ code }) => code);
      expect(codes).toContain("MQTT_CLOSED");
      expect(codes).not.toContain("NETWORK_NO_ADDRESS");
    },
  );

  test("the status names a missing DHCP server, and an expired certificate", SLOW, async (context) => {
    const lonely = await kept(
      context,
      emulatedBoard(machine, { ...GOOD, brokers: `mqtts://${QEMU_BROKER}` }),
    );
    const { port } = await kept(context, startTlsMosquitto(authority.issue("broker", { days: -1 })));
    expect(await outcomeOf(boardAt(port))).toBe("TLS_CERTIFICATE_EXPIRED");
    await until("the other has tried", () => lonely.statuses().length > 0, PATIENCE);
    expect(lonely.statuses()).toEqual(["NETWORK_NO_ADDRESS"]);
  });
});

describe.concurrent("on Linux with sockets", () => {
  const outcomeAt = (port: number, settings: Partial<NetworkSettings> = {}) =>
    outcomeOf(linuxBoard({ ...GOOD, brokers: `mqtts://127.0.0.1:${port}`, ...settings }));

  test("the status names what is wrong", SLOW, async (context) => {
    const { port, plainPort } = await kept(context, startTlsMosquitto(server));
    const { validFromDate, validToDate } = new X509Certificate(server.cert);
    const [from, to] = [validFromDate.getTime() / 1000, validToDate.getTime() / 1000];
    const outcomes = {
      byName: await outcomeAt(port, { brokers: `mqtts://localhost:${port}`, serverName: "" }),
      plain: await outcomeAt(port, { brokers: `mqtt://127.0.0.1:${plainPort}` }),
      password: await outcomeAt(port, { password: "wrong" }),
      lastSecond: await outcomeAt(port, { unixSeconds: to }),
      late: await outcomeAt(port, { unixSeconds: to + 1 }),
      early: await outcomeAt(port, { unixSeconds: from - 1 }),
      foreign: await outcomeAt(port, { ca: certificateAuthority("theirs").cert }),
      name: await outcomeAt(port, { serverName: "other" }),
      withoutTls: await outcomeAt(plainPort),
      nobody: await outcomeAt(await freePort()),
    };
    expect(outcomes).toEqual({
      byName: "connected",
      plain: "connected",
      password: "MQTT_LOGIN",
      lastSecond: "connected",
      late: "TLS_CERTIFICATE_EXPIRED",
      early: "TLS_CERTIFICATE_EXPIRED",
      foreign: "TLS_CERTIFICATE_UNTRUSTED",
      name: "TLS_CERTIFICATE_NAME",
      withoutTls: "TLS_FAILED",
      nobody: "MQTT_UNREACHABLE",
    });
  });

  test("it refuses a broker that offers only TLS 1.1", SLOW, async (context) => {
    const old = { minVersion: "TLSv1", maxVersion: "TLSv1.1", ciphers: "DEFAULT@SECLEVEL=0" } as const;
    const connack = Uint8Array.of(0x20, 2, 0, 0);
    const broker = createServer({ ...server, ...old }, (socket) => {
      socket.on("error", () => {}).once("data", () => socket.write(connack));
    }).listen(0, "127.0.0.1");
    context.onTestFinished(() => void broker.close());
    await once(broker, "listening");
    expect(await outcomeAt((broker.address() as AddressInfo).port, { site: "" })).toBe("TLS_FAILED");
  });

  test("it does not start with settings that cannot work", SLOW, async () => {
    expect(await outcomeAt(1, { brokers: "localhost:1883" })).toMatch(/^The MQTT settings are invalid/);
    expect(await outcomeAt(1, { unixSeconds: "" })).toBe("TLS needs unix_seconds or ignores_dates.");
    expect(await outcomeAt(1, { ca: "" })).toMatch(/either ca or psk/);
    expect(await outcomeAt(1, { ca: "nonsense" })).toMatch(/cannot read the CA certificate/);
  });

  test("it logs in with a pre-shared key, or with a certificate of its own", SLOW, async (context) => {
    const psk = "0123456789abcdef";
    const keyed = await kept(context, startTlsMosquitto({ psk: `pot:${Buffer.from(psk).toString("hex")}` }));
    expect(await outcomeAt(keyed.port, { ca: "", psk })).toBe("connected");
    expect(await outcomeAt(keyed.port, { ca: "", psk: psk.toUpperCase() })).toBe("TLS_FAILED");
    const strict = await kept(context, startTlsMosquitto({ ...server, clientCa: authority.cert }));
    expect(await outcomeAt(strict.port, authority.issue("pot"))).toBe("connected");
    expect(await outcomeAt(strict.port)).toBe("TLS_FAILED");
  });

  test(
    "it leaves a half-open connection for another broker, and takes commands there",
    SLOW,
    async (context) => {
      const site = await kept(context, startTlsSite("embedded", server));
      const proxy = await openTcpProxy(site.port);
      context.onTestFinished(() => proxy.end());
      const brokers = `mqtts://127.0.0.1:${proxy.port},mqtts://127.0.0.1:${site.port}`;
      const board = await kept(context, linuxBoard({ ...GOOD, brokers }));
      await until("it is connected", () => site.gateway().device("pot") !== undefined, PATIENCE);
      proxy.silence();
      const hasReported = () =>
        site
          .gateway()
          .errors()
          .some(({ code }) => code === "MQTT_SILENT");
      await until("the gateway hears why it moved", hasReported, PATIENCE);
      expect(board.statuses().slice(0, 3)).toEqual(["connected", "MQTT_SILENT", "connected"]);
      const command = await site.gateway().command("pot", { name: "water", args: { seconds: 3 } });
      expect(command).toMatchObject({ result: 3 });
    },
  );
});
