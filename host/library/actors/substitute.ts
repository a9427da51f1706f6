/** Finds references within a message. */

/** A copy of arrays, plain objects, maps and sets, in which what `replace` answers stands for a part. */
export function substitute(value: unknown, replace: (part: object) => unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  const copies = new Map<object, unknown>();
  const noted = <Copy>(part: object, copy: Copy): Copy => {
    copies.set(part, copy);
    return copy;
  };
  const visit = (part: unknown): unknown => {
    if (typeof part !== "object" || part === null) return part;
    const known = copies.get(part) ?? replace(part);
    if (known !== undefined) return known;
    if (part instanceof Map) {
      const copy = noted(part, new Map());
      for (const [key, one] of part) copy.set(visit(key), visit(one));
    } else if (part instanceof Set) {
      const copy = noted(part, new Set());
      for (const one of part) copy.add(visit(one));
    } else if (Array.isArray(part) || Object.getPrototypeOf(part) === Object.prototype) {
      const copy = noted(part, Array.isArray(part) ? part.slice() : { ...part }) as Record<string, unknown>;
      for (const key of Object.keys(copy)) copy[key] = visit(copy[key]);
    }
    return copies.get(part) ?? part;
  };
  return visit(value);
}
