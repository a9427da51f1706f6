/** The worker that shares one event stream among tabs. It runs in Node here, against a real server. */
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { EventSource } from "undici";
import { expect, onTestFinished, test, vi } from "vitest";
import { until } from "../support/until.ts";

test("tabs share a stream, a later tab gets what it has missed, and a refusal closes all", async () => {
  const streams: ServerResponse[] = [];
  let status = 200;
  await using server = createServer((_request, response) => {
    response
      .writeHead(status, { "content-type": "text/event-stream", connection: "close" })
      .write("retry: 1\n\n");
    if (status === 200) streams.push(response);
    else response.end();
  }).listen(0, "127.0.0.1");
  using _connections = { [Symbol.dispose]: () => server.closeAllConnections() };
  await once(server, "listening");
  const scope = new EventTarget();
  vi.stubGlobal("EventSource", EventSource).stubGlobal(
    "addEventListener",
    scope.addEventListener.bind(scope),
  );
  onTestFinished(() => void vi.unstubAllGlobals());
  await import("../../host/ui/stream-worker.ts");
  const openTab = () => {
    const heard: unknown[] = [];
    const port = { postMessage: (data: unknown) => heard.push(data), onmessage: (_event: object) => {} };
    scope.dispatchEvent(Object.assign(new Event("connect"), { ports: [port] }));
    port.onmessage({ data: { join: `http://127.0.0.1:${(server.address() as AddressInfo).port}/` } });
    const hears = (count: number) => until(`${count} messages`, () => heard.length >= count);
    return { heard, hears, leave: () => port.onmessage({ data: "leave" }) };
  };

  const first = openTab();
  await first.hears(1);
  // A device's error has the same type as the loss of the connection.
  streams[0]?.write("event: readings\ndata: a\n\nevent: error\ndata: b\n\n");
  await first.hears(3);
  const second = openTab();
  first.leave();
  status = 401;
  streams[0]?.end();
  await second.hears(4);
  expect([first.heard, second.heard]).toEqual([
    ["open", ["a"], ["b"]],
    ["open", ["a", "b"], "lost", "closed"],
  ]);

  // The next user sees nothing of the previous one's stream.
  status = 200;
  const third = openTab();
  await third.hears(1);
  expect([third.heard, streams.length]).toEqual([["open"], 2]);
  third.leave();
  await once(streams[1] as ServerResponse, "close");
});
