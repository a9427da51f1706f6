/**
 * The gateway's own log lines go into the segment log, so that they are copied to the other nodes and
 * searched with what devices said. Standard error has them all; here the debug level is left out, and so is
 * what comes faster than LINES_MAX a second or while the log takes nothing.
 */

import { isDeviceId } from "../../../../protocols/topic.ts";
import type { Dispose, LogLine } from "../../../io/seams.ts";
import type { GatewayLine } from "../../../model/service/log-search.ts";
import type { Feature } from "../../feature-api/feature.ts";

export const LINES_MAX = 10;
const GATHER_MS = 1000;
const TEXT_CHARS_MAX = 500;

/** `node` is this gateway's name in its site. */
export function ownLog(onLine: (listener: (line: LogLine) => void) => Dispose, node = "gateway"): Feature {
  return ({ clock, appender }) => {
    const waiting: GatewayLine[] = [];
    let stopAlarm: Dispose | undefined;
    const write = (): void => {
      stopAlarm?.();
      stopAlarm = undefined;
      const lines = waiting.splice(0);
      if (!appender.accepts) return;
      try {
        for (const line of lines) appender.append({ type: "line", line }, { device: "" });
      } catch {
        // To log this would make the next such line.
      }
    };
    // Later, since the appender itself logs while it writes.
    const stop = onLine((line) => {
      if (line.level === "debug" || repeatsDevice(line) || waiting.length >= LINES_MAX) return;
      waiting.push(lineOf(line, node));
      stopAlarm ??= clock.alarm(GATHER_MS, write, { background: true });
    });
    return {
      name: "own log",
      close: () => {
        stop();
        write();
      },
    };
  };
}

/** The log has a device's own error already (alerts/device-errors.ts gives its component this prefix). */
function repeatsDevice({ fields: { component } }: LogLine): boolean {
  return typeof component === "string" && component.startsWith("device ");
}

function lineOf({ timeMs, level, message, fields }: LogLine, node: string): GatewayLine {
  const { device, trace, ...rest } = fields;
  const more = Object.entries(rest).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
  return {
    ...{ timeMs, name: node, level: level === "warn" ? "warning" : level },
    device: typeof device === "string" && isDeviceId(device) ? device : "",
    text: [message, ...more].join(" ").slice(0, TEXT_CHARS_MAX).toWellFormed(),
    ...(typeof trace === "string" && { trace }),
  };
}
