/**
 * The one table of what travels between device and gateway: limits, capabilities, error codes and messages.
 *
 * Both languages take their constants from here: TypeScript imports this file and `messages.generated.ts`,
 * AssemblyScript gets `assembly/errors/codes.generated.ts` and `assembly/codec/schema.generated.ts`. After a
 * change run `npm run generate`; `test/tidy.test.ts` fails while a generated file is stale.
 *
 * Compatibility: numbers are never reused. A new optional field takes a new key and raises the minor version
 * (an old reader skips unknown keys). So does a new kind: where it is numbered it has boot, seq and uptimeUs
 * under 1 to 3, so that a gateway of an earlier version stores and acknowledges it unread; where it is not,
 * one of the three is no unsigned integer. Each says with `since` which minor version that was; what devices
 * send of it also gets a row in assembly/codec/newer-fields.ts, so that they keep it from a gateway that does
 * not know it yet. Anything else raises the major version, and hello refuses another major.
 */

export const PROTOCOL_MAJOR = 1;
export const PROTOCOL_MINOR = 12;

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
  /** Metrics of a device that does not speak this protocol and for which the gateway does. */
  PROXY_METRICS_MAX: 48,
  METRIC_NAME_BYTES_MAX: 24,
  UNIT_BYTES_MAX: 8,
  COMMANDS_MAX: 8,
  COMMAND_ARGS_MAX: 8,
  /** Arguments that an app declares with name and range, of all its commands together. */
  DECLARED_ARGS_MAX: 8,
  SHADOW_ENTRIES_MAX: 16,
  /** Longest histogram in a message: its head of 18 bytes, and 2 to 8 for each bucket in use. */
  HISTOGRAM_BYTES_MAX: 512,
  PINS_MAX: 32,
  NAME_BYTES_MAX: 24,
  LABEL_BYTES_MAX: 96,
  TEXT_VALUE_BYTES_MAX: 48,
  /** Entries of a crash log: the last errors, and pairs of code and component that are not among them. */
  CRASH_LOG_MAX: 12,
  LOG_BYTES_MAX: 160,
  DEVICE_ID_BYTES_MAX: 31,
  /** Sequence numbers that one write of the flash journal reserves. */
  SEQUENCE_RESERVE: 1024,
  /** Keys of an app's shadow that are texts. */
  SHADOW_TEXTS_MAX: 4,
  /** Numbers that an app keeps in flash. */
  STORED_MAX: 16,
  /** Writes of all of them together. Four sectors of 100,000 erases take 21,000 a day for ten years. */
  STORED_WRITES_A_DAY_MAX: 10_000,
  /** Longest transfer on a bus, and each ring of the app's UART. */
  TRANSFER_BYTES_MAX: 256,
  /** Edges that wait between interrupt and app. */
  EDGES_MAX: 512,
  STRIP_PIXELS_MAX: 1024,
  /** What manifest, slots and loader agree on. A board refuses a manifest with another. */
  UPDATE_ABI_VERSION: 1,
  /** A piece of an image in one message, and the longest manifest. */
  UPDATE_CHUNK_BYTES: 1024,
  /** An image is resumed at, and its base filled up to, a multiple of this. */
  UPDATE_SECTOR_BYTES: 4096,
  /** Boots that a new image gets to confirm itself. */
  UPDATE_TRIAL_BOOTS_MAX: 3,
  /** Bit of hello's `capabilities` by which a base says that it takes updates. */
  TAKES_UPDATES_BIT: 30,
  /** In a hello's capabilities: the board can be enrolled. */
  HAS_KEY_BIT: 29,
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
} as const;

export type Capability = keyof typeof CAPABILITIES;

export const UPDATE_ACTIONS = ["ask", "offer", "chunk", "revert"] as const;
/** firmware/system/update/update.ts draws them. */
export const UPDATE_STATES = ["idle", "receiving", "checking", "ready", "restarting", "trial"] as const;

export const SEVERITIES = ["info", "warning", "error", "critical", "fatal"] as const;
export type Severity = (typeof SEVERITIES)[number];

export const LOG_LEVELS = ["trace", "debug", "info", "warn", "error", "fatal"] as const;

export const RESET_REASONS = ["power-on", "software", "watchdog", "trap"] as const;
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

