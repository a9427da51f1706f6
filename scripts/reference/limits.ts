/** docs/reference/limits.md: the fixed bounds of apps, boards, gateway, broker and cluster. */

import {
  BOARDS,
  type BoardDefinition,
  boardNamed,
  dataRegions,
  type NativeDefinition,
} from "../../boards/definitions/definition.ts";
import {
  appMemoryBytes,
  boardReportedAs,
  layoutsOf,
  reportedName,
} from "../../boards/definitions/layouts.ts";
import { WATCHDOG_MS } from "../../boards/simulators/virtual/running-app.ts";
import { SAFE_OUTPUTS_MAX, usablePins } from "../../boards/toolchain/rehearsal/refusals.ts";
import { appStackBytes } from "../../boards/toolchain/slot/stack.ts";
import { RECEIVE_MAX } from "../../host/broker/client.ts";
import { SUBSCRIPTIONS_MAX } from "../../host/broker/client-subscriptions.ts";
import { SESSION_EXPIRY_S_MAX } from "../../host/broker/connection.ts";
import { DEFAULT_LIMITS as BROKER } from "../../host/broker/embedded-broker.ts";
import { AWAY_TICKS, QUEUE_BYTES_MAX, QUEUE_MESSAGES_MAX, QUEUE_MS } from "../../host/broker/mesh/sender.ts";
import { TICK_MS } from "../../host/broker/mesh/wire.ts";
import { DRIVER_DEFAULTS } from "../../host/cluster/driver/options.ts";
import { KEY_BYTES_MAX, KV_LIMITS, VALUE_BYTES_MAX } from "../../host/cluster/kv/limits.ts";
import { MEMBERS_MAX } from "../../host/cluster/ownership/membership.ts";
import { NOTIFIED_MAX } from "../../host/fleet/alerts/conditions.ts";
import { DESIRED_MAX } from "../../host/fleet/desired/wanted.ts";
import { AUDIT_WAITING_MAX } from "../../host/fleet/storage/audit-table.ts";
import { POOLS } from "../../host/fleet/storage/database.ts";
import { PAST_DAYS } from "../../host/gateway/data/state/device-past.ts";
import { RING_ENTRIES_MAX } from "../../host/gateway/data/state/log-index.ts";
import { WAITING_MAX } from "../../host/gateway/devices/enrolment/registry.ts";
import { FAULT_CHANGES_MAX } from "../../host/gateway/services/consumption/counter.ts";
import { CATCH_UPS_MAX } from "../../host/gateway/services/rollouts/catch-up.ts";
import { RELEASES_MAX, ROLLOUTS_MAX } from "../../host/gateway/services/rollouts/rollout-requests.ts";
import { UNSTORED_MAX } from "../../host/io/mqtt/incoming-messages.ts";
import { DEADLINE_MS, READS_MAX } from "../../host/model/long-reads.ts";
import { WHOLE_ROWS_MAX } from "../../host/model/service/reports.ts";
import { WORKBOOK_ROWS_MAX } from "../../host/observe/workbook.ts";
import { REPLACED_MAX } from "../../host/store/history/replaced.ts";
import { RELEASE_BYTES_MAX } from "../../protocols/manifest.ts";
import { LIMITS } from "../../protocols/table.ts";
import { page, table } from "./markdown.ts";

type Limit = readonly [what: string, most: string, beyond: string];

const count = (value: number): string => value.toLocaleString("en");
const mib = (bytes: number): string => `${count(bytes / 2 ** 20)} MiB`;
const seconds = (ms: number): string => `${ms / 1000} s`;

const backlogKb = (takesUpdates: boolean, board = "pico"): string => {
  const regions = dataRegions(boardReportedAs(board) as NativeDefinition, takesUpdates)?.backlog ?? [];
  return count(regions.reduce((sum, { bytes }) => sum + bytes / 1024, 0));
};

const FAILS = "the build fails";

