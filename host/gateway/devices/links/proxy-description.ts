/** What a source says about its device: checked against the limits, and split into a hello and a model. */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Hello } from "../../../../protocols/messages.generated.ts";
import { CAPABILITIES, LIMITS, PROTOCOL_MAJOR, PROTOCOL_MINOR } from "../../../../protocols/table.ts";
import {
  type DeviceModel,
  MODEL_NAME_BYTES_MAX,
  MODEL_UNIT_BYTES_MAX,
  MODEL_VALUES_MAX,
} from "../../../model/device-model.ts";
import type { ProxyDescription } from "./proxy-port.ts";

/** The room that a hello has for the names and units of metrics. */
const HELLO_METRICS_BYTES_MAX = 960;
/** What CBOR adds to a metric. */
const METRIC_HEAD_BYTES = 7;

const REASON_POWER_ON = 0;
const CAPABILITY_BITS =
  (1 << CAPABILITIES.telemetry) |
  (1 << CAPABILITIES.events) |
  (1 << CAPABILITIES.shadow) |
  (1 << CAPABILITIES.commands);

const encoder = new TextEncoder();
/** Encoding allocates, and most names are ASCII. */
const bytes = (text: string): number => (/^[ -~]*$/.test(text) ? text.length : encoder.encode(text).length);

export function checkedDescription(description: ProxyDescription, device: string): ProxyDescription {
  const wrong = (what: string): never => {
    throw new TardigradeError("REQUEST_INVALID", `${device} cannot be registered: ${what}.`, {
      context: { component: "proxy", device },
    });
  };
  const { label, ...rest } = description;
  const { metrics, commands, board, app, version } = rest;
  const { LABEL_BYTES_MAX } = LIMITS;
  if (metrics.length > MODEL_VALUES_MAX) wrong(`a device can have at most ${MODEL_VALUES_MAX} metrics`);
  if (bytes(label ?? "") > LABEL_BYTES_MAX) wrong(`its label has more than ${LABEL_BYTES_MAX} bytes`);
  if (commands.length > LIMITS.COMMANDS_MAX)
    wrong(`a device can have at most ${LIMITS.COMMANDS_MAX} commands`);
  for (const name of [board, app, version, ...commands]) {
    if (bytes(name) > LIMITS.NAME_BYTES_MAX) wrong(`"${name}" has more than ${LIMITS.NAME_BYTES_MAX} bytes`);
  }
  for (const { name, unit } of metrics) {
    if (name === "" || bytes(name) > MODEL_NAME_BYTES_MAX) wrong(`"${name}" is not a valid metric name`);
    if (bytes(unit) > MODEL_UNIT_BYTES_MAX) wrong(`the unit "${unit}" is too long`);
  }
  const told = label === undefined || label === "" ? {} : { label };
  return { ...rest, ...told, commands: [...commands] };
}

export function modelIn(description: ProxyDescription): DeviceModel {
  const {
    board: _board,
    app: _app,
    version: _version,
    label: _label,
    commands: _commands,
    ...model
  } = description;
  return model;
}

export function helloOf(
  description: ProxyDescription,
  { boot, session, uptimeUs, oldestSeq }: Pick<Hello, "boot" | "session" | "uptimeUs" | "oldestSeq">,
): Hello {
  const { board, app, version, label, commands } = description;
  return {
    kind: "hello",
    major: PROTOCOL_MAJOR,
    minor: PROTOCOL_MINOR,
    boot,
    session,
    uptimeUs,
    oldestBoot: boot,
    oldestSeq,
    board,
    app,
    version,
    reason: REASON_POWER_ON,
    capabilities: CAPABILITY_BITS,
    metrics: helloMetrics(description),
    ...(label === undefined ? {} : { label }),
    commands: commands.map((name) => ({ name })),
  };
}

/** Returns the first metrics, as many as a hello holds. The model has all of them. */
function helloMetrics({ metrics }: DeviceModel): Hello["metrics"] {
  const listed: Hello["metrics"][number][] = [];
  let room = HELLO_METRICS_BYTES_MAX;
  for (const { name, unit: whole } of metrics.slice(0, LIMITS.PROXY_METRICS_MAX)) {
    const unit = bytes(whole) > LIMITS.UNIT_BYTES_MAX ? "" : whole;
    room -= bytes(name) + bytes(unit) + METRIC_HEAD_BYTES;
    if (room < 0 || bytes(name) > LIMITS.METRIC_NAME_BYTES_MAX) break;
    listed.push({ name, unit });
  }
  return listed;
}

const places = new WeakMap<DeviceModel["metrics"], ReadonlyMap<string, number>>();

/** Returns the place of each metric by its name. Devices that share the list also share the result. */
export function placesOf(metrics: DeviceModel["metrics"]): ReadonlyMap<string, number> {
  const found = places.get(metrics) ?? new Map(metrics.map(({ name }, place) => [name, place]));
  places.set(metrics, found);
  return found;
}