/** What to do by default; the names are those of row 1.2 of the specification. */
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
  FRAME_SHORT: codec(100, "A frame ended before its header and CRC; the line dropped bytes."),
  FRAME_COBS: codec(101, "A frame is not valid COBS; the line corrupted or dropped bytes."),
  FRAME_CRC: codec(102, "A frame's CRC-32 does not match; the line corrupted bytes."),
  FRAME_OVERSIZE: codec(103, "A frame is longer than the protocol allows; the sender speaks something else."),
  FRAME_TYPE: codec(104, "A frame has an unknown version or type; update the older side."),
  CBOR_TRUNCATED: codec(110, "A message ends inside an item."),
  CBOR_NONCANONICAL: codec(
    111,
    "A number or length is not in its shortest form; the sender's codec is not deterministic.",
  ),
  CBOR_TYPE: codec(112, "A field has another type than the schema says."),
  CBOR_RANGE: codec(113, "A number, text or list is beyond the field's bound."),
  CBOR_KEY_ORDER: codec(114, "A map's keys are not in ascending order, or one stands twice."),
  CBOR_UTF8: codec(115, "A text is not valid UTF-8."),
  CBOR_DEPTH: codec(116, "A message nests deeper than the protocol allows."),
  CBOR_TRAILING: codec(117, "Bytes follow the end of a message."),
  CBOR_TOKENS: codec(118, "A message has more items than the reader has room for."),
  MESSAGE_OVERSIZE: codec(120, "A message is longer than MESSAGE_BYTES_MAX."),
  MESSAGE_KIND: codec(121, "A message has a kind this side does not know; update the older side."),
  MESSAGE_FIELD: codec(122, "A message lacks a field that its kind requires."),
  MESSAGE_SPACE: codec(123, "The output buffer is too small for the message."),
  PROTOCOL_VERSION: codec(
    130,
    "The device speaks another major version of the protocol; update the older side.",
  ),

  CAPABILITY_DENIED: device(
    200,
    "error",
    "escalate",
    "The app used something that its manifest does not declare.",
  ),
  ARENA_RANGE: device(201, "error", "restart", "The app passed memory outside its arena."),
  POOL_FULL: device(
    202,
    "error",
    "escalate",
    "A fixed pool (timers, metrics, commands, shadow keys) is full.",
  ),
  ARGUMENT: device(203, "error", "ignore", "An argument is outside its range."),
  SETUP_ONLY: device(204, "error", "escalate", "This call is allowed only inside setup()."),
  RING_OVERFLOW: device(
    205,
    "warning",
    "degrade",
    "The ring of unacknowledged messages was full; its oldest were dropped.",
  ),
  APP_TRAP: device(206, "critical", "restart", "The app trapped; it was restarted."),
  COMMAND_UNKNOWN: device(207, "warning", "ignore", "The device has no command of that name."),
  COMMAND_FAILED: device(208, "warning", "ignore", "The device's command handler reported a failure."),
  PIN_INVALID: device(209, "error", "ignore", "The board has no such pin, or not in that mode."),
  BATCH_FULL: device(210, "warning", "ignore", "A reading did not fit the batch; send the batch first."),
  POWER_CUT: device(
    211,
    "warning",
    "ignore",
    "The device lost power; readings not acknowledged before are gone.",
  ),
  LINK_DOWN: device(212, "info", "retry", "The link is down; messages wait in the ring."),
  JOURNAL_FAILED: device(213, "critical", "restart", "The flash journal could not be read or written."),
  BOARD_PANIC: device(
    215,
    "critical",
    "restart",
    "The base failed and restarted the board; the detail holds kind and address. Please report it.",
  ),
  SENSOR_RANGE: device(214, "warning", "ignore", "A sensor reading is outside its plausible range."),
  APP_ISOLATED: device(
    216,
    "critical",
    "isolate",
    "The app failed again and again and is left stopped; the command restart-app, an update or a power cycle starts it.",
  ),
  RESTARTED: device(
    217,
    "info",
    "ignore",
    "The board restarted with its RAM kept; the record tells why, and what went wrong before.",
  ),
  CRASH_LOG_DAMAGED: device(
    218,
    "warning",
    "ignore",
    "Part of the crash log was damaged over a restart and left out; the detail holds how many entries.",
  ),
  OUTPUT_TRIPPED: device(
    219,
    "error",
    "escalate",
    "An output was on for as long as it may be, and was switched off; the detail holds its pin. Look why the app kept it on.",
  ),
  COMMAND_EXPIRED: device(
    220,
    "warning",
    "ignore",
    "A command came after its time, or was for the boot before; the device has not begun it.",
  ),
  NOT_SUPPORTED: device(
    221,
    "error",
    "ignore",
    "This board lacks the bus or peripheral; take another board.",
  ),
  PART_MISSING: device(222, "error", "retry", "A part does not answer. Check its wires, supply and address."),
  PART_REFUSED: device(223, "error", "retry", "A part refused a byte or a request; see its data sheet."),
  PART_WRONG: device(224, "error", "ignore", "The part that answers is of another type than its driver's."),
  PART_DATA: device(
    225,
    "error",
    "retry",
    "A part's answer fails its checksum, or is no measurement. Check cable, pull-up and supply.",
  ),
  PART_BUSY: device(
    226,
    "warning",
    "retry",
    "The last request to a part is still under way; ask less often.",
  ),
  BUS_STUCK: device(
    227,
    "error",
    "retry",
    "A line of a bus stays low: a short circuit, or a part without supply.",
  ),
  BUS_TIMEOUT: device(228, "error", "retry", "A part held the clock for longer than the bus's time-out."),
  INPUT_LOST: device(
    229,
    "warning",
    "degrade",
    "Edges or bytes came garbled, or faster than the app took them. Check the baud rate; shorten callbacks.",
  ),
  UPDATE_UNSUPPORTED: update(240, "The device takes no updates; flash it once with --trust."),
  UPDATE_MANIFEST: update(241, "The manifest is cut or malformed; make the release again."),
  UPDATE_SIGNATURE: update(242, "The release is changed, or not signed by the trusted key."),
  UPDATE_REPLAY: update(243, "The board has had a release as new; use a higher sequence."),
  UPDATE_BOARD: update(244, "The release is not for this kind of board."),
  UPDATE_ABI: update(245, "The release needs another loader or base."),
  UPDATE_SIZE: update(246, "The image does not fit the board's slot."),
  UPDATE_DIGEST: update(247, "What the board stored is not what was signed; check its flash."),
  UPDATE_HELD: update(248, "The app holds updates off; wait, or force it."),
  UPDATE_BUSY: update(249, "Another update or its restart is under way."),
  UPDATE_NO_WAY_BACK: update(250, "The board has no image to go back to; release the old app anew."),
  UPDATE_CRASHED: update(251, "The new image hung or kept restarting on trial."),
  UPDATE_UNHEALTHY: update(252, "The new app did not become healthy in time."),
  UPDATE_NO_GATEWAY: update(253, "The new image reached no gateway in time."),
  UPDATE_DAMAGED: update(254, "The image was damaged in the board's flash."),
  UPDATE_TAKEN_BACK: update(255, "A gateway took the release back."),

  SESSION_UNKNOWN: gateway(
    300,
    "info",
    "retry",
    "A message came before its device's hello; hello was asked for.",
  ),
  SEQUENCE_GAP: gateway(
    301,
    "warning",
    "retry",
    "A message came before one that precedes it; a resend was asked for.",
  ),
  DROP_OVERLAP: gateway(302, "error", "ignore", "A drop record covers messages that are already stored."),
  BOOT_STALE: gateway(303, "warning", "ignore", "A message belongs to a boot that is over."),
  DEVICE_ID_INVALID: gateway(
    304,
    "warning",
    "ignore",
    "A device id must match [a-z0-9][a-z0-9-]{0,30} and not be `bridge`.",
  ),
  DEVICE_UNKNOWN: gateway(305, "warning", "ignore", "No device of that id has said hello to this gateway."),
  DEVICE_ELSEWHERE: gateway(
    320,
    "warning",
    "escalate",
    "Another gateway of the site serves this device; ask the one that the error names.",
  ),
  COMMAND_OUTCOME_UNKNOWN: gateway(
    321,
    "warning",
    "escalate",
    "The device restarted, or has forgotten, before its answer came. It may have carried out the command, so it is not sent again: look, then ask anew.",
  ),
  IDEMPOTENCY_KEY_REUSED: gateway(
    322,
    "warning",
    "ignore",
    "The idempotency key stands for another command to this device; take a new key for each command.",
  ),
  BOARD_REPLACED: gateway(
    323,
    "info",
    "ignore",
    "Another board speaks under the device's name. Was that not meant, look which board hangs where.",
  ),
  BOARD_MOVED: gateway(
    324,
    "info",
    "ignore",
    "A known board hangs at another serial port than the configuration says. It keeps its name and history; correct the ports when you can.",
  ),
  CHIP_ID_TWICE: gateway(
    325,
    "warning",
    "ignore",
    "Two boards say that their chips have the same number, so the gateway knows them by their serial ports alone; name those by /dev/serial/by-path.",
  ),
  TOPIC_FOREIGN: gateway(
    306,
    "error",
    "isolate",
    "A client wrote to a topic that belongs to another device.",
  ),
  TOPIC_INVALID: gateway(
    307,
    "warning",
    "ignore",
    "A topic does not follow tardi/<site>/<device>/<channel>.",
  ),
  QUEUE_FULL: gateway(308, "warning", "retry", "A bounded queue is full; the sender will repeat."),
  COMMAND_TIMEOUT: gateway(
    309,
    "warning",
    "retry",
    "The device did not answer in time. It does not begin the command any more, but may have carried it out: repeat it with the same idempotency key, and it acts once.",
  ),
  COMMAND_REJECTED: gateway(310, "warning", "ignore", "The device answered a command with an error."),
  SHADOW_INVALID: gateway(
    311,
    "warning",
    "ignore",
    "A shadow value must be a boolean, a finite number or a short text.",
  ),
  SHADOW_VERSION: gateway(312, "warning", "retry", "The shadow changed meanwhile; read it and try again."),
  REQUEST_INVALID: gateway(313, "warning", "ignore", "A request does not match its schema."),
  REQUEST_UNKNOWN: gateway(314, "warning", "ignore", "No such request."),
  POSSIBLE_GAP: gateway(
    315,
    "warning",
    "ignore",
    "A device lost power with readings unacknowledged; the range is recorded.",
  ),
  DEVICE_LIMIT: gateway(316, "error", "isolate", "The gateway holds as many devices as its limit allows."),
  FORWARD_BLOCKED: gateway(
    317,
    "warning",
    "retry",
    "The downstream broker is not taking messages; they wait in the log.",
  ),
  PAYLOAD_OVERSIZE: gateway(318, "warning", "ignore", "A payload is longer than its channel allows."),
  HISTOGRAM_INVALID: gateway(
    319,
    "warning",
    "ignore",
    "A device's histogram does not add up; it is kept in the log and counted nowhere. Update the device.",
  ),
  PAYLOAD_UNREADABLE: gateway(
    326,
    "warning",
    "ignore",
    "A device's payload on a topic of its family is neither text, JSON nor CBOR.",
  ),
  READINGS_DISCARDED: gateway(
    360,
    "warning",
    "ignore",
    "The gateway received readings that it could not store. The alert names the device, the count and the cause.",
  ),
  OTLP_FAILED: gateway(
    327,
    "warning",
    "retry",
    "The OTLP receiver does not take what is sent; it is dropped.",
  ),

  LOG_CORRUPT: store(
    400,
    "fatal",
    "escalate",
    "The segment log is damaged below the synced offset; restore a backup.",
  ),
  LOG_TORN_TAIL: store(
    401,
    "warning",
    "ignore",
    "An unsynced tail was cut at the last start; nothing acknowledged was in it.",
  ),
  LOG_LOCKED: store(
    402,
    "fatal",
    "escalate",
    "Another process holds this data folder; stop it or choose another folder.",
  ),
  DISK_FULL: store(
    403,
    "critical",
    "degrade",
    "The disk is full; acknowledgements stop until there is room. Free space.",
  ),
  DISK_SYNC: store(404, "fatal", "restart", "A sync failed; what was written may be lost. The process ends."),
  DISK_IO: store(405, "critical", "retry", "A read or write of the disk failed."),
  FORMAT_VERSION: store(
    406,
    "fatal",
    "escalate",
    "The data folder was written by another format version; upgrade or restore.",
  ),
  STATE_CORRUPT: store(
    407,
    "error",
    "fallback",
    "The state store is unreadable; it is rebuilt from the log.",
  ),
  RECORD_OVERSIZE: store(408, "error", "ignore", "A record is larger than a segment allows."),
  BACKUP_INVALID: store(409, "error", "escalate", "The backup file is damaged or not a backup."),
  LOG_DAMAGED: store(
    410,
    "error",
    "degrade",
    "Part of the log is damaged and skipped; all the rest is kept. Check the disk.",
  ),
  ONE_COPY: store(
    411,
    "warning",
    "degrade",
    "No other gateway of the site keeps copies: what devices say is on one disk. Look after the other boxes.",
  ),
  HISTORY_DIFFERS: store(
    420,
    "error",
    "degrade",
    "Two nodes of the site have different readings, and the difference cannot be repaired automatically. Check their clocks and disks.",
  ),
  KV_COMPACTED: store(
    440,
    "warning",
    "fallback",
    "The changes from that revision on are no longer kept; read the keys, and watch from the revision of that read.",
  ),
  KV_WATCH_SLOW: store(
    441,
    "warning",
    "retry",
    "A watcher did not take its events in time and was ended; watch again from the revision that it says.",
  ),
  KV_WATCHERS_FULL: store(
    442,
    "warning",
    "retry",
    "There are as many watchers as one machine allows; close one, or watch at another gateway.",
  ),
  KV_SNAPSHOT: store(
    443,
    "error",
    "retry",
    "A snapshot of the key-value machine is cut, damaged or of another machine; nothing was changed. Fetch it again.",
  ),
  KV_RESERVED: store(
    444,
    "error",
    "ignore",
    "The key-value store keeps the cluster's own entries under keys that begin with $; choose another key.",
  ),
  KV_REFUSED: store(
    445,
    "error",
    "ignore",
    "The key-value store did not do what a command asked: its lease is over, or one of the store's bounds is reached.",
  ),
  KV_SESSION_EXPIRED: store(
    446,
    "error",
    "escalate",
    "The store no longer knows the session, so it cannot tell whether the command was applied; read what is there.",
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
    "Listening beyond loopback needs authentication to be configured.",
  ),
  BROKER_UNREACHABLE: host(503, "error", "retry", "The MQTT broker cannot be reached; it is tried again."),
  UNAUTHORIZED: host(504, "warning", "ignore", "The request carries no valid token."),
  NOT_FOUND: host(505, "warning", "ignore", "No such thing."),
  FILE_UNREADABLE: host(506, "error", "escalate", "A file cannot be read."),
  DEPENDENCY_MISSING: host(507, "error", "escalate", "An optional package is needed for this; install it."),
  INTERNAL: host(508, "error", "escalate", "A bug of ours; please report it with the log."),
  CORE_TRAP: host(509, "critical", "restart", "The reliability core trapped; it was instantiated again."),
  GATEWAY_UNREACHABLE: host(
    510,
    "error",
    "retry",
    "No gateway answers at this address; start one or name another.",
  ),
  FORBIDDEN: host(511, "warning", "ignore", "The role of whoever asks does not allow this."),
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
    "The other side told an error that this version does not know; update this side. Its name and number are kept.",
  ),
  CONNECTION_FAILED: host(
    520,
    "warning",
    "retry",
    "The other side of a connection cannot be reached; it is tried again.",
  ),
  BOARD_STRICT: host(
    530,
    "error",
    "escalate",
    "Firmware did on an emulated board what real silicon would not have let pass; the message names address and pc.",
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
    "A UF2 file is torn, for another board, or no UF2; the flash is untouched.",
  ),
  SERIAL_OPEN: host(
    540,
    "warning",
    "retry",
    "A serial port cannot be opened; check cable, path, rights and whether another program holds it.",
  ),
  SERIAL_LOST: host(541, "warning", "retry", "A serial port went away; it is opened again when it is back."),
  SERIAL_SILENT: host(
    542,
    "warning",
    "retry",
    "No whole frame came over a serial port for too long; it is closed and opened again.",
  ),
  SERIAL_LIST: host(543, "error", "escalate", "The machine's serial ports cannot be listed."),
  PLUGIN_INVALID: host(
    550,
    "error",
    "escalate",
    "A plugin is no component of the plugin world, or is too large; the message says what is wrong.",
  ),
  PLUGIN_TRAP: host(551, "warning", "restart", "A plugin trapped on a message; that message was left out."),
  PLUGIN_TIMEOUT: host(
    552,
    "warning",
    "restart",
    "A plugin took too long for a message; it was ended and started anew, that message was left out.",
  ),
  PLUGIN_MEMORY: host(
    553,
    "warning",
    "restart",
    "A plugin wanted more memory than its limit; that message was left out.",
  ),
  PLUGIN_OUTPUT: host(
    554,
    "warning",
    "ignore",
    "A plugin answered what is no reading, report or publish; that message was left out.",
  ),
  FIRMATA_HANDSHAKE: host(
    545,
    "warning",
    "retry",
    "What is at a serial port does not speak Firmata; flash StandardFirmata, or mend the baud rate.",
  ),
  FIRMATA_COMPONENT: host(
    546,
    "error",
    "escalate",
    "A component cannot be at that pin of the board; the others go on. Mend its pin in the configuration.",
  ),
  FIRMATA_DATA: host(
    547,
    "warning",
    "ignore",
    "A Firmata board sent what cannot be read; that was left out.",
  ),
  PLUGIN_REFUSED: host(555, "warning", "ignore", "A plugin could not read a message; its reason is told."),
  PLUGIN_ISOLATED: host(
    556,
    "critical",
    "isolate",
    "A plugin failed again and again and is left out; it is tried again later, and after a restart of the gateway.",
  ),
  FLASH_DRIVE: host(
    544,
    "error",
    "escalate",
    "The drive of the board's boot loader is missing, is another board's, or cannot be written.",
  ),
  FLASH_FAILED: host(
    548,
    "error",
    "escalate",
    "An image does not fit the board, or the board's boot loader did not take it.",
  ),
  ROLLOUT_STOPPED: host(
    549,
    "warning",
    "escalate",
    "A rollout was paused or reverted by itself; `tardi rollout` says why.",
  ),
  ENROLMENT_NEEDED: host(
    576,
    "warning",
    "escalate",
    "The board has no key; flash it with --enrol, or name it in enrolment.except.",
  ),
  ENROLMENT_WAITING: host(577, "warning", "escalate", "The board waits for `tardi enrol accept`."),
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
    "The board does not answer under this site's key; restore enrolment.token, or flash it again.",
  ),
  MESSAGE_FORGED: host(
    589,
    "warning",
    "escalate",
    "A message under an enrolled board's name was not sealed by it, and is dropped.",
  ),
  BACKUP_FAILED: host(
    559,
    "warning",
    "escalate",
    "A scheduled backup was not written; check its folder and the room there.",
  ),
  CERTIFICATE_INVALID: host(
    560,
    "error",
    "escalate",
    "A server's certificate, its key or the authority beside them cannot be used; the message says which file and what to do.",
  ),
  CERTIFICATE_EXPIRING: host(
    561,
    "warning",
    "escalate",
    "A server's certificate ends soon; renew it, the gateway takes up the new files by itself.",
  ),
  CERTIFICATE_EXPIRED: host(
    562,
    "error",
    "escalate",
    "A server's certificate has ended and clients turn away; renew it, the gateway takes up the new files by itself.",
  ),
  AUDIT_FULL: host(
    563,
    "warning",
    "escalate",
    "The audit has reached its size, and nobody has exported its older part; it is kept. Export it, or raise audit.maxMb.",
  ),
  CONFIG_TAKEN_BACK: host(
    564,
    "error",
    "escalate",
    "The gateway did not run well with a change of its settings and went back to the version before; the message has the cause. Correct it, or confirm the old ones with `tardi config rollback`.",
  ),

  BUILD_FAILED: build(600, "The compiler refused the app; its messages say where."),
  BUILD_CLOSURE: build(
    601,
    "A function uses a variable of the function around it; make that variable a top-level `let`.",
  ),
  BUILD_ALLOCATION: build(602, "A callback reaches the allocator; create objects in setup() and reuse them."),
  BUILD_IMPORT: build(603, "An import cannot be found on a device."),
  BUILD_TYPE: build(604, "A type does not exist in AssemblyScript."),
  BUILD_CAPABILITY: build(605, "The app calls something that its manifest does not declare."),
  BUILD_BOARD: build(606, "No such board."),
  BUILD_SIZE: build(607, "The app does not fit the board."),
  BUILD_MANIFEST: build(608, "The app's manifest is missing or wrong."),
  KEY_INVALID: build(610, "That is no Ed25519 key; `tardi key new` makes one."),
  RELEASE_INVALID: build(611, "That is no release; `tardi release` makes one."),
  RELEASE_DIFFERS: build(612, "The release compiles to another image here; make it with this version."),

  BREAKER_OPEN: policy(700, "The circuit breaker is open; the call was not made."),
  RETRIES_EXHAUSTED: policy(701, "Every attempt failed."),
  RATE_LIMITED: policy(702, "The rate limit is used up; retry after the time given."),
  TIMED_OUT: policy(703, "The call did not finish in time."),
  CLOCK_DRIFT: policy(704, "A remote clock is further ahead than the drift bound; its stamp was refused."),
  BULKHEAD_FULL: policy(
    705,
    "As many calls as allowed are under way and the queue is full; try again later.",
  ),
  LOAD_SHED: policy(706, "The call gave up its place in the queue to a more important one; try again later."),
  RETRY_BUDGET: policy(707, "Retries have used up their share of the calls; the last failure stands."),
  THROTTLED: policy(708, "Most calls of late were refused by the other side, so this one was not made."),
  POLICY_CLOSED: policy(709, "The policy was closed; make a new one."),
  NO_FALLBACK: policy(710, "The call failed and no fallback had a value."),
  ANSWER_FAILED: policy(711, "The call was answered, by what counts as a failure."),

  SHARED_FULL: concurrency(
    800,
    "A bounded structure in shared memory is full; wait for room, or make it larger.",
  ),
  SHARED_EMPTY: concurrency(801, "A structure in shared memory has nothing to give now."),
  SHARED_STALLED: concurrency(
    802,
    "Another thread is in the middle of an operation; try again, and if it lasts, look whether that thread still runs.",
  ),
  SHARED_CLOSED: concurrency(803, "The other side closed the structure; nothing more comes or is taken."),
  SHARED_PEER_GONE: concurrency(
    804,
    "The thread on the other side ended without closing; what it had not published is lost.",
  ),
  SHARED_KEY_ABSENT: concurrency(805, "The map has no such key."),

  RAFT_NO_LEADER: cluster(900, "No leader is known; try again after an election time."),
  RAFT_NOT_LEADER: cluster(901, "This node does not lead; ask the leader that its status names."),
  RAFT_NOT_READY: cluster(
    902,
    "The leader is new and has committed nothing in its term yet; try again in a moment.",
  ),
  RAFT_LOG_FULL: cluster(
    903,
    "The log has no room until a snapshot lets it be compacted; try again, and see whether a majority still syncs.",
  ),
  RAFT_TRANSFERRING: cluster(904, "Leadership is being handed over; ask the new leader in a moment."),
  RAFT_CHANGE_PENDING: cluster(
    905,
    "Another change of the members is on its way; wait until it is committed.",
  ),
  RAFT_OUTCOME_UNKNOWN: cluster(
    907,
    "The node that took the command cannot tell whether it was applied; repeat it, in a session under the same sequence.",
  ),
  RAFT_STATE_LOST: peer(
    908,
    "escalate",
    "The state is older than what the log was compacted to; remove this node, and add it again under a new id with an empty folder.",
  ),
  RAFT_STOPPED: peer(
    909,
    "restart",
    "This node has stopped taking part; look at its log, and start it again.",
  ),
  RAFT_MESSAGE: cluster(906, "Bytes are no message of this cluster's; look what else sends to this port."),

  CLUSTER_FOREIGN: peer(
    910,
    "escalate",
    "The node at this address belongs to another cluster; correct the address or the cluster's id.",
  ),
  NODE_FOREIGN: peer(
    911,
    "escalate",
    "The node at this address has another id than the configuration says; correct one of the two.",
  ),
  PEER_VERSION: peer(
    912,
    "escalate",
    "A node speaks another version of the protocol between nodes; update the older side.",
  ),
  PEER_HELLO: peer(
    913,
    "ignore",
    "A connection between nodes did not begin with a hello and its answer; the other side speaks something else.",
  ),
  PEER_LIMIT: peer(914, "retry", "As many nodes are connected as this one takes; connect again later."),
  PEER_LOOPBACK: peer(
    915,
    "escalate",
    "Nodes that do not prove who they are listen on loopback only; give 127.0.0.1 or ::1, or join the boxes by `tardi cluster invite`.",
  ),
  NODE_REPLACED: peer(
    916,
    "escalate",
    "The node has lost the disk with its votes and its log; remove it from the cluster, and add it again under a new id with an empty folder.",
  ),

  INVITATION_INVALID: peer(
    917,
    "escalate",
    "The invitation was used, is over a day old, or is of another site: run `tardi cluster invite` again on a box that is there.",
  ),
  MEMBER_INVALID: peer(
    918,
    "escalate",
    "The file that makes this gateway a box of its site is damaged: restore it from a backup, or remove its folder and join anew.",
  ),

  MEMBER_TAKEN: cluster(
    920,
    "A gateway with this id lives already, or its lease has not ended yet; give each an id of its own.",
  ),
  LOCK_LOST: cluster(
    921,
    "A lock ended while it was held, and another may have it; stop, and acquire it again.",
  ),
  QUORUM_MISSED: cluster(
    930,
    "Too few members answered a replicated read or write, which may still take effect; try again.",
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
  "The device's hybrid logical clock when it made this; absent until it was told the time.",
);
const stampDown = stamp("The gateway's hybrid logical clock: what a device does from now on is above it.");

