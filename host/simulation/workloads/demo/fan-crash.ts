/** The drill crashes an app that has a flight recorder, and replays that crash with the command that a user would type. */
import { execFile } from "node:child_process";
import { mkdtemp } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { packageRoot } from "../../../../boards/package-files.ts";
import type { BuiltApp } from "../../../../boards/toolchain/build.ts";
import { newKeyPem, signingKey } from "../../../../boards/toolchain/release/keys.ts";
import { makeRelease } from "../../../../boards/toolchain/release/make.ts";
import type { BridgeClient } from "../../../client/bridge-client.ts";
import { uploadRelease } from "../../../client/rollout-client.ts";
import { systemClock } from "../../../io/clock.ts";
import type { Recording } from "../../../model/service/crashes.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import { askEach } from "./ask-each.ts";
import { type LateBoard, lateBoard, type SiteAddress } from "./late-board.ts";

export const FAN_APP: string = join(packageRoot(), "firmware/apps/drill/fan/app.ts");
const FAN = "fan-01";

export type CrashCount = { readonly device: string } & (
  | {
      /** What `tardi crashes replay` has printed. */
      readonly replay: string;
      /** The file of the recording, which outlasts the demo. */
      readonly recording: string;
      readonly app: string;
    }
  | { readonly failure: string }
);

export class FanCrash {
  readonly #address: SiteAddress;
  readonly #bridge: BridgeClient;
  #fan: LateBoard | undefined;

  constructor(address: SiteAddress, bridge: BridgeClient) {
    this.#address = address;
    this.#bridge = bridge;
  }

  /** Starts the board, and gives the gateway its release, in which that finds the line of a crash. */
  async open(app: BuiltApp): Promise<void> {
    const key = signingKey(newKeyPem());
    this.#fan = await lateBoard(app, { ...this.#address, id: FAN, clock: systemClock(), key: key.publicKey });
    this.#fan.board.powerOn();
    const holds = ({ firmware }: DeviceSummary): boolean => firmware !== undefined;
    await askEach(this.#bridge, [FAN], { verb: "device", holds });
    await uploadRelease(this.#bridge, await makeRelease(app, { key, sequence: 1, boards: ["virtual"] }));
  }

  /** Does what a customer might: boosts the fan, turns it off, and boosts it again. */
  async crash(): Promise<void> {
    const boost = () => this.#bridge.request("command", { device: FAN, name: "boost", args: {} });
    await boost();
    await this.#bridge.request("shadow/set", { device: FAN, desired: { stage: 0 } });
    const holds = ({ reported }: { reported: Record<string, unknown> }): boolean => reported.stage === 0;
    await askEach(this.#bridge, [FAN], { verb: "shadow/get", holds });
    await boost().catch((error: unknown) => {
      if (this.#fan?.board.figures().traps === 0) throw error;
    });
  }

  /** Saves the recording in a new folder within `parent`. */
  async replay(parent: string): Promise<CrashCount> {
    const holds = (recordings: readonly Recording[]): boolean => recordings.length > 0;
    await askEach(this.#bridge, [FAN], { verb: "recordings", holds });
    const recording = join(await mkdtemp(join(parent, "tardigrade-crash-")), `${FAN}.rec`);
    const { url, site } = this.#address;
    const args = [
      "crashes",
      "replay",
      FAN,
      "--last",
      "1d",
      "--save",
      recording,
      "--url",
      url,
      "--site",
      site,
    ];
    return promisify(execFile)(process.execPath, [process.argv[1] as string, ...args]).then(
      ({ stdout }) => ({ device: FAN, replay: stdout.trimEnd(), recording, app: FAN_APP }),
      (error: Error) => ({ device: FAN, failure: error.message.trimEnd() }),
    );
  }

  async close(): Promise<void> {
    await this.#fan?.close();
  }
}
