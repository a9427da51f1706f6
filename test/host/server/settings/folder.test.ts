// @module-tag slow
/** A real gateway whose file and dashboard are both edited. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { parse, parseDocument } from "yaml";
import { configRollback, configSet } from "../../../../host/cli/config/config-commands.ts";
import { configApply, configDiff, configPull } from "../../../../host/cli/config/folder-commands.ts";
import { changeVersions, readVersions } from "../../../../host/config/versions-file.ts";
import { freePort } from "../../../../host/io/free-ports.ts";
import { runGateway } from "../../../../host/server/run-gateway.ts";
import { findDifferences } from "../../../../host/server/settings/file-findings.ts";
import { SettingsKeeper } from "../../../../host/server/settings/keeper.ts";
import { initGateway } from "../../../../host/server/setup/gateway-init.ts";
import { runScenarioFiles } from "../../../../host/simulation/tools/scenarios/scenario-files.ts";
import { byTier, seedsByTier } from "../../../support/tier.ts";
import { until } from "../../../support/until.ts";

const TIMES = { settledMs: 10, decidedMs: 60_000, startedMs: 60_000 };
let folder = "";
let data = "";
let place = { config: "" };
let mqttPort = 0;
let output = "";
let running: Awaited<ReturnType<typeof runGateway>>;
let stop: (() => Promise<void>) | undefined;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), "tardigrade-folder-"));
  data = join(folder, "data");
  place = { config: join(folder, "tardigrade.yaml") };
  mqttPort = await freePort();
  output = "";
  for (const stream of [process.stdout, process.stderr])
    vi.spyOn(stream, "write").mockImplementation((text) => {
      output += text;
      return true;
    });
  write(`# Our site.
data: ${data}
mqtt: { port: ${mqttPort} }
http: { port: 0, requestsPerSecond: 100000 }
log: { level: error }
store: { state: memory }
plain: { families: [zigbee2mqtt] }
`);
});
afterEach(async () => {
  await stop?.();
  stop = undefined;
  vi.restoreAllMocks();
  rmSync(folder, { recursive: true, force: true });
});

const read = (): string => readFileSync(place.config, "utf8");
const write = (text: string): void => writeFileSync(place.config, text);

async function restart(): Promise<void> {
  await stop?.();
  const keeper = new SettingsKeeper(place, TIMES);
  running = await runGateway((await keeper.begin()).config, place);
  const followed = keeper.follow(running);
  void followed.promise.then(restart);
  stop = () => {
    followed.stop();
    return running.close();
  };
  // This waits in turn behind the keeper's own write.
  await changeVersions(data, (all) => all);
  await until("the trial is over", () => !keeper.isTrying);
}

async function ask(path: string, method = "GET", body?: object) {
  const response = await fetch(`http://127.0.0.1:${running.httpPort}/api/${path}`, {
    method,
    ...(body && { headers: { "content-type": "application/json" }, body: JSON.stringify(body) }),
  });
  const text = await response.text();
  expect(response.ok, text).toBe(true);
  return JSON.parse(text || "{}");
}

async function connect(...names: string[]): Promise<void> {
  const client = await connectAsync(`mqtt://127.0.0.1:${mqttPort}`);
  for (const name of names) await client.publishAsync(`zigbee2mqtt/${name}`, '{"temperature":1}', { qos: 1 });
  await client.endAsync();
  await until("the devices are known", () =>
    names.every((name) => running.gateway.device(`zigbee2mqtt-${name}`)),
  );
}

function conflicts(): string {
  const raised = running.gateway.errorMonitor.raised();
  return raised.flatMap(({ code, message }) => (code === "CONFIG_CONFLICT" ? message : [])).join();
}

type Entry = Record<string, string>;
const find = (list: Entry[] | undefined, name: string) => list?.find((one) => (one.id ?? one.name) === name);

/** Each kind has one field that the test edits. A value of undefined removes it. */
const KINDS = [
  {
    path: ["alerts", "rules"],
    field: "metric",
    entry: (name: string) => ({ name, above: 1 }),
    save: (name: string, metric: string | undefined, before: Entry | undefined) =>
      ask("config/alerts", "PATCH", {
        list: "rules",
        replaces: before?.name,
        entry: metric && { name, above: 1, metric },
      }),
  },
  {
    path: ["devices"],
    field: "place",
    entry: (id: string) => ({ id }),
    save: (id: string, where = "") => ask(`devices/${id}`, "PATCH", { place: where }),
  },
  {
    path: ["dashboards"],
    field: "title",
    entry: (id: string) => ({ id, tiles: [] }),
    save: (id: string, title: string | undefined, before: Entry | undefined) =>
      title
        ? ask("dashboards", "POST", { id, title, tiles: [], version: before?.version ?? 0 })
        : ask(`dashboards/${id}`, "DELETE"),
  },
];

