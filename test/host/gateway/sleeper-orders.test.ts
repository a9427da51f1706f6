// @module-tag hunt
// @module-tag release
/** A board in a duty cycle and a real gateway, under every order of three events. The short form runs a sample. */
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createSimulation, type Simulation, type Site } from "../../../host/exports/testing.ts";
import { isCrash } from "../../../host/model/service/crashes.ts";
import type { Board } from "../../../host/simulation/tools/site/devices/board.ts";
import { decodeMessage } from "../../../protocols/message.ts";
import { IS_HUNT } from "../../support/tier.ts";

const APP = join(import.meta.dirname, "../../fixtures/apps/tank-orders/app.ts");
const DAY_MS = 86_400_000;

interface Story {
  readonly simulation: Simulation;
  readonly site: Site;
  readonly board: Board<unknown>;
  isShorted: boolean;
}

const EVENTS = {
  "slow link": ({ simulation, board: { virtual } }) => {
    const receive = virtual.receive.bind(virtual);
    virtual.receive = (bytes) =>
      void simulation.after(1500, () => virtual.radio?.allowsLink && receive(bytes));
  },
  outage: ({ site, board }) => site.inject("network outage", { at: board, for: "9m" }),
  exception: (story) => {
    story.isShorted = true;
  },
  "new period": ({ site }) => site.request("shadow/set", { device: "tank", desired: { minutes: 15 } }),
  update: ({ board }) => board.update("1.1.0"),
  "flat battery": async ({ simulation, site, board }) => {
    // A weak cell fails under the radio's load, before the gateway has the reading.
    await simulation.until(() => board.virtual.radio?.state === "joining", "7h");
    site.inject("power cut", { at: board, for: "5m" });
  },
  restart: ({ site }) => site.inject("crash", { for: "6m" }),
} satisfies Record<string, (story: Story) => unknown>;

type EventName = keyof typeof EVENTS;

const NAMES = Object.keys(EVENTS) as EventName[];
const ORDERS = NAMES.flatMap((a) => NAMES.flatMap((b) => NAMES.map((c) => [a, b, c]))).filter(
  (order) => new Set(order).size === 3,
);
/** The alerts that say what has really happened. */
const TRUE_ALERTS: Partial<Record<EventName, readonly string[]>> = {
  exception: ["APP_TRAP"],
  restart: ["GATEWAY_ABSENT"],
};
const OF_ROLLBACK = ["ROLLOUT_STOPPED", "CRASH_NEW"];

/** Counts the times that the board was away for twice its stated time, and could not connect when it was due. */
function watchAbsences({ simulation, site, board }: Story): { long: number } {
  const absences = { long: 0 };
  let [limitMs, wasCutOff, cancel] = [Number.POSITIVE_INFINITY, false, (): void => undefined];
  board.onSent = (bytes) => {
    const decoded = decodeMessage(bytes);
    if (!decoded.ok || decoded.message.kind !== "sleep") return;
    const { ms = 0 } = decoded.message;
    if (wasCutOff && simulation.nowMs > limitMs) absences.long += 1;
    [limitMs, wasCutOff] = [simulation.nowMs + 2 * ms, false];
    cancel();
    cancel = simulation.after(ms + 10_000, () => {
      wasCutOff =
        !board.hasPower ||
        !site.nodes[0]?.isRunning ||
        board.virtual.radio?.state === "joining" ||
        (board.virtual.radio?.state === "on" && !board.isConnected);
    });
  };
  return absences;
}

