/**
 * The last pass: it prints the lowered program as one AssemblyScript file, and notes where each line is from.
 */

import { basename } from "node:path";
import { crc32 } from "node:zlib";
import type ts from "typescript";
import { packageOf } from "../analyse/resolution.ts";
import type { Label, Statement } from "../infer/code.ts";
import { isNever, representationOf, UNDEFINED } from "../infer/inferred.ts";
import type { Output, Unit } from "../infer/unit.ts";
import { codeAs, MACHINE_TYPES, stringValue, UNDEFINED_VALUE } from "../infer/values.ts";
import type { World } from "../infer/world.ts";
import type { Lowered } from "../lower/lower.ts";
import { EXCEPTION } from "../lower/operations/exceptions.ts";
import { UNSET } from "../lower/operations/variables.ts";
import { eventNamesOf } from "./event-names.ts";
import { layOut } from "./layout.ts";
import { unitGlobalsOf } from "./unit-scales.ts";

export interface Printed {
  readonly text: string;
  /** For each line, the node that it was lowered from. */
  readonly origins: readonly (ts.Node | undefined)[];
}

export interface PrintOptions {
  readonly heapBytes: number;
  readonly hasLog: boolean;
  readonly collectsAlways: boolean;
  readonly isDebug?: boolean;
}

type Emit = (text: string, node?: ts.Node) => void;

/** An error record has 24 bytes for a file's name, a colon and a line's number. */
const FILE_NAME_BYTES_MAX = 18;
/** An item of the descriptions has one byte for its length. */
const EVENT_NAMES_BYTES_MAX = 255;

/** The next build prints only the functions that have other code. */
const printedUnits = new WeakMap<Output, Printed>();

export function printProgram(lowered: Lowered, options: PrintOptions, rootBytes: number): Printed {
  const { world, units, needsHeap } = lowered;
  const parts: Printed[] = [];
  const emit = (text: string): void => {
    parts.push({ text, origins: text.split("\n").map(() => undefined) });
  };
  emit('import * as $ from "tardigrade/firmware/typescript-runtime";');
  emit('import * as $dispatch from "tardigrade/firmware/sdk/dispatch";');
  const declarations = [...world.declarations.values()];
  for (const text of declarations.filter((one) => one.startsWith("import"))) emit(text);
  const settingsAt = parts.length;
  emit(settings(world, { ...options, heapBytes: needsHeap ? options.heapBytes : 0 }, rootBytes));
  const { constants, table } = layOut(world.shapes.all);
  for (const [name, value] of constants) emit(`@inline const ${name}: u32 = ${value};`);
  for (const text of declarations.filter((one) => !one.startsWith("import"))) emit(text);
  emit(`@global @inline function layouts(): u32 { return $layouts; }`);
  emit(`@lazy const $layouts: u32 = u32(memory.data<u32>([${table.join(", ")}]));`);
  emit(globals(world));
  for (const unit of units) parts.push(printedUnit(unit, options));
  emit(entryPoints(lowered));
  if (!isNever(world.powersDown.type)) parts.splice(settingsAt, 0, powerDownSettings(world, parts));
  return {
    text: `${parts.map(({ text }) => text).join("\n")}\n`,
    origins: parts.flatMap(({ origins }) => origins),
  };
}

/** The digest keeps the memory of one build from another, whose objects may have other layouts. */
function powerDownSettings({ isKept }: World, parts: readonly Printed[]): Printed {
  const digest = parts.reduce((crc, { text }) => crc32(text, crc), 0);
  return {
    text: `@global @lazy @inline const POWERS_DOWN: bool = true;
@global @lazy ${isKept ? "let" : "@inline const"} BUILD_DIGEST: u32 = ${digest};`,
    origins: [undefined, undefined],
  };
}

