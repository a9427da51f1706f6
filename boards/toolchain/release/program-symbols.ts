/**
 * The functions and lines of a C program, as a release stores them. host/develop/release/read-symbols.ts makes this table
 * from the program's DWARF, so that a gateway needs no reader for that.
 */

export interface ProgramFrame {
  readonly name: string;
  readonly file?: string;
  readonly line?: number;
}

export interface ProgramSymbols {
  readonly buildId: string;
  /** It is known if the program has used TARDI_FIRMWARE_VERSION(). */
  readonly version?: string | undefined;
  readonly texts: readonly string[];
  /**
   * A site has three numbers for each frame, innermost first: its name and its file as indexes into `texts`, and its line.
   * The line is 0 if it is not known. It has several frames if the compiler has inlined a function.
   */
  readonly sites: readonly (readonly number[])[];
  /** The code is cut into runs that have one site each. A step is the distance from the start of the run before. */
  readonly steps: readonly number[];
  readonly runs: readonly number[];
  /** For each Thumb function by its name's index, the addresses to which its direct calls return. */
  readonly returns: Readonly<Record<number, readonly number[]>>;
}

export interface FaultPlace {
  readonly pc: number;
  readonly lr: number;
  /** The file and the line that an assert has reported. */
  readonly place?: string | undefined;
}

/** Returns the function at the fault, those into which it is inlined, and its caller if that is certain. */
export function programFrames(
  symbols: ProgramSymbols,
  { pc, lr, place }: FaultPlace,
): readonly ProgramFrame[] {
  if (pc === 0 && lr === 0) return [];
  const site = siteAt(symbols, pc);
  const frames = framesOf(symbols, site);
  // A compiler may merge the calls of two asserts, and a handler may have been called through another function.
  if (place !== undefined) return isAt(frames[0], place) ? frames : [];
  const returnsTo = lr - (lr % 2);
  const callers = framesOf(symbols, siteAt(symbols, returnsTo - 2));
  // A call through a bad pointer has failed before anything could change the link register.
  if (frames.length === 0) return callers;
  // Otherwise the register may be left over from a call that has returned.
  return symbols.returns[site.at(-3) as number]?.includes(returnsTo) ? [...frames, ...callers] : frames;
}

/** The board may have cut the name of the file. */
function isAt(frame: ProgramFrame | undefined, place: string): boolean {
  const at = place.lastIndexOf(":");
  return frame?.file?.startsWith(place.slice(0, at)) === true && frame.line === Number(place.slice(at + 1));
}

function siteAt({ steps, runs, sites }: ProgramSymbols, address: number): readonly number[] {
  let start = 0;
  const next = steps.findIndex((step) => {
    start += step;
    return start > address;
  });
  return sites[runs[next - 1] ?? -1] ?? [];
}

function framesOf({ texts }: ProgramSymbols, site: readonly number[]): readonly ProgramFrame[] {
  return Array.from({ length: site.length / 3 }, (_, index) => {
    const [name = 0, file = 0, line = 0] = site.slice(3 * index);
    return { name: `${texts[name]}()`, ...(line > 0 && { file: texts[file] as string, line }) };
  });
}
