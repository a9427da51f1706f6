/** Compares what a release expects of a device's C program with what that program has. */
import {
  entriesIn,
  entryId,
  type HostEntry,
  isEventId,
  typesCode,
} from "../../../../../protocols/host-contract.ts";
import type { BuildNeeds } from "../../../../../protocols/release-needs.ts";
import { change, leftOut, type Note, type Unit, unchecked } from "./unit.ts";

const UNKNOWN = "The device does not say which C functions it has, so they are not compared.";

/** `running` is what the release needs that the device runs. It gives names to the program's events. */
export function programNotes(
  { programCalls }: Unit,
  running: BuildNeeds | undefined,
  { host }: BuildNeeds,
  isForced: boolean,
): readonly Note[] {
  if (host === undefined) return [];
  if (programCalls === undefined) return host.length === 0 ? [] : [unchecked(UNKNOWN)];
  const ofProgram = entriesIn(Uint8Array.fromHex(programCalls));
  const unhandled = [...ofProgram.keys()].filter(
    (id) => isEventId(id) && !host.some((one) => entryId(one) === id),
  );
  const faults = [
    ...host.flatMap((entry) => faultOf(entry, ofProgram.get(entryId(entry))) ?? []),
    ...unhandled.map((id) => {
      const name = running?.host?.find((one) => entryId(one) === id)?.name;
      return `it posts ${name ? `the event ${name}` : "an event"} that the release does not declare`;
    }),
  ];
  const silent = host.filter((one) => one.kind === "event" && one.types && !ofProgram.has(entryId(one)));
  const notes = silent.map(({ name }) =>
    change(`The device's C program was built without the event ${name}.`),
  );
  if (faults.length === 0) return notes;
  const text = `The release does not fit the device's C program: ${[...new Set(faults)].join(", and ")}.`;
  return [
    ...notes,
    isForced ? change(text) : leftOut(`${text} Update the firmware first, or change the app.`),
  ];
}

/** A side without types takes any numbers. */
function faultOf({ kind, name, types }: HostEntry, code: number | undefined): string | undefined {
  if (code === undefined) return kind === "function" ? `it lacks the function ${name}` : undefined;
  return types && code !== 0 && code !== typesCode(types) ? `its ${kind} ${name} has other types` : undefined;
}