function printedUnit(unit: Unit, { isDebug }: PrintOptions): Printed {
  const known = printedUnits.get(unit.output);
  if (known !== undefined) return known;
  const lines: string[] = [];
  const origins: (ts.Node | undefined)[] = [];
  printUnit(unit, (text, node) => {
    for (const line of text.split("\n")) {
      lines.push(line);
      // What enters and leaves a function is on none of its lines, but a debugger stops there.
      origins.push(node === unit.node && !isDebug ? undefined : node);
    }
  });
  const printed = { text: lines.join("\n"), origins };
  printedUnits.set(unit.output, printed);
  return printed;
}

function settings(
  { linesBefore, catches, program, isKept, notesCallers }: World,
  options: PrintOptions,
  rootBytes: number,
): string {
  const byFile = (codeOf: (file: ts.SourceFile, before: number) => string): string =>
    [...linesBefore].reduce(
      (earlier, [file, before]) =>
        before === 0 ? codeOf(file, 0) : `site > ${before} ? ${codeOf(file, before)} : ${earlier}`,
      "",
    );
  const shortName = (file: ts.SourceFile): string => {
    const owner = packageOf(file) === packageOf(program.entry) ? undefined : packageOf(file);
    const name = basename(file.fileName);
    const short = owner ? `${owner}/${name}`.slice(0, FILE_NAME_BYTES_MAX) : name.slice(-FILE_NAME_BYTES_MAX);
    return stringValue(short.replace(/[^ -~]/g, "_")).code;
  };
  // A variable can get another value in the next build, although the runtime is not compiled again.
  return `@global @lazy @inline const HEAP_BYTES: u32 = ${options.heapBytes};
@global @lazy @inline const IS_SMALLEST: bool = ${program.isSmallest};
@global @lazy ${isKept ? "let" : "@inline const"} ROOT_BYTES: u32 = ${rootBytes};
@global @lazy @inline const HAS_LOG: bool = ${options.hasLog};
@global @lazy @inline const CATCHES: bool = ${!isNever(catches.type)};
@global @lazy @inline const NOTES_CALLERS: bool = ${notesCallers};
@global @lazy @inline const COLLECTS_ALWAYS: bool = ${options.collectsAlways};
${unitGlobalsOf(program)}
@global function fileNameOf(site: u32): string { return changetype<string>(${byFile(shortName)}); }
@global function lineOf(site: u32): u32 { return ${byFile((_, before) => `site - ${before}`)}; }`;
}

/** Declares the globals, and the function that shows the collector those that can hold a reference. */
function globals(world: World): string {
  const all = [...world.globals.values()].map(({ name, slot, isChecked }) => {
    const representation = isChecked ? "box" : representationOf(slot.type);
    const empty =
      slot.type.kinds & UNDEFINED
        ? codeAs(UNDEFINED_VALUE, representation)
        : `${MACHINE_TYPES[representation]}(0)`;
    return { name, representation, initial: isChecked ? UNSET : empty };
  });
  const visits = all.flatMap(({ name, representation }) => {
    if (representation !== "reference" && representation !== "box") return [];
    return `${name} = $.${representation === "box" ? "visitBox" : "visit"}(${name});`;
  });
  return [
    `let ${EXCEPTION}: u64 = 0;`,
    ...all.map(
      ({ name, representation, initial }) => `let ${name}: ${MACHINE_TYPES[representation]} = ${initial};`,
    ),
    `@global function visitRoots(): void { $.visitHeld(); ${[...visits, ...world.roots].join(" ")} }`,
  ].join("\n");
}

