// @module-tag slow
// @module-tag release
// @needs gcc socat
/** `tardi provision` at modelled ESP32s, a modelled Pico W and an emulated Pico, with real gateways. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import papaparse from "papaparse";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { type WifiBoard, wifiBoard } from "../../../boards/definitions/targets.ts";
import { imageOf } from "../../../boards/simulators/virtual/image.ts";
import { type BuiltApp, buildApp, buildSystem } from "../../../boards/toolchain/build.ts";
import { firmwareLabel } from "../../../boards/toolchain/component/update-sources.ts";
import { readRelease } from "../../../boards/toolchain/release/file.ts";
import { newKeyPem, signingKey } from "../../../boards/toolchain/release/keys.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { flashReleaseCommand } from "../../../host/cli/boards/flash-release-command.ts";
import {
  type ProvisionCommandOptions,
  provisionCommand,
} from "../../../host/cli/provision/provision-command.ts";
import { factoryPartOf } from "../../../host/develop/release/factory-part.ts";
import { imageMaker } from "../../../host/develop/release/release-image.ts";
import type { Computer } from "../../../host/develop/usb-boards.ts";
import { decodeBase } from "../../../host/develop/vendor/base-file.ts";
import { Bases } from "../../../host/develop/vendor/bases.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { Credentials } from "../../../host/server/access/credentials.ts";
import { type Machine, systemMachine } from "../../../host/server/machine/machine.ts";
import { type OpenNode, openNode } from "../../../host/server/node/open-node.ts";
import { SettingsKeeper } from "../../../host/server/settings/keeper.ts";
import { initGateway } from "../../../host/server/setup/gateway-init.ts";
import { createAppFolder } from "../../support/boards/app-folder.ts";
import { plugIntoAcm } from "../../support/boards/cdc-acm.ts";
import { Desk, GATEWAY_HOST } from "../../support/boards/desk.ts";
import { madeUpBase, partitionTable } from "../../support/boards/made-up-base.ts";
import {
  type KnownBuild,
  NETWORK,
  RadioBench,
  RadioBoard,
  SOCKET,
} from "../../support/boards/radio-bench.ts";
import { dialogue, outputOf, scratchFolder, tardi } from "../../support/command-line.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { until } from "../../support/until.ts";

const scratch = scratchFolder();
const RELEASE = join(scratch, "lift.wasm");
const TERMS = { key: signingKey(newKeyPem()), sequence: 1 };
const C3 = wifiBoard("esp32-c3") as WifiBoard;
const app = createAppFolder("provisioned lift");
const builds: KnownBuild[] = [];
let system: WebAssembly.Module;

/** One compiled app stands for both revisions, whose images still differ in their versions. */
let revisions: BuiltApp[];

beforeAll(async () => {
  const capabilities = ["adc", "telemetry", "shadow", "storage", "commands", "log"];
  writeFileSync(
    join(app, "app.json"),
    JSON.stringify({ name: "lift", version: "1.0.0", language: "typescript", capabilities }),
  );
  writeFileSync(
    join(app, "app.ts"),
    `import { Analog, calibration, every, metric, setting } from "tardigrade/app";
const probe = new Analog(0);
const level = metric("level", "cm", { filters: [calibration("probe", [[0.1, 0], [0.5, 200]])] });
setting("start", 120, { min: 0, max: 300, unit: "cm" });
export function setup() {
  every(10_000, () => level.record(probe.measure()));
}`,
  );
  const built = await buildApp({ path: join(app, "app.ts"), board: "virtual" });
  revisions = ["a", "b"].map((revision) => ({ ...built, manifest: { ...built.manifest, revision } }));
  const file = await makeRelease(revisions, { ...TERMS, boards: ["esp32-c3", "pico", "virtual"] });
  writeFileSync(RELEASE, file);
  system = new WebAssembly.Module((await buildSystem()).wasm);
  for (const revision of ["a", "b"]) {
    const imageFor = async (board: string) => (await prepareUpdate(file, board, { revision })).image;
    builds.push({
      bytes: await imageFor("esp32-c3"),
      image: imageOf(new Uint8Array(await imageFor("virtual"))) ?? expect.fail(),
    });
  }
}, 300_000);
afterAll(() => rmSync(app, { recursive: true }));

