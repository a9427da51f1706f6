/** The CPU time in which a gateway plans a rollout to 5,000 boards, whose values it must convert and check. */
import { crc32 } from "../../protocols/crc.ts";
import "../../host/gateway/services/rollouts/open-rollouts.ts";
import type { KeptRelease, ReleaseTools } from "../../host/model/service/rollouts.ts";
import { planText } from "../../host/terminal/plan-text.ts";
import type { Message } from "../../protocols/messages.generated.ts";
import type { BuildNeeds } from "../../protocols/release-needs.ts";
import { LIMITS } from "../../protocols/table.ts";
import type { DeviceModel } from "../../test/support/gateway/device-model.ts";
import { GatewayWorld } from "../../test/support/gateway/gateway-world.ts";
import { median, type SuiteOptions, scaled, spread } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";

const GOAL = { name: "the goal", version: "", value: 1000 };
const KEY = "00".repeat(32);
const SETTINGS = Array.from({ length: 12 }, (_, at) => `level${at}`);
const PINS = Array.from({ length: 8 }, (_, pin) => ({ pin, use: "output" }) as const);

export async function planSuite({ scale, rounds }: SuiteOptions): Promise<BenchRow[]> {
  const count = scaled(5000, scale, 10);
  const world = new GatewayWorld();
  const releases: ReleaseTools = {
    read: async ([sequence = 0]) => releaseOf(sequence),
    prepare: async (_, board) => ({
      board,
      sequence: 0,
      manifest: new Uint8Array(),
      image: new Uint8Array(),
    }),
  };
  const gateway = await world.open({ releases });
  const boards: DeviceModel[] = [];
  for (let at = 0; at < count; at += 1)
    boards.push(await world.device(`unit-${at}`, { capabilities: 1 << LIMITS.TAKES_UPDATES_BIT }));
  for (const board of boards) board.connect();
  await world.clock.advance(1000);
  for (const [at, board] of boards.entries()) for (const message of reportsOf(at)) board.raw(message);
  await world.clock.advance(1000);
  await world.settle(Promise.all(gateway.devices().map(({ id }) => gateway.note(id, { tags: ["all"] }))));
  for (const sequence of [1, 2]) await world.settle(gateway.addRelease(Uint8Array.of(sequence)));
  const timesMs: number[] = [];
  let text = "";
  for (let round = 0; round < rounds; round += 1) {
    const before = process.cpuUsage();
    text = planText(await world.settle(gateway.planRollout({ release: "r2", target: "tag:all" })));
    const { user, system } = process.cpuUsage(before);
    timesMs.push((user + system) / 1000);
  }
  await world.settle(gateway.close());
  const lines = text.split("\n");
  return [
    benchRow({
      claim: `plan for ${count} boards with ${SETTINGS.length} settings`,
      unit: "ms of CPU",
      ours: median(timesMs),
      peer: GOAL,
      better: "less",
      goal: 1,
      checksum: crc32(new TextEncoder().encode(text)).toString(16),
      note: `The first round took ${Math.round(timesMs[0] ?? 0)} ms, and all took ${spread(timesMs)} ms. The text has ${lines.length} lines. ${lines[0]}`,
    }),
  ];
}

/** The first release has its settings in cm. The second has them in mm, with a range that a tenth of the boards exceed. */
function releaseOf(sequence: number): KeptRelease {
  const range = sequence === 1 ? { unit: "cm", min: 0, max: 300 } : { unit: "mm", min: 0, max: 1000 };
  const needs: BuildNeeds = {
    pins: PINS,
    saved: SETTINGS.map((name) => ({ name, kind: "setting", type: "number", initial: 0, ...range })),
    checksSavedValues: true,
  };
  const identity = { id: `r${sequence}`, name: "test", version: `1.${sequence}.0`, sequence };
  return {
    ...identity,
    key: KEY,
    nextKey: KEY,
    isFinal: false,
    boards: ["model"],
    capabilities: [],
    needs: [needs],
  };
}

function reportsOf(at: number): readonly Message[] {
  const idle = {
    request: 0,
    state: 0,
    code: 0,
    target: 0,
    offset: 0,
    manifestCrc: 0,
    failed: 0,
    failedCode: 0,
  };
  const entries = SETTINGS.map((key, index) => ({ key, value: 1 + (at % 100) + index }));
  return [
    { kind: "updateStatus", ...idle, running: 1, keyId: new Uint8Array(8) },
    { kind: "shadow", role: 1, version: 1, entries },
  ];
}
