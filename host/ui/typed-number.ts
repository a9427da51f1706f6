/** Numbers in fields, which people type as the page prints them: 22.5 or 22,5, and 1,013 or 1 013. */

const PLAIN = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i;
const GROUPED = /^[+-]?[1-9]\d{0,2}(?:_\d{3})+(?:\.\d+)?$/;

function separators(): { readonly group: string; readonly decimal: string } {
  const parts = new Intl.NumberFormat().formatToParts(12_345.6);
  const part = (type: string): string | undefined => parts.find((one) => one.type === type)?.value;
  return { group: part("group") ?? ",", decimal: part("decimal") ?? "." };
}

/** Returns the number with all its digits, as a field shows it. */
export function fieldText(value: number): string {
  return String(value).replace(".", separators().decimal);
}

/** Returns the number, or else a sentence that says what to type. */
export function numberIn(typed: string): number | string {
  const { group, decimal } = separators();
  const text = typed.trim().replace("−", "-");
  const grouped = text.replaceAll(group, "_").replace(/\s/g, "_").replace(decimal, ".");
  // Where a point parts thousands, people also type it as a decimal point.
  if (GROUPED.test(grouped) && PLAIN.test(text))
    return `That has two readings. Enter ${text.replace(".", "")} or ${text.replace(".", decimal)}.`;
  if (GROUPED.test(grouped)) return Number(grouped.replaceAll("_", ""));
  const plain = text.replace(",", ".");
  return PLAIN.test(plain) ? Number(plain) : `Enter a number such as ${fieldText(4.5)}, without a unit.`;
}
