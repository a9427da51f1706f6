/** `tardi provision`. */
import type { Bench, Outcome } from "../../develop/provision/bench.ts";
import { provisionAll, provisionOne } from "../../develop/provision/bench-run.ts";
import {
  openBench,
  type ProvisionOptions,
  readBatch,
  readHolders,
} from "../../develop/provision/open-bench.ts";
import { digestOfUnit, settingsText, type Unit } from "../../develop/provision/units.ts";
import { type Computer, thisComputer } from "../../develop/usb-boards.ts";
import { counted, note, print, printJson, progress, red, table } from "../../terminal/output.ts";
import { askSecrets } from "../ask-secrets.ts";

export interface ProvisionCommandOptions extends ProvisionOptions {
  readonly once?: boolean;
  readonly dryRun?: boolean;
  readonly json?: boolean;
}

/** Resolves with false if a unit is not set up as it was given. */
export async function provisionCommand(
  release: string,
  units: string | undefined,
  options: ProvisionCommandOptions,
  computer = thisComputer(),
  ask = askSecrets,
): Promise<boolean> {
  const { port, drive, json } = options;
  const batch = await readBatch(release, units, options);
  if (options.dryRun) {
    printUnits(batch.units, options);
    await noteTakenIds(batch.units, options, computer);
    return true;
  }
  await using bench = await openBench(batch, options, {
    computer,
    ask,
    warn: note,
    progress: json ? undefined : progress,
  });
  const isGood = ({ outcome }: Outcome): boolean => outcome !== "failed" && outcome !== "refused";
  const ended = (outcome: Outcome): void => {
    if (json) print(JSON.stringify(outcome));
    else if (isGood(outcome)) print(outcome.message);
    else note(`${red(outcome.outcome)} ${outcome.message}`);
  };
  if (options.id !== undefined || options.once) {
    const outcome = await provisionOne(bench, { port, drive });
    ended(outcome);
    return isGood(outcome);
  }
  await provisionAll(bench, { port, drive }, { say: note, ended });
  return await summarize(bench);
}

function printUnits(units: readonly Unit[], { json }: ProvisionCommandOptions): void {
  const rows = units.map((unit) => [
    unit.id,
    unit.revision ?? "",
    unit.tags.join(" "),
    unit.label ?? "",
    unit.place ?? "",
    settingsText(unit),
  ]);
  if (json) printJson(units);
  else print(table(["id", "revision", "tags", "label", "place", "settings"], rows));
}

/** A dry run also works far from the gateway, and then says what it could not check. */
async function noteTakenIds(
  units: readonly Unit[],
  options: ProvisionOptions,
  computer: Computer,
): Promise<void> {
  const holders = await readHolders(options, { computer, warn: note }).catch((error: Error) =>
    note(`This dry run has not checked whether the ids are in use. ${error.message}`),
  );
  for (const { id } of units) {
    const holder = holders?.get(id);
    if (holder === undefined) continue;
    const fate = options.replace
      ? "The real run replaces it."
      : holder.isUnfinished
        ? "The real run waits for that board, to finish it."
        : `The real run leaves it out. To set it up anyway, add --id ${id} --replace.`;
    note(`${id} ${holder.reason}. ${fate}`);
  }
}

async function summarize({ units, gateway, record }: Bench): Promise<boolean> {
  const holders = await gateway.holders();
  const others = units
    .filter((unit) => holders.get(unit.id)?.digest !== digestOfUnit(unit))
    .map(({ id }) => id);
  note(
    `${units.length - others.length} of ${counted(units.length, "unit")} are set up. The record is ${record}.`,
  );
  if (others.length > 0)
    note(
      `These ids have a device that was not set up as its row says: ${others.join(", ")}. To set one up again, add --id ID --replace.`,
    );
  return others.length === 0;
}
