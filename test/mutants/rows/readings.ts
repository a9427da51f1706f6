/**
 * Bugs that change the identity, the name or the time of a reading, or lose it on the way to the fleet
 * server.
 */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "readings: a new board's messages count as forwarded",
    file: "host/gateway/features/forwarding/shared-journal.ts",
    find: "const numbers = this.#numbersOf(device, life);",
    replace: "const numbers = this.#numbersOf(device, 0);",
    test: "test/host/gateway/replaced-board.test.ts",
  },
  {
    name: "readings: late messages count for the present board",
    file: "host/gateway/state/device-row.ts",
    find: "ensureLife(row, life);",
    replace: "row;",
    test: "test/host/gateway/identity-and-time.test.ts",
  },
  {
    name: "readings: names and times come from the device's row",
    file: "host/gateway/state/interpreter.ts",
    find: "context?.originUs === undefined",
    replace: "context?.originUs !== 0.5",
    test: "test/host/gateway/identity-and-time.test.ts",
  },
  {
    name: "readings: a step moves the times that a device gave",
    file: "host/gateway/ingest/device-boots.ts",
    find: "start.isOwnClock ? clock : OTHER_CLOCK",
    replace: "clock",
    test: "test/host/gateway/identity-and-time.test.ts",
  },
  {
    name: "readings: corrections are forgotten at a restart",
    file: "host/gateway/state/derived-state.ts",
    find: "this.interpreter.moves.load();",
    replace: "",
    test: "test/host/gateway/identity-and-time.test.ts",
  },
  {
    name: "readings: an id changes in flash",
    file: "host/gateway/features/forwarding/forwarder-message.ts",
    find: "hasReadings ? readingBytes(message) : ",
    replace: "",
    test: "test/host/gateway/identity-and-time.test.ts",
  },
  {
    name: "readings: a boot without a hello is placed by its first message",
    file: "host/gateway/ingest/unheard-boots.ts",
    find: "boot, messages);",
    replace: "boot, [...messages.slice(0, 1), ...messages.slice(-1)]);",
    test: "test/host/gateway/identity-and-time.test.ts",
  },
  {
    name: "readings: the uplink does not wait for the clock",
    file: "host/gateway/features/forwarding/forwarder.ts",
    find: "this.#unset.holds(stored.record)",
    replace: "false",
    test: "test/host/gateway/identity-and-time.test.ts",
  },
  {
    name: "readings: drift moves a whole run",
    file: "host/gateway/ingest/log-appender.ts",
    find: "!wasRight && ",
    replace: "",
    test: "test/host/gateway/identity-and-time.test.ts",
  },
  {
    name: "readings: a board is told a time before its boot",
    file: "host/gateway/ingest/session.ts",
    find: "? 0 : wallMs",
    replace: "? wallMs : wallMs",
    test: "test/host/gateway/identity-and-time.test.ts",
  },
  {
    name: "readings: compact records are written beside an old node",
    file: "host/gateway/layers.ts",
    find: ">= COMPACT_RECORDS_VERSION",
    replace: ">= 0",
    test: "test/host/gateway/identity-and-time.test.ts",
  },
  {
    name: "readings: a damaged forwarder keeps its role",
    file: "host/gateway/features/forwarding/forwarding.ts",
    find: "this.#handOver(end)",
    replace: "false",
    test: "test/host/gateway/uplink/losses.test.ts",
  },
  {
    name: "readings: damage is skipped in silence",
    file: "host/gateway/features/forwarding/forwarder.ts",
    find: "this.alerts.damaged(damagedBytes)",
    replace: "damagedBytes = 0",
    test: "test/host/gateway/uplink/losses.test.ts",
  },
  {
    name: "readings: retention is reported only after the outage",
    file: "host/gateway/features/forwarding/forwarder.ts",
    find: "if (!this.#reading) this.#passRemoved();",
    replace: "",
    test: "test/host/gateway/uplink/losses.test.ts",
  },
  {
    name: "readings: corrections are not forwarded",
    file: "host/gateway/features/forwarding/forwarder-message.ts",
    find: "if (move !== undefined)",
    replace: "if (move === null)",
    test: "test/peers/lives.test.ts",
  },
  {
    name: "readings: an hour keeps the extremes of readings that have left it",
    file: "host/fleet/clocks.ts",
    find: ", min = raw.min, max = raw.max",
    replace: "",
    test: "test/peers/fleet-clocks.test.ts",
  },
  {
    name: "readings: a restored database is not noticed",
    file: "host/fleet/lost-commits.ts",
    find: "behind.length > 0",
    replace: "false",
    test: "test/peers/fleet-restore.test.ts",
  },
  {
    name: "a new board inherits the boots of the board that it replaces",
    file: "host/gateway/ingest/device-boots.ts",
    find: "known?.life === life ? known : undefined",
    replace: "known",
    test: "test/host/gateway/replaced-board.test.ts",
  },
];
