// Generated from protocols/table.ts by `npm run generate`. Do not edit.

/** A shadow's, event's or command's value. */
export type Value = boolean | number | string;

export const KINDS = {
  hello: 1,
  welcome: 2,
  helloRequest: 3,
  telemetry: 4,
  event: 5,
  log: 6,
  error: 7,
  drop: 8,
  pinStatus: 9,
  shadow: 10,
  command: 11,
  commandResult: 12,
  durableAck: 13,
  linkReceipt: 14,
  hold: 18,
  resources: 19,
  update: 20,
  updateStatus: 21,
  handshake: 22,
  sealed: 23,
  topic: 24,
  backlog: 25,
  commandProgress: 26,
  appData: 27,
  sleep: 28,
  shortHello: 29,
} as const;

export type Kind = keyof typeof KINDS;

/** Opens a session. It identifies the device, its current boot, and the oldest message in its outbox. (up) */
export interface Hello {
  readonly kind: "hello";
  /** Major version of the protocol, or LARGE_TABLES_MAJOR; the gateway refuses any other. */
  readonly major: number;
  /** Protocol minor version. */
  readonly minor: number;
  /** Boot counter, one higher at each boot. */
  readonly boot: number;
  /** Number of the session. Each hello has a new one, and the gateway repeats it in its welcome message. */
  readonly session: number;
  /** Microseconds since boot at the moment of this hello. */
  readonly uptimeUs: number;
  /** Boot counter of the oldest message in the outbox, or the current one if the outbox is empty. */
  readonly oldestBoot: number;
  /** Sequence number of the oldest message in the outbox, or the next number if the outbox is empty. */
  readonly oldestSeq: number;
  /** Board definition's name. */
  readonly board: string;
  /** App's name. */
  readonly app: string;
  /** App's version. */
  readonly version: string;
  /** Why the device booted; index into RESET_REASONS, or a later reason. */
  readonly reason: number;
  /** Bit set of CAPABILITIES that the app declares. */
  readonly capabilities: number;
  /** The app's metrics. A reading refers to its metric by its index in this list. */
  readonly metrics: readonly {
    /** Metric name. */
    readonly name: string;
    /** Unit, UCUM style. */
    readonly unit: string;
  }[];
  /** Commands that the app handles. */
  readonly commands: readonly {
    /** Command name. */
    readonly name: string;
  }[];
  /** An earlier boot whose unacknowledged messages were lost in a power cut. */
  readonly lostBoot?: number;
  /** Highest sequence number that the device may have used in the boot that lost power. */
  readonly lostTo?: number;
  /** Why the app is stopped, as a number from ERRORS; absent while it runs. */
  readonly stopped?: number;
  /** Factory-set ID of the board's chip; absent if it has none. */
  readonly chipId?: bigint;
  /** Display name of the device. Boards omit it. */
  readonly label?: string;
  /**
   * Arguments that the app declares. A command with declared arguments accepts no others. Absent if there are
   * none, or if the hello has no space for them.
   */
  readonly arguments?: readonly {
    /** Index into commands. */
    readonly command: number;
    /** Argument's name. */
    readonly name: string;
    /** Smallest value. */
    readonly low: number;
    /** Largest value. */
    readonly high: number;
  }[];
  /** Bit set of the arguments that are strings; low and high limit their length in bytes. */
  readonly textArguments?: number;
  /** Random number that is stored with the boot counter. It changes when the flash is erased. */
  readonly journalId?: number;
  /**
   * Says which of the last 32 boots began after a power cut, with the bit boot % 32 for each. It comes only
   * with lostBoot.
   */
  readonly powerCuts?: number;
  /**
   * Only a component has it. It lists the functions and events of its C program, as
   * protocols/host-contract.ts draws them.
   */
  readonly programCalls?: Uint8Array;
}

