/**
 * `globalThis`. Its properties are the built-ins that a board has, and those that the program adds. What a
 * board lacks is undefined, as in an older browser, because packages look for features here.
 */
import type { Body } from "./body.ts";
import { builtInValue } from "./built-ins.ts";
import { throwForKind } from "./exceptions.ts";
import type { Named } from "./named.ts";
import { namedGlobal } from "./names.ts";
import type { Value } from "./values.ts";

export function globalObject(outer: Body, read: (body: Body, member: Named) => Value): Value {
  return builtInValue(outer.world, "global", "globalThis", () => {
    const all = Object.getOwnPropertyNames(globalThis)
      .sort()
      .map((key): [string, Named] => [key, namedGlobal(outer, key)]);
    const members = new Map(all.filter(([, { kind }]) => kind !== "unsupported"));
    const keys = [...members.keys()];
    return {
      keys,
      hidden: keys,
      property: (body, key) => {
        const member = members.get(key);
        return member && (() => read(body, member));
      },
      write: (body, key) => {
        if (key === undefined || !members.has(key)) return false;
        throwForKind(body, `${key} cannot be replaced`);
        return true;
      },
    };
  });
}
