/**
 * The one table of what travels between device and gateway: limits, capabilities, error codes and messages.
 *
 * Both languages take their constants from here: TypeScript imports this file and `messages.generated.ts`,
 * AssemblyScript gets `assembly/errors/codes.generated.ts` and the generated files of `assembly/codec`. After a
 * change run `npm run generate`; `npm run check` fails while a generated file is stale.
 *
 * Compatibility: numbers are never reused. A new optional field takes a new key and raises the minor version
 * (an old reader skips unknown keys). So does a new kind: where it is numbered it has boot, seq and uptimeUs
 * under 1 to 3, so that a gateway of an earlier version stores and acknowledges it unread; where it is not,
 * one of the three is no unsigned integer. Each says with `since` which minor version that was. Anything else
 * raises the major version, and hello refuses another major.
 */

export const PROTOCOL_MAJOR = 1;
export const PROTOCOL_MINOR = 21;

/** Every bound that both sides rely on. The unit is the name's end. */
export const LIMITS = {
  /** Longest encoded message in bytes, as MQTT payload or inside a frame. */
  MESSAGE_BYTES_MAX: 1280,
  /** Frame before COBS: header 9, payload, CRC 4. */
  FRAME_HEADER_BYTES: 9,
  FRAME_CRC_BYTES: 4,
  FRAME_BYTES_MAX: 1293,
  /** After COBS: one byte for each 254, one code byte, one delimiter. */
  FRAME_ENCODED_BYTES_MAX: 1301,
  /** Frames in flight on a serial link, and messages in flight before a durable acknowledgement. */
  LINK_WINDOW_FRAMES: 8,
  MESSAGE_WINDOW_MAX: 32,
  /** Deepest nesting in a message: the map, a list in it, a map in that list. */
  CBOR_DEPTH_MAX: 3,
  /** Deepest nesting in the value of an unknown key, which is skipped. */
  CBOR_SKIP_DEPTH_MAX: 8,
  READINGS_MAX: 32,
  METRICS_MAX: 16,
  /**
   * Metrics in the hello that the gateway writes for a third-party device. Its model lists any further ones.
   */
  PROXY_METRICS_MAX: 48,
  METRIC_NAME_BYTES_MAX: 24,
  UNIT_BYTES_MAX: 8,
  COMMANDS_MAX: 8,
  /** The functions and events that a C program can have for its app. */
  PROGRAM_CALLS_MAX: 32,
  COMMAND_ARGS_MAX: 8,
  /** Arguments that an app declares with name and range, of all its commands together. */
  DECLARED_ARGS_MAX: 8,
  SHADOW_ENTRIES_MAX: 16,
  /** Longest histogram in a message: its head of 18 bytes, and 2 to 8 for each bucket in use. */
  HISTOGRAM_BYTES_MAX: 512,
  PINS_MAX: 32,
  /** Periodic timers of an app. */
  TIMERS_MAX: 16,
  NAME_BYTES_MAX: 24,
  LABEL_BYTES_MAX: 96,
  TEXT_VALUE_BYTES_MAX: 48,
  /** Entries of a crash log: the last errors, and pairs of code and component that are not among them. */
  CRASH_LOG_MAX: 12,
  CRASH_NOTE_BYTES: 176,
  LOG_BYTES_MAX: 160,
  DEVICE_ID_BYTES_MAX: 31,
  /** Sequence numbers that one write of the flash journal reserves. */
  SEQUENCE_RESERVE: 1024,
  /** Keys of an app's shadow that are texts. */
  SHADOW_TEXTS_MAX: 4,
  /** The descriptions of all states of an app. They fit into a sealed message beside the longest entries. */
  STATE_DESCRIPTIONS_BYTES_MAX: 384,
  /** The JSON of a setting that is a list or a record, and a message that carries it. */
  TABLE_BYTES_MAX: 1024,
  APP_DATA_BYTES_MAX: 1026,
  APP_FACTS_BYTES: 12,
  /** Numbers that an app keeps in flash. */
  STORED_MAX: 16,
  /** Writes of all of them together. Four sectors of 100,000 erases take 21,000 a day for ten years. */
  STORED_WRITES_A_DAY_MAX: 10_000,
  /** The app's key-value storage: a key, a value, and all entries with 9 more bytes for each. */
  STORAGE_KEY_BYTES_MAX: 32,
  STORAGE_VALUE_BYTES_MAX: 512,
  STORAGE_BYTES_MAX: 24_576,
  /** Longest transfer on a bus, and each ring of the app's UART. */
  TRANSFER_BYTES_MAX: 256,
  /** Edges that wait between interrupt and app. */
  EDGES_MAX: 512,
  STRIP_PIXELS_MAX: 1024,
  /** An app's own MQTT topics, and their payloads. */
  TOPIC_BYTES_MAX: 128,
  TOPIC_PAYLOAD_BYTES_MAX: 1024,
  /** What manifest, slots and loader agree on. A board refuses a manifest with another. */
  UPDATE_ABI_VERSION: 1,
  /** A piece of an image in one message, and the longest manifest. */
  UPDATE_CHUNK_BYTES: 1024,
  /** The last step of a packed chunk begins at most this far behind its first. It bounds how long the app waits. */
  UPDATE_UNPACKED_BYTES_MAX: 8192,
  /** An image is resumed at, and its base filled up to, a multiple of this. */
  UPDATE_SECTOR_BYTES: 4096,
  /** Boots that a new image gets to confirm itself. */
  UPDATE_TRIAL_BOOTS_MAX: 3,
  /** Bit of hello's `capabilities` by which a base says that it takes updates. */
  TAKES_UPDATES_BIT: 30,
  /** In a hello's capabilities: the board can be enrolled. */
  HAS_KEY_BIT: 29,
  /** In a hello's capabilities: messages that are older than the outbox wait in the board's flash. */
  HAS_BACKLOG_BIT: 28,
  /** In a hello's capabilities: the board has room for an app with large tables. */
  HAS_LARGE_TABLES_BIT: 27,
  /** In a hello's capabilities: the app saves the units of its values, and checks the values after an update. */
  CHECKS_SAVED_VALUES_BIT: 26,
  /** In an image's and a hello's capabilities: the board returns to its previous image instead of stopping the app. */
  ROLLS_BACK_BIT: 25,
  /** An app with large tables has these limits in place of those above (large-tables.ts). */
  LARGE_METRICS_MAX: 64,
  LARGE_COMMANDS_MAX: 32,
  LARGE_DECLARED_ARGS_MAX: 128,
  LARGE_SHADOW_ENTRIES_MAX: 64,
  LARGE_SHADOW_TEXTS_MAX: 16,
  LARGE_DESCRIPTIONS_BYTES_MAX: 8192,
  LARGE_FACTS_BYTES: 24,
  /** The values in such an app's report: a checksum, 48 numbers and 16 strings. */
  LARGE_VALUES_BYTES_MAX: 1172,
  /** The major version in such an app's hello. A gateway that cannot read its tables therefore refuses it. */
  LARGE_TABLES_MAJOR: 2,
  /** The minor version of release 0.7.0. Firmware needs a gateway, and an app a base, that speaks at least this. */
  PROTOCOL_MINOR_MIN: 20,
  /** The tables travel in pieces of this size, in `appData` messages of this type. */
  TABLES_PIECE_BYTES: 512,
  TABLES_DATA_TYPE: 16,
} as const;

/** What an app may declare that it uses; bit positions of hello's `capabilities`. */
export const CAPABILITIES = {
  telemetry: 0,
  events: 1,
  log: 2,
  shadow: 3,
  commands: 4,
  pins: 5,
  adc: 6,
  i2c: 7,
  spi: 8,
  uart: 9,
  onewire: 10,
  pulses: 11,
  storage: 12,
  sleep: 13,
  topics: 14,
} as const;

export type Capability = keyof typeof CAPABILITIES;

/** The kinds of items that describe an app's states. state-descriptions.ts draws the head of an item. */
export const DESCRIPTION_ITEMS = {
  /** These two have no contents. */
  readOnly: 0,
  settable: 1,
  /** These three are UTF-8. */
  class: 2,
  label: 3,
  unit: 4,
  /** It has the RANGE_FIELDS. */
  range: 5,
  /** It is UTF-8, separated by a comma and any number of spaces. */
  choices: 6,
  /** These two are UTF-8. The item's index is that of a metric, or that of a command. */
  metricLabel: 7,
  commandLabel: 8,
  /** It has the names of all events that the app can send, separated by commas. A `*` stands for any text. */
  events: 9,
  /** It has no contents. The state belongs to a C program, and so goes on while the app is stopped. */
  ofProgram: 10,
  /** It has two bytes for each switch: the index of its entry, and its SWITCH_STATUS. */
  switches: 11,
  /** It has no contents. Later items add 16 times its index to theirs. */
  page: 15,
} as const;

/** The offsets of a range's little-endian f32s, and its length. A step of 0 means that there is none. */
export const RANGE_FIELDS = { min: 0, max: 4, step: 8, bytes: 12 } as const;

/** The bits of a switch's status. */
export const SWITCH_STATUS = {
  heldOff: 1,
  heldOn: 2,
  isTripped: 4,
  waitsForRelease: 8,
  isSafeOn: 16,
  keepsHold: 32,
  /** The entry is no switch, but a settable state that is no setting either. */
  isPlainState: 64,
  /** With the bit above, the entry is a setting that all boards of a group have in common. */
  isShared: 128,
} as const;

export const TOPIC_ACTIONS = ["publish", "retain", "subscribe"] as const;

export const UPDATE_ACTIONS = ["ask", "offer", "chunk", "revert", "firstPacked", "packed"] as const;
/** firmware/system/update/update.ts draws them. */
export const UPDATE_STATES = ["idle", "receiving", "checking", "ready", "restarting", "trial"] as const;

export const SEVERITIES = ["info", "warning", "error", "critical", "fatal"] as const;
export type Severity = (typeof SEVERITIES)[number];

export const LOG_LEVELS = ["trace", "debug", "info", "warn", "error", "fatal"] as const;

/** A C program has the last two. With `program`, no callback of the app was running. */
export const RESET_REASONS = [
  "power-on",
  "software",
  "watchdog",
  "trap",
  "program",
  "callback-fault",
] as const;
export type ResetReason = (typeof RESET_REASONS)[number];

/**
 * How an app can trap; the numbers are their places here. `stack` is exhaustion, `memory` an access outside
 * the arena.
 */
