/**
 * Turns items into halfwords. Each reference to a label begins in its shortest form, and grows until all of
 * them reach. References are relative, so the code runs at any address.
 */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Label, Site } from "../ir.ts";

export interface Form {
  readonly bytes: number;
  /** The distances that it reaches, counted from its own first byte. */
  readonly reach: readonly [number, number];
  readonly encode: (distance: number) => readonly number[];
}
export interface Reference {
  readonly to: Label;
  /** The shortest comes first. */
  readonly forms: readonly Form[];
}
/** A mark takes no room. A site stands behind a call, and names the source of that call. */
export type Mark = { readonly label: Label } | { readonly site: Site };
/** A number is a finished halfword. */
export type Item = number | Reference | Mark;

export interface Linked {
  readonly halfwords: readonly number[];
  readonly offsetOf: (label: Label) => number;
  /** The key is the offset of a return address. */
  readonly sites: ReadonlyMap<number, Site>;
}

export function link(items: readonly Item[]): Linked {
  const references = items.filter((item) => typeof item === "object" && "to" in item);
  const chosen = new Map(references.map((one) => [one, one.forms[0] as Form]));
  const offsets = new Map<Label, number>();
  const offsetOf = (label: Label) => offsets.get(label) as number;
  const distanceOf = (one: Reference) => offsetOf(one.to) - offsetOf(one);
  // The loop ends, because no reference returns to a shorter form.
  for (let hasGrown = true; hasGrown;) {
    let offset = 0;
    for (const item of items) {
      if (typeof item === "number") offset += 2;
      else {
        offsets.set("label" in item ? item.label : item, offset);
        if ("to" in item) offset += (chosen.get(item) as Form).bytes;
      }
    }
    hasGrown = false;
    for (const [one, form] of chosen) {
      if (distanceOf(one) >= form.reach[0] && distanceOf(one) <= form.reach[1]) continue;
      const longer = one.forms[one.forms.indexOf(form) + 1];
      if (longer === undefined)
        throw new TardigradeError(
          "BUILD_SIZE",
          "The app has over 1 MB of machine code. Remove what you do not need.",
        );
      chosen.set(one, longer);
      hasGrown = true;
    }
  }
  const halfwords: number[] = [];
  const sites = new Map<number, Site>();
  for (const item of items) {
    if (typeof item === "number") halfwords.push(item);
    else if ("to" in item) halfwords.push(...(chosen.get(item) as Form).encode(distanceOf(item)));
    else if ("site" in item && item.site.length > 0) sites.set(2 * halfwords.length, item.site);
  }
  return { halfwords, offsetOf, sites };
}
