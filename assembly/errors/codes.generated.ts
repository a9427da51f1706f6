// Generated from protocols/table.ts by `npm run generate`. Do not edit.

export const STATUS_OK: i32 = 0;

/** A frame ended before its header and CRC; the serial line lost bytes. */
export const FRAME_SHORT: i32 = 100;
/** A frame is not valid COBS; the serial line corrupted or lost bytes. */
export const FRAME_COBS: i32 = 101;
/** A frame's CRC-32 does not match; the serial line corrupted bytes. */
export const FRAME_CRC: i32 = 102;
/** A frame is longer than the protocol allows; the sender probably uses a different protocol. */
export const FRAME_OVERSIZE: i32 = 103;
/** A frame has an unknown version or type; update the older side. */
export const FRAME_TYPE: i32 = 104;
/** A message is truncated in the middle of a CBOR item. */
export const CBOR_TRUNCATED: i32 = 110;
/** A number or length is not in its shortest form; the sender's codec is not deterministic. */
export const CBOR_NONCANONICAL: i32 = 111;
/** A field has a different type than the schema requires. */
export const CBOR_TYPE: i32 = 112;
/** A number, string or list exceeds the field's limit. */
export const CBOR_RANGE: i32 = 113;
/** A map's keys are not in ascending order, or a key appears twice. */
export const CBOR_KEY_ORDER: i32 = 114;
/** A string is not valid UTF-8. */
export const CBOR_UTF8: i32 = 115;
/** A message nests deeper than the protocol allows. */
export const CBOR_DEPTH: i32 = 116;
/** There are extra bytes after the end of a message. */
export const CBOR_TRAILING: i32 = 117;
/** A message has more items than the decoder can hold. */
export const CBOR_TOKENS: i32 = 118;
/** A message is longer than the protocol allows. */
export const MESSAGE_OVERSIZE: i32 = 120;
/** A message is of a kind that the receiver does not know; update whichever side is older. */
export const MESSAGE_KIND: i32 = 121;
/** A message lacks a field that its kind requires. */
export const MESSAGE_FIELD: i32 = 122;
/** The output buffer is too small for the message. */
export const MESSAGE_SPACE: i32 = 123;
/**
 * The device uses a different major version of the protocol; update the device or the gateway, whichever is
 * older.
 */
export const PROTOCOL_VERSION: i32 = 130;
/** The app used a capability that is not listed in its app.json. */
export const CAPABILITY_DENIED: i32 = 200;
/** The app passed the system a pointer outside the app's own memory. */
export const ARENA_RANGE: i32 = 201;
/** The app has reached the fixed limit of timers, metrics, commands or shadow keys. */
export const POOL_FULL: i32 = 202;
/** An argument is outside its range. */
export const ARGUMENT: i32 = 203;
/** This call is allowed only inside setup(). */
export const SETUP_ONLY: i32 = 204;
/** The device's outbox of unacknowledged messages was full, so the oldest messages were dropped. */
export const RING_OVERFLOW: i32 = 205;
/** The app had a runtime error (a trap) and was restarted. */
export const APP_TRAP: i32 = 206;
/** The device has no command of that name. */
export const COMMAND_UNKNOWN: i32 = 207;
/** The device's command handler reported a failure. */
export const COMMAND_FAILED: i32 = 208;
/** The board has no such pin, or the pin does not support that mode. */
export const PIN_INVALID: i32 = 209;
/** The current batch of readings is full, so a reading was not recorded; call sendBatch() first. */
export const BATCH_FULL: i32 = 210;
/** The device lost power, so readings that were not yet acknowledged are lost. */
export const POWER_CUT: i32 = 211;
/** The link to the gateway is down; messages wait in the device's outbox. */
export const LINK_DOWN: i32 = 212;
/** The flash journal could not be read or written. */
export const JOURNAL_FAILED: i32 = 213;
/**
 * Tardigrade's own firmware crashed and restarted the board; the detail gives the kind of fault and its
 * address. Please report this bug.
 */
export const BOARD_PANIC: i32 = 215;
/** A sensor reading is outside its plausible range. */
export const SENSOR_RANGE: i32 = 214;
/**
 * The app failed repeatedly and was stopped. To start it again, send the command restart-app, install an
 * update or power-cycle the board.
 */
export const APP_ISOLATED: i32 = 216;
/**
 * The board restarted without losing its RAM. The error record gives the reason and the errors that came
 * before.
 */
export const RESTARTED: i32 = 217;
/**
 * Part of the crash log was damaged during a restart and was skipped; the detail gives the number of entries.
 */
export const CRASH_LOG_DAMAGED: i32 = 218;
/**
 * An output reached its maximum on-time and was switched off; the detail gives the pin. Check why the app
 * kept it on.
 */
export const OUTPUT_TRIPPED: i32 = 219;
/** A command arrived after its deadline or after the device had restarted, so the device did not run it. */
export const COMMAND_EXPIRED: i32 = 220;
/**
 * The board lacks what the app has asked for, such as a bus, a peripheral, or flash for settings. The app's
 * build says what it needs. In a C program, add that to the port; settings need a journal of four sectors and
 * 16 KB.
 */
