/**
 * The four seams: everything that can fail or differ between two runs stands behind one of these interfaces.
 * The real ones live beside this file, the simulated ones in host/simulation/machine. Rooms that a world runs (store,
 * gateway, observe) take them by constructor, so one seed replays a run.
 */

import type { Value } from "../../protocols/messages.generated.ts";
import type { ErrorCode } from "../../protocols/table.ts";
import type { CarriedJournal } from "./journal-carrier.ts";

/** Ends a subscription, a timer or a listener. Calling it twice does nothing. */
export type Dispose = () => void;

export interface Clock {
  /** Milliseconds since an arbitrary origin; never goes back. */
  monotonicMs(): number;
  /** Milliseconds since 1970; may jump. */
  wallMs(): number;
  /** How long the machine has slept so far, where monotonicMs() stands still meanwhile; never goes back. */
  sleptMs?(): number;
  /** Says whether a time server keeps wallMs() right. Without this function, that is unknown. */
  quality?(): Promise<"synchronised" | "unsynchronised" | "unknown">;
  /** Calls once after `delayMs`. With `background` the alarm does not keep the process alive. */
  alarm(delayMs: number, call: () => void, options?: { readonly background?: boolean }): Dispose;
  /** Only a simulation has this. It works like alarm(), but may wait further intervals until `dueMs()` (every.ts). */
  routineAlarm?(intervalMs: number, call: () => void, dueMs: () => number): Dispose;
  /** A simulation may give heartbeats and leases a slower clock. A real clock has none. */
  readonly heartbeats?: Clock | undefined;
}

export interface Random {
  /** Uniform in [0, 2^32). */
  u32(): number;
  /** Uniform in [0, 1). */
  unit(): number;
  /** Unguessable when real; from the seed when simulated. */
  bytes(length: number): Uint8Array<ArrayBuffer>;
}

export interface ByteStream {
  /** The node at the other end, where a key of that node alone proves it; 0 for a client. */
  readonly provenId?: number;
  /** Queues bytes; false when the queue is above its bound and the caller should wait for onDrain. */
  write(bytes: Uint8Array): boolean;
  onData(listener: (bytes: Uint8Array) => void): Dispose;
  onDrain(listener: () => void): Dispose;
  /** Called once, with the error that ended the stream, if one did. */
  onClose(listener: (error?: Error) => void): Dispose;
  close(): void;
}

export interface Network {
  /** Both sides of each connection prove who they are, and nobody listens in. */
  readonly isProven?: boolean;
  connect(address: { readonly host: string; readonly port: number }): Promise<ByteStream>;
  /** Port 0 takes a free one. Rejects with PORT_IN_USE. */
  listen(
    address: { readonly host: string; readonly port: number },
    onConnection: (stream: ByteStream) => void,
  ): Promise<{ readonly port: number; close(): Promise<void> }>;
}

/** A serial port of the machine; what is plugged in is told where it is known. */
export interface SerialPortInfo {
  readonly path: string;
  /** A path that stays the same whatever is plugged in first. */
  readonly stablePath?: string;
  readonly manufacturer?: string;
  readonly product?: string;
  /** USB ids, four hex digits in lower case. */
  readonly vendorId?: string;
  readonly productId?: string;
  readonly serialNumber?: string;
}

export interface SerialPorts {
  /** Ports in the order of their paths. Rejects with SERIAL_LIST or DEPENDENCY_MISSING. */
  list(): Promise<readonly SerialPortInfo[]>;
  /**
   * Opens for this process alone: 8 data bits, and by default no parity and 1 stop bit. A stream ends with
   * SERIAL_LOST when its port goes away and never comes back: call again for a new one. Rejects with
   * SERIAL_OPEN or DEPENDENCY_MISSING.
   */
  open(path: string, options: SerialSettings): Promise<ByteStream>;
}

export interface SerialSettings {
  readonly baudRate: number;
  readonly parity?: "none" | "even" | "odd";
  readonly stopBits?: 1 | 2;
}

/** Makes, hashes and compares secrets, in constant time. Hashes are hexadecimal. */
export interface Secrets {
  /** 256 random bits, 43 characters of base64url. */
  secret(): string;
  /** 32 random bits: names something, hides nothing. */
  id(): string;
  /** SHA-256, for secrets that cannot be guessed. */
  hash(secret: string): string;
  matches(secret: string, hash: string): boolean;
  /** scrypt, for passwords: some 50 ms and 16 MB each. */
  hashPassword(password: string): Promise<HashedPassword>;
  verifyPassword(password: string, known: HashedPassword): Promise<boolean>;
  /** Hash for a line of mosquitto's password file: PBKDF2 with SHA-512. A chosen one gets many more rounds. */
  mosquittoHash(secret: string, isChosen?: boolean): string;
}

