/**
 * The machine's serial ports, by the package `serialport`. It is native and optional, so it is loaded when a
 * port is opened.
 *
 * A port is never opened twice by one object: after an unplug the library's object keeps state of the old
 * file, so each call of open() makes a new one. DTR and RTS are left as the system sets them:
 * pseudo-terminals have none, and boards take them for a reset.
 *
 * The package is prebuilt for every platform of Node. Its list wants `udevadm`, so on Linux we read
 * /sys/class/tty; after a hang-up its read loop spins in silence, so each open port is asked for its baud
 * rate twice a second. On macOS and Windows an unplug that it misses is noticed after 15 s of silence.
 */

import type { SerialPort } from "serialport";
import { TardigradeError } from "../../../protocols/error.ts";
import { importOptional } from "../machine/optional-package.ts";
import { nodeNetwork } from "../network.ts";
import type { ByteStream, Dispose, Network, SerialPortInfo, SerialPorts, SerialSettings } from "../seams.ts";
import { type Lines, setLines } from "./serial-lines.ts";
import { listSerialPorts, type SerialFolders } from "./serial-list.ts";
import { pathOfPort } from "./serial-names.ts";
import { keepAwake } from "./serial-wake.ts";

/** write() says false above this, about a kernel's buffer, so that a slow line sets the pace. */
export const SERIAL_BYTES_SOFT_MAX = 4096;
/** A writer that ignores write() saying false is cut off when this many bytes wait. */
export const SERIAL_BYTES_HARD_MAX = 256 * 1024;

/** How often a port is asked whether it is there; see watch(). */
const WATCH_MS = 500;

type Library = Pick<typeof import("serialport"), "SerialPort">;

export interface SystemSerialOptions {
  /** Opens tcp://host:port: the raw TCP port of a serial device server or an emulated board. */
  readonly network?: Network;
  /** Loads the package; the one that is installed by default. */
  readonly load?: () => Promise<Library>;
  /** Folders in which Linux describes its ports. */
  readonly folders?: SerialFolders;
}

export function systemSerial(options: SystemSerialOptions = {}): SerialPorts {
  const library = (): Promise<Library> => loadSerial(options.load);
  const list = async () => (await listSerialPorts(options.folders)) ?? listByLibrary(await library());
  return {
    list,
    open: async (path, settings) => {
      const remote = tcpAddress(path);
      if (remote !== undefined) return (options.network ?? nodeNetwork()).connect(remote);
      const local = await pathOfPort(path, { list });
      return streamOf(await open(await library(), local, settings));
    },
  };
}

/** For flashers, which reset a board by DTR and RTS. */
export interface PortWithLines extends Pick<ByteStream, "write" | "onData">, Disposable {
  readonly path: string;
  setLines(lines: Lines): Promise<void>;
  setBaudRate(baudRate: number): Promise<void>;
}

export async function openWithLines(path: string): Promise<PortWithLines> {
  const remote = tcpAddress(path);
  const port = remote ? undefined : await open(await loadSerial(), path, { baudRate: 115_200 });
  const stream = remote ? await nodeNetwork().connect(remote) : streamOf(port as SerialPort);
  return {
    path,
    write: (bytes) => stream.write(bytes),
    onData: (listener) => stream.onData(listener),
    setLines: async (lines) => port && setLines(port, lines),
    setBaudRate: async (baudRate) => port?.port?.update({ baudRate }),
    [Symbol.dispose]: () => stream.close(),
  };
}

/** Parses `tcp://host:port`; undefined for a local port. Throws SERIAL_OPEN for neither. */
export function tcpAddress(path: string): { readonly host: string; readonly port: number } | undefined {
  if (!path.startsWith("tcp://")) return undefined;
  const url = URL.parse(path);
  const port = Number(url?.port);
  if (url === null || url.hostname === "" || !(port > 0)) {
    throw new TardigradeError(
      "SERIAL_OPEN",
      `"${path}" is not a valid serial port address; write tcp://host:port.`,
      { context: { component: "serial", port: path } },
    );
  }
  return { host: url.hostname.replace(/^\[(.*)\]$/, "$1"), port };
}

/** Rejects with DEPENDENCY_MISSING. */
export async function loadSerial(
  loader: SystemSerialOptions["load"] = () => importOptional("serialport", () => import("serialport")),
): Promise<Library> {
  try {
    return await loader();
  } catch (cause) {
    throw new TardigradeError(
      "DEPENDENCY_MISSING",
      "The package `serialport` could not be loaded; run `npm install serialport`, or remove the serial " +
        "ports from the configuration.",
      { cause, context: { component: "serial", operation: "load" } },
    );
  }
}

/** List for systems without /sys: macOS, Windows. */
async function listByLibrary(library: Library): Promise<readonly SerialPortInfo[]> {
  try {
    const ports = await library.SerialPort.list();
    return ports.map(({ path, manufacturer, vendorId, productId, serialNumber }) => ({
      path,
      ...(manufacturer ? { manufacturer } : {}),
      ...(vendorId ? { vendorId: vendorId.toLowerCase() } : {}),
      ...(productId ? { productId: productId.toLowerCase() } : {}),
      ...(serialNumber ? { serialNumber } : {}),
    }));
  } catch (cause) {
    throw new TardigradeError(
      "SERIAL_LIST",
      `The serial ports cannot be listed: ${(cause as Error).message}`,
      { cause, context: { component: "serial", operation: "list" } },
    );
  }
}