export const NOT_SUPPORTED: i32 = 221;
/** A connected part, such as a sensor, does not respond. Check its wiring, power supply and address. */
export const PART_MISSING: i32 = 222;
/** A connected part rejected a byte or a request; see its data sheet. */
export const PART_REFUSED: i32 = 223;
/** The connected part is not of the type that the driver expects. */
export const PART_WRONG: i32 = 224;
/**
 * A connected part returned a bad checksum or an invalid measurement. Check the cable, pull-up resistor and
 * power supply.
 */
export const PART_DATA: i32 = 225;
/** The previous request to a connected part has not finished; send requests less often. */
export const PART_BUSY: i32 = 226;
/** A bus line is stuck low. Check for a short circuit or a part without power. */
export const BUS_STUCK: i32 = 227;
/** A connected part held the bus clock for longer than the timeout. */
export const BUS_TIMEOUT: i32 = 228;
/**
 * Input edges or bytes were garbled, or arrived faster than the app handled them. Check the baud rate, and
 * shorten the callbacks.
 */
export const INPUT_LOST: i32 = 229;
/**
 * The app does not fit the C program around it. It calls a function that the program lacks, has one of the
 * program's names, or leaves no room for the program's states and commands. The device's log has that
 * function or name. Change the app, or update the firmware.
 */
export const PROGRAM_MISMATCH: i32 = 286;
/**
 * Calls from the C program were waiting for the app when it stopped or the chip restarted. The detail is
 * their count.
 */
export const PROGRAM_CALLS_LOST: i32 = 287;
/** The board's key-value storage has no entry with that key. */
export const KEY_MISSING: i32 = 230;
/** The board's flash for settings and other saved values is full. Remove entries, or store shorter values. */
export const STORAGE_FULL: i32 = 231;
/** The app writes to its key-value storage so often that the flash would wear out. Write less often. */
export const STORAGE_WEAR: i32 = 232;
/**
 * The board has messages in flash that wait for a gateway. They stay there; connect the board to a gateway of
 * 0.7.0 or later.
 */
export const BACKLOG_WAITS: i32 = 233;
/**
 * Up to 32 messages in the board's flash are unreadable. The power failed while they were written, or the
 * flash is faulty.
 */
export const BACKLOG_DAMAGED: i32 = 234;
/**
 * The gateway's clock differs from the board's, which keeps its own time. The detail is the difference in
 * seconds. Check the gateway's clock.
 */
export const TIME_DISPUTED: i32 = 290;
/**
 * The board restarted without a clock while it was offline, so the times of some readings are estimates. The
 * detail, if any, is the largest possible error in seconds.
 */
export const TIME_ESTIMATED: i32 = 235;
/**
 * The app's live data has taken more than three quarters of its heap. The number is its size in bytes. Keep
 * less data, or raise heapBytes in app.json.
 */
export const APP_HEAP_HIGH: i32 = 237;
/**
 * The app threw an exception that it did not catch. The source is its file and line, and the log has the
 * message.
 */
export const APP_EXCEPTION: i32 = 238;
/**
 * The app's heap is full. The source is the file and line that needed more. Keep less data, or raise
 * heapBytes in app.json.
 */
export const APP_OUT_OF_MEMORY: i32 = 239;
/**
 * A callback has used up its time. The source is the file and line of its loop. Split long work into steps
 * with after().
 */
export const APP_OUT_OF_TIME: i32 = 297;
/** The device does not accept updates; flash it once with --trust. */
export const UPDATE_UNSUPPORTED: i32 = 240;
/** The release's manifest is truncated or malformed; build the release again. */
export const UPDATE_MANIFEST: i32 = 241;
/** The release was modified, or is not signed by the key that the board trusts. */
export const UPDATE_SIGNATURE: i32 = 242;
/**
 * The board has already had a release with this sequence number or a higher one; build the release with a
 * higher --sequence.
 */
export const UPDATE_REPLAY: i32 = 243;
/** The release is not for this kind of board. */
export const UPDATE_BOARD: i32 = 244;
/**
 * The release needs a different loader or base firmware than the board has, or a C program without a watchdog
 * needs a newer release.
 */
export const UPDATE_ABI: i32 = 245;
/**
 * The firmware image is too large for the board's update slot, or its app needs more RAM than the board gives
 * it.
 */
export const UPDATE_SIZE: i32 = 246;
/** The image that the board stored differs from the signed one; its flash may be faulty. */
export const UPDATE_DIGEST: i32 = 247;
/** The app is postponing updates; wait, or force the update. */
export const UPDATE_HELD: i32 = 248;
/** Another update is in progress, or the board is restarting after one. */
export const UPDATE_BUSY: i32 = 249;
/** The board has no earlier image to roll back to; make a new release of the old app. */
export const UPDATE_NO_WAY_BACK: i32 = 250;
/** The new firmware hung or kept restarting during its trial period. */
export const UPDATE_CRASHED: i32 = 251;
/** The new app did not become healthy in time. */
export const UPDATE_UNHEALTHY: i32 = 252;
/** The new firmware did not reach a gateway in time. */
export const UPDATE_NO_GATEWAY: i32 = 253;
/** The image was damaged in the board's flash. */
export const UPDATE_DAMAGED: i32 = 254;
/** A gateway rolled the release back. */
export const UPDATE_TAKEN_BACK: i32 = 255;
/** The loader repaired damaged firmware. If this recurs, replace the board. */
export const IMAGE_REPAIRED: i32 = 256;
/**
 * A value that the board has saved does not fit the new app. Set a value that fits. A setting that no group
 * of boards shares can also get a function that migrates it.
 */