test.each(ORDERS.filter((_, at) => IS_HUNT || at % 58 === 0))(
  "nothing is lost or doubled, and no alert is false: %s, %s, %s",
  { timeout: 300_000 },
  async (...order) => {
    using folder = mkdtempDisposableSync(join(tmpdir(), "sleeper-"));
    const file = join(folder.path, "tardigrade.yaml");
    writeFileSync(
      file,
      "site: farm\nalerts:\n  receivers: [{ name: farmer, type: webhook, urlEnv: HOOK }]\n",
    );
    await using simulation = createSimulation();
    const site = await simulation.addSite(file);
    const measured: number[] = [];
    let runs = 0;
    const analog = (channel: number): number => {
      if (channel === 1) return ++runs / 100;
      if (!story.isShorted) return measured.push(measured.length + 1) / 200;
      story.isShorted = false;
      return 1;
    };
    const board = (await site.addBoard("tank", APP, { analog, allowTraps: true })) as Board<unknown>;
    const story: Story = { simulation, site, board, isShorted: false };
    const absences = watchAbsences(story);
    await simulation.pass("21m");
    for (const [at, name] of order.entries()) {
      await site.request("shadow/set", { device: "tank", desired: { depth: at + 1 } });
      // A restart ends the wait for the answer, and not the command.
      site.gateway.command("tank", { name: "flush", timeoutMs: DAY_MS }).catch(() => undefined);
      await simulation.pass("1s");
      await EVENTS[name](story);
      await simulation.pass("7m");
    }
    const connectEveryMs = (order.includes("new period") ? 45 : 12) * 60_000;
    await simulation.pass((order.includes("update") ? 4 : 2) * connectEveryMs);
    const count = measured.length;
    await simulation.pass(connectEveryMs + 60_000);

    const { gateway } = site;
    const crashedVersions = gateway
      .restarts({ device: "tank" })
      .filter(({ reason }) => isCrash(reason))
      .map(({ version }) => version);
    const query = { device: "tank", metric: "level", resolution: "raw", fromMs: 0, limit: 1000 } as const;
    const stored = gateway.history({ ...query, toMs: simulation.nowMs }).map(({ value }) => value);
    // An exception in the new release is a reason to roll it back.
    const isReverted = order.includes("update") && crashedVersions.includes("1.1.0");
    const excused = [
      ...order.flatMap((name) => TRUE_ALERTS[name] ?? []),
      ...(isReverted ? OF_ROLLBACK : []),
      ...(absences.long > 0 ? ["DEVICE_SILENT"] : []),
    ];
    const { reported, version, waiting } = gateway.device("tank") ?? {};
    expect({
      readings: stored.filter((value) => value <= count),
      reported,
      runs,
      version,
      waiting,
      rollouts: (await gateway.firmware()).rollouts.map(({ state }) => state),
      alerts: site.notifications
        .filter(({ alert }) => !excused.includes(alert.code))
        .map(({ alert }) => `${alert.code} ${alert.summary}`),
    }).toEqual({
      readings: measured.slice(0, count),
      reported: { depth: 3, minutes: order.includes("new period") ? 15 : 4 },
      runs: 3,
      version: order.includes("update") && !isReverted ? "1.1.0" : "1.0.0",
      rollouts: order.includes("update") ? [isReverted ? "reverted" : "done"] : [],
      alerts: [],
    });
  },
);

test.each([
  ["a site of three nodes that loses the board's owner", "", 3],
  ["a gateway with the board at a serial port", "serial: [{ device: tank, port: /dev/ttyACM0 }]\n", 1],
])(
  "%s knows until when the board sleeps, and reaches it",
  { timeout: 300_000 },
  async (_, settings, nodes) => {
    using folder = mkdtempDisposableSync(join(tmpdir(), "sleeper-"));
    const file = join(folder.path, "tardigrade.yaml");
    writeFileSync(file, `site: farm\n${settings}`);
    await using simulation = createSimulation();
    const site = await simulation.addSite(file, { nodes });
    await site.addBoard("tank", APP, { analog: () => 0.5 });
    await simulation.pass("14m");
    const asleepUntilMs = site.gateway.device("tank")?.asleepUntilMs;
    expect(asleepUntilMs).toBeGreaterThan(simulation.nowMs);
    site.inject("power cut", { at: site.ownerOf("tank"), ...(nodes === 1 && { for: "10s" }) });
    await simulation.pass("2m");
    expect(site.gateway.device("tank")?.asleepUntilMs).toBe(asleepUntilMs);
    await site.request("shadow/set", { device: "tank", desired: { depth: 1 } });
    await site.request("command", { device: "tank", name: "flush", timeoutMs: 1_200_000 });
    await simulation.pass("30m");
    expect(site.gateway.device("tank")?.reported).toMatchObject({ depth: 1 });
    expect(site.gateway.alerts().filter(({ devices }) => devices?.includes("tank"))).toEqual([]);
  },
);
