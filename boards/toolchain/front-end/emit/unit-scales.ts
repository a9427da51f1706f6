/**
 * An app converts a saved value from the unit of any earlier version, but has no room for the table of all units. It
 * needs only its own, because each version saves the scale of its unit beside the value (firmware/sdk/saved-notes.ts).
 * So the app gets a row for each string of its source that is a known unit.
 */
import ts from "typescript";
import { digestOf } from "../../../../protocols/app-data.ts";
import { scaleOf } from "../../../../protocols/units.ts";
import type { Program } from "../analyse/program.ts";
import { packageOf } from "../analyse/resolution.ts";

/** Returns the declarations in AssemblyScript that saved-notes.ts reads. */
export function unitGlobalsOf(program: Program): string {
  const units = unitsIn(program);
  const namesTemperature = units.some((unit) => scaleOf(unit)?.base === "Cel");
  return `@global @lazy @inline const NAMES_TEMPERATURE: bool = ${namesTemperature};
@global function unitScales(): usize { return memory.data<f64>([${rowsOf(units).join(", ")}]); }`;
}

function unitsIn(program: Program): readonly string[] {
  const units = new Set<string>();
  for (const file of program.modules) {
    if (program.isAppApi(file)) continue;
    // A package has many short strings that only look like units, such as "s".
    const isOwn = packageOf(file) === packageOf(program.entry);
    if (!isOwn && !file.text.includes("tardigrade/app")) continue;
    const visit = (node: ts.Node): void => {
      if (ts.isStringLiteralLike(node) && scaleOf(node.text) !== undefined) units.add(node.text);
      ts.forEachChild(node, visit);
    };
    visit(file);
  }
  return [...units];
}

/** Returns four numbers for each unit: the digests of its text and of its base, its factor and its offset. */
function rowsOf(units: readonly string[]): readonly number[] {
  const digest = (text: string): number => digestOf(Buffer.from(text));
  const rows = units.flatMap((unit) => {
    const { base = "", factor = 1, offset = 0 } = scaleOf(unit) ?? {};
    return [digest(unit), digest(base), factor, offset];
  });
  return [...rows, 0, 0, 0];
}
