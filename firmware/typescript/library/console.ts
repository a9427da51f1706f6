/** `console`, and the figures of the heap. The front end joins the arguments of a call into one string. */
import { ErrorObject } from "./errors.ts";
import { heapPeakBytes, heapSizeBytes, stop, writeLog } from "./primitives";
import { joinTexts } from "./string.ts";

export class consoleObject {
  static debug(line: unknown): void {
    writeLog(1, consoleText(line));
  }
  static log(line: unknown): void {
    writeLog(2, consoleText(line));
  }
  static info(line: unknown): void {
    writeLog(2, consoleText(line));
  }
  static warn(line: unknown): void {
    writeLog(3, consoleText(line));
  }
  static error(line: unknown): void {
    writeLog(4, consoleText(line));
  }
}

export function consoleText(value: unknown): string {
  if (typeof value === "number") return value === 0 && 1 / value < 0 ? "-0" : `${value}`;
  if (typeof value === "bigint") return `${value}n`;
  if (value instanceof ErrorObject) return value.toString();
  if (typeof value === "function" || (typeof value === "object" && value !== null))
    return stop("console.log cannot print an object or an array. Pass JSON.stringify(value)");
  return `${value}`;
}

export function consoleLine(values: unknown[]): string {
  return joinTexts(
    values.map((value) => consoleText(value)),
    " ",
  );
}

export function heapPeak(): number {
  return heapPeakBytes();
}
export function heapSize(): number {
  return heapSizeBytes();
}
