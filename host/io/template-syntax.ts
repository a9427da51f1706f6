/**
 * Rewrites what Python's Jinja2 accepts and MiniJinja does not. Text and string literals stay as they are.
 */

/** Each alternative matches wherever it begins, so the scan takes linear time. */
const TOKEN = /'(?:[^'\\]|\\.?)*'?|"(?:[^"\\]|\\.?)*"?|\.?[a-z_]\w*|\d[\w.]*|\.\d+|%\}|./isy;

/** Turns `list.0` into `list[0]`, and gives `get()` its default. */
export function toMiniJinja(template: string): string {
  const opening = /\{%-?\s*raw\b.*?(?:endraw|$)|\{#.*?(?:#\}|$)|(\{[{%])/gs;
  let [result, at] = ["", 0];
  for (let found = opening.exec(template); found !== null; found = opening.exec(template)) {
    if (found[1] === undefined) continue;
    result += template.slice(at, opening.lastIndex);
    at = opening.lastIndex;
    const tokens: string[] = [];
    for (let depth = found[1] === "{{" ? 2 : 1; depth > 0 && at < template.length;) {
      TOKEN.lastIndex = at;
      const [token = " "] = TOKEN.exec(template) ?? [];
      at += token.length;
      if (token === "{") depth += 1;
      else if (token === "}" || token === "%}") depth -= 1;
      tokens.push(token);
    }
    result += rewritten(tokens);
    opening.lastIndex = at;
  }
  return result + template.slice(at);
}

/** An open bracket, and where the operand inside it that is being read began. */
interface Level {
  readonly openedAt: number;
  operandAt: number;
  hasDefault?: boolean;
}

/** `a.get(b, c)` becomes `(a[b]|default(c))`, because MiniJinja's get() takes no default. */
function rewritten(tokens: readonly string[]): string {
  const out = [...tokens];
  const outer: Level[] = [];
  let level: Level = { openedAt: 0, operandAt: 0 };
  for (const [at, token] of tokens.entries()) {
    if (/^\.\d/.test(token)) out[at] = `[${token.slice(1)}]`;
    else if (/^[\w'"]/.test(token)) level.operandAt = at;
    else if ("([{".includes(token)) {
      if (!/[\w)\]}'"]$/.test(tokens[at - 1] ?? "")) level.operandAt = at;
      outer.push(level);
      level = { openedAt: at, operandAt: at + 1 };
    } else if (")]}".includes(token)) {
      if (level.hasDefault) out[at] = "))";
      level = outer.pop() ?? level;
    } else if (token === "," && out[level.openedAt - 1] === ".get") {
      const start = outer.at(-1)?.operandAt ?? 0;
      out[start] = `(${out[start]}`;
      out.splice(level.openedAt - 1, 2, "", "[");
      out[at] = "]|default(";
      level.hasDefault = true;
    }
  }
  return out.join("");
}
