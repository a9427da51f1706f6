/**
 * The gateway's part in provisioning. Passwords and serial ports are changed in its data folder, as `tardi device add`
 * and `tardi config set` do, and everything else by request.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import type { BridgeClient } from "../../client/bridge-client.ts";
import { createEnrolmentCode } from "../../client/enrolment-client.ts";
import type { ConfigFile } from "../../config/config-file.ts";
import type { Config } from "../../config/load.ts";
import { effective, latest } from "../../config/versions.ts";
import { readVersions } from "../../config/versions-file.ts";
import type { Registration } from "../../model/schemas/registrations.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import type { ShadowView } from "../../model/service/shadows.ts";
import { Credentials } from "../../server/access/credentials.ts";
import { auditCommand, whoIsHere } from "../../server/access/local-actor.ts";
import { awaitTrial } from "../../server/settings/await-trial.ts";
import { editSettings } from "../../server/settings/edit.ts";
import type { Computer } from "../usb-boards.ts";
import { pause, serialOfChip } from "./bench-boards.ts";
import { digestOfUnit, type Unit } from "./units.ts";

const ANSWER_MS = 60_000;
/** A gateway that restarts gives these. */
const PASSING = ["GATEWAY_UNREACHABLE", "BROKER_UNREACHABLE", "DEVICE_UNKNOWN", "NOT_OWNER", "TIMED_OUT"];

/** Whatever has an id. */
export interface Holder {
  readonly serial: string | undefined;
  /** Only provisioning has begun with it, so the same board may go on. */
  readonly isUnfinished: boolean;
  /** Stands for what provisioning has given it, once that is finished. */
  readonly digest?: string;
  /** Continues a sentence that begins with the id. */
  readonly reason: string;
}

export interface BenchGatewayParts {
  readonly bridge: BridgeClient;
  readonly file: ConfigFile;
  readonly board: string;
  readonly computer: Computer;
  readonly warn: (text: string) => void;
}

export class BenchGateway {
  readonly credentials: Credentials;
  readonly #parts: BenchGatewayParts;

  constructor(parts: BenchGatewayParts) {
    this.#parts = parts;
    this.credentials = new Credentials(parts.file.data, (error) =>
      parts.warn(`A new password could not be written to the audit log: ${error.message}`),
    );
  }

  get config(): Config {
    const { file } = this.#parts;
    return file.load(effective(latest(readVersions(file.data)))).config;
  }

  /** Returns the ids that are taken. Later sources of this list know better than earlier ones. */
  async holders(): Promise<ReadonlyMap<string, Holder>> {
    const { bridge, board } = this.#parts;
    const [{ registrations }, devices] = await Promise.all([
      bridge.request("registrations"),
      bridge.request("devices"),
    ]);
    const { devices: logins, users } = this.credentials.read();
    const holders = new Map<string, Holder>();
    const add = (id: string, reason: string, serial?: string, more = {}): void =>
      void holders.set(id, { serial, isUnfinished: false, reason, ...more });
    for (const { id } of logins) add(id, "has a device password already");
    for (const { name } of users) add(name, "is the name of a user");
    for (const { device, port } of this.config.serial) {
      const serial = /^usb:/i.test(port) ? `usb:${port.slice(4).toUpperCase()}` : undefined;
      add(device, `is at the serial port ${port} in the gateway's settings`, serial, {
        isUnfinished: serial !== undefined,
      });
    }
    for (const { id, chipId } of devices)
      add(id, "is a device of this gateway already", chipId && serialOfChip(board, chipId));
    for (const { device, board: held } of registrations)
      if (held !== undefined)
        add(
          device,
          `is the board ${held.serial} already`,
          held.serial,
          held.isFinished ? { digest: held.digest } : { isUnfinished: true },
        );
    return holders;
  }

  /** Returns whether this board is the one that the gateway has last heard as one of its devices. */
  async hasHeard(serial: string): Promise<boolean> {
    const { bridge, board } = this.#parts;
    const devices = await bridge.request("devices");
    return devices.some(({ chipId }) => chipId !== undefined && serialOfChip(board, chipId) === serial);
  }

  register(unit: Unit, serial: string, { isFinished = false, replaces = false }): Promise<Registration> {
    const claim = { device: unit.id, serial, digest: digestOfUnit(unit), isFinished, replaces };
    return this.#parts.bridge.request("device/register", claim);
  }

