/**
 * Keeps the syntax trees of AssemblyScript's library, our runtime and the SDK for the next compilation of this
 * process. Parsing them takes a fifth of a small app's build.
 *
 * The compiler leaves a tree unchanged, apart from the number that its file has in the source map. Because of
 * that number, a compilation borrows the trees, and one that runs meanwhile parses its own.
 */

interface Source {
  readonly text: string;
  debugInfoIndex: number;
}

/** What the parser notes about the files that a source imports. */
interface Imports {
  backlog: string[];
  seenlog: Set<string>;
  dependees: Map<string, unknown>;
}

/** The part of the compiler's parser that is used here. package.json pins its version. */
interface Parser extends Imports {
  readonly donelog: Set<string>;
  readonly sources: Source[];
  readonly diagnostics: readonly unknown[];
  parseFile(text: string | null, path: string, isEntry: boolean): void;
}

interface Parsed extends Imports {
  readonly source: Source;
}

const kept = new Map<string, Parsed>();

export class BorrowedLibrary {
  readonly #borrowed = new Map<string, Parsed>();

  /** Call this before the parser gets its first file. */
  lendTo(parser: Parser): void {
    const parseFile = parser.parseFile.bind(parser);
    parser.parseFile = (text, path, isEntry) => {
      const name = path.replace(/\.ts$/, "");
      if (text === null || !path.startsWith("~lib/") || parser.donelog.has(name))
        return parseFile(text, path, isEntry);
      const key = `${isEntry} ${path}`;
      const problemCount = parser.diagnostics.length;
      const known = kept.get(key);
      kept.delete(key);
      const parsed =
        known?.source.text === text ? known : parsedAlone(parser, () => parseFile(text, path, isEntry));
      if (parser.diagnostics.length === problemCount) this.#borrowed.set(key, parsed);
      add(parser, name, parsed);
    };
  }

  /** Call this when the compiler has ended, and nothing goes on with its module. */
  giveBack(): void {
    for (const [key, parsed] of this.#borrowed) kept.set(key, parsed);
  }
}

/** The parser notes only the imports that it has not seen, so it gets empty lists for this file. */
function parsedAlone(parser: Parser, parse: () => void): Parsed {
  const { backlog, seenlog, dependees } = parser;
  const own: Imports = { backlog: [], seenlog: new Set(), dependees: new Map() };
  Object.assign(parser, own);
  parse();
  Object.assign(parser, { backlog, seenlog, dependees });
  return { ...own, source: parser.sources.pop() as Source };
}

function add(parser: Parser, name: string, { source, backlog, seenlog, dependees }: Parsed): void {
  source.debugInfoIndex = -1;
  parser.sources.push(source);
  parser.donelog.add(name);
  for (const path of backlog.filter((one) => !parser.seenlog.has(one))) {
    parser.backlog.push(path);
    parser.dependees.set(path, dependees.get(path));
  }
  for (const path of seenlog) parser.seenlog.add(path);
}
