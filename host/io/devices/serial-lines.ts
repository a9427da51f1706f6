/**
 * Sets DTR and RTS, by which flashers reset a board.
 *
 * The package `serialport` 13 first clears the port's break, and gives up if that fails. Linux's driver cdc-acm refuses that
 * for every device that cannot send a break, although its lines work (node-serialport, issue 2777). So on Linux we make the one
 * system call ourselves, through Node's own `node:ffi`.
 */
import { getSystemErrorMessage, getSystemErrorName } from "node:util";
import { TardigradeError } from "../../../protocols/error.ts";

export interface Lines {
  readonly dtr: boolean;
  readonly rts: boolean;
}

/** This is what is needed of the package's port. Its `port` is the system's, which has a file descriptor outside Windows. */
interface OpenedPort {
  readonly path: string;
  readonly port?: { readonly isOpen: boolean; set(lines: Lines): Promise<void> } | undefined;
}

/** These are from Linux's asm-generic/ioctls.h and termios.h. All processors that Node.js supports have them. */
const TIOCMSET = 0x5418n;
const TIOCM_DTR = 2;
const TIOCM_RTS = 4;
/** A port without the lines, such as a pseudo-terminal, answers ENOTTY or EINVAL. The package gives only their words. */
const HAS_NO_LINES = /ENOTTY|EINVAL|Inappropriate ioctl|Invalid argument/;

type SetBits = (fd: number, bits: number) => void;
let setBits: SetBits | undefined;

/** Does nothing at a port without these lines, where a person resets the board. Rejects with SERIAL_LOST. */
export async function setLines({ port, path }: OpenedPort, lines: Lines): Promise<void> {
  try {
    if (!port?.isOpen) throw new Error("The port has disappeared");
    if (process.platform === "linux") setBits ??= loadSetBits();
    if (setBits === undefined || !("fd" in port)) await port.set(lines);
    else setBits(port.fd as number, (lines.dtr ? TIOCM_DTR : 0) | (lines.rts ? TIOCM_RTS : 0));
  } catch (cause) {
    const reason = (cause as Error).message.replace(/^Error:? /, "");
    if (HAS_NO_LINES.test(reason)) return;
    throw new TardigradeError(
      "SERIAL_LOST",
      `DTR and RTS of ${path} cannot be set, so the board cannot be reset: ${reason}. Plug it in again, without a hub.`,
      { cause, context: { component: "serial", operation: "set", port: path } },
    );
  }
}

/** Returns undefined if this Node.js was built or started without `node:ffi`. */
function loadSetBits(): SetBits | undefined {
  // Node.js warns that the module is experimental, about which a user can do nothing.
  const { emitWarning } = process;
  process.emitWarning = () => {};
  try {
    const ffi = process.getBuiltinModule("node:ffi") as typeof import("node:ffi") | undefined;
    if (ffi === undefined) return undefined;
    const { ioctl, __errno_location } = ffi.dlopen(null, {
      ioctl: { arguments: ["i32", "u64", "pointer"], return: "i32" },
      __errno_location: { return: "pointer" },
    }).functions;
    const errno = __errno_location();
    return (fd, bits) => {
      if (ioctl(fd, TIOCMSET, Int32Array.of(bits)) === 0) return;
      const code = -ffi.getInt32(errno);
      throw new Error(`${getSystemErrorMessage(code)} (${getSystemErrorName(code)})`);
    };
  } finally {
    process.emitWarning = emitWarning;
  }
}