/** No base can be built here, and a made-up one must stay out of the compile cache. */
function useMadeUpBase(): void {
  const base = decodeBase(madeUpBase(C3, "id"), C3, "id", "base");
  const spy = vi.spyOn(Bases, "of").mockResolvedValue(Object({ fromCache: async () => base }));
  onTestFinished(() => spy.mockRestore());
}

/** Runs a gateway as `tardi gateway init` sets it up. Like its process, it restarts for new settings. */
async function openSite(name: string, more = "", machine: Machine = systemMachine()) {
  const folder = join(scratch, name);
  mkdirSync(folder);
  const [config, data, port] = [join(folder, "tardigrade.yaml"), join(folder, "data"), await freePort()];
  await initGateway({ config, data, admin: "ana" });
  const tls = "tls: { cert: auto, key: auto }";
  writeFileSync(
    config,
    `data: ${data}\nauthority: {}\nmqtt: { host: 127.0.0.1, port: ${port}, ${tls} }\nstore: { segmentMb: 1, retentionMb: 16, state: memory }\nlog: { level: silent }\n${more}`,
  );
  const keeper = new SettingsKeeper(
    { config },
    { settledMs: 200, decidedMs: 60_000, startedMs: 60_000 },
    machine,
  );
  let node: OpenNode;
  let followed: ReturnType<typeof keeper.follow>;
  const start = async (): Promise<void> => {
    node = await openNode((await keeper.begin()).config, machine);
    followed = keeper.follow(node);
    void followed.promise.then(restart);
  };
  const stop = (): Promise<void> => {
    followed.stop();
    return node.close();
  };
  const restart = (): Promise<void> => stop().then(start);
  await start();
  onTestFinished(stop);
  const record = join(folder, "provisioned.csv");
  return {
    folder,
    config,
    restart,
    cli: dialogue(`--config ${config}`),
    gateway: () => node.gateway,
    wifi: { network: NETWORK.name, gateway: `${GATEWAY_HOST}:${port}` },
    logins: () => new Credentials(data).read().devices,
    recordText: () => readFileSync(record, "utf8"),
    records: () =>
      papaparse.parse<Record<string, string>>(readFileSync(record, "utf8"), {
        header: true,
        skipEmptyLines: true,
      }).data,
    /** Returns what the command has printed, and then whether it succeeded. */
    provision: async (
      computer: Computer,
      units: string | undefined,
      options: Partial<ProvisionCommandOptions>,
      { release = RELEASE, password = NETWORK.password } = {},
    ) => {
      let isGood = false;
      const all = { board: "esp32-c3", tls: true, config, record, ...options };
      const text = await outputOf(async () => {
        isGood = await provisionCommand(release, units, all, computer, async () => [password]);
      });
      return `${text}${isGood ? "good" : "bad"}`;
    },
  };
}

function boardsOf(count: number, known = builds): RadioBoard[] {
  const boards = Array.from({ length: count }, (_, at) => new RadioBoard(at + 1, system, known));
  onTestFinished(() => {
    for (const board of boards) board.stop();
  });
  return boards;
}

const NUMBERS = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];
const idOf = (number: number): string => `lift-${String(number).padStart(2, "0")}`;

/** As a German Excel saves "CSV UTF-8". */
function sheetOf(ids: readonly string[]): string {
  const rows = ids.map(
    (id, at) =>
      `${id};${at % 3 === 2 ? "B" : "A"};"lift;kunde-${at % 2}";=Süd ${at + 1};${200 + at},5;0,1${at};0,5${at}`,
  );
  return [
    "\uFEFFID;Revision;Tags;Label;start (cm);probe.first;probe.second",
    ...rows,
    ";;;;;;",
    ";;;;;;",
    "",
  ].join("\r\n");
}

