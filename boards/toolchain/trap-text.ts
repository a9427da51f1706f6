/** A trap in words: "app.ts:31, division by zero, in ohm() called by tick()". */
import { basename } from "node:path";
import { TRAP_KINDS, type TrapKind } from "../../protocols/table.ts";
import { TRAP_WORDS, trapDetailIn } from "../../protocols/trap-detail.ts";
import { trapKindOf } from "../simulators/virtual/traps.ts";
import type { BuiltApp } from "./build.ts";
import type { AppImage } from "./native/image.ts";
import { locator, type SourceFrame, shortName } from "./source-map.ts";
import { decode, flatten, type Module, type Node } from "./thumb/decode.ts";

/** Functions that are named; a recursion has thousands. */
const FRAMES_MAX = 4;

/** `detail` is that of a native board's APP_TRAP. */
export function nativeTrapText(image: AppImage, detail: number): string {
  return trapText(TRAP_KINDS[Math.floor(detail / 2 ** 32)] ?? "none", image.framesOf(detail));
}

/** The same from a gateway's record, whose text contains the detail; undefined for any other record. */
export function recordedTrapText(
  image: AppImage,
  { name, text = "" }: { readonly name: string; readonly text?: string },
): string | undefined {
  const detail = trapDetailIn(text);
  return name === "APP_TRAP" && detail !== undefined ? nativeTrapText(image, detail) : undefined;
}

/** `error` is what the app's watched form threw on a virtual board. */
export function virtualTrapText(app: BuiltApp, error: Error): string {
  const kind = trapKindOf(error);
  const calls = [...(error.stack ?? "").matchAll(/wasm:\/\/wasm\/(\w+):wasm-function\[(\d+)\]:(0x\w+)/g)];
  // What the board throws itself says all in its message.
  const isFromApp = kind === "stack" || error.stack?.split("\n")[1]?.includes("wasm://");
  if (kind === undefined || !isFromApp) return error.message;
  const [plain, watched] = [decode(app.wasm), decode(app.watched)];
  const locate = locator(app);
  // Further down the stack is the system, another module. The hook's import has moved each function by one.
  const frames = calls
    .filter(([, module]) => module === calls[0]?.[1])
    .flatMap(([, , index, at]) =>
      locate(Number(index) - 1, plainOffset({ plain, watched }, Number(index), Number(at))),
    );
  return trapText(kind, frames);
}

/** The watched form has no source map, but has the same instructions between its hooks; 0 if it has not. */
function plainOffset(
  { plain, watched }: { plain: Module; watched: Module },
  index: number,
  at: number,
): number {
  const hook = watched.functions.findLastIndex(({ imported }) => imported !== undefined);
  const nodes = flatten(watched.functions[index]?.body ?? []).filter(
    (node) => node.op !== "call" || node.index !== hook,
  );
  const found = nodes.find((node) => node.at === at);
  const alike = (all: readonly Node[]) => all.filter(({ op }) => op === found?.op);
  const [these, those] = [alike(nodes), alike(flatten(plain.functions[index - 1]?.body ?? []))];
  return these.length === those.length ? (those[these.indexOf(found as Node)]?.at ?? 0) : 0;
}

/** The line is the innermost of the app's own, since that is the one to change. */
function trapText(kind: TrapKind, all: readonly SourceFrame[]): string {
  const isOwn = ({ name }: SourceFrame) => !name.startsWith("~lib/");
  const frames = all.some(isOwn) ? all.slice(0, all.findLastIndex(isOwn) + 1) : all;
  const placed = frames.filter(({ place }) => place !== undefined);
  const place = (placed.find(isOwn) ?? placed[0])?.place;
  const names = [...new Set(frames.map(spoken))];
  return [
    ...(place === undefined ? [] : [`${basename(place.file)}:${place.line}`]),
    TRAP_WORDS[kind],
    ...(names.length === 0 ? [] : [`in ${names.slice(0, FRAMES_MAX).join(" called by ")}`]),
  ].join(", ");
}

function spoken({ name }: SourceFrame): string {
  if (name.includes("~anonymous")) return "an arrow function";
  return /^~start|^start:/.test(name) ? "the top level" : `${shortName(name)}()`;
}