/** Responds to hello with what is already stored, and how many messages may be in flight. (down) */
export interface Welcome {
  readonly kind: "welcome";
  /** The hello's session. */
  readonly session: number;
  /** 0, or the error code with which the gateway refuses the device. */
  readonly code: number;
  /** Boot counter of the last stored message, or 0 if there is none. */
  readonly boot: number;
  /** Sequence number of the last stored message. */
  readonly seq: number;
  /** Number of messages that the device may send before it must wait for an acknowledgement. */
  readonly window: number;
  /** The gateway's wall clock in milliseconds since 1970, or 0 if it does not know the time. */
  readonly wallMs: number;
  /**
   * The gateway's minor protocol version. A device refuses one below PROTOCOL_MINOR_MIN. A console that
   * stores nothing omits it, and the device then keeps its backlog and its recording.
   */
  readonly minor?: number;
  /** Value that is mixed into the device's trace ids; see protocols/trace.ts. */
  readonly traceSeed?: number;
  /** How many of every 2^24 batches to trace; absent means none. */
  readonly traceShare?: number;
  /** The gateway's hybrid logical clock; the device's later timestamps must be higher. */
  readonly hlc?: bigint;
}

/**
 * Asks the device to send hello, because the gateway has restarted or has no session for a message that it
 * received. (down)
 */
export interface HelloRequest {
  readonly kind: "helloRequest";
  /** The reason, as an error code or 0. */
  readonly code: number;
  /** With 1, the device may answer with `shortHello`. */
  readonly short?: number;
}

/** Carries a batch of readings, a histogram, or a change of a state. (up) */
export interface Telemetry {
  readonly kind: "telemetry";
  /** Boot counter of the device. */
  readonly boot: number;
  /** Number of this message in that boot, from 1. */
  readonly seq: number;
  /** Microseconds since that boot. */
  readonly uptimeUs: number;
  /** Readings, oldest first. */
  readonly readings: readonly {
    /** Index into hello's metrics. */
    readonly metric: number;
    /** Microseconds after the message's uptimeUs. */
    readonly offsetUs: number;
    /** The reading. */
    readonly value: number;
  }[];
  /** The histogram's metric, as an index into hello's metrics. */
  readonly histogramMetric?: number;
  /** Values recorded since the metric's last histogram; host/core/histogram-bytes.ts documents the layout. */
  readonly histogram?: Uint8Array;
  /** For a traced batch, the time from uptimeUs until its first reading was recorded. */
  readonly callbackUs?: number;
  /** For a traced batch, the time from uptimeUs until it was closed. */
  readonly batchUs?: number;
  /** The state that has changed at uptimeUs. Only a board with a backlog sends this, beside its reports. */
  readonly state?: string;
  /** The state's new value. */
  readonly stateValue?: Value;
  /**
   * The device's hybrid logical clock when it created the message; absent until the device has received the
   * time.
   */
  readonly hlc?: bigint;
  /**
   * If the board has skipped changes of the state, their number including this one. 255 stands for more too.
   */
  readonly stateChanges?: number;
  /**
   * Only in the gateway's log, for a message of a backlog: when its boot began, in milliseconds since 1970.
   */
  readonly originMs?: number;
  /** Only in the gateway's log, for a message of a backlog: the backlog's metricNames. */
  readonly metricNames?: Uint8Array;
  /** Only in the gateway's log: the W3C trace context that a third-party device sent. */
  readonly traceparent?: string;
  /** An uptime at most 1.05 s before the first of those changes. */
  readonly stateSinceUs?: number;
}

/** A named event that the app reports. (up) */
export interface Event {
  readonly kind: "event";
  /** Boot counter of the device. */
  readonly boot: number;
  /** Number of this message in that boot, from 1. */
  readonly seq: number;
  /** Microseconds since that boot. */
  readonly uptimeUs: number;
  /** Event name. */
  readonly name: string;
  /** Index into SEVERITIES. */
  readonly severity: number;
  /** Data that accompanies the event. */
  readonly value?: Value;
  /**
   * The device's hybrid logical clock when it created the message; absent until the device has received the
   * time.
   */
  readonly hlc?: bigint;
  /**
   * Only in the gateway's log, for a message of a backlog: when its boot began, in milliseconds since 1970.
   */
  readonly originMs?: number;
  /** Only in the gateway's log: the W3C trace context that a third-party device sent. */
  readonly traceparent?: string;
}