export const TRAP_KINDS = [
  "none",
  "unreachable",
  "memory",
  "integer-overflow",
  "divide-by-zero",
  "invalid-conversion",
  "call-indirect",
  "stack",
  "time",
] as const;
export type TrapKind = (typeof TRAP_KINDS)[number];

export const CATEGORIES = [
  "codec",
  "device",
  "gateway",
  "store",
  "host",
  "build",
  "policy",
  "concurrency",
  "cluster",
] as const;
export type Category = (typeof CATEGORIES)[number];

/** What is done about an error by default. */
export const RECOVERIES = [
  "retry",
  "fallback",
  "restart",
  "isolate",
  "degrade",
  "escalate",
  "ignore",
] as const;
export type Recovery = (typeof RECOVERIES)[number];

export interface ErrorRow {
  readonly number: number;
  readonly severity: Severity;
  readonly category: Category;
  readonly recovery: Recovery;
  /** One sentence for people: what happened and what to do. */
  readonly help: string;
}

const codec = (number: number, help: string): ErrorRow => ({
  number,
  severity: "warning",
  category: "codec",
  recovery: "ignore",
  help,
});
const device = (number: number, severity: Severity, recovery: Recovery, help: string): ErrorRow => ({
  number,
  severity,
  category: "device",
  recovery,
  help,
});
const update = (number: number, help: string): ErrorRow => device(number, "warning", "escalate", help);
const network = (number: number, help: string): ErrorRow => device(number, "warning", "retry", help);
const gateway = (number: number, severity: Severity, recovery: Recovery, help: string): ErrorRow => ({
  number,
  severity,
  category: "gateway",
  recovery,
  help,
});
const store = (number: number, severity: Severity, recovery: Recovery, help: string): ErrorRow => ({
  number,
  severity,
  category: "store",
  recovery,
  help,
});
const host = (number: number, severity: Severity, recovery: Recovery, help: string): ErrorRow => ({
  number,
  severity,
  category: "host",
  recovery,
  help,
});
const build = (number: number, help: string): ErrorRow => ({
  number,
  severity: "error",
  category: "build",
  recovery: "escalate",
  help,
});
const policy = (number: number, help: string): ErrorRow => ({
  number,
  severity: "warning",
  category: "policy",
  recovery: "fallback",
  help,
});

const concurrency = (number: number, help: string): ErrorRow => ({
  number,
  severity: "warning",
  category: "concurrency",
  recovery: "retry",
  help,
});

const cluster = (number: number, help: string): ErrorRow => ({
  number,
  severity: "warning",
  category: "cluster",
  recovery: "retry",
  help,
});

/** What nodes of a cluster say when they connect. */
const peer = (number: number, recovery: Recovery, help: string): ErrorRow => ({
  number,
  severity: "error",
  category: "cluster",
  recovery,
  help,
});

