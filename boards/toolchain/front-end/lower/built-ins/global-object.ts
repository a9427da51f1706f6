/**
 * `globalThis`. Its properties are the built-ins that a board has, and those that the program adds. What a
 * board lacks is undefined, as in an older browser, because packages look for features here.
 */
import type { Body } from "../../infer/body.ts";
import type { Named } from "../../infer/named.ts";
import type { Value } from "../../infer/values.ts";
import { namedGlobal } from "../objects/names.ts";
import { builtInValue } from "../operations/built-ins.ts";
import { throwForKind } from "../operations/exceptions.ts";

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