/** A line of the device's log. (up) */
export interface Log {
  readonly kind: "log";
  /** Boot counter of the device. */
  readonly boot: number;
  /** Number of this message in that boot, from 1. */
  readonly seq: number;
  /** Microseconds since that boot. */
  readonly uptimeUs: number;
  /** Index into LOG_LEVELS. */
  readonly level: number;
  /** The line. */
  readonly text: string;
  /**
   * The device's hybrid logical clock when it created the message; absent until the device has received the
   * time.
   */
  readonly hlc?: bigint;
  /**
   * Only in the gateway's log, for a message of a backlog: when its boot began, in milliseconds since 1970.
   */
  readonly originMs?: number;
}

/** An error record of the device. (up) */
export interface Error {
  readonly kind: "error";
  /** Boot counter of the device. */
  readonly boot: number;
  /** Number of this message in that boot, from 1. */
  readonly seq: number;
  /** Microseconds since that boot. */
  readonly uptimeUs: number;
  /** Number from ERRORS. */
  readonly code: number;
  /** Index into SEVERITIES. */
  readonly severity: number;
  /** Part of the firmware in which the error occurred. */
  readonly component: string;
  /** The operation that failed. */
  readonly operation?: string;
  /** An additional number, such as an address. */
  readonly detail?: number;
  /** Number of occurrences since boot. */
  readonly count: number;
  /** W3C trace id. */
  readonly trace?: Uint8Array;
  /**
   * The device's hybrid logical clock when it created the message; absent until the device has received the
   * time.
   */
  readonly hlc?: bigint;
  /** The crash log: errors of the boot before this one, newest first. */
  readonly before?: readonly {
    /** Number from ERRORS. */
    readonly code: number;
    /** Part of the firmware in which the error occurred; empty if the crash log has not kept it. */
    readonly component: string;
    /** Number of occurrences in that boot. */
    readonly count: number;
    /** Microseconds since that boot; 0 when the time is not known any more. */
    readonly uptimeUs: number;
    /** An additional number, or 0 for none. */
    readonly detail: number;
  }[];
  /**
   * Only in the gateway's log, for a message of a backlog: when its boot began, in milliseconds since 1970.
   */
  readonly originMs?: number;
  /**
   * For APP_TRAP, RESTARTED and EARLIER_CRASH: the callback, the callers and the release, or the fault of a C
   * program (crash-note.ts).
   */
  readonly crash?: Uint8Array;
}

/**
 * Stands in for messages that were dropped from a full outbox. It has the sequence number of the last of
 * them. For what a board has dropped from its flash, it has a number of its own. (up)
 */
export interface Drop {
  readonly kind: "drop";
  /** Boot counter of the device. */
  readonly boot: number;
  /** Number of this message in that boot, from 1. */
  readonly seq: number;
  /** Microseconds since that boot. */
  readonly uptimeUs: number;
  /** First dropped sequence number; `seq` is the last. */
  readonly from: number;
  /** Number of readings in the dropped messages. */
  readonly readings: number;
  /**
   * For a full backlog, the time of the first dropped message, in microseconds since 1970. A time before 1980
   * is unknown.
   */
  readonly firstUs?: number;
  /** The same for the last dropped message. */
  readonly lastUs?: number;
  /** For a dropped recording, the boot in which its app crashed. */
  readonly crashBoot?: number;
  /** The uptime of that crash. */
  readonly crashUs?: number;
  /** The readings, events and log lines that found a C program's queue full. */
  readonly refusedCalls?: number;
  /**
   * The device's hybrid logical clock when it created the message; absent until the device has received the
   * time.
   */
  readonly hlc?: bigint;
}

/**
 * State of the pins that the app uses. It has no sequence number, and the newest replaces the others. (up)
 */
export interface PinStatus {
  readonly kind: "pinStatus";
  /** Boot counter of the device. */
  readonly boot: number;
  /** Microseconds since that boot. */
  readonly uptimeUs: number;
  /** Pins in use. */
  readonly pins: readonly {
    /** Pin number of the board. */
    readonly pin: number;
    /** 0 off, 1 input, 2 output, 3 PWM, 4 analog. */
    readonly mode: number;
    /** The pin's level: 0 or 1 for a digital pin, and otherwise a fraction of full scale. */
    readonly value: number;
  }[];
}

