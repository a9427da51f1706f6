/** A webhook that keeps what it gets, by the path. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import type { Notification } from "../../../host/model/alerts/settings.ts";

export async function startHook() {
  const received: (Notification & { readonly path: string })[] = [];
  const server = createServer(async (request, response) => {
    received.push({ ...JSON.parse(await text(request)), path: request.url });
    response.writeHead(204, { connection: "close" }).end();
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    url,
    received,
    receiver: (name: string, more = {}) =>
      ({
        name,
        type: "webhook",
        url: `${url}/${name}`,
        severity: "warning",
        afterMinutes: 0,
        ...more,
      }) as const,
    told: (name: string) =>
      received
        .filter(({ path }) => path === `/${name}`)
        .map(({ site, status, alert }) => `${site} ${alert?.code} ${status}`),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}