test.each(seedsByTier({ short: 1, hunt: 8 }))(
  "no edit of the file or the dashboard is lost without a message (seed %i)",
  { timeout: 120_000 },
  async (seed) => {
    let state = seed * 7919;
    const below = (count: number): number => {
      state = (state * 48_271) % 2_147_483_647;
      return state % count;
    };
    // The ledger has what people last wrote on each side, what the gateway last read in the file, and what
    // both sides last had in common.
    const ledger = KINDS.flatMap((kind) =>
      ["zigbee2mqtt-a", "zigbee2mqtt-b"].map((name) => ({
        ...kind,
        name,
        key: `${kind.path.join(".")} "${name}"`,
        is: {} as Partial<Record<"file" | "gateway" | "read" | "common", string | undefined>>,
      })),
    );
    type Row = (typeof ledger)[number];
    const inFile = ({ path }: Row): Entry[] => path.reduce((at, key) => at?.[key], parse(read())) ?? [];
    const inForce = async ({ path, name }: Row) => {
      const list = path.at(-1) ?? "";
      return find((await ask(list))[list], name);
    };
    await restart();
    await connect("a", "b");
    const steps: string[] = [];
    for (let round = 0; round < byTier({ short: 6, hunt: 14 }); round += 1) {
      for (let turn = 0; turn < 5; turn += 1) {
        const row = ledger[below(ledger.length)] as Row;
        const side = below(2) === 0 ? "file" : "gateway";
        // The page lists the rules of the settings, which may have an edit of the file already.
        const shown =
          row.field === "metric"
            ? find((await ask("config/alerts")).rules.entries, row.name)
            : await inForce(row);
        const before = side === "file" ? row.is.file : shown?.[row.field];
        const value = before && below(3) === 0 ? undefined : `v${steps.length}`;
        steps.push(`${side} ${row.key} ${value}`);
        if (side === "file") {
          const document = parseDocument(read());
          const others = inFile(row).filter((one) => !find([one], row.name));
          document.setIn(
            row.path,
            value ? [...others, { ...row.entry(row.name), [row.field]: value }] : others,
          );
          write(String(document));
          row.is.file = value;
          continue;
        }
        if (row.field === "metric" && before === row.is.file) row.is.common = before;
        await row.save(row.name, value, shown);
        row.is.gateway = value;
        // A conflict ends when the gateway's edit is withdrawn, or becomes what the gateway has read.
        if (row.field !== "metric" && (value === row.is.common || value === row.is.read))
          Object.assign(row.is, { gateway: row.is.read, common: row.is.read });
        await ask("differences");
        // Saving a rule may put edits of the file into force, but only those that lose nothing.
        if (row.field === "metric")
          for (const other of ledger) {
            const { is } = other;
            is.read = is.file;
            if (is.gateway === is.common && (await inForce(other))?.[other.field] === is.file)
              is.gateway = is.file;
            if (is.gateway === is.file) is.common = is.file;
          }
      }
      const action = ["restart", "restart", "apply", "force", "pull", "pull by force"][below(6)] ?? "";
      const force = action.endsWith("force");
      steps.push(action);
      if (action.startsWith("pull")) await configPull({ ...place, force });
      if (action === "restart") await restart();
      else await configApply({ ...place, force: action === "force" });
      await ask("differences");
      for (const row of ledger) {
        const { is, key, field } = row;
        if (is.gateway === is.common || (action === "force" && is.file !== is.common)) is.gateway = is.file;
        else if (action.startsWith("pull") && (force || is.file === is.common)) is.file = is.gateway;
        if (is.gateway === is.file) is.common = is.file;
        is.read = is.file;
        const story = `${key} after\n${steps.join("\n")}`;
        expect([find(inFile(row), row.name)?.[field], (await inForce(row))?.[field]], story).toEqual([
          is.file,
          is.gateway,
        ]);
        await until(
          `the alert is right about ${story}`,
          () => conflicts().includes(key) === (is.file !== is.common),
        );
      }
    }
    await configApply({ ...place, reset: true });
    expect(await configDiff({ ...place, exitCode: true })).toBe(0);
    expect(read()).toContain("# Our site.");
  },
);