test.runIf(IS_HUNT)(
  "ten units are set up from a spreadsheet's file, although one is unplugged half-way",
  async () => {
    useMadeUpBase();
    const site = await openSite("ten");
    const bench = new RadioBench(site.folder, "esp32-c3");
    const boards = boardsOf(10);
    const [first, fifth, sixth] = [0, 4, 5].map((at) => boards[at]) as [RadioBoard, RadioBoard, RadioBoard];
    const units = join(site.folder, "units.csv");
    const run = () => site.provision(bench.computer, units, { ...site.wifi, port: SOCKET });
    bench.plug(first);

    writeFileSync(units, sheetOf([...NUMBERS.slice(0, 9), 3].map(idOf)));
    await expect(run()).rejects.toThrow("Row 11: The id lift-03 is in row 4 already");
    expect([first.rom.flash.every((byte) => byte === 0xff), site.logins(), site.gateway().devices()]).toEqual(
      [true, [], []],
    );

    // The fifth is pulled when it has just got its password. The second comes twice, and the fifth again at the end.
    writeFileSync(units, sheetOf(NUMBERS.map(idOf)));
    await expect(
      site.provision(bench.computer, units, { ...site.wifi, port: "tcp://127.0.0.1:1" }),
    ).rejects.toThrow("Add --once or --id");
    const queue = [1, 2, 1, 3, 4, 6, 7, 8, 9, 4].map((at) => boards[at] as RadioBoard);
    fifth.onSaved = () => {
      fifth.onSaved = () => {};
      bench.swapFor(sixth);
    };
    const running = run();
    // The person at the bench reads the output, and takes the next board when one is done.
    let seen = 0;
    const person = setInterval(() => {
      const done = vi
        .mocked(process.stdout.write)
        .mock?.calls.filter(([text]) => /is online with/.test(String(text)));
      if (done === undefined || done.length === seen || queue.length === 0) return;
      seen = done.length;
      bench.swapFor(queue.shift() as RadioBoard);
    }, 10);
    const said = await running.finally(() => clearInterval(person));
    expect(said).toMatch(/good$/);
    expect(said).toContain("lift-05 is not finished. The board was unplugged.");
    expect(said).toContain(
      "lift-02 is set up already, and is online with lift 1.0.0 for the revision a. Nothing was changed.",
    );
    expect(boards.map(({ saves }) => saves)).toEqual([1, 1, 1, 1, 2, 1, 1, 1, 1, 1]);

    // Every board keeps its login, and the gateway its registrations.
    await site.restart();
    for (const board of boards) board.start();
    await until(
      "all are online",
      () =>
        site
          .gateway()
          .devices()
          .filter(({ state }) => state === "online").length === 10,
    );
    expect(
      site
        .gateway()
        .devices()
        .map(({ id, chipId = "", revision, tags, label }) => {
          const { reported, tables } = site.gateway().shadow(id);
          return [id, BigInt(`0x${chipId}`), revision, tags, label, reported.start, tables?.probe?.reported];
        }),
    ).toEqual(
      boards.map(({ chipId }, at) => [
        idOf(at + 1),
        chipId,
        at % 3 === 2 ? "b" : "a",
        [`kunde-${at % 2}`, "lift"],
        `=Süd ${at + 1}`,
        200.5 + at,
        { first: Number(`0.1${at}`), second: Number(`0.5${at}`) },
      ]),
    );
    expect(site.records().map(({ id, outcome }) => `${id} ${outcome}`)).toEqual(
      [...NUMBERS, 5].map((number, at) => `${idOf(number)} ${at === 4 ? "failed" : "provisioned"}`),
    );
    expect(site.records()[2]).toMatchObject({
      serial: "84:f7:03:00:00:03",
      base: "id, ESP-IDF v5.5",
      revision: "b",
      label: "'=Süd 3",
      version: "1.0.0",
    });
    for (const secret of [NETWORK.password, ...boards.map(({ settings }) => settings?.[5] ?? "")])
      expect(said + site.recordText()).not.toContain(secret);
    const logins = site.logins();
    expect([await run(), site.logins()]).toEqual([
      expect.stringMatching(/10 of 10 units are set up.*good$/s),
      logins,
    ]);
  },
  600_000,
);

