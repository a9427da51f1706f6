/** Says why the parser has stopped. Most causes are habits from other languages. */

/** Each pattern is tried on the text that the parser could not read. */
const HABITS: readonly (readonly [RegExp, string])[] = [
  [/^\$?[{}]/, "braces do not belong in an expression; leave them out"],
  [/^=>/, "=> is not an operator; write >="],
  [/^=</, "=< is not an operator; write <="],
  [/^&(?!&)/, 'a single & is not an operator; write "and" or &&'],
  [/^\| ?(float|int|round|abs|default)\b/, "there are no filters; leave it out, or write round(x) or abs(x)"],
  [/^\|(?!\|)/, 'a single | is not an operator; write "or" or ||'],
  [/^(\^|\*\*|[²³])/, "there is no operator for powers; write pow(x, 2)"],
  [/^(<<|>>)/, "there are no operators for bits; write < or > to compare"],
  [/^\?\?/, "?? is not an operator; write known(x) ? x : 0"],
  [/^(if|then|else)\b/i, "there is no if or else; write test ? a : b"],
  [/^between\b/i, "between is not an operator; write 1 <= x <= 5"],
  [/^(above|below|over|under|greater|less|equals?)\b/i, "a comparison needs a sign; write >, < or =="],
  [/^xor\b/i, "xor is not an operator; write a != b"],
  [/^mod\b/i, "mod is not an operator; write %"],
  [/^for\b/i, "for is not an operator; use the key forSeconds, or write since(x) > 5m"],
  [/^(contains|like|matches)\b/i, 'a string is tested by a function; write x.contains("a")'],
  [/^#/, "# does not begin a comment here; write //"],
  [/^;/, 'a semicolon joins nothing; leave it out, or write "and"'],
  [/^["'“„‘][^"'“”’]*$/, "a string has no closing quote; add it"],
  [/^`/, 'a string needs other quotes; write "text"'],
  [/^[$@]/, "a name has no sign before it; leave the sign out"],
];

/** `expected` names what the parser needs at that position. */
export function adviceOn(text: string, at: number, expected: string): string {
  const before = text.slice(0, at);
  const rest = text.slice(at);
  if (rest === "") return `it ends too early; add ${expected}`;
  const habit = HABITS.find(([pattern]) => pattern.test(/^if /i.test(text) ? text : rest));
  if (habit !== undefined) return habit[1];
  const [found = ""] = /^(?:[\p{L}\p{N}_.°]{1,32}|[<>=!&|]{1,3}|.)/su.exec(rest) ?? [];
  const [last = ""] = /[\w.]{1,32}(?= ?$)/.exec(before.slice(-33)) ?? [];
  if (/^[\p{L}°]/u.test(found) && /^[\d.]+$/.test(last))
    return `${found} is not a known unit; leave it out, or put an operator before it`;
  const start = before.endsWith(last) ? last : "";
  if (/^(?![a-zA-Z])\p{L}/u.test(found) || (/^\.\d/.test(found) && /^[a-z]/i.test(start)))
    return `${start}${found} has characters that a bare name cannot have; write value("${start}${found}")`;
  if (/^[<>=]|^!=/.test(found))
    return `${found} has no value on its left; write both sides, as in x > 1 and x < 5`;
  if (/^[)\]]/.test(found) && expected.startsWith("an operator"))
    return `"${found}" closes no bracket; remove it, or add the opening one`;
  return `${JSON.stringify(found)} cannot stand here; write ${expected}`;
}
