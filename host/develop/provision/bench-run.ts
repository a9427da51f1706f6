/** Takes the boards as somebody plugs them in. */
import { TardigradeError } from "../../../protocols/error.ts";
import { tcpAddress } from "../../io/devices/serial.ts";
import { picoBehind } from "../release/release-image.ts";
import type { BoardChoice } from "../usb-boards.ts";
import { type Bench, nextUnit, type Outcome, provisionBoard } from "./bench.ts";
import { pause, pluggedBoards, UNPLUGGED_MS } from "./bench-boards.ts";

export interface BenchListener {
  /** Gets sentences for the person at the bench. */
  say(text: string): void;
  ended(outcome: Outcome): void;
}

/** Sets up the board that is plugged in now. Throws SERIAL_OPEN or ARGUMENT unless that is exactly one. */
export async function provisionOne(bench: Bench, choice: BoardChoice): Promise<Outcome> {
  if (picoBehind(bench.target.board) === undefined) return provisionBoard(bench, choice);
  const plugged = await pluggedBoards({ ...bench.target, ...choice }, bench.computer);
  const holders = [...(await bench.gateway.holders())];
  // The gateway's other boards may be plugged into this machine too.
  const isOther = ({ port }: BoardChoice): boolean =>
    port !== undefined &&
    holders.some(([id, { serial }]) => serial === port && !bench.units.some((unit) => unit.id === id));
  const isNew = ({ port }: BoardChoice): boolean => !holders.some(([, { serial }]) => serial === port);
  const [only, ...others] =
    [
      plugged.filter(({ drive }) => drive),
      plugged.filter(isNew),
      plugged.filter((one) => !isOther(one)),
      plugged,
    ].find(({ length }) => length > 0) ?? [];
  if (only === undefined)
    throw new TardigradeError(
      "SERIAL_OPEN",
      "No board is plugged in. Hold BOOTSEL while you plug in one that has never run Tardigrade.",
    );
  if (others.length === 0) return provisionBoard(bench, only);
  throw new TardigradeError(
    "ARGUMENT",
    `Several boards are plugged in: ${[only, ...others].map(nameOf).join(", ")}. Name one with --port or --drive.`,
  );
}

/** Resolves when every unit has its board. A board gets one attempt each time that it is plugged in. */
export async function provisionAll(
  bench: Bench,
  choice: BoardChoice,
  { say, ended }: BenchListener,
): Promise<void> {
  const { units, gateway, computer } = bench;
  if (choice.port !== undefined && tcpAddress(choice.port) !== undefined)
    throw new TardigradeError(
      "ARGUMENT",
      `This computer cannot see when a board is plugged in at ${choice.port}. Add --once or --id, and run the command for each board.`,
    );
  /** When each board that has had its attempt was last seen. */
  const tried = new Map<string, number>();
  for (let isFirst = true; ; isFirst = false) {
    const holders = await gateway.holders();
    const foreign = units.filter(
      ({ id }) => holders.get(id)?.isUnfinished === false && holders.get(id)?.digest === undefined,
    );
    if (isFirst)
      for (const { id } of foreign)
        say(
          `${id} is left out, because it ${holders.get(id)?.reason}. To set it up anyway, add --id ${id} --replace.`,
        );
    const unfinished = units
      .filter(({ id }) => holders.get(id)?.isUnfinished)
      .map(({ id }) => `${id} (${holders.get(id)?.serial})`);
    const next = nextUnit(bench, holders);
    if (next === undefined && unfinished.length === 0) return;
    if (unfinished.length > 0)
      say(`These boards are not finished, so plug them in again: ${unfinished.join(", ")}.`);
    if (next !== undefined)
      say(`Plug in the board for ${next.id}${next.revision ? `, with the revision ${next.revision}` : ""}.`);
    let place: BoardChoice | undefined;
    while (place === undefined) {
      const plugged = await pluggedBoards({ ...bench.target, ...choice }, computer);
      const nowMs = computer.clock.monotonicMs();
      for (const [name, seenMs] of tried)
        if (plugged.some((one) => nameOf(one) === name)) tried.set(name, nowMs);
        else if (nowMs - seenMs >= UNPLUGGED_MS) tried.delete(name);
      place = plugged.find((one) => !tried.has(nameOf(one)));
      if (place === undefined) await pause(computer);
    }
    const outcome = await provisionBoard(bench, place);
    // What is gone already may be back as another board.
    const still = (await pluggedBoards({ ...bench.target, ...choice }, computer)).map(nameOf);
    if (still.includes(outcome.port ?? nameOf(place)))
      tried.set(outcome.port ?? nameOf(place), computer.clock.monotonicMs());
    ended(outcome);
  }
}

function nameOf({ port, drive }: BoardChoice): string {
  return port ?? drive ?? "";
}
