/** What a source says of its device, held against the limits of a hello. */
import { TardigradeError } from "../../../protocols/error.ts";
import { LIMITS } from "../../../protocols/table.ts";
import type { ProxyDescription } from "./proxy-port.ts";

export function checkedDescription(description: ProxyDescription, device: string): ProxyDescription {
  const wrong = (what: string): never => {
    throw new TardigradeError("REQUEST_INVALID", `${device} cannot be registered: ${what}.`, {
      context: { component: "proxy", device },
    });
  };
  const bytes = (text: string): number => new TextEncoder().encode(text).length;
  const { metrics, commands, board, app, version, label } = description;
  const { PROXY_METRICS_MAX, LABEL_BYTES_MAX } = LIMITS;
  if (metrics.length > PROXY_METRICS_MAX) wrong(`a device can have at most ${PROXY_METRICS_MAX} metrics`);
  if (bytes(label ?? "") > LABEL_BYTES_MAX) wrong(`its label has more than ${LABEL_BYTES_MAX} bytes`);
  if (commands.length > LIMITS.COMMANDS_MAX)
    wrong(`a device can have at most ${LIMITS.COMMANDS_MAX} commands`);
  for (const name of [board, app, version, ...commands]) {
    if (bytes(name) > LIMITS.NAME_BYTES_MAX) wrong(`"${name}" has more than ${LIMITS.NAME_BYTES_MAX} bytes`);
  }
  for (const { name, unit } of metrics) {
    if (name === "" || bytes(name) > LIMITS.METRIC_NAME_BYTES_MAX)
      wrong(`"${name}" is not a valid metric name`);
    if (bytes(unit) > LIMITS.UNIT_BYTES_MAX) wrong(`the unit "${unit}" is too long`);
  }
  const told = label === undefined || label === "" ? {} : { label };
  return { board, app, version, ...told, metrics, commands: [...commands] };
}