/**
 * Carries desired values to the device, or the whole reported state to the gateway. The gateway sends only
 * the values that are to change, and the device keeps the others. It has no sequence number. (both)
 */
export interface Shadow {
  readonly kind: "shadow";
  /** 0 desired, 1 reported. */
  readonly role: number;
  /**
   * In a message from the gateway, the version of the desired state. In a message from the device, the last
   * version that the app has applied since it started, or 0.
   */
  readonly version: number;
  /** Names and values. */
  readonly entries: readonly {
    /** Name. */
    readonly key: string;
    /** A boolean, a number or a string. */
    readonly value: Value;
  }[];
  /** What the reported entries mean and accept; protocols/state-descriptions.ts documents the layout. */
  readonly descriptions?: Uint8Array;
  /**
   * Values that desired entries take later, by the device's own clock; protocols/shadow-times.ts documents
   * the layout.
   */
  readonly timers?: Uint8Array;
  /**
   * When the app itself changed reported entries, or after when such a change outranks a desired entry;
   * protocols/shadow-times.ts documents the layout.
   */
  readonly changes?: Uint8Array;
  /**
   * Which reported entries were kept or are about to change, and what the app has to offer;
   * protocols/app-data.ts documents the layout.
   */
  readonly facts?: Uint8Array;
  /**
   * The sender's hybrid logical timestamp. It is omitted if the shadow leaves no space for it in the message.
   */
  readonly hlc?: bigint;
  /**
   * The values of an app with large tables, in place of its entries; protocols/large-tables.ts documents the
   * layout.
   */
  readonly values?: Uint8Array;
}

/**
 * Asks the app to do something once. The gateway repeats it with the same id until it is answered or times
 * out. (down)
 */
export interface Command {
  readonly kind: "command";
  /** The gateway's id for the command; a device answers a repeated id without running the command again. */
  readonly id: number;
  /** Command name. */
  readonly name: string;
  /** Arguments. */
  readonly args: readonly {
    /** Name. */
    readonly key: string;
    /** A boolean, a number or a string. */
    readonly value: Value;
  }[];
  /** The only boot in which the command may start; if absent, it may start at any time. */
  readonly boot?: number;
  /** Uptime in that boot after which the command must not start. */
  readonly untilUs?: number;
  /**
   * For a repeated command, the device's uptime when the command was first sent. If the device has forgotten
   * any command result since then, it does not start the command, because it may have run it already.
   */
  readonly sinceUs?: number;
  /** The gateway's hybrid logical clock; the device's later timestamps must be higher. */
  readonly hlc?: bigint;
}

/** Answers a command. (up) */
export interface CommandResult {
  readonly kind: "commandResult";
  /** The command's id. */
  readonly id: number;
  /** 0, or a number from ERRORS. */
  readonly code: number;
  /** The handler's return value, or with COMMAND_EXPIRED the device's uptime in microseconds. */
  readonly result?: Value;
  /**
   * The device's hybrid logical clock when it created the message; absent until the device has received the
   * time.
   */
  readonly hlc?: bigint;
}

/**
 * Acknowledges that all messages of this boot up to seq are on disk, so the device may discard them. (down)
 */
export interface DurableAck {
  readonly kind: "durableAck";
  /** Boot counter. */
  readonly boot: number;
  /** Cumulative sequence number. */
  readonly seq: number;
  /** True if a message is missing, so the device must resend from seq + 1. */
  readonly resend?: boolean;
  /** The gateway's wall clock, as in welcome. It is sent occasionally, because a device's clock drifts. */
  readonly wallMs?: number;
}

/**
 * Serial links only: frames received in order, and how many more may come. Travels in a control frame,
 * outside the window. (both)
 */
export interface LinkReceipt {
  readonly kind: "linkReceipt";
  /** Link session that the frame numbers belong to. */
  readonly session: number;
  /** Cumulative frame number. */
  readonly received: number;
  /** Number of further frames that the receiver can accept; 0 while its flash is busy. */
  readonly credits: number;
}

/**
 * Tells the device that the gateway cannot store messages, for example on a full disk. The device keeps its
 * messages, and sends hello after the pause. From version 1.18 it can also answer a hello, and the device
 * goes on reporting its shadow until its next hello. (down)
 */