export const UPDATE_VALUES: i32 = 294;
/** The app kept crashing, so the board returned to its previous firmware. */
export const UPDATE_STOPPED: i32 = 291;
/** The release is for a different hardware revision than the board has. */
export const UPDATE_REVISION: i32 = 292;
/**
 * A value that another version of the app has saved does not fit this version, which uses an earlier value or
 * its default instead. An app that was flashed by cable keeps its loads safe meanwhile. Set the value again.
 */
export const SAVED_VALUE_UNFIT: i32 = 293;
/** The board repeats a crash from its flash, because no gateway was there when it happened. */
export const EARLIER_CRASH: i32 = 298;
/** The app stopped before it finished the command. */
export const COMMAND_INTERRUPTED: i32 = 257;
/**
 * A sensor is warming up, so its driver gives no values yet. If the board powers down before that ends, keep
 * it awake for longer. If the sensor has power meanwhile, give its driver the option keepsPower.
 */
export const WARMING_UP: i32 = 258;
/**
 * The board has no network. Check its cable, or its Wi-Fi name and password. An ESP32 adds its Wi-Fi driver's
 * reason code.
 */
export const NETWORK_DOWN: i32 = 260;
/** The board has a network but no IP address. Check that a DHCP server serves that network. */
export const NETWORK_NO_ADDRESS: i32 = 261;
/** The broker's host name could not be resolved. Check the name and the network's DNS server. */
export const MQTT_HOST_UNKNOWN: i32 = 262;
/** Nothing accepts connections at the broker's address. Check that the broker runs, and its host and port. */
export const MQTT_UNREACHABLE: i32 = 263;
/**
 * The broker closed the connection. It has restarted, another client uses the same device id, or it did not
 * allow a topic.
 */
export const MQTT_CLOSED: i32 = 264;
/** The broker stopped responding without closing the connection. Its machine or the network has failed. */
export const MQTT_SILENT: i32 = 265;
/** The broker rejected the user name or password. Check them, and that the device is not revoked. */
export const MQTT_LOGIN: i32 = 266;
/**
 * The broker refused the connection: it is unavailable, rejects the device id, or lacks MQTT 3.1.1. See its
 * log.
 */
export const MQTT_REFUSED: i32 = 267;
/** The server's response is not MQTT. Check the port, and whether it needs mqtts:// in place of mqtt://. */
export const MQTT_PROTOCOL: i32 = 268;
/** The TLS handshake failed. Check that the port uses TLS, and the pre-shared key or client certificate. */
export const TLS_FAILED: i32 = 269;
/** The broker's certificate has expired or is not valid yet. Renew it, or correct the board's clock. */
export const TLS_CERTIFICATE_EXPIRED: i32 = 270;
/**
 * The broker's certificate is not signed by an authority that the board trusts. Give the board the right CA
 * certificate.
 */
export const TLS_CERTIFICATE_UNTRUSTED: i32 = 271;
/** The broker's certificate is for a different host. Connect by a name that the certificate lists. */
export const TLS_CERTIFICATE_NAME: i32 = 272;
/** The broker or the gateway does not allow the device to use a topic. Grant it that topic. */
export const MQTT_TOPIC_REFUSED: i32 = 273;
/**
 * The MQTT settings are invalid. Give URLs like mqtts://host:8883 with one scheme, a site and device id of up
 * to 31 characters, and at most 1,000 bytes of user name and password.
 */
export const MQTT_SETTINGS: i32 = 274;
/**
 * No broker answered until the board left its Wi-Fi network and joined again. If this repeats, check the
 * access point and the signal strength.
 */
export const NETWORK_REJOINED: i32 = 275;
/**
 * No broker answered until the board restarted its radio. If this repeats, check the board's power supply.
 */
export const RADIO_RESTARTED: i32 = 276;
/**
 * The board joined its network only with less transmit power, and keeps that. Its antenna or its power supply
 * may be poor.
 */
export const RADIO_POWER_LOWERED: i32 = 277;
/** A message arrived before the device's hello handshake, so the gateway requested a new handshake. */
export const SESSION_UNKNOWN: i32 = 300;
/** A message arrived out of order, so the gateway asked the device to resend the missing ones. */
export const SEQUENCE_GAP: i32 = 301;
/**
 * A device reported that it dropped a range of messages, but the gateway has already stored some of them. The
 * report is refused, so that stored messages are not counted as lost.
 */
export const DROP_OVERLAP: i32 = 302;
/** A message is from an earlier boot of the device, which has since restarted. */
export const BOOT_STALE: i32 = 303;
/** A device id must match [a-z0-9][a-z0-9-]{0,30} and not be `bridge`. */
export const DEVICE_ID_INVALID: i32 = 304;
/** No device with that id has connected to this gateway. */
export const DEVICE_UNKNOWN: i32 = 305;
/**
 * This node does not own the device. If the error names no other owner, a takeover is under way: try again
 * soon.
 */
