/**
 * Makes the C of a linked app count the steps of ../back-end/time-checks.ts. No gateway has a table of that code's addresses,
 * so each step in the app's own source brings its file and line.
 */
import { basename } from "node:path";
import { decode, flatten, type Node } from "../back-end/decode.ts";
import { firstOwn, mayWait, ROUNDS_A_STEP } from "../back-end/time-checks.ts";
import { locator } from "../wasm/source-map.ts";

type TimedApp = Parameters<typeof locator>[0] & { readonly wasm: Uint8Array<ArrayBuffer> };

/** The source of an error record has at most so many bytes. */
const PLACE_BYTES_MAX = 24;
/** firmware/component/budget.c has these. */
const DECLARATIONS = "extern int32_t component_steps_left;\nvoid component_step(const char* place);";
const LOOP_LABEL = /^ *(var_L\d+):/;
const CALL = /\bw2c_\w+\(|\bcallee\(|\bmemory_(?:copy|fill)\(/;

/** Takes the C of the module's functions in their order, and returns it with the steps. */
export function withTimeSteps(functions: readonly string[], app: TimedApp): string[] {
  const locate = locator(app);
  const placeIn = (index: number, nodes: readonly Node[]): string => {
    const own = firstOwn(nodes, (at) => locate(index, at));
    const place = own && locate(index, own.at)[0]?.place;
    return place?.line ? literalOf(`${basename(place.file)}:${place.line}`) : "0";
  };
  // wasm2c writes a wrapper for each export first, and those have neither loops nor a check of the stack.
  const defined = decode(app.wasm).functions.filter(({ imported }) => imported === undefined);
  const wrappers = functions.length - defined.length;
  const timed = functions.map((text, at) => {
    const one = defined[at - wrappers];
    if (one === undefined) return text;
    const nodes = flatten(one.body);
    const places = nodes.flatMap((node) =>
      node.op === "loop" ? placeIn(one.index, flatten(node.body)) : [],
    );
    const calls = nodes.filter(({ op }) => op === "call" || op === "call_indirect");
    const entry = (check: string): string => `${check}\n  component_step(${placeIn(one.index, calls)});`;
    return withLoopSteps(text.split("\n"), places).replace("STACK_CHECK;", entry);
  });
  return [DECLARATIONS, ...timed];
}

function withLoopSteps(lines: readonly string[], places: readonly string[]): string {
  const heads = [...lines.keys()].filter((at) => LOOP_LABEL.test(lines[at] as string));
  let countsRounds = false;
  const [signature, ...body] = lines.map((line, at) => {
    const imported = /\bw2c_tardi_(\w+)\(/.exec(line)?.[1];
    if (imported !== undefined && mayWait(imported)) return `${line} component_steps_left = 0;`;
    const label = LOOP_LABEL.exec(line)?.[1];
    if (label === undefined) return line;
    // wasm2c leaves out a loop that nothing reaches, and the order then says nothing.
    const step = `component_step(${heads.length === places.length ? places[heads.indexOf(at)] : 0})`;
    const end = lines.findLastIndex((other) => other.includes(`goto ${label};`));
    if (end < at) return line;
    if (lines.slice(at, end).some((inner) => CALL.test(inner))) return `${line} ${step};`;
    countsRounds = true;
    return `${line} if (UNLIKELY(--rounds == 0)) rounds = ${ROUNDS_A_STEP}, ${step};`;
  });
  return [signature, ...(countsRounds ? [`  u32 rounds = ${ROUNDS_A_STEP};`] : []), ...body].join("\n");
}

/** Every byte is escaped, because later steps replace names in the C, and a file may have any name. */
function literalOf(place: string): string {
  const bytes = [...Buffer.from(place).subarray(-PLACE_BYTES_MAX)];
  // A cut must not leave the rest of a character.
  const whole = bytes.slice(bytes.findIndex((byte) => byte >> 6 !== 2));
  return `"${whole.map((byte) => `\\${byte.toString(8).padStart(3, "0")}`).join("")}"`;
}
