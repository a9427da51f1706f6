/** The company's list of units. Each has its own set points and its own probe. */
import type { BoxDesign } from "./box.ts";

export interface Unit extends BoxDesign {
  readonly number: number;
  readonly id: string;
  readonly customer: string;
  readonly startCm: number;
  readonly stopCm: number;
}

const CUSTOMERS = 12;

export function unit(number: number): Unit {
  return {
    number,
    id: `lift-${String(number).padStart(2, "0")}`,
    revision: number % 5 < 3 ? "a" : "b",
    customer: `customer-${number % CUSTOMERS}`,
    startCm: 150 + number,
    stopCm: 40 + (number % 20),
    probe: { first: (70 + number) / 1000, second: (530 - number) / 1000 },
  };
}

/** Returns the table that `tardi provision` reads. */
export function sheetOf(units: readonly Unit[]): string {
  const rows = units.map(({ id, revision, customer, startCm, stopCm, probe }) =>
    [id, revision, `lift ${customer}`, startCm, stopCm, probe.first, probe.second].join(),
  );
  return ["id,revision,tags,start (cm),stop (cm),probe.first,probe.second", ...rows, ""].join("\n");
}