export const DEVICE_ELSEWHERE: i32 = 320;
/**
 * The device restarted or lost track of the command, or the node that owns it did not answer. The device may
 * have run the command, so the gateway does not resend it. Check the device before you send it again.
 */
export const COMMAND_OUTCOME_UNKNOWN: i32 = 321;
/**
 * The idempotency key was already used for a different command to this device; use a new key for each
 * command.
 */
export const IDEMPOTENCY_KEY_REUSED: i32 = 322;
/**
 * A different board now uses this device id. If you did not replace the board, check which board is connected
 * to which port.
 */
export const BOARD_REPLACED: i32 = 323;
/**
 * A known board is connected to a different serial port than the configuration says. It keeps its id and
 * history; correct the ports in the configuration.
 */
export const BOARD_MOVED: i32 = 324;
/**
 * Two boards report the same chip ID, so the gateway can tell them apart only by serial port. Use
 * /dev/serial/by-path names for those ports.
 */
export const CHIP_ID_TWICE: i32 = 325;
/** A client published to a topic that belongs to another device. */
export const TOPIC_FOREIGN: i32 = 306;
/** A topic does not follow tardi/<site>/<device>/<channel>. */
export const TOPIC_INVALID: i32 = 307;
/** A queue is full; the sender should try again later. */
export const QUEUE_FULL: i32 = 308;
/**
 * The device did not respond in time. It will not start the command now, but may already have run it. Retry
 * with the same idempotency key, so that it runs at most once.
 */
export const COMMAND_TIMEOUT: i32 = 309;
/** The device answered a command with an error. */
export const COMMAND_REJECTED: i32 = 310;
/** A shadow value must be a boolean, a finite number or a short string. */
export const SHADOW_INVALID: i32 = 311;
/** The shadow has changed since you read it; read it again and retry. */
export const SHADOW_VERSION: i32 = 312;
/** A request does not match its schema. */
export const REQUEST_INVALID: i32 = 313;
/** The gateway does not know this type of request. */
export const REQUEST_UNKNOWN: i32 = 314;
/** A device lost power and may have lost unacknowledged readings; the possible gap is recorded. */
export const POSSIBLE_GAP: i32 = 315;
/** The gateway has reached its maximum number of devices; remove some, or raise limits.devices. */
export const DEVICE_LIMIT: i32 = 316;
/** The upstream broker is not accepting messages; they wait in the log until it does. */
export const FORWARD_BLOCKED: i32 = 317;
/** A payload is larger than the limit for its topic. */
export const PAYLOAD_OVERSIZE: i32 = 318;
/**
 * A device sent an inconsistent histogram, which is kept in the log but left out of statistics. Update the
 * device's firmware.
 */
export const HISTOGRAM_INVALID: i32 = 319;
/** A third-party device sent a payload that is not text, JSON or CBOR. */
export const PAYLOAD_UNREADABLE: i32 = 326;
/**
 * The gateway could not store readings, or a board has dropped messages, changes of a state or a recording.
 * The alert names the device, the count and the cause, and for a board also the period.
 */
export const READINGS_DISCARDED: i32 = 360;
/** The OpenTelemetry (OTLP) receiver does not accept the data, so the data is dropped. */
export const OTLP_FAILED: i32 = 327;
/** A part of the log that was already safely on disk is damaged; restore a backup. */
export const LOG_CORRUPT: i32 = 400;
/** An incomplete write was removed from the end of the log at start-up; no acknowledged data was lost. */
export const LOG_TORN_TAIL: i32 = 401;
/** Another process is using this data folder; stop it or choose another folder. */
export const LOG_LOCKED: i32 = 402;
/** The disk is full, so no messages are acknowledged. Free some disk space. */
export const DISK_FULL: i32 = 403;
/** Flushing data to disk failed, so recent writes may be lost. The process exits; check the disk. */
export const DISK_SYNC: i32 = 404;
/** Reading from or writing to the disk failed. */
export const DISK_IO: i32 = 405;
/** The data folder has a format that this version cannot read; upgrade Tardigrade or restore a backup. */
export const FORMAT_VERSION: i32 = 406;
/** The state store is unreadable; it is rebuilt from the log. */
export const STATE_CORRUPT: i32 = 407;
/** A record is too large for a log segment. */
export const RECORD_OVERSIZE: i32 = 408;
/** The backup file is damaged or not a backup. */
export const BACKUP_INVALID: i32 = 409;
/** A damaged part of the log was skipped; the rest is intact. Check the disk. */
export const LOG_DAMAGED: i32 = 410;
/**
 * No other node is replicating this node's data, so new readings are on one disk only. Check the other nodes.
 */
export const ONE_COPY: i32 = 411;
/**
 * Two nodes of the site have different readings, and the difference cannot be repaired automatically. Check
 * their clocks and disks.
 */
export const HISTORY_DIFFERS: i32 = 420;
/**
 * The disk is nearly full, so the gateway keeps less log or history than its settings ask for. Free some disk
 * space.
 */
export const HISTORY_SHORTENED: i32 = 421;
/**
 * The store no longer keeps changes back to that revision; read the keys again, and watch from the revision
 * of that read.
 */
export const KV_COMPACTED: i32 = 440;
/**
 * A watch was closed because it read its events too slowly; watch again from the revision that the error
 * gives.
 */
