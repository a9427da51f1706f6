/** Stands in for the AssemblyScript compiler, and hands it the counted sources. */
import asc from "assemblyscript/asc";
import { countedText } from "./files.ts";

type Read = (name: string, folder: string) => string | null;

function main(flags: readonly string[], options: { readonly readFile: Read }): ReturnType<typeof asc.main> {
  const readFile: Read = (name, folder) => countedText(options.readFile(name, folder));
  // Repeating the optimizer until nothing shrinks takes most of a build's time, and changes no counter.
  return asc.main(
    flags.filter((flag) => flag !== "--converge"),
    { ...options, readFile },
  );
}

export default { main };