/** Stable codes: hosts show and match on the name; the number travels, and AssemblyScript returns it. */
export const ERRORS = {
  FRAME_SHORT: codec(100, "A frame ended before its header and CRC; the serial line lost bytes."),
  FRAME_COBS: codec(101, "A frame is not valid COBS; the serial line corrupted or lost bytes."),
  FRAME_CRC: codec(102, "A frame's CRC-32 does not match; the serial line corrupted bytes."),
  FRAME_OVERSIZE: codec(
    103,
    "A frame is longer than the protocol allows; the sender probably uses a different protocol.",
  ),
  FRAME_TYPE: codec(104, "A frame has an unknown version or type; update the older side."),
  CBOR_TRUNCATED: codec(110, "A message is truncated in the middle of a CBOR item."),
  CBOR_NONCANONICAL: codec(
    111,
    "A number or length is not in its shortest form; the sender's codec is not deterministic.",
  ),
  CBOR_TYPE: codec(112, "A field has a different type than the schema requires."),
  CBOR_RANGE: codec(113, "A number, string or list exceeds the field's limit."),
  CBOR_KEY_ORDER: codec(114, "A map's keys are not in ascending order, or a key appears twice."),
  CBOR_UTF8: codec(115, "A string is not valid UTF-8."),
  CBOR_DEPTH: codec(116, "A message nests deeper than the protocol allows."),
  CBOR_TRAILING: codec(117, "There are extra bytes after the end of a message."),
  CBOR_TOKENS: codec(118, "A message has more items than the decoder can hold."),
  MESSAGE_OVERSIZE: codec(120, "A message is longer than the protocol allows."),
  MESSAGE_KIND: codec(
    121,
    "A message is of a kind that the receiver does not know; update whichever side is older.",
  ),
  MESSAGE_FIELD: codec(122, "A message lacks a field that its kind requires."),
  MESSAGE_SPACE: codec(123, "The output buffer is too small for the message."),
  PROTOCOL_VERSION: codec(
    130,
    "The device uses a different major version of the protocol; update the device or the gateway, whichever is older.",
  ),

  CAPABILITY_DENIED: device(
    200,
    "error",
    "escalate",
    "The app used a capability that is not listed in its app.json.",
  ),
  ARENA_RANGE: device(
    201,
    "error",
    "restart",
    "The app passed the system a pointer outside the app's own memory.",
  ),
  POOL_FULL: device(
    202,
    "error",
    "escalate",
    "The app has reached the fixed limit of timers, metrics, commands or shadow keys.",
  ),
  ARGUMENT: device(203, "error", "ignore", "An argument is outside its range."),
  SETUP_ONLY: device(204, "error", "escalate", "This call is allowed only inside setup()."),
  RING_OVERFLOW: device(
    205,
    "warning",
    "degrade",
    "The device's outbox of unacknowledged messages was full, so the oldest messages were dropped.",
  ),
  APP_TRAP: device(206, "critical", "restart", "The app had a runtime error (a trap) and was restarted."),
  COMMAND_UNKNOWN: device(207, "warning", "ignore", "The device has no command of that name."),
  COMMAND_FAILED: device(208, "warning", "ignore", "The device's command handler reported a failure."),
  PIN_INVALID: device(
    209,
    "error",
    "ignore",
    "The board has no such pin, or the pin does not support that mode.",
  ),
  BATCH_FULL: device(
    210,
    "warning",
    "ignore",
    "The current batch of readings is full, so a reading was not recorded; call sendBatch() first.",
  ),
  POWER_CUT: device(
    211,
    "warning",
    "ignore",
    "The device lost power, so readings that were not yet acknowledged are lost.",
  ),
  LINK_DOWN: device(
    212,
    "info",
    "retry",
    "The link to the gateway is down; messages wait in the device's outbox.",
  ),
  JOURNAL_FAILED: device(213, "critical", "restart", "The flash journal could not be read or written."),
  BOARD_PANIC: device(
    215,
    "critical",
    "restart",
    "Tardigrade's own firmware crashed and restarted the board; the detail gives the kind of fault and " +
      "its address. Please report this bug.",
  ),
  SENSOR_RANGE: device(214, "warning", "ignore", "A sensor reading is outside its plausible range."),
  APP_ISOLATED: device(
    216,
    "critical",
    "isolate",
    "The app failed repeatedly and was stopped. To start it again, send the command restart-app, " +
      "install an update or power-cycle the board.",
  ),
  RESTARTED: device(
    217,
    "info",
    "ignore",
    "The board restarted without losing its RAM. The error record gives the reason and the errors that came before.",
  ),
  CRASH_LOG_DAMAGED: device(
    218,
    "warning",
    "ignore",
    "Part of the crash log was damaged during a restart and was skipped; the detail gives the number of entries.",
  ),
  OUTPUT_TRIPPED: device(
    219,
    "error",
    "escalate",
    "An output reached its maximum on-time and was switched off; the detail gives the pin. Check why the app kept it on.",
  ),
  COMMAND_EXPIRED: device(
    220,
    "warning",
    "ignore",
    "A command arrived after its deadline or after the device had restarted, so the device did not run it.",
  ),
  NOT_SUPPORTED: device(
    221,
    "error",
    "ignore",
    "The board lacks what the app has asked for, such as a bus, a peripheral, or flash for settings. The app's build " +
      "says what it needs. In a C program, add that to the port; settings need a journal of four sectors and 16 KB.",
  ),
  PART_MISSING: device(
    222,
    "error",
    "retry",
    "A connected part, such as a sensor, does not respond. Check its wiring, power supply and address.",
  ),
  PART_REFUSED: device(
    223,
    "error",
    "retry",
    "A connected part rejected a byte or a request; see its data sheet.",
  ),
  PART_WRONG: device(
    224,
    "error",
    "ignore",
    "The connected part is not of the type that the driver expects.",
  ),
  PART_DATA: device(
    225,
    "error",
    "retry",
    "A connected part returned a bad checksum or an invalid measurement. Check the cable, pull-up resistor and power supply.",
  ),
  PART_BUSY: device(
    226,
    "warning",
    "retry",
    "The previous request to a connected part has not finished; send requests less often.",
  ),
  BUS_STUCK: device(
    227,
    "error",
    "retry",
    "A bus line is stuck low. Check for a short circuit or a part without power.",
  ),
  BUS_TIMEOUT: device(
    228,
    "error",
    "retry",
    "A connected part held the bus clock for longer than the timeout.",
  ),
  INPUT_LOST: device(
    229,
    "warning",
    "degrade",
    "Input edges or bytes were garbled, or arrived faster than the app handled them. Check the baud " +
      "rate, and shorten the callbacks.",
  ),
  PROGRAM_MISMATCH: device(
    286,
    "error",
    "escalate",
    "The app does not fit the C program around it. It calls a function that the program lacks, has one of the program's names, or leaves no room for the program's states and commands. The device's log has that function or name. Change the app, or update the firmware.",
  ),
  PROGRAM_CALLS_LOST: device(
    287,
    "error",
    "degrade",
    "Calls from the C program were waiting for the app when it stopped or the chip restarted. The detail is their count.",
  ),
  KEY_MISSING: device(230, "info", "ignore", "The board's key-value storage has no entry with that key."),
  STORAGE_FULL: device(
    231,
    "error",
    "escalate",
    "The board's flash for settings and other saved values is full. Remove entries, or store shorter values.",
  ),
  STORAGE_WEAR: device(
    232,
    "error",
    "retry",
    "The app writes to its key-value storage so often that the flash would wear out. Write less often.",
  ),
  BACKLOG_WAITS: device(
    233,
    "error",
    "escalate",
    "The board has messages in flash that wait for a gateway. They stay there; connect the board to a gateway of 0.7.0 or later.",
  ),
  BACKLOG_DAMAGED: device(
    234,
    "warning",
    "ignore",
    "Up to 32 messages in the board's flash are unreadable. The power failed while they were written, or the flash is faulty.",
  ),
  TIME_DISPUTED: device(
    290,
    "warning",
    "ignore",
    "The gateway's clock differs from the board's, which keeps its own time. The detail is the difference in seconds. Check the gateway's clock.",
  ),
  TIME_ESTIMATED: device(
    235,
    "warning",
    "ignore",
    "The board restarted without a clock while it was offline, so the times of some readings are estimates. The detail, if any, is the largest possible error in seconds.",
  ),
  APP_HEAP_HIGH: device(
    237,
    "warning",
    "ignore",
    "The app's live data has taken more than three quarters of its heap. The number is its size in bytes. Keep less data, or raise heapBytes in app.json.",
  ),
  APP_EXCEPTION: device(
    238,
    "critical",
    "restart",
    "The app threw an exception that it did not catch. The source is its file and line, and the log has the message.",
  ),
  APP_OUT_OF_MEMORY: device(
    239,
    "critical",
    "restart",
    "The app's heap is full. The source is the file and line that needed more. Keep less data, or raise heapBytes in app.json.",
  ),
  APP_OUT_OF_TIME: device(
    297,
    "critical",
    "restart",
    "A callback has used up its time. The source is the file and line of its loop. Split long work into steps with after().",
  ),
  UPDATE_UNSUPPORTED: update(240, "The device does not accept updates; flash it once with --trust."),
  UPDATE_MANIFEST: update(241, "The release's manifest is truncated or malformed; build the release again."),
  UPDATE_SIGNATURE: update(
    242,
    "The release was modified, or is not signed by the key that the board trusts.",
  ),
  UPDATE_REPLAY: update(
    243,
    "The board has already had a release with this sequence number or a higher one; build the release with a higher --sequence.",
  ),
  UPDATE_BOARD: update(244, "The release is not for this kind of board."),
  UPDATE_ABI: update(
    245,
    "The release needs a different loader or base firmware than the board has, or a C program without a watchdog needs a newer release.",
  ),
  UPDATE_SIZE: update(
    246,
    "The firmware image is too large for the board's update slot, or its app needs more RAM than the board gives it.",
  ),
  UPDATE_DIGEST: update(
    247,
    "The image that the board stored differs from the signed one; its flash may be faulty.",
  ),
  UPDATE_HELD: update(248, "The app is postponing updates; wait, or force the update."),
  UPDATE_BUSY: update(249, "Another update is in progress, or the board is restarting after one."),
  UPDATE_NO_WAY_BACK: update(
    250,
    "The board has no earlier image to roll back to; make a new release of the old app.",
  ),
  UPDATE_CRASHED: update(251, "The new firmware hung or kept restarting during its trial period."),
  UPDATE_UNHEALTHY: update(252, "The new app did not become healthy in time."),
  UPDATE_NO_GATEWAY: update(253, "The new firmware did not reach a gateway in time."),
  UPDATE_DAMAGED: update(254, "The image was damaged in the board's flash."),
  UPDATE_TAKEN_BACK: update(255, "A gateway rolled the release back."),
  IMAGE_REPAIRED: update(256, "The loader repaired damaged firmware. If this recurs, replace the board."),
  UPDATE_VALUES: update(
    294,
    "A value that the board has saved does not fit the new app. Set a value that fits. A setting that no group of boards shares can also get a function that migrates it.",
  ),
  UPDATE_STOPPED: update(291, "The app kept crashing, so the board returned to its previous firmware."),
  UPDATE_REVISION: update(292, "The release is for a different hardware revision than the board has."),
  SAVED_VALUE_UNFIT: device(
    293,
    "error",
    "escalate",
    "A value that another version of the app has saved does not fit this version, which uses an earlier value or its default instead. An app that was flashed by cable keeps its loads safe meanwhile. Set the value again.",
  ),
  EARLIER_CRASH: device(
    298,
    "info",
    "ignore",
    "The board repeats a crash from its flash, because no gateway was there when it happened.",
  ),
  COMMAND_INTERRUPTED: device(257, "warning", "escalate", "The app stopped before it finished the command."),

  WARMING_UP: device(
    258,
    "info",
    "ignore",
    "A sensor is warming up, so its driver gives no values yet. If the board powers down before that ends, keep it " +
      "awake for longer. If the sensor has power meanwhile, give its driver the option keepsPower.",
  ),
  NETWORK_DOWN: network(
    260,
    "The board has no network. Check its cable, or its Wi-Fi name and password. An ESP32 adds its Wi-Fi driver's reason code.",
  ),
  NETWORK_NO_ADDRESS: network(
    261,
    "The board has a network but no IP address. Check that a DHCP server serves that network.",
  ),
  MQTT_HOST_UNKNOWN: network(
    262,
    "The broker's host name could not be resolved. Check the name and the network's DNS server.",
  ),
  MQTT_UNREACHABLE: network(
    263,
    "Nothing accepts connections at the broker's address. Check that the broker runs, and its host and port.",
  ),
  MQTT_CLOSED: network(
    264,
    "The broker closed the connection. It has restarted, another client uses the same device id, or it did not allow a topic.",
  ),
  MQTT_SILENT: network(
    265,
    "The broker stopped responding without closing the connection. Its machine or the network has failed.",
  ),
  MQTT_LOGIN: network(
    266,
    "The broker rejected the user name or password. Check them, and that the device is not revoked.",
  ),
  MQTT_REFUSED: network(
    267,
    "The broker refused the connection: it is unavailable, rejects the device id, or lacks MQTT 3.1.1. See its log.",
  ),
  MQTT_PROTOCOL: network(
    268,
    "The server's response is not MQTT. Check the port, and whether it needs mqtts:// in place of mqtt://.",
  ),
  TLS_FAILED: network(
    269,
    "The TLS handshake failed. Check that the port uses TLS, and the pre-shared key or client certificate.",
  ),
  TLS_CERTIFICATE_EXPIRED: network(
    270,
    "The broker's certificate has expired or is not valid yet. Renew it, or correct the board's clock.",
  ),
  TLS_CERTIFICATE_UNTRUSTED: network(
    271,
    "The broker's certificate is not signed by an authority that the board trusts. Give the board the right CA certificate.",
  ),
  TLS_CERTIFICATE_NAME: network(
    272,
    "The broker's certificate is for a different host. Connect by a name that the certificate lists.",
  ),
  MQTT_TOPIC_REFUSED: network(
    273,
    "The broker or the gateway does not allow the device to use a topic. Grant it that topic.",
  ),
  MQTT_SETTINGS: network(
    274,
    "The MQTT settings are invalid. Give URLs like mqtts://host:8883 with one scheme, a site and device id of up to 31 characters, and at most 1,000 bytes of user name and password.",
  ),
  NETWORK_REJOINED: network(
    275,
    "No broker answered until the board left its Wi-Fi network and joined again. If this repeats, check the access point and the signal strength.",
  ),
  RADIO_RESTARTED: network(
    276,
    "No broker answered until the board restarted its radio. If this repeats, check the board's power supply.",
  ),
  RADIO_POWER_LOWERED: network(
    277,
    "The board joined its network only with less transmit power, and keeps that. Its antenna or its power supply may be poor.",
  ),

  SESSION_UNKNOWN: gateway(
    300,
    "info",
    "retry",
    "A message arrived before the device's hello handshake, so the gateway requested a new handshake.",
  ),
  SEQUENCE_GAP: gateway(
    301,
    "warning",
    "retry",
    "A message arrived out of order, so the gateway asked the device to resend the missing ones.",
  ),
  DROP_OVERLAP: gateway(
    302,
    "error",
    "ignore",
    "A device reported that it dropped a range of messages, but the gateway has already stored some of them. The report is refused, so that stored messages are not counted as lost.",
  ),
  BOOT_STALE: gateway(
    303,
    "warning",
    "ignore",
    "A message is from an earlier boot of the device, which has since restarted.",
  ),
  DEVICE_ID_INVALID: gateway(
    304,
    "warning",
    "ignore",
    "A device id must match [a-z0-9][a-z0-9-]{0,30} and not be `bridge`.",
  ),
  DEVICE_UNKNOWN: gateway(305, "warning", "ignore", "No device with that id has connected to this gateway."),
  DEVICE_ELSEWHERE: gateway(
    320,
    "warning",
    "escalate",
    "This node does not own the device. If the error names no other owner, a takeover is under way: try again soon.",
  ),
  COMMAND_OUTCOME_UNKNOWN: gateway(
    321,
    "warning",
    "escalate",
    "The device restarted or lost track of the command, or the node that owns it did not answer. The device " +
      "may have run the command, so the gateway does not resend it. Check the device before you send it again.",
  ),
  IDEMPOTENCY_KEY_REUSED: gateway(
    322,
    "warning",
    "ignore",
    "The idempotency key was already used for a different command to this device; use a new key for each command.",
  ),
  BOARD_REPLACED: gateway(
    323,
    "info",
    "ignore",
    "A different board now uses this device id. If you did not replace the board, check which board is connected to which port.",
  ),
  BOARD_MOVED: gateway(
    324,
    "info",
    "ignore",
    "A known board is connected to a different serial port than the configuration says. It keeps its " +
      "id and history; correct the ports in the configuration.",
  ),
  CHIP_ID_TWICE: gateway(
    325,
    "warning",
    "ignore",
    "Two boards report the same chip ID, so the gateway can tell them apart only by serial port. Use " +
      "/dev/serial/by-path names for those ports.",
  ),
  TOPIC_FOREIGN: gateway(
    306,
    "error",
    "isolate",
    "A client published to a topic that belongs to another device.",
  ),
  TOPIC_INVALID: gateway(
    307,
    "warning",
    "ignore",
    "A topic does not follow tardi/<site>/<device>/<channel>.",
  ),
  QUEUE_FULL: gateway(308, "warning", "retry", "A queue is full; the sender should try again later."),
  COMMAND_TIMEOUT: gateway(
    309,
    "warning",
    "retry",
    "The device did not respond in time. It will not start the command now, but may already have run " +
      "it. Retry with the same idempotency key, so that it runs at most once.",
  ),
  COMMAND_REJECTED: gateway(310, "warning", "ignore", "The device answered a command with an error."),
  SHADOW_INVALID: gateway(
    311,
    "warning",
    "ignore",
    "A shadow value must be a boolean, a finite number or a short string.",
  ),
  SHADOW_VERSION: gateway(
    312,
    "warning",
    "retry",
    "The shadow has changed since you read it; read it again and retry.",
  ),
  REQUEST_INVALID: gateway(313, "warning", "ignore", "A request does not match its schema."),
  REQUEST_UNKNOWN: gateway(314, "warning", "ignore", "The gateway does not know this type of request."),
  POSSIBLE_GAP: gateway(
    315,
    "warning",
    "ignore",
    "A device lost power and may have lost unacknowledged readings; the possible gap is recorded.",
  ),
  DEVICE_LIMIT: gateway(
    316,
    "error",
    "isolate",
    "The gateway has reached its maximum number of devices; remove some, or raise limits.devices.",
  ),
  FORWARD_BLOCKED: gateway(
    317,
    "warning",
    "retry",
    "The upstream broker is not accepting messages; they wait in the log until it does.",
  ),
  PAYLOAD_OVERSIZE: gateway(318, "warning", "ignore", "A payload is larger than the limit for its topic."),
  HISTOGRAM_INVALID: gateway(
    319,
    "warning",
    "ignore",
    "A device sent an inconsistent histogram, which is kept in the log but left out of statistics. Update the device's firmware.",
  ),
  PAYLOAD_UNREADABLE: gateway(
    326,
    "warning",
    "ignore",
    "A third-party device sent a payload that is not text, JSON or CBOR.",
  ),
  READINGS_DISCARDED: gateway(
    360,
    "warning",
    "ignore",
    "The gateway could not store readings, or a board has dropped messages, changes of a state or a recording. The alert names the device, the count and the cause, and for a board also the period.",
  ),
  OTLP_FAILED: gateway(
    327,
    "warning",
    "retry",
    "The OpenTelemetry (OTLP) receiver does not accept the data, so the data is dropped.",
  ),

  LOG_CORRUPT: store(
    400,
    "fatal",
    "escalate",
    "A part of the log that was already safely on disk is damaged; restore a backup.",
  ),
  LOG_TORN_TAIL: store(
    401,
    "warning",
    "ignore",
    "An incomplete write was removed from the end of the log at start-up; no acknowledged data was lost.",
  ),
  LOG_LOCKED: store(
    402,
    "fatal",
    "escalate",
    "Another process is using this data folder; stop it or choose another folder.",
  ),
  DISK_FULL: store(
    403,
    "critical",
    "degrade",
    "The disk is full, so no messages are acknowledged. Free some disk space.",
  ),
  DISK_SYNC: store(
    404,
    "fatal",
    "restart",
    "Flushing data to disk failed, so recent writes may be lost. The process exits; check the disk.",
  ),
  DISK_IO: store(405, "critical", "retry", "Reading from or writing to the disk failed."),
  FORMAT_VERSION: store(
    406,
    "fatal",
    "escalate",
    "The data folder has a format that this version cannot read; upgrade Tardigrade or restore a backup.",
  ),
  STATE_CORRUPT: store(
    407,
    "error",
    "fallback",
    "The state store is unreadable; it is rebuilt from the log.",
  ),
  RECORD_OVERSIZE: store(408, "error", "ignore", "A record is too large for a log segment."),
  BACKUP_INVALID: store(409, "error", "escalate", "The backup file is damaged or not a backup."),
  LOG_DAMAGED: store(
    410,
    "error",
    "degrade",
    "A damaged part of the log was skipped; the rest is intact. Check the disk.",
  ),
  ONE_COPY: store(
    411,
    "warning",
    "degrade",
    "No other node is replicating this node's data, so new readings are on one disk only. Check the other nodes.",
  ),
  HISTORY_DIFFERS: store(
    420,
    "error",
    "degrade",
    "Two nodes of the site have different readings, and the difference cannot be repaired automatically. Check their clocks and disks.",
  ),
  HISTORY_SHORTENED: store(
    421,
    "warning",
    "degrade",
    "The disk is nearly full, so the gateway keeps less log or history than its settings ask for. Free some disk space.",
  ),
  KV_COMPACTED: store(
    440,
    "warning",
    "fallback",
    "The store no longer keeps changes back to that revision; read the keys again, and watch from the revision of that read.",
  ),
  KV_WATCH_SLOW: store(
    441,
    "warning",
    "retry",
    "A watch was closed because it read its events too slowly; watch again from the revision that the error gives.",
  ),
  KV_WATCHERS_FULL: store(
    442,
    "warning",
    "retry",
    "This node has reached its maximum number of watchers; close one, or watch on another node.",
  ),
  KV_SNAPSHOT: store(
    443,
    "error",
    "retry",
    "A snapshot of the key-value store is truncated, damaged or incompatible, so it was not loaded. Fetch it again.",
  ),
  KV_RESERVED: store(
    444,
    "error",
    "ignore",
    "Keys that begin with $ are reserved for the key-value store itself; choose another key.",
  ),
  KV_REFUSED: store(
    445,
    "error",
    "ignore",
    "The key-value store rejected a command, because its lease has expired or a limit of the store was reached.",
  ),
  KV_SESSION_EXPIRED: store(
    446,
    "error",
    "escalate",
    "The client's session has expired, so the store cannot tell whether the command was applied; read the key to find out.",
  ),

  CONFIG_INVALID: host(500, "fatal", "escalate", "The configuration does not match its schema."),
  PORT_IN_USE: host(
    501,
    "fatal",
    "escalate",
    "Another process listens on this port; stop it or choose another port.",
  ),
  AUTH_REQUIRED: host(
    502,
    "fatal",
    "escalate",
    "To listen on an address other than localhost, first set up authentication.",
  ),
  BROKER_UNREACHABLE: host(
    503,
    "error",
    "retry",
    "The MQTT broker is unreachable; the connection will be retried.",
  ),
  UNAUTHORIZED: host(504, "warning", "ignore", "The request carries no valid token."),
  NOT_FOUND: host(505, "warning", "ignore", "The requested item does not exist."),
  FILE_UNREADABLE: host(506, "error", "escalate", "A file cannot be read."),
  DEPENDENCY_MISSING: host(507, "error", "escalate", "An optional package is needed for this; install it."),
  INTERNAL: host(508, "error", "escalate", "This is a bug in Tardigrade; please report it with the log."),
  CORE_TRAP: host(509, "critical", "restart", "Tardigrade's WebAssembly core crashed and was restarted."),
  GATEWAY_UNREACHABLE: host(
    510,
    "error",
    "retry",
    "No gateway responds at this address; start one, or give another address.",
  ),
  FORBIDDEN: host(511, "warning", "ignore", "The role of this user or token does not allow the action."),
  ACCESS_INVALID: host(
    512,
    "fatal",
    "escalate",
    "The file of users, tokens and devices is damaged; restore it from a backup or remove it.",
  ),
  ERROR_UNKNOWN: host(
    513,
    "error",
    "escalate",
    "The other side reported an error that this version does not know; update this side. The error's " +
      "name and number are preserved.",
  ),
  CONNECTION_FAILED: host(
    520,
    "warning",
    "retry",
    "The other side of a connection is unreachable; the connection will be retried.",
  ),
  BOARD_STRICT: host(
    530,
    "error",
    "escalate",
    "Firmware on an emulated board did something that would fail on a real chip; the message gives the " +
      "address and program counter.",
  ),
  BOARD_NO_BOOT: host(
    531,
    "error",
    "escalate",
    "The board's flash begins with no valid second-stage boot loader; flash an image.",
  ),
  UF2_INVALID: host(
    532,
    "error",
    "ignore",
    "A UF2 file is incomplete, for a different board, or not in UF2 format; nothing was flashed.",
  ),
  SERIAL_OPEN: host(
    540,
    "warning",
    "retry",
    "A serial port cannot be opened; check the cable, path and permissions, and whether another program is using it.",
  ),
  SERIAL_LOST: host(
    541,
    "warning",
    "retry",
    "A serial port disappeared; it will be reopened when it returns.",
  ),
  SERIAL_SILENT: host(
    542,
    "warning",
    "retry",
    "No complete frame arrived on a serial port for too long, so the port is reopened.",
  ),
  SERIAL_LIST: host(543, "error", "escalate", "The machine's serial ports cannot be listed."),
  PLUGIN_INVALID: host(
    550,
    "error",
    "escalate",
    "A plugin is too large, or is not a WebAssembly component with the plugin interface; the message gives details.",
  ),
  PLUGIN_TRAP: host(551, "warning", "restart", "A plugin crashed on a message, so that message was skipped."),
  PLUGIN_TIMEOUT: host(
    552,
    "warning",
    "restart",
    "A plugin took too long for a message, so it was restarted and that message was skipped.",
  ),
  PLUGIN_MEMORY: host(
    553,
    "warning",
    "restart",
    "A plugin exceeded its memory limit, so that message was skipped.",
  ),
  PLUGIN_OUTPUT: host(
    554,
    "warning",
    "ignore",
    "A plugin returned something other than a valid reading, report or MQTT message, so that message was skipped.",
  ),
  FIRMATA_HANDSHAKE: host(
    545,
    "warning",
    "retry",
    "The device on a serial port does not respond to Firmata; flash StandardFirmata, or correct the baud rate.",
  ),
  FIRMATA_COMPONENT: host(
    546,
    "error",
    "escalate",
    "A Firmata component is configured on a pin that does not support it; the other components still " +
      "work. Correct the pin in the configuration.",
  ),
  FIRMATA_DATA: host(547, "warning", "ignore", "A Firmata board sent unreadable data, which was skipped."),
  MODBUS_CONNECTION: host(
    570,
    "warning",
    "retry",
    "The serial port or TCP connection of a Modbus device cannot be opened, or has ended. Check the adapter or the address.",
  ),
  MODBUS_SILENT: host(
    571,
    "warning",
    "retry",
    "A Modbus device does not answer. Check its power and wiring, its unit id, and the line's baud rate and parity.",
  ),
  MODBUS_REFUSED: host(
    572,
    "warning",
    "escalate",
    "A Modbus device answered with an exception, or did not keep a written value. Compare the register map with its manual.",
  ),
  MODBUS_MAP: host(
    573,
    "error",
    "escalate",
    "A Modbus device's values are not stored, because its register map or the site's configuration does not fit it.",
  ),
  PLUGIN_REFUSED: host(
    555,
    "warning",
    "ignore",
    "A plugin could not decode a message; the error gives the plugin's reason.",
  ),
  PLUGIN_ISOLATED: host(
    556,
    "critical",
    "isolate",
    "A plugin failed repeatedly and is disabled; it will be tried again later, or when the gateway restarts.",
  ),
  FLASH_DRIVE: host(
    544,
    "error",
    "escalate",
    "The boot loader's USB drive is missing, belongs to a different board, or is not writable.",
  ),
  FLASH_FAILED: host(
    548,
    "error",
    "escalate",
    "A firmware image does not fit the board, or the boot loader rejected it.",
  ),
  ROLLOUT_STOPPED: host(
    549,
    "warning",
    "escalate",
    "A rollout was paused or rolled back automatically; `tardi rollout` shows why.",
  ),
  ENROLMENT_NEEDED: host(
    576,
    "warning",
    "escalate",
    "The board has no enrolment key; flash it with --enrol, or list it in enrolment.except.",
  ),
  ENROLMENT_WAITING: host(
    577,
    "warning",
    "escalate",
    "The board is waiting to be accepted with `tardi enrol accept`.",
  ),
  ENROLMENT_REFUSED: host(
    578,
    "warning",
    "escalate",
    "The board is revoked, or enrolled under another name; see `tardi enrol`.",
  ),
  ENROLLED_ELSEWHERE: host(
    579,
    "warning",
    "escalate",
    "The board is enrolled with a different site key; restore the original enrolment.token, or flash the board again.",
  ),
  MESSAGE_FORGED: host(
    589,
    "warning",
    "escalate",
    "A message claimed to come from an enrolled board but failed authentication, so it was dropped.",
  ),
  BACKUP_FAILED: host(
    559,
    "warning",
    "escalate",
    "A scheduled backup failed; check that the backup folder exists and has free space.",
  ),
  CERTIFICATE_INVALID: host(
    560,
    "error",
    "escalate",
    "A server certificate, its key or its CA file cannot be used; the message says which file and what to do.",
  ),
  CERTIFICATE_EXPIRING: host(
    561,
    "warning",
    "escalate",
    "A server certificate expires soon. Renew it; the gateway reloads the files automatically.",
  ),
  CERTIFICATE_EXPIRED: host(
    562,
    "error",
    "escalate",
    "A server certificate has expired, so clients refuse to connect. Renew it; the gateway reloads the files automatically.",
  ),
  AUDIT_FULL: host(
    563,
    "warning",
    "escalate",
    "The audit log has reached its size limit, but old entries are kept because they have not been " +
      "exported. Export them, or raise audit.maxMb.",
  ),
  CONFIG_TAKEN_BACK: host(
    564,
    "error",
    "escalate",
    "The gateway rolled back a change of settings because it did not run properly with it; the message " +
      "gives the cause. Correct the change, or confirm the old settings with `tardi config rollback`.",
  ),
  CONFIG_CONFLICT: host(
    588,
    "warning",
    "escalate",
    "A part of tardigrade.yaml is not in force, because it was also changed on the gateway. Run " +
      "`tardi config diff` to see both sides.",
  ),

  BUILD_FAILED: build(600, "The app does not compile; the compiler's messages show where."),
  BUILD_CLOSURE: build(
    601,
    "A function uses a variable of an enclosing function, which firmware does not support; make that variable a top-level `let`.",
  ),
  BUILD_ALLOCATION: build(602, "A callback allocates memory; create objects in setup() and reuse them."),
  BUILD_IMPORT: build(603, "The app imports a module that is not available in firmware."),
  BUILD_TYPE: build(604, "The app uses a type that does not exist in AssemblyScript."),
  BUILD_CAPABILITY: build(605, "The app uses a capability that is not listed in its app.json."),
  BUILD_BOARD: build(606, "The board type is unknown."),
  BUILD_SIZE: build(607, "The app is too large for the board."),
  BUILD_MANIFEST: build(608, "The app's app.json is missing or invalid."),
  BUILD_DECLARATION: build(
    609,
    "The board refuses something that the app declares; the message shows the line.",
  ),
  KEY_INVALID: build(610, "The file is not an Ed25519 key; create one with `tardi key new`."),
  RELEASE_INVALID: build(611, "The file is not a release; create one with `tardi release`."),
  RELEASE_DIFFERS: build(
    612,
    "An image of the release is not the one that its author has signed; make the release again.",
  ),
  RECORDING_INVALID: build(613, "The recording is damaged, or belongs to another release."),
  REPLAY_DIFFERS: build(614, "The replay has done something else than the board did."),
  OVER_BUDGET: build(
    615,
    "A test has measured more energy or traffic than the budget in wiring.yaml allows; the message lists the causes.",
  ),

  BREAKER_OPEN: policy(700, "The circuit breaker is open; the call was not made."),
  RETRIES_EXHAUSTED: policy(701, "Every attempt failed."),
  RATE_LIMITED: policy(702, "The rate limit was exceeded; retry after the given time."),
  TIMED_OUT: policy(703, "The call did not finish in time."),
  CLOCK_DRIFT: policy(
    704,
    "A timestamp was rejected because the sender's clock is further ahead than the allowed drift.",
  ),
  BULKHEAD_FULL: policy(
    705,
    "The maximum number of calls is running and the queue is full; try again later.",
  ),
  LOAD_SHED: policy(
    706,
    "The call was dropped from the queue to make space for one of higher priority; try again later.",
  ),
  RETRY_BUDGET: policy(707, "The retry budget is used up, so the failed call was not retried."),
  THROTTLED: policy(708, "The call was not made, because the service rejected most recent calls."),
  POLICY_CLOSED: policy(709, "The policy has been closed; create a new one."),
  NO_FALLBACK: policy(710, "The call failed and no fallback had a value."),
  ANSWER_FAILED: policy(711, "The call returned a result that counts as a failure."),

  SHARED_FULL: concurrency(
    800,
    "A structure in shared memory is full; wait for free space, or make it larger.",
  ),
  SHARED_EMPTY: concurrency(801, "A structure in shared memory is empty."),
  SHARED_STALLED: concurrency(
    802,
    "Another thread is in the middle of an operation; try again, and if this persists, check that the thread is still running.",
  ),
  SHARED_CLOSED: concurrency(
    803,
    "The other thread closed the shared structure, so nothing more can be sent or received.",
  ),
  SHARED_PEER_GONE: concurrency(
    804,
    "The other thread exited without closing the shared structure; data that it had not yet published is lost.",
  ),
  SHARED_KEY_ABSENT: concurrency(805, "The map has no such key."),

  RAFT_NO_LEADER: cluster(900, "The cluster has no known leader; try again after the next election."),
  RAFT_NOT_LEADER: cluster(
    901,
    "This node is not the leader; send the request to the leader that its status names.",
  ),
  RAFT_NOT_READY: cluster(
    902,
    "The leader is new and has committed nothing in its term yet; try again in a moment.",
  ),
  RAFT_LOG_FULL: cluster(
    903,
    "The Raft log is full until it is compacted; try again, and check that a majority of nodes can still write to disk.",
  ),
  RAFT_TRANSFERRING: cluster(904, "Leadership is being transferred; try the new leader in a moment."),
  RAFT_CHANGE_PENDING: cluster(905, "Another membership change is in progress; wait until it is committed."),
  RAFT_OUTCOME_UNKNOWN: cluster(
    907,
    "The node cannot tell whether the command was applied; retry it in the same session with the same sequence number.",
  ),
  RAFT_STATE_LOST: peer(
    908,
    "escalate",
    "The node's state is too old to be rebuilt from its compacted log; remove the node, and add it " +
      "again with a new id and an empty folder.",
  ),
  RAFT_STOPPED: peer(
    909,
    "restart",
    "This node has stopped taking part in the cluster; check its log and restart it.",
  ),
  RAFT_MESSAGE: cluster(
    906,
    "The node received data that is not a message of this cluster; check what else connects to this port.",
  ),

  CLUSTER_FOREIGN: peer(
    910,
    "escalate",
    "The node at this address belongs to another cluster; correct the address or the cluster's id.",
  ),
  NODE_FOREIGN: peer(
    911,
    "escalate",
    "The node at this address has a different id than the configuration says; correct the address or the id.",
  ),
  PEER_VERSION: peer(
    912,
    "escalate",
    "Another node uses a different version of the cluster protocol; update the older node.",
  ),
  PEER_HELLO: peer(
    913,
    "ignore",
    "A connection between nodes did not start with a valid handshake; the other side probably uses a different protocol.",
  ),
  PEER_LIMIT: peer(
    914,
    "retry",
    "This node has reached its limit of connections from other nodes; connect again later.",
  ),
  PEER_LOOPBACK: peer(
    915,
    "escalate",
    "Nodes without authentication can listen only on localhost; use 127.0.0.1 or ::1, or join the " +
      "nodes with `tardi cluster invite`.",
  ),
  NODE_REPLACED: peer(
    916,
    "escalate",
    "The node has lost its stored Raft votes and log; remove it from the cluster, and add it again " +
      "with a new id and an empty folder.",
  ),

  INVITATION_INVALID: peer(
    917,
    "escalate",
    "The invitation is already used, more than a day old, or for another site; run `tardi cluster " +
      "invite` again on a running node.",
  ),
  MEMBER_INVALID: peer(
    918,
    "escalate",
    "This node's site membership is damaged or no longer valid; restore it from a backup, or remove " +
      "its folder and join the site again.",
  ),

  MEMBER_TAKEN: cluster(
    920,
    "A gateway with this id is already running, or its lease has not expired yet; give each gateway a unique id.",
  ),
  LOCK_LOST: cluster(
    921,
    "A lock expired while it was held, and another client may now hold it; stop the work and acquire the lock again.",
  ),
  QUORUM_MISSED: cluster(
    930,
    "Too few members responded to a replicated read or write, which may still take effect; try again.",
  ),
} as const satisfies Record<string, ErrorRow>;

