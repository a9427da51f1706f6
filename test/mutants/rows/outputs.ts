/** Faults by which an output would hurt somebody. */
import type { Mutant } from "../table.ts";

const OUTPUTS = "test/boards/outputs.test.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "pins: an isolated app's stay as they are",
    file: "firmware/system/supervisor.ts",
    find: "  release();\n  traps += 1;",
    replace: "  traps += 1;",
    test: OUTPUTS,
  },
  {
    name: "pins: restart-app leaves them as they are",
    file: "firmware/system/supervisor.ts",
    find: "  release();\n  start(",
    replace: "  start(",
    test: OUTPUTS,
  },
  {
    name: "pins: a declared level floats without the app",
    file: "firmware/system/pins.ts",
    find: "failSafeIsDriven(pin) ? MODE_OUTPUT : MODE_OFF",
    replace: "MODE_OFF",
    test: OUTPUTS,
  },
  {
    name: "pins: a declared level waits for the app after a reset",
    file: "firmware/system/pins.ts",
    find: "if (failSafeIsDriven(pin)) setMode(pin, MODE_OUTPUT);",
    replace: "if (failSafeIsDriven(pin)) continue;",
    test: OUTPUTS,
  },
  {
    name: "pins: a damaged slot is taken as it is",
    file: "firmware/system/fail-safe.ts",
    find: "load<u16>(slot) != check(slot)",
    replace: "load<u8>(slot, 2) == 0",
    test: OUTPUTS,
  },
  {
    name: "pins: another app's levels are taken over",
    file: "firmware/system/fail-safe.ts",
    find: "    identity = crc32Update(identity, text, hal_identity(which, text, IDENTITY_BYTES));",
    replace: "    hal_identity(which, text, IDENTITY_BYTES);",
    test: OUTPUTS,
  },
  {
    name: "pins: an output never trips",
    file: "firmware/system/fail-safe.ts",
    find: "if (<i32>left <= 0) over",
    replace: "if (<i32>left == i32.MIN_VALUE) over",
    test: OUTPUTS,
  },
  {
    name: "pins: a trip ends by itself",
    file: "firmware/system/fail-safe.ts",
    find: "(time < load<u32>(slot, 8) ? 0 : IS_TRIPPED)",
    replace: "0",
    test: OUTPUTS,
  },
  {
    name: "pins: off for a moment wins new time",
    file: "firmware/system/fail-safe.ts",
    find: "time = time > rest ? time - rest : 0;",
    replace: "time = 0;",
    test: OUTPUTS,
  },
  {
    name: "pins: rounding trips what rests as long as it runs",
    file: "firmware/system/fail-safe.ts",
    find: "past + (past >> 3)",
    replace: "past - (past >> 9)",
    test: OUTPUTS,
  },
  {
    name: "pins: an app's start wins new time",
    file: "firmware/system/fail-safe.ts",
    find: "store<u32>(slot, 0, 8);",
    replace: "store<u64>(slot, 0, 4);",
    test: OUTPUTS,
  },
  {
    name: "pins: who declares one again takes its limit back",
    file: "firmware/system/fail-safe.ts",
    find: "if (load<u32>(slot, 8) != 0) return isPlain && off == RELEASED ? 0 : -ARGUMENT;",
    replace: "store<u32>(slot, 0, 8);",
    test: OUTPUTS,
  },
  {
    name: "pins: a hang counts nothing",
    file: "firmware/system/fail-safe.ts",
    find: "REASON_WATCHDOG ? HANG : 0",
    replace: "REASON_WATCHDOG ? 0 : 0",
    test: OUTPUTS,
  },
  {
    name: "controls: a step is sent without Set",
    file: "host/ui/controls/value-input.tsx",
    find: 'type="button"\n        aria-label={`$',
    replace: 'type="submit"\n        aria-label={`$',
    test: "test/page/page.test.ts",
  },
];
