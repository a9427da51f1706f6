/** Computes the most stack that a Thumb program can use, from its disassembly. It throws if in doubt. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";

interface Routine {
  readonly name: string;
  readonly address: number;
  /** The sum of all its pushes and reservations, whichever path it takes. */
  frameBytes: number;
  readonly jumps: { readonly to: number; readonly isCall: boolean }[];
  callsApp: boolean;
}

export interface StackBounds {
  /** The deepest chain of calls from a function, without the app's frames. */
  deepest(name: string): number;
  /** The deepest chain from a function to a call into the app. */
  untilApp(name: string): number;
}

/** `levelsOf` is asked about each recursive function, and returns how often it can be on the stack. */
export function stackBounds(elf: string, levelsOf: (symbol: string) => number): StackBounds {
  const run = (tool: string, ...flags: string[]) =>
    execFileSync(`arm-none-eabi-${tool}`, [...flags, elf], { encoding: "utf8", maxBuffer: 1 << 26 });
  const routines = routinesOf(run("objdump", "-d", "--no-show-raw-insn"));
  const symbols = run("nm");
  const at = (address: number) => routines.findLast((one) => one.address <= address) as Routine;
  const named = (name: string) =>
    at(Number(`0x${new RegExp(`^(\\w+) \\w ${name}$`, "m").exec(symbols)?.[1]}`));
  const callees = new Map(
    routines.map((routine) => {
      // A long function also uses `bl` to jump within itself.
      const calls = routine.jumps.filter(
        ({ to, isCall }) => at(to) !== routine || (isCall && to === routine.address),
      );
      return [routine, [...new Set(calls.map(({ to }) => at(to)))]];
    }),
  );
  const longestChain = (mayEndAt: (routine: Routine) => boolean) => {
    const depth = (routine: Routine, path: readonly Routine[]): number => {
      const levels = path.filter((caller) => caller === routine).length;
      if (levels > 0 && levels === levelsOf(routine.name)) return Number.NEGATIVE_INFINITY;
      const below = (callees.get(routine) ?? []).map((callee) => depth(callee, [...path, routine]));
      return routine.frameBytes + Math.max(...below, ...(mayEndAt(routine) ? [0] : []));
    };
    return (name: string) => depth(named(name), []);
  };
  return { deepest: longestChain(() => true), untilApp: longestChain(({ callsApp }) => callsApp) };
}

function routinesOf(disassembly: string): readonly Routine[] {
  return [...disassembly.matchAll(/^(\w+) <(.+)>:\n((?:.+\n)+)/gm)].map(([, start, name = "", body = ""]) => {
    const routine: Routine = {
      name,
      address: Number(`0x${start}`),
      frameBytes: 0,
      jumps: [],
      callsApp: false,
    };
    for (const [, code = ""] of body.matchAll(/:\t(.*)/g)) {
      const target = /^b[a-z.]*\t(\w+) </.exec(code)?.[1];
      if (target !== undefined)
        routine.jumps.push({ to: Number(`0x${target}`), isCall: code.startsWith("bl\t") });
      else if (code.startsWith("push")) routine.frameBytes += 4 * code.split(",").length;
      else if (code.startsWith("sub\tsp, #")) routine.frameBytes += Number(/#(\d+)/.exec(code)?.[1]);
      else if (code.startsWith("blx") && name.startsWith("hal_app_")) routine.callsApp = true;
      else if (name !== "longjmp")
        assert(!/^(blx|bx\t[^l]|\w+\t(sp|pc), [^#])/.test(code), `${name}: ${code}`);
    }
    return routine;
  });
}