export interface Hold {
  readonly kind: "hold";
  /** How long the device must wait before it sends hello again. */
  readonly ms: number;
  /** With 1, the device sends each new batch of readings once, and still keeps it. */
  readonly readings?: number;
}

/**
 * Reports the board's resource use a minute after boot, and then every five minutes while it is awake. It has
 * no sequence number. (up)
 */
export interface Resources {
  readonly kind: "resources";
  /** Highest outbox usage since the last report. */
  readonly outboxPermille: number;
  /** The stack's high-water mark since boot. */
  readonly stackUsedBytes?: number;
  /** The stack's size. */
  readonly stackBytes?: number;
  /** CPU busy time since the last report. */
  readonly processorPermille?: number;
  /** Records written to the journal since boot. */
  readonly flashWrites?: number;
  /** Chip temperature, from its uncalibrated internal sensor. */
  readonly temperatureDecikelvin?: number;
  /** Voltage at the board's supply input. */
  readonly supplyMv?: number;
  /** Received signal strength of the board's radio: 67 means -67 dBm. */
  readonly signalMinusDbm?: number;
  /** Calls of periodic timers that were skipped since the app started, if any. */
  readonly missedTimerCalls?: number;
  /** The app's live data at its last garbage collection. */
  readonly heapUsedBytes?: number;
  /** The size of the app's heap, if it has one. */
  readonly heapBytes?: number;
}

/** A step of an update. Each may be repeated, and is answered by updateStatus. (down) */
export interface Update {
  readonly kind: "update";
  /** The gateway's id for the request, never 0. */
  readonly request: number;
  /**
   * 0 queries the status, 1 offers a manifest, 2 sends a chunk of its image, 3 rolls back. 4 sends a first
   * packed chunk, and 5 one that builds on those before (protocols/difference/coder.ts).
   */
  readonly action: number;
  /** The release that the chunk belongs to, or that is to be rolled back. */
  readonly sequence: number;
  /** Offset of the chunk in its image. */
  readonly offset?: number;
  /** Manifest or chunk. */
  readonly bytes?: Uint8Array;
  /** True to update even if the app postpones updates. */
  readonly force?: boolean;
}

/**
 * Reports which release a board runs and which it is receiving. It is sent as a response, after welcome, and
 * at each change of state, and has no sequence number. (up)
 */
export interface UpdateStatus {
  readonly kind: "updateStatus";
  /** The request that it answers, or 0. */
  readonly request: number;
  /**
   * 0 idle, 1 receiving, 2 checking, 3 ready, 4 restarting (the other fields are then meaningless), 5 on
   * trial.
   */
  readonly state: number;
  /** 0, or the error code that stopped the last offer or rollback. */
  readonly code: number;
  /** Sequence number of the release that is being received, or 0. */
  readonly target: number;
  /** Offset of the next chunk that the board needs. */
  readonly offset: number;
  /** Sequence number of the running release, or 0 for the firmware that was flashed. */
  readonly running: number;
  /** CRC-32 of the running release's manifest. */
  readonly manifestCrc: number;
  /** Sequence number of the release that the board can roll back to. */
  readonly previous?: number;
  /** Sequence number of the release that the board last rolled back. */
  readonly failed: number;
  /** Reason for that rollback, or 0 if there has been none since the last offer. */
  readonly failedCode: number;
  /** First bytes of the signing key that the board trusts. */
  readonly keyId: Uint8Array;
  /** How often the loader has repaired a damaged image. */
  readonly repairs?: number;
  /** The highest sequence number that the board has ever confirmed. */
  readonly floor?: number;
  /** CRC-32 of the base in the running slot, or 0 without one. */
  readonly baseCrc?: number;
  /** CRC-32 of the app in that slot, or 0. A board that says it takes packed chunks. */
  readonly appCrc?: number;
}

/**
 * One of the three messages of Noise_XX_25519_ChaChaPoly_SHA512, where a site demands enrolment. The gateway
 * begins; the prologue is the hello. (both)
 */
export interface Handshake {
  readonly kind: "handshake";
  /** The handshake message; the board's carries its one-time code as payload. */
  readonly bytes: Uint8Array;
  /** In a message from the gateway, the session of the hello that it answers. */
  readonly session?: number;
}