export const KV_WATCH_SLOW: i32 = 441;
/** This node has reached its maximum number of watchers; close one, or watch on another node. */
export const KV_WATCHERS_FULL: i32 = 442;
/**
 * A snapshot of the key-value store is truncated, damaged or incompatible, so it was not loaded. Fetch it
 * again.
 */
export const KV_SNAPSHOT: i32 = 443;
/** Keys that begin with $ are reserved for the key-value store itself; choose another key. */
export const KV_RESERVED: i32 = 444;
/**
 * The key-value store rejected a command, because its lease has expired or a limit of the store was reached.
 */
export const KV_REFUSED: i32 = 445;
/**
 * The client's session has expired, so the store cannot tell whether the command was applied; read the key to
 * find out.
 */
export const KV_SESSION_EXPIRED: i32 = 446;
/** The configuration does not match its schema. */
export const CONFIG_INVALID: i32 = 500;
/** Another process listens on this port; stop it or choose another port. */
export const PORT_IN_USE: i32 = 501;
/** To listen on an address other than localhost, first set up authentication. */
export const AUTH_REQUIRED: i32 = 502;
/** The MQTT broker is unreachable; the connection will be retried. */
export const BROKER_UNREACHABLE: i32 = 503;
/** The request carries no valid token. */
export const UNAUTHORIZED: i32 = 504;
/** The requested item does not exist. */
export const NOT_FOUND: i32 = 505;
/** A file cannot be read. */
export const FILE_UNREADABLE: i32 = 506;
/** An optional package is needed for this; install it. */
export const DEPENDENCY_MISSING: i32 = 507;
/** This is a bug in Tardigrade; please report it with the log. */
export const INTERNAL: i32 = 508;
/** Tardigrade's WebAssembly core crashed and was restarted. */
export const CORE_TRAP: i32 = 509;
/** No gateway responds at this address; start one, or give another address. */
export const GATEWAY_UNREACHABLE: i32 = 510;
/** The role of this user or token does not allow the action. */
export const FORBIDDEN: i32 = 511;
/** The file of users, tokens and devices is damaged; restore it from a backup or remove it. */
export const ACCESS_INVALID: i32 = 512;
/**
 * The other side reported an error that this version does not know; update this side. The error's name and
 * number are preserved.
 */
export const ERROR_UNKNOWN: i32 = 513;
/** The other side of a connection is unreachable; the connection will be retried. */
export const CONNECTION_FAILED: i32 = 520;
/**
 * Firmware on an emulated board did something that would fail on a real chip; the message gives the address
 * and program counter.
 */
export const BOARD_STRICT: i32 = 530;
/** The board's flash begins with no valid second-stage boot loader; flash an image. */
export const BOARD_NO_BOOT: i32 = 531;
/** A UF2 file is incomplete, for a different board, or not in UF2 format; nothing was flashed. */
export const UF2_INVALID: i32 = 532;
/**
 * A serial port cannot be opened; check the cable, path and permissions, and whether another program is using
 * it.
 */
export const SERIAL_OPEN: i32 = 540;
/** A serial port disappeared; it will be reopened when it returns. */
export const SERIAL_LOST: i32 = 541;
/** No complete frame arrived on a serial port for too long, so the port is reopened. */
export const SERIAL_SILENT: i32 = 542;
/** The machine's serial ports cannot be listed. */
export const SERIAL_LIST: i32 = 543;
/**
 * A plugin is too large, or is not a WebAssembly component with the plugin interface; the message gives
 * details.
 */
export const PLUGIN_INVALID: i32 = 550;
/** A plugin crashed on a message, so that message was skipped. */
export const PLUGIN_TRAP: i32 = 551;
/** A plugin took too long for a message, so it was restarted and that message was skipped. */
export const PLUGIN_TIMEOUT: i32 = 552;
/** A plugin exceeded its memory limit, so that message was skipped. */
export const PLUGIN_MEMORY: i32 = 553;
/**
 * A plugin returned something other than a valid reading, report or MQTT message, so that message was
 * skipped.
 */
export const PLUGIN_OUTPUT: i32 = 554;
/**
 * The device on a serial port does not respond to Firmata; flash StandardFirmata, or correct the baud rate.
 */
export const FIRMATA_HANDSHAKE: i32 = 545;
/**
 * A Firmata component is configured on a pin that does not support it; the other components still work.
 * Correct the pin in the configuration.
 */
export const FIRMATA_COMPONENT: i32 = 546;
/** A Firmata board sent unreadable data, which was skipped. */
export const FIRMATA_DATA: i32 = 547;
/**
 * The serial port or TCP connection of a Modbus device cannot be opened, or has ended. Check the adapter or
 * the address.
 */
export const MODBUS_CONNECTION: i32 = 570;
/**
 * A Modbus device does not answer. Check its power and wiring, its unit id, and the line's baud rate and
 * parity.
 */
export const MODBUS_SILENT: i32 = 571;
/**
 * A Modbus device answered with an exception, or did not keep a written value. Compare the register map with
 * its manual.
 */
export const MODBUS_REFUSED: i32 = 572;
/**
 * A Modbus device's values are not stored, because its register map or the site's configuration does not fit
 * it.
 */
