/** The real Zigbee2MQTT as a process. Its devices are frames that the test sends through zigbee-radio.ts. */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { installedFixture } from "../npm-fixture.ts";
import { until } from "../until.ts";
import type { RadioAnnouncement, RadioFrame } from "./zigbee-radio.ts";

export interface PairedDevice {
  readonly name: string;
  readonly type: "Router" | "EndDevice" | "Coordinator";
  readonly modelId?: string;
  readonly manufName?: string;
  readonly clusters: readonly number[];
}

export interface RealBridgeOptions {
  readonly folder: string;
  readonly mqttPort: number;
  /** The first has the network address 1. */
  readonly devices: readonly PairedDevice[];
  /** Further sections of its configuration.yaml. */
  readonly settings?: object;
  /** Gets each command that goes on the air, such as "1 on". */
  readonly onAir: (command: string) => void;
}

const OUTPUT_MAX = 4_000_000;
const COORDINATOR: PairedDevice = { name: "", type: "Coordinator", clusters: [] };
const longAddressOf = (address: number): string => `0x${String(address).padStart(16, "0")}`;

export class RealBridge {
  readonly #options: RealBridgeOptions;
  #child: ChildProcess | undefined;
  #output = "";

  constructor(options: RealBridgeOptions) {
    const { folder, mqttPort, devices, settings } = options;
    this.#options = options;
    const write = (name: string, ...lines: object[]): void =>
      writeFileSync(join(folder, name), lines.map((line) => JSON.stringify(line)).join("\n"));
    const paired = [COORDINATOR, ...devices].map(({ clusters, ...one }, at) => ({
      ...one,
      id: at + 1,
      nwkAddr: at,
      ieeeAddr: longAddressOf(at),
      interviewCompleted: true,
      endpoints: { 1: { epId: 1, inClusterList: clusters, outClusterList: [], clusters: {} } },
    }));
    mkdirSync(folder, { recursive: true });
    write("database.db", ...paired);
    write("configuration.yaml", {
      version: 4,
      mqtt: { server: `mqtt://127.0.0.1:${mqttPort}` },
      ota: { disable_automatic_update_check: true },
      devices: Object.fromEntries(
        devices.map(({ name }, at) => [longAddressOf(at + 1), { friendly_name: name }]),
      ),
      ...settings,
    });
  }

  /** Resolves when it has repeated its cache. */
  async start(): Promise<void> {
    const { folder, onAir } = this.#options;
    const cwd = await installedFixture("zigbee2mqtt");
    const child = fork(join(cwd, "node_modules/zigbee2mqtt/cli.js"), {
      cwd,
      silent: true,
      execArgv: ["--import", import.meta.resolve("./zigbee-radio.ts")],
      env: { ...process.env, ZIGBEE2MQTT_DATA: folder, Z2M_ONBOARD_NO_SERVER: "1", GIT_DIR: folder },
    });
    this.#child = child;
    child.on("message", (command) => onAir(String(command)));
    this.#output = "";
    for (const stream of [child.stdout, child.stderr])
      stream?.on("data", (text) => {
        this.#output = (this.#output + text).slice(-OUTPUT_MAX);
      });
    await this.logs("Zigbee2MQTT started");
  }

  /** Resolves when its log has this text. */
  logs(text: string): Promise<void> {
    const hasLogged = (): boolean => {
      if (this.#child?.exitCode !== null)
        throw new Error(`Zigbee2MQTT has ended: ${this.#output.slice(-2000)}`);
      return this.#output.includes(text);
    };
    return until(`Zigbee2MQTT logs "${text}"`, hasLogged, { limitMs: 120_000 });
  }

  /** Writes its saved cache, as its timer does every five minutes. The first state is that of the first device. */
  saveCache(states: readonly object[]): void {
    const cache = Object.fromEntries(states.map((state, at) => [longAddressOf(at + 1), state]));
    writeFileSync(join(this.#options.folder, "state.json"), JSON.stringify(cache));
  }

  /** SIGTERM lets it save its cache. */
  async stop(signal: "SIGTERM" | "SIGKILL" = "SIGKILL"): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (child?.kill(signal)) await once(child, "exit");
  }

  /** The frame is lost while the bridge does not run. */
  send(frame: RadioFrame | RadioAnnouncement): void {
    this.#child?.send(frame, () => undefined);
  }

  announce(address: number): void {
    this.send({ nwkAddress: address, eui64: longAddressOf(address) });
  }
}