export interface HashedPassword {
  readonly salt: string;
  readonly hash: string;
  readonly n: number;
  readonly r: number;
  readonly p: number;
}

/** A random-access file. Paths are relative to the disk's root, with forward slashes. */
export interface DiskFile {
  sizeBytes(): number;
  /**
   * Reads what is there; shorter than asked at the end of the file. The answer may lie in `scratch`, which
   * has `length` bytes at least.
   */
  read(offset: number, length: number, scratch?: Uint8Array<ArrayBuffer>): Promise<Uint8Array<ArrayBuffer>>;
  /** Into the page cache; durable only after sync(). Throws DISK_FULL or DISK_IO. */
  write(offset: number, bytes: Uint8Array): void;
  /**
   * fdatasync. Rejects with DISK_SYNC, after which nothing written since the last good sync may be trusted.
   */
  sync(): Promise<void>;
  close(): Promise<void>;
}

export interface Disk {
  /** Opens for reading and writing. Without `create`, a missing file rejects with NOT_FOUND. */
  open(path: string, options?: { readonly create?: boolean }): Promise<DiskFile>;
  /**
   * Reads a part of a file while the caller waits. The history's files need it. Throws NOT_FOUND or DISK_IO.
   */
  readNow?(path: string, offset: number, length: number): Uint8Array;
  /** Names in a folder, sorted; an absent folder has none. */
  list(folder: string): Promise<readonly string[]>;
  makeFolder(folder: string): Promise<void>;
  /** Makes creations, renames and removals in the folder durable. */
  syncFolder(folder: string): Promise<void>;
  /** Close the file `to` first, because Windows does not replace an open file. */
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Held until release or the process's end. Rejects with LOG_LOCKED. */
  lock(path: string): Promise<{ release(): Promise<void> }>;
}

export interface Meter {
  /** Adds to a counter. Labels must come from small fixed sets. */
  count(name: string, labels?: Readonly<Record<string, string>>, by?: number): void;
  gauge(name: string, value: number, labels?: Readonly<Record<string, string>>): void;
  /** Records a duration in milliseconds. */
  duration(name: string, ms: number, labels?: Readonly<Record<string, string>>): void;
}

export interface Logger {
  debug(message: string, fields?: Readonly<Record<string, unknown>>): void;
  info(message: string, fields?: Readonly<Record<string, unknown>>): void;
  warn(message: string, fields?: Readonly<Record<string, unknown>>): void;
  error(message: string, fields?: Readonly<Record<string, unknown>>): void;
}