export const MODBUS_MAP: i32 = 573;
/** A plugin could not decode a message; the error gives the plugin's reason. */
export const PLUGIN_REFUSED: i32 = 555;
/** A plugin failed repeatedly and is disabled; it will be tried again later, or when the gateway restarts. */
export const PLUGIN_ISOLATED: i32 = 556;
/** The boot loader's USB drive is missing, belongs to a different board, or is not writable. */
export const FLASH_DRIVE: i32 = 544;
/** A firmware image does not fit the board, or the boot loader rejected it. */
export const FLASH_FAILED: i32 = 548;
/** A rollout was paused or rolled back automatically; `tardi rollout` shows why. */
export const ROLLOUT_STOPPED: i32 = 549;
/** The board has no enrolment key; flash it with --enrol, or list it in enrolment.except. */
export const ENROLMENT_NEEDED: i32 = 576;
/** The board is waiting to be accepted with `tardi enrol accept`. */
export const ENROLMENT_WAITING: i32 = 577;
/** The board is revoked, or enrolled under another name; see `tardi enrol`. */
export const ENROLMENT_REFUSED: i32 = 578;
/**
 * The board is enrolled with a different site key; restore the original enrolment.token, or flash the board
 * again.
 */
export const ENROLLED_ELSEWHERE: i32 = 579;
/** A message claimed to come from an enrolled board but failed authentication, so it was dropped. */
export const MESSAGE_FORGED: i32 = 589;
/** A scheduled backup failed; check that the backup folder exists and has free space. */
export const BACKUP_FAILED: i32 = 559;
/**
 * A server certificate, its key or its CA file cannot be used; the message says which file and what to do.
 */
export const CERTIFICATE_INVALID: i32 = 560;
/** A server certificate expires soon. Renew it; the gateway reloads the files automatically. */
export const CERTIFICATE_EXPIRING: i32 = 561;
/**
 * A server certificate has expired, so clients refuse to connect. Renew it; the gateway reloads the files
 * automatically.
 */
export const CERTIFICATE_EXPIRED: i32 = 562;
/**
 * The audit log has reached its size limit, but old entries are kept because they have not been exported.
 * Export them, or raise audit.maxMb.
 */
export const AUDIT_FULL: i32 = 563;
/**
 * The gateway rolled back a change of settings because it did not run properly with it; the message gives the
 * cause. Correct the change, or confirm the old settings with `tardi config rollback`.
 */
export const CONFIG_TAKEN_BACK: i32 = 564;
/**
 * A part of tardigrade.yaml is not in force, because it was also changed on the gateway. Run `tardi config
 * diff` to see both sides.
 */
export const CONFIG_CONFLICT: i32 = 588;
/** The app does not compile; the compiler's messages show where. */
export const BUILD_FAILED: i32 = 600;
/**
 * A function uses a variable of an enclosing function, which firmware does not support; make that variable a
 * top-level `let`.
 */
export const BUILD_CLOSURE: i32 = 601;
/** A callback allocates memory; create objects in setup() and reuse them. */
export const BUILD_ALLOCATION: i32 = 602;
/** The app imports a module that is not available in firmware. */
export const BUILD_IMPORT: i32 = 603;
/** The app uses a type that does not exist in AssemblyScript. */
export const BUILD_TYPE: i32 = 604;
/** The app uses a capability that is not listed in its app.json. */
export const BUILD_CAPABILITY: i32 = 605;
/** The board type is unknown. */
export const BUILD_BOARD: i32 = 606;
/** The app is too large for the board. */
export const BUILD_SIZE: i32 = 607;
/** The app's app.json is missing or invalid. */
export const BUILD_MANIFEST: i32 = 608;
/** The board refuses something that the app declares; the message shows the line. */
export const BUILD_DECLARATION: i32 = 609;
/** The file is not an Ed25519 key; create one with `tardi key new`. */
export const KEY_INVALID: i32 = 610;
/** The file is not a release; create one with `tardi release`. */
export const RELEASE_INVALID: i32 = 611;
/** An image of the release is not the one that its author has signed; make the release again. */
export const RELEASE_DIFFERS: i32 = 612;
/** The recording is damaged, or belongs to another release. */
export const RECORDING_INVALID: i32 = 613;
/** The replay has done something else than the board did. */
export const REPLAY_DIFFERS: i32 = 614;
/**
 * A test has measured more energy or traffic than the budget in wiring.yaml allows; the message lists the
 * causes.
 */
