/** The C program of test/fixtures/component/cold-room.c, on the serial line of a real gateway. */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Writable } from "node:stream";
import { onTestFinished } from "vitest";
import { type DeviceSummary, type GatewayEvent, startGateway } from "../../../host/exports/gateway.ts";
import { ended } from "../processes.ts";
import { until } from "../until.ts";

export const ROOM = "room";

/** Starts a gateway whose device ROOM is at a TCP port. It ends with the test. */
export async function gatewayAt(port: number) {
  const data = mkdtempSync(join(tmpdir(), "tardigrade-product-"));
  const serial = [{ port: `tcp://127.0.0.1:${port}`, device: ROOM }];
  const running = await startGateway({
    data,
    serial,
    mqtt: { port: 0 },
    http: { port: 0 },
    log: { level: "error" },
  });
  onTestFinished(async () => {
    await running.close();
    rmSync(data, { recursive: true });
  });
  const { gateway } = running;
  const events: GatewayEvent[] = [];
  gateway.events((event) => void events.push(event));
  return {
    gateway,
    data,
    device: () => gateway.device(ROOM) as DeviceSummary,
    records: (type: "event" | "log" | "error") =>
      events.flatMap((one) =>
        (one.type === "event" || one.type === "log" || one.type === "error") && one.type === type ? one : [],
      ),
    readings: (metric: string) =>
      gateway.history({
        device: ROOM,
        metric,
        fromMs: 0,
        toMs: Date.now() + 60_000,
        resolution: "raw",
        limit: 10_000,
      }),
  };
}

export async function productOf(program: string) {
  let child: ChildProcess | undefined;
  let line: Socket | undefined;
  let printed = "";
  const server = createServer((socket) => {
    line = socket.setNoDelay().on("error", () => {});
    socket.on("data", (bytes) => child?.stdin?.write(bytes));
  });
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
  const site = await gatewayAt((server.address() as AddressInfo).port);
  const stop = async (): Promise<void> => {
    child?.kill("SIGKILL");
    if (child) await ended(child);
  };
  onTestFinished(async () => {
    await stop();
    server.close();
  });
  /** Cuts the power unless the program has reset itself. It resolves when the gateway has the new boot's states. */
  const boot = async (version = ""): Promise<void> => {
    await stop();
    const before = site.device()?.boot ?? 0;
    printed = "";
    child = spawn(program, [join(site.data, "chip.bin"), version], {
      stdio: ["pipe", "pipe", "pipe", "pipe"],
    });
    for (const input of [child.stdin, child.stdio[3]]) input?.on("error", () => {});
    child.stdout?.on("data", (bytes) => line?.write(bytes));
    child.stderr?.on("data", (text) => {
      printed += text;
    });
    await until(
      "the program has greeted",
      () => (site.device()?.boot ?? 0) > before && site.device().reported?.door !== undefined,
    );
  };
  return {
    ...site,
    boot,
    printed: () => printed,
    /** Returns the status that the program prints, or NaN if it ends instead. */
    order: async (order: string, number = 0): Promise<number> => {
      const from = printed.length;
      const answer = () => new RegExp(`^${order}: (-?\\d+)\\n`, "m").exec(printed.slice(from))?.[1];
      (child?.stdio[3] as Writable | undefined)?.write(`${order} ${number}\n`);
      await until(
        `the program has obeyed ${order}`,
        () => answer() !== undefined || child?.exitCode !== null,
      );
      return Number(answer());
    },
  };
}