const SECTIONS: Readonly<Record<string, readonly Limit[]>> = {
  Apps: [
    [
      "memory",
      `${count(appMemoryBytes())} bytes, or ${count(appMemoryBytes("large"))} in the [large layout](../guides/pico.md#layouts)`,
      FAILS,
    ],
    ["timers of `every()`, and their period", `${LIMITS.TIMERS_MAX}; 1 ms to 7 days`, FAILS],
    ["waiting callbacks of `after()`", "16", "`-POOL_FULL`"],
    ["metrics", count(LIMITS.METRICS_MAX), FAILS],
    [
      "commands, and the declared arguments of all together",
      `${LIMITS.COMMANDS_MAX}, ${LIMITS.DECLARED_ARGS_MAX}`,
      FAILS,
    ],
    [
      "settings, and those that are strings",
      `${LIMITS.SHADOW_ENTRIES_MAX}, ${LIMITS.SHADOW_TEXTS_MAX}`,
      FAILS,
    ],
    [
      "stored numbers, and their writes a day",
      `${LIMITS.STORED_MAX}, ${count(LIMITS.STORED_WRITES_A_DAY_MAX)}`,
      FAILS,
    ],
    ["the descriptions of all settings and states", `${LIMITS.STATE_DESCRIPTIONS_BYTES_MAX} bytes`, FAILS],
    [
      "with [large tables](../guides/large-apps.md): metrics; commands and arguments; settings and strings; descriptions",
      `${LIMITS.LARGE_METRICS_MAX}; ${LIMITS.LARGE_COMMANDS_MAX}, ${LIMITS.LARGE_DECLARED_ARGS_MAX}; ${LIMITS.LARGE_SHADOW_ENTRIES_MAX}, ${LIMITS.LARGE_SHADOW_TEXTS_MAX}; ${count(LIMITS.LARGE_DESCRIPTIONS_BYTES_MAX)} bytes`,
      FAILS,
    ],
    ["a declared name; a unit", `${LIMITS.NAME_BYTES_MAX} bytes; ${LIMITS.UNIT_BYTES_MAX} bytes`, FAILS],
    ["the name of an event", `${LIMITS.NAME_BYTES_MAX} bytes`, "`-ARGUMENT`"],
    ["outputs with a safe level or `maxOnMs`", count(SAFE_OUTPUTS_MAX), FAILS],
    ["one transfer on a bus", `${LIMITS.TRANSFER_BYTES_MAX} bytes`, "`-ARGUMENT`"],
    ["the time of callbacks that are due together", seconds(WATCHDOG_MS), "the watchdog resets the board"],
  ],
  "Data in flash": [
    [
      "the [backlog](../guides/firmware.md#when-the-link-is-down) of a Pico",
      `${backlogKb(false)} KB, or ${backlogKb(true)} KB if the board takes updates`,
      "the oldest messages are dropped, and `READINGS_DISCARDED` names their period",
    ],
    ...["pico-large", "pico2", "pico2-large"].map(
      (board): Limit => [
        `the backlog of a \`${board}\``,
        `${backlogKb(false, board)} KB, or ${backlogKb(true, board)} KB if the board takes updates`,
        "the same",
      ],
    ),
    [
      "an outage of a Pico with three readings every 10 s",
      "20 days with two decimals, 10 days with 32-bit floats, 8 days with unrounded values; 60 % of that if the board takes updates",
      "the same",
    ],
    [
      "the changes of one state that a backlog keeps",
      "32 at once, and after those one every 4 s, or one a minute for a number",
      "only the newest value is kept, as soon as the limit allows; in an outage, `READINGS_DISCARDED` and a gap in the history",
    ],
    [
      "what a power cut takes during an outage",
      "the messages of the last 60 s, or of the delay given to `keepOffline()`; at least 3 s, in which the outage is noticed",
      "older messages are in flash",
    ],
    [
      "the lifetime of the backlog's flash",
      "more than 800 years on a board with three unrounded readings every 10 s that is offline for ten minutes in every twenty. That is the time in which a virtual board fills its sectors, for the smallest backlog of 384 KB, times the 100,000 erases that NOR flash is rated for. A backlog that fills every hour lasts 11 years",
      "`JOURNAL_FAILED`; messages stay in RAM",
    ],
    [
      "a key of `Storage`; a value",
      `${LIMITS.STORAGE_KEY_BYTES_MAX} bytes; ${LIMITS.STORAGE_VALUE_BYTES_MAX} bytes`,
      "`-ARGUMENT`",
    ],
    [
      "all entries, with 9 more bytes for each",
      `${count(LIMITS.STORAGE_BYTES_MAX)} bytes`,
      "`-STORAGE_FULL`",
    ],
    [
      "writes to `Storage`, so that its flash lasts ten years",
      "128 KB at once, and 330 KB a day; a restart adds 4 KB",
      "`-STORAGE_WEAR`",
    ],
  ],
  Gateway: [
    ["a device's message", `${count(LIMITS.MESSAGE_BYTES_MAX)} bytes`, "refused"],
    ["one MQTT packet", "`limits.mqttPacketBytes`", "the connection is closed"],
    ["a payload from an external broker", "128 MiB", "its end is skipped, and it is refused"],
    [
      "messages of an external broker that are acknowledged, and wait for a full disk",
      count(UNSTORED_MAX),
      "a device's further readings are dropped and counted, once 256 of its messages wait",
    ],
    ["a third-party device's payload; its topic", "256 KiB; 1,024 characters", "refused"],
    ["the levels of that payload; the keys that lead to one value", "64; 512 characters", "refused"],
    [
      "what the last messages of all devices have beyond 16 KiB a device",
      "32 MiB",
      "the message is stored, but `tardi device inspect` does not show it",
    ],
    ["all partly received MQTT packets together", "64 MB", "the connection is closed"],
    ["the configuration", "256 KB", "refused"],
    ["HTTP connections", "512", "refused"],
    ["event streams", "64, each with 1 MB of unsent data", "refused; a slow client is disconnected"],
    ["records that wait for the disk", "50,000 and 16 MB; 64 for one device", "refused"],
    ["open commands for one device", "8", "refused"],
    [
      "releases, and the size of one",
      `${RELEASES_MAX}, ${mib(RELEASE_BYTES_MAX)}`,
      "the oldest unused release is deleted; a larger one is refused",
    ],
    [
      "reports, previews and charts at once, and the time of each",
      `${READS_MAX}, ${seconds(DEADLINE_MS)}`,
      "refused",
    ],
    ["rows of a workbook", count(WORKBOOK_ROWS_MAX), "refused"],
    [
      "the history of a device's settings, firmware and notes; of its reported values",
      `${PAST_DAYS} days; \`store.history.rawDays\``,
      "older entries are deleted, except the one that was still in effect",
    ],
    ["rows of a report that is mailed or has its log", count(WHOLE_ROWS_MAX), "refused"],
    [
      "the lines that `tardi logs` searches: warnings and worse, and others",
      `${count(RING_ENTRIES_MAX.problem)}, ${count(RING_ENTRIES_MAX.routine)}`,
      "older lines are not found",
    ],
    [
      "the readings of a metric that a rule reads back",
      "20,000",
      "each earlier minute counts with its lowest, highest and last value",
    ],
    [
      "the deleted or replaced ranges that a series remembers",
      count(REPLACED_MAX),
      "a node that has missed an older one can bring its readings back",
    ],
    [
      "the changes of a counter's value during one fault",
      count(FAULT_CHANGES_MAX),
      "it counts as a reset or a jump",
    ],
    ["a board's events in Home Assistant", "32", "further ones get no entity"],
    ["rollouts", count(ROLLOUTS_MAX), "the oldest finished rollout that no tag keeps is deleted"],
    ["rollouts of devices that catch up", count(CATCH_UPS_MAX), "further devices wait"],
    ["boards that wait for enrolment", count(WAITING_MAX), "refused, and not listed"],
  ],
  "Dashboards, notes and automations": [
    ["a dashboard", "12 sections and 40 tiles", "refused"],
    ["the cards of a section, where one that repeats counts once", "24", "refused"],
    ["the items of a card, and its charts", "24, 8", "refused"],
    ["all dashboards together", "64 KB", "refused"],
    ["a device's notes, and the length of one", "2,000, 1,000 characters", "refused"],
    ["the alerts that are kept with a period", "200", "later ones are left out"],
    ["the periods of one answer about consumption", "1,000", "ask for a shorter time"],
    ["the readings of one metric in a minute", "6,000", "further ones count only in the summaries"],
    ["the preview of an alert rule", "7 days and 50 devices", "it says what it has covered"],
    ["a notice's link or picture", "500 characters", "it is left out"],
    [
      "an automation's standing notices for one device",
      "about 100, or fewer if they are long",
      "the oldest ends",
    ],
    ["an automation's steps, and its triggers, with lists of devices written out", "64 each", "refused"],
  ],
  Plugins: [
    [
      "time for one call",
      "`timeMs`, at most 10 s",
      "The call fails with `PLUGIN_TIMEOUT`, and the next message starts a new thread.",
    ],
    [
      "memory",
      "`memoryMb`, at most 256 MB",
      "The plugin usually traps, which is reported as `PLUGIN_MEMORY`.",
    ],
    ["waiting messages", "20,000 messages or 16 MB", "Further messages are skipped with `QUEUE_FULL`."],
    ["failures in a row", "5", "Messages are skipped for 10 s, and then one is tried."],
    ["such pauses", "6 within 5 minutes", "The plugin is disabled for 15 minutes with `PLUGIN_ISOLATED`."],
    [
      "one decoded result",
      "32 readings, 16 states, 65,536 bytes in all",
      "The whole result is refused with `PLUGIN_OUTPUT`.",
    ],
    [
      "one published message",
      "16 KB, and no topic under `tardi/` or `$`",
      "The message is refused with `PLUGIN_OUTPUT`.",
    ],
    [
      "the component",
      "32 MB, 16 core modules, one memory, no imports",
      "The gateway does not start, and reports `PLUGIN_INVALID`.",
    ],
  ],
  Broker: [
    [
      "the queue of a disconnected client",
      `${count(BROKER.sessionMessagesMax)} messages, ${mib(BROKER.clientQueueBytesMax)}, ${SESSION_EXPIRY_S_MAX / 86_400} days`,
      "newer messages are dropped",
    ],
    ["disconnected clients", `${count(BROKER.sessionsMax)} sessions`, "the oldest session is deleted"],
    [
      "retained messages",
      `${count(BROKER.retainedMessagesMax)}, ${mib(BROKER.retainedBytesMax)}`,
      "the message is delivered but not retained",
    ],
    ["all queued and retained messages together", mib(BROKER.keptBytesMax), "nothing more is queued"],
    ["a client that does not read", seconds(BROKER.drainTimeoutMs), "its connection is closed"],
    ["the time for one client's packets without a pause", "100 ms", "the other clients come first"],
    ["a client's subscriptions", count(SUBSCRIPTIONS_MAX), "refused"],
    ["a client's open QoS 2 messages", count(RECEIVE_MAX), "its connection is closed"],
  ],
  "Uplink and fleet server": [
    [
      "a packet that comes down an uplink",
      "1 MiB",
      "a broker with MQTT 5 does not send it; otherwise its end is skipped, and it is refused",
    ],
    ["levels of JSON in a request over MQTT, its response, or a batch", "64", "refused"],
    ["a batch", "1 MiB", "the fleet server sets it aside"],
    ["a response, and all its parts together", "4 MiB, 16 MiB", "the request times out"],
  ],
  "Fleet server": [
    ["batches that wait in an instance, and those of one site", "32 MiB, 8 MiB", "the site sends them again"],
    ["an HTTP request, a release, and the time to send either", "16 KiB, 4 MiB, 60 s", "refused"],
    ["HTTP connections, and requests that wait for sites", "512 each", "refused"],
    ["wrong tokens from one address", "30 a minute", "all its tokens get the status 429"],
    [
      "open alerts that are notified",
      count(NOTIFIED_MAX),
      "the sites with the most lose their least severe ones",
    ],
    ["tags with a desired state, and the rules of each", `${DESIRED_MAX}, 50`, "refused"],
    ["log-ins with one token", "256", "the oldest ends"],
    [
      "queries for lists at once, and the time of each",
      `${POOLS.pages.size}, ${seconds(POOLS.pages.statementMs)}`,
      "a query waits up to 10 s, or is cancelled",
    ],
    [
      "the same for history and reports",
      `${POOLS.history.size}, ${seconds(POOLS.history.statementMs)}`,
      "the same",
    ],
    [
      "audit entries that wait for the database",
      count(AUDIT_WAITING_MAX),
      "they are counted, and are only in the instance's log",
    ],
  ],
  Discovery: [
    ["entities", "250,000", "refused"],
    ["a discovery message; the same with `~` and shared keys written out", "1 MiB; 4 MiB", "refused"],
    ["the names and identifiers of all discovered devices", "32 MiB", "refused"],
    ["what all discovery messages have beyond 2 KiB an entity", "32 MiB", "refused"],
    ["a template's length and steps", "16,384 characters, 2,000", "it gives no value"],
    ["a template's memory and time", "32 MiB, 0.5 s", "it is never run again; the gateway waits for it once"],
    [
      "the time of one sender's templates beyond 20 ms a message",
      "1 s at once, and 5 % in the long run",
      "that sender's templates give no values until it has time again",
    ],
  ],
  "Linked brokers": [
    [
      "a publisher's wait for an unreachable node",
      seconds(AWAY_TICKS * TICK_MS),
      "the message is acknowledged without that node",
    ],
    [
      "QoS 1 and 2 messages queued for an unreachable node, except `bridge/request`",
      `${count(QUEUE_MESSAGES_MAX)} messages, ${mib(QUEUE_BYTES_MAX)}, ${seconds(QUEUE_MS)}`,
      "the oldest are dropped and counted",
    ],
  ],
  "Replicated store": [
    ["members of the store, which in a site are its nodes and its witness", "16", "refused"],
    ["gateways or programs that share devices through a separate store", count(MEMBERS_MAX), "refused"],
    ["a key, a value", `${KEY_BYTES_MAX} bytes, ${count(VALUE_BYTES_MAX)} bytes`, "refused"],
    ["all keys", `${count(KV_LIMITS.keys)}, ${mib(KV_LIMITS.bytes)}`, "refused"],
    ["sessions, leases", `${count(KV_LIMITS.sessions)}, ${count(KV_LIMITS.leases)}`, ""],
    [
      "state sent to another node, in memory on both sides",
      mib(DRIVER_DEFAULTS.snapshotBytesMax),
      "the other node cannot catch up",
    ],
  ],
};