export type ErrorCode = keyof typeof ERRORS;

/**
 * Types of a message's fields. `u64` is a bigint in TypeScript; `uint` stays within 2^53 - 1 and is a number.
 */
export type FieldType = "uint" | "int" | "u64" | "float" | "bool" | "text" | "bytes" | "value" | "list";

export interface Field {
  readonly key: number;
  readonly name: string;
  readonly type: FieldType;
  /** uint: largest value. text, bytes: bytes. list: elements. */
  readonly max?: number;
  /**
   * Instead of `max` for the gateway, which speaks so for devices that do not speak this protocol; no device
   * gets such a message.
   */
  readonly gatewayMax?: number;
  readonly optional?: boolean;
  /** Minor version that it came with; 0 when absent. */
  readonly since?: number;
  /** Fields of a list's elements, each a map. */
  readonly of?: readonly Field[];
  readonly doc: string;
}

export interface MessageRow {
  readonly kind: number;
  readonly name: string;
  readonly direction: "up" | "down" | "both";
  /** Minor version that it came with; 0 when absent. */
  readonly since?: number;
  readonly doc: string;
  readonly fields: readonly Field[];
}

const U32 = 0xffff_ffff;
const SAFE = Number.MAX_SAFE_INTEGER;

const uint = (key: number, name: string, max: number, doc: string): Field => ({
  key,
  name,
  type: "uint",
  max,
  doc,
});
const text = (key: number, name: string, max: number, doc: string): Field => ({
  key,
  name,
  type: "text",
  max,
  doc,
});
const list = (key: number, name: string, max: number, of: readonly Field[], doc: string): Field => ({
  key,
  name,
  type: "list",
  max,
  of,
  doc,
});
/** The highest index into the model of a third-party device. */
const MODEL_METRIC_INDEX_MAX = 511;
const inGateway = (gatewayMax: number, field: Field): Field => ({ ...field, gatewayMax });
const optional = (field: Field): Field => ({ ...field, optional: true });
/** A field that came with a later minor version; it is optional, since an older side does not have it. */
const later = (since: number, field: Field): Field => ({ ...field, optional: true, since });

