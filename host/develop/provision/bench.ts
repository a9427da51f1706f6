/**
 * Sets up one board as one unit:
 *
 *   identify ─► register ─► flash ─► connect ─► check ─► tags and settings ─► record ─► register as finished
 *
 * The gateway's registration ties the id to the board before a password is made, and is the only memory of a run. Every
 * later step can be done twice, so a board that was unplugged simply begins again. A finished unit is only checked.
 *
 * A Pico in its boot loader does not say who it is, so it is flashed first, with the build of the next unit.
 *
 * A board that the gateway has not heard yet is erased, because it may have another unit's settings and totals.
 */

import { hash } from "node:crypto";
import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import { isTardigradeError, requestError, TardigradeError } from "../../../protocols/error.ts";
import { keyIdOf } from "../../../protocols/manifest.ts";
import type { VersionAndRevision } from "../../../protocols/revision.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import { whoIsHere } from "../../server/access/local-actor.ts";
import type { Progress } from "../../terminal/output.ts";
import { askForHello, askWhatItRuns, verdictOn } from "../flash/ask-board.ts";
import { askForBacklog } from "../flash/keep-backlog.ts";
import { flashReleaseImage, type ReleaseTarget } from "../release/flash-release.ts";
import type { ImageMaker, OpenRelease } from "../release/release-image.ts";
import type { BoardChoice, Computer } from "../usb-boards.ts";
import { askEsp32Status, awaitEsp32Online, type Esp32SetOptions, saveEsp32Wifi } from "../wifi/esp32.ts";
import { serialOf, whilePlugged } from "./bench-boards.ts";
import type { BenchGateway, Holder } from "./bench-gateway.ts";
import { appendRecords, type UnitRecord } from "./record-file.ts";
import { digestOfUnit, settingsText, type Unit } from "./units.ts";

/** A gateway has opened a port of its settings again by then. */
const REOPENED_MS = 15_000;

export interface Bench {
  readonly release: OpenRelease;
  /** It has a maker for each revision of the units. */
  readonly images: ReadonlyMap<string | undefined, ImageMaker>;
  readonly units: readonly Unit[];
  readonly target: Omit<ReleaseTarget, keyof BoardChoice>;
  /** It is absent for a board at a cable. */
  readonly wifi: (Esp32SetOptions & { readonly password: string }) | undefined;
  readonly enrols: boolean;
  /** The only unit is set up again, whoever has its id. */
  readonly replaces: boolean;
  readonly record: string;
  readonly gateway: BenchGateway;
  readonly computer: Computer;
  readonly progress: Progress | undefined;
}

export interface Outcome {
  readonly outcome: "provisioned" | "replaced" | "unchanged" | "refused" | "failed";
  readonly id: string | undefined;
  readonly serial: string | undefined;
  /** Says in sentences what has happened. */
  readonly message: string;
  /** The port that a Pico has after its flash. */
  readonly port: string | undefined;
}

/** What is known of a board so far. */
interface Attempt {
  place: BoardChoice;
  serial?: string | undefined;
  unit?: Unit;
  /** The unit whose build it has been flashed with. */
  flashed?: Unit;
  base?: string | undefined;
  isRegistered?: boolean;
}

type Holders = ReadonlyMap<string, Holder>;

/** Returns the unit that a new board would become. */
export function nextUnit({ units, replaces }: Bench, holders: Holders): Unit | undefined {
  return units.find(({ id }) => replaces || !holders.has(id));
}

/** Resolves also if the board fails. It rejects only for a mistake of ours, or if the record cannot be written. */
export async function provisionBoard(bench: Bench, place: BoardChoice): Promise<Outcome> {
  const attempt: Attempt = { place };
  const ended = (outcome: Outcome["outcome"], message: string): Outcome => ({
    outcome,
    id: attempt.unit?.id,
    serial: attempt.serial,
    message,
    port: attempt.place.port,
  });
  try {
    return ended(
      ...(await whilePlugged({ ...bench.target, ...place }, bench.computer, (computer) =>
        setUp({ ...bench, computer }, attempt),
      )),
    );
  } catch (error) {
    if (!isTardigradeError(error)) throw error;
    const { unit, flashed, isRegistered } = attempt;
    if (unit === undefined || !isRegistered) {
      const done = flashed ? " It was in its boot loader, and has been flashed with this release." : "";
      return ended(error.code === "REQUEST_INVALID" ? "refused" : "failed", error.message + done);
    }
    await appendRecords(bench.record, [recordOf(bench, unit, attempt, "failed", error.message)]);
    return ended(
      "failed",
      `${unit.id} is not finished. ${error.message} Plug the same board in again to finish it.`,
    );
  }
}

