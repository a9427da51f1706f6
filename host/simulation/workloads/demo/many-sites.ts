/**
 * `tardi start --sites`: sites and a fleet server, whose database is compared with what the boards produced.
 */

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { handledElsewhere } from "../../../../protocols/dropped-errors.ts";
import { type FleetServer, openFleetServer } from "../../../fleet/fleet-server.ts";
import { systemClock } from "../../../io/clock.ts";
import { freePort } from "../../../io/free-ports.ts";
import { createLogger } from "../../../observe/logger.ts";
import { note, print, printJson } from "../../../terminal/output.ts";
import { boardsArguments, prepareBoards } from "./boards.ts";
import { BoardsProcess } from "./boards-process.ts";
import { drained } from "./drain.ts";
import { GatewayProcess } from "./gateway-process.ts";
import type { StartOptions } from "./options.ts";

const READY_MS = 60_000;

/** Resolves with the exit code, which is 1 if a reading is lost or duplicated. */
export async function startCommand(given: StartOptions & { readonly sites: number }): Promise<number> {
  const options = { ...given, pico: 0, uno: false, weather: false };
  const clock = systemClock();
  const folder = await mkdtemp(join(tmpdir(), "tardi-sites-"));
  const closers: (() => Promise<void>)[] = [
    () => rm(folder, { recursive: true, force: true, maxRetries: 5 }),
  ];
  const { promise: ended, resolve: end, reject: onFailure } = Promise.withResolvers<unknown>();
  ended.catch(handledElsewhere);
  process.on("SIGINT", end).once("SIGTERM", end);
  try {
    const image = await prepareBoards(options, folder);
    const config = {
      data: join(folder, "fleet"),
      mqtt: { port: options.port },
      http: { port: options.httpPort },
    };
    const fleet = await openFleetServer(config, { clock, logger: createLogger({ clock, level: "warn" }) });
    closers.push(fleet.close);
    const groups: BoardsProcess[] = [];
    for (let number = 1; number <= options.sites; number += 1) {
      const [site, port] = [`site-${number}`, await freePort()];
      const lines = [
        `mqtt: { port: ${port} }`,
        `forward: { preset: fleet, url: "${fleet.brokerUrl}", requests: operator }`,
      ];
      const gateway = new GatewayProcess({
        clock,
        site,
        name: site,
        port,
        httpPort: 0,
        folder,
        config: lines,
        onFailure,
      });
      closers.push(() => gateway.close());
      await gateway.open();
      const boards = new BoardsProcess({
        clock,
        onFailure,
        args: boardsArguments({ ...options, site }, image, gateway.url),
      });
      closers.push(() => boards.close());
      groups.push(boards);
    }
    // On a slow machine, a short run could otherwise end before the boards have connected.
    const readyMs = clock.monotonicMs() + READY_MS;
    while (
      groups.some(({ figures }) => (figures?.connected ?? 0) < options.virtual) &&
      clock.monotonicMs() < readyMs
    )
      if (await Promise.race([ended, sleep(100)])) break;
    note(
      `${options.sites} sites are running. Their dashboard is at ${fleet.httpUrl}. Press Ctrl-C to stop and count.`,
    );
    if (options.for !== undefined)
      clock.alarm(options.for * 1000, () => end(undefined), { background: true });
    await ended;
    const report = { sites: options.sites, ...(await count(fleet, groups)) };
    const { produced, stored, lost, duplicated } = report;
    if (options.report !== undefined) await writeFile(options.report, `${JSON.stringify(report)}\n`);
    if (options.json) printJson(report);
    else
      print(
        `The boards produced ${produced} readings, and the fleet's database has ${stored}: ${lost} lost, ${duplicated} duplicated.`,
      );
    return lost === 0 && duplicated === 0 ? 0 : 1;
  } finally {
    for (const close of closers.reverse()) await close();
    process.off("SIGINT", end);
  }
}

async function count({ database }: FleetServer, groups: readonly BoardsProcess[]) {
  for (const boards of groups) boards.pause();
  let missing = Number.POSITIVE_INFINITY;
  for (const isOver = drained(systemClock(), () => missing); ; await sleep(500)) {
    const isPaused = groups.every((boards) => boards.isPaused);
    const produced = groups.reduce((sum, { expected }) => sum + expected, 0);
    const [{ stored = 0, different = 0 } = {}] = await database.query<{ stored: number; different: number }>(
      "select count(*)::int as stored, count(distinct (series, time, value))::int as different from fleet.readings",
    );
    if (isPaused) missing = produced - different;
    if (isOver())
      return {
        produced,
        stored,
        lost: Math.max(produced - different, 0),
        duplicated: stored - Math.min(different, produced),
      };
  }
}