function open(library: Library, path: string, settings: SerialSettings): Promise<SerialPort> {
  return new Promise((resolve, reject) => {
    const refuse = (cause: Error): void =>
      reject(
        new TardigradeError("SERIAL_OPEN", `The serial port ${path} cannot be opened: ${reasonOf(cause)}`, {
          cause,
          context: { component: "serial", operation: "open", port: path },
        }),
      );
    try {
      const port = new library.SerialPort({
        path,
        ...settings,
        autoOpen: false,
        highWaterMark: SERIAL_BYTES_SOFT_MAX,
      });
      port.open((error) => (error ? refuse(error) : resolve(port)));
    } catch (cause) {
      refuse(cause as Error);
    }
  });
}

/** The library's words, and what to do where they are known. */
function reasonOf(cause: Error): string {
  const text = cause.message.replace(/^Error:? /, "");
  if (/permission denied/i.test(text)) return `${text}. Add the user to the port's group (dialout or uucp).`;
  // Windows says "Access denied" for a port that is open elsewhere.
  if (/lock|busy|access denied/i.test(text)) return `${text}. Another program is using it.`;
  return text;
}

function streamOf(port: SerialPort): ByteStream {
  const data = new Set<(bytes: Uint8Array) => void>();
  const drained = new Set<() => void>();
  const closers = new Set<(error?: Error) => void>();
  let ended = false;
  let failure: Error | undefined;

  const end = (): void => {
    if (ended) return;
    ended = true;
    for (const listener of [...closers]) listener(failure);
  };
  const close = (error?: Error): void => {
    failure ??= error;
    if (port.isOpen) port.close(end);
    else if (!port.closing) end();
  };
  const lose = (cause?: Error | null): void =>
    close(
      new TardigradeError("SERIAL_LOST", `The serial port ${port.path} disappeared.`, {
        ...(cause ? { cause } : {}),
        context: { component: "serial", port: port.path },
      }),
    );
  // Read from the start: an unplug shows in a read, so a port that nobody reads would look well for ever.
  port.on("data", (bytes: Uint8Array) => {
    for (const listener of data) listener(bytes);
  });
  port.on("drain", () => {
    for (const listener of drained) listener();
  });
  // The library says what ended the port; nothing when we closed it.
  port.on("close", (cause?: Error | null) => (cause ? lose(cause) : end()));
  port.on("end", () => lose());
  port.on("error", lose);

  closers.add(watch(port, lose));
  closers.add(keepAwake(port.port && "poller" in port.port ? port.port.poller : undefined));

  return {
    write: (bytes) => {
      if (ended || !port.isOpen) return false;
      // The caller may reuse its bytes at once; the port keeps what it could not send yet.
      const clear = port.write(bytes.slice());
      if (port.writableLength > SERIAL_BYTES_HARD_MAX) {
        const message = `${port.path} was closed, because it could not send data as fast as it was written.`;
        close(new TardigradeError("QUEUE_FULL", message));
      }
      return clear;
    },
    onData: (listener) => subscribe(data, listener),
    onDrain: (listener) => subscribe(drained, listener),
    onClose: (listener) => {
      if (!ended) return subscribe(closers, listener);
      let wanted = true;
      queueMicrotask(() => wanted && listener(failure));
      return () => {
        wanted = false;
      };
    },
    close: () => close(),
  };
}

/**
 * Sees an unplug that the library misses. A read of a port that hung up gives 0 bytes, and serialport 13
 * reads again at once, for ever, where the unplug came between two reads rather than while it waited for
 * bytes. Asking for the baud rate fails on such a port. Where the question is not answered from the start
 * (macOS), the link's own silence limit has to do.
 */
function watch(port: SerialPort, lose: (cause: Error) => void): Dispose {
  let stopped = false;
  let timer: NodeJS.Timeout | undefined;
  const ask = async (): Promise<void> => void (await port.port?.getBaudRate());
  const again = (): void => {
    if (stopped) return;
    timer = setTimeout(() => ask().then(again, (cause: Error) => stopped || lose(cause)), WATCH_MS);
    timer.unref();
  };
  // On Linux every port answers, so one that does not has been unplugged since it was opened.
  ask().then(again, (cause: Error) => stopped || process.platform !== "linux" || lose(cause));
  return () => {
    stopped = true;
    clearTimeout(timer);
  };
}

function subscribe<T>(listeners: Set<T>, listener: T): Dispose {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Throws if a link needs the package and it is missing, because such a link would only fill the log. */
export async function portsFor(links: readonly { readonly port: string }[]): Promise<SerialPorts> {
  if (links.some(({ port }) => tcpAddress(port) === undefined)) await loadSerial();
  return systemSerial();
}