async function setUp(bench: Bench, attempt: Attempt): Promise<[Outcome["outcome"], string]> {
  const { gateway, release, replaces, target, units } = bench;
  const holders = await gateway.holders();
  attempt.serial = await serialOf({ ...target, ...attempt.place }, bench.computer);
  if (attempt.serial === undefined) {
    const likely = nextUnit(bench, holders) ?? units.find(({ id }) => holders.get(id)?.isUnfinished);
    if (likely === undefined)
      throw noUnitLeft(bench, holders, "A board in its boot loader does not say who it is. ");
    await flash(bench, attempt, likely);
    attempt.serial = attempt.place.port;
  }
  const serial = attempt.serial as string;
  const unit = unitFor(bench, holders, serial);
  const holder = holders.get(unit.id);
  attempt.unit = unit;
  if (holder !== undefined && !holder.isUnfinished && !replaces)
    return ["unchanged", await checkAgain(bench, attempt, unit, holder)];
  const erases = await needsErasing(bench, attempt, unit);
  if (erases && holder?.serial !== serial) await mustHaveNoBacklog(bench, attempt);
  await gateway.register(unit, serial, { replaces });
  attempt.isRegistered = true;
  if (erases || !(await hasBuild(bench, attempt, unit))) await flash(bench, attempt, unit, erases);
  await connect(bench, attempt, unit);
  mustRun(release, unit, await gateway.awaitBoard(unit.id, serial));
  await gateway.describe(unit);
  // The settings may have stopped the app.
  mustRun(release, unit, await gateway.awaitBoard(unit.id, serial));
  const former = holder?.serial !== undefined && holder.serial !== serial ? holder.serial : undefined;
  const [outcome, remark] = former
    ? (["replaced", `It replaces the board ${former}.`] as const)
    : (["provisioned", ""] as const);
  await appendRecords(bench.record, [recordOf(bench, unit, attempt, outcome, remark)]);
  await gateway.register(unit, serial, { isFinished: true });
  return [
    outcome,
    `${unit.id} is the board ${serial}. It is online with ${titleOf({ ...release, ...unit })}, and has confirmed its settings. ${remark}`.trim(),
  ];
}

/** Throws REQUEST_INVALID if the board is another device, or if no unit is left for it. */
function unitFor(bench: Bench, holders: Holders, serial: string): Unit {
  const [id] = [...holders].find(([, holder]) => holder.serial === serial) ?? [];
  const unit = id === undefined ? nextUnit(bench, holders) : bench.units.find((one) => one.id === id);
  if (unit !== undefined) return unit;
  if (id === undefined) throw noUnitLeft(bench, holders);
  // A removed device that can still connect comes back.
  const first = bench.wifi
    ? `run \`tardi device revoke ${id}\``
    : "take it out of the gateway's setting `serial`";
  throw requestError(
    `The board ${serial} is ${id} already. To give it another id, ${first}, and then run \`tardi device remove ${id}\`.`,
  );
}

function noUnitLeft({ units }: Bench, holders: Holders, before = ""): TardigradeError {
  const id = units.length === 1 ? units[0]?.id : undefined;
  const cause = id ? `${id} ${holders.get(id)?.reason}.` : "Every unit of the file has its board.";
  return requestError(
    `${before}${cause} To put this board in a unit's place, add --id ${id ?? "ID"} --replace.`,
  );
}

/** Returns what to say of a finished unit. People may have changed its settings since, so nothing is sent. */
async function checkAgain(bench: Bench, attempt: Attempt, unit: Unit, { digest }: Holder): Promise<string> {
  const again = `To set it up again, add --id ${unit.id} --replace.`;
  if (attempt.flashed && attempt.flashed.revision !== unit.revision) await flash(bench, attempt, unit);
  if (digest !== digestOfUnit(unit))
    throw requestError(
      `This board is ${unit.id} already, ${digest ? "with other values than these" : "but this command has not set it up"}. ${again}`,
    );
  try {
    if (bench.wifi)
      await awaitEsp32Online({ port: attempt.place.port }, bench.computer, { isRestarting: true });
    const device = await bench.gateway.awaitBoard(unit.id, attempt.serial as string);
    const done = attempt.flashed
      ? "It was in its boot loader, so it has been flashed again."
      : "Nothing was changed.";
    const stopped = device.stopped ? `, but that app is stopped (${device.stopped})` : "";
    return `${unit.id} is set up already, and is online with ${titleOf({ ...device, name: device.app })}${stopped}. ${done}`;
  } catch (cause) {
    if (!isTardigradeError(cause)) throw cause;
    throw new TardigradeError(
      cause.code,
      `This board is ${unit.id} already, but it is not online. ${cause.message} ${again}`,
      { cause },
    );
  }
}