test("an id keeps its board, and a board its id, until somebody replaces or removes it", async () => {
  useMadeUpBase();
  const site = await openSite("one");
  const bench = new RadioBench(site.folder, "esp32-c3");
  const [old, spare] = boardsOf(2) as [RadioBoard, RadioBoard];
  const run = (options: Partial<ProvisionCommandOptions>, given = {}) =>
    site.provision(
      bench.computer,
      undefined,
      { ...site.wifi, port: SOCKET, id: "pit", revision: "b", set: ["start=2.5 m"], ...options },
      given,
    );
  // A board is erased when it gets its id, and never again.
  const savedAt = old.rom.flash.length - 1;
  old.rom.flash[savedAt] = 0;
  bench.plug(old);
  await expect(run({}, { password: "short" })).rejects.toThrow("8 to 63");
  expect(await run({})).toMatch(/pit is the board 84:f7:03:00:00:01.*good$/s);
  expect(old.rom.flash[savedAt]).toBe(0xff);
  old.rom.flash[savedAt] = 0;
  await site.cli.prints("shadow set pit start=99", "start");
  const before = [site.logins(), site.recordText(), old.saves];
  expect(await run({})).toMatch(/Nothing was changed.*good$/s);
  expect(await run({ set: ["start=1"] })).toMatch(/with other values.*bad$/s);
  expect(await run({ id: "well" })).toMatch(/is pit already.*bad$/s);
  bench.plug(spare);
  expect(await run({})).toMatch(/pit is the board 84:f7:03:00:00:01 already.*--replace.*bad$/s);
  expect([site.logins(), site.recordText(), old.saves, spare.isRunning]).toEqual([...before, false]);
  expect([site.gateway().shadow("pit").reported.start, old.rom.flash[savedAt]]).toEqual([99, 0]);

  expect(await run({ replace: true })).toMatch(/It replaces the board 84:f7:03:00:00:01.*good$/s);
  expect(site.gateway().devices()).toMatchObject([
    { id: "pit", chipId: "000002000003F784", reported: { start: 250 } },
  ]);
  expect(site.logins()[0]?.hash).not.toBe(Object(before[0])[0].hash);
  await site.cli.prints("device revoke pit", "revoked");
  await until("it is locked out", () => site.gateway().device("pit")?.state !== "online");
  await site.cli.prints("device remove pit", "removed");
  expect(await run({ id: "well" })).toMatch(/well is the board 84:f7:03:00:00:02.*good$/s);
}, 600_000);

test("tags and settings wait for a device's first connection, also over a restart", async () => {
  const site = await openSite("early");
  const { prints, fails, shows } = site.cli;
  await fails("device tag north pit", 'There is no device "pit"');
  await fails("shadow set pit start=250", "DEVICE_UNKNOWN");
  const secret = await prints("device add pit", /once\): (\S+)/);
  await fails("device tag north pit pti", 'There is no device "pti"');
  await prints("device tag south pit", "waits for the first connection of pit");
  await prints("device tag west pit", "tag:west");
  await prints("device untag south pit", "no longer");
  await prints('shadow set pit start=301 strat=3 probe={"first":0.12,"second":0.5}', "has not connected yet");
  await site.restart();
  await prints("device registrations", /pit +tag:west start=301 strat=3 probe=/);
  expect(site.gateway().devices()).toEqual([]);

  const [board] = boardsOf(1) as [RadioBoard];
  board.rom.flash.set(builds[0]?.bytes ?? []);
  const ca = readFileSync(join(site.folder, "data/authority.pem"), "utf8");
  board.settings = [
    NETWORK.name,
    NETWORK.password,
    `mqtts://${site.wifi.gateway}`,
    "home",
    "pit",
    secret,
    ca,
  ];
  board.start();
  await shows("device registrations", /pit did not get .* from 0 to 300, not 301/);
  await prints("device registrations", /not 301\.\n[^\n]* setting "strat"\. Did you mean "start"\?[^\n]*\n$/);
  expect(site.gateway().shadow("pit").desired.strat).toBe(3);
  await prints("shadow set pit prob=1", 'setting "prob". Did you mean "probe"?');
  expect(await tardi(`shadow set pit strat=null prob=null --config ${site.config}`)).not.toMatch(
    /setting|exit/,
  );
  await shows("shadow get pit", 'probe={"first":0.12,"second":0.5}');
  expect(site.gateway().device("pit")).toMatchObject({ tags: ["west"], reported: { start: 120 } });
}, 600_000);

