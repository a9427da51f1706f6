/**
 * A Wi-Fi module with Espressif's ESP-AT firmware, as its UART sees it: a station with one connection, in
 * normal transmission mode. From the ESP-AT User Guide, "AT Command Set": syntax and messages, Basic, Wi-Fi
 * and TCP/IP commands. Any other command is an ERROR. The guide gives no durations; these are our guesses.
 *
 * The caller advances its time, and makes its connections.
 */

export interface EspCall {
  readonly type: "TCP" | "SSL";
  readonly host: string;
  readonly port: number;
  readonly psk: { readonly key: string; readonly identity: string } | undefined;
  onOpen(): void;
  onData(bytes: Uint8Array): void;
  /** Also where it never opened. */
  onClose(): void;
}

export interface EspConnection {
  write(bytes: Uint8Array): void;
  close(): void;
}

export interface EspAtOptions {
  readonly send: (bytes: Uint8Array) => void;
  readonly connect: (call: EspCall) => EspConnection;
}

type Parameter = string | number;

const COMMAND_BYTES_MAX = 256;
/** The ESP8266's; others take more. */
const SEND_BYTES_MAX = 2048;
const SEGMENT_BYTES_MAX = 1460;
const PSK_CHARS_MAX = 32;
const TAKES_MS = { boot: 400, join: 2000, send: 5 } as const;
const JOIN_ERROR = { password: 2, notFound: 3 } as const;
const MODE = { station: 1, accessPoint: 2, both: 3 } as const;
const OK = "\r\nOK\r\n";
const ERROR = "\r\nERROR\r\n";
/** The ROM speaks at another baud rate. */
const BOOT_NOISE = "\xfc\x00l\x9e|>\x8c:\xe2";

export class EspAtModule {
  /** Access points within reach, and their passwords. */
  readonly networks = new Map<string, string>();
  /** Commands that an older firmware does not have. */
  readonly lacks = new Set<string>();
  signalDbm = -60;
  /** What the module has written to its own flash. */
  storedPassword: string | undefined;
  readonly #options: EspAtOptions;
  #nowMs = 0;
  #state: "booting" | "idle" | "busy" = "idle";
  #next: { readonly atMs: number; readonly call: () => void } | undefined;
  #input: number[] = [];
  /** Bytes that a prompt has asked for. */
  #dataBytes = 0;
  #echoes = true;
  #stores = true;
  #mode: number = MODE.accessPoint;
  #joined: string | undefined;
  #psk: EspCall["psk"];
  #socket: { connection?: EspConnection; isOpen: boolean } | undefined;

  constructor(options: EspAtOptions) {
    this.#options = options;
  }

  get awaitsData(): boolean {
    return this.#dataBytes > 0;
  }

  /** As after a dip of its supply. */
  restart(): void {
    const socket = this.#socket;
    this.#socket = this.#joined = this.#psk = undefined;
    socket?.connection?.close();
    this.#input = [];
    this.#dataBytes = 0;
    this.#echoes = true;
    this.#mode = MODE.accessPoint;
    this.#after(TAKES_MS.boot, () => this.#say(`${BOOT_NOISE}\r\nready\r\n`));
    this.#state = "booting";
  }

