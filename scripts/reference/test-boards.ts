/**
 * Finds the boards on which a test file runs, for the status page. It reads the file, and those declarations of the
 * tests' helpers that the file uses. It does not see a board that only a command starts, so it errs towards too few.
 */
import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import ts from "typescript";
import { ROOT } from "../run-steps.ts";

/** These run an app on a virtual board, or on an emulator if the test names a Pico. */
const STARTS_FIRMWARE = /\b(buildFirmware|firmwareOf)\b/;
const STARTS_VIRTUAL_BOARD = /\b(new VirtualBoard|buildCheckedSystem)\(/;
const STARTS_EMULATOR = /\bnew (PicoBoard|PicoMachine|UnoMachine)\(|"qemu-system-(arm|riscv32)"/;
/** Some helpers can start either kind of board, so the test itself must ask for an emulated one. */
const NAMES_EMULATOR = /pico|qemu|uno(?![a-z])|emulat|microbit|mps2|thumb/i;

interface Source {
  readonly code: string;
  readonly declared: ReadonlyMap<string, string>;
  /** The helper's file, for each name that is imported from one. */
  readonly imported: ReadonlyMap<string, string>;
}

export function boardsOf(path: string): readonly ("virtual board" | "emulator")[] {
  const { code } = sourceOf(path);
  const reached = [...addReached(path, code, new Set())].join("\n");
  const canEmulate =
    STARTS_EMULATOR.test(reached) || (STARTS_FIRMWARE.test(reached) && /"pico2?"/.test(code));
  return [
    ...(STARTS_VIRTUAL_BOARD.test(reached) || STARTS_FIRMWARE.test(reached)
      ? (["virtual board"] as const)
      : []),
    ...(canEmulate && NAMES_EMULATOR.test(code) ? (["emulator"] as const) : []),
  ];
}

/** Adds some code of a file to `reached`, and then each declaration that it names. */
function addReached(path: string, code: string, reached: Set<string>): ReadonlySet<string> {
  reached.add(code);
  for (const name of new Set(code.match(/\w+/g))) {
    const home = sourceOf(path).imported.get(name) ?? path;
    const declaration = sourceOf(home).declared.get(name);
    if (declaration !== undefined && !reached.has(declaration)) addReached(home, declaration, reached);
  }
  return reached;
}

const sources = new Map<string, Source>();

function sourceOf(path: string): Source {
  const source = sources.get(path) ?? readSource(path);
  sources.set(path, source);
  return source;
}

function readSource(path: string): Source {
  const text = readFileSync(join(ROOT, path), "utf8");
  const { statements } = ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
  const declared = new Map<string, string>();
  const imported = new Map<string, string>();
  let code = /^\/\/ @needs .*/m.exec(text)?.[0] ?? "";
  for (const statement of statements) {
    if (ts.isImportDeclaration(statement)) {
      const [, names = "", from = ""] =
        /^import \{([^}]*)\} from "(\..*\.ts)"/.exec(statement.getText()) ?? [];
      const home = posix.join(posix.dirname(path), from);
      if (home.startsWith("test/")) for (const name of names.split(",")) imported.set(name.trim(), home);
    } else {
      const [, name] =
        /^(?:export )?(?:async )?(?:function|class|const|let) (\w+)/.exec(statement.getText()) ?? [];
      if (name !== undefined) declared.set(name, statement.getText());
      code += `\n${statement.getText()}`;
    }
  }
  return { code, declared, imported };
}
