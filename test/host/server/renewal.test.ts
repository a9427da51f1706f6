// @needs openssl
/** Certificates that are renewed while a gateway runs. */
import { X509Certificate } from "node:crypto";
import dns from "node:dns";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "node:tls";
import { connectAsync } from "mqtt";
import { afterAll, expect, test, vi } from "vitest";
import { startApi } from "../../../host/api/server.ts";
import { LOOK_MS, RENEWAL_MS, ServerCertificate } from "../../../host/api/server-certificate.ts";
import { ErrorMonitor } from "../../../host/gateway/data/errors/error-monitor.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import type { ServerTls } from "../../../host/io/tls/server-options.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { certificateAuthority, type KeyPair } from "../../support/certificates.ts";
import { testAccess } from "../../support/gateway/access.ts";
import { fakeService } from "../../support/gateway/fake-service.ts";
import { ended, running } from "../../support/processes.ts";
import { quietLogger, RecordingMeter } from "../../support/quiet.ts";

const DAY_MS = 86_400_000;
const authority = certificateAuthority("authority");
const first = authority.issue("first", { days: 365 });
const second = authority.issue("second", { days: 730 });
const folder = mkdtempSync(join(tmpdir(), "tardigrade-renewal-"));
const files = {
  cert: join(folder, "server.pem"),
  key: join(folder, "server.key"),
  ca: join(folder, "ca.pem"),
};
const write = (pair: Partial<KeyPair>): void => {
  for (const name of ["cert", "key"] as const) {
    const text = pair[name];
    if (text !== undefined) writeFileSync(files[name], text);
  }
};
writeFileSync(files.ca, authority.cert);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test("files that do not fit each other yet leave the former certificate in force", async () => {
  write(first);
  const issuedMs = new X509Certificate(first.cert).validFromDate.getTime();
  const clock = new SimulatedClock({ wallMs: issuedMs + 360 * DAY_MS });
  const monitor = new ErrorMonitor({ clock, meter: new RecordingMeter(), logger: quietLogger });
  const active = () => monitor.alerts().filter(({ clearedMs }) => clearedMs === undefined);
  const options = { server: "http", files, clientCertificateRequired: false, clock, logger: quietLogger };
  const certificate = new ServerCertificate(options);
  const renewed: unknown[] = [];
  certificate.tls.onRenewed?.(({ cert }) => renewed.push(cert));
  certificate.notify(monitor);
  expect(active()).toMatchObject([{ code: "CERTIFICATE_EXPIRING", severity: "warning" }]);
  clock.setWallMs(issuedMs + 370 * DAY_MS);
  await clock.advance(LOOK_MS);
  expect(active()).toMatchObject([{ code: "CERTIFICATE_EXPIRED", severity: "error" }]);

  write({ cert: second.cert });
  await clock.advance(LOOK_MS);
  expect([renewed, active().length]).toEqual([[], 1]);
  await clock.advance(RENEWAL_MS);
  expect(active()).toContainEqual(
    expect.objectContaining({
      code: "CERTIFICATE_INVALID",
      message: expect.stringContaining("is not the private key of the certificate second"),
    }),
  );

  write({ key: second.key });
  await clock.advance(LOOK_MS);
  expect([renewed, active()]).toEqual([[second.cert], []]);
  certificate.close();
  monitor.close();
  expect(clock.pendingAlarms).toBe(0);
});

test("a server that begins after a renewal gets the renewed one", () => {
  write(first);
  const clock = new SimulatedClock({ wallMs: Date.now() });
  const options = { server: "http", files, clientCertificateRequired: false, clock, logger: quietLogger };
  const certificate = new ServerCertificate(options);
  const { tls } = certificate;
  write(second);
  certificate.look();
  const renewed: unknown[] = [];
  tls.onRenewed?.(({ cert }) => renewed.push(cert));
  expect(renewed).toEqual([second.cert]);
  certificate.close();
});

/** Whose certificate a new connection is shown. */
function shownAt(port: number, host = "127.0.0.1"): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ port, host, servername: "localhost", ca: authority.cert }, () => {
      resolve(String(socket.getPeerCertificate().subject.CN));
      socket.destroy();
    });
    socket.once("error", reject);
  });
}

