/**
 * Alerts into the log, later where it takes none now: that the disk is full is told in a record when it no
 * longer is.
 */
import { isTardigradeError } from "../../../protocols/error.ts";
import type { ErrorReports } from "../../model/ports.ts";
import type { AlertView } from "../../model/service/service.ts";
import type { LogAppender } from "../data/ingest/log-appender.ts";

/** Waiting for the log; beyond it the oldest are only in memory. */
export const WAITING_MAX = 100;

export class AlertLog {
  readonly #appender: LogAppender;
  readonly #waiting: AlertView[] = [];

  readonly #monitor: ErrorReports;

  constructor(appender: LogAppender, monitor: ErrorReports) {
    this.#appender = appender;
    this.#monitor = monitor;
  }

  /** The log has when it began and ended, for those who replay events; the rest is in the records. */
  add({ id, code, severity, message, raisedMs, clearedMs }: AlertView): void {
    this.#waiting.push({
      id,
      code,
      severity,
      message,
      raisedMs,
      ...(clearedMs === undefined ? {} : { clearedMs }),
    });
    if (this.#waiting.length > WAITING_MAX) this.#waiting.shift();
    this.flush();
  }

  flush(): void {
    try {
      for (let alert = this.#waiting[0]; alert !== undefined; alert = this.#waiting[0]) {
        this.#appender.append({ type: "alert", alert }, { device: "" });
        this.#waiting.shift();
      }
    } catch (error) {
      // Full or failed, which has an alert of its own; anything else is a bug.
      if (!isTardigradeError(error))
        this.#monitor.report("INTERNAL", { component: "alerts", message: String(error) });
    }
  }
}