/**
 * A stamp has the same key in every message that may have one, so high that firmware appends it last,
 * whatever the message.
 */
const stamp = (doc: string): Field => later(3, { key: 11, name: "hlc", type: "u64", doc });
const stampUp = stamp(
  "The device's hybrid logical clock when it created the message; absent until the device has received the time.",
);
const stampDown = stamp("The gateway's hybrid logical clock; the device's later timestamps must be higher.");

/** The gateway adds these to a message from a board's flash, before it logs that message. */
const bootOrigin = later(14, {
  key: 13,
  name: "originMs",
  type: "float",
  doc: "Only in the gateway's log, for a message of a backlog: when its boot began, in milliseconds since 1970.",
});
const traceContext = later(
  15,
  text(
    15,
    "traceparent",
    55,
    "Only in the gateway's log: the W3C trace context that a third-party device sent.",
  ),
);
const metricNames = (key: number, doc: string): Field =>
  later(14, {
    key,
    name: "metricNames",
    type: "bytes",
    max: LIMITS.METRICS_MAX * (2 + LIMITS.METRIC_NAME_BYTES_MAX + LIMITS.UNIT_BYTES_MAX),
    doc,
  });

/** The head of every sequenced message; a reading's identity is (boot, seq, index). */
const sequenced: readonly Field[] = [
  uint(1, "boot", U32, "Boot counter of the device."),
  uint(2, "seq", U32, "Number of this message in that boot, from 1."),
  uint(3, "uptimeUs", SAFE, "Microseconds since that boot."),
];
/** These fields have the same key in every message that has them. */
export const COMMON_FIELDS: readonly Field[] = [...sequenced, stampUp];
const entry: readonly Field[] = [
  text(0, "key", LIMITS.NAME_BYTES_MAX, "Name."),
  { key: 1, name: "value", type: "value", doc: "A boolean, a number or a string." },
];