  advance(ms: number): void {
    this.#nowMs += ms;
    if (this.#joined !== undefined && !this.networks.has(this.#joined)) this.#leave();
    const next = this.#next;
    if (next === undefined || next.atMs > this.#nowMs) return;
    this.#next = undefined;
    this.#state = "idle";
    next.call();
  }

  receive(bytes: Uint8Array): void {
    for (const byte of bytes) {
      if (this.#state === "booting") return;
      const length = this.#input.push(byte);
      if (this.awaitsData) {
        if (length === this.#dataBytes) this.#transmit(Uint8Array.from(this.#input.splice(0)));
      } else if (length > COMMAND_BYTES_MAX) {
        this.#input = [];
        this.#say(ERROR);
      } else if (byte === 0x0a && this.#input.at(-2) === 0x0d) this.#line(Buffer.from(this.#input.splice(0)));
    }
  }

  #line(bytes: Buffer): void {
    if (this.#echoes) this.#options.send(bytes);
    if (this.#state === "busy") return this.#say("\r\nbusy p...\r\n");
    const [, name = "", text = ""] = /^(AT[^=]*)(?:=(.+))?\r\n$/s.exec(bytes.toString()) ?? [];
    const parameters = parse(text);
    this.#say(parameters === undefined || this.lacks.has(name) ? ERROR : this.#run(name, parameters));
  }

  /** What is answered at once. A command's form is its name and the types of its parameters. */
  #run(name: string, parameters: readonly Parameter[]): string {
    const [first = "", second = ""] = parameters.map(String);
    const number = Number(parameters.at(-1));
    switch ([name, ...parameters.map((parameter) => typeof parameter)].join(" ")) {
      case "AT":
        return OK;
      case "ATE0":
      case "ATE1":
        this.#echoes = name === "ATE1";
        return OK;
      case "AT+RST":
        this.restart();
        return OK;
      case "AT+SYSSTORE number":
        this.#stores = number !== 0;
        return OK;
      case "AT+CWMODE number":
        if (number > MODE.both) return ERROR;
        this.#mode = number;
        return OK;
      case "AT+CWJAP?":
        if (this.#joined === undefined) return `No AP\r\n${OK}`;
        return `+CWJAP:"${this.#joined}","02:00:00:00:00:01",11,${this.signalDbm},0,1,3,0,1\r\n${OK}`;
      case "AT+CWJAP string string":
        return this.#join({ network: first, password: second });
      case "AT+CIPSSLCPSK string string":
        if (Math.max(first.length, second.length) > PSK_CHARS_MAX) return ERROR;
        this.#psk = { key: first, identity: second };
        return OK;
      case "AT+CIPSTART string string number":
        return first === "TCP" || first === "SSL"
          ? this.#connect({ type: first, host: second, port: number })
          : ERROR;
      case "AT+CIPSEND number":
        if (!this.#socket?.isOpen || number < 1 || number > SEND_BYTES_MAX) return ERROR;
        this.#dataBytes = number;
        return `${OK}\r\n>`;
      case "AT+CIPCLOSE":
        return this.#close() ? OK : ERROR;
      default:
        return ERROR;
    }
  }

  #join({ network, password }: { readonly network: string; readonly password: string }): string {
    if (!(this.#mode & MODE.station)) return ERROR;
    if (this.#joined !== undefined) this.#leave();
    this.#after(TAKES_MS.join, () => {
      if (this.networks.get(network) !== password)
        return this.#say(
          `+CWJAP:${this.networks.has(network) ? JOIN_ERROR.password : JOIN_ERROR.notFound}\r\n${ERROR}`,
        );
      this.#joined = network;
      if (this.#stores) this.storedPassword = password;
      this.#say(`WIFI CONNECTED\r\nWIFI GOT IP\r\n${OK}`);
    });
    return "";
  }

  #leave(): void {
    this.#joined = undefined;
    this.#close();
    this.#say("WIFI DISCONNECT\r\n");
  }

  #connect(address: Pick<EspCall, "type" | "host" | "port">): string {
    if (this.#socket !== undefined) return `ALREADY CONNECTED\r\n${ERROR}`;
    if (this.#joined === undefined) return ERROR;
    this.#state = "busy";
    this.#socket = { isOpen: false };
    const socket = this.#socket;
    socket.connection = this.#options.connect({
      ...address,
      psk: this.#psk,
      onOpen: () => {
        if (this.#socket !== socket) return;
        socket.isOpen = true;
        this.#state = "idle";
        this.#say(`CONNECT\r\n${OK}`);
      },
      onData: (bytes) => {
        for (let at = 0; at < bytes.length && this.#socket === socket; at += SEGMENT_BYTES_MAX) {
          const segment = Buffer.from(bytes.subarray(at, at + SEGMENT_BYTES_MAX));
          this.#say(`\r\n+IPD,${segment.length}:${segment.toString("latin1")}`);
        }
      },
      onClose: () => this.#socket === socket && this.#close(),
    });
    return "";
  }

  /** False where there was no connection. */
  #close(): boolean {
    const socket = this.#socket;
    if (socket === undefined) return false;
    this.#socket = undefined;
    socket.connection?.close();
    if (!socket.isOpen) this.#state = "idle";
    this.#say(socket.isOpen ? "CLOSED\r\n" : ERROR);
    return true;
  }

  #transmit(bytes: Uint8Array): void {
    this.#dataBytes = 0;
    this.#say(`\r\nRecv ${bytes.length} bytes\r\n`);
    this.#socket?.connection?.write(bytes);
    this.#after(TAKES_MS.send, () => this.#say(`\r\nSEND ${this.#socket ? "OK" : "FAIL"}\r\n`));
  }

  #after(ms: number, call: () => void): void {
    this.#state = "busy";
    this.#next = { atMs: this.#nowMs + ms, call };
  }

  #say(text: string): void {
    this.#options.send(Buffer.from(text, "latin1"));
  }
}

/** Numbers, and strings in quotes within which comma, quote and backslash are escaped. */
function parse(text: string): readonly Parameter[] | undefined {
  const found = [...text.matchAll(/(?:(\d+)|"((?:[^",\\]|\\.)*)")(?:,(?!$)|$)/gy)];
  if (found.map(([all]) => all).join("") !== text) return undefined;
  return found.map(([, digits, quoted]) => quoted?.replace(/\\(.)/g, "$1") ?? Number(digits));
}