async function needsErasing(
  { gateway, wifi, computer }: Bench,
  { flashed, serial = "" }: Attempt,
  unit: Unit,
): Promise<boolean> {
  if (gateway.isLinked(unit.id, serial) || (await gateway.hasHeard(serial))) return false;
  if (flashed === undefined) return true;
  // A blank Pico is spared a second flash. A Pico W does not tell its boots, but keeps the network of its last unit.
  if (wifi) return (await askEsp32Status({ port: serial }, computer)) !== "off";
  return (await askForHello(computer, serial))?.boot !== 1;
}

/** Only a Pico without a radio says whether it has one. */
async function mustHaveNoBacklog({ wifi, computer }: Bench, { serial = "" }: Attempt): Promise<void> {
  if (wifi || (await askForBacklog(computer, serial)) === undefined) return;
  throw requestError(
    `The board ${serial} has readings that no gateway has stored yet, and provisioning would erase them. Connect it to its gateway until it has delivered them. To give them up, run \`tardi flash --erase\` with this release, and provision the board right afterwards.`,
  );
}

/** The gateway keeps the port of a board at a cable open, so that board cannot be sent to its boot loader. */
async function hasBuild(
  { gateway, release }: Bench,
  { flashed, serial = "" }: Attempt,
  unit: Unit,
): Promise<boolean> {
  if (flashed !== undefined) return flashed.revision === unit.revision;
  if (!gateway.isLinked(unit.id, serial)) return false;
  const device = await gateway
    .awaitBoard(unit.id, serial, REOPENED_MS)
    .catch(ignoring(OUTAGES, "SERIAL_SILENT"));
  if (device === undefined) return false;
  if (problemOf(release, unit, device) === undefined) return true;
  throw new TardigradeError(
    "SERIAL_OPEN",
    "The gateway has the board's port open, so hold BOOTSEL the next time.",
  );
}

async function flash(bench: Bench, attempt: Attempt, unit: Unit, erase = false): Promise<void> {
  const { images, gateway, target, computer, progress } = bench;
  const make = images.get(unit.revision) as ImageMaker;
  const image = await make(bench.enrols ? await gateway.enrolmentCode() : undefined);
  const findPort = await flashReleaseImage(image, { ...target, ...attempt.place, erase }, computer, progress);
  attempt.flashed = unit;
  attempt.base = image.kind === "esp" ? image.base : undefined;
  const port = await findPort();
  attempt.place = { port };
  // This throws with the board's own reason. One that is silent fails at the gateway's check.
  verdictOn(await askWhatItRuns(computer, target.board, async () => port), {
    ...bench.release,
    revision: unit.revision,
  });
}

async function connect(
  { wifi, gateway, computer, progress }: Bench,
  { place: { port = "" } }: Attempt,
  { id }: Unit,
): Promise<void> {
  const line = progress?.(
    wifi ? `Connecting ${id} to ${wifi.network}` : `Restarting the gateway with the port of ${id}`,
  );
  try {
    if (wifi === undefined) return await gateway.link(id, port);
    await saveEsp32Wifi(id, { ...wifi, port }, computer, async () => [
      wifi.password,
      await gateway.newPassword(id),
    ]);
    await awaitEsp32Online({ port }, computer, { isRestarting: true });
  } finally {
    line?.clear();
  }
}

function mustRun(release: OpenRelease, unit: Unit, device: DeviceSummary): void {
  const problem = problemOf(release, unit, device);
  if (problem !== undefined) throw new TardigradeError("FLASH_FAILED", problem);
}

function problemOf(release: OpenRelease, { revision }: Unit, device: DeviceSummary): string | undefined {
  const [wanted, found] = [titleOf({ ...release, revision }), titleOf({ ...device, name: device.app })];
  const trusted = device.firmware?.keyId;
  if (found !== wanted) return `The board runs ${found}, and not ${wanted}.`;
  if (device.stopped) return `Its app is stopped (${device.stopped}). \`tardi logs ${device.id}\` says why.`;
  if (trusted === undefined || trusted === keyIdOf(release.nextKey)) return undefined;
  return `The board trusts the key ${trusted}, and not ${keyIdOf(release.nextKey)}.`;
}

function titleOf({ name, version, revision }: { readonly name: string } & VersionAndRevision): string {
  return `${name} ${version}${revision === undefined ? "" : ` for the revision ${revision}`}`;
}

function recordOf(
  bench: Bench,
  unit: Unit,
  { serial, base }: Attempt,
  outcome: Outcome["outcome"],
  remark: string,
): UnitRecord {
  const { release, target, wifi, gateway, computer } = bench;
  return {
    ...unit,
    time: new Date(computer.clock.wallMs()).toISOString(),
    outcome,
    board: target.board,
    serial,
    base,
    app: release.name,
    version: release.version,
    release: hash("sha256", release.file).slice(0, 12),
    key: keyIdOf(release.nextKey),
    site: gateway.config.site,
    network: wifi?.network,
    tags: unit.tags.join(" "),
    settings: settingsText(unit),
    by: whoIsHere(),
    remark,
  };
}
