// @module-tag slow
/** `tardi flash` and `tardi wifi` at an emulated Pico's USB port, and a real gateway beyond its Wi-Fi. */

import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { PICO_BOARDS, type PicoName } from "../../../boards/definitions/definition.ts";
import { flashOf } from "../../../boards/toolchain/image/uf2.ts";
import { deviceAdd, deviceRekey } from "../../../host/cli/access/access-commands.ts";
import { flashCommand } from "../../../host/cli/boards/flash-command.ts";
import { wifiForget, wifiSet, wifiStatus } from "../../../host/cli/wifi/commands.ts";
import { loadConfig } from "../../../host/config/load.ts";
import { BoardSession } from "../../../host/develop/board-check/session.ts";
import { askWhatItRuns, verdictOn } from "../../../host/develop/flash/ask-board.ts";
import { flashAndAttach } from "../../../host/develop/flash/flash-and-attach.ts";
import { openLink, usbBoard } from "../../../host/develop/usb-boards.ts";
import { UNPROVEN_MAX, WifiListener } from "../../../host/io/devices/wifi-listener.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { runGateway } from "../../../host/server/run-gateway.ts";
import { connectByKey, Desk, GATEWAY_HOST } from "../../support/boards/desk.ts";
import { nativeBuild, PICOS } from "../../support/boards/pico-target.ts";
import { CONFORM } from "../../support/boards/ticks.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { until } from "../../support/until.ts";
import { BROKEN_APP } from "../../support/updates/releases.ts";

const PASSWORD = "correct horse";
let folder = "";
let said: string[] = [];

beforeEach(() => {
  said = [];
  for (const stream of [process.stdout, process.stderr])
    vi.spyOn(stream, "write").mockImplementation((text) => said.push(String(text)) > 0);
});
afterEach(() => {
  vi.restoreAllMocks();
});

async function deskWith(app?: string, board: PicoName = "pico"): Promise<Desk> {
  folder = mkdtempSync(join(tmpdir(), "tardigrade-cable-"));
  const desk = new Desk(folder, {
    board,
    flash: app ? flashOf(PICOS[board], await nativeBuild(app, board)) : new Uint8Array(0),
  });
  desk.module.networks.set("Barn", PASSWORD);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  await desk.during(new Promise<void>((resolve) => desk.computer.clock.alarm(1000, resolve)));
  return desk;
}

test.for(PICO_BOARDS)(
  "a new %s is flashed, then again without its button, and its link outlives a reset",
  async (board) => {
    const desk = await deskWith(undefined, board);
    const { computer, pico } = desk;
    const flash = (app: string) =>
      desk.during(flashCommand(app, { board }, computer).then(({ port }) => port()));
    const port = await flash("blink");
    expect(said.join("")).toMatch(/blink \S+ is flashed, and the board answers that it runs it/);
    expect(BigInt(port.replace("usb:", "0x"))).toBe(pico.chipId);
    await expect(flash("absent.ts")).rejects.toThrow("There is no file");
    const other = { board: board === "pico" ? "pico2" : "pico" };
    await expect(flashCommand("blink", other, computer)).rejects.toThrow(`Use --board ${board}.`);
    expect(pico.state).toBe("running");
    expect(await flash(CONFORM)).toBe(port);
    const session = new BoardSession({
      stream: await openLink(computer, port),
      clock: computer.clock,
      firstId: 1,
    });
    const starts = (count: number) =>
      desk.during(
        session.until(
          10_000,
          () => session.lines.filter((line) => line.startsWith("ready")).length === count,
        ),
      );
    expect(await starts(1)).toBe(true);
    pico.reset("watchdog");
    expect(await starts(2)).toBe(true);
    session.close();
  },
);

