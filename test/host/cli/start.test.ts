// @module-tag long
// @module-tag release
/**
 * The main job as a user runs it: processes, sockets and disk for real. Times here are how long it runs,
 * never what is asserted.
 */

import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { freePort } from "../../../host/io/free-ports.ts";
import { takeLock } from "../../../host/io/machine/lock-file.ts";
import { prepareBoards } from "../../../host/simulation/workloads/demo/boards.ts";
import { EarlyPage } from "../../../host/simulation/workloads/demo/early-page.ts";
import type { StartOptions } from "../../../host/simulation/workloads/demo/options.ts";
import { dialogue, runInProcess } from "../../support/command-line.ts";
import { folderWith } from "../../support/folder-with.ts";
import { MAIN, type Ran, ROOT, run } from "../../support/processes.ts";
import { WITH_SLOW } from "../../support/slow.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { SLOWDOWN, timeoutFor } from "../../support/timeout.ts";
import { V8_FLAGS } from "../../support/v8-flags.ts";

let folder = "";

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "tardigrade-test-"));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const tardi = (args: readonly string[], whenOut?: (text: string, stop: () => void) => void): Promise<Ran> =>
  run(process.execPath, [...(args[0] === "start" ? V8_FLAGS : []), MAIN, ...args], {
    cwd: folder,
    ...(whenOut ? { whenOut } : {}),
  });

const tardiHere = (...args: string[]): Promise<Ran> => runInProcess(args, folder);

const ports = async () => ["--port", `${await freePort()}`, "--http-port", `${await freePort()}`];

/** The emulated Uno needs some seconds to greet, more with counters (npm run coverage). */
const RUN_S = `${8 * SLOWDOWN}`;

