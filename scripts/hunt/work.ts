/**
 * Finds the work of the hunt, and draws from it. No list names the work: a test file belongs to the hunt if it
 * takes seeds or sizes from test/support/tier.ts, uses fast-check, or has one of the tags `hunt` and `checked`.
 */
import { existsSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { ROOT } from "../run-steps.ts";
import type { TestFile } from "../testing/test-files.ts";

/** A kind is drawn in proportion to its weight. */
export const KINDS = {
  seeds: { weight: 10, summary: "runs a generator or a simulation on fresh seeds" },
  variants: { weight: 4, summary: "runs the long variants of a test file" },
  mutants: { weight: 1, summary: "changes the source at random, and expects a related test to fail" },
  checked: { weight: 1, summary: "runs compiler tests in the checking build" },
  systems: { weight: 1, summary: "runs the package on another system or processor" },
} as const;

export type Kind = keyof typeof KINDS;

export interface Work {
  readonly kind: Kind;
  /** This is a test file, or the folder whose source is mutated. */
  readonly path: string;
}

/** The same piece always does the same, as far as real processes allow. */
export interface Piece extends Work {
  readonly seed: number;
}

/** Lower seeds are left to `npm test`. Tests may multiply a seed by 20 and still have a 32-bit integer. */
const SEED_MIN = 100_000;
const SEED_MAX = 100_000_000;
const MUTANTS_PER_PIECE = 3;
const TAKES_SEEDS = /\b(seedsByTier|seedOr)\(|from "fast-check"/;
const HAS_VARIANTS = /\b(byTier|drawVariants)\(|\b(IS_HUNT|WITH_SLOW)\b|TARDIGRADE_TIER/;
/** These files define the names above, so importing them says nothing about a test. */
const DEFINITIONS = /^test\/support\/(tier|slow|timeout)\.ts$/;

export function workOf(files: readonly TestFile[]): readonly Work[] {
  const tests = files.flatMap((file) => kindsOf(file).map((kind) => ({ kind, path: file.path })));
  // The test folders mirror the source folders.
  const sources = files
    .flatMap(({ path }) => /^test\/((?:host\/[^/]+|assembly|boards|protocols))\//.exec(path)?.[1] ?? [])
    .filter((folder) => existsSync(join(ROOT, folder)));
  return [...tests, ...[...new Set(sources)].map((path) => ({ kind: "mutants" as const, path }))];
}

/**
 * Draws pieces without end. Every kind comes once at the start, and then by its weight. Within a kind, no work
 * comes twice before all of it has come once. `randomBelow(n)` returns a whole number from 0 to n - 1.
 */
export function* drawPieces(
  work: readonly Work[],
  randomBelow: (n: number) => number,
): Generator<Piece, never> {
  const byKind = Map.groupBy(work, ({ kind }) => kind);
  const undrawn = new Map<Kind, Work[]>();
  const unstarted = [...byKind.keys()];
  const lots = unstarted.flatMap((kind) => Array<Kind>(KINDS[kind].weight).fill(kind));
  for (;;) {
    const kind = unstarted.pop() ?? (lots[randomBelow(lots.length)] as Kind);
    const left = undrawn.get(kind) ?? [];
    if (left.length === 0) left.push(...(byKind.get(kind) ?? []));
    undrawn.set(kind, left);
    const [drawn] = left.splice(randomBelow(left.length), 1) as [Work];
    yield { ...drawn, seed: SEED_MIN + randomBelow(SEED_MAX - SEED_MIN) };
  }
}

export interface Invocation {
  /** These are the arguments for Node.js. */
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

export function invocationOf({ kind, path, seed }: Piece): Invocation {
  if (kind === "mutants")
    return {
      args: [
        "scripts/mutants.ts",
        `--count=${MUTANTS_PER_PIECE}`,
        `--seed=${seed}`,
        "--seconds=30",
        "--jobs=1",
        path,
      ],
      env: {},
    };
  // The checking build is slow, so it runs the short form of each test.
  const form: Invocation["env"] =
    kind === "checked"
      ? { TARDIGRADE_CHECK_INFERENCE: seed % 2 === 0 ? "low" : "high" }
      : { TARDIGRADE_TIER: "hunt" };
  return { args: ["scripts/test.ts", path], env: { ...form, TARDIGRADE_HUNT_SEED: String(seed) } };
}

export function commandToRepeat({ kind, path, seed }: Piece): string {
  return `npm run hunt -- --kind ${kind} --seed ${seed} ${path}`;
}

function kindsOf({ path, tags }: TestFile): readonly Kind[] {
  if (path.startsWith("test/environments/")) return ["systems"];
  const texts = [...withSupport(path, new Set())].map(textOf);
  const checked: readonly Kind[] = tags.includes("checked") ? ["checked"] : [];
  if (texts.some((text) => TAKES_SEEDS.test(text))) return ["seeds", ...checked];
  if (tags.includes("hunt") || texts.some((text) => HAS_VARIANTS.test(text))) return ["variants", ...checked];
  return checked;
}

/** Adds a file to `found`, and all files in test/ that it imports, directly or not. */
function withSupport(path: string, found: Set<string>): ReadonlySet<string> {
  found.add(path);
  for (const [, relative = ""] of textOf(path).matchAll(/^(?:import|\}).*"(\.[^"]+)";$/gm)) {
    const next = posix.join(posix.dirname(path), relative);
    const isSupport = next.startsWith("test/") && !DEFINITIONS.test(next);
    if (isSupport && !found.has(next) && existsSync(join(ROOT, next))) withSupport(next, found);
  }
  return found;
}

const texts = new Map<string, string>();

function textOf(path: string): string {
  const text = texts.get(path) ?? readFileSync(join(ROOT, path), "utf8");
  texts.set(path, text);
  return text;
}
