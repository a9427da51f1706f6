/** What a gateway answers about commands. */
import type { Value } from "../../../protocols/messages.generated.ts";
import type { ErrorCode } from "../../../protocols/table.ts";

/** The longest timeout. A timer of Node.js overflows soon after it. */
export const COMMAND_TIMEOUT_MS_MAX = 24 * 86_400_000;

export interface CommandView {
  readonly device: string;
  readonly id: number;
  readonly name: string;
  /** The command's state. "timeout" means that no response came, and the error code says why. */
  readonly state: "sent" | "acked" | "failed" | "timeout";
  readonly code?: ErrorCode;
  readonly result?: Value;
  /** The progress that the device last reported, from 0 to 100. Only a deferred command has one. */
  readonly percent?: number;
  /** Why the device has refused it, in the words of its app or its adapter. */
  readonly reason?: string;
  readonly sentMs: number;
  readonly endedMs?: number;
}

/** The identity of a command, with which any node can send it again without the device running it twice. */
export interface CommandTicket {
  readonly id: number;
  /** Only this boot of the device may run it. It had this uptime before the command was first sent. */
  readonly boot: number;
  readonly sinceUs: number;
}

export interface CommandRequest {
  readonly name: string;
  readonly args?: Readonly<Record<string, Value>>;
  /** 10 s when absent. The command waits so long for a device that is offline or asleep, and does not begin later. */
  readonly timeoutMs?: number;
  /**
   * Whoever repeats a request under the same key, of 1 to 128 printable characters, gets one command and its
   * answer.
   */
  readonly idempotencyKey?: string;
  /** The caller's W3C trace context. If tracing is on, the command's span joins that trace. */
  readonly traceparent?: string;
  /** Who sends it. The command `set` of a third-party device is this writer's decision. */
  readonly by?: string | undefined;
  /** Automations store this before they send a command. It needs an `idempotencyKey`. */
  readonly ticket?: CommandTicket;
}

export interface CommandService {
  /**
   * Resolves when the device answered. Rejects with COMMAND_TIMEOUT, COMMAND_REJECTED,
   * COMMAND_OUTCOME_UNKNOWN, DEVICE_UNKNOWN, QUEUE_FULL, IDEMPOTENCY_KEY_REUSED.
   */
  command(id: string, command: CommandRequest): Promise<CommandView>;
  /** Returns the commands that wait for this device's response, or only the one with that key. */
  runningCommands(id: string, idempotencyKey?: string): readonly CommandView[];
}