const rule = (name: string) => ({ name, metric: "temperature", above: 1 });
const ruleLine = (name: string): string => `    - ${JSON.stringify(rule(name))}\n`;
const ruleNames = async () => (await ask("rules")).rules.map(({ name }: Entry) => name);

test("a rule that 0.4.0's overrides hide stays hidden, and everybody is told", async () => {
  write(`${read()}alerts:\n  rules:\n${ruleLine("deleted")}`);
  mkdirSync(data);
  const version = {
    number: 1,
    state: "confirmed",
    changes: [],
    overrides: { "alerts.rules": [rule("cold")] },
  };
  writeFileSync(join(data, "settings.json"), JSON.stringify({ format: 1, versions: [version] }));
  await restart();
  write(read() + ruleLine("co2"));
  await stop?.();
  stop = undefined;
  // This start loses its power while it tries the merge.
  await new SettingsKeeper(place, TIMES).begin();
  await restart();
  expect(await ruleNames()).toEqual(["co2", "cold"]);
  writeFileSync(join(folder, "a.test.yaml"), "site: tardigrade.yaml\nsteps: [{ delay: 1s }]\n");
  const [tested] = await runScenarioFiles([folder], { timeout: 60 });
  const doctor = (await findDifferences(place.config, data)).map(({ detail }) => detail);
  const page = (await ask("config")).differences.map(({ key }: Entry) => key);
  for (const told of [conflicts(), output, tested?.warnings, doctor, page])
    expect(String(told)).toContain('alerts.rules "deleted"');
  expect(await configApply(place)).toBe(1);
});

test("a rule that is deleted in the dashboard before it was applied does not come back", async () => {
  await restart();
  write(`${read()}alerts:\n  rules:\n${ruleLine("co2")}`);
  await ask("config/alerts", "PATCH", { list: "rules", replaces: "co2" });
  await restart();
  expect(await ruleNames()).toEqual([]);
});

test("a device gets its tags when it connects, and a node without a baseline brings nothing back", async () => {
  write(`${read()}devices: [{ id: zigbee2mqtt-a, label: Tank, tags: [b, a] }]\n`);
  write(`${read()}dashboards: [{ id: cellar, title: Cellar, tiles: [] }]\n`);
  await restart();
  await connect("a");
  const device = () => running.gateway.device("zigbee2mqtt-a");
  await until("it has its notes", () => `${device()?.label} ${device()?.tags}` === "Tank a,b");
  expect(await ask("differences")).toEqual({ differences: [] });
  await ask("dashboards/cellar", "DELETE");
  await ask("devices/zigbee2mqtt-a", "PATCH", { tags: [] });
  await stop?.();
  stop = undefined;
  rmSync(join(data, "declared"), { recursive: true });
  await restart();
  await ask("differences");
  expect(conflicts()).toContain('devices "zigbee2mqtt-a" tags, dashboards "cellar"');
});

test("a dashboard's sections go from the file to the gateway and back", async () => {
  await restart();
  const text = read();
  const declare = (card: string) =>
    write(
      `${text}dashboards:\n  - { id: a, title: A, tiles: [], sections: [{ title: T, cards: [${card}] }] }\n`,
    );
  declare("{ hours: 2 }");
  await expect(configApply(place)).rejects.toThrow("dashboards[0].sections[0].cards[0] needs either a tag");
  declare("{ tag: tank }");
  const diff = async (): Promise<string> => {
    output = "";
    await configDiff(place);
    return output;
  };
  expect(await configApply(place)).toBe(0);
  expect(await diff()).not.toContain('dashboards "a"');
  const [saved] = (await ask("dashboards")).dashboards;
  expect(saved.sections).toEqual([{ title: "T", cards: [{ tag: "tank" }] }]);
  saved.sections[0].cards[0].items = [{ kind: "value", name: "gravity", inside: "hydrometer" }];
  await ask("dashboards", "POST", saved);
  expect(await diff()).toMatch(/dashboards "a".*hydrometer/s);
  expect(await configPull(place)).toBe(0);
  expect(await diff()).not.toContain('dashboards "a"');
  expect(read()).toContain("inside: hydrometer");
  await restart();
  expect(await ask("differences")).toEqual({ differences: [] });
});

