/** What a replay must know of an app with a recorder. It is in a section of the app's module, and so in each release. */
import { deflateRawSync, inflateRawSync } from "node:zlib";
import type { LayoutName } from "../../definitions/layouts.ts";
import { RECORDER_SECTION } from "../../simulators/virtual/image.ts";
import type { DebugFacts } from "../front-end/emit/debug-facts.ts";
import { customSection } from "../wasm/edit.ts";
import type { RecorderPlace } from "./link.ts";

/** The names of what setup() has declared, by the index that the system gave to each. */
export interface Declarations {
  readonly metrics: string[];
  readonly states: {
    readonly name: string;
    readonly type: "boolean" | "number" | "text";
    readonly initial: number;
  }[];
  readonly commands: string[];
  readonly stored: string[];
  readonly timersMs: number[];
  /** Buses use these pins, so their levels are no inputs of their own. */
  readonly busPins: number[];
}

export interface RecorderFacts extends RecorderPlace {
  readonly layout?: LayoutName | undefined;
  readonly declared: Declarations;
  readonly variables?: DebugFacts | undefined;
}

const INFLATED_BYTES_MAX = 16 * 1024 * 1024;

export function recorderSection(facts: RecorderFacts): Uint8Array {
  return customSection(RECORDER_SECTION, deflateRawSync(JSON.stringify(facts)));
}

/** Returns undefined for an app without a recorder. */
export function recorderFactsOf(wasm: Uint8Array<ArrayBuffer>): RecorderFacts | undefined {
  const [section] = WebAssembly.Module.customSections(new WebAssembly.Module(wasm), RECORDER_SECTION);
  return section && JSON.parse(inflateRawSync(section, { maxOutputLength: INFLATED_BYTES_MAX }).toString());
}