export const OVER_BUDGET: i32 = 615;
/** The circuit breaker is open; the call was not made. */
export const BREAKER_OPEN: i32 = 700;
/** Every attempt failed. */
export const RETRIES_EXHAUSTED: i32 = 701;
/** The rate limit was exceeded; retry after the given time. */
export const RATE_LIMITED: i32 = 702;
/** The call did not finish in time. */
export const TIMED_OUT: i32 = 703;
/** A timestamp was rejected because the sender's clock is further ahead than the allowed drift. */
export const CLOCK_DRIFT: i32 = 704;
/** The maximum number of calls is running and the queue is full; try again later. */
export const BULKHEAD_FULL: i32 = 705;
/** The call was dropped from the queue to make space for one of higher priority; try again later. */
export const LOAD_SHED: i32 = 706;
/** The retry budget is used up, so the failed call was not retried. */
export const RETRY_BUDGET: i32 = 707;
/** The call was not made, because the service rejected most recent calls. */
export const THROTTLED: i32 = 708;
/** The policy has been closed; create a new one. */
export const POLICY_CLOSED: i32 = 709;
/** The call failed and no fallback had a value. */
export const NO_FALLBACK: i32 = 710;
/** The call returned a result that counts as a failure. */
export const ANSWER_FAILED: i32 = 711;
/** A structure in shared memory is full; wait for free space, or make it larger. */
export const SHARED_FULL: i32 = 800;
/** A structure in shared memory is empty. */
export const SHARED_EMPTY: i32 = 801;
/**
 * Another thread is in the middle of an operation; try again, and if this persists, check that the thread is
 * still running.
 */
export const SHARED_STALLED: i32 = 802;
/** The other thread closed the shared structure, so nothing more can be sent or received. */
export const SHARED_CLOSED: i32 = 803;
/**
 * The other thread exited without closing the shared structure; data that it had not yet published is lost.
 */
export const SHARED_PEER_GONE: i32 = 804;
/** The map has no such key. */
export const SHARED_KEY_ABSENT: i32 = 805;
/** The cluster has no known leader; try again after the next election. */
export const RAFT_NO_LEADER: i32 = 900;
/** This node is not the leader; send the request to the leader that its status names. */
export const RAFT_NOT_LEADER: i32 = 901;
/** The leader is new and has committed nothing in its term yet; try again in a moment. */
export const RAFT_NOT_READY: i32 = 902;
/**
 * The Raft log is full until it is compacted; try again, and check that a majority of nodes can still write
 * to disk.
 */
export const RAFT_LOG_FULL: i32 = 903;
/** Leadership is being transferred; try the new leader in a moment. */
export const RAFT_TRANSFERRING: i32 = 904;
/** Another membership change is in progress; wait until it is committed. */
export const RAFT_CHANGE_PENDING: i32 = 905;
/**
 * The node cannot tell whether the command was applied; retry it in the same session with the same sequence
 * number.
 */
export const RAFT_OUTCOME_UNKNOWN: i32 = 907;
/**
 * The node's state is too old to be rebuilt from its compacted log; remove the node, and add it again with a
 * new id and an empty folder.
 */
export const RAFT_STATE_LOST: i32 = 908;
/** This node has stopped taking part in the cluster; check its log and restart it. */
export const RAFT_STOPPED: i32 = 909;
/** The node received data that is not a message of this cluster; check what else connects to this port. */
export const RAFT_MESSAGE: i32 = 906;
/** The node at this address belongs to another cluster; correct the address or the cluster's id. */
export const CLUSTER_FOREIGN: i32 = 910;
/** The node at this address has a different id than the configuration says; correct the address or the id. */
export const NODE_FOREIGN: i32 = 911;
/** Another node uses a different version of the cluster protocol; update the older node. */
export const PEER_VERSION: i32 = 912;
/**
 * A connection between nodes did not start with a valid handshake; the other side probably uses a different
 * protocol.
 */
export const PEER_HELLO: i32 = 913;
/** This node has reached its limit of connections from other nodes; connect again later. */
export const PEER_LIMIT: i32 = 914;
/**
 * Nodes without authentication can listen only on localhost; use 127.0.0.1 or ::1, or join the nodes with
 * `tardi cluster invite`.
 */
export const PEER_LOOPBACK: i32 = 915;
/**
 * The node has lost its stored Raft votes and log; remove it from the cluster, and add it again with a new id
 * and an empty folder.
 */
export const NODE_REPLACED: i32 = 916;
/**
 * The invitation is already used, more than a day old, or for another site; run `tardi cluster invite` again
 * on a running node.
 */
export const INVITATION_INVALID: i32 = 917;
/**
 * This node's site membership is damaged or no longer valid; restore it from a backup, or remove its folder
 * and join the site again.
 */
export const MEMBER_INVALID: i32 = 918;
/**
 * A gateway with this id is already running, or its lease has not expired yet; give each gateway a unique id.
 */
export const MEMBER_TAKEN: i32 = 920;
/**
 * A lock expired while it was held, and another client may now hold it; stop the work and acquire the lock
 * again.
 */
export const LOCK_LOST: i32 = 921;
/** Too few members responded to a replicated read or write, which may still take effect; try again. */
export const QUORUM_MISSED: i32 = 930;

export const SEVERITY_INFO: u32 = 0;
export const SEVERITY_WARNING: u32 = 1;
export const SEVERITY_ERROR: u32 = 2;
export const SEVERITY_CRITICAL: u32 = 3;
export const SEVERITY_FATAL: u32 = 4;

export const CATEGORY_CODEC: u32 = 0;
export const CATEGORY_DEVICE: u32 = 1;
export const CATEGORY_GATEWAY: u32 = 2;
export const CATEGORY_STORE: u32 = 3;
export const CATEGORY_HOST: u32 = 4;
export const CATEGORY_BUILD: u32 = 5;
export const CATEGORY_POLICY: u32 = 6;
export const CATEGORY_CONCURRENCY: u32 = 7;
export const CATEGORY_CLUSTER: u32 = 8;
export const CATEGORY_COUNT: u32 = 9;