test("a dry run names the rows whose ids are in use, or says that it could not ask", async () => {
  const site = await openSite("dry");
  await site.cli.prints("device add pit", "once");
  const units = join(site.folder, "units.csv");
  writeFileSync(units, sheetOf(["pit", "well"]));
  const { computer } = new RadioBench(site.folder, "esp32-c3");
  const run = (options = {}) => site.provision(computer, units, { board: "pico", dryRun: true, ...options });
  expect(await run()).toMatch(/\npit has a device password already. The real run leaves it out.*\ngood$/);
  expect(await run({ id: "pit", replace: true })).toContain("The real run replaces it.");
  expect(await run({ data: join(site.folder, "unused") })).toMatch(
    /well.*has not checked.*No gateway runs.*good$/s,
  );
});

test("a Pico W gets the firmware that its release carries", async () => {
  const site = await openSite("pico-w");
  const bench = new RadioBench(site.folder, "pico-w");
  const release = join(site.folder, "lift-w.wasm");
  const bytes = Buffer.from("the firmware of a Pico W ".repeat(400));
  const [board] = boardsOf(1, [{ ...(builds[1] as KnownBuild), bytes }]) as [RadioBoard];
  const options = { ...site.wifi, board: "pico-w", id: "pit", revision: "b", set: ["start=250"] };
  bench.plug(board);
  await expect(site.provision(bench.computer, undefined, options)).rejects.toThrow(
    "--board pico-w --factory",
  );
  const part = await factoryPartOf(wifiBoard("pico-w") as WifiBoard, { bytes, from: "firmware.bin" });
  writeFileSync(
    release,
    await makeRelease(revisions.slice(1), { ...TERMS, boards: ["pico-w"], factory: [part] }),
  );
  expect(await site.provision(bench.computer, undefined, options, { release })).toMatch(
    /pit is the board usb:000001000003F784.*good$/s,
  );
  expect(await site.provision(bench.computer, undefined, options, { release })).toMatch(
    /Nothing was changed.*good$/s,
  );
  expect([board.saves, site.gateway().device("pit")?.reported?.start]).toEqual([1, 250]);
}, 600_000);

test("a release for the factory has a classic ESP32's boot loader where its ROM looks for it", async () => {
  const [board, build] = [wifiBoard("esp32") as WifiBoard, join(scratch, "build")];
  const bytes = Buffer.from(`firmware ${firmwareLabel("esp32", revisions[0] as BuiltApp)}`);
  const partOf = () => factoryPartOf(board, { bytes, from: join(build, "firmware.bin") });
  await expect(partOf()).rejects.toThrow("needs bootloader/bootloader.bin");
  for (const folder of ["bootloader", "partition_table"]) mkdirSync(join(build, folder), { recursive: true });
  writeFileSync(join(build, "bootloader/bootloader.bin"), "loader");
  writeFileSync(join(build, "partition_table/partition-table.bin"), partitionTable());
  const file = await makeRelease(revisions.slice(0, 1), {
    ...TERMS,
    boards: ["esp32"],
    firmware: bytes,
    factory: [await partOf()],
  });
  const make = await imageMaker({ ...readRelease(file), file }, { board: "esp32", revision: "a" });
  const flash = Buffer.alloc(0x12_0000);
  for (const part of Object(await make()).parts) flash.set(part.bytes, part.address);
  expect([flash.indexOf("loader"), flash.indexOf(partitionTable()), flash.indexOf(bytes)]).toEqual([
    0x1000, 0x8000, 0x1_0000,
  ]);
  await expect(make(true)).rejects.toThrow("cannot enrol");
});