const BOARD_COLUMNS: readonly { readonly title: string; readonly of: (board: BoardDefinition) => string }[] =
  [
    { title: "board", of: (board) => `\`${reportedName(board)}\`` },
    { title: "pins for apps", of: usablePins },
    {
      title: "ADC channels",
      of: ({ adcChannels }) => (adcChannels === 0 ? "none" : `0 to ${adcChannels - 1}`),
    },
    { title: "buses and edges", of: ({ hasPeripherals }) => (hasPeripherals ? "yes" : "no") },
    {
      title: "stack for an app",
      of: (board) => {
        if (board.kind === "hosted") return "not a fixed size";
        return `${count(appStackBytes(board.kind === "native" ? board : (boardNamed("pico") as NativeDefinition)))} bytes`;
      },
    },
    {
      title: "flash for an app",
      of: (board) =>
        board.kind === "native" ? `${count(board.flash.slots[0]?.bytes ?? 0)} bytes` : "no limit",
    },
  ];

export function limitsPage(): string {
  const columns = ["subject", "limit", "what happens beyond it"].map((title, at) => ({
    title,
    of: (row: Limit) => row[at] ?? "",
  }));
  return page("scripts/reference/limits.ts", "Limits", [
    "This page lists the fixed limits. Limits that you can change are keys of [tardigrade.yaml](configuration.md).",
    "## Boards",
    "A pin or an ADC channel that the board lacks fails the build, and so does code that is too large. A stack overflow is a trap.",
    table(BOARDS.map(boardNamed).flatMap(layoutsOf), BOARD_COLUMNS),
    "A micro:bit has [lower limits](../guides/microbit.md#limits) for apps than those below.",
    ...Object.entries(SECTIONS).flatMap(([title, rows]) => [`## ${title}`, table(rows, columns)]),
  ]);
}
