/**
 * Random programs that each end in one error, behind `finally` blocks, generators, promises and the library's callbacks. Node's
 * stack says at which lines the error has arisen and has been called.
 */
import { expander, type Grammar } from "./random-grammar.ts";

/** NEXT stands for the next function of the chain, and INNER for its call or for the failure. */
const GRAMMAR: Grammar = {
  noise: [
    "sum += 1;",
    "notes.push(`n${sum}`);",
    "assert(sum >= 0);",
    "try {\nassert(sum < 0);\n} catch {\nsum += 2;\n}",
    "sum += [1, 2].map((one) => {\nreturn `${one}`.length;\n}).length;",
    "for (const one of counted()) sum += one;",
  ],
  failure: [
    "sum += zones[far].litres;",
    "sum += JSON.parse(`{${sum}`).a;",
    "assert(far < 0);",
    "assert(far > 0);\nassert(far < 0);\nassert(far > 1);",
    "if (far > 0) throw new Error('planned');",
    "if (far > 0) throw new RangeError(`planned ${sum}`);",
    "sum += zones\n.slice(0, 1)\n.concat([])\n[far]\n.litres;",
    "sum += zones\n.filter((zone) => {\nreturn `${zone.litres}` === '';\n})\n.map((zone) => zone.litres)\n.reduce((a, b) => a + b);",
    "notes.push('x'.repeat(-far));",
    "sum += new Meter(far).litres;",
    "for (const litres of amounts()) sum += litres;",
    "notes.push(JSON.stringify([{ toJSON() {\nreturn `${sum}`;\n} }, BigInt(far)]));",
  ],
  call: [
    "NEXT(1);",
    "if (far < 0) NEXT(1);\nelse NEXT(2);",
    "if (far > 0) NEXT(1);\nelse NEXT(2);",
    "if (far < 0) {\nsum += 3;\nNEXT(1);\nreturn;\n}\nsum *= 2;\nNEXT(1);\nreturn;",
    "NEXT(0);\nNEXT(1);\nNEXT(0);",
    "zones.forEach((zone) => {\nNEXT(zone.litres);\n});",
  ],
  around: [
    "INNER",
    "INNER",
    "«noise»\n«around»",
    "try {\n«around»\n} finally {\n«noise»\n}",
    "try {\n«around»\n} catch (error) {\n«noise»\nthrow error;\n}",
    "for (const turn of counted()) {\n«around»\n}",
    "for (const turn of (function* () {\nyield 1;\n«around»\n})()) sum += turn;",
  ],
  start: [
    "«around»",
    "«around»",
    "void (async () => {\nawait 0;\n«around»\n})();",
    "void (async () => {\ntry {\nawait (async () => {\n«around»\n})();\n} finally {\nawait 0;\n«noise»\n}\n})();",
    "void Promise.resolve().then(() => {\n«around»\n}).finally(() => {\n«noise»\n});",
    "void Promise.all([(async () => {\n«around»\n})()]).then(() => {\nsum += 1;\n});",
  ],
};

const PRELUDE = `const zones = [{ litres: 1 }, { litres: 2 }];
const notes: string[] = [];
let sum = 0;
let far = 0;
function assert(isTrue: boolean): void {
if (!isTrue) throw new Error("Assertion failed");
}
function* counted(): Generator<number> {
try {
yield 1;
} finally {
notes.push(String(sum));
}
}
function* amounts(): Generator<number> {
for (let at = 0; at <= zones.length; at++)
yield zones[at].litres;
}
class Meter {
litres = 0;
constructor(at: number) {
if (at > 1) throw new RangeError("no such meter");
}
}`;

/** Returns a module whose function `crash(index)` runs one of the programs. Their seeds follow each other. */
export function crashModule(firstSeed: number, count: number): string {
  const programs = Array.from({ length: count }, (_, index) => {
    const filled = expander(GRAMMAR, firstSeed + index);
    const depth = Number(filled("«1¦2¦3»"));
    const code = (rule: string, level: number): string =>
      filled(rule)
        .replace("INNER", () => filled(level === depth ? "«failure»" : "«call»"))
        .replaceAll("NEXT", `step${index}_${level + 1}`);
    const steps = Array.from(
      { length: depth },
      (_, at) =>
        `function step${index}_${at + 1}(mode: number): void {\nif (mode === 0) return;\nsum += mode;\n${code("«around»", at + 1)}\n}`,
    );
    return `${steps.join("\n")}\nfunction start${index}(): void {\n${code("«start»", 0)}\n}`;
  });
  const starts = programs.map((_, index) => `if (index === ${index}) start${index}();`);
  return `${PRELUDE}\n${programs.join("\n")}
export function crash(index: number): void {\nfar = index + 5;\n${starts.join("\n")}\n}\n`;
}