export const MESSAGES = [
  {
    kind: 1,
    name: "hello",
    direction: "up",
    doc: "Opens a session. It identifies the device, its current boot, and the oldest message in its outbox.",
    fields: [
      uint(
        1,
        "major",
        255,
        "Major version of the protocol, or LARGE_TABLES_MAJOR; the gateway refuses any other.",
      ),
      uint(2, "minor", 255, "Protocol minor version."),
      uint(3, "boot", U32, "Boot counter, one higher at each boot."),
      uint(
        4,
        "session",
        U32,
        "Number of the session. Each hello has a new one, and the gateway repeats it in its welcome message.",
      ),
      uint(5, "uptimeUs", SAFE, "Microseconds since boot at the moment of this hello."),
      uint(
        6,
        "oldestBoot",
        U32,
        "Boot counter of the oldest message in the outbox, or the current one if the outbox is empty.",
      ),
      uint(
        7,
        "oldestSeq",
        U32,
        "Sequence number of the oldest message in the outbox, or the next number if the outbox is empty.",
      ),
      text(8, "board", LIMITS.NAME_BYTES_MAX, "Board definition's name."),
      text(9, "app", LIMITS.NAME_BYTES_MAX, "App's name."),
      text(10, "version", LIMITS.NAME_BYTES_MAX, "App's version."),
      uint(11, "reason", 255, "Why the device booted; index into RESET_REASONS, or a later reason."),
      uint(12, "capabilities", U32, "Bit set of CAPABILITIES that the app declares."),
      inGateway(
        LIMITS.PROXY_METRICS_MAX,
        list(
          13,
          "metrics",
          LIMITS.METRICS_MAX,
          [
            text(0, "name", LIMITS.METRIC_NAME_BYTES_MAX, "Metric name."),
            text(1, "unit", LIMITS.UNIT_BYTES_MAX, "Unit, UCUM style."),
          ],
          "The app's metrics. A reading refers to its metric by its index in this list.",
        ),
      ),
      list(
        14,
        "commands",
        LIMITS.COMMANDS_MAX,
        [text(0, "name", LIMITS.NAME_BYTES_MAX, "Command name.")],
        "Commands that the app handles.",
      ),
      optional(
        uint(15, "lostBoot", U32, "An earlier boot whose unacknowledged messages were lost in a power cut."),
      ),
      optional(
        uint(
          16,
          "lostTo",
          U32,
          "Highest sequence number that the device may have used in the boot that lost power.",
        ),
      ),
      later(
        1,
        uint(17, "stopped", 65535, "Why the app is stopped, as a number from ERRORS; absent while it runs."),
      ),
      later(6, {
        key: 18,
        name: "chipId",
        type: "u64",
        doc: "Factory-set ID of the board's chip; absent if it has none.",
      }),
      later(6, text(19, "label", LIMITS.LABEL_BYTES_MAX, "Display name of the device. Boards omit it.")),
      later(
        7,
        list(
          20,
          "arguments",
          LIMITS.DECLARED_ARGS_MAX,
          [
            uint(0, "command", LIMITS.COMMANDS_MAX - 1, "Index into commands."),
            text(1, "name", LIMITS.NAME_BYTES_MAX, "Argument's name."),
            { key: 2, name: "low", type: "float", doc: "Smallest value." },
            { key: 3, name: "high", type: "float", doc: "Largest value." },
          ],
          "Arguments that the app declares. A command with declared arguments accepts no others. Absent if " +
            "there are none, or if the hello has no space for them.",
        ),
      ),
      later(
        9,
        uint(
          21,
          "textArguments",
          255,
          "Bit set of the arguments that are strings; low and high limit their length in bytes.",
        ),
      ),
      later(
        16,
        uint(
          22,
          "journalId",
          U32,
          "Random number that is stored with the boot counter. It changes when the flash is erased.",
        ),
      ),
      later(
        20,
        uint(
          23,
          "powerCuts",
          U32,
          "Says which of the last 32 boots began after a power cut, with the bit boot % 32 for each. It comes only with lostBoot.",
        ),
      ),
      later(21, {
        key: 24,
        name: "programCalls",
        type: "bytes",
        max: LIMITS.PROGRAM_CALLS_MAX * 6,
        doc: "Only a component has it. It lists the functions and events of its C program, as protocols/host-contract.ts draws them.",
      }),
    ],
  },
  {
    kind: 2,
    name: "welcome",
    direction: "down",
    doc: "Responds to hello with what is already stored, and how many messages may be in flight.",
    fields: [
      uint(1, "session", U32, "The hello's session."),
      uint(2, "code", 65535, "0, or the error code with which the gateway refuses the device."),
      uint(3, "boot", U32, "Boot counter of the last stored message, or 0 if there is none."),
      uint(4, "seq", U32, "Sequence number of the last stored message."),
      uint(
        5,
        "window",
        LIMITS.MESSAGE_WINDOW_MAX,
        "Number of messages that the device may send before it must wait for an acknowledgement.",
      ),
      uint(
        6,
        "wallMs",
        SAFE,
        "The gateway's wall clock in milliseconds since 1970, or 0 if it does not know the time.",
      ),
      later(
        4,
        uint(
          7,
          "minor",
          255,
          "The gateway's minor protocol version. A device refuses one below PROTOCOL_MINOR_MIN. A console that stores nothing omits it, and the device then keeps its backlog and its recording.",
        ),
      ),
      later(
        12,
        uint(8, "traceSeed", U32, "Value that is mixed into the device's trace ids; see protocols/trace.ts."),
      ),
      later(12, uint(9, "traceShare", U32, "How many of every 2^24 batches to trace; absent means none.")),
      stampDown,
    ],
  },
  {
    kind: 3,
    name: "helloRequest",
    direction: "down",
    doc: "Asks the device to send hello, because the gateway has restarted or has no session for a message that it received.",
    fields: [
      uint(1, "code", 65535, "The reason, as an error code or 0."),
      later(21, uint(2, "short", 1, "With 1, the device may answer with `shortHello`.")),
    ],
  },
  {
    kind: 4,
    name: "telemetry",
    direction: "up",
    doc: "Carries a batch of readings, a histogram, or a change of a state.",
    fields: [
      ...sequenced,
      list(
        4,
        "readings",
        LIMITS.READINGS_MAX,
        [
          inGateway(
            MODEL_METRIC_INDEX_MAX,
            uint(0, "metric", LIMITS.LARGE_METRICS_MAX - 1, "Index into hello's metrics."),
          ),
          uint(1, "offsetUs", U32, "Microseconds after the message's uptimeUs."),
          { key: 2, name: "value", type: "float", doc: "The reading." },
        ],
        "Readings, oldest first.",
      ),
      later(
        2,
        uint(
          5,
          "histogramMetric",
          LIMITS.LARGE_METRICS_MAX - 1,
          "The histogram's metric, as an index into hello's metrics.",
        ),
      ),
      later(2, {
        key: 6,
        name: "histogram",
        type: "bytes",
        max: LIMITS.HISTOGRAM_BYTES_MAX,
        doc: "Values recorded since the metric's last histogram; host/core/histogram-bytes.ts documents the layout.",
      }),
      later(
        12,
        uint(
          7,
          "callbackUs",
          U32,
          "For a traced batch, the time from uptimeUs until its first reading was recorded.",
        ),
      ),
      later(12, uint(8, "batchUs", SAFE, "For a traced batch, the time from uptimeUs until it was closed.")),
      later(
        21,
        text(
          9,
          "state",
          LIMITS.NAME_BYTES_MAX,
          "The state that has changed at uptimeUs. Only a board with a backlog sends this, beside its reports.",
        ),
      ),
      later(21, { key: 10, name: "stateValue", type: "value", doc: "The state's new value." }),
      stampUp,
      later(
        21,
        uint(
          12,
          "stateChanges",
          255,
          "If the board has skipped changes of the state, their number including this one. 255 stands for more too.",
        ),
      ),
      bootOrigin,
      metricNames(14, "Only in the gateway's log, for a message of a backlog: the backlog's metricNames."),
      traceContext,
      later(
        21,
        uint(16, "stateSinceUs", SAFE, "An uptime at most 1.05 s before the first of those changes."),
      ),
    ],
  },
  {
    kind: 5,
    name: "event",
    direction: "up",
    doc: "A named event that the app reports.",
    fields: [
      ...sequenced,
      text(4, "name", LIMITS.NAME_BYTES_MAX, "Event name."),
      uint(5, "severity", SEVERITIES.length - 1, "Index into SEVERITIES."),
      { key: 6, name: "value", type: "value", optional: true, doc: "Data that accompanies the event." },
      stampUp,
      bootOrigin,
      traceContext,
    ],
  },
  {
    kind: 6,
    name: "log",
    direction: "up",
    doc: "A line of the device's log.",
    fields: [
      ...sequenced,
      uint(4, "level", LOG_LEVELS.length - 1, "Index into LOG_LEVELS."),
      text(5, "text", LIMITS.LOG_BYTES_MAX, "The line."),
      stampUp,
      bootOrigin,
    ],
  },
  {
    kind: 7,
    name: "error",
    direction: "up",
    doc: "An error record of the device.",
    fields: [
      ...sequenced,
      uint(4, "code", 65535, "Number from ERRORS."),
      uint(5, "severity", SEVERITIES.length - 1, "Index into SEVERITIES."),
      text(6, "component", LIMITS.NAME_BYTES_MAX, "Part of the firmware in which the error occurred."),
      optional(text(7, "operation", LIMITS.NAME_BYTES_MAX, "The operation that failed.")),
      optional({ key: 8, name: "detail", type: "int", doc: "An additional number, such as an address." }),
      uint(9, "count", U32, "Number of occurrences since boot."),
      optional({ key: 10, name: "trace", type: "bytes", max: 16, doc: "W3C trace id." }),
      stampUp,
      later(
        1,
        list(
          12,
          "before",
          LIMITS.CRASH_LOG_MAX,
          [
            uint(0, "code", 65535, "Number from ERRORS."),
            text(
              1,
              "component",
              LIMITS.NAME_BYTES_MAX,
              "Part of the firmware in which the error occurred; empty if the crash log has not kept it.",
            ),
            uint(2, "count", U32, "Number of occurrences in that boot."),
            uint(3, "uptimeUs", SAFE, "Microseconds since that boot; 0 when the time is not known any more."),
            { key: 4, name: "detail", type: "int", doc: "An additional number, or 0 for none." },
          ],
          "The crash log: errors of the boot before this one, newest first.",
        ),
      ),
      bootOrigin,
      later(20, {
        key: 14,
        name: "crash",
        type: "bytes",
        max: LIMITS.CRASH_NOTE_BYTES,
        doc: "For APP_TRAP, RESTARTED and EARLIER_CRASH: the callback, the callers and the release, or the fault of a C program (crash-note.ts).",
      }),
    ],
  },
  {
    kind: 8,
    name: "drop",
    direction: "up",
    doc:
      "Stands in for messages that were dropped from a full outbox. It has the sequence number of the last of them. " +
      "For what a board has dropped from its flash, it has a number of its own.",
    fields: [
      ...sequenced,
      uint(4, "from", U32, "First dropped sequence number; `seq` is the last."),
      uint(5, "readings", U32, "Number of readings in the dropped messages."),
      later(
        21,
        uint(
          6,
          "firstUs",
          SAFE,
          "For a full backlog, the time of the first dropped message, in microseconds since 1970. A time before 1980 is unknown.",
        ),
      ),
      later(21, uint(7, "lastUs", SAFE, "The same for the last dropped message.")),
      later(21, uint(8, "crashBoot", U32, "For a dropped recording, the boot in which its app crashed.")),
      later(21, uint(9, "crashUs", SAFE, "The uptime of that crash.")),
      later(
        21,
        uint(
          10,
          "refusedCalls",
          U32,
          "The readings, events and log lines that found a C program's queue full.",
        ),
      ),
      stampUp,
    ],
  },
  {
    kind: 9,
    name: "pinStatus",
    direction: "up",
    doc: "State of the pins that the app uses. It has no sequence number, and the newest replaces the others.",
    fields: [
      uint(1, "boot", U32, "Boot counter of the device."),
      uint(3, "uptimeUs", SAFE, "Microseconds since that boot."),
      list(
        4,
        "pins",
        LIMITS.PINS_MAX,
        [
          uint(0, "pin", 255, "Pin number of the board."),
          uint(1, "mode", 4, "0 off, 1 input, 2 output, 3 PWM, 4 analog."),
          uint(
            2,
            "value",
            65535,
            "The pin's level: 0 or 1 for a digital pin, and otherwise a fraction of full scale.",
          ),
        ],
        "Pins in use.",
      ),
    ],
  },
  {
    kind: 10,
    name: "shadow",
    direction: "both",
    doc:
      "Carries desired values to the device, or the whole reported state to the gateway. The gateway sends " +
      "only the values that are to change, and the device keeps the others. It has no sequence number.",
    fields: [
      uint(1, "role", 1, "0 desired, 1 reported."),
      uint(
        2,
        "version",
        U32,
        "In a message from the gateway, the version of the desired state. In a message from the device, the last version that the app has applied since it started, or 0.",
      ),
      list(3, "entries", LIMITS.SHADOW_ENTRIES_MAX, entry, "Names and values."),
      later(17, {
        key: 4,
        name: "descriptions",
        type: "bytes",
        max: LIMITS.STATE_DESCRIPTIONS_BYTES_MAX,
        doc: "What the reported entries mean and accept; protocols/state-descriptions.ts documents the layout.",
      }),
      later(18, {
        key: 5,
        name: "timers",
        type: "bytes",
        max: LIMITS.SHADOW_ENTRIES_MAX * 13,
        doc: "Values that desired entries take later, by the device's own clock; protocols/shadow-times.ts documents the layout.",
      }),
      later(18, {
        key: 6,
        name: "changes",
        type: "bytes",
        max: LIMITS.LARGE_SHADOW_ENTRIES_MAX * 6,
        doc: "When the app itself changed reported entries, or after when such a change outranks a desired entry; protocols/shadow-times.ts documents the layout.",
      }),
      later(19, {
        key: 7,
        name: "facts",
        type: "bytes",
        max: LIMITS.LARGE_FACTS_BYTES,
        doc: "Which reported entries were kept or are about to change, and what the app has to offer; protocols/app-data.ts documents the layout.",
      }),
      stamp(
        "The sender's hybrid logical timestamp. It is omitted if the shadow leaves no space for it in the message.",
      ),
      later(20, {
        key: 12,
        name: "values",
        type: "bytes",
        max: LIMITS.LARGE_VALUES_BYTES_MAX,
        doc: "The values of an app with large tables, in place of its entries; protocols/large-tables.ts documents the layout.",
      }),
    ],
  },
  {
    kind: 11,
    name: "command",
    direction: "down",
    doc: "Asks the app to do something once. The gateway repeats it with the same id until it is answered or times out.",
    fields: [
      uint(
        1,
        "id",
        U32,
        "The gateway's id for the command; a device answers a repeated id without running the command again.",
      ),
      text(2, "name", LIMITS.NAME_BYTES_MAX, "Command name."),
      list(3, "args", LIMITS.COMMAND_ARGS_MAX, entry, "Arguments."),
      later(
        5,
        uint(
          4,
          "boot",
          U32,
          "The only boot in which the command may start; if absent, it may start at any time.",
        ),
      ),
      later(5, uint(5, "untilUs", SAFE, "Uptime in that boot after which the command must not start.")),
      later(
        5,
        uint(
          6,
          "sinceUs",
          SAFE,
          "For a repeated command, the device's uptime when the command was first sent. If the device has " +
            "forgotten any command result since then, it does not start the command, because it may have run it already.",
        ),
      ),
      stampDown,
    ],
  },
  {
    kind: 12,
    name: "commandResult",
    direction: "up",
    doc: "Answers a command.",
    fields: [
      uint(1, "id", U32, "The command's id."),
      uint(2, "code", 65535, "0, or a number from ERRORS."),
      optional({
        key: 3,
        name: "result",
        type: "value",
        doc: "The handler's return value, or with COMMAND_EXPIRED the device's uptime in microseconds.",
      }),
      stampUp,
    ],
  },
  {
    kind: 13,
    name: "durableAck",
    direction: "down",
    doc: "Acknowledges that all messages of this boot up to seq are on disk, so the device may discard them.",
    fields: [
      uint(1, "boot", U32, "Boot counter."),
      uint(2, "seq", U32, "Cumulative sequence number."),
      optional({
        key: 3,
        name: "resend",
        type: "bool",
        doc: "True if a message is missing, so the device must resend from seq + 1.",
      }),
      later(
        3,
        uint(
          6,
          "wallMs",
          SAFE,
          "The gateway's wall clock, as in welcome. It is sent occasionally, because a device's clock drifts.",
        ),
      ),
    ],
  },
  {
    kind: 14,
    name: "linkReceipt",
    direction: "both",
    doc: "Serial links only: frames received in order, and how many more may come. Travels in a control frame, outside the window.",
    fields: [
      uint(1, "session", U32, "Link session that the frame numbers belong to."),
      uint(2, "received", U32, "Cumulative frame number."),
      uint(
        3,
        "credits",
        LIMITS.LINK_WINDOW_FRAMES,
        "Number of further frames that the receiver can accept; 0 while its flash is busy.",
      ),
    ],
  },
  {
    kind: 18,
    name: "hold",
    direction: "down",
    since: 8,
    doc:
      "Tells the device that the gateway cannot store messages, for example on a full disk. The device " +
      "keeps its messages, and sends hello after the pause. From version 1.18 it can also answer a hello, " +
      "and the device goes on reporting its shadow until its next hello.",
    fields: [
      uint(1, "ms", 60_000, "How long the device must wait before it sends hello again."),
      later(
        20,
        uint(
          2,
          "readings",
          1,
          "With 1, the device sends each new batch of readings once, and still keeps it.",
        ),
      ),
    ],
  },
  {
    kind: 19,
    name: "resources",
    direction: "up",
    since: 10,
    doc:
      "Reports the board's resource use a minute after boot, and then every five minutes while it is " +
      "awake. It has no sequence number.",
    fields: [
      uint(4, "outboxPermille", 1000, "Highest outbox usage since the last report."),
      optional(uint(5, "stackUsedBytes", U32, "The stack's high-water mark since boot.")),
      optional(uint(6, "stackBytes", U32, "The stack's size.")),
      optional(uint(7, "processorPermille", 1000, "CPU busy time since the last report.")),
      optional(uint(8, "flashWrites", U32, "Records written to the journal since boot.")),
      optional(
        uint(9, "temperatureDecikelvin", 65535, "Chip temperature, from its uncalibrated internal sensor."),
      ),
      optional(uint(10, "supplyMv", 65535, "Voltage at the board's supply input.")),
      later(
        15,
        uint(11, "signalMinusDbm", 255, "Received signal strength of the board's radio: 67 means -67 dBm."),
      ),
      later(
        17,
        uint(
          12,
          "missedTimerCalls",
          U32,
          "Calls of periodic timers that were skipped since the app started, if any.",
        ),
      ),
      later(17, uint(13, "heapUsedBytes", U32, "The app's live data at its last garbage collection.")),
      later(17, uint(14, "heapBytes", U32, "The size of the app's heap, if it has one.")),
    ],
  },
  {
    kind: 20,
    name: "update",
    direction: "down",
    since: 11,
    doc: "A step of an update. Each may be repeated, and is answered by updateStatus.",
    fields: [
      uint(4, "request", U32, "The gateway's id for the request, never 0."),
      uint(
        5,
        "action",
        255,
        "0 queries the status, 1 offers a manifest, 2 sends a chunk of its image, 3 rolls back. 4 sends a first " +
          "packed chunk, and 5 one that builds on those before (protocols/difference/coder.ts).",
      ),
      uint(6, "sequence", U32, "The release that the chunk belongs to, or that is to be rolled back."),
      optional(uint(7, "offset", U32, "Offset of the chunk in its image.")),
      optional({
        key: 8,
        name: "bytes",
        type: "bytes",
        max: LIMITS.UPDATE_CHUNK_BYTES,
        doc: "Manifest or chunk.",
      }),
      optional({
        key: 9,
        name: "force",
        type: "bool",
        doc: "True to update even if the app postpones updates.",
      }),
    ],
  },
  {
    kind: 21,
    name: "updateStatus",
    direction: "up",
    since: 11,
    doc:
      "Reports which release a board runs and which it is receiving. It is sent as a response, after " +
      "welcome, and at each change of state, and has no sequence number.",
    fields: [
      uint(4, "request", U32, "The request that it answers, or 0."),
      uint(
        5,
        "state",
        255,
        "0 idle, 1 receiving, 2 checking, 3 ready, 4 restarting (the other fields are then meaningless), 5 on trial.",
      ),
      uint(6, "code", 65535, "0, or the error code that stopped the last offer or rollback."),
      uint(7, "target", U32, "Sequence number of the release that is being received, or 0."),
      uint(8, "offset", U32, "Offset of the next chunk that the board needs."),
      uint(
        9,
        "running",
        U32,
        "Sequence number of the running release, or 0 for the firmware that was flashed.",
      ),
      uint(10, "manifestCrc", U32, "CRC-32 of the running release's manifest."),
      optional(uint(12, "previous", U32, "Sequence number of the release that the board can roll back to.")),
      uint(13, "failed", U32, "Sequence number of the release that the board last rolled back."),
      uint(
        14,
        "failedCode",
        65535,
        "Reason for that rollback, or 0 if there has been none since the last offer.",
      ),
      {
        key: 15,
        name: "keyId",
        type: "bytes",
        max: 8,
        doc: "First bytes of the signing key that the board trusts.",
      },
      later(15, uint(16, "repairs", 65535, "How often the loader has repaired a damaged image.")),
      later(20, uint(17, "floor", U32, "The highest sequence number that the board has ever confirmed.")),
      later(21, uint(18, "baseCrc", U32, "CRC-32 of the base in the running slot, or 0 without one.")),
      later(
        21,
        uint(
          19,
          "appCrc",
          U32,
          "CRC-32 of the app in that slot, or 0. A board that says it takes packed chunks.",
        ),
      ),
    ],
  },
  {
    kind: 22,
    name: "handshake",
    direction: "both",
    since: 11,
    doc: "One of the three messages of Noise_XX_25519_ChaChaPoly_SHA512, where a site demands enrolment. The gateway begins; the prologue is the hello.",
    fields: [
      {
        key: 4,
        name: "bytes",
        type: "bytes",
        max: 112,
        doc: "The handshake message; the board's carries its one-time code as payload.",
      },
      optional(
        uint(5, "session", U32, "In a message from the gateway, the session of the hello that it answers."),
      ),
    ],
  },
  {
    kind: 23,
    name: "sealed",
    direction: "both",
    since: 11,
    doc: "Wraps another message of at most 1,247 bytes, encrypted with the keys of the last handshake.",
    fields: [
      {
        key: 4,
        name: "bytes",
        type: "bytes",
        max: 1263,
        doc: "The encrypted message and its authentication tag.",
      },
      uint(
        5,
        "counter",
        Number.MAX_SAFE_INTEGER,
        "The nonce, which starts at 0; a message is accepted only if its nonce is higher than the last.",
      ),
    ],
  },
  {
    kind: 24,
    name: "topic",
    direction: "both",
    since: 13,
    doc:
      "Carries a message on one of the app's own MQTT topics, which the gateway relays, or a subscription " +
      "that lasts until the next hello. It has no sequence number, and is not repeated.",
    fields: [
      uint(
        4,
        "action",
        TOPIC_ACTIONS.length - 1,
        "0 publishes, 1 publishes a retained message, 2 subscribes.",
      ),
      text(5, "topic", LIMITS.TOPIC_BYTES_MAX, "The topic, or the filter of a subscription."),
      {
        key: 6,
        name: "payload",
        type: "bytes",
        max: LIMITS.TOPIC_PAYLOAD_BYTES_MAX,
        doc: "The payload; empty for a subscription.",
      },
    ],
  },
  {
    kind: 25,
    name: "backlog",
    direction: "both",
    since: 14,
    doc:
      "Carries a numbered message that the device has kept in flash. From the gateway, it confirms that " +
      "all of them up to an index are on disk.",
    fields: [
      uint(4, "session", U32, "The hello's session."),
      uint(5, "index", U32, "Counts the backlog's messages in this session, from 1."),
      optional({ key: 6, name: "message", type: "bytes", max: 1024, doc: "The encoded message." }),
      optional(
        uint(
          7,
          "originMs",
          SAFE,
          "When the message's boot began, in milliseconds since 1970, or 0 if only the gateway knows. If it is absent, the last one applies.",
        ),
      ),
      metricNames(
        8,
        "The name and the unit of each metric in that boot, each after its length in one byte. An app with large tables sends the bytes 0 and 4, and a checksum. If it is absent, the last one applies.",
      ),
    ],
  },
  {
    kind: 26,
    name: "commandProgress",
    direction: "up",
    since: 15,
    doc: "Says that a command is still running. It is sent when the percentage changes, has no sequence number, and is not repeated.",
    fields: [uint(4, "id", U32, "The command's id."), uint(5, "percent", 100, "How much of it is done.")],
  },
  {
    kind: 27,
    name: "appData",
    direction: "both",
    since: 19,
    doc:
      "Carries what fits no other message between an app and its gateway, such as a list, or the reason for a " +
      "refusal. It has no sequence number, and the gateway asks again for what it lacks.",
    fields: [
      {
        key: 4,
        name: "bytes",
        type: "bytes",
        max: LIMITS.APP_DATA_BYTES_MAX,
        doc: "The contents; protocols/app-data.ts documents the layout.",
      },
    ],
  },
  {
    kind: 28,
    name: "sleep",
    direction: "both",
    since: 21,
    doc:
      "From the device, it says that the device has sent all that it has, and wants to leave. The device " +
      "sends it again, with the next number, after it has handled anything from the gateway. The gateway " +
      "answers the latest one when all is stored and nothing waits for the device. Without an answer, the " +
      "device leaves 3 s after the gateway's last message.",
    fields: [
      uint(4, "request", 255, "Counts the device's requests. The answer repeats it."),
      optional(
        uint(
          5,
          "ms",
          U32,
          "How long from now the device will be away at most. It is absent if the device cannot tell, and in the answer.",
        ),
      ),
    ],
  },
  {
    kind: 29,
    name: "shortHello",
    direction: "up",
    since: 21,
    doc:
      "Stands for a hello, and for the shadow, pins and update status that would follow its welcome. If the " +
      "gateway's last copies of those do not have this checksum, it asks for a hello. Boards on a serial line, " +
      "enrolled boards and apps with large tables do not send it.",
    fields: [
      uint(3, "boot", U32, "As in hello."),
      uint(4, "session", U32, "As in hello."),
      uint(5, "uptimeUs", SAFE, "As in hello."),
      uint(6, "oldestBoot", U32, "As in hello."),
      uint(7, "oldestSeq", U32, "As in hello."),
      uint(8, "checksum", U32, "CRC-32 of those messages, as protocols/short-hello.ts describes it."),
      optional(uint(9, "backlog", 1, "With 1, the device has messages in flash.")),
    ],
  },
] as const satisfies readonly MessageRow[];
