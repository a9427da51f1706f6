/** What 1,000 automations and computed values add to a gateway with 5,000 devices. Both sides run at once. */
import { join } from "node:path";
import type { Automation, Computed } from "../../host/model/service/automations.ts";
import type { DeviceSummary } from "../../host/model/service/devices.ts";
import { ROOT } from "../support/child.ts";
import { startGateway } from "../support/gateway-process.ts";
import { type SuiteOptions, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { idleUs } from "./idle-automations.ts";
import { bridgesOf, zigbeeSenders } from "./senders.ts";
import type { Side, SideOptions } from "./sides.ts";
import { METRICS } from "./values.ts";
import { type Cost, costOf } from "./window.ts";

const DEVICES = 5000;
const [WARM_UP_S, WINDOW_S] = [80, 120];
const CPU_FACTOR_GOAL = 1.2;

export async function automationsSuite({
  cli = join(ROOT, "dist/cli.js"),
  folder,
  scale,
}: SuiteOptions): Promise<BenchRow[]> {
  const devices = scaled(DEVICES, scale, 10);
  const bridges = bridgesOf(devices);
  const idOf = (at: number): string =>
    `zigbee2mqtt-${bridges.length > 1 && at % bridges.length > 0 ? `${bridges[at % bridges.length]}-` : ""}sensor${at}`;
  const each = Array.from({ length: Math.floor(devices / 10) }, (_, at) => at);
  const computed = each.map(
    (at): Computed => ({
      name: `c${at}`,
      device: idOf(at),
      ...([
        { formula: "dewPoint(temperature, humidity)" },
        { formula: "temperature", offset: -0.5 },
        { formula: 'movingMean(co2, "15s")' },
        { formula: "power", integrateOver: "hours" as const },
      ][at % 5] ?? { formula: `power + device("${idOf(at + 1)}").power` }),
    }),
  );
  // The noise of the readings starts a run now and then.
  const automations = each.map(
    (at): Automation => ({
      name: `a${at}`,
      device: idOf(each.length + at),
      when: "temperature > 24.5 && humidity > 40",
      steps: [{ publish: "fan" }],
    }),
  );
  const notes: string[] = [];
  const measure = (name: string, more: readonly string[]): Promise<Cost> =>
    costOf({
      cli,
      devices,
      folder: join(folder, name),
      config: [
        `plain: { families: [zigbee2mqtt], topics: { zigbee2mqtt: [${bridges}] } }`,
        `limits: { devices: ${2 * DEVICES}, mqttPacketBytes: 2000000 }`,
        ...more,
      ],
      open: (options, stack) => openSide(options, stack, more.length > 0 ? computed : [], notes),
      connect: zigbeeSenders,
      warmUpS: scaled(WARM_UP_S, scale, 30),
      windowS: scaled(WINDOW_S, scale, 10),
    });
  const runs = [
    measure("automated", [
      `computed: ${JSON.stringify(computed)}`,
      `automations: ${JSON.stringify(automations)}`,
    ]),
    measure("not-automated", []),
  ] as const;
  // Both sides must have stopped their processes before a failure ends the suite.
  await Promise.allSettled(runs);
  const [ours, without] = await Promise.all(runs);
  const rowOf = (figure: "cpuUs" | "memoryMb", name: string, unit: string, more = {}): BenchRow =>
    benchRow({
      claim: `${2 * each.length} automations and computed values on ${devices} devices: ${name}`,
      unit,
      better: "less",
      ours: ours[figure],
      peer: { name: "none", version: "", value: without[figure] },
      checksum: "",
      note: "",
      ...more,
    });
  return [
    rowOf("cpuUs", "CPU for each message", "µs", {
      goal: Math.ceil(1000 / CPU_FACTOR_GOAL) / 1000,
      note: notes.at(-1),
    }),
    rowOf("memoryMb", "memory", "MB"),
    benchRow({
      claim: "a gateway without any: CPU for each message in their hooks",
      unit: "µs",
      better: "less",
      ours: await idleUs(),
      peer: { name: "the whole gateway", version: "", value: without.cpuUs },
      goal: 1000,
      checksum: "",
      note: "",
    }),
  ];
}

/** Its count of messages leaves the computed readings out, and it fails if a value was not computed. */
async function openSide(
  options: SideOptions,
  stack: AsyncDisposableStack,
  computed: readonly Computed[],
  notes: string[],
): Promise<Side> {
  const { port, httpPort, child } = stack.adopt(await startGateway(options), (one) => one.child.stop());
  const get = (path: string): Promise<Response> => fetch(`http://127.0.0.1:${httpPort}${path}`);
  const stored = async (): Promise<number[]> => {
    const devices: DeviceSummary[] = [];
    for (let path: string | undefined = "/api/devices"; path;) {
      const page = (await (await get(path)).json()) as { devices: DeviceSummary[]; next?: string };
      devices.push(...page.devices);
      path = page.next && `/api/devices?after=${page.next}`;
    }
    const count = devices.filter(({ metrics }) => Number.isFinite(metrics[METRICS.length]?.value)).length;
    if (count !== computed.length)
      throw new Error(`Only ${count} of ${computed.length} values were computed.`);
    const [, runs = 0] =
      /automation_runs_total\{.*done.* (\d+)/.exec(await (await get("/metrics")).text()) ?? [];
    if (count > 0) notes.push(`The automations ran ${runs} times.`);
    return [devices.reduce((sum, { seq }) => sum + seq, 0)];
  };
  return { ports: [port], children: [child], machines: 1, stored };
}
