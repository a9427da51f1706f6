// @module-tag slow
// @module-tag release
// @needs gcc mbedtls openssl
/** Which apps get large tables, what the others are told, and such an app in a C component with MQTT over TLS. */

import { expect, onTestFinished, test } from "vitest";
import { usesLargeTables } from "../../../boards/definitions/app-limits.ts";
import { type WifiBoard, wifiBoard } from "../../../boards/definitions/targets.ts";
import { VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { ANY_BOARD } from "../../../boards/toolchain/component/app-component.ts";
import { withFirstApp } from "../../../boards/toolchain/component/first-app.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { buildFirmware } from "../../../host/exports/testing.ts";
import { factsIn } from "../../../protocols/app-data.ts";
import { isOfLargeTables, TableReceiver } from "../../../protocols/large-tables.ts";
import { decodeMessage, encodeMessage } from "../../../protocols/message.ts";
import type { Message, Shadow } from "../../../protocols/messages.generated.ts";
import { systemModule } from "../../support/boards/board-rig.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { certificateAuthority } from "../../support/certificates.ts";
import { linuxBoard } from "../../support/component/networked.ts";
import { LOGIN, SITE, startTlsSite } from "../../support/gateway/tls-site.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { until } from "../../support/until.ts";
import { KEY } from "../../support/updates/releases.ts";

const write = appWriter();
const LARGE = { layout: "large" };
const appWith = (body: string, manifest = {}): string =>
  write(
    [
      'import { commandArgument, metric, onCommand, sendBatch, stateNumber, stored } from "tardigrade/firmware";',
      `export function setup(): void { ${body} }`,
    ],
    { language: "assemblyscript", ...manifest },
  );
const times = (count: number, call: string): string =>
  `for (let n = 0; n < ${count}; n++) { const name = "n" + n.toString(); ${call}; }`;
const metrics = (count: number): string => times(count, 'metric(name, "V").record(n)');
const build = (body: string, manifest = {}, board = "virtual") =>
  buildApp({ path: appWith(body, manifest), board, isDraft: true });

test("an app gets large tables only if it needs them or asks for them", async () => {
  expect(usesLargeTables((await build(metrics(16), LARGE)).wasm)).toBe(false);
  expect(usesLargeTables((await build(metrics(1), { ...LARGE, tables: "large" })).wasm)).toBe(true);
  const hosted = await buildApp({
    path: appWith(metrics(17)),
    board: "virtual",
    pins: ANY_BOARD,
    isDraft: true,
  });
  expect(usesLargeTables(hosted.wasm)).toBe(true);
  const labelled = times(9, `stateNumber(name, 0).label("${"x".repeat(50)}")`);
  expect(usesLargeTables((await build(labelled, LARGE)).wasm)).toBe(true);
});

test("the build names the limit, and the boards that have more room", async () => {
  await expect(build(metrics(17))).rejects.toThrow(/app.ts:2: .* at most 16 metrics.*"layout": "large"/);
  const asked = { ...LARGE, tables: "large" };
  await expect(build("", asked, "microbit")).rejects.toThrow(/microbit has no room/);
  await expect(build("", { tables: true })).rejects.toThrow(/"tables" must be "large"/);
  const beyond = `${metrics(65)} onCommand("go", () => 0); ${times(9, "commandArgument(name, 0, 1)")}`;
  await expect(build(beyond, asked)).rejects.toThrow(
    /at most 64 metrics.*at most 8 arguments in one command/s,
  );
});

test("a Wi-Fi board's large app is refused for a classic Pico and for a ready base", async () => {
  const app = await build(metrics(17), { board: "esp32-c3" });
  await expect(makeRelease(app, { key: KEY, sequence: 1, boards: ["pico"] })).rejects.toThrow(
    /no room in this layout/,
  );
  const board = wifiBoard("esp32-c3") as WifiBoard;
  await expect(withFirstApp(new Uint8Array(), app, { board, bytesMax: 1e6 })).rejects.toThrow(
    /Leave out --base/,
  );
});

test("a small app can label its metrics and commands too", async () => {
  const source = [
    'import { command, metric } from "tardigrade/app";',
    'export function setup() { metric("a", "V"); metric("b", "V", { label: "Mains" }); command("go", {}, () => 1, { label: "Start" }); }',
  ];
  const { gateway } = await (await buildFirmware(write(source, { language: "typescript" }))).start();
  expect(gateway.device().metrics.map(({ label }) => label)).toEqual([undefined, "Mains"]);
  expect(gateway.device().commandLabels).toEqual({ go: "Start" });
});

/** Boots the app, and returns its first report and its journal. */
async function firstReport(path: string, journal: ReadonlyMap<number, bigint> = new Map()) {
  const { wasm, manifest, capabilities } = await buildApp({ path, board: "virtual", isDraft: true });
  const sent: Message[] = [];
  const board = new VirtualBoard({
    id: "meter",
    system: await systemModule(),
    image: { ...manifest, capabilities, app: new WebAssembly.Module(wasm) },
    journal,
    clock: { monotonicMs: () => 0, alarm: () => () => {} },
    random: () => 1,
    link: { kind: "message", send: (bytes) => sent.push(Object(decodeMessage(bytes)).message) > 0 },
  });
  board.powerOn();
  board.setLink(true);
  const receiver = new TableReceiver();
  let report: Shadow | undefined;
  for (const message of sent) {
    const step = isOfLargeTables(message) ? receiver.take(message, 0) : undefined;
    if (step?.type === "send") board.receive(encodeMessage(step.message));
    if (step?.type !== "deliver") continue;
    // A board that is held reports its states.
    if (step.message.kind === "hello") board.receive(encodeMessage({ kind: "hold", ms: 1000 }));
    else report = step.message;
  }
  return { report: report as Shadow, journal: board.journal() };
}

test("the last entries find an earlier version's stored numbers, and say that they are kept or waiting", async () => {
  const { journal } = await firstReport(appWith('stored("n3", 0).set(30); stored("n39", 0).set(390);'));
  const source = [
    'import { setting, Switch } from "tardigrade/app";',
    'export function setup() { for (let n = 0; n < 40; n++) setting("n" + n, 1, { wasStoredAs: "n" + n });',
    'new Switch("fan", 6, { offLevel: "low" });',
    'new Switch("pump", 7, { offLevel: "low", minOffMs: 9000 }).write(true); }',
  ];
  const { report } = await firstReport(write(source, { language: "typescript", board: "pico-w" }), journal);
  expect(report.entries.filter(({ value }) => Number(value) > 1)).toEqual([
    { key: "n3", value: 30 },
    { key: "n39", value: 390 },
  ]);
  expect(factsIn(report)).toMatchObject({ kept: new Set(["fan", "pump"]), waiting: new Set(["pump"]) });
});

test.runIf(IS_HUNT)(
  "a component reports 64 metrics and 64 states over MQTT",
  { timeout: 600_000 },
  async () => {
    const authority = certificateAuthority("ours");
    const site = await startTlsSite("embedded", authority.issue("broker"));
    onTestFinished(() => site.close());
    const board = await linuxBoard(
      {
        ...LOGIN,
        site: SITE,
        ca: authority.cert,
        serverName: "localhost",
        brokers: `mqtts://127.0.0.1:${site.port}`,
      },
      appWith(`${metrics(64)} sendBatch(); ${times(64, "stateNumber(name, n).label(name)")}`),
    );
    onTestFinished(() => board.close());
    const device = () => site.gateway().device("pot");
    const isThere = () => device()?.metrics[63]?.value === 63 && device()?.reported?.n63 === 63;
    await until("the last values arrive", isThere, { limitMs: 120_000 });
    expect(device()?.takesLargeTables).toBe(true);
  },
);
