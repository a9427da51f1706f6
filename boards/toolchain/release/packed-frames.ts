/**
 * A table of frames as a release stores it, which is JSON. Each text and each site is stored once, in sorted order. The
 * tables of a release's boards then have long runs in common, which the file's compression finds.
 */
import type { Site } from "../back-end/ir.ts";
import type { CodeMap } from "../debug/call-chain.ts";
import type { FrameTable } from "../debug/frame-table.ts";

/** The texts are indices, and ABSENT stands for a field that the frame lacks. */
type PackedFrame = readonly [name: number, file: number, line: number, calls: number];

/** Addresses with their sites. A step is the distance from the address before. */
interface Marks {
  readonly steps: readonly number[];
  readonly sites: readonly number[];
}

interface PackedMap {
  readonly texts: readonly string[];
  readonly sites: readonly (readonly PackedFrame[])[];
  readonly returns: Marks;
  readonly functions: readonly (readonly [address: number, bytes: number, site: number, loops: Marks])[];
}

type Mark = readonly [address: number, site: Site | undefined];

const ABSENT = -1;

export function packFrames(table: FrameTable): Uint8Array {
  if (!("sites" in table)) return Buffer.from(JSON.stringify(table));
  const { sites, functions, ...rest } = table;
  return Buffer.from(JSON.stringify({ ...rest, map: packMap({ sites, functions }) }));
}

export function unpackFrames(bytes: Uint8Array): FrameTable {
  const { map, ...rest } = JSON.parse(Buffer.from(bytes).toString());
  return { ...rest, ...(map && unpackMap(map)) };
}

function packMap({ sites, functions }: CodeMap): PackedMap {
  const ofFunctions = functions.flatMap(({ site, loops }) => [site, ...loops.map(([, loop]) => loop)]);
  const all = [...new Set([...sites.values(), ...ofFunctions])].filter((site) => site !== undefined);
  const texts = numbered(all.flat().flatMap(({ name, place, calls }) => [name, place?.file, calls]));
  const textOf = (text: string | undefined): number => texts.get(text) ?? ABSENT;
  const packFrame = ({ name, place, calls }: Site[number]): PackedFrame => [
    textOf(name),
    textOf(place?.file),
    place?.line ?? ABSENT,
    textOf(calls),
  ];
  const keys = new Map(all.map((site) => [site, JSON.stringify(site.map(packFrame))]));
  const numbers = numbered([...keys.values()]);
  const siteOf = (site: Site | undefined): number => numbers.get(site && keys.get(site)) ?? ABSENT;
  const packMarks = (marks: readonly Mark[], from: number): Marks => ({
    steps: marks.map(([address], at) => address - (marks[at - 1]?.[0] ?? from)),
    sites: marks.map(([, site]) => siteOf(site)),
  });
  return {
    texts: [...texts.keys()] as string[],
    sites: [...numbers.keys()].map((key) => JSON.parse(key as string)),
    returns: packMarks([...sites], 0),
    functions: functions.map(({ address, end, site, loops }) => [
      address,
      end - address,
      siteOf(site),
      packMarks(changesIn(loops), address),
    ]),
  };
}

function unpackMap({ texts, sites: packedSites, returns, functions }: PackedMap): CodeMap {
  const sites = packedSites.map(
    (frames): Site =>
      frames.map(([name, file, line, calls]) => ({
        name: texts[name] as string,
        ...(file !== ABSENT && { place: { file: texts[file] as string, line } }),
        ...(calls !== ABSENT && { calls: texts[calls] as string }),
      })),
  );
  const unpackMarks = (marks: Marks, from: number): Mark[] => {
    let address = from;
    return marks.steps.map((step, at) => {
      address += step;
      return [address, sites[marks.sites[at] as number]];
    });
  };
  return {
    sites: new Map(unpackMarks(returns, 0) as [number, Site][]),
    functions: functions.map(([address, bytes, site, loops]) => ({
      address,
      end: address + bytes,
      site: sites[site] as Site,
      loops: unpackMarks(loops, address),
    })),
  };
}

/** A hang looks for the last block before its address, so a block in the same loop as the one before adds nothing. */
function changesIn(loops: readonly Mark[]): Mark[] {
  return loops.toSorted(([a], [b]) => a - b).filter(([, site], at, sorted) => site !== sorted[at - 1]?.[1]);
}

function numbered(texts: readonly (string | undefined)[]): ReadonlyMap<string | undefined, number> {
  const sorted = [...new Set(texts)].filter((text) => text !== undefined).sort();
  return new Map(sorted.map((text, index) => [text, index]));
}
