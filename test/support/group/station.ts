/** A group of pumps at a simulated site, built with the calls that users have. Boards 1 and 2 have a pump. */
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";
import { createSimulation, type Relay } from "../../../host/exports/testing.ts";
import { sharedAppFolder } from "../boards/app-folder.ts";

const LINES = { pair: "new Uart(8, 9, 19_200)", topic: 'new TopicLine("groups/well")' };
const WIRING = `parts:
  number: { type: jumpers, first: 2, second: 3, third: 6 }
  pump: { type: relay, pin: 7 }
  line: { type: rs485, tx: 8, rx: 9, baud: 19200 }
`;
export const TOTALS = 8;

export interface AppOptions {
  /** A topic is much cheaper to simulate than a pair. */
  readonly line?: keyof typeof LINES;
  readonly topic?: string;
  readonly size?: number;
  readonly levelMax?: number;
  /** With all eight totals, the app has no shared setting. Each board then adds 1 to each total every minute. */
  readonly isCounting?: boolean;
}

export function stationApp({
  line = "topic",
  topic = "well",
  size = 3,
  levelMax = 100,
  isCounting,
}: AppOptions = {}) {
  const names = Array.from({ length: isCounting ? TOTALS : 2 }, (_, at) => `group.total("t${at}")`);
  const settings = [
    'const enabled = group.setting("enabled", true);',
    `const level = group.setting("level", 10, { min: 0, max: ${levelMax} });`,
    "every(1000, () => pump.write(enabled.value));",
    'command("set", AT, async ({ at }) => await level.set(at));',
    'command("add", AT, async ({ at }) => { for (const total of totals) total.add(at); return await totals[0].save(); });',
  ];
  const counting = [
    'const own = stored("own", 0);',
    "pump.write(true);",
    "every(60_000, () => { own.add(1); for (const total of totals) total.add(1); });",
    'command("added", {}, () => own.value);',
  ];
  const lines = [
    'import { command, every, Group, jumperNumber, Switch, stored, TopicLine, Uart } from "tardigrade/app";',
    `const group = new Group("pumps", { size: ${size}, number: jumperNumber(2, 3, 6), line: ${LINES[line].replace("well", topic)} });`,
    "const duty = group.duty({ canServe: group.number <= 2 });",
    'const pump = new Switch("pump", 7, { offLevel: "high", duty });',
    `const totals = [${names}];`,
    'const AT = { at: { type: "number", min: 0, max: 100 } } as const;',
    "export function setup() {",
    ...(isCounting ? counting : settings),
    'command("saved", AT, ({ at }) => totals[at].saved);',
    'command("value", AT, ({ at }) => totals[at].value);',
    "}",
  ];
  const manifest = {
    name: "trial",
    version: "1.0.0",
    language: "typescript",
    capabilities: ["shadow", "storage", "events", "commands", "pins", line === "pair" ? "uart" : "topics"],
  };
  const folder = sharedAppFolder({
    "app.ts": lines.join("\n"),
    "app.json": JSON.stringify(manifest),
    "wiring.yaml": WIRING,
    "tardigrade.yaml": "site: farm\n",
  });
  return join(folder, "app.ts");
}

/** Returns when a pump runs. The run fails as soon as two pumps run together. */
export async function openStation(app: string, seed = 1) {
  const simulation = createSimulation({ seed });
  onTestFinished(() => simulation.close());
  const site = await simulation.addSite(join(dirname(app), "tardigrade.yaml"));
  const group = await site.addGroup<{ pump: Relay }>("well", app);
  const { boards } = group;
  const running = () => boards.flatMap(({ parts }, at) => (parts.pump.isOn ? at + 1 : []));
  const reported = (state: string) => boards.map(({ id }) => site.gateway.device(id)?.reported?.[state]);
  simulation.always("at most one pump runs", () => running().length <= 1);
  await simulation.until(() => running().length > 0 && !reported("pumps").includes("joining"), "1m");
  await simulation.pass("10s");
  return {
    simulation,
    site,
    group,
    running,
    reported,
    starts: () => boards.reduce((sum, { parts }) => sum + parts.pump.starts, 0),
    cutPower: (number: number) => site.inject("power cut", { at: `well-${number}` }),
    set: (number: number, desired: object) =>
      site.request("shadow/set", { device: `well-${number}`, desired }),
    command: async (number: number, name: string, at?: number) => {
      const request = {
        device: `well-${number}`,
        name,
        args: at === undefined ? {} : { at },
        timeoutMs: 20_000,
      };
      return (await site.request<{ result: number }>("command", request)).result;
    },
    alerts: () => site.gateway.alerts().filter(({ clearedMs }) => clearedMs === undefined),
  };
}

export type Station = Awaited<ReturnType<typeof openStation>>;
