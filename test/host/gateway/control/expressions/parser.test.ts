// @module-tag slow
/** Seeded properties of the parser. The package cel-js, which parsed expressions up to 0.4, is the judge. */
import { type ASTNode, parse as parseCel } from "@marcbachmann/cel-js";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { compile } from "../../../../../host/gateway/control/expressions/expression.ts";
import { type Node, parse } from "../../../../../host/gateway/control/expressions/parser.ts";

const RUNS = { seed: 98, numRuns: 1500 };
const LITERALS =
  String.raw`0 7 10 30 1.5 1e3 0x1d true null "a" 'b\'' "\u00e4\x41\101\n" r"\d" """a"b"""`.split(" ");
const NAMES = "t on not and or is site trigger m h W am".split(" ");
const pick = (words: string) => fc.constantFrom(...words.split(" "));

/** Returns expressions in CEL's own spelling. A `~` marks where space may stand. */
function expressions(names: readonly string[]): fc.Arbitrary<string> {
  return fc.letrec<{ any: string }>((tie) => ({
    any: fc.oneof({ maxDepth: 3, withCrossShrink: true }, fc.constantFrom(...LITERALS, ...names), {
      weight: 6,
      arbitrary: fc
        .tuple(
          fc.oneof(
            pick("+ - * / % == != && ||").map((op) => `A~${op}~B`),
            pick("(A~<~B) (A~>=~B) A~?~B~:~C !~(A) -~A (~A~) max(A,~B) device(A).x (A).contains(B)"),
            fc.constant("(A in~[B,~C])"),
          ),
          fc.array(tie("any"), { minLength: 3, maxLength: 3 }),
        )
        .map(([form, parts]) => form.replace(/[ABC]/g, (letter) => parts["ABC".indexOf(letter)] ?? "")),
    }),
  })).any;
}

function treeOf({ op, name, value, unit, args }: Node): unknown {
  return op === "literal" ? { value, unit } : [name ?? op, ...args.map(treeOf)];
}

function treeOfCel(node: ASTNode): unknown {
  if (node.op === "value") return { value: typeof node.args === "bigint" ? Number(node.args) : node.args };
  const parts = [node.args].flat(2) as (string | ASTNode)[];
  const name =
    parts.find((one) => typeof one === "string") ?? node.op.replace("!_", "!").replace("-_", "negate");
  return [name, ...parts.filter((one) => typeof one !== "string").map(treeOfCel)];
}

test("an expression in CEL has the tree that CEL gives it", () => {
  const spaces = fc.iterator(fc.constantFrom("", "", "", " ", " ", "\n", " // note\n"), {
    minLength: Infinity,
  });
  fc.assert(
    fc.property(expressions(NAMES), spaces, (marked, space) => {
      const text = marked.replaceAll("~", () => space.next().value ?? "");
      expect(treeOf(parse(text).root), text).toEqual(treeOfCel(parseCel(text).ast));
    }),
    RUNS,
  );
});

test("words and other spellings give the same tree as the signs", () => {
  const spellings = fc.record({
    "&&": pick("and AND"),
    "||": pick("or Or"),
    "==": pick("= is ==="),
    "!=": pick("<> ≠"),
  });
  fc.assert(
    fc.property(expressions(["t", "on"]), spellings, (marked, words) => {
      const text = marked.replaceAll("~", " ");
      const typed = text.replace(/&&|\|\||[=!]=/g, (sign) => words[sign as "&&"]);
      expect(treeOf(parse(typed).root)).toEqual(treeOf(parse(text).root));
    }),
    RUNS,
  );
});

test("a damaged expression is evaluated, or refused with a cause and a remedy", () => {
  const damage = fc.oneof(
    pick('( ) [ , . : ? " \\ // % ° 5m kW 07:30 not hour() since( any( tag("a").'),
    fc.string({ unit: "binary", maxLength: 1 }),
  );
  fc.assert(
    fc.property(expressions(NAMES), damage, fc.nat(), (marked, added, place) => {
      const text = [...marked.replaceAll("~", " ")].toSpliced(place % marked.length, 1, added).join("");
      try {
        compile(text, "any").bind({ inputs: [{ unit: "W" }, { unit: "kW" }] })({
          value: () => 1,
          isKnown: () => true,
          words: () => ({}),
        });
      } catch (error) {
        expect(String(error), text).toMatch(/^Error: .+; .+/s);
      }
    }),
    RUNS,
  );
});

test("nested chains of comparisons cannot multiply the work", () => {
  expect(() => compile(`${"(0 < ".repeat(30)}t${" < 2)".repeat(30)}`, "truth")).toThrow("256 parts");
});
