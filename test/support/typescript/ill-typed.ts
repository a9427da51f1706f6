/** Programs that pass values of every kind, from JSON and through `any`, where the library declares one. */
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { oneOf } from "./random-expressions.ts";

/** What a sender could write. The programs also use undefined. */
const MESSAGES =
  `null true false 0 1 2 -1 2.5 16 "" "1" "2" "-1" "on" "length" "0x10" "1e1" [] [2] [1,"2"] [[1,2],["a",null]]
  {} {"a":1,"1":"b"} {"length":"2","0":7}`.split(/\s+/);

/** `a` and `b` are of any kind. `list`, `text`, `bytes` and `view` are new for each operation. */
export const OPERATIONS: readonly string[] =
  `a + b; a - b; a * b; a % b; a | b; a < b; a >= b; a == b; -a; \`\${a}\`
a[b]; a?.[b]; a.length; a.a; b in a; [delete a[b], a]; [...a]; ({ a: 0, ...a, ...b }); list[a]; text[a]; bytes[a]
(([x, y]) => [x, y])(a); (({ a: x, ...rest }) => [x, rest])(a); keysIn(a); a(); a.slice(b); a.includes(b)
[list.length = a, list]; [bytes[1] = a, bytes]; list.at(a); list.slice(a, b); [list.splice(a, b), list]
list.indexOf(a, b); list.lastIndexOf(a, b); list.includes(a, b); list.fill(a, b); list.join(a); list.concat(a, b)
list.with(a, b); list.copyWithin(a, b); [list, [a]].flat(b); list.flatMap(() => a); list.toSpliced(a, b)
list.map(a); [].forEach(a); [].find(a); [].reduce(a, b); list.sort(a); [2, 1].sort(() => a); [a, b].sort()
list.filter(() => a); Array.from(a); Array.from(list, a); new Array(a); new Uint8Array(a); Int16Array.from(a)
[bytes.set(a, b), bytes]; bytes.fill(a, b); bytes.subarray(a, b); view.getUint16(a, b); new DataView(a).byteLength
[view.setInt16(0, a, b), bytes]; [view.setFloat32(0, a, b), view.getFloat32(0, b)]
text.at(a); text.charAt(a); text.charCodeAt(a); text.codePointAt(a); text.indexOf(a, b); text.lastIndexOf(a, b)
text.startsWith(a, b); text.endsWith(a, b); text.slice(a, b); text.substring(a, b); text.substr(a, b)
text.split(a, b); text.repeat(a); text.padStart(a, b); text.replace(a, b); text.replaceAll(a, b); text.concat(a, b)
String.fromCharCode(a, b); String.fromCodePoint(a); Number(a); Number.parseInt(a, b); Number.parseFloat(a); isNaN(a)
Number.isInteger(a); (255).toString(a); (2.5).toFixed(a); (2.5).toPrecision(a); (2.5).toExponential(a)
Math.max(a, b); Math.min(...a); Math.round(a); Math.hypot(a); Object.keys(a); Object.entries(a); Object.hasOwn(a, b)
Object.fromEntries(a); Object.assign({}, a, b); [...new Map(a)]; [...new Set(a)]; new Set().forEach(a)
JSON.parse(a, b); JSON.stringify({ a: [1], 2: 0 }, a, b); \`\${new Error(a, b)}\`; new Promise(a); setTimeout(a)
queueMicrotask(a); Promise.all(a); Promise.resolve(1).then(a, b); Promise.resolve(1).finally(a)`.split(
    /; |\n/,
  );

const PRELUDE = `import { show } from "./show.ts";
type Loose = ReturnType<typeof JSON.parse>;
const MESSAGES = ${JSON.stringify(MESSAGES)};
const text = "on 1, on 2";
let list = [0], bytes = new Uint8Array(4), view = new DataView(bytes.buffer);
const valueAt = (index: number): Loose => (index < MESSAGES.length ? JSON.parse(MESSAGES[index]) : undefined);
function keysIn(value: Loose) { let keys = ""; for (const key in value) keys += key; return keys; }
async function tryPairs(pairs: string, operation: (a: Loose, b: Loose) => unknown) {
  for (let at = 0; at < pairs.length; at += 2) {
    [list, bytes] = [[2, 1, 0], Uint8Array.of(1, 2, 3, 4)];
    view = new DataView(bytes.buffer);
    const [a, b] = [pairs.charCodeAt(at) - 97, pairs.charCodeAt(at + 1) - 97];
    try {
      const result = await operation(valueAt(a), valueAt(b));
      show(MESSAGES[a], MESSAGES[b], typeof result === "number" ? result : JSON.stringify(result));
    } catch (error) {
      show(MESSAGES[a], MESSAGES[b], (error as Error).name);
    }
  }
}`;

/**
 * Returns a module that tries `count` operations from number `first`, each with this many random pairs of
 * values. With 25 pairs, each value is the first operand once.
 */
export function illTypedModule(seed: number, first: number, count: number, pairs: number): string {
  const random = seededRandom(seed);
  const letters = [...MESSAGES, "undefined"].map((_, index) => String.fromCharCode(97 + index));
  const cases = OPERATIONS.slice(first, first + count).map((operation, index) => {
    const start = random.u32();
    const chosen = Array.from(
      { length: pairs },
      (_, at) => letters[(start + 7 * at) % letters.length] + oneOf(random, letters),
    );
    const name = `operation${first + index}_${operation.replace(/\W+/g, "_")}`;
    return `export function ${name}() { tryPairs("${chosen.join("")}", (a, b) => ${operation}); }`;
  });
  return `${PRELUDE}\n${cases.join("\n")}\n`;
}