test("a flash keeps the board's settings, unless it erases", async () => {
  const desk = await deskWith(CONFORM);
  const { computer, pico } = desk;
  const at = PICOS.pico.flash.wifi?.offset ?? 0;
  pico.powerCut();
  pico.flashWrite(Uint8Array.from(pico.flashImage()).fill(7, at, at + 1));
  pico.powerOn();
  await desk.during(new Promise<void>((resolve) => computer.clock.alarm(1000, resolve)));
  const flash = async (erase: boolean) => {
    await desk.during(flashCommand("blink", { board: "pico", erase, json: true }, computer));
    return [pico.flashImage()[at], JSON.parse(said.at(-1) ?? "").answer.name];
  };
  expect([await flash(false), await flash(true)]).toEqual([
    [7, "blink"],
    [0xff, "blink"],
  ]);
});

test("a board whose app has crashed says so, and a new flash ends that", async () => {
  const desk = await deskWith(BROKEN_APP);
  const { computer } = desk;
  await desk.during(new Promise<void>((resolve) => computer.clock.alarm(5000, resolve)));
  const port = async () => (await usbBoard(computer, undefined)) ?? "";
  const answer = await desk.during(askWhatItRuns(computer, "pico", port));
  expect(() => verdictOn(answer, { name: "x", version: "1.0.0", ...answer })).toThrow(/crashed|stopped/);
  await desk.during(flashCommand("blink", { board: "pico" }, computer));
  expect(said.at(-1)).toContain("the board answers that it runs it");
});

test("a board that has just been flashed is attached by its own USB port", async () => {
  const desk = await deskWith();
  const { computer, pico } = desk;
  const { title, stream } = await desk.during(
    flashAndAttach(computer, undefined, (choice) =>
      flashCommand(CONFORM, { board: "pico", ...choice }, computer),
    ),
  );
  expect(BigInt(title.replace("the Pico at usb:", "0x"))).toBe(pico.chipId);
  const session = new BoardSession({ stream, clock: computer.clock, firstId: 1 });
  await desk.during(session.open(10_000));
  expect(session.hello?.app).toBe("conform");
  session.close();
});

test("a serial adapter is closed again if flashing fails", async () => {
  const { computer } = await deskWith();
  const close = vi.fn();
  computer.ports.open = async () => ({ close }) as never;
  await expect(flashAndAttach(computer, "COM7", () => Promise.reject(new Error("no drive")))).rejects.toThrow(
    "no drive",
  );
  expect(close).toHaveBeenCalledOnce();
});

test("what is wrong or in doubt is refused, and the board runs on", async () => {
  const { computer, pico } = await deskWith(CONFORM);
  const set = (change: object, answers = [PASSWORD, "x".repeat(43)]) =>
    wifiSet(
      "pump",
      { network: "Barn", gateway: GATEWAY_HOST, tls: true, ...change },
      computer,
      async () => answers,
    );
  await expect(set({ network: "a\r\nAT" })).rejects.toThrow("no control characters");
  await expect(set({ gateway: `tcp://${GATEWAY_HOST}` })).rejects.toThrow("HOST:PORT");
  await expect(set({ gateway: "localhost" })).rejects.toThrow("the board itself");
  await expect(set({}, ["short", "x".repeat(43)])).rejects.toThrow("8 to 63");
  await expect(set({}, [PASSWORD, PASSWORD])).rejects.toThrow("tardi device add pump");
  await expect(set({ port: "usb:00" })).rejects.toThrow("No Pico with an app is at usb:00");
  const [one] = await computer.ports.list();
  computer.ports.list = async () => ["A", "B"].map((path) => ({ ...one, path, serialNumber: path }));
  await expect(set({})).rejects.toThrow("usb:A, usb:B. Name one with --port");
  expect([pico.state, pico.boots]).toEqual(["running", 1]);
  const twice = "serial: [{ port: COM1, device: pump }]\nwifi: { host: 127.0.0.1, devices: [pump] }";
  expect(() => loadConfig(twice, "tardigrade.yaml")).toThrow("is already configured on another link");
});

