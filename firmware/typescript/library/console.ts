/** `console`, and the figures of the heap. For a direct call, the front end joins the arguments itself. */
import { AggregateErrorObject, ErrorObject } from "./errors.ts";
import { inspect } from "./inspect.ts";
import {
  collectIfAllocated,
  extensionOf,
  hasErrorFields,
  heapPeakBytes,
  heapSizeBytes,
  unsupported,
  writeLog,
} from "./primitives";
import { joinTexts } from "./string.ts";

export class consoleObject {
  static debug(...values: unknown[]): void {
    writeValues(1, values);
  }
  static log(...values: unknown[]): void {
    writeValues(2, values);
  }
  static info(...values: unknown[]): void {
    writeValues(2, values);
  }
  static warn(...values: unknown[]): void {
    writeValues(3, values);
  }
  static error(...values: unknown[]): void {
    writeValues(4, values);
  }
}

export function writeLine(level: number, line: string): void {
  writeLog(level, line);
}

export function writeValues(level: number, values: unknown[]): void {
  if (values.length > 1) refusePlaceholders(values[0]);
  writeLog(
    level,
    joinTexts(
      values.map((value) => consoleText(value)),
      " ",
    ),
  );
}

/** Node would put the further arguments in place of these. */
export function refusePlaceholders(first: unknown): void {
  if (typeof first !== "string") return;
  for (let at = 1; at < first.length; at++)
    if (first.charCodeAt(at - 1) === 0x25 && "sdifjoOc%".includes(first[at]))
      unsupported("The placeholders of console.log, such as %d, are not supported. Pass one template string");
}

export function consoleText(value: unknown): string {
  if (typeof value === "number") return value === 0 && 1 / value < 0 ? "-0" : `${value}`;
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value === "symbol") return value.toString();
  // Most apps log only plain errors, and so need no code that describes objects.
  if (value instanceof ErrorObject && !hasDetails(value)) return value.toString();
  if (typeof value === "function" || (typeof value === "object" && value !== null)) return inspect(value);
  return `${value}`;
}

function hasDetails(error: ErrorObject): boolean {
  if (error instanceof AggregateErrorObject) return true;
  return hasErrorFields(error) || error.cause !== undefined || extensionOf(error) !== undefined;
}

export function heapPeak(): number {
  collectIfAllocated();
  return heapPeakBytes();
}
export function heapSize(): number {
  return heapSizeBytes();
}
