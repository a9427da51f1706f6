/** Checks everything that provisioning is given, before a board or the gateway is touched. */

import { wifiBoard } from "../../../boards/definitions/targets.ts";
import { settingsLine } from "../../../boards/flashers/wifi-console.ts";
import { requestError, TardigradeError } from "../../../protocols/error.ts";
import { BridgeClient, type BridgeOptions } from "../../client/bridge-client.ts";
import { uploadRelease } from "../../client/rollout-client.ts";
import { withSavedLogin } from "../../client/saved-login.ts";
import { type ConfigPlace, openConfig } from "../../config/config-file.ts";
import { ANY_ENVIRONMENT } from "../../config/load.ts";
import { isAutoTls } from "../../config/sections/authority.ts";
import { authorityPath } from "../../server/authority/files.ts";
import { gatewayOfFolder } from "../../server/data/folder-gateway.ts";
import { espPortOf, type ReleaseTarget } from "../release/flash-release.ts";
import {
  type ImageMaker,
  imageMaker,
  type OpenRelease,
  openRelease,
  picoBehind,
} from "../release/release-image.ts";
import { brokerPlaceOf } from "../wifi/esp32.ts";
import type { Bench } from "./bench.ts";
import { BenchGateway, type Holder, mustRunHere } from "./bench-gateway.ts";
import { appendRecords } from "./record-file.ts";
import { readUnitTable } from "./unit-table.ts";
import { checkUnits, type Unit, type UnitDefaults } from "./units.ts";

/** It has the length of a generated password. */
const SAMPLE_PASSWORD = "x".repeat(20);

export interface ProvisionOptions extends ReleaseTarget, UnitDefaults, ConfigPlace {
  readonly id?: string;
  readonly replace?: boolean;
  readonly network?: string;
  readonly gateway?: string;
  readonly ca?: string;
  readonly tls: boolean;
  readonly country?: string;
  readonly base?: string;
  readonly trust?: string;
  readonly record: string;
  readonly encoding?: string;
  readonly username?: string;
  readonly password?: string;
}

export type Batch = Pick<Bench, "release" | "units" | "images">;

export interface BenchTools extends Pick<Bench, "computer" | "progress"> {
  /** Asks for secrets, and returns a line for each question. */
  readonly ask: (questions: readonly string[]) => Promise<readonly string[]>;
  readonly warn: (text: string) => void;
}

/** It needs no gateway. */
export async function readBatch(
  releaseFile: string,
  unitFile: string | undefined,
  options: ProvisionOptions,
): Promise<Batch> {
  const release = await openRelease(releaseFile, options.trust);
  const units = await unitsOf(unitFile, release, options);
  const images = new Map<string | undefined, ImageMaker>();
  for (const revision of new Set(units.map((unit) => unit.revision)))
    images.set(revision, await imageMaker(release, { ...options, revision }));
  return { release, units, images };
}

/** Connects to the gateway of this folder, and asks for the network's password. */
export async function openBench(
  batch: Batch,
  options: ProvisionOptions,
  { computer, progress, ask, warn }: BenchTools,
): Promise<Bench & AsyncDisposable> {
  const { board, baud, record } = options;
  if (picoBehind(board) === undefined) espPortOf(options);
  const bridge = await BridgeClient.open(loginOf(options), true);
  try {
    const file = openConfig(options, ANY_ENVIRONMENT);
    const gateway = new BenchGateway({ bridge, file, board, computer, warn });
    mustRunHere(file);
    const enrols = await gateway.demandsEnrolment();
    if (enrols) for (const make of batch.images.values()) await make(true);
    const wifi = await wifiOf(batch.units, options, { gateway, data: file.data, ask });
    await appendRecords(record, []);
    await giveRelease(bridge, batch.release, warn);
    const target = { board, ...(baud && { baud }) };
    const replaces = options.replace === true;
    return {
      ...batch,
      target,
      wifi,
      enrols,
      replaces,
      record,
      gateway,
      computer,
      progress,
      [Symbol.asyncDispose]: () => bridge.close(),
    };
  } catch (error) {
    await bridge.close();
    throw error;
  }
}