/** Wraps another message of at most 1,247 bytes, encrypted with the keys of the last handshake. (both) */
export interface Sealed {
  readonly kind: "sealed";
  /** The encrypted message and its authentication tag. */
  readonly bytes: Uint8Array;
  /** The nonce, which starts at 0; a message is accepted only if its nonce is higher than the last. */
  readonly counter: number;
}

/**
 * Carries a message on one of the app's own MQTT topics, which the gateway relays, or a subscription that
 * lasts until the next hello. It has no sequence number, and is not repeated. (both)
 */
export interface Topic {
  readonly kind: "topic";
  /** 0 publishes, 1 publishes a retained message, 2 subscribes. */
  readonly action: number;
  /** The topic, or the filter of a subscription. */
  readonly topic: string;
  /** The payload; empty for a subscription. */
  readonly payload: Uint8Array;
}

/**
 * Carries a numbered message that the device has kept in flash. From the gateway, it confirms that all of
 * them up to an index are on disk. (both)
 */
export interface Backlog {
  readonly kind: "backlog";
  /** The hello's session. */
  readonly session: number;
  /** Counts the backlog's messages in this session, from 1. */
  readonly index: number;
  /** The encoded message. */
  readonly message?: Uint8Array;
  /**
   * When the message's boot began, in milliseconds since 1970, or 0 if only the gateway knows. If it is
   * absent, the last one applies.
   */
  readonly originMs?: number;
  /**
   * The name and the unit of each metric in that boot, each after its length in one byte. An app with large
   * tables sends the bytes 0 and 4, and a checksum. If it is absent, the last one applies.
   */
  readonly metricNames?: Uint8Array;
}

/**
 * Says that a command is still running. It is sent when the percentage changes, has no sequence number, and
 * is not repeated. (up)
 */
export interface CommandProgress {
  readonly kind: "commandProgress";
  /** The command's id. */
  readonly id: number;
  /** How much of it is done. */
  readonly percent: number;
}

/**
 * Carries what fits no other message between an app and its gateway, such as a list, or the reason for a
 * refusal. It has no sequence number, and the gateway asks again for what it lacks. (both)
 */
export interface AppData {
  readonly kind: "appData";
  /** The contents; protocols/app-data.ts documents the layout. */
  readonly bytes: Uint8Array;
}

/**
 * From the device, it says that the device has sent all that it has, and wants to leave. The device sends it
 * again, with the next number, after it has handled anything from the gateway. The gateway answers the latest
 * one when all is stored and nothing waits for the device. Without an answer, the device leaves 3 s after the
 * gateway's last message. (both)
 */
export interface Sleep {
  readonly kind: "sleep";
  /** Counts the device's requests. The answer repeats it. */
  readonly request: number;
  /**
   * How long from now the device will be away at most. It is absent if the device cannot tell, and in the
   * answer.
   */
  readonly ms?: number;
}

/**
 * Stands for a hello, and for the shadow, pins and update status that would follow its welcome. If the
 * gateway's last copies of those do not have this checksum, it asks for a hello. Boards on a serial line,
 * enrolled boards and apps with large tables do not send it. (up)
 */
export interface ShortHello {
  readonly kind: "shortHello";
  /** As in hello. */
  readonly boot: number;
  /** As in hello. */
  readonly session: number;
  /** As in hello. */
  readonly uptimeUs: number;
  /** As in hello. */
  readonly oldestBoot: number;
  /** As in hello. */
  readonly oldestSeq: number;
  /** CRC-32 of those messages, as protocols/short-hello.ts describes it. */
  readonly checksum: number;
  /** With 1, the device has messages in flash. */
  readonly backlog?: number;
}

export type Message =
  | Hello
  | Welcome
  | HelloRequest
  | Telemetry
  | Event
  | Log
  | Error
  | Drop
  | PinStatus
  | Shadow
  | Command
  | CommandResult
  | DurableAck
  | LinkReceipt
  | Hold
  | Resources
  | Update
  | UpdateStatus
  | Handshake
  | Sealed
  | Topic
  | Backlog
  | CommandProgress
  | AppData
  | Sleep
  | ShortHello;
