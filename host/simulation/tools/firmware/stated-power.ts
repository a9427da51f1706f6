/** The keys of wiring.yaml that describe the battery, the board's currents, the link and the budget. */
import type { Range, YamlEntry } from "./yaml-entry.ts";

export const CURRENT: Range = { low: 0, high: 10_000, unit: "mA" };
const TIME: Range = { low: 0, high: 60_000, unit: "ms" };

const SECTIONS = {
  battery: { example: "{ mah: 2500 }", keys: { mah: { low: 1, high: 1e6, unit: "mAh" } } },
  board: {
    example: "{ powerDownMa: 0.015 }",
    keys: { awakeMa: CURRENT, radioMa: CURRENT, sleepMa: CURRENT, powerDownMa: CURRENT, bootMs: TIME },
  },
  link: { example: "{ joinMs: 2500, rttMs: 50 }", keys: { joinMs: TIME, rttMs: TIME } },
  budget: {
    example: "{ lifeDays: 730, bytesPerDay: 5000 }",
    keys: {
      lifeDays: { low: 0, high: 36_500, unit: "days" },
      bytesPerDay: { low: 0, high: 1e10, unit: "bytes" },
    },
  },
} as const;

type Section = keyof typeof SECTIONS;

/** What the file states. The board's defaults give the rest. */
export type StatedPower = {
  readonly [Name in Section]?: { readonly [Key in keyof (typeof SECTIONS)[Name]["keys"]]?: number };
};

export const POWER_KEYS = Object.keys(SECTIONS) as readonly Section[];

/** Throws CONFIG_INVALID. */
export function powerIn(root: YamlEntry): StatedPower {
  const entries = root.entries("battery: { mah: 2500 }").filter(({ name }) => Object.hasOwn(SECTIONS, name));
  const stated: StatedPower = Object.fromEntries(entries.map((entry) => [entry.name, numbersIn(entry)]));
  if (stated.budget?.lifeDays !== undefined && stated.battery?.mah === undefined)
    entries
      .find(({ name }) => name === "budget")
      ?.refuse("lifeDays needs the battery's capacity; add battery: { mah: 2500 }");
  return stated;
}

function numbersIn(section: YamlEntry): Record<string, number> {
  const { example, keys } = SECTIONS[section.name as Section];
  const { get } = section.fields(Object.keys(keys), example);
  return Object.fromEntries(
    Object.entries<Range>(keys).flatMap(([key, range]) => {
      const entry = get(key);
      return entry === undefined ? [] : [[key, entry.number(range)]];
    }),
  );
}
