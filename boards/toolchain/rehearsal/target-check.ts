/** Names each feature that an app uses and its target lacks, also if the app uses it only after setup(). */
import { TardigradeError } from "../../../protocols/error.ts";
import {
  FEATURES,
  type FeatureName,
  SDK_TARGETS,
  targetNamed,
  usedFeatures,
} from "../../definitions/targets.ts";
import { type Place, readListing } from "../wasm/listing.ts";
import { isOwn } from "../wasm/source-map.ts";
import { isExpected } from "./rehearse.ts";

export interface CheckedCode {
  readonly module: WebAssembly.Module;
  /** The compiler's text before optimization. */
  readonly listing: string;
  /** Turns a place in the listing into one in the app's source, if the two differ. */
  readonly originOf?: ((place: Place) => Place | undefined) | undefined;
  /** The app's path, for a message without a line. */
  readonly shown: string;
}

const OTHERWISE: Readonly<Partial<Record<FeatureName, string>>> = {
  duty: "is not safe",
  storage: "the board refuses each change of a setting",
};

/** Returns the warnings. Throws BUILD_IMPORT for what the target lacks, unless the target only warns. */
export function checkFeatures(code: CheckedCode, targetName: string): readonly string[] {
  const { lacks = [], needs = {}, onlyWarns = false } = targetNamed(targetName) ?? {};
  const target = targetName in SDK_TARGETS ? `a component for ${targetName}` : `the board ${targetName}`;
  const lines = usedFeatures(code.module, code.listing).flatMap((feature) => {
    if (!lacks.includes(feature) && needs[feature] === undefined) return [];
    const { title, calls, remedy } = FEATURES[feature];
    const place = firstCall(code, calls);
    if (isExpected(place)) return [];
    const uses = `${place ? `${place.file}:${place.line}` : code.shown}: The app uses ${title}`;
    if (lacks.includes(feature))
      return `${uses}, which ${target} does not support. ${remedy}, or choose another target in docs/reference/targets.md.`;
    const otherwise = OTHERWISE[feature] ?? "returns -NOT_SUPPORTED";
    return `${uses}, which needs ${needs[feature]}, and ${otherwise} without it. Once your program has that, write // tardi-expect-refusal on this line.`;
  });
  if (onlyWarns || lines.length === 0) return lines;
  throw new TardigradeError("BUILD_IMPORT", lines.join("\n"), { context: { component: "toolchain" } });
}

/**
 * Returns the first line of the app's own source that calls such a function, directly or through a driver.
 */
function firstCall({ listing, originOf = (place) => place }: CheckedCode, wanted: RegExp): Place | undefined {
  const { calls } = readListing(listing);
  const ownPlace = (place: Place | undefined): Place | undefined => {
    const origin = place && originOf(place);
    return origin && isOwn(origin.file) ? origin : undefined;
  };
  const reaches = (name: string, seen = new Set<string>()): boolean => {
    if (seen.has(name) || name.includes("start:")) return false;
    seen.add(name);
    const inner = (calls.get(name) ?? []).filter(({ place }) => ownPlace(place) === undefined);
    return wanted.test(name) || inner.some(({ callee }) => reaches(callee, seen));
  };
  return [...calls.values()]
    .flat()
    .flatMap(({ callee, place }) => (ownPlace(place) && reaches(callee) ? (ownPlace(place) ?? []) : []))
    .sort((one, other) => one.line - other.line)[0];
}