/** Asks the gateway of this folder which ids are taken, and changes nothing. Rejects if that gateway does not run. */
export async function readHolders(
  options: ProvisionOptions,
  { computer, warn }: Pick<BenchTools, "computer" | "warn">,
): Promise<ReadonlyMap<string, Holder>> {
  const file = openConfig(options, ANY_ENVIRONMENT);
  mustRunHere(file);
  const bridge = await BridgeClient.open(loginOf(options));
  try {
    return await new BenchGateway({ bridge, file, board: options.board, computer, warn }).holders();
  } finally {
    await bridge.close();
  }
}

function loginOf(options: ProvisionOptions): BridgeOptions {
  const { username, password } = options;
  return {
    ...withSavedLogin(gatewayOfFolder(options)),
    ...(password !== undefined && { username, password }),
  };
}

/** The gateway needs the release to name the callers of a crash. Provisioning works without that. */
async function giveRelease(
  bridge: BridgeClient,
  release: OpenRelease,
  warn: BenchTools["warn"],
): Promise<void> {
  try {
    const { releases } = await bridge.request("firmware");
    if (!releases.some(({ name, sequence }) => name === release.name && sequence === release.sequence))
      await uploadRelease(bridge, release.file);
  } catch (error) {
    warn(
      `The gateway has not taken the release, so it cannot name the callers of a crash. ${(error as Error).message}`,
    );
  }
}

async function unitsOf(
  file: string | undefined,
  release: OpenRelease,
  options: ProvisionOptions,
): Promise<readonly Unit[]> {
  const id = options.id?.toLowerCase();
  if (id === undefined && options.replace)
    throw new TardigradeError("ARGUMENT", "--replace needs --id, which names the unit.");
  if (file === undefined) {
    if (id !== undefined)
      return checkUnits({ header: ["id"], rows: [{ line: 1, cells: [id] }] }, release, options);
    throw new TardigradeError("ARGUMENT", "Name a file of units, or one unit with --id.");
  }
  const units = checkUnits(await readUnitTable(file, options), release, options).filter(
    (unit) => unit.id === (id ?? unit.id),
  );
  if (units.length === 0) throw requestError(`${file} has no row with the id ${id}.`);
  return units;
}

async function wifiOf(
  units: readonly Unit[],
  options: ProvisionOptions,
  {
    gateway,
    data,
    ask,
  }: { readonly gateway: BenchGateway; readonly data: string; readonly ask: BenchTools["ask"] },
): Promise<Bench["wifi"]> {
  const { board, network, gateway: address, tls, country } = options;
  if (wifiBoard(board) === undefined) {
    if ((network ?? address ?? options.ca ?? country) === undefined && tls) return undefined;
    throw new TardigradeError(
      "ARGUMENT",
      `A ${board} is provisioned for a cable, so leave out the options for Wi-Fi. For its own radio, use --board ${board}-w.`,
    );
  }
  if (network === undefined || address === undefined)
    throw new TardigradeError(
      "ARGUMENT",
      "Name the Wi-Fi network with --network, and the gateway's address in it with --gateway.",
    );
  const { site, mqtt } = gateway.config;
  if (mqtt.mode !== "embedded")
    throw new TardigradeError(
      "ARGUMENT",
      "This gateway uses an external broker, which does not know the passwords that this command makes. Use `tardi flash` and `tardi wifi set` instead.",
    );
  // The first password would turn authentication on, and lock out this command.
  if (!gateway.credentials.describe().mqtt)
    throw new TardigradeError("ARGUMENT", "This gateway has no logins yet. Run `tardi gateway init` first.");
  const ca = options.ca ?? (tls && isAutoTls(mqtt.tls) ? authorityPath(data) : undefined);
  const wifi = { board, network, gateway: address, tls, site, ca, country };
  const longest = units.reduce((one, other) => (other.id.length > one.id.length ? other : one));
  const place = await brokerPlaceOf(longest.id, wifi);
  const [password = ""] = await ask([`Password of the network ${network}`]);
  settingsLine(place, password, SAMPLE_PASSWORD);
  return { ...wifi, password };
}