/** The head of every sequenced message; a reading's identity is (boot, seq, index). */
const sequenced: readonly Field[] = [
  uint(1, "boot", U32, "Boot counter of the device."),
  uint(2, "seq", U32, "Number of this message in that boot, from 1."),
  uint(3, "uptimeUs", SAFE, "Microseconds since that boot."),
];
const entry: readonly Field[] = [
  text(0, "key", LIMITS.NAME_BYTES_MAX, "Name."),
  { key: 1, name: "value", type: "value", doc: "Boolean, number or text." },
];

export const MESSAGES = [
  {
    kind: 1,
    name: "hello",
    direction: "up",
    doc: "Opens a session: who the device is, which boot this is and where its ring begins.",
    fields: [
      uint(1, "major", 255, "Protocol major version; another one is refused."),
      uint(2, "minor", 255, "Protocol minor version."),
      uint(3, "boot", U32, "Boot counter, one higher at each boot."),
      uint(4, "session", U32, "Chosen anew for each hello; welcome repeats it."),
      uint(5, "uptimeUs", SAFE, "Microseconds since boot at the moment of this hello."),
      uint(6, "oldestBoot", U32, "Boot of the oldest message still held; this boot when none is held."),
      uint(
        7,
        "oldestSeq",
        U32,
        "Sequence number of the oldest message held, or the next to be used when none is held.",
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
          "Metrics; a reading names one by its index here.",
        ),
      ),
      list(
        14,
        "commands",
        LIMITS.COMMANDS_MAX,
        [text(0, "name", LIMITS.NAME_BYTES_MAX, "Command name.")],
        "Commands the app answers.",
      ),
      optional(uint(15, "lostBoot", U32, "A boot whose unacknowledged messages a power cut took.")),
      optional(uint(16, "lostTo", U32, "Highest sequence number that boot may have used.")),
      later(
        1,
        uint(
          17,
          "stopped",
          65535,
          "Why the base leaves the app stopped, a number from ERRORS; absent while it runs.",
        ),
      ),
      later(6, {
        key: 18,
        name: "chipId",
        type: "u64",
        doc: "Number that the board's chip was made with; absent where it has none.",
      }),
      later(
        6,
        text(
          19,
          "label",
          LIMITS.LABEL_BYTES_MAX,
          "What people call it, where its id says less. Boards leave it out.",
        ),
      ),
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
          "Arguments that the app declares. A command that has some takes no others; absent where none has, or the hello is full.",
        ),
      ),
      later(
        9,
        uint(
          21,
          "textArguments",
          255,
          "Bit set of the arguments that are texts; low and high count their bytes.",
        ),
      ),
    ],
  },
  {
    kind: 2,
    name: "welcome",
    direction: "down",
    doc: "Answers hello: what is durable already, and how many messages may be in flight.",
    fields: [
      uint(1, "session", U32, "The hello's session."),
      uint(2, "code", 65535, "0, or the error code that refuses the device."),
      uint(3, "boot", U32, "Boot of the last durable message, 0 when there is none."),
      uint(4, "seq", U32, "Its sequence number."),
      uint(5, "window", LIMITS.MESSAGE_WINDOW_MAX, "Messages in flight before a durable acknowledgement."),
      uint(6, "wallMs", SAFE, "Gateway's wall clock, milliseconds since 1970; 0: it has none to tell."),
      later(
        4,
        uint(
          7,
          "minor",
          255,
          "Gateway's protocol minor version; absent: 1.3 or earlier. It is sent nothing later.",
        ),
      ),
      later(12, uint(8, "traceSeed", U32, "What its trace ids are mixed with; see protocols/trace.ts.")),
      later(12, uint(9, "traceShare", U32, "Batches to sample, of 2^24; absent: none.")),
      stampDown,
    ],
  },
  {
    kind: 3,
    name: "helloRequest",
    direction: "down",
    doc: "Asks the device to say hello: the gateway started, or knows no session for what it received.",
    fields: [uint(1, "code", 65535, "Why, an error code or 0.")],
  },
  {
    kind: 4,
    name: "telemetry",
    direction: "up",
    doc: "A batch of readings, or what a histogram gathered; then without readings.",
    fields: [
      ...sequenced,
      list(
        4,
        "readings",
        LIMITS.READINGS_MAX,
        [
          uint(0, "metric", LIMITS.PROXY_METRICS_MAX - 1, "Index into hello's metrics."),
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
          LIMITS.METRICS_MAX - 1,
          "What the histogram is of: index into hello's metrics.",
        ),
      ),
      later(2, {
        key: 6,
        name: "histogram",
        type: "bytes",
        max: LIMITS.HISTOGRAM_BYTES_MAX,
        doc: "Values recorded since the metric's last histogram; host/core/histogram-bytes.ts draws it.",
      }),
      later(
        12,
        uint(7, "callbackUs", U32, "Of a sampled batch: from uptimeUs until its first reading was recorded."),
      ),
      later(12, uint(8, "batchUs", SAFE, "Of a sampled batch: from uptimeUs until it was closed.")),
      stampUp,
    ],
  },
  {
    kind: 5,
    name: "event",
    direction: "up",
    doc: "Something that happened, in the app's words.",
    fields: [
      ...sequenced,
      text(4, "name", LIMITS.NAME_BYTES_MAX, "Event name."),
      uint(5, "severity", SEVERITIES.length - 1, "Index into SEVERITIES."),
      { key: 6, name: "value", type: "value", optional: true, doc: "What goes with it." },
      stampUp,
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
      text(6, "component", LIMITS.NAME_BYTES_MAX, "Part of the firmware."),
      optional(text(7, "operation", LIMITS.NAME_BYTES_MAX, "What it was doing.")),
      optional({ key: 8, name: "detail", type: "int", doc: "A number that helps, such as an address." }),
      uint(9, "count", U32, "How often since boot."),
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
              "Part of the firmware; empty when it is not known any more.",
            ),
            uint(2, "count", U32, "How often in that boot."),
            uint(3, "uptimeUs", SAFE, "Microseconds since that boot; 0 when the time is not known any more."),
            { key: 4, name: "detail", type: "int", doc: "A number that helps, 0 for none." },
          ],
          "The crash log: errors of the boot before this one, newest first.",
        ),
      ),
    ],
  },
  {
    kind: 8,
    name: "drop",
    direction: "up",
    doc: "Messages that the full ring dropped, or one that the gateway does not know, under their last number.",
    fields: [
      ...sequenced,
      uint(4, "from", U32, "First dropped sequence number; `seq` is the last."),
      uint(5, "readings", U32, "Readings that were in them."),
      stampUp,
    ],
  },
  {
    kind: 9,
    name: "pinStatus",
    direction: "up",
    doc: "State of the pins that the app uses. Not sequenced: the newest counts.",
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
          uint(2, "value", 65535, "Level 0 or 1, or a share of full scale."),
        ],
        "Pins in use.",
      ),
    ],
  },
  {
    kind: 10,
    name: "shadow",
    direction: "both",
    doc: "Down: the whole desired state. Up: the whole reported state. Not sequenced: the newest version counts.",
    fields: [
      uint(1, "role", 1, "0 desired, 1 reported."),
      uint(2, "version", U32, "Desired: its version. Reported: the desired version that was applied."),
      list(3, "entries", LIMITS.SHADOW_ENTRIES_MAX, entry, "Names and values."),
      stamp("Of who sends it, as in command and commandResult; a shadow that fills a message has none."),
    ],
  },
  {
    kind: 11,
    name: "command",
    direction: "down",
    doc: "Asks the app to do something once; repeated with the same id until answered or timed out.",
    fields: [
      uint(1, "id", U32, "The gateway's number for it; a device answers a repeated id from memory."),
      text(2, "name", LIMITS.NAME_BYTES_MAX, "Command name."),
      list(3, "args", LIMITS.COMMAND_ARGS_MAX, entry, "Arguments."),
      later(5, uint(4, "boot", U32, "Boot that may begin it; without it, any may at any time.")),
      later(5, uint(5, "untilUs", SAFE, "Uptime of that boot after which it is not begun any more.")),
      later(
        5,
        uint(
          6,
          "sinceUs",
          SAFE,
          "Sent before: uptime of that boot at the first time. Who has forgotten answers since then does not begin it.",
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
        doc: "What the handler returned; with COMMAND_EXPIRED the device's uptime in microseconds.",
      }),
      stampUp,
    ],
  },
  {
    kind: 13,
    name: "durableAck",
    direction: "down",
    doc: "Everything of this boot up to seq is on disk; the device may forget it.",
    fields: [
      uint(1, "boot", U32, "Boot counter."),
      uint(2, "seq", U32, "Cumulative sequence number."),
      optional({
        key: 3,
        name: "resend",
        type: "bool",
        doc: "True: a message is missing, send again from seq + 1.",
      }),
      later(3, uint(6, "wallMs", SAFE, "As welcome's, now and then: a device's crystal strays.")),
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
        "Frames the receiver has room for; 0 while its flash is busy.",
      ),
    ],
  },
  {
    kind: 18,
    name: "hold",
    direction: "down",
    since: 8,
    doc: "The log takes nothing, such as on a full disk: the device keeps what it has, and greets when the time is over.",
    fields: [uint(1, "ms", 60_000, "How long to send nothing.")],
  },
  {
    kind: 19,
    name: "resources",
    direction: "up",
    since: 10,
    doc: "How much of the board is used, as far as it can tell: a minute after boot, then every five while it is awake. Not sequenced.",
    fields: [
      uint(4, "outboxPermille", 1000, "The fullest that the outbox was since the last report."),
      optional(uint(5, "stackUsedBytes", U32, "The stack's high-water mark since boot.")),
      optional(uint(6, "stackBytes", U32, "The stack's size.")),
      optional(uint(7, "processorPermille", 1000, "Time not spent waiting, since the last report.")),
      optional(uint(8, "flashWrites", U32, "Records written to the journal since boot.")),
      optional(uint(9, "temperatureDecikelvin", 65535, "The chip's own sensor, not calibrated.")),
      optional(uint(10, "supplyMv", 65535, "At the board's supply input.")),
    ],
  },
  {
    kind: 20,
    name: "update",
    direction: "down",
    since: 11,
    doc: "A step of an update. Each may be repeated, and is answered by updateStatus.",
    fields: [
      uint(4, "request", U32, "The gateway's number for it, not 0."),
      uint(5, "action", 255, "0 ask, 1 offer a manifest, 2 a chunk of its image, 3 revert."),
      uint(6, "sequence", U32, "The release that the chunk is of, or that is to be left."),
      optional(uint(7, "offset", U32, "Of the chunk in its image.")),
      optional({
        key: 8,
        name: "bytes",
        type: "bytes",
        max: LIMITS.UPDATE_CHUNK_BYTES,
        doc: "Manifest or chunk.",
      }),
      optional({ key: 9, name: "force", type: "bool", doc: "True: the app's hold does not count." }),
    ],
  },
  {
    kind: 21,
    name: "updateStatus",
    direction: "up",
    since: 11,
    doc: "What a board that takes updates runs and is getting: as an answer, after welcome, and at each change of state. Not sequenced.",
    fields: [
      uint(4, "request", U32, "The request that it answers, or 0."),
      uint(
        5,
        "state",
        255,
        "0 idle, 1 receiving, 2 checking, 3 ready, 4 restarting (the rest says nothing then), 5 on trial.",
      ),
      uint(6, "code", 65535, "0, or why the last offer or revert does not go on."),
      uint(7, "target", U32, "Sequence of the release on its way, or 0."),
      uint(8, "offset", U32, "Of the chunk that it wants next."),
      uint(9, "running", U32, "Sequence of the release that runs; 0: as flashed."),
      uint(10, "manifestCrc", U32, "CRC-32 of that one's manifest."),
      optional(uint(12, "previous", U32, "Sequence of the release that it can go back to.")),
      uint(13, "failed", U32, "Sequence of the release that it left last."),
      uint(14, "failedCode", 65535, "Why; 0 when it has left none since the last offer."),
      { key: 15, name: "keyId", type: "bytes", max: 8, doc: "Beginning of the key that it trusts." },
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
        doc: "The board's has its one-time code as payload.",
      },
      optional(uint(5, "session", U32, "From the gateway: of the hello that it answers.")),
    ],
  },
  {
    kind: 23,
    name: "sealed",
    direction: "both",
    since: 11,
    doc: "Another message, of at most 1,247 bytes, under the keys of the last handshake.",
    fields: [
      { key: 4, name: "bytes", type: "bytes", max: 1263, doc: "Encrypted, and its tag." },
      uint(5, "counter", Number.MAX_SAFE_INTEGER, "The nonce: from 0, and taken only when it has risen."),
    ],
  },
] as const satisfies readonly MessageRow[];
