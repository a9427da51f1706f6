/** A real gateway with a leak sensor and a feeder's board. The board's relays count even the shortest start. */
import { onTestFinished } from "vitest";
import { createSimulation, type Relay } from "../../../host/exports/testing.ts";
import type { CommandView } from "../../../host/model/service/commands.ts";

const APP = "test/fixtures/apps/feeder/app.ts";

export async function startFeeder(time = "06:00", nodes = 1) {
  const simulation = createSimulation({ at: `2026-01-01T${time}Z` });
  onTestFinished(() => simulation.close());
  const site = await simulation.addSite("test/fixtures/sites/feeder.yaml", { nodes });
  const floor = { wet: false };
  const sensor = site.addZigbeeSensor("floor", () => floor);
  simulation.every("10s", () => sensor.report());
  const board = await site.addBoard<Record<"auger" | "pump" | "air" | "burner", Relay>>("one", APP);
  const records: string[] = [];
  site.gateway.events((one) => {
    if (one.type === "event" || one.type === "error") records.push(one.name);
  });
  const pass = simulation.pass.bind(simulation);
  await pass("1m");
  const ask = <Answer>(verb: string, input: object) =>
    site.request<Answer>(verb, { device: "one", ...input });
  return {
    ...board.parts,
    site,
    board,
    pass,
    ask,
    count: (name: string) => records.filter((one) => one === name).length,
    set: (desired: object) => ask("shadow/set", { desired }).then(() => pass("2s")),
    /** Gives the result, or the message of the failure. */
    command: (name: string, args = {}) =>
      ask<CommandView>("command", { name, args, timeoutMs: 200_000 }).then(
        ({ result }) => result ?? "done",
        (error: Error) => error.message,
      ),
    leak: (isWet: boolean) => {
      floor.wet = isWet;
      sensor.report();
      return pass("2s");
    },
    cutPower: () => {
      site.inject("power cut", { at: board, for: "2s" });
      return pass("20s");
    },
    alerts: async () =>
      (await site.request<{ code: string; state: string }[]>("alerts", {})).flatMap(({ code, state }) =>
        state === "resolved" ? [] : code,
      ),
    latest: (metric: string) =>
      site.gateway.device("one")?.metrics.find(({ name }) => name === metric)?.value,
  };
}
