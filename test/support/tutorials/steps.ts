/**
 * Reads the steps of a tutorial from its Markdown. In a `console` block, a line that begins with `$ ` is a
 * command and the lines below it are its output. A comment such as `<!-- test: start gateway -->` describes
 * the block that follows it:
 *
 * | comment | meaning |
 * |---|---|
 * | `write FILE` | The block is the content of that file. |
 * | `append FILE` | The block is added to the end of that file. |
 * | `start NAME` | The block runs in a new terminal of that name, and its last command keeps running. |
 * | `repeat` | The commands are repeated until they print what is shown. |
 * | `fails` | The commands exit with a code other than 0. |
 * | `skip REASON` | The block needs a radio, root or a keyboard, and is not run. |
 * | `stop NAME`, `kill NAME` | Stands alone: Ctrl-C or a crash in that terminal. |
 * | `plug BOARD` | Stands alone: a new board of boards.ts is plugged in. |
 * | `end` | Stands alone: the rest of the page is not followed. |
 */
export interface Typed {
  readonly line: string;
  readonly shown: readonly string[];
}

export type Step =
  | { readonly kind: "write" | "append"; readonly file: string; readonly text: string }
  | { readonly kind: "stop" | "kill"; readonly terminal: string }
  | { readonly kind: "plug"; readonly board: string }
  | { readonly kind: "start"; readonly terminal: string; readonly commands: readonly Typed[] }
  | { readonly kind: "run" | "repeat" | "fails"; readonly commands: readonly Typed[] };

const PIECE = /^<!-- test: (\w+) ?(.*?) -->$|^```(.*)\n([\s\S]*?)^```$/gm;

/** Throws for a block that would be passed over without a stated reason. */
export function readSteps(markdown: string): readonly Step[] {
  const steps: Step[] = [];
  let [verb, name] = ["run", ""];
  for (const [, nextVerb, nextName = "", language, text = ""] of markdown.matchAll(PIECE)) {
    if (nextVerb === "end") break;
    if (nextVerb === "stop" || nextVerb === "kill") steps.push({ kind: nextVerb, terminal: nextName });
    else if (nextVerb === "plug") steps.push({ kind: nextVerb, board: nextName });
    else if (nextVerb !== undefined) [verb, name] = [nextVerb, nextName];
    else {
      if (verb === "skip" && /^\$ tardi (flash|run) /m.test(text))
        throw new Error(`Plug a board in for this block:\n${text}`);
      if (verb === "write" || verb === "append") steps.push({ kind: verb, file: name, text });
      else if (verb !== "skip" && language !== "text") steps.push(shellStep(verb, name, language, text));
      [verb, name] = ["run", ""];
    }
  }
  return steps;
}

function shellStep(verb: string, terminal: string, language: string | undefined, text: string): Step {
  if (language !== "console") throw new Error(`This block needs a "write" or "skip" comment:\n${text}`);
  const commands = text
    .replaceAll(/\\\n\s*/g, "")
    .split(/^\$ /m)
    .slice(1)
    .map((piece): Typed => {
      const [line = "", ...shown] = piece.split("\n");
      return { line, shown: shown.filter((one) => one.trim() !== "") };
    });
  if (verb === "start") return { kind: verb, terminal, commands };
  if (verb === "run" || verb === "repeat" || verb === "fails") return { kind: verb, commands };
  throw new Error(`"${verb}" is not a known test comment.`);
}