/** What a logger has written, without secrets. */
export interface LogLine {
  readonly timeMs: number;
  readonly level: keyof Logger;
  readonly message: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

/** A call of a plugin's function; protocols/wit/plugin.wit says what they are. */
export type PluginCall =
  | { readonly kind: "decode"; readonly topic: string; readonly payload: Uint8Array }
  | { readonly kind: "encode"; readonly device: string; readonly state: string; readonly value: Value };

/** A payload decoder of somebody else, shut in. One call at a time: whoever calls waits for the answer. */
export interface PluginRunner {
  /**
   * Resolves with what the plugin answered, which nobody has checked. Rejects with PLUGIN_TRAP,
   * PLUGIN_TIMEOUT, PLUGIN_MEMORY, PLUGIN_OUTPUT (no value of the world's types, or far too much),
   * PLUGIN_REFUSED (the plugin's own error).
   */
  call(call: PluginCall): Promise<unknown>;
  close(): Promise<void>;
}

/** A publish as the gateway sees it. `clientId` is known on the embedded broker only. */
export interface Delivery {
  readonly topic: string;
  readonly payload: Uint8Array;
  readonly retain: boolean;
  /** The broker kept it while we were away: it was said some time before. */
  readonly isLate?: boolean;
  readonly clientId?: string;
  /** Name of the sender, where the broker asks for credentials and passes it on. */
  readonly sender?: string;
  /** The tags to which the sender is limited. Only the node that the sender is connected to knows them. */
  readonly tags?: readonly string[] | undefined;
  /** Address of the sender, known where the sender is. */
  readonly address?: string;
  /**
   * Makes the broker acknowledge the message only when `stored` resolves. If it rejects with QUEUE_FULL,
   * DISK_FULL or LINK_DOWN, the broker disconnects the sender, which then sends the message again. Any other
   * rejection is final, and an MQTT 5 sender gets a negative acknowledgement. It is absent at QoS 0. An
   * external broker repeats a message only after LINK_DOWN, and only to the gateway's next process.
   */
  readonly hold?: (stored: Promise<void>) => void;
  /** It is present if an external broker keeps the message until the gateway acknowledges it. */
  readonly packet?: Packet;
  /** The sender does not wait for an acknowledgement, so the message may share a later sync to disk. */
  readonly isPatient?: boolean;
  /** The MQTT 5 user property of that name, unchecked. */
  readonly traceparent?: string | undefined;
  /**
   * Where brokers are linked, the node that acknowledges a message also stores it. "here" means that the
   * sender is connected to this node, and "elsewhere" that it is connected to another. If this is absent,
   * the node that owns the device stores the message.
   */
  readonly storeAt?: "here" | "elsewhere";
  /** Keeps a board's message from the other nodes, because this node answers the board. */
  readonly keep?: () => void;
  /** Disconnects the sender so that it moves to another node. Present only if it is connected to this one. */
  readonly shed?: () => void;
  /** The linked broker of another node has passed the message on. */
  readonly isFromOtherNode?: boolean;
  /**
   * The message came before and was not stored. Only its readings count: newer messages may have come since.
   */
  readonly isRedelivered?: boolean;
  /** It is present if the sender can be told what became of the message. */
  readonly receipt?: Receipt | undefined;
}

export interface Packet {
  /** It covers the packet's id, topic and payload, which stay the same when the broker repeats it. */
  readonly digest: number;
  /** The broker has sent it before, but that attempt may never have arrived. */
  readonly isDuplicate: boolean;
}

/** What becomes of the gateway's acknowledgements to an external broker. */
export interface Acknowledgements {
  /** The broker may still repeat the packets with these digests, and none of the others that have come. */
  onSettled(listener: (open: readonly number[]) => void): Dispose;
  /** An earlier process had acknowledged this many messages, and ended before it knew that they were stored. */
  onLost(listener: (count: number) => void): Dispose;
  /** Asks the broker to confirm the acknowledgements so far, and waits briefly for onSettled(). */
  settle(): Promise<void>;
}

/** The gateway fills this in before it lets the broker acknowledge the message. */
export interface Receipt {
  isRead: boolean;
  /** Why some of the values were not stored, in whole sentences. */
  loss?: string;
}

/** A publish that a broker refused on behalf of the gateway's topic rules. */
export interface Refusal {
  readonly code: ErrorCode;
  /** Empty when it was the log-in. */
  readonly topic: string;
  /** The topic in a discovery message for which that was refused. */
  readonly named?: string | undefined;
  readonly clientId: string;
  readonly sender?: string;
  readonly address?: string;
}

/**
 * The gateway's view of an MQTT broker: the embedded one in the same process, an external one through a
 * client, or the simulated one.
 */
export interface Broker {
  /** It is present if the gateway's log may carry the broker's records. */
  readonly journal?: CarriedJournal | undefined;
  /** It is present if the broker is an external one. */
  readonly acknowledgements?: Acknowledgements | undefined;
  /**
   * With `isRelayed`, the message counts as a client's, so the gateway's own subscriptions get it too. `to`
   * names the log-in that it is for, which only the embedded broker can respect.
   */
  publish(
    topic: string,
    payload: Uint8Array | string,
    options?: {
      readonly retain?: boolean;
      readonly qos?: 0 | 1;
      readonly isRelayed?: boolean;
      readonly to?: string;
    },
  ): void;
  /**
   * Retains a message at QoS 1 whose payload is built only when a client subscribes to it. Returns false, and
   * does nothing, if somebody may have subscribed already; the caller then publishes as usual.
   */
  retainLazily?(topic: string, payloadOf: (topic: string) => string | undefined): boolean;
  /**
   * MQTT filter with + and #. The handler may throw only behind guardedBroker(). With `isRepeated` the
   * senders repeat what gets lost, so a broker elsewhere need neither keep it for us nor wait until we
   * confirm it. With `isTemporary`, such a broker also sends its retained messages if we have the filter
   * already, and forgets it afterwards.
   */
  subscribe(
    filter: string,
    handler: (delivery: Delivery) => void,
    options?: { readonly isRepeated?: boolean; readonly isTemporary?: boolean },
  ): Promise<Dispose>;
  /** Disconnects the clients that have such a filter, without their wills. Only the embedded broker can. */
  disconnectSubscribers?(isMeant: (filter: string) => boolean): void;
  /** Connection to the broker lost (up=false) or back (up=true); the embedded one is always up. */
  onState(listener: (up: boolean) => void): Dispose;
  /**
   * Publishes refused by the topic rules; a broker that enforces them elsewhere (an ACL file) tells of none.
   */
  onRefused?(listener: (refusal: Refusal) => void): Dispose;
  /**
   * Messages of clients that none of the gateway's subscriptions matches. Only the embedded broker sees them.
   */
  onUnheard?(listener: (delivery: Delivery) => void): void;
  /** What waits inside is bounded: beyond that publish() drops QoS 0 and counts, never blocks. */
  close(): Promise<void>;
}

/** Runs Jinja templates that come from devices. */
export interface Templates {
  /** Returns why a template cannot be compiled, or undefined if it can. */
  problemOf(template: string, message?: object): string | undefined;
  /**
   * Returns a function that runs a template with these variables, and gives its text or why it failed. With
   * `isStrict`, printing an undefined variable is a failure. A `sender` has limited time for all its
   * messages.
   */
  with(
    variables: Readonly<Record<string, unknown>>,
    options?: {
      readonly isStrict?: boolean;
      readonly sender?: string | undefined;
      readonly message?: object;
    },
  ): (template: string) => string | Error;
}

/** What a client says of itself, and what TLS proved. */
export interface BrokerLogin {
  readonly clientId: string;
  readonly username: string | undefined;
  readonly password: string | undefined;
  /** Remote address. */
  readonly address: string;
  /** Common name of a certificate that our authority signed. */
  readonly commonName: string | undefined;
  /** The broker's port to which the client connected. A simulated client has none. */
  readonly port?: number | undefined;
  readonly willTopic?: string | undefined;
}

/** P is whoever the caller takes a client for. */
export interface BrokerRules<P> {
  /** "take" for the gateway alone, "route" as MQTT has it, else the code that refuses it. */
  publish(
    client: { readonly id: string; readonly principal: P },
    topic: string,
  ): "take" | "route" | ErrorCode;
  /** Undefined when it may. */
  subscribe(client: { readonly id: string; readonly principal: P }, filter: string): ErrorCode | undefined;
  /** Asked for each delivery: whether a subscription with wildcards may bring this topic. */
  receive(client: { readonly id: string; readonly principal: P }, topic: string, to?: string): boolean;
  /** Returns a topic that the message's payload names although the client may not use it. */
  foreignTopicIn?(
    client: { readonly id: string; readonly principal: P },
    message: Pick<Delivery, "topic" | "payload">,
  ): string | undefined;
  /** Name of the client in messages that the gateway gets. */
  name(principal: P): string;
  /**
   * Returns the tags to which a client is limited. Such a client must not reach into the sessions of others, so it has
   * client ids of its own, and no shared subscriptions. It has no will either, which could outlast its rights.
   */
  tagsOf?(principal: P): readonly string[] | undefined;
  /**
   * Returns the tags of which a limited client needs one to get this topic now, or undefined if any may get it. The
   * broker looks at no other limited client, and still asks receive() about these.
   */
  audienceOf?(topic: string): readonly string[] | undefined;
  /** Returns filters that cover the retained messages that a limited client may get now. No topic matches two. */
  retainedFilters?(tags: readonly string[]): readonly string[];
}

/** A packet of an outgoing exactly-once (QoS 2) flow, kept until the flow is complete. */
export interface OutgoingPacket {
  /**
   * publish: sent and maybe received. pubrel: received for certain, to be released. refused: not taken, set
   * aside.
   */
  readonly state: "publish" | "pubrel" | "refused";
  readonly messageId: number;
  /** Needed in state publish alone. */
  readonly topic: string;
  readonly payload: Uint8Array;
}

/** Why the other side did not take a packet. */
export interface PacketRefusal {
  /** A sentence's end: "not authorized". */
  readonly why: string;
  /** Set where a smaller payload may be taken: what would fit, as the other side said or by guess. */
  readonly size?: { readonly payloadBytesMax: number; readonly isKnown: boolean };
  /** It may be sent as it is if it cannot be made smaller. */
  readonly isDoubtful?: boolean;
}

/** Smaller payloads in its place; or it is set aside; or it waits to be sent again. */
export type Instead = readonly Uint8Array[] | "aside" | "wait";

/** Store in which flows outlive the process; the link calls it, its owner keeps it on disk. */
export interface PacketStore {
  /** Client id that the flows were sent under; unknown in stores of before. */
  readonly session: string | undefined;
  /** This store's own, for a client id that nobody else has. */
  readonly unique: string;
  /** The receiver may hold flows of this session that the store never heard of. */
  readonly mayLackFlows?: boolean;
  /** Some message has been made into a packet, by this process or an earlier one. */
  readonly hasSent?: boolean;
  /** Assigns the flows to this client id. Calls `done` when that is on disk. */
  setSession(clientId: string, done: (error?: Error) => void): void;
  /** Takes the place of what has the same id. Calls `done` when it is on disk, and not before. */
  put(packet: OutgoingPacket, offset: number, done: (error?: Error) => void): void;
  /** Publishes in the place of one that was refused; all of them or none are on disk. */
  replace(messageId: number, packets: readonly OutgoingPacket[], done: (error?: Error) => void): void;
  /** What becomes of a packet that was not taken. After "aside" it has state refused. */
  refuse(messageId: number, refusal: PacketRefusal): Instead;
  /** The flow is complete. */
  remove(messageId: number): void;
  get(messageId: number): OutgoingPacket | undefined;
  /** What is outstanding, in the order of sending, when nothing is being written any more. */
  outstanding(done: (packets: readonly OutgoingPacket[]) => void): void;
}

/** A message that overtakes the stored ones. It goes at QoS 1, and only its source remembers it. */
export interface LiveMessage {
  readonly topic: string;
  readonly payload: Uint8Array;
  /** Called once. "again" means that the message may not have arrived, and that repeating it can help. */
  done(outcome: "accepted" | "again" | { readonly refused: string }): void;
}

/** What shares the forwarder's connection with the stored messages. */
export interface LiveTraffic {
  /** Returns the most urgent message. The link asks only when it can send, so the message is up to date. */
  next(): LiveMessage | undefined;
  /** A connection begins. This is called before its first next(). */
  connected(): void;
  /** The topic filters to subscribe to. */
  readonly filters: readonly string[];
  /** Reports why the subscription failed, or undefined if it succeeded. */
  subscribed(problem: string | undefined): void;
  received(topic: string, payload: Uint8Array): void;
  /** Present if the broker's acknowledgement is not enough, because a receiver behind it confirms. */
  readonly hold?: Hold | undefined;
}

/** Decides whether a publish that was acknowledged at QoS 1 is complete, or has to be sent again. */
export type Hold = (payload: Uint8Array, done: (outcome: "accepted" | "again") => void) => void;

/** Publishes to another broker exactly once, given a store that keeps its promises. */
export interface ExactlyOnceLink {
  /**
   * Only while up. `offset` goes to the store with the packet. `traceparent` does not: it is a user property
   * of MQTT 5, where there is room for it.
   */
  publish(topic: string, payload: Uint8Array, offset: number, traceparent?: string): void;
  /** Up means that publish() may be called. */
  onState(listener: (up: boolean) => void): Dispose;
  /** Why nothing goes on, as far as is known. */
  reason?(): string | undefined;
  /** A connection that is lost again and again: what that means and what helps; undefined when it is over. */
  onUnsteady?(listener: (message: string | undefined) => void): Dispose;
  /** The broker has lost what it had acknowledged. `lastMs` is the time of the last delivery, if it is known. */
  onForgotten?(listener: (lastMs: number | undefined) => void): Dispose;
  /** What the present connection offers. It is undefined while there is none. */
  terms?(): LinkTerms | undefined;
  /** The link's LiveTraffic has a new message. */
  wake?(): void;
  close(): Promise<void>;
}

export interface LinkTerms {
  readonly qos: 1 | 2;
  readonly packetBytesMax: number;
  /** The broker is accepting live messages, and the stored ones wait for them. */
  readonly isLiveFirst: boolean;
}

/**
 * One MQTT connection with a clean session. All but end() reject with BROKER_UNREACHABLE once it has gone.
 */
export interface MqttSession {
  readonly isOpen: boolean;
  /** At QoS 0; resolves when the socket has taken it. */
  publish(packet: { readonly topic: string; readonly payload: Uint8Array }): Promise<void>;
  /** To one topic, at QoS 1. */
  subscribe(topic: string, listener: (payload: Uint8Array) => void): Promise<void>;
  end(): Promise<void>;
}

/** The will has QoS 1. Shortly after the signal the connection is cut. */
export type ConnectOnce = (options: {
  readonly will: Parameters<MqttSession["publish"]>[0];
  readonly signal: AbortSignal;
  /** Called if the attempt fails before a CONNECT can have reached the broker. */
  readonly onUnreached?: () => void;
}) => Promise<MqttSession>;

/** Packets that may be lost, doubled or overtaken, and that come from holders of the group's key alone. */
export interface Datagrams {
  /** Where others reach it, HOST:PORT. */
  readonly address: string;
  /** Never throws: what cannot be sent is lost. */
  send(to: string, packet: Uint8Array): void;
  onPacket(listener: (packet: Uint8Array) => void): Dispose;
  /** After what was sent has left. */
  close(): Promise<void>;
}
