/**
 * A real gateway with the devices of two customers. Everything of the other customer has "globex" in it, so that a
 * search finds it in any answer, and its readings end in .625. The device `leaver-1` is the customer's until
 * a test takes its tag.
 */
import { mkdtempSync, rmSync } from "node:fs";
import type { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync, type IClientOptions } from "mqtt";
import { loadConfig } from "../../../host/config/load.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { Credentials } from "../../../host/server/access/credentials.ts";
import { runGateway } from "../../../host/server/run-gateway.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { connectDevice, type MqttDevice } from "../mqtt/mqtt-device.ts";
import { until } from "../until.ts";

export const SITE = "lift";
export const BOARD_LOGIN = { username: "boards", password: "a-long-enough-password" } as const;

const SETTINGS = `
site: ${SITE}
log: { level: silent }
http: { port: 0, requestsPerSecond: 10000 }
prometheus: { readings: ["*/level"] }
homeAssistant: {}
alerts:
  rules:
    - { name: high-water, metric: level, above: 50, forSeconds: 0 }
    - { name: low-water, metric: level, device: own-2, below: 10, forSeconds: 0 }
    - { name: globex-contract, metric: level, tag: globex, above: 60, forSeconds: 0 }
    - { name: backflow, device: own-2, when: 'level < device("globex-1").level', forSeconds: 0 }
    - { name: behind, device: own-1, when: 'level < max(tag("pumps").level)', forSeconds: 0 }
  ignore: [{ device: globex-2, code: BATTERY_LOW }]
automations:
  - name: compare
    device: own-2
    when: level < 10
    steps:
      - { notify: 'The highest is {{ max(tag("pumps").level) }}.', key: highest }
      - { notify: "The level is {{ level }}.", key: level }`;

const LEVELS: Readonly<Record<string, number>> = { "own-2": 5, globex: 70.625 };

export type CustomerSite = Awaited<ReturnType<typeof openCustomerSite>>;

export async function openCustomerSite() {
  const stack = new AsyncDisposableStack();
  const data = stack.adopt(mkdtempSync(join(tmpdir(), "tardi-customers-")), (path) =>
    rmSync(path, { recursive: true }),
  );
  const { accounts } = new Credentials(data);
  // The tokens have one name, which must not make them hear each other.
  const tokenOf = async (role: "admin" | "operator", tags?: string[]) =>
    (await accounts.addToken("grafana", role, undefined, { tags })).token;
  const tokens = {
    admin: await tokenOf("admin"),
    own: await tokenOf("operator", ["own"]),
    globex: await tokenOf("operator", ["globex"]),
  };
  const port = await freePort();
  const mqtt = JSON.stringify({ port, ...BOARD_LOGIN });
  const running = await runGateway(loadConfig(`data: ${data}\nmqtt: ${mqtt}${SETTINGS}`, "tardigrade.yaml"));
  stack.defer(running.close);
  const { gateway } = running;
  const httpPort = Number(running.httpPort);
  const boards = new Map<string, MqttDevice>();

  const http = async (token: string, method: string, path: string, body?: unknown) => {
    const response = await fetch(`http://127.0.0.1:${httpPort}${path}`, {
      method,
      headers: {
        authorization: `Bearer ${token}`,
        ...(body !== undefined && { "content-type": "application/json" }),
      },
      ...(body !== undefined && { body: JSON.stringify(body) }),
    });
    return { status: response.status, bytes: Buffer.from(await response.arrayBuffer()) };
  };
  const asAdmin = async (method: string, path: string, body?: unknown) => {
    const { status, bytes } = await http(tokens.admin, method, path, body);
    if (status !== 200) throw new Error(`${method} ${path}: ${bytes}`);
    return JSON.parse(String(bytes));
  };
  const logIn = async (password: string, more: IClientOptions = {}) => {
    const login = { username: "token", password, protocolVersion: 5, reconnectPeriod: 0 } as const;
    const client = await connectAsync(`mqtt://127.0.0.1:${port}`, { ...login, ...more });
    stack.defer(() => client.endAsync(true));
    (client.stream as Socket).setNoDelay(true);
    const heard: { readonly topic: string; readonly text: string }[] = [];
    client.on("message", (topic, payload) => heard.push({ topic, text: String(payload) }));
    return { client, heard };
  };
  /** The device does one of everything that devices do. */
  const act = async (id: string, level = LEVELS[id.replace(/(globex).*/, "$1")] ?? 70): Promise<void> => {
    const { model, client } = boards.get(id) as MqttDevice;
    model.log(`${id} has started`);
    model.event("door", id);
    model.error(ERRORS.APP_TRAP.number, { component: "app" });
    model.telemetry([level]);
    model.report();
    await client.publishAsync(`apps/${id}/note`, id, { qos: 1, retain: true });
    await until(`the messages of ${id} are stored`, () => model.held === 0);
    await gateway.settled();
  };
  const add = async (
    id: string,
    notes: { tags: string[]; label?: string; place?: string },
  ): Promise<void> => {
    const board = await connectDevice({
      port,
      site: SITE,
      id,
      login: BOARD_LOGIN,
      metrics: [{ name: "level", unit: "cm" }],
      commands: { flush: () => ({ code: 0, result: id }) },
    });
    stack.defer(board.close);
    boards.set(id, board);
    board.model.onDesired = () => board.model.report();
    await until(`${id} is known`, () => board.model.open && gateway.device(id) !== undefined);
    await gateway.note(id, notes);
    await gateway.setDesired(id, { pump: false });
    board.model.warmReset();
    await until(`${id} is back`, () => board.model.open);
    await asAdmin("POST", `/api/devices/${id}/notes`, {
      text: `Service of ${id}`,
      isPeriod: true,
      fromMs: 1,
    });
    await asAdmin("POST", "/api/silences", { match: { device: id, code: "BATTERY_LOW" }, forMs: 3_600_000 });
    const sections = [{ title: id, cards: [{ device: id }] }];
    await asAdmin("POST", "/api/dashboards", { id, title: id, version: 0, sections });
  };
  const alerted = (id: string, rule: string) =>
    until(`the rule ${rule} fires for ${id}`, () =>
      gateway.alerts().some((one) => one.rule === rule && one.devices?.includes(id)),
    );

  // The first device gives a grouped alert its id, and the second is inside one of the customer's.
  await add("globex-1", { tags: ["globex", "pumps"], label: "Globex East", place: "Globex works" });
  await add("globex-2", { tags: ["globex", "pumps"], place: "own-1" });
  await add("own-1", { tags: ["own", "pumps"], label: "Mill Lane" });
  await add("own-2", { tags: ["own"] });
  await add("leaver-1", { tags: ["own", "pumps"] });
  for (const id of boards.keys()) await act(id);
  for (const id of boards.keys()) await alerted(id, id === "own-2" ? "backflow" : "high-water");
  await alerted("own-2", "low-water");
  await alerted("own-1", "behind");
  return {
    data,
    gateway,
    accounts,
    tokens,
    port,
    httpPort,
    boards,
    http,
    asAdmin,
    logIn,
    act,
    add,
    alerted,
    close: () => stack.disposeAsync(),
  };
}