test("a blank Pico runs a flashed release", async () => {
  const leftOver = new Uint8Array(2 ** 21).fill(0xff).with(0x1f_e000, 0);
  const desk = new Desk(join(scratch, "flash"), { board: "pico", flash: leftOver });
  const { computer } = desk;
  const flash = (options: object) =>
    outputOf(() => desk.during(flashReleaseCommand(RELEASE, { board: "pico", ...options }, computer)));
  await desk.during(new Promise<void>((resolve) => computer.clock.alarm(1000, resolve)));
  await expect(flash({})).rejects.toThrow("Add --revision a");
  await expect(flash({ revision: "b", trust: "0".repeat(64) })).rejects.toThrow("is signed by the key");
  expect(await flash({ revision: "b" })).toContain("lift 1.0.0+hw.b is flashed, and the board answers");
  expect(desk.pico.flashImage()[0x1f_e000]).toBe(0);
  expect(await flash({ revision: "a", erase: true })).toContain(
    "lift 1.0.0+hw.a is flashed, and the board answers",
  );
  expect(desk.pico.flashImage()[0x1f_e000]).toBe(0xff);
}, 600_000);

test("a blank Pico becomes an enrolled device at the gateway's cable", async () => {
  const desk = new Desk(join(scratch, "desk"), { board: "pico", flash: new Uint8Array(0) });
  const machine = systemMachine();
  const connections = { ...machine.connections, serialPorts: async () => desk.computer.ports };
  const site = await openSite("pico", `enrolment: { token: ${"k7".repeat(20)} }`, {
    ...machine,
    connections,
  });
  // The gateway lives in real time, so the command must too.
  const computer = { ...desk.computer, clock: machine.clock };
  await desk.during(new Promise<void>((resolve) => desk.computer.clock.alarm(1000, resolve)));
  const run = () =>
    desk.during(
      site.provision(computer, undefined, {
        board: "pico",
        id: "pit",
        revision: "b",
        tag: ["North"],
        set: ["start=250", "probe.first=0.12", "probe.second=0.52"],
      }),
    );
  expect(await run()).toMatch(/pit is the board usb:.*good$/s);
  const { boots } = desk.pico;
  expect(await run()).toMatch(/Nothing was changed.*good$/s);
  expect([desk.pico.boots, site.logins(), site.gateway().shadow("pit").tables?.probe?.reported]).toEqual([
    boots,
    [],
    { first: 0.12, second: 0.52 },
  ]);
  expect(site.gateway().devices()).toMatchObject([
    {
      id: "pit",
      board: "pico",
      revision: "b",
      tags: ["north"],
      reported: { start: 250 },
      firmware: { keyId: site.records()[0]?.key },
    },
  ]);
}, 600_000);

// peers/cdc-acm.test.ts flashes and starts an ESP32 at such a port in the short run.
test.runIf(IS_HUNT)(
  "an ESP32 is set up at a port that cannot send a break",
  async () => {
    const site = await openSite("acm");
    const [board] = boardsOf(1) as [RadioBoard];
    const { path, runNode } = await plugIntoAcm(board.rom, board);
    const record = join(site.folder, "provisioned.csv");
    const unit = { id: "lift-01", revision: "a", board: "esp32-c3", port: path };
    const options = JSON.stringify({ ...site.wifi, ...unit, tls: true, config: site.config, record });
    const ran = await runNode(["test/support/boards/provision-once.ts", RELEASE, options, NETWORK.password]);
    expect(ran).toMatchObject({ code: 0, stdout: expect.stringContaining("is online with") });
  },
  120_000,
);
