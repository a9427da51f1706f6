// @needs nginx openssl
/** One table of HTTP exchanges through `tardi proxy` and through nginx. The manual lists each difference. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect, test } from "vitest";
import { freePort } from "../../host/io/free-ports.ts";
import { HTTP_EXCHANGES, type HttpExchange } from "../support/gateway/http-exchanges.ts";
import { startNginx } from "../support/nginx.ts";
import { MAIN, ROOT } from "../support/processes.ts";

const ports = { ours: 0, nginx: 0 };
const ends: (() => unknown)[] = [];
let current: HttpExchange;
let address = "";
let requests = 0;
let firstBytes = Promise.withResolvers<void>();

/** Answers as the current exchange says, once the request is complete. */
function serve(socket: Socket): void {
  let seen = "";
  socket
    .setNoDelay()
    .setEncoding("latin1")
    .on("error", () => undefined);
  socket.on("data", async (text: string) => {
    seen += text;
    const end = /chunked/i.test(seen) ? "0\r\n\r\n" : /length: 3/i.test(seen) ? "abc" : "\r\n\r\n";
    if (!seen.endsWith(end)) return;
    requests += 1;
    const {
      echo = /^/,
      staysOpen,
      response = `HTTP/1.0 200 OK\r\n\r\n${seen.match(echo)?.join(" ") ?? ""}`,
    } = current;
    for (const piece of [response].flat()) {
      socket.write(piece.replace("SERVICE", address), "latin1");
      // If a fault arrives together with the head, nginx sends nothing at all.
      if (current.ours.endsWith("cut")) await firstBytes.promise;
      // This makes separate packets likely. No result depends on it.
      else if (typeof response !== "string") await sleep(1);
    }
    if (!staysOpen) socket.end();
  });
}

beforeAll(async () => {
  const service = createServer(serve).listen(0, "127.0.0.1");
  await once(service, "listening");
  address = `127.0.0.1:${(service.address() as AddressInfo).port}`;
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-exchanges-"));
  ends.push(
    () => service.close(),
    () => rmSync(folder, { recursive: true }),
  );
  [ports.ours, ports.nginx] = [await freePort(), await freePort()];
  const routes = [
    { path: "/app", stripPath: true, service: "it" },
    { path: "/kept", keepHost: true, allowEncodedSlash: true, bufferKb: 1, service: "it" },
  ];
  const services = [{ name: "it", urls: [`http://${address}`], failures: 1000 }];
  writeFileSync(
    join(folder, "tardigrade.yaml"),
    JSON.stringify({ proxy: { port: ports.ours, services, routes } }),
  );
  const proxy = spawn(process.execPath, [MAIN, "proxy"], {
    cwd: folder,
    stdio: ["ignore", "pipe", "inherit"],
  });
  const exited = once(proxy, "exit");
  ends.push(() => proxy.kill() && exited);
  await once(proxy.stdout, "data");
  const site = `server {
    listen 127.0.0.1:${ports.nginx};
    absolute_redirect off;
    proxy_http_version 1.1;
    proxy_buffering off;
    location /app/ {
      proxy_pass http://${address}/;
      proxy_set_header Upgrade $http_upgrade;
      proxy_redirect default;
      proxy_redirect / /app/;
      proxy_cookie_path / /app/;
    }
    location /kept/ {
      proxy_pass http://${address};
      proxy_set_header Host $http_host;
    }
  }`;
  ends.push((await startNginx({ port: ports.nginx, gatewayPort: 0, site })).close);
});

afterAll(async () => {
  for (const end of ends.reverse()) await end();
});

async function through(port: number, exchange: HttpExchange): Promise<string> {
  const { request = "GET /app/x HTTP/1.1\r\n", body = "", staysOpen } = exchange;
  const socket = connect(port, "127.0.0.1").setEncoding("latin1");
  const closing = request.includes("Connection") ? "" : "Connection: close\r\n";
  socket.write(`${request}Host: localhost\r\n${closing}\r\n${body}`, "latin1");
  let received = "";
  firstBytes = Promise.withResolvers();
  socket.on("error", () => undefined);
  socket.on("data", (text: string) => {
    received += text;
    firstBytes.resolve();
    if (staysOpen && received.includes("\r\n\r\n")) socket.destroy();
  });
  await new Promise((resolve) => socket.once("close", resolve));
  return described(received, exchange).replace(address, "SERVICE").trim();
}

/** Reads a response strictly, and without the proxy's own parser. */
function described(received: string, exchange: HttpExchange): string {
  const [, status = "", lines = "", rest = ""] =
    /^HTTP\/1\.1 +(\d{3})(.*?\r\n)\r\n(.*)$/s.exec(received) ?? [];
  if (status === "") return `no head: ${received}`;
  if (status < "200" && status !== "101") return `${status} ${described(rest, exchange)}`;
  // The text of a proxy's own error page does not matter.
  if (status === "400" || status === "502") return status;
  const header = (name: string): string =>
    [...lines.matchAll(new RegExp(`^${name}: *(.*)`, "gim"))].map(([, value]) => value).join(", ");
  const hasBody = !exchange.staysOpen && status !== "304" && !exchange.request?.startsWith("HEAD");
  const isShort = hasBody && Number(header("content-length")) > rest.length;
  const body = hasBody && header("transfer-encoding") === "chunked" ? joined(rest) : rest;
  const watched = (exchange.watch ?? []).map((name) => `[${header(name)}]`);
  return [status, ...watched, isShort || body === undefined ? "cut" : body].join(" ");
}

function joined(chunks: string): string | undefined {
  if (chunks === "0\r\n\r\n") return "";
  const [line, size = ""] = /^([0-9a-f]+)\r\n/.exec(chunks) ?? [];
  if (line === undefined) return undefined;
  const end = line.length + Number.parseInt(size, 16);
  const rest = joined(chunks.slice(end + 2));
  return rest === undefined ? undefined : chunks.slice(line.length, end) + rest;
}

test.each(HTTP_EXCHANGES)("$name", async (exchange) => {
  current = exchange;
  requests = 0;
  const ours = await through(ports.ours, exchange);
  // Only a service that says nothing at all is asked again.
  if (exchange.response !== "") expect(requests).toBe(ours === "400" ? 0 : 1);
  const nginx = await through(ports.nginx, exchange);
  expect({ ours, nginx }).toEqual({ ours: exchange.ours, nginx: exchange.nginx?.[0] ?? exchange.ours });
});

test("the manual lists exactly the differences that the table has", () => {
  const guide = readFileSync(join(ROOT, "docs/guides/proxy.md"), "utf8");
  const section = guide.split("## Differences from nginx")[1]?.split("\n## ")[0] ?? "";
  const listed = [...section.matchAll(/^\| (.+?) \|/gm)].map(([, name]) => name).slice(1);
  const differences = new Set(HTTP_EXCHANGES.flatMap(({ nginx }) => nginx?.[1] ?? []));
  expect(listed.sort()).toEqual([...differences].sort());
  expect(section).toContain(`${HTTP_EXCHANGES.length} HTTP exchanges`);
});
