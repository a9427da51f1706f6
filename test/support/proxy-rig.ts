/**
 * A proxy in a folder of its own, services that do as a test says, and a caller that sends paths as they are.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import {
  createServer,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type RequestListener,
  request,
  type Server,
} from "node:http";
import { type RequestOptions, request as requestTls } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import type { Clock } from "../../host/io/seams.ts";
import { silentLogger } from "../../host/observe/logger.ts";
import { openProxy, type RunningProxy } from "../../host/server/proxy/proxy-setup.ts";

export interface TestService {
  readonly url: string;
  readonly seen: IncomingMessage[];
  readonly server: Server;
  close(): void;
}

/** It has no health route, and the listener and `seen` get none of the proxy's probes. */
export async function service(listener: RequestListener | string): Promise<TestService> {
  const seen: IncomingMessage[] = [];
  const server = createServer((incoming, response) => {
    if (incoming.url === "/healthz") return void response.writeHead(404).end();
    seen.push(incoming);
    if (typeof listener === "string") response.end(listener);
    else listener(incoming, response);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const close = (): void => server.close().closeAllConnections();
  onTestFinished(close);
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, seen, server, close };
}

export interface Place {
  readonly config: string;
  readonly data: string;
  /** The key `proxy`, or the whole file. */
  write(proxy: object | string): void;
}

export function placeWith(proxy: object | string): Place {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-proxy-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const [config, data] = [join(folder, "tardigrade.yaml"), join(folder, "data")];
  mkdirSync(data);
  const write = (given: object | string): void =>
    writeFileSync(
      config,
      typeof given === "string" ? given : JSON.stringify({ proxy: { port: 0, ...given } }),
    );
  write(proxy);
  return { config, data, write };
}

export async function proxyAt(place: Place, clock?: Clock): Promise<RunningProxy> {
  const proxy = await openProxy(place, silentLogger, clock);
  onTestFinished(proxy.close);
  return proxy;
}

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** On a connection of its own, unless an agent is given. Rejects when the answer is cut. */
export function ask(
  { url }: { readonly url: string },
  path: string,
  { body, ...options }: RequestOptions & { readonly body?: string | Buffer } = {},
): Promise<Answer> {
  const send = url.startsWith("https") ? requestTls : request;
  return new Promise((resolve, reject) => {
    send(url, { path, agent: false, ...options }, (response) => {
      const { statusCode: status = 0, headers } = response;
      response.toArray().then((chunks) => resolve({ status, headers, text: chunks.join("") }), reject);
    })
      .on("error", reject)
      .end(body);
  });
}
