/** `app.json` beside an app: its name, its version and what it may use. */

import { readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { TardigradeError } from "../../protocols/error.ts";
import { RECORDER_AT, RECORDER_BYTES } from "../../protocols/recording.ts";
import { REVISION_NAME, REVISIONS_MAX, versionWithRevision } from "../../protocols/revision.ts";
import { savedText } from "../../protocols/saved-text.ts";
import { CAPABILITIES, type Capability, LIMITS } from "../../protocols/table.ts";
import { appMemoryBytes, LAYOUTS, type LayoutName } from "../definitions/layouts.ts";
import { WIFI_BOARD_NAMES, wifiBoard } from "../definitions/targets.ts";

export interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly capabilities: readonly Capability[];
  /** Every app.json has it. An app that was read from a release lacks it. */
  readonly language?: (typeof LANGUAGES)[number];
  /** The size of the heap of an app in TypeScript. */
  readonly heapBytes?: number;
  /** The Wi-Fi board whose pins and features the virtual board has for this app, in place of a Pico's. */
  readonly board?: string;
  /** Decides how much code, memory and stack the app may have. Without it, a build takes "large" only if it must. */
  readonly layout?: LayoutName;
  /** Gives the app large tables even before it needs them. */
  readonly tables?: "large";
  /** What a board does with an app that keeps crashing after its trial. The default is "stop". */
  readonly onCrashLoop?: (typeof CRASH_LOOP_ACTIONS)[number];
  /** The memory of the app's flight recorder. It is the key `recorder` of app.json, where true stands for the usual size. */
  readonly recorderBytes?: number;
  /** The entry file of each hardware revision, beside app.json. */
  readonly revisions?: Readonly<Record<string, string>>;
  /** The revision that is being built. It follows from the entry file, and is no key of app.json. */
  readonly revision?: string;
}

const LANGUAGES = ["typescript", "assemblyscript"] as const;
const CRASH_LOOP_ACTIONS = ["stop", "rollback"] as const;
export const HEAP_BYTES = { min: 256, max: { classic: 63_488, large: 194_560 } };

const CLASSIC_RECORDER_BYTES_MAX = 49_152;

const NAME = /^[a-z0-9][a-z0-9-]*$/;
const VERSION = /^\d+\.\d+\.\d+(-[0-9a-z.-]+)?$/;
const KEYS = [
  "name",
  "version",
  "capabilities",
  "language",
  "heapBytes",
  "board",
  "layout",
  "tables",
  "revisions",
  "onCrashLoop",
  "recorder",
];
const ENTRY_FILE = /^[^/\\]+\.ts$/;

const EXAMPLE =
  '{ "name": "greenhouse", "version": "1.0.0", "language": "typescript", "capabilities": ["telemetry", "adc"] }';

const NO_LANGUAGE =
  '"language" is missing. Add "language": "typescript". If the app was built without this key before, it is AssemblyScript, ' +
  'in which 7 / 2 is 3, so add "language": "assemblyscript".';

/** Throws BUILD_MANIFEST saying what to write. */
export function readManifest(appPath: string): Manifest {
  const file = join(dirname(appPath), "app.json");
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(file);
  } catch (cause) {
    throw new TardigradeError("BUILD_MANIFEST", `${file} is missing. Write it: ${EXAMPLE}`, { cause });
  }
  const text = savedText(bytes, { name: file });
  try {
    const manifest = parseManifest(JSON.parse(text), file);
    // Many sources are valid in both languages, and compute something else in each.
    if (manifest.language === undefined)
      throw new TardigradeError("BUILD_MANIFEST", `${file}: ${NO_LANGUAGE}`);
    const [revision] =
      Object.entries(manifest.revisions ?? {}).find(([, entry]) => entry === basename(appPath)) ?? [];
    return revision === undefined ? manifest : { ...manifest, revision };
  } catch (cause) {
    if (cause instanceof TardigradeError) throw cause;
    throw new TardigradeError(
      "BUILD_MANIFEST",
      `${file} is not valid JSON: ${mistakeIn(text) ?? (cause as Error).message}`,
      {
        cause,
      },
    );
  }
}