export const RECOVERY_RETRY: u32 = 0;
export const RECOVERY_FALLBACK: u32 = 1;
export const RECOVERY_RESTART: u32 = 2;
export const RECOVERY_ISOLATE: u32 = 3;
export const RECOVERY_DEGRADE: u32 = 4;
export const RECOVERY_ESCALATE: u32 = 5;
export const RECOVERY_IGNORE: u32 = 6;

export const CODE_COUNT: i32 = 261;

/**
 * Numbers rise: number << 6 | severity << 3 | recovery. Inside a function, so that the table is in no image
 * that does not ask.
 */
export function codeRows(): usize {
  return memory.data<u16>([
    0x190e, 0x194e, 0x198e, 0x19ce, 0x1a0e, 0x1b8e, 0x1bce, 0x1c0e,
    0x1c4e, 0x1c8e, 0x1cce, 0x1d0e, 0x1d4e, 0x1d8e, 0x1e0e, 0x1e4e,
    0x1e8e, 0x1ece, 0x208e, 0x3215, 0x3252, 0x3295, 0x32d6, 0x3315,
    0x334c, 0x339a, 0x33ce, 0x340e, 0x3456, 0x348e, 0x34ce, 0x3500,
    0x355a, 0x358e, 0x35da, 0x361b, 0x3646, 0x368e, 0x36d5, 0x370e,
    0x3756, 0x3790, 0x37d0, 0x3816, 0x3850, 0x3888, 0x38d0, 0x3910,
    0x394c, 0x3986, 0x39d5, 0x3a10, 0x3a55, 0x3a8e, 0x3ace, 0x3b4e,
    0x3b9a, 0x3bda, 0x3c0d, 0x3c4d, 0x3c8d, 0x3ccd, 0x3d0d, 0x3d4d,
    0x3d8d, 0x3dcd, 0x3e0d, 0x3e4d, 0x3e8d, 0x3ecd, 0x3f0d, 0x3f4d,
    0x3f8d, 0x3fcd, 0x400d, 0x404d, 0x4086, 0x4108, 0x4148, 0x4188,
    0x41c8, 0x4208, 0x4248, 0x4288, 0x42c8, 0x4308, 0x4348, 0x4388,
    0x43c8, 0x4408, 0x4448, 0x4488, 0x44c8, 0x4508, 0x4548, 0x4795,
    0x47d4, 0x488e, 0x48cd, 0x490d, 0x4955, 0x498d, 0x4a5a, 0x4a86,
    0x4b00, 0x4b48, 0x4b96, 0x4bce, 0x4c0e, 0x4c4e, 0x4c93, 0x4cce,
    0x4d08, 0x4d48, 0x4d8e, 0x4dce, 0x4e08, 0x4e4e, 0x4e8e, 0x4ece,
    0x4f13, 0x4f48, 0x4f8e, 0x4fce, 0x500d, 0x504d, 0x508e, 0x50c6,
    0x5106, 0x514e, 0x518e, 0x51c8, 0x5a0e, 0x6425, 0x644e, 0x64a5,
    0x64dc, 0x6522, 0x6558, 0x65a5, 0x65d1, 0x6616, 0x6655, 0x6694,
    0x66cc, 0x6914, 0x694c, 0x6e09, 0x6e48, 0x6e88, 0x6ed0, 0x6f16,
    0x6f56, 0x6f95, 0x7d25, 0x7d65, 0x7da5, 0x7dd0, 0x7e0e, 0x7e4e,
    0x7e95, 0x7ed5, 0x7f15, 0x7f5a, 0x7f90, 0x7fce, 0x8025, 0x8055,
    0x8208, 0x8495, 0x84d5, 0x8516, 0x8708, 0x8748, 0x8788, 0x87d5,
    0x8815, 0x8848, 0x8895, 0x88ce, 0x8915, 0x894d, 0x8995, 0x89ca,
    0x8a0a, 0x8a4a, 0x8a8e, 0x8ace, 0x8b1b, 0x8bcd, 0x8c15, 0x8c4d,
    0x8c95, 0x8ccd, 0x8d15, 0x8e88, 0x8ec8, 0x8f0d, 0x8f55, 0x900d,
    0x904d, 0x908d, 0x90cd, 0x930d, 0x934d, 0x9615, 0x9655, 0x9695,
    0x96d5, 0x9715, 0x9755, 0x9795, 0x97d5, 0x9815, 0x9855, 0x9895,
    0x98d5, 0x9915, 0x9955, 0x9995, 0x99d5, 0xaf09, 0xaf49, 0xaf89,
    0xafc9, 0xb009, 0xb049, 0xb089, 0xb0c9, 0xb109, 0xb149, 0xb189,
    0xb1c9, 0xc808, 0xc848, 0xc888, 0xc8c8, 0xc908, 0xc948, 0xe108,
    0xe148, 0xe188, 0xe1c8, 0xe208, 0xe248, 0xe288, 0xe2c8, 0xe315,
    0xe352, 0xe395, 0xe3d5, 0xe415, 0xe456, 0xe490, 0xe4d5, 0xe515,
    0xe555, 0xe595, 0xe608, 0xe648, 0xe888,
  ]);
}
