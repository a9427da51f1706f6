/** Bugs in the handling and reporting of errors. */
import type { Mutant } from "../table.ts";

const CRASH_LOOP = "test/boards/crash-loop.test.ts";
const ERROR_JSON = "test/protocols/error-json.test.ts";
const DEVICE_ERRORS = "test/host/gateway/device-errors.test.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "an app that traps without end is restarted without end",
    file: "firmware/system/supervisor.ts",
    find: "TRAPS_PERIOD_US, now) == RECOVERY_RESTART)",
    replace: "TRAPS_PERIOD_US, now) != 99)",
    test: CRASH_LOOP,
  },
  {
    name: "a board that crashes without end starts its app each time",
    file: "firmware/system/supervisor.ts",
    find: "if (crashes >= CRASHES_MAX) return isolate(<i64>crashes);",
    replace: "if (crashes == 0xffff) return isolate(<i64>crashes);",
    test: CRASH_LOOP,
  },
  {
    name: "a damaged slot of the device's error monitor is taken as it is",
    file: "assembly/errors/monitor.ts",
    find: "  return load<u16>(slot) == check(slot, bytes);",
    replace: "  return load<u16>(slot) == check(slot, bytes) || true;",
    test: CRASH_LOOP,
  },
  {
    name: "the crash log is told again at each boot",
    file: "firmware/system/crash-log.ts",
    find: "  monitorInit(MONITOR, bootNumber());\n",
    replace: "  store<u32>(MONITOR, bootNumber(), 8);\n",
    test: CRASH_LOOP,
  },
  {
    name: "a foreign cause's message travels",
    file: "protocols/error-json.ts",
    find: 'name: nameOf(cause), message: "", ...system',
    replace: "name: nameOf(cause), message: cause.message, ...system",
    test: ERROR_JSON,
  },
  {
    name: "the chain of causes from outside has no bound",
    file: "protocols/error-from-json.ts",
    find: "chain < CHAIN_MAX ?",
    replace: "chain < Number.POSITIVE_INFINITY ?",
    test: ERROR_JSON,
  },
  {
    name: "a record of a flood counts as one error",
    file: "host/gateway/features/alerts/device-errors.ts",
    find: "      times: this.#times(device, error),\n",
    replace: "",
    test: DEVICE_ERRORS,
  },
  {
    name: "a stopped app is no alert",
    file: "host/gateway/features/alerts/watches/crashes.ts",
    find: "    if (!row.stopped) {",
    replace: "    if (row.stopped !== -1) {",
    test: DEVICE_ERRORS,
  },
  {
    name: "errors: the alert about an OTLP receiver lasts until the next log line",
    file: "host/io/http/otlp.ts",
    find: "this.#lastRefused.set(signal, items.at(-1));",
    replace: "",
    test: "test/peers/otlp.test.ts",
  },
  {
    name: "an alert keeps its first cause",
    file: "host/gateway/runtime/error-monitor.ts",
    find: "before === undefined && this.#active.size",
    replace: "before !== undefined || this.#active.size",
    test: "test/host/gateway/modbus/polling.test.ts",
  },
];