test("apply refuses a wrong file, and restarts the gateway for an edit that needs it", async () => {
  await restart();
  const [first, text] = [running, read()];
  write(`${text}devices: [{ id: a }, { id: a }]\n`);
  await expect(configApply(place)).rejects.toThrow('tardigrade.yaml:8:28: devices has the id "a" twice');
  write(`${text}limits: { devices: 7 }\n`);
  await configApply(place);
  await until("it is confirmed", () => readVersions(data).versions[0]?.state === "confirmed");
  expect(running === first).toBe(false);
});

test("neither pull nor diff gives a secret away, and a reset keeps it", async () => {
  await restart();
  const url = "http://127.0.0.1:1/s3cret";
  const entry = { name: "staff", type: "webhook", url, headers: { "x-a": "s3cret" } };
  await ask("config/alerts", "PATCH", { list: "receivers", entry });
  await stop?.();
  stop = undefined;
  await configSet(["mqtt.username", "all", "mqtt.password", "a-long-s3cret"], place);
  await configDiff(place);
  await configPull(place);
  await configApply({ ...place, reset: true });
  expect(read()).toContain("- { name: staff, type: webhook, urlEnv: RECEIVER_STAFF_URL }");
  expect(read() + output).not.toContain("s3cret");
  expect((await new SettingsKeeper(place).begin()).config).toMatchObject({
    mqtt: { password: "a-long-s3cret" },
    alerts: { receivers: [entry] },
  });
});

test("a new gateway's folder hides its data from Git", async () => {
  rmSync(place.config);
  writeFileSync(join(folder, ".gitignore"), "mine");
  await initGateway({ ...place, site: "home", admin: "anna", data });
  expect(readdirSync(folder).sort()).toEqual([".gitignore", "data", "tardigrade.yaml"]);
  expect(readFileSync(join(folder, ".gitignore"), "utf8")).toMatch(/^mine\n.*^\/data\/$/ms);
});

test("a rollback and an edit of the file name the pump that would start, and wait for a yes", async () => {
  write(
    `${read()}variables: [{ name: wet, initial: true }]
outputs: [{ name: fill, device: tasmota-pump, state: power, while: "true" }]
`.replace("zigbee2mqtt", "tasmota"),
  );
  await restart();
  const plug = await connectAsync(`mqtt://127.0.0.1:${mqttPort}`);
  onTestFinished(() => plug.endAsync());
  let power = "OFF";
  plug.on("message", (_topic, payload) => {
    power = payload.toString().toUpperCase() || power;
    plug.publish("stat/pump/RESULT", JSON.stringify({ POWER: power }));
  });
  await plug.subscribeAsync("cmnd/pump/POWER");
  await plug.publishAsync("tele/pump/STATE", '{"POWER":"OFF"}', { qos: 1 });
  await until(
    "the pump runs",
    () => power === "ON" && running.gateway.shadow("tasmota-pump").reported.power === true,
  );
  const entry = { name: "leak", device: "tasmota-pump", state: "power", while: "site.wet" };
  await ask("config/alerts", "PATCH", { list: "interlocks", entry });
  await until("the interlock holds", () => running.gateway.shadow("tasmota-pump").reported.power === false);

  const question = /interlock leak would no longer hold.*tasmota-pump would switch to on/s;
  await expect(ask("config/rollback", "POST", { version: 0 })).rejects.toThrow(question);
  await expect(configRollback(0, place)).rejects.toThrow(question);
  await expect(configApply({ ...place, reset: true })).rejects.toThrow(/would switch to on.*add --yes/s);
  await expect(configSet(["variables", "[]"], { ...place, yes: true })).rejects.toThrow(
    "The interlock leak needs the variable wet.",
  );
  expect(power).toBe("OFF");
  await configRollback(0, { ...place, yes: true });
  await until("the pump runs again", () => power === "ON");
});
