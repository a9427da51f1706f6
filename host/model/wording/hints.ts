/** Says how to correct a value that somebody has typed as the wrong type. */

/** A shell takes one pair of quotes away. */
export function textHint(name: string, value: unknown): string {
  return ` Put it in double quotes, "${value}"; in a shell: '${name}="${value}"'`;
}

/** `2,5` is how much of Europe writes 2.5; `5s` and `5 s` have a unit. */
export function numberHint(name: string, value: string): string {
  const comma = /^\s*([+-]?\d+),(\d+)\s*$/.exec(value);
  if (comma) return ` Use a decimal point: ${name}=${comma[1]}.${comma[2]}`;
  const unit = /^\s*([+-]?\d+(?:\.\d+)?)\s*[a-zA-Z%°]+\s*$/.exec(value);
  if (unit) return ` Leave out the unit: ${name}=${unit[1]}`;
  return /^(on|yes|off|no)$/i.test(value.trim()) ? ` Write ${name}=${/^(on|yes)$/i.test(value.trim())}` : "";
}