function entryPoints(lowered: Lowered): string {
  const { world, start, setup, afterCallback, needsHeap } = lowered;
  // The smallest form needs each byte, and an edit must not change what was compiled before it.
  const names = world.program.isSmallest || world.isKept ? undefined : eventNamesOf(lowered);
  const events = [...Buffer.from(names?.join() ?? "")];
  const hasEvents = events.length > 0 && events.length <= EVENT_NAMES_BYTES_MAX;
  return `${hasEvents ? 'import { describeEvents as $describeEvents } from "tardigrade/firmware/sdk/state-description";' : ""}
function $finish(): void { ${afterCallback.name}(); }
export { failure_at, failure_bytes${needsHeap ? ", heap_peak, heap_collect" : ""} } from "tardigrade/firmware/typescript-runtime";
export let heap_end: u32 = 0;
${needsHeap ? "export let heap_start: u32 = 0, heap_limit: u32 = 0;" : ""}
export function setup(): void {
  ${setup.name}();
  ${hasEvents ? `$describeEvents(memory.data<u8>([${events.join(", ")}]), ${events.length});` : ""}
  $.endSetup();
  ${needsHeap ? "heap_start = $.bottom(); heap_limit = $.limit(); heap_end = $.end();" : "heap_end = $.top;"}
}
export function on_timer(id: u32): void { $dispatch.on_timer(id); $finish(); }
export function on_shadow(at: usize, length: i32): void { $dispatch.on_shadow(at, length); $finish(); }
export function on_command(at: usize, length: i32): i32 {
  const status = $dispatch.on_command(at, length);
  $finish();
  return status;
}
${start.name}();`;
}

function printUnit({ name, node, output }: Unit, emit: Emit): void {
  emit(`function ${name}${output.signature} {`, node);
  const locals = [...output.locals].map(
    ([local, representation]) => `${local}: ${MACHINE_TYPES[representation]} = 0`,
  );
  emit(`  let ${["$jump: i32 = 0", ...locals].join(", ")};`, node);
  const frame = output.rootFrame?.isBrief ? undefined : output.rootFrame;
  if (frame !== undefined) emit(`  ${frame.opening}`, node);
  const pop = frame === undefined ? "" : `$.popRoots(${frame.bytes}); `;
  // A result is computed without allocating, so the frame can go first.
  printStatements(output.statements, undefined, "  ", (text, origin) =>
    emit(
      text.replace(/^ *(?=return[ ;])/, (indent) => indent + pop),
      origin,
    ),
  );
  emit(output.signature.endsWith("void") ? `${pop}}` : "  return unreachable();\n}", node);
}

/**
 * AssemblyScript has no labels, so `break` leaves only the innermost construct. A jump that goes further puts
 * its label into `$jump`, and each construct on its way passes it on. Returns the labels of such jumps.
 */
function printStatements(
  statements: readonly Statement[],
  innermost: Label | undefined,
  indent: string,
  emit: Emit,
): ReadonlySet<Label> {
  const leaving = new Set<Label>();
  const nested = (inner: readonly Statement[], label: Label | undefined): ReadonlySet<Label> =>
    printStatements(inner, label, `${indent}  `, emit);
  for (const statement of statements) {
    const line = (text: string): void => emit(indent + text, statement.node);
    let labels: readonly Label[] = [];
    if (statement.kind === "line") line(statement.text);
    else if (statement.kind === "jump") {
      line(statement.label === innermost ? "break;" : `$jump = ${statement.label.id + 1}; break;`);
      labels = [statement.label];
    } else if (statement.kind === "if") {
      line(`if (${statement.test}) {`);
      labels = [...nested(statement.yes, innermost)];
      if (statement.no.length > 0) line("} else {");
      labels = [...labels, ...nested(statement.no, innermost)];
      line("}");
    } else if (statement.kind !== "suspend") {
      line(statement.kind === "loop" ? "while (true) {" : "do {");
      labels = [...nested(statement.body, statement.label)];
      line(statement.kind === "loop" ? "}" : "} while (false);");
      const arrival =
        innermost && labels.includes(innermost) ? `if ($jump == ${innermost.id + 1}) $jump = 0; ` : "";
      if (labels.length > 0) line(`if ($jump != 0) { ${arrival}break; }`);
    }
    for (const label of labels) if (label !== innermost) leaving.add(label);
  }
  return leaving;
}
