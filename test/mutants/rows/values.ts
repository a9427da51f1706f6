/** Bugs in states, consumption and labels. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "a node compares a report with one from before another node had the device",
    file: "host/gateway/state/state-recording.ts",
    find: "if (others.length < reports.length)",
    replace: "if (others.length > reports.length)",
    test: "test/host/gateway/state-history.test.ts",
  },
  {
    name: "the changes of a state expire with the raw readings",
    file: "host/store/history/write.ts",
    find: "isShifted ? AS_HOURS",
    replace: "isShifted ? RAW",
    test: "test/host/gateway/state-history.test.ts",
  },
  {
    name: "a board takes a desired value for a read-only state",
    file: "firmware/sdk/state-description.ts",
    find: "this.isSettable && this.isInRange",
    replace: "this.isInRange",
    test: "test/boards/declared-states.test.ts",
  },
  {
    name: "the gateway sets a read-only state",
    file: "host/gateway/features/shadows/refusals.ts",
    find: "if (isReadOnly) return",
    replace: "if (isReadOnly && accepts) return",
    test: "test/host/gateway/labels.test.ts",
  },
  {
    name: "a period with a jump is not marked as uncertain",
    file: "host/gateway/features/consumption/calculation.ts",
    find: "own.some(({ isUncertain }) => isUncertain)",
    replace: "own.length < 0",
    test: "test/host/gateway/consumption-truth.test.ts",
  },
  {
    name: "hours do not add up to their day",
    file: "host/gateway/features/consumption/calculation.ts",
    find: "+ end.shift - start.shift",
    replace: "+ end.shift",
    test: "test/host/gateway/consumption-truth.test.ts",
  },
  {
    name: "a new last_reset begins no cycle",
    file: "host/gateway/features/consumption/stored-consumption.ts",
    find: "value !== last) resetsMs",
    replace: "value === last) resetsMs",
    test: "test/host/gateway/time/corrections.test.ts",
  },
  {
    name: "a correction that was undone still applies",
    file: "host/gateway/features/consumption/stored-consumption.ts",
    find: " && !one.undone",
    replace: "",
    test: "test/host/gateway/time/corrections.test.ts",
  },
  {
    name: "a renamed entity keeps its old label",
    file: "host/gateway/links/plain/device-values.ts",
    find: "declared ?? known ??",
    replace: "known ?? declared ??",
    test: "test/host/gateway/labels.test.ts",
  },
  {
    name: "a reset after wrong readings is taken for certain",
    file: "host/gateway/features/consumption/increases.ts",
    find: "jump.isReset && followsJump",
    replace: "false",
    test: "test/host/gateway/consumption-truth.test.ts",
  },
  {
    name: "a wrap soon after midnight is moved to the day before",
    file: "host/gateway/features/consumption/samples.ts",
    find: "!hasWrapped &&",
    replace: "",
    test: "test/host/gateway/consumption.test.ts",
  },
  {
    name: "a total that returns to a slightly wrong value is not marked",
    file: "host/gateway/features/consumption/increases.ts",
    find: "(hasCounted &&",
    replace: "(false &&",
    test: "test/host/gateway/consumption-truth.test.ts",
  },
];
