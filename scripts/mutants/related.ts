/**
 * Ranks the test files by how likely they are to catch a mutant, and by how little they cost.
 *
 * Nearly every test of the gateway imports nearly every source, so the imports alone choose badly. Three signs
 * are combined: a short way through the imports, rare words in both paths, and rare names and strings in both
 * texts. The texts are the lines around the mutant, its whole file, and the files that use it. A test that quotes
 * a message beside the mutant gets a further share, because an error path often has only that one test.
 */
import type { TestFile } from "../testing/test-files.ts";
import { dependentsOf, type Texts } from "./imports.ts";
import type { Mutant } from "./operators.ts";

const NEARBY_LINES = 12;
const MESSAGE_LINES = 4;
/** Each sign is scaled so that the best test has 1. A test's score is the sum of the signs with these weights. */
const WEIGHTS = { imports: 1, path: 1, nearby: 2, file: 4, users: 1, message: 2 } as const;
/** The score is divided by this power of the cost, so a test that costs five times as much needs a quarter more. */
const COST_EXPONENT = 0.15;

type Sign = keyof typeof WEIGHTS;
type Scores = ReadonlyMap<string, number>;

/** Estimates from a file's tags how long it takes on an idle machine. */
export function expectedSeconds({ tags, needs }: TestFile): number {
  if (tags.includes("long")) return 40;
  return tags.includes("slow") || tags.includes("main-job") || needs.length > 0 ? 10 : 2;
}

export class RelatedTests {
  readonly #texts: Texts;
  readonly #importers: ReadonlyMap<string, readonly string[]>;
  readonly #tests: readonly TestFile[];
  readonly #byText: WordIndex;
  readonly #byPath: WordIndex;
  readonly #byPhrase: WordIndex;

  constructor(texts: Texts, importers: ReadonlyMap<string, readonly string[]>, tests: readonly TestFile[]) {
    this.#texts = texts;
    this.#importers = importers;
    this.#tests = tests;
    this.#byText = new WordIndex(tests.map(({ path }) => [path, wordsOf(this.#textOf(path))]));
    this.#byPath = new WordIndex(tests.map(({ path }) => [path, wordsOfPath(path)]));
    this.#byPhrase = new WordIndex(tests.map(({ path }) => [path, phrasesOf(this.#textOf(path))]));
  }

  /** Returns the tests that can reach the mutant, the most promising first. */
  of({ file, line }: Pick<Mutant, "file" | "line">): readonly TestFile[] {
    const text = this.#textOf(file);
    const around = (lines: number): string =>
      text
        .split("\n")
        .slice(Math.max(0, line - lines), line + lines)
        .join("\n");
    const users = (this.#importers.get(file) ?? []).filter((path) => !path.startsWith("test/"));
    const signs: Record<Sign, Scores> = {
      imports: this.#closenessTo(file),
      path: this.#byPath.match(wordsOfPath(file)),
      nearby: this.#byText.match(wordsOf(around(NEARBY_LINES))),
      message: this.#byPhrase.match(phrasesOf(around(MESSAGE_LINES))),
      file: this.#byText.match(wordsOf(text)),
      users: this.#byText.match(wordsOf(users.map((path) => this.#textOf(path)).join("\n"))),
    };
    const tests = this.#reaching(file);
    const scores = new Map(tests.map((test) => [test, 0]));
    for (const [sign, values] of Object.entries(signs)) {
      const best = Math.max(Number.MIN_VALUE, ...tests.map(({ path }) => values.get(path) ?? 0));
      for (const [test, score] of scores)
        scores.set(test, score + (WEIGHTS[sign as Sign] * (values.get(test.path) ?? 0)) / best);
    }
    const worthOf = (test: TestFile) => (scores.get(test) ?? 0) / expectedSeconds(test) ** COST_EXPONENT;
    return tests.toSorted((a, b) => worthOf(b) - worthOf(a));
  }

  /** Tests load the core, the apps and the pages as built files, so the imports do not show who reaches those. */
  #reaching(file: string): readonly TestFile[] {
    if (/^(assembly|firmware)\//.test(file)) return this.#tests;
    const dependents = dependentsOf(file, this.#importers);
    const isPage = file.startsWith("host/ui/");
    return this.#tests.filter(
      ({ path, needs }) => dependents.has(path) || (isPage && needs.includes("chromium")),
    );
  }

  /** Closeness falls with each import, and falls faster at a file that many others import. */
  #closenessTo(file: string): Scores {
    const closeness = new Map([[file, 1]]);
    for (const [path, own] of closeness) {
      const importers = this.#importers.get(path) ?? [];
      const passed = own / (1 + importers.length) ** 0.5;
      for (const importer of importers)
        closeness.set(importer, Math.max(passed, closeness.get(importer) ?? 0));
    }
    return closeness;
  }

  #textOf(path: string): string {
    return this.#texts.get(path) ?? "";
  }
}

/** Scores documents by the words that they share with a query. A word counts more the fewer documents have it. */
class WordIndex {
  readonly #sizes = new Map<string, number>();
  readonly #documentsWith = new Map<string, string[]>();

  constructor(documents: readonly (readonly [name: string, words: ReadonlySet<string>])[]) {
    for (const [name, words] of documents) {
      this.#sizes.set(name, words.size);
      for (const word of words) {
        if (!this.#documentsWith.has(word)) this.#documentsWith.set(word, []);
        this.#documentsWith.get(word)?.push(name);
      }
    }
  }

  match(words: ReadonlySet<string>): Scores {
    const scores = new Map<string, number>();
    for (const word of words) {
      const names = this.#documentsWith.get(word) ?? [];
      const rarity = Math.log((1 + this.#sizes.size) / names.length) ** 2;
      // A long document shares more words by chance.
      for (const name of names)
        scores.set(name, (scores.get(name) ?? 0) + rarity / Math.sqrt(this.#sizes.get(name) ?? 1));
    }
    return scores;
  }
}

function wordsOf(text: string): ReadonlySet<string> {
  return new Set(text.match(/[A-Za-z]\w{2,}/g));
}

/** Returns each three words in a row, outside comments. */
function phrasesOf(text: string): ReadonlySet<string> {
  const code = text.replaceAll(/^\s*(\/\/|\/?\*).*/gm, "");
  return new Set(Array.from(code.matchAll(/\b(?=([a-z]+ [a-z]+ [a-z]+))/gi), ([, phrase = ""]) => phrase));
}

/** The file's whole name is a word too, and a plural matches its singular. */
function wordsOfPath(path: string): ReadonlySet<string> {
  const parts = path.replace(/(\.test)?\.tsx?$/, "").split("/");
  const words = [...parts.flatMap((part) => part.split("-")), `${parts.at(-1)}.`];
  return new Set(words.map((word) => word.replace(/s$/, "")));
}