  async demandsEnrolment(): Promise<boolean> {
    return (await this.#parts.bridge.request("enrolment")).isDemanded;
  }

  enrolmentCode(): Promise<string> {
    return createEnrolmentCode(this.#parts.bridge);
  }

  /** A password that the id had before stops working. */
  newPassword(id: string): Promise<string> {
    const hasOne = this.credentials.read().devices.some((one) => one.id === id);
    return hasOne ? this.credentials.rekeyDevice(id) : this.credentials.addDevice(id, []);
  }

  isLinked(device: string, port: string): boolean {
    return this.config.serial.some(
      (one) => one.device === device && one.port.toLowerCase() === port.toLowerCase(),
    );
  }

  /** A board at a cable has the id that the gateway's settings give to its port. The gateway restarts for that. */
  async link(device: string, port: string): Promise<void> {
    const { file, computer, warn } = this.#parts;
    if (this.isLinked(device, port)) return;
    const serial = [...this.config.serial.filter((one) => one.device !== device), { port, device }];
    const author = { who: whoIsHere(), via: "cli", timeMs: computer.clock.wallMs() } as const;
    const { version } = await editSettings(file, { set: { serial } }, author);
    await auditCommand(file.data, "provision", `${device} at ${port}`).catch((error: Error) =>
      warn(`The new serial port could not be written to the audit log: ${error.message}`),
    );
    const { state, reason } = (version && (await awaitTrial(file.data, version))) ?? {};
    if (state === "taken back")
      throw new TardigradeError(
        "CONFIG_TAKEN_BACK",
        `The gateway has not kept the board's port: ${reason?.message}`,
      );
  }

  /** Resolves once this very board is online as the device. Rejects with TIMED_OUT. */
  awaitBoard(device: string, serial: string, limitMs = ANSWER_MS): Promise<DeviceSummary> {
    const { bridge, board } = this.#parts;
    return this.#until(limitMs, async () => {
      const found = await bridge.request("device", { device });
      if (found.state !== "online")
        return `the gateway does not hear ${device}. Check the board's cable, and read the gateway's log`;
      const other = serialOfChip(board, found.chipId ?? "");
      return other === serial
        ? found
        : `another board (${other}) is still online as ${device}. Switch that one off`;
    });
  }

  /** Resolves once the board has reported each setting. Rejects with SHADOW_INVALID or TIMED_OUT. */
  async describe({ id: device, tags, label, place, settings }: Unit): Promise<void> {
    const { bridge } = this.#parts;
    const notes = {
      ...(tags.length > 0 && { addTags: [...tags] }),
      ...(label && { label }),
      ...(place && { place }),
    };
    if (Object.keys(notes).length > 0) await bridge.request("device/note", { device, ...notes });
    const names = Object.keys(settings);
    if (names.length === 0) return;
    await this.#until(ANSWER_MS, async () => {
      const { reported, tables = {} } = await bridge.request("shadow/get", { device });
      // The gateway takes a table only once the board has described its fields.
      const missing = names.filter(
        (name) => !(name in reported) || (typeof settings[name] === "object" && !(name in tables)),
      );
      return missing.length === 0 ? {} : `the board has not reported ${missing.join(", ")}`;
    });
    const { desired } = await bridge.request("shadow/set", { device, desired: settings });
    await this.#until(ANSWER_MS, async () => {
      const shadow = await bridge.request("shadow/get", { device });
      mustNotRefuse(shadow, names);
      const open = names.filter((name) => shadow.reported[name] !== desired[name]);
      return open.length === 0 ? {} : `the board has not confirmed ${open.join(", ")}`;
    });
  }

  /** `look` returns its result, or else a clause that says what is missing. */
  async #until<Result extends object>(
    limitMs: number,
    look: () => Promise<Result | string>,
  ): Promise<Result> {
    const { computer } = this.#parts;
    const endMs = computer.clock.monotonicMs() + limitMs;
    for (;;) {
      const found = await look().catch((error: unknown) => {
        if (!isTardigradeError(error) || !PASSING.includes(error.code)) throw error;
        return `the gateway still says: ${error.message.replace(/\.$/, "")}`;
      });
      if (typeof found !== "string") return found;
      if (computer.clock.monotonicMs() >= endMs)
        throw new TardigradeError("TIMED_OUT", `After ${limitMs / 1000} s, ${found}.`);
      await pause(computer);
    }
  }
}

/** Another gateway may answer at the same port, and would never see this folder's passwords. Throws ARGUMENT. */
export function mustRunHere({ data }: ConfigFile): void {
  if (!existsSync(join(data, "lock")))
    throw new TardigradeError(
      "ARGUMENT",
      `No gateway runs with the data folder ${data}. Run this command in the gateway's folder, or name its file with --config.`,
    );
}

function mustNotRefuse({ refused = {} }: ShadowView, names: readonly string[]): void {
  const name = names.find((one) => Object.hasOwn(refused, one));
  if (name !== undefined)
    throw new TardigradeError(
      "SHADOW_INVALID",
      `The app has refused the value for ${name}: ${refused[name]?.reason}`,
    );
}