test("each address of localhost gets the renewed one", async () => {
  const { lookup } = dns;
  const twoAddresses = (...asked: [string, { all: true }, Looked]): void => {
    if (asked[0] !== "localhost" || asked.length < 3) return lookup(...asked);
    asked[2](null, [{ address: "127.0.0.1" }, { address: "127.0.0.2" }]);
  };
  const found = vi.spyOn(dns, "lookup").mockImplementation(twoAddresses as never);
  const clock = new SimulatedClock();
  const renew: ((renewed: ServerTls) => void)[] = [];
  const tls = { ...first, onRenewed: (listener: (renewed: ServerTls) => void) => void renew.push(listener) };
  const api = await startApi({
    ...testAccess(clock),
    ...{ host: "localhost", port: 0, tls, clock, logger: quietLogger },
    ...{ service: fakeService(), meter: new RecordingMeter(), metrics: async () => "" },
  });
  found.mockRestore();
  try {
    const shown = () => Promise.all(["127.0.0.1", "127.0.0.2"].map((host) => shownAt(api.port, host)));
    expect(await shown()).toEqual(["first", "first"]);
    for (const listener of renew) listener(second);
    expect(await shown()).toEqual(["second", "second"]);
  } finally {
    await api.close();
  }
});

type Looked = (error: Error | null, addresses: readonly { readonly address: string }[]) => void;

test("SIGHUP takes up certificates and token on both servers, and ends no connection", async () => {
  write(first);
  const tokenFile = join(folder, "token");
  const [oldToken, newToken] = ["the-first-of-two-tokens", "the-second-of-two-tokens"];
  writeFileSync(tokenFile, oldToken);
  const [mqttPort, httpPort] = [await freePort(), await freePort()];
  const tls = `tls: { cert: ${files.cert}, key: ${files.key} }`;
  writeFileSync(
    join(folder, "tardigrade.yaml"),
    `store: { state: memory }
mqtt: { port: ${mqttPort}, ${tls} }
http: { port: ${httpPort}, tokenFile: ${tokenFile}, ${tls} }
`,
  );
  const gateway = await running(["gateway", "run", "--announce"], /ready/, folder);
  try {
    const agent = new Agent({ keepAlive: true, maxSockets: 1, ca: authority.cert });
    const sockets = new Set<unknown>();
    let cookie = "";
    const ask = (headers: Record<string, string>, body?: object): Promise<number> =>
      new Promise((resolve, reject) => {
        const [method, path] = body === undefined ? ["GET", "/api/info"] : ["POST", "/api/session"];
        const options = { host: "127.0.0.1", port: httpPort, path, method, agent, headers };
        const sent = request(options, (answer) => {
          cookie = answer.headers["set-cookie"]?.[0]?.split(";", 1)[0] ?? cookie;
          answer.resume().once("end", () => resolve(answer.statusCode ?? 0));
        });
        sent.once("socket", (socket) => sockets.add(socket));
        sent.once("error", reject).end(body && JSON.stringify(body));
      });
    const bearer = (token: string) => ({ authorization: `Bearer ${token}` });
    expect(await ask({ "content-type": "application/json" }, { token: oldToken })).toBe(200);
    expect(await ask({ cookie })).toBe(200);
    const url = `mqtts://127.0.0.1:${mqttPort}`;
    const device = await connectAsync(url, { ca: authority.cert, reconnectPeriod: 0 });
    expect([await ask(bearer(oldToken)), await shownAt(mqttPort), await shownAt(httpPort)]).toEqual([
      200,
      "first",
      "first",
    ]);

    write(second);
    writeFileSync(tokenFile, newToken);
    gateway.kill("SIGHUP");
    const endMs = performance.now() + 30_000;
    while ((await ask(bearer(newToken))) !== 200 && performance.now() < endMs);
    expect([await ask(bearer(oldToken)), await shownAt(mqttPort), await shownAt(httpPort)]).toEqual([
      401,
      "second",
      "second",
    ]);
    // A log-in ends with the token that it began with.
    expect(await ask({ cookie })).toBe(401);
    await device.publishAsync("plain/topic", "x", { qos: 1 });
    expect([sockets.size, device.connected]).toEqual([1, true]);

    agent.destroy();
    await device.endAsync(true);
    gateway.kill("SIGTERM");
    await ended(gateway);
    expect(gateway.exitCode).toBe(0);
  } finally {
    gateway.kill("SIGKILL");
  }
});