test.each([
  [true, "pico"],
  [false, "pico2"],
] as const)(
  "over Wi-Fi a board serves a gateway as the device whose password it has (TLS: %s, %s)",
  async (tls, board) => {
    const desk = await deskWith(CONFORM, board);
    const data = join(folder, "data");
    const port = await freePort();
    const config = `
data: ${data}
mqtt: { port: ${await freePort()} }
http: { port: ${await freePort()} }
store: { segmentMb: 1, retentionMb: 16, state: memory }
log: { level: silent }
wifi: { host: 127.0.0.1, port: ${port}, tls: ${tls}, devices: [pump, fan] }`;
    const secrets = new Map<string, string>();
    for (const device of ["pump", "fan"]) {
      await deviceAdd(device, { data, json: true });
      secrets.set(device, JSON.parse(said.pop() ?? "").password);
    }
    const set = (device: string) => {
      const answers = [PASSWORD, secrets.get(device) ?? ""];
      const options = { network: "Barn", gateway: `${GATEWAY_HOST}:${port}`, tls, board };
      return desk.during(wifiSet(device, options, desk.computer, async () => answers));
    };
    const status = () => desk.during(wifiStatus({}, desk.computer));
    await expect(set("pump")).rejects.toThrow("gateway not reached");
    const running = await runGateway(loadConfig(config, "tardigrade.yaml"));
    onTestFinished(() => running.close());
    const { gateway } = running;
    const reports = (device: string) =>
      desk.during(
        until(`${device} reports`, () => (gateway.device(device)?.counts.readings ?? 0) > 0, {
          limitMs: 90_000,
        }),
      );
    await reports("pump");
    expect(await desk.during(gateway.command("pump", { name: "runs", args: {} }))).toMatchObject({
      result: 1,
    });

    await deviceRekey("pump", { data });
    await desk.during(until("it is refused", () => desk.console.endsWith("gateway refuses\r\n")));
    await expect(status()).rejects.toThrow("the device's password");
    // The same chip: at a cable it would stay the pump.
    await set("fan");
    await reports("fan");
    expect(said.at(-1)).toContain("online");

    const holdsPassword = () => Buffer.from(desk.pico.flashImage()).includes(PASSWORD);
    expect(holdsPassword()).toBe(true);
    await desk.during(wifiForget({ board }, desk.computer));
    await desk.during(until("it runs again", async () => (await desk.computer.ports.list()).length > 0));
    await expect(status()).rejects.toThrow("Wi-Fi: off");
    expect(holdsPassword()).toBe(false);
    for (const secret of [PASSWORD, ...secrets.values()])
      expect(said.join() + desk.console).not.toContain(secret);
  },
);

test("callers that prove nothing are bounded in number and time, and displace no board", async () => {
  const port = await freePort();
  const clock = Object.assign(new ManualClock(), { wallMs: () => 0 });
  const refused: string[] = [];
  const keyOf = (device: string) => (device === "pump" ? "key" : undefined);
  const listener = new WifiListener({
    host: "127.0.0.1",
    port,
    tls: true,
    clock,
    keyOf,
    onRefused: (device) => refused.push(device),
  });
  await listener.listen();
  onTestFinished(() => listener.close());
  const call = (identity: string, key: string) =>
    connectByKey(port, { identity, key })
      .on("error", () => {})
      .resume();
  const board = call("pump", "key");
  const stream = await listener.accept("pump");
  await once(call("pump", "other"), "error");
  await once(call("fan", "key"), "error");
  await until("both are told", () => refused.length === 2);
  expect(refused).toEqual(["pump", "fan"]);
  const idle = Array.from({ length: UNPROVEN_MAX + 1 }, () =>
    connect(port, "127.0.0.1")
      .on("error", () => {})
      .resume(),
  );
  await until("one is ended", () => idle.some(({ closed }) => closed));
  await clock.advance(15_000);
  await until("all are ended", () => idle.every(({ closed }) => closed));
  stream.write(Buffer.from("still there"));
  expect(String(await once(board, "data"))).toBe("still there");
  call("pump", "key");
  await listener.accept("pump");
  await until("its former connection ends", () => board.closed);
});
