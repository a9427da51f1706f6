/**
 * A gateway loads this with `--import URL?port=N`. A request on that port gets the longest turn of the event
 * loop since the last request. Its CPU time leaves out what other processes have taken meanwhile.
 */
import { createServer } from "node:http";
import { isMainThread } from "node:worker_threads";

export interface Stall {
  readonly cpuMs: number;
  readonly wallMs: number;
}

function readClocks(): Stall {
  const { user, system } = process.threadCpuUsage();
  return { cpuMs: (user + system) / 1000, wallMs: performance.now() };
}

if (isMainThread) {
  let last = readClocks();
  let longest = { cpuMs: 0, wallMs: 0 };
  const look = (): void => {
    const now = readClocks();
    for (const key of ["cpuMs", "wallMs"] as const)
      longest[key] = Math.max(longest[key], now[key] - last[key]);
    last = now;
  };
  setInterval(look, 1).unref();
  createServer((_request, response) => {
    look();
    response.setHeader("connection", "close").end(JSON.stringify(longest));
    longest = { cpuMs: 0, wallMs: 0 };
  })
    .listen(Number(new URL(import.meta.url).searchParams.get("port")), "127.0.0.1")
    .unref();
}
