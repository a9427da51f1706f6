// @module-tag hunt
// @module-tag release
// @needs bearssl gcc mbedtls
/** Ordinary devices join a gateway that `tardi gateway init` of the installed package has set up. */
import { spawn } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { InfluxDB, Point } from "@influxdata/influxdb-client";
import { connectAsync } from "mqtt";
import { generate } from "mqtt-packet";
import { Agent, request } from "undici";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { freePorts } from "../../host/io/free-ports.ts";
import { serverKeyPath } from "../../host/server/authority/files.ts";
import { scratchFolder } from "../support/command-line.ts";
import { linuxBoard } from "../support/component/networked.ts";
import { packedTarball } from "../support/environments/tarball.ts";
import { installTarball } from "../support/installed-package.ts";
import { ended, run } from "../support/processes.ts";

const cwd = scratchFolder();
const PATIENCE = { timeout: 120_000, interval: 250 };

test("a board, BearSSL with only RSA, a device without TLS and an InfluxDB client deliver readings", {
  timeout: 600_000,
}, async () => {
  cpSync(await packedTarball(), join(cwd, "package.tgz"));
  const cli = join(await installTarball("package.tgz", cwd), ".bin/tardi");
  const tardi = async (...args: string[]) => {
    const { code, stdout, stderr } = await run(process.execPath, [cli, ...args, "--json"], { cwd });
    expect(code, stderr).toBe(0);
    return JSON.parse(stdout);
  };
  const [tlsPort, apiPort, plainPort, httpPort] = await freePorts(4);
  const { password, authority } = await tardi(
    "gateway",
    "init",
    "--site",
    "farm",
    "--plain-port",
    `${plainPort}`,
  );
  const ca = readFileSync(resolve(cwd, authority), "utf8");
  const rsa = new X509Certificate(readFileSync(serverKeyPath(dirname(resolve(cwd, authority)), "rsa")));
  const { n: modulus = "" } = rsa.publicKey.export({ format: "jwk" });

  const file = join(cwd, "tardigrade.yaml");
  const config = parse(readFileSync(file, "utf8").replaceAll("0.0.0.0", "127.0.0.1"));
  config.mqtt.port = tlsPort;
  config.http.port = apiPort;
  config.mqtt.listeners.push({ port: httpPort, protocol: "http", tls: false });
  // The new name renews the certificates after the key was pinned.
  config.authority.names = ["new.example"];
  writeFileSync(
    file,
    JSON.stringify({ ...config, plain: { families: ["tasmota", "influx"] }, log: { level: "error" } }),
  );
  const add = async (username: string, topic?: string) => ({
    username,
    password: (await tardi("device", "add", username, ...(topic ? ["--topic", topic] : []))).password,
  });
  const logins = {
    pot: await add("pot"),
    bear: await add("bear", "tele/bear/#"),
    plug: await add("plug", "tele/plug/#"),
    boiler: await add("boiler", "influx/boiler/#"),
  };
  const { token } = await tardi("token", "add", "reader", "--role", "viewer");
  const gateway = spawn(process.execPath, [cli, "gateway", "run", "--announce"], {
    cwd,
    stdio: ["ignore", "pipe", "inherit"],
  });
  onTestFinished(async () => {
    gateway.kill("SIGKILL");
    await ended(gateway);
  });
  await Promise.race([once(gateway.stdout, "data"), ended(gateway)]);

  const board = await linuxBoard({
    ...logins.pot,
    site: "farm",
    ca,
    brokers: `mqtts://127.0.0.1:${tlsPort}`,
  });
  onTestFinished(() => board.close());

  const payload = JSON.stringify({ ENERGY: { Power: 23 } });
  const program = join(cwd, "bearssl-client");
  expect(await run("gcc", ["test/fixtures/bearssl-client.c", "-lbearssl", "-o", program])).toMatchObject({
    code: 0,
  });
  const packets = Buffer.concat([
    generate({
      cmd: "connect",
      clientId: "DVES_1",
      username: "bear",
      password: Buffer.from(logins.bear.password),
    }),
    generate({
      cmd: "publish",
      topic: "tele/bear/SENSOR",
      payload,
      qos: 1,
      messageId: 1,
      dup: false,
      retain: false,
    }),
  ]);
  const answer = await run(program, [
    `${tlsPort}`,
    Buffer.from(modulus, "base64url").toString("hex"),
    packets.toString("hex"),
  ]);
  expect(answer.stdout, "CONNACK and PUBACK").toBe("2002000040020001");

  const url = `mqtt://127.0.0.1:${plainPort}`;
  const plug = await connectAsync(url, logins.plug);
  await plug.publishAsync("tele/plug/SENSOR", payload, { qos: 1 });
  await plug.endAsync();
  await expect(connectAsync(url, { username: "admin", password, reconnectPeriod: 0 })).rejects.toThrow(
    "Not authorized",
  );

  const write = (login: string): Promise<void> => {
    const influx = new InfluxDB({
      url: `http://127.0.0.1:${httpPort}`,
      token: login,
      timeout: PATIENCE.timeout,
    });
    const writer = influx.getWriteApi("any", "boiler", "ns", {
      writeFailed: (error) => Promise.reject(error),
    });
    writer.writePoint(new Point("water").floatField("temp", 61.5));
    return writer.close();
  };
  await write(`boiler:${logins.boiler.password}`);
  await expect(write(`admin:${password}`)).rejects.toMatchObject({ statusCode: 401 });

  const asViewer = {
    dispatcher: new Agent({ connect: { ca } }),
    headers: { authorization: `Bearer ${token}` },
  };
  onTestFinished(() => asViewer.dispatcher.close());
  for (const id of ["pot", "tasmota-bear", "tasmota-plug", "influx-boiler"])
    await expect
      .poll(
        async () => (await request(`https://127.0.0.1:${apiPort}/api/devices/${id}`, asViewer)).body.json(),
        PATIENCE,
      )
      .toMatchObject({
        metrics: expect.arrayContaining([expect.objectContaining({ value: expect.any(Number) })]),
      });
});