describe("tardi start", () => {
  // As the first test of a run, it also compiles all of the demo's firmware.
  test("ten boards, nothing lost, nothing twice, a report", { timeout: timeoutFor(1, 180_000) }, async () => {
    const report = join(folder, "r.json");
    const ran = await tardi(["start", "--for", RUN_S, "--report", report, ...(await ports())]);
    expect(ran.stderr).toMatch(/readings produced/);
    expect(ran.code).toBe(0);
    const { boards, telemetry, firmata, commands, gateway, group, crash } = JSON.parse(
      readFileSync(report, "utf8"),
    );
    expect(boards).toEqual({ virtual: 10, weather: 1, pico: 1, uno: 1 });
    // Without --kill-gateway, the group runs undisturbed and nothing crashes.
    expect([group.isRight, group.cut, crash]).toEqual([true, undefined, undefined]);
    expect(firmata.stored).toBeGreaterThan(0);
    expect(firmata.forwarded).toBe(firmata.stored);
    expect(telemetry).toMatchObject({ lost: 0, duplicated: 0, droppedByDevice: 0 });
    expect(telemetry.produced).toBeGreaterThan(100);
    expect(telemetry.stored).toBe(telemetry.produced);
    expect(telemetry.forwarded).toBe(telemetry.produced);
    expect(commands.acked).toBeGreaterThan(0);
    expect(gateway).toMatchObject({ restarts: 0, rssMb: expect.any(Number), cpuPercent: expect.any(Number) });
  });

  /** Without an end, and in a group of its own, as a terminal starts it. */
  async function watched(more: readonly string[]) {
    const [port, http] = [await freePort(), await freePort()];
    const small = ["--virtual", "1", "--pico", "0", "--no-uno", "--no-weather"];
    const args = [MAIN, "start", ...small, "--port", `${port}`, "--http-port", `${http}`, ...more];
    const child = spawn(process.execPath, args, {
      cwd: folder,
      detached: true,
      stdio: ["ignore", "ignore", "pipe"],
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    let said = "";
    child.stderr.on("data", (chunk) => (said += chunk));
    // Only when its children have let go of the output too.
    const closed = once(child, "close");
    await expect.poll(() => said, { timeout: 100_000 }).toMatch(/^produced/m);
    const get = async (path: string) =>
      JSON.parse(await (await fetch(`http://127.0.0.1:${http}/api/${path}`)).text());
    return { group: -(child.pid as number), closed, get, said: () => said };
  }

  test("without an end it shows what its firmware touches, and counts at Ctrl-C", async () => {
    const { group, closed, get, said } = await watched(["--no-group"]);
    const [{ id }] = (await get("firmware")).releases;
    expect((await get(`releases/${id}/inspection`)).picture).toContain(">pin 3<");
    process.kill(group, "SIGINT");
    expect((await closed)[0], said()).toBe(0);
    expect(said()).toMatch(/readings produced/);
  });

  // It compiles two more apps, and replays one.
  test.runIf(IS_HUNT)(
    "the drill cuts the duty board and crashes an app, and its closing lines explain both",
    {
      timeout: timeoutFor(1, 180_000),
    },
    async () => {
      const report = join(folder, "drill.json");
      const data = join(folder, "drill");
      const { group, closed, said } = await watched([
        "--kill-gateway",
        "8",
        "--data",
        data,
        "--report",
        report,
      ]);
      await expect.poll(said, { timeout: 100_000 }).toMatch(/pump on duty pumps-0\d, pumps-0\d has no power/);
      process.kill(group, "SIGINT");
      expect((await closed)[0], said()).toBe(0);
      expect(said()).toMatch(
        /cut the power of pumps-0\d.* pumps-0\d started the standby pump [1-9]\.\d s later/,
      );
      const { crash, commands } = JSON.parse(readFileSync(report, "utf8"));
      const failed = Object.values<number>(commands.failed).reduce((sum, count) => sum + count, 0);
      expect(commands.acked + failed).toBe(commands.sent);
      const story = /stage is 0.*app\.ts:7: Cannot read properties of undefined.*The replay is exact/s;
      expect(said()).toMatch(story);
      // The printed command still works when the demo and its gateway have ended.
      const [, command = ""] = /To replay it yourself: tardi (.*)/.exec(said()) ?? [];
      expect(command).toContain(crash.recording);
      await dialogue().prints(command, story);
    },
  );

  test("the dashboard answers while the firmware is compiled, and a cached app needs no such page", async () => {
    const cwd = folderWith({
      "app.ts": "export function setup(): void {}",
      "app.json": '{ "name": "idle", "version": "1.0.0", "language": "assemblyscript", "capabilities": [] }',
    });
    const [port, httpPort] = [await freePort(), await freePort()];
    const options = {
      app: join(cwd, "app.ts"),
      site: "home",
      port,
      httpPort,
      pico: 0,
      for: 1,
    } as StartOptions;
    vi.stubEnv("TARDIGRADE_CACHE", join(cwd, "cache"));
    const { argv } = process;
    process.argv = [process.execPath, MAIN];
    const page = new EarlyPage(options, cwd);
    onTestFinished(async () => {
      process.argv = argv;
      vi.unstubAllEnvs();
      await page.close();
    });
    const statuses: number[] = [];
    const look = async (): Promise<void> => {
      await page.open();
      statuses.push((await fetch(`http://127.0.0.1:${httpPort}/`)).status);
    };
    await prepareBoards(options, cwd, look);
    await prepareBoards(options, cwd, look);
    expect(statuses).toEqual([200]);
    await page.close();
    await expect(fetch(`http://127.0.0.1:${httpPort}/`)).rejects.toThrow();
    expect(readdirSync(cwd).sort()).toEqual(["app.json", "app.ts", "cache", "image"]);
  });

  test.runIf(IS_HUNT)("killed, it leaves no process behind", async () => {
    const { group, closed, get } = await watched([
      "--gateways",
      "3",
      "--for",
      "100",
      "--data",
      join(folder, "left"),
    ]);
    process.kill(group, "SIGKILL");
    await closed;
    await expect(get("info")).rejects.toThrow();
  });
});

test.runIf(WITH_SLOW)(
  "three gateways, one killed and one without its disk: all have the same, and one forwards it",
  async () => {
    const ran = await tardi([
      ...["start", "--gateways", "3", "--for", "16", "--kill-gateway", "6", "--virtual", "3"],
      ...["--pico", "0", "--no-uno", "--no-weather", "--json"],
      ...["--port", `${await freePort()}`, "--http-port", `${await freePort(3)}`],
    ]);
    const { telemetry, site, gateway } = JSON.parse(ran.stdout);
    expect(gateway.restarts).toBeGreaterThanOrEqual(1);
    expect(ran.stderr).not.toContain("does not erase a disk");
    expect(site).toEqual({ gateways: 3, different: 0 });
    expect(telemetry).toMatchObject({ lost: 0, duplicated: 0, droppedByDevice: 0 });
    expect(telemetry.produced).toBeGreaterThan(30);
    expect(telemetry.forwarded).toBe(telemetry.produced);
    expect(ran.code).toBe(0);
  },
);

describe("a gateway from the command line", () => {
  test("answers devices, shadow, command and monitor; a second one on its port or data says why it cannot start", {
    timeout: 300_000,
  }, async () => {
    const [mqtt, http] = [await freePort(), await freePort()];
    const config = join(folder, "tardigrade.yaml");
    writeFileSync(
      config,
      `site: home\ndata: ${join(folder, "data")}\nmqtt: { port: ${mqtt} }\nhttp: { port: ${http} }\nlog: { level: warn }\n`,
    );
    const at = ["--url", `mqtt://127.0.0.1:${mqtt}`];
    const image = join(folder, "image");
    expect(
      (await tardiHere("build", join(ROOT, "firmware/apps/greenhouse/app.ts"), "--out", image, "--json"))
        .code,
    ).toBe(0);
    let talk: Promise<void> | undefined;
    const gateway = await tardi(["gateway", "run", "--config", config, "--announce"], (out, stop) => {
      if (talk || !out.includes('"ready"')) return;
      talk = converse().finally(stop);
    });
    await talk;
    expect(gateway.code).toBe(0);

    async function converse(): Promise<void> {
      expect((await tardiHere("devices", ...at)).stdout).toContain("No device has connected");
      const port = await tardi(["gateway", "run", "--config", config]);
      expect(port).toMatchObject({ code: 1, stderr: expect.stringMatching(/PORT_IN_USE|LOG_LOCKED/) });
      const boards = spawn(
        process.execPath,
        [MAIN, "boards", "run", "--image", image, "--count", "2", ...at],
        { stdio: ["pipe", "pipe", "inherit"] },
      );
      await new Promise<void>((resolve) => {
        boards.stdout.on("data", (chunk: Buffer) => {
          if (/"connected":2/.test(chunk.toString())) resolve();
        });
      });
      try {
        expect(JSON.parse((await tardiHere("devices", "--json", ...at)).stdout)).toHaveLength(2);
        const { prints, fails } = dialogue(at.join(" "));
        await prints("devices", /board-01 +online +virtual +greenhouse 1\.0\.0/);
        await prints("command board-01 water seconds=2", "board-01 answered water: 2");
        await fails("command board-01 fly", /COMMAND_REJECTED.*no command of that name/);
        await fails("command nobody water", "DEVICE_UNKNOWN");
        const set = await prints("shadow set board-02 fanOnC=31.5 --json", /^(.*)$/s);
        expect(JSON.parse(set).desired).toEqual({ fanOnC: 31.5 });
        await prints("shadow get board-02", /fanOnC +31\.5/);
        expect((await tardi(["monitor", ...at])).stdout).toContain("2 of 2 devices online");
        await fails("devices --site elsewhere", /FORBIDDEN .* in site "elsewhere" .* A wrong --site/);
      } finally {
        boards.stdin.write("stop\n");
        await new Promise((resolve) => boards.once("close", resolve));
      }
    }
  });
});

describe("says what to do", () => {
  test("no broker", async () => {
    const ran = await tardi(["devices", "--url", `mqtt://127.0.0.1:${await freePort()}`]);
    expect(ran).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/BROKER_UNREACHABLE.*tardi gateway run/),
    });
  });
  test("a wrong configuration names its line", async () => {
    writeFileSync(join(folder, "bad.yaml"), "site: home\nmqt:\n  port: 1\n");
    const ran = await tardi(["gateway", "run", "--config", "bad.yaml"]);
    expect(ran).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/CONFIG_INVALID[\s\S]*bad\.yaml:2[\s\S]*mqtt/),
    });
  });
  test("beyond loopback without authentication", async () => {
    writeFileSync(join(folder, "open.yaml"), "http:\n  host: 0.0.0.0\n  tls: false\n");
    const ran = await tardi(["gateway", "run", "--config", "open.yaml"]);
    expect(ran).toMatchObject({ code: 1, stderr: expect.stringContaining("AUTH_REQUIRED") });
  });
  test("an unknown command, a wrong number, a pair that is none", async () => {
    expect((await tardi(["strat"])).stderr).toContain("Did you mean start");
    const { fails } = dialogue();
    await fails("start --virtual 0", "must be 1 to 5000");
    await fails("command a b c", "name=value");
    expect((await tardi(["--help"])).stdout).toContain("monitor");
  });
  test("doctor finds a serial port that is not there", async () => {
    const config = [
      `data: ${join(folder, "doc")}`,
      `mqtt: { port: ${await freePort()} }`,
      `http: { port: ${await freePort()} }`,
      "serial: [{ port: /dev/absent, device: pot }]",
      "firmata: [{ port: /dev/unplugged, device: uno, components: [{ name: lamp, kind: led, pin: 13 }] }]",
    ];
    writeFileSync(join(folder, "serial.yaml"), config.join("\n"));
    const { code, stdout } = await tardiHere("doctor", "--config", "serial.yaml");
    expect(code).toBe(0);
    expect(stdout).toMatch(/serialport +ok/);
    expect(stdout).toMatch(/port of pot +warning +\/dev\/absent does not exist/);
    expect(stdout).toMatch(/port of uno +warning +\/dev\/unplugged does not exist/);
  });
  test("doctor fails on a taken port, unless the gateway itself is running", async () => {
    const port = await freePort();
    writeFileSync(
      join(folder, "doctor.yaml"),
      `data: ${join(folder, "doc")}\nmqtt: { port: ${port} }\nhttp: { port: ${await freePort()} }\n`,
    );
    const fine = await tardiHere("doctor", "--config", "doctor.yaml", "--json");
    expect(fine.code).toBe(0);
    const server = createServer().listen(port, "127.0.0.1");
    const ran = await tardiHere("doctor", "--config", "doctor.yaml");
    const hasMadeFolder = existsSync(join(folder, "doc"));
    mkdirSync(join(folder, "doc"), { recursive: true });
    const lock = await takeLock(join(folder, "doc", "lock"));
    const beside = await tardiHere("doctor", "--config", "doctor.yaml");
    await lock.release();
    server.close();
    expect(ran).toMatchObject({ code: 1, stdout: expect.stringMatching(/MQTT port +failed.*is in use/) });
    expect(beside).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/MQTT port +warning.*is running/),
    });
    expect(hasMadeFolder).toBe(false);
  });
});
