import { Comparison } from "./compare.ts";

/** Each case is the body of a function in a CommonJS package, which is not in strict mode. */
export function packageOf(cases: Readonly<Record<string, string>>, prelude = ""): Comparison {
  const entries = Object.entries(cases);
  const code = entries.map(([name, text]) => `exports.${name} = function (show, outcome) { ${text} };`);
  const calls = entries.map(([name]) => `export function ${name}() { parts.${name}(show, outcome); }`);
  return new Comparison(
    ['import parts from "parts";', 'import { outcome, show } from "./show.ts";', ...calls].join("\n"),
    {
      files: { "node_modules/parts/index.js": [prelude, ...code].join("\n") },
      isDraft: true,
      collectsAlways: true,
    },
  );
}