/** Names what JavaScript allows and JSON does not, or returns undefined. */
function mistakeIn(text: string): string | undefined {
  if (text.trim() === "") return `it is empty. Write it: ${EXAMPLE}`;
  const outsideStrings = text.replace(/"(?:[^"\\\n]|\\.)*"/g, '""');
  for (const [pattern, words] of [
    [/\/[/*]|#/, "has a comment, which JSON does not allow. Remove it."],
    [/,\s*[}\]]/, "has a comma after the last entry. Remove it."],
    [/['“”]|\w\s*:/, 'needs straight double quotes (") around each key and string.'],
  ] as const) {
    const at = outsideStrings.search(pattern);
    if (at >= 0) return `line ${outsideStrings.slice(0, at).split("\n").length} ${words}`;
  }
  return undefined;
}

export function parseManifest(value: unknown, file: string): Manifest {
  const wrong = (problem: string) =>
    new TardigradeError("BUILD_MANIFEST", `${file}: ${problem}. For example ${EXAMPLE}`);
  if (typeof value !== "object" || value === null || Array.isArray(value)) throw wrong("must be an object");
  const fields = value as Record<string, unknown>;
  for (const key of Object.keys(fields)) {
    if (!KEYS.includes(key)) throw wrong(`"${key}" is not a manifest key; the keys are ${KEYS.join(", ")}`);
  }
  const { name, version, capabilities } = fields;
  if (typeof name !== "string" || !NAME.test(name) || name.length > LIMITS.NAME_BYTES_MAX) {
    throw wrong(`"name" must be 1 to ${LIMITS.NAME_BYTES_MAX} characters from a-z, 0-9 and -`);
  }
  if (typeof version !== "string" || !VERSION.test(version) || version.length > LIMITS.NAME_BYTES_MAX) {
    throw wrong(`"version" must be like 1.0.0`);
  }
  if (!Array.isArray(capabilities)) throw wrong(`"capabilities" must be a list`);
  for (const capability of capabilities) {
    if (typeof capability !== "string" || !(capability in CAPABILITIES)) {
      throw wrong(
        `"${String(capability)}" is not a capability; the capabilities are ${Object.keys(CAPABILITIES).join(", ")}`,
      );
    }
  }
  const board = wifiBoard(fields.board as string)?.name;
  if (board !== fields.board)
    throw wrong(`"board" must be one of ${WIFI_BOARD_NAMES.join(", ")}, or left out for a Pico`);
  const layout = LAYOUTS.find((known) => known === fields.layout);
  if (layout !== fields.layout) throw wrong(`"layout" must be "classic" or "large"`);
  const { tables } = fields;
  if (tables !== undefined && tables !== "large") throw wrong(`"tables" must be "large", or left out`);
  const onCrashLoop = CRASH_LOOP_ACTIONS.find((known) => known === fields.onCrashLoop);
  if (onCrashLoop !== fields.onCrashLoop) throw wrong(`"onCrashLoop" must be "stop" or "rollback"`);
  return {
    name,
    version,
    capabilities: capabilities as Capability[],
    ...languageOf(fields, wrong),
    ...(board && { board }),
    ...(layout && { layout }),
    ...(tables && { tables }),
    ...(onCrashLoop && { onCrashLoop }),
    ...recorderOf(fields, wrong),
    ...(fields.revisions !== undefined && { revisions: revisionsOf(fields.revisions, version, file) }),
  };
}

function revisionsOf(given: unknown, version: string, file: string): Record<string, string> {
  const wrong = (problem: string) =>
    new TardigradeError(
      "BUILD_MANIFEST",
      `${file}: ${problem}. For example "revisions": { "a": "rev-a.ts", "b": "rev-b.ts" }`,
    );
  const entries = typeof given === "object" && !Array.isArray(given) ? Object.entries(given ?? {}) : [];
  if (entries.length === 0 || entries.length > REVISIONS_MAX)
    throw wrong(`"revisions" must name the entry files of 1 to ${REVISIONS_MAX} hardware revisions`);
  for (const [revision, entry] of entries) {
    if (!REVISION_NAME.test(revision))
      throw wrong(`the name of the revision "${revision}" must be made of a-z, 0-9, . and -`);
    const reported = versionWithRevision({ version, revision });
    if (reported.length > LIMITS.NAME_BYTES_MAX)
      throw wrong(
        `a board has room for ${LIMITS.NAME_BYTES_MAX} characters of "${reported}", so shorten the version or the revision's name`,
      );
    // Commands take app.ts by default, and would then choose that revision without being asked.
    if (typeof entry !== "string" || !ENTRY_FILE.test(entry) || entry === "app.ts")
      throw wrong(`the revision "${revision}" must name a .ts file beside app.json, other than app.ts`);
    if (entries.some(([other, its]) => other !== revision && its === entry))
      throw wrong(`each revision needs an entry file of its own, but two have ${entry}`);
  }
  return Object.fromEntries(entries);
}

function recorderOf(
  { recorder = false, layout }: Record<string, unknown>,
  wrong: (problem: string) => Error,
): Pick<Manifest, "recorderBytes"> {
  if (typeof recorder === "boolean") return recorder ? { recorderBytes: RECORDER_BYTES.usual } : {};
  const { min } = RECORDER_BYTES;
  const [max, more] =
    layout === "large"
      ? [RECORDER_BYTES.max, ""]
      : [CLASSIC_RECORDER_BYTES_MAX, `, or to ${RECORDER_BYTES.max} with "layout": "large"`];
  if (typeof recorder !== "number" || !Number.isInteger(recorder) || recorder < min || recorder > max)
    throw wrong(`"recorder" must be true, false, or its bytes of RAM, from ${min} to ${max}${more}`);
  return { recorderBytes: recorder - (recorder % 8) };
}

/** Returns the memory for the app's data and heap, from address 0 on. A recording lies behind it. */
export function ownMemoryBytes({ layout, recorderBytes = RECORDER_AT.appData }: Manifest): number {
  return appMemoryBytes(layout) - (recorderBytes - RECORDER_AT.appData);
}

/** A recorder looks at the clock in each callback. Returns the line of the app's entry that keeps that import, if one is needed. */
export function clockExportOf({ recorderBytes }: Manifest): string {
  return recorderBytes === undefined
    ? ""
    : 'export { now as recorded_clock } from "tardigrade/firmware/sdk/timer";\n';
}

function languageOf(
  { language: given, heapBytes, layout }: Record<string, unknown>,
  wrong: (problem: string) => Error,
): Pick<Manifest, "language" | "heapBytes"> {
  const language = LANGUAGES.find((known) => known === given);
  if (given !== undefined && language === undefined)
    throw wrong(`"language" must be "typescript" or "assemblyscript"`);
  if (heapBytes === undefined) return language === undefined ? {} : { language };
  if (language !== "typescript") throw wrong(`"heapBytes" needs "language": "typescript"`);
  const { min } = HEAP_BYTES;
  const { classic, large } = HEAP_BYTES.max;
  const [max, more] = layout === "large" ? [large, ""] : [classic, `, or to ${large} with "layout": "large"`];
  if (typeof heapBytes !== "number" || !Number.isInteger(heapBytes) || heapBytes < min || heapBytes > max)
    throw wrong(`"heapBytes" must be a whole number from ${min} to ${max}${more}`);
  return { language, heapBytes: heapBytes - (heapBytes % 8) };
}

export function capabilityBits(capabilities: readonly Capability[]): number {
  return capabilities.reduce((bits, capability) => bits | (1 << CAPABILITIES[capability]), 0);
}

/** Returns the word in an image's header that has the app's capabilities, and what else it asks of the base. */
export function imageCapabilities({ capabilities, onCrashLoop }: Manifest): number {
  return capabilityBits(capabilities) | (onCrashLoop === "rollback" ? 1 << LIMITS.ROLLS_BACK_BIT : 0);
}
