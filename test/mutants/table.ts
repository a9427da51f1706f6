/**
 * Bugs that must make a test fail. `npm run mutants` puts each into a copy of the repository and runs the
 * named test. Each file in rows/ has one subject, and exports its bugs as ROWS.
 */
import { readdirSync } from "node:fs";
import { join } from "node:path";

export interface Mutant {
  readonly name: string;
  readonly file: string;
  /** The text to replace. It must occur exactly once in the file. */
  readonly find: string;
  readonly replace: string;
  /** The test file that must fail. */
  readonly test: string;
}

const subjects: readonly { readonly ROWS: readonly Mutant[] }[] = await Promise.all(
  readdirSync(join(import.meta.dirname, "rows")).map((name) => import(`./rows/${name}`)),
);

export const MUTANTS: readonly Mutant[] = subjects.flatMap(({ ROWS }) => ROWS);
